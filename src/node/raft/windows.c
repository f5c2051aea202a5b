#include "node/raft/windows.h"

#include <stdlib.h>

#include "base/list.h"
#include "ca/apply/suspend.h"
#include "ca/model/heirs.h"
#include "node/core/node.h"

struct window_span windows_between(
    const struct windows *w, uint64_t from, uint64_t to)
{
	struct window_span s = {.from = UINT64_MAX};

	for (size_t i = 0; i < w->n && w->changes[i].index <= to; i++) {
		const struct window_change *c = &w->changes[i];

		if (c->window_s == 0 || (i + 1 < w->n && c[1].index <= from))
			continue;
		if (c->window_s > s.longest_s)
			s.longest_s = c->window_s;
		if (c->ttl_max_s > s.ttl_max_s)
			s.ttl_max_s = c->ttl_max_s;
		if (s.from == UINT64_MAX)
			s.from = c->index > from ? c->index : from;
	}
	return s;
}

static uint64_t later(uint64_t a, uint64_t b)
{
	return a > b ? a : b;
}

uint64_t windows_logged_until_ms(
    const struct windows *w, uint64_t index, uint64_t time_ms)
{
	uint64_t ms = 0;

	for (size_t i = 0; i < w->n && w->changes[i].index <= index; i++) {
		const struct window_change *c = &w->changes[i];
		bool ended = i + 1 < w->n && c[1].index <= index;

		ms = later(
		    ms, (ended ? c[1].time_ms : time_ms) + c->ttl_max_s * 1000);
	}
	return ms;
}

/* ---- Reading the log ---- */

static enum code note(struct windows *w, const struct ca_trust_entry *t,
    const struct ca_policy *p, struct err *e)
{
	struct window_change *all;

	if ((all = list_grow(w->changes, w->n, &w->cap, sizeof(*all))) == NULL)
		return err_nomem(e);
	w->changes = all;
	all[w->n++] = (struct window_change){
	    t->index, p->offline_window_s, p->ttl_max_s, t->time_ms};
	return E_OK;
}

static enum code read_entry(struct windows *w, const struct ca_trust_entry *t,
    struct ca_entry *en, struct err *e)
{
	struct wire_memory *mem = NULL;
	enum code rc = wire_entry_decode(t->raw, en, &mem, e);

	if (rc == E_OK && en->kind == CA_GENESIS)
		rc = note(w, t, &en->u.genesis.policy, e);
	for (size_t i = 0;
	     rc == E_OK && en->kind == CA_ADMIN && i < en->u.admin.commands_n;
	     i++) {
		const struct ca_admin *c = &en->u.admin.commands[i];

		if (c->kind == CA_ADMIN_SET_POLICY)
			rc = note(w, t, &c->u.set_policy, e);
	}
	wire_free(mem);
	return rc;
}

enum code windows_follow(struct node *n, struct err *e)
{
	struct windows *w = &n->windows;
	struct ca_trust_entry t;
	struct ca_entry *en;
	enum code rc;

	if (w->read_upto >= n->view->trust_index)
		return E_OK;
	if ((en = calloc(1, sizeof(*en))) == NULL)
		return err_nomem(e);
	while ((rc = ca_trust_next(n->ca, w->read_upto, &t, e)) == E_OK &&
	       (rc = read_entry(w, &t, en, e)) == E_OK)
		w->read_upto = t.index;
	free(en);
	return rc == E_NOTFOUND ? E_OK : rc;
}

void windows_free(struct node *n)
{
	free(n->windows.changes);
	n->windows = (struct windows){0};
}

/* ---- One node ---- */

/* stated: the index at which a CRL that it has signed was frozen. */
static struct window_span known_to(
    const struct node *n, uint64_t node, uint64_t stated)
{
	uint64_t removed = removed_at(n, node);

	if (ca_view_node(n->view, node) == NULL || stated == 0 ||
	    removed_is_complete(n, node))
		return (struct window_span){.from = UINT64_MAX};
	return windows_between(
	    &n->windows, stated < removed ? stated : removed, removed);
}

uint64_t windows_complete_upto(const struct node *n, const struct ca_crl *c)
{
	const struct ca_issuer *is = ca_view_issuer(n->view, c->issuer);

	return is == NULL || windows_has_run_out(n, is->node)
		   ? UINT64_MAX
		   : known_to(n, is->node, c->content_index).from;
}

static struct window_span since_last_statement(
    const struct node *n, uint64_t node)
{
	return known_to(n, node, ca_complete_index(n->view, node));
}

uint64_t windows_until_ms(const struct node *n, uint64_t node)
{
	uint64_t window_s = since_last_statement(n, node).longest_s;

	return window_s == 0 ? 0
			     : ca_complete_ms(n->view, node) + window_s * 1000;
}

uint64_t windows_expired_ms(const struct node *n, uint64_t node)
{
	return windows_until_ms(n, node) +
	       since_last_statement(n, node).ttl_max_s * 1000;
}

/* ---- A removed node ---- */

bool windows_has_run_out(const struct node *n, uint64_t node)
{
	const struct ca_node *one = ca_view_node(n->view, node);

	return one != NULL && one->removed &&
	       own_clock_steady_ms(n) >= windows_expired_ms(n, node);
}

struct lost_journal windows_lost_journal(const struct node *n, uint64_t node)
{
	struct lost_journal j = {.complete_upto = UINT64_MAX};
	const struct ca_node *one = ca_view_node(n->view, node);

	while (one != NULL &&
	       (one = ca_view_node(n->view, one->heir_of)) != NULL) {
		uint64_t from = since_last_statement(n, one->id).from;

		if (windows_has_run_out(n, one->id))
			continue;
		if (from < j.complete_upto)
			j.complete_upto = from;
		if (j.node == 0 || windows_expired_ms(n, one->id) >
				       windows_expired_ms(n, j.node))
			j.node = one->id;
	}
	return j;
}

uint64_t windows_last_expiry_ms(const struct node *n, uint64_t node)
{
	uint64_t heir = ca_last_heir(n->view, node);
	uint64_t now_ms = own_clock_steady_ms(n),
		 ms = windows_expired_ms(n, node);

	if (!ca_node_can_pass(n->view, heir, now_ms / 1000))
		return 0;
	if (heir == node && removed_ms(n, node) != 0)
		ms = later(ms, windows_logged_until_ms(&n->windows,
				   removed_at(n, node), removed_ms(n, node)));
	return ms > now_ms ? ms : 0;
}
