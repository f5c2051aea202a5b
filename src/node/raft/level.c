/* level.c -- Versions and confirmations, as members exchange them in their
 * statuses. */
#include "node/core/node.h"
#include "node/core/peers.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/log_event.h"
#include "base/shown.h"
#include "ca/apply/upgrade.h"

#define SIGN_EVERY_MS 10000 /* well within CA_CONFIRMATION_MS */

static uint32_t active_level(const struct node *n)
{
	return n->view == NULL ? CA_LEVEL_1_0 : n->view->level;
}

/* ---- Confirmations ---- */

static struct ca_confirmation borrow(
    const struct held_confirmation *h, uint64_t node)
{
	return (struct ca_confirmation){.node = node,
	    .time_ms = h->time_ms,
	    .level = h->level,
	    .sig = span_of(h->sig, h->sig_len)};
}

/* c may be NULL. */
static void hold(struct held_confirmation *h, const struct ca_confirmation *c)
{
	*h = (struct held_confirmation){0};
	if (c == NULL || c->sig.len == 0 || c->sig.len > sizeof(h->sig))
		return;
	h->time_ms = c->time_ms;
	h->level = c->level;
	h->sig_len = c->sig.len;
	memcpy(h->sig, c->sig.p, c->sig.len);
}

static enum code sign_own(struct node *n, struct err *e)
{
	struct ca_confirmation c = {
	    .node = n->id, .time_ms = clock_unix_ms(), .level = ca_level_max()};
	struct held_confirmation *own = &n->level.confirmation;
	struct buf input = {0}, sig = {0};
	enum code rc;

	if (own->level != 0 && c.time_ms >= own->time_ms &&
	    c.time_ms - own->time_ms < SIGN_EVERY_MS)
		return E_OK;
	rc = ca_confirmation_input(
		 &input, span_str(n->datadir.config.trust_domain), &c)
		 ? node_sign(n, &sig, buf_span(&input), e)
		 : err_nomem(e);
	c.sig = buf_span(&sig);
	hold(own, rc == E_OK ? &c : NULL);
	buf_free(&input);
	buf_free(&sig);
	return rc;
}

static enum code add_confirmations(
    struct node *n, struct buf *entry, struct err *e)
{
	struct ca_confirmation list[CA_LIST_MAX];
	uint64_t now = clock_mono_ms();
	size_t count = 0;
	enum code rc = sign_own(n, e);

	if (rc != E_OK)
		return rc;
	list[count++] = borrow(&n->level.confirmation, n->id);
	for (size_t i = 0; i < n->peers_n && count < CA_LIST_MAX; i++) {
		const struct peer *p = &n->peers[i];

		if (p->level.confirmation.level != 0 &&
		    now - p->status_ms < NODE_SILENT_MS)
			list[count++] = borrow(&p->level.confirmation, p->id);
	}
	return wire_entry_confirm(entry, list, count, e);
}

enum code level_confirm(struct node *n, struct buf *entry, struct err *e)
{
	struct ca_entry *en = calloc(1, sizeof(*en));
	struct wire_memory *mem = NULL;
	enum code rc;

	if (en == NULL)
		return err_nomem(e);
	rc = wire_entry_decode(buf_span(entry), en, &mem, e);
	if (rc == E_OK && en->kind == CA_ADMIN && ca_is_finalize(&en->u.admin))
		rc = add_confirmations(n, entry, e);
	wire_free(mem);
	free(en);
	return rc;
}

/* ---- Statuses ---- */

void level_tell(
    struct node *n, struct wire_status *s, struct ca_confirmation *room)
{
	s->version = span_str(QUORATE_VERSION);
	s->level_max = ca_level_max();
	s->level = active_level(n);
	if (s->level_max > s->level && sign_own(n, NULL) == E_OK) {
		*room = borrow(&n->level.confirmation, n->id);
		s->confirmation = room;
	}
}

void level_hear(struct peer *p, const struct wire_status *s)
{
	struct peer_level *l = &p->level;

	if (s->version.len == 0 ||
	    !span_copy(l->version, sizeof(l->version), s->version))
		snprintf(l->version, sizeof(l->version), CA_VERSION_SILENT);
	l->max = s->level_max > CA_LEVEL_1_0 ? s->level_max : CA_LEVEL_1_0;
	l->active = s->level > CA_LEVEL_1_0 ? s->level : CA_LEVEL_1_0;
	hold(&l->confirmation, s->confirmation);
}

/* ---- A build that is too old ---- */

bool level_peer_lacks(const struct node *n, const struct peer *p)
{
	uint32_t level =
	    n->level.unknown != 0 ? n->level.unknown : active_level(n);

	return p->level.max != 0 && p->level.max < level;
}

bool level_alarm(
    const struct node *n, const struct peer *p, char *why, size_t size)
{
	if (n->level.unknown != 0 ||
	    clock_mono_ms() - p->status_ms >= NODE_SILENT_MS)
		return false;
	if (level_peer_lacks(n, p))
		snprintf(why, size,
		    "node %llu runs quorate %s, which does not support feature "
		    "level %u, so it does not follow the log: upgrade it to %s "
		    "or later",
		    (unsigned long long)p->id, p->level.version,
		    active_level(n), ca_level_release(active_level(n)));
	else if (p->level.active > ca_level_max())
		snprintf(why, size,
		    "node %llu reports feature level %u, and this build "
		    "supports up to level %u: upgrade this node to quorate %s",
		    (unsigned long long)p->id, p->level.active, ca_level_max(),
		    p->level.version);
	else
		return false;
	return true;
}

/* The process stays up: it still stores the log and votes, and serves the CRLs
 * and bundles that it has. */
void level_stop(struct node *n, const struct ca_result *r, const char *why)
{
	n->level.unknown = r->unknown_level;
	text_fit(n->diverged.why, sizeof(n->diverged.why),
	    "this node has stopped applying the log: %s", why);
	log_event(EV_level_unsupported, "index=%llu why=\"%s\"",
	    (unsigned long long)r->index, why);
}
