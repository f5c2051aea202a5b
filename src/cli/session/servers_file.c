/* servers_file.c -- Rewrites the file `servers` when nodes join, move or leave.
 *
 * A line goes only if the verified trust entries show that it was a node's
 * address and is no member's now.  Any other line may be a load balancer's, and
 * stays.  New members come last, so the order that the operator chose holds.
 *
 * A member is added only once, so that the operator can take it out.
 * OPERATOR_SERVERS_SEEN has a line "PEERKEY SERVER" for each that was listed: a
 * replacement may have the same address and, after a restore, the same ID.  In
 * a new directory it is still a copy of `servers`. */
#include "cli/session/servers_file.h"

#include <stdlib.h>
#include <string.h>

#include "base/fs.h"
#include "base/text.h"
#include "base/text_file.h"
#include "cli/cleanup.h"
#include "cli/term/output.h"
#include "datadir/datadir.h"
#include "datadir/operator.h"
#include "wire/wire.h"

#define FILE_NAME "servers"
#define KEY_DIGITS ((size_t)2 * CA_MESH_KEY_LEN)

void servers_file_read(const struct session *s, struct buf *out)
{
	CLEANUP(buf_free) struct buf raw = {0}, text = {0};

	if (s->dir[0] != '\0' &&
	    datadir_get(s->dir, FILE_NAME, &raw, NULL) == E_OK &&
	    text_decode(&text, FILE_NAME, buf_span(&raw), NULL) == E_OK)
		buf_add_span(out, buf_span(&text));
}

static bool is_gap(uint8_t c)
{
	return c != '\0' && strchr(", \t\r\n", c) != NULL;
}

bool servers_next(struct span *text, struct span *server)
{
	size_t from = 0, to;

	while (from < text->len && is_gap(text->p[from]))
		from++;
	if (from == text->len)
		return false;
	for (to = from; to < text->len && !is_gap(text->p[to]); to++)
		;
	*server = span_of(text->p + from, to - from);
	*text = span_of(text->p + to, text->len - to);
	return true;
}

struct span servers_host(struct span server, uint32_t *port)
{
	struct span host;

	if (address_split(server, &host, port)) {
		if (*port == CLIENT_GRPC_PORT)
			*port = CLIENT_HTTPS_PORT;
		return host;
	}
	*port = CLIENT_HTTPS_PORT;
	return server.len > 2 && server.p[0] == '['
		   ? span_of(server.p + 1, server.len - 2)
		   : server;
}

static bool leads_to(struct span server, const struct ca_address *a)
{
	uint32_t port;
	struct span host = servers_host(server, &port);

	return port == a->api_port &&
	       address_among(host, a->api_addresses, a->api_addresses_n);
}

bool servers_has(struct span text, struct span server)
{
	struct ca_address a = {.api_addresses_n = 1};
	struct span line;

	a.api_addresses[0] = servers_host(server, &a.api_port);
	while (servers_next(&text, &line))
		if (leads_to(line, &a))
			return true;
	return false;
}

static size_t count_lines(struct span text)
{
	struct span line;
	size_t n = 0;

	while (servers_next(&text, &line))
		n++;
	return n;
}

static void add_line(struct buf *list, struct span server)
{
	if (!servers_has(buf_span(list), server))
		buf_printf(list, "%.*s\n", SPAN_ARG(server));
}

enum code servers_file_write(
    const struct session *s, struct span text, struct err *e)
{
	char path[PATH_MAX], target[PATH_MAX];
	enum code rc = fs_join(path, sizeof(path), s->dir, FILE_NAME, e);

	return rc == E_OK
		   ? fs_write(realpath(path, target) != NULL ? target : path,
			 text, 0644, e)
		   : rc;
}

static bool write_file(const struct session *s, const struct buf *list)
{
	struct err why = {0};
	enum code rc = buf_check(list, &why);

	if (rc == E_OK)
		rc = servers_file_write(s, buf_span(list), &why);
	if (rc == E_OK || s->following)
		return rc == E_OK;
	(void)err_wrap(&why, rc,
	    "warning: the file " FILE_NAME " lacks a node's new address");
	output_error(s->err, why.text);
	return false;
}

