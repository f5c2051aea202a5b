/* servers_file.c -- Rewrites the file `servers` when nodes join, move or leave.
 *
 * A line goes only if the verified trust entries show that it was a node's
 * address and is no member's now.  Any other line may be a load balancer's, and
 * stays.  New members come last, so the order that the operator chose holds. */
#include "cli/session/servers_file.h"

#include <stdlib.h>
#include <string.h>

#include "base/text_file.h"
#include "cli/session/view.h"
#include "cli/term/output.h"
#include "datadir/datadir.h"
#include "wire/wire.h"

#define FILE_NAME "servers"

void servers_file_read(const struct session *s, struct buf *out)
{
	struct buf raw = {0}, text = {0};

	if (s->dir[0] != '\0' &&
	    datadir_get(s->dir, FILE_NAME, &raw, NULL) == E_OK &&
	    text_decode(&text, FILE_NAME, buf_span(&raw), NULL) == E_OK)
		buf_add_span(out, buf_span(&text));
	buf_free(&raw);
	buf_free(&text);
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

static bool is_listed(struct span text, struct span server)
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
	if (!is_listed(buf_span(list), server))
		buf_printf(list, "%.*s\n", SPAN_ARG(server));
}

static bool write_file(const struct session *s, const struct buf *list)
{
	struct err why = {0};
	enum code rc = buf_check(list, &why);

	if (rc == E_OK)
		rc = datadir_put(s->dir, FILE_NAME, buf_span(list), 0644, &why);
	if (rc == E_OK || s->following)
		return rc == E_OK;
	(void)err_wrap(&why, rc,
	    "warning: the file " FILE_NAME " lacks a node's new address");
	output_error(s->err, why.text);
	return false;
}

void servers_file_add(const struct session *s, const char *server)
{
	struct buf list = {0};

	servers_file_read(s, &list);
	if (list.len > 0 && !is_listed(buf_span(&list), span_str(server)) &&
	    count_lines(buf_span(&list)) < SESSION_SERVERS_MAX) {
		buf_printf(&list, "%s%s\n",
		    list.p[list.len - 1] == '\n' ? "" : "\n", server);
		(void)write_file(s, &list);
	}
	buf_free(&list);
}

void servers_file_expect(
    const struct session *s, const struct ca_admin *commands, size_t n)
{
	for (size_t i = 0; i < n && !s->unkept; i++) {
		const struct ca_node *node = &commands[i].u.set_node;
		char name[300];

		if (commands[i].kind == CA_ADMIN_SET_NODE && !node->removed &&
		    node->api_addresses_n > 0 &&
		    server_name(node->api_addresses[0], node->api_port, name,
			sizeof(name)))
			servers_file_add(s, name);
	}
}

/* ---- Following the log ---- */

struct line {
	struct span server;
	const struct ca_node *left_by; /* the node that had it last; or NULL */
};

struct lines {
	const struct ca_view *v;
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
		}
	}
}

static void note_history(struct lines *l, const struct ca *ca)
{
	struct ca_entry *en = malloc(sizeof(*en));
	struct ca_trust_entry t = {0};

	while (en != NULL && ca_trust_next(ca, t.index, &t, NULL) == E_OK) {
		struct wire_memory *mem = NULL;

		if (wire_entry_decode(t.raw, en, &mem, NULL) == E_OK)
			note_entry(l, en);
		wire_free(mem);
	}
	free(en);
}

static bool is_current(const struct ca_view *v, struct span server)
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
		bool stays = n == NULL || is_current(l->v, l->list[i].server);
		bool follows = n != NULL && !n->removed && !lists_node(had, n);

		if (stays)
			add_line(out, l->list[i].server);
		if (follows)
			add_member(out, n);
		changed |= !stays || follows;
		*moved |= n != NULL && !n->removed && (!stays || follows);
	}
	for (size_t i = 0; i < l->v->nodes_n; i++)
		changed |= add_member(out, &l->v->nodes[i]);
	return changed;
}

void servers_file_follow(
    const struct session *s, const struct ca_view *v, bool confirmed)
{
	struct buf text = {0}, list = {0};
	struct lines l = {.v = v};
	struct span rest, server;
	bool moved = false;

	servers_file_read(s, &text);
	rest = buf_span(&text);
	while (l.n < SESSION_SERVERS_MAX && servers_next(&rest, &server))
		l.list[l.n++].server = server;
	if (confirmed)
		note_history(&l, ca_replay_state(s->trust));
	if (l.n > 0 && !servers_next(&rest, &server) &&
	    rewrite(&l, buf_span(&text), &list, &moved) &&
	    write_file(s, &list) && moved) {
		fputs("quorate: a node has a new address; updated ", s->err);
		output_text(s->err, s->dir);
		fputs("/" FILE_NAME "\n", s->err);
	}
	buf_free(&text);
	buf_free(&list);
}
