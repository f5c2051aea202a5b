/* servers_expected.c -- Keeps them in a file of the same form as `servers`. */
#include "cli/session/servers_expected.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/clock.h"
#include "base/fs.h"
#include "ca/model/heirs.h"
#include "cli/session/servers_file.h"
#include "cli/session/survey.h"
#include "cli/session/view.h"
#include "datadir/datadir.h"

#define FILE_NAME "servers-expected"

static struct span read_file(const struct session *s, struct buf *text)
{
	return datadir_get(s->dir, FILE_NAME, text, NULL) == E_OK
		   ? buf_span(text)
		   : SPAN_EMPTY;
}

void servers_expected_add(
    const struct session *s, const struct ca_admin *commands, size_t n)
{
	for (size_t i = 0; i < n && !s->unkept; i++) {
		const struct ca_node *node = ca_admitted_by(&commands[i]);
		CLEANUP(buf_free) struct buf text = {0};
		char name[300];
		enum code rc;

		if (node == NULL || node->api_addresses_n == 0 ||
		    !server_name(node->api_addresses[0], node->api_port, name,
			sizeof(name)))
			continue;
		rc = datadir_get(s->dir, FILE_NAME, &text, NULL);
		if (!servers_has(buf_span(&text), span_str(name)))
			buf_printf(&text, "%s\n", name);
		if (rc == E_OK || rc == E_NOTFOUND)
			(void)!datadir_put(
			    s->dir, FILE_NAME, buf_span(&text), 0644, NULL);
	}
}

static bool answers(struct client *c, size_t server, void *arg)
{
	bool *up = (bool *)arg + server;
	json_auto_t *head = NULL;

	*up = client_get_json(c, "/v1/head", &head, NULL) == E_OK;
	return *up;
}

void servers_expected_try(struct session *s)
{
	bool up[SESSION_SERVERS_MAX] = {0};
	struct survey all = {.servers = (const char *const *)s->servers,
	    .head_start_ms = SURVEY_HEAD_START_MS,
	    .ask = answers,
	    .arg = up};
	CLEANUP(buf_free) struct buf text = {0}, listed = {0};
	struct span rest = read_file(s, &text), one;
	size_t n = s->servers_n;

	if (rest.len > 0)
		servers_file_read(s, &listed);
	while (n < SESSION_SERVERS_MAX && servers_next(&rest, &one))
		if (!servers_has(buf_span(&listed), one) &&
		    (s->servers[n] = strndup((const char *)one.p, one.len)) !=
			NULL)
			n++;
	all.servers_n = n;
	if (n > s->servers_n)
		(void)!survey_run(s, &all, NULL);
	for (size_t i = s->servers_n; i < n; i++)
		if (up[i])
			s->servers[s->servers_n++] = s->servers[i];
		else
			free(s->servers[i]);
}

static bool has_expired(const struct session *s)
{
	char path[PATH_MAX];
	struct stat st;

	return fs_join(path, sizeof(path), s->dir, FILE_NAME, NULL) == E_OK &&
	       stat(path, &st) == 0 &&
	       (uint64_t)st.st_mtime * 1000 + CA_ENVELOPE_LIFE_MAX_MS <
		   clock_unix_ms();
}

void servers_expected_prune(const struct session *s, const struct ca_view *v)
{
	CLEANUP(buf_free) struct buf text = {0};
	struct span rest = read_file(s, &text), one;
	bool waits = false;

	while (servers_next(&rest, &one))
		waits |= !servers_is_member(v, one);
	if (text.len > 0 && (!waits || has_expired(s)))
		(void)!datadir_drop(s->dir, FILE_NAME, NULL);
}