void servers_file_add(const struct session *s, const char *server)
{
	CLEANUP(buf_free) struct buf list = {0};

	servers_file_read(s, &list);
	if (list.len > 0 && !servers_has(buf_span(&list), span_str(server)) &&
	    count_lines(buf_span(&list)) < SESSION_SERVERS_MAX) {
		buf_printf(&list, "%s%s\n",
		    list.p[list.len - 1] == '\n' ? "" : "\n", server);
		(void)write_file(s, &list);
	}
}

/* ---- Following the log ---- */

struct line {
	struct span server;
	const struct ca_node *left_by; /* the node that had it last; or NULL */
};

struct lines {
	const struct ca_view *v;
	bool confirmed; /* else no line goes */
	struct span seen;
	struct line list[SESSION_SERVERS_MAX];
	size_t n;
};

/* had: addresses that a trust entry once gave a node. */
static void note_left(struct lines *l, const struct ca_address *had)
{
	const struct ca_node *n = ca_view_node(l->v, had->node);
	struct ca_address now;

	if (n == NULL)
		return;
	ca_address_of(&now, n);
	for (size_t i = 0; i < l->n; i++)
		if (leads_to(l->list[i].server, had) &&
		    (n->removed || !leads_to(l->list[i].server, &now)))
			l->list[i].left_by = n;
}

static void note_entry(struct lines *l, const struct ca_entry *en)
{
	struct ca_address had;

	if (en->kind == CA_GENESIS) {
		ca_address_of(&had, &en->u.genesis.node);
		note_left(l, &had);
	}
	for (size_t i = 0; en->kind == CA_ADMIN && i < en->u.admin.commands_n;
	     i++) {
		const struct ca_admin *c = &en->u.admin.commands[i];

		if (c->kind == CA_ADMIN_SET_ADDRESS) {
			note_left(l, &c->u.set_address);
		} else if (c->kind == CA_ADMIN_SET_NODE) {
			ca_address_of(&had, &c->u.set_node);
			note_left(l, &had);
		} else if (c->kind == CA_ADMIN_RESTORE) {
			ca_address_of(&had, &c->u.restore.heir);
			note_left(l, &had);
		}
	}
}

static void note_history(struct lines *l, const struct ca *ca)
{
	struct ca_entry *en = malloc(sizeof(*en));
	struct ca_trust_entry t = {0};

	while (en != NULL && ca_trust_next(ca, t.index, &t, NULL) == E_OK) {
		CLEANUP(wire_freep) struct wire_memory *mem = NULL;

		if (wire_entry_decode(t.raw, en, &mem, NULL) == E_OK)
			note_entry(l, en);
	}
	free(en);
}

bool servers_is_member(const struct ca_view *v, struct span server)
{
	struct ca_address a;

	for (size_t i = 0; i < v->nodes_n; i++) {
		ca_address_of(&a, &v->nodes[i]);
		if (!v->nodes[i].removed && leads_to(server, &a))
			return true;
	}
	return false;
}

static bool lists_node(struct span text, const struct ca_node *n)
{
	struct ca_address a;
	struct span line;

	ca_address_of(&a, n);
	while (servers_next(&text, &line))
		if (leads_to(line, &a))
			return true;
	return false;
}

static bool has_keys(struct span seen)
{
	return seen.len > KEY_DIGITS && seen.p[KEY_DIGITS] == ' ';
}

static bool was_listed(struct span seen, const struct ca_node *n)
{
	char key[KEY_DIGITS + 1];

	hex_encode(key, n->mesh_key, CA_MESH_KEY_LEN);
	return has_keys(seen)
		   ? memmem(seen.p, seen.len, key, KEY_DIGITS) != NULL
		   : lists_node(seen, n);
}

bool servers_file_saw_node(const struct session *s, const char *server)
{
	CLEANUP(buf_free) struct buf seen = {0};

	return datadir_get(s->dir, OPERATOR_SERVERS_SEEN, &seen, NULL) ==
		   E_OK &&
	       has_keys(buf_span(&seen)) &&
	       servers_has(buf_span(&seen), span_str(server));
}

