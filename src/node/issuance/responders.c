/* responders.c -- this node's key for OCSP comes into the log, and its issuers
 * certify those of all nodes: ca/apply/responder.h.  With a shared issuer each
 * node certifies its own.  One entry at a time. */
#include "node/core/node.h"
#include "node/core/own_clock.h"
#include "node/core/self.h"
#include "node/issuance/responders.h"
#include "node/raft/proposals.h"

#include "base/clock.h"
#include "base/log_event.h"
#include "ca/apply/responder.h"

#define AGAIN_MS 3000

static bool find_due(struct node *n, uint64_t now_s, struct ca_responder *out)
{
	const struct ca_view *v = n->view;

	if (ca_responder_due(v, n->id, NULL, now_s, out))
		return true;
	for (size_t i = 0; i < v->issuers_n; i++)
		if (ca_is_shared(&v->issuers[i]) &&
		    ca_responder_due(v, n->id, &v->issuers[i], now_s, out) &&
		    shared_key_signs(n, &v->issuers[i]))
			return true;
	for (size_t i = 0; i < v->issuers_n; i++)
		for (size_t k = 0;
		     v->issuers[i].node == n->id && k < v->nodes_n; k++)
			if (ca_responder_due(
				v, v->nodes[k].id, &v->issuers[i], now_s, out))
				return true;
	return false;
}

static void on_applied(void *arg, const struct front_applied *r)
{
	struct node *n = arg;

	if (r->code == E_OK)
		n->next.responder_ms = 0;
	else
		log_event(EV_responder_not_made, "why=\"%s\"", r->why);
}

void responders_check(struct node *n)
{
	struct ca_entry en = {.kind = CA_RESPONDER};
	uint64_t now_ms = clock_unix_ms();
	uint8_t sig[CA_ANY_SIG_MAX];
	struct buf entry = {0};
	struct err e = {0};

	if (n->view == NULL || n->leader == 0 || n->diverged.why[0] != '\0' ||
	    n->clock.off[0] != '\0' || node_awaits_head(n) ||
	    n->hsm.why[0] != '\0' || clock_mono_ms() < n->next.responder_ms ||
	    !find_due(n, now_ms / 1000, &en.u.responder))
		return;
	n->next.responder_ms = clock_mono_ms() + AGAIN_MS;
	if (signer_sign_responder(n->signer, &en.u.responder, sig, &e) !=
		E_OK ||
	    wire_entry_encode(&entry, now_ms, n->id, &en, &e) != E_OK ||
	    proposals_propose_for(n, &entry, on_applied, n, &e) != E_OK)
		log_event(EV_responder_not_made, "why=\"%s\"", e.text);
	buf_free(&entry);
}

/* "Good" must wait until the journal's revocations are in force. */
static bool answers_alone(const struct node *n)
{
	return n->offline.since_ms != 0 && !n->offline.enforcement.due &&
	       n->diverged.why[0] == '\0' && n->offline.lost[0] == '\0' &&
	       clock_unix_ms() < node_window_closes_ms(n);
}

static enum code sign(struct node *n, void *arg, struct err *e)
{
	struct ocsp_answer *a = arg;

	own_clock_watch(n);
	if (own_clock_fault(n)[0] != '\0')
		return err_set(e, E_UNAVAILABLE, "%s", own_clock_fault(n));
	if (a->alone &&
	    (!answers_alone(n) ||
		preview_revokes(n, a->is.id.issuer, a->is.id.serial, NULL)))
		return err_set(e, E_UNAVAILABLE,
		    "this node has no quorum, and is not in its offline "
		    "window; try another node");
	return signer_sign_ocsp(n->signer, a, e);
}

enum code responders_sign(void *ctx, struct ocsp_answer *a, struct err *e)
{
	return inbox_call(ctx, sign, a, e);
}
