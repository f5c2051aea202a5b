#include "node/core/node.h"
#include "node/issuance/shares.h"

#include <string.h>

#include "base/clock.h"
#include "base/log_event.h"
#include "ca/apply/custody.h"
#include "ca/apply/shared.h"

#define AGAIN_MS 3000

static void on_applied(void *arg, const struct front_applied *r)
{
	struct node *n = arg;

	if (r->code == E_OK)
		n->shares.next_ms = 0;
	else
		log_event(EV_share_failed, "why=\"%s\"", r->why);
}

static bool propose(struct node *n, const struct ca_issuer *is, uint64_t to)
{
	struct ca_entry en = {.kind = CA_SHARE, .u.share.to = to};
	struct buf entry = {0};
	struct err e = {0};
	enum code rc;

	memcpy(en.u.share.issuer, is->key_id, CA_KEY_ID_LEN);
	rc = signer_seal_share(n->signer, &en.u.share, &e);
	if (rc == E_OK)
		rc = wire_entry_encode(&entry, clock_unix_ms(), n->id, &en, &e);
	if (rc == E_OK)
		rc = proposals_propose_for(n, &entry, on_applied, n, &e);
	if (rc != E_OK)
		log_event(EV_share_failed, "why=\"%s\"", e.text);
	buf_free(&entry);
	return rc == E_OK;
}

/* *tried: something was due.  True: it is proposed. */
static bool share(struct node *n, const struct ca_issuer *is, bool *tried)
{
	uint64_t now_s = clock_unix_ms() / 1000;

	/* The recovery copy comes first. */
	for (size_t i = 0; i <= n->view->nodes_n; i++) {
		uint64_t to =
		    i == 0 ? ca_custody_recovery(ca_custody_of(n->view, is))
			   : n->view->nodes[i - 1].id;

		if (!ca_share_due(n->view, is, n->id, to, now_s) ||
		    peers_shunned(n, to) ||
		    ca_is_suspended(suspended_who(n, to)))
			continue;
		*tried = true;
		if (shared_key_open(n, is) && propose(n, is, to))
			return true;
	}
	return false;
}

void shares_check(struct node *n)
{
	uint64_t now_ms = clock_mono_ms();
	bool tried = false, proposed = false;

	if (n->view == NULL || n->leader == 0 || n->diverged.why[0] != '\0' ||
	    n->clock.off[0] != '\0' || node_awaits_head(n) ||
	    (now_ms < n->shares.next_ms && n->view->shares_n == n->shares.seen))
		return;
	for (size_t i = 0; !proposed && i < n->view->issuers_n; i++)
		proposed = share(n, &n->view->issuers[i], &tried);
	n->shares.seen = n->view->shares_n;
	if (tried)
		n->shares.next_ms = now_ms + AGAIN_MS;
}