static void note_seen(const struct session *s, const struct lines *l)
{
	struct span old = has_keys(l->seen) ? l->seen : SPAN_EMPTY;
	char key[KEY_DIGITS + 1];
	CLEANUP(buf_free) struct buf seen = {0};

	buf_add_span(&seen, old);
	for (size_t i = 0; i < l->v->nodes_n; i++) {
		const struct ca_node *n = &l->v->nodes[i];

		if (n->removed || (was_listed(old, n) && lists_node(old, n)))
			continue;
		hex_encode(key, n->mesh_key, CA_MESH_KEY_LEN);
		buf_printf(&seen, "%s ", key);
		address_join(&seen, n->api_addresses[0], n->api_port);
		buf_add_str(&seen, "\n");
	}
	if (!seen.failed && seen.len > old.len)
		(void)!datadir_put(
		    s->dir, OPERATOR_SERVERS_SEEN, buf_span(&seen), 0644, NULL);
}

/* True: it was not listed. */
static bool add_member(struct buf *list, const struct ca_node *n)
{
	if (n->removed || lists_node(buf_span(list), n) ||
	    count_lines(buf_span(list)) >= SESSION_SERVERS_MAX)
		return false;
	address_join(list, n->api_addresses[0], n->api_port);
	buf_add_str(list, "\n");
	return true;
}

/* A node that has moved keeps its place.  Nodes may have swapped addresses:
 * such a line stays, beside the new one. */
static bool rewrite(
    const struct lines *l, struct span had, struct buf *out, bool *moved)
{
	bool changed = false;

	for (size_t i = 0; i < l->n; i++) {
		const struct ca_node *n = l->list[i].left_by;
		bool stays = n == NULL || !l->confirmed ||
			     servers_is_member(l->v, l->list[i].server);
		bool follows = n != NULL && !n->removed && !lists_node(had, n);

		if (stays)
			add_line(out, l->list[i].server);
		if (follows)
			add_member(out, n);
		changed |= !stays || follows;
		*moved |= n != NULL && !n->removed && (!stays || follows);
	}
	for (size_t i = 0; i < l->v->nodes_n; i++)
		if (!was_listed(l->seen, &l->v->nodes[i]))
			changed |= add_member(out, &l->v->nodes[i]);
	/* An empty file would leave no way to learn of any node. */
	for (size_t i = 0; out->len == 0 && i < l->v->nodes_n; i++)
		add_member(out, &l->v->nodes[i]);
	return changed;
}

bool servers_file_is_of_removed(
    const struct session *s, const struct ca_view *v)
{
	CLEANUP(buf_free) struct buf text = {0};
	bool removed = false, member = false;

	servers_file_read(s, &text);
	for (size_t i = 0; i < v->nodes_n; i++)
		if (lists_node(buf_span(&text), &v->nodes[i])) {
			removed |= v->nodes[i].removed;
			member |= !v->nodes[i].removed;
		}
	return removed && !member;
}

void servers_file_follow(
    const struct session *s, const struct ca_view *v, bool confirmed)
{
	CLEANUP(buf_free) struct buf text = {0}, list = {0};
	CLEANUP(buf_free) struct buf seen = {0};
	struct lines l = {.v = v, .confirmed = confirmed};
	struct span rest, server;
	bool moved = false, kept;

	/* Read first and written last, in case another command runs too. */
	if (datadir_get(s->dir, OPERATOR_SERVERS_SEEN, &seen, NULL) == E_OK)
		l.seen = buf_span(&seen);
	else if (datadir_has(s->dir, OPERATOR_SERVERS_SEEN)) {
		return; /* a later command follows */
	}
	servers_file_read(s, &text);
	rest = buf_span(&text);
	while (l.n < SESSION_SERVERS_MAX && servers_next(&rest, &server))
		l.list[l.n++].server = server;
	note_history(&l, ca_replay_state(s->trust));
	kept = l.n > 0 && !servers_next(&rest, &server) &&
	       (!rewrite(&l, buf_span(&text), &list, &moved) ||
		   write_file(s, &list));
	if (kept)
		note_seen(s, &l);
	if (kept && moved) {
		fputs("quorate: a node has a new address; updated ", s->err);
		output_text(s->err, s->dir);
		fputs("/" FILE_NAME "\n", s->err);
	}
}
