/* quorate page: a link to the page that each node has for operators. */
#include <fcntl.h>
#include <limits.h>
#include <spawn.h>
#include <stdlib.h>

#include "base/fs.h"
#include "base/platform.h"
#include "cli/term/output.h"
#include "cli/session/session.h"
#include "cli/answers/receipts.h"

extern char **environ;

/* What it says goes nowhere, and it stays when this command has ended. */
static bool start_browser(const char *file)
{
	char *const argv[] = {PLATFORM_OPENER, (char *)(uintptr_t)file, NULL};
	posix_spawn_file_actions_t quiet;
	posix_spawnattr_t alone;
	pid_t pid;
	bool ok;

	posix_spawn_file_actions_init(&quiet);
	posix_spawnattr_init(&alone);
	ok = posix_spawn_file_actions_addopen(
		 &quiet, 1, "/dev/null", O_WRONLY, 0) == 0 &&
	     posix_spawn_file_actions_adddup2(&quiet, 1, 2) == 0 &&
	     posix_spawnattr_setflags(&alone, POSIX_SPAWN_SETSID) == 0 &&
	     posix_spawnp(&pid, argv[0], &quiet, &alone, argv, environ) == 0;
	posix_spawnattr_destroy(&alone);
	posix_spawn_file_actions_destroy(&quiet);
	return ok;
}

/* Everybody on this machine sees a program's arguments: the link goes into a
 * file that only its owner reads. */
static bool show(const struct session *s, const char *link)
{
	char path[PATH_MAX];
	CLEANUP(buf_free) struct buf page = {0};

	if (getenv("DISPLAY") == NULL && getenv("WAYLAND_DISPLAY") == NULL)
		return false;
	buf_printf(&page,
	    "<!doctype html><meta http-equiv=\"refresh\" "
	    "content=\"0; url=%s\"><title>quorate</title>\n",
	    link);
	return fs_join(path, sizeof(path), s->dir, "page.html", NULL) == E_OK &&
	       fs_write(path, buf_span(&page), 0600, NULL) == E_OK &&
	       start_browser(path);
}

static enum code run(struct cli_args *a, struct err *e)
{
	const struct client_request r = {.method = "POST",
	    .path = "/v1/page",
	    .type = "application/json",
	    .body = span_str("{}")};
	char server[300], link[500];
	struct session *s;
	json_auto_t *o = NULL;
	enum code rc = session_open(&s, a, SESSION_OPERATOR, e);

	if (rc == E_OK)
		rc = client_json(s->client, CLIENT_ANY, &r, &o, e);
	if (rc != E_OK)
		return rc;
	client_answered_https(s->client, server);
	snprintf(link, sizeof(link), "https://%s/#%s", server,
	    page_answer_of(o).code);
	if (a->form == FORM_JSON) {
		json_object_set_new(o, "link", json_string(link));
		rc = output_json(a->out, o, e);
	} else {
		fprintf(a->out, "%s\n", link);
		fprintf(a->err,
		    "%s The link works once, within the next %llu seconds.\n"
		    "If the browser shows a certificate warning, import "
		    "%s/root.pem.\n",
		    show(s, link) ? "Opening the link in your browser."
				  : "Open the link in a browser.",
		    (unsigned long long)page_answer_of(o).ends_in_s, s->dir);
	}
	return rc;
}

const struct cli_command cli_page[] = {
    {"page", NULL, NULL, 0, 0, "open a node's web UI with a single-use link",
	run, {{0}}, .page = "docs/how-to/web-ui.md",
	.examples = {{"Sign in to the web UI of the first node that answers",
	    ""}}},
    {0},
};
