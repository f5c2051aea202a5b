#include "node/core/hsm.h"
#include "node/core/node.h"

#include <stdio.h>

#include "base/clock.h"
#include "base/log_event.h"
#include "base/metrics.h"
#include "base/shown.h"

/* Istio's agent would spend its five attempts in 1.5 s, before a load balancer
 * has noticed.  And a lost session is back sooner than that. */
#define AWAITED_MS 20000

static void note(struct hsm *h, enum code rc, const char *why)
{
	bool failed = rc != E_OK && rc != E_TIMEOUT;

	if (failed != h->failed)
		log_event(failed ? EV_hsm_unavailable : EV_hsm_back,
		    "why=\"%s\"", failed ? why : h->why);
	metric_set(M_hsm_unavailable, failed);
	if (h->why[0] == '\0')
		h->since_ms = clock_mono_ms();
	h->failed = failed;
	h->missed |= rc != E_OK;
	text_fit(h->why, sizeof(h->why), "%s", rc == E_OK ? "" : why);
}

bool hsm_is_used(const struct node *n)
{
	const char *uri = n->datadir.config.issuer_key;

	return uri != NULL && uri[0] != '\0';
}

bool hsm_check(struct node *n)
{
	const struct ca_issuer *is = NULL;
	struct err e = {0};

	if (!hsm_is_used(n))
		return true;
	if (n->view != NULL)
		is = node_signing_issuer(n, e.text, sizeof(e.text));
	note(&n->hsm,
	    signer_check_hsm(n->signer, is == NULL ? NULL : is->key_id, &e),
	    e.text);
	return n->hsm.why[0] == '\0';
}

bool hsm_is_awaited(const struct node *n)
{
	return clock_mono_ms() - n->hsm.since_ms < AWAITED_MS;
}
