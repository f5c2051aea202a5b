/* disk_agent.c -- Both ends of an operation that runs in a pod. */
#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "cli/recovery/disk.h"
#include "cli/term/output.h"
#include "client/client.h"
#include "datadir/group.h"
#include "json/join_request.h"

#define LENGTH_LEN 8

/* ---- The pod's end ---- */

/* A container's first process ignores signals that it has no handler for. */
static void on_signal(int signo)
{
	(void)signo;
	_Exit(EXIT_DONE);
}

static _Noreturn void wait_for_end(void)
{
	const struct sigaction stop = {.sa_handler = on_signal};

	(void)sigaction(SIGTERM, &stop, NULL);
	(void)sigaction(SIGINT, &stop, NULL);
	for (;;)
		(void)pause();
}

/* The volume's other directories are the stages of a restore. */
static void fix_modes(const char *dir)
{
	char volume[PATH_MAX];
	const char *slash = strrchr(dir, '/');

	if (slash != NULL && slash != dir &&
	    span_copy(
		volume, sizeof(volume), span_of(dir, (size_t)(slash - dir))))
		datadir_take_from_group(volume);
}

static enum code serve(
    const char *dir, const char *args, struct disk_call *c, struct err *e)
{
	char rest[4096];
	enum code rc;

	if (strcmp(args, "-") == 0) {
		c->args = json_loadf(stdin, 0, NULL);
	} else {
		c->args = json_loads(args, 0, NULL);
		c->in = stdin;
	}
	fix_modes(dir);
	rc = json_is_object(c->args)
		 ? disk_run(dir, c, e)
		 : err_set(e, E_INVAL,
		       "the recovery pod got incomplete arguments; run the "
		       "command again");
	json_decref(c->args);
	/* kubectl may lose the reply if it cannot send all of its input. */
	while (fread(rest, 1, sizeof(rest), stdin) > 0)
		;
	return rc;
}

int disk_agent(int argc, char **argv)
{
	struct disk_call c = {.out = stdout};
	uint8_t length[LENGTH_LEN];
	struct err e = {0};
	enum code rc;
	char *text;

	if (argc == 0)
		wait_for_end();
	if (argc != 3)
		return EXIT_USAGE;
	c.operation = argv[1];
	if ((rc = serve(argv[0], argv[2], &c, &e)) == E_OK)
		json_set(c.reply, DISK_CLOCK, json_u64(clock_unix_ms()));
	else
		c.reply = json_pack("{s:s, s:o}", "code", code_name(rc),
		    "error", json_span(span_str(e.text)));
	text = json_dumps(c.reply, JSON_COMPACT);
	json_decref(c.reply);
	if (text == NULL)
		return EXIT_FAILED;
	put_u64be(length, strlen(text));
	(void)fputs(text, stdout);
	(void)fwrite(length, 1, sizeof(length), stdout);
	free(text);
	return fflush(stdout) == 0 ? EXIT_DONE : EXIT_FAILED;
}

/* ---- The operator's end ---- */

static json_t *read_reply(FILE *output)
{
	uint8_t length[LENGTH_LEN];
	uint64_t len;

	if (fseeko(output, -LENGTH_LEN, SEEK_END) != 0 ||
	    fread(length, 1, sizeof(length), output) != sizeof(length) ||
	    (len = get_u64be(length)) > CLIENT_BODY_MAX ||
	    fseeko(output, -(off_t)(len + LENGTH_LEN), SEEK_END) != 0)
		return NULL;
	return json_loadf(output, JSON_DISABLE_EOF_CHECK, NULL);
}

enum code disk_reply(FILE *output, json_t **reply, bool *whole, struct err *e)
{
	json_t *o = read_reply(output);
	enum code rc;

	*whole = json_is_object(o) && fseeko(output, 0, SEEK_SET) == 0;
	if (*whole && json_object_get(o, "error") == NULL) {
		*reply = o;
		return E_OK;
	}
	rc = code_from_name(output_string(o, "code"));
	if (*whole)
		rc = err_set(e, rc == E_OK ? E_INTERNAL : rc, "%s",
		    output_string(o, "error"));
	else
		rc = err_set(e, E_UNAVAILABLE,
		    "the recovery pod's answer is incomplete");
	json_decref(o);
	return rc;
}

static void scratch_name(char out[PATH_MAX])
{
	const char *dir = getenv("TMPDIR");

	(void)snprintf(out, PATH_MAX, "%.4000s/quorate-XXXXXX",
	    dir != NULL && dir[0] != '\0' ? dir : "/tmp");
}

static enum code no_scratch(const char *path, struct err *e)
{
	return err_set(e, E_IO,
	    "cannot create %s: %s; set TMPDIR to a writable directory", path,
	    strerror(errno));
}

enum code disk_scratch(FILE **out, struct err *e)
{
	char path[PATH_MAX];
	int fd;

	scratch_name(path);
	if ((fd = mkstemp(path)) < 0)
		return no_scratch(path, e);
	(void)unlink(path);
	if ((*out = fdopen(fd, "w+b")) != NULL)
		return E_OK;
	(void)close(fd);
	return err_nomem(e);
}

enum code disk_scratch_dir(char out[PATH_MAX], struct err *e)
{
	enum code rc;

	scratch_name(out);
	if (mkdtemp(out) != NULL)
		return E_OK;
	rc = no_scratch(out, e);
	out[0] = '\0';
	return rc;
}
