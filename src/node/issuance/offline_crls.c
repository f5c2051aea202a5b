#include "node/issuance/offline_crls.h"

#include "base/clock.h"
#include "base/log_event.h"
#include "node/core/node.h"
#include "node/issuance/publish.h"

#define AGAIN_MS 1000
#define REFUSED_MS 10000

static void on_applied(void *arg, const struct front_applied *r)
{
	struct node *n = arg;

	(void)r; /* the state says whether it must be proposed again */
	n->offline_logging.waits--;
}

/* One that the log would refuse stays out of it. */
static enum code propose(
    struct node *n, const struct ca_offline_crl *crl, struct err *e)
{
	const struct ca_entry en = {
	    .kind = CA_OFFLINE_CRL, .u.offline_crl = crl->der};
	uint64_t now_ms = clock_unix_ms();
	struct buf entry = {0};
	enum code rc =
	    ca_offline_crl_judge(n->ca, n->view, crl, NULL, now_ms / 1000, e);

	if (rc == E_DENIED && offline_crls_are_own(n, crl->issuer))
		n->offline.enforcement.due = true;
	if (rc == E_OK)
		rc = wire_entry_encode(&entry, now_ms, n->id, &en, e);
	if (rc == E_OK)
		rc = proposals_propose_for(n, &entry, on_applied, n, e);
	n->offline_logging.waits += rc == E_OK;
	buf_free(&entry);
	return rc;
}

static void note_failure(struct node *n, const struct err *e)
{
	log_event(EV_offline_crl_failed, "why=\"%s\"", e->text);
	n->offline_logging.propose_ms = clock_mono_ms() + REFUSED_MS;
}

void offline_crls_check(struct node *n)
{
	struct offline_crl_logging *l = &n->offline_logging;
	struct err e = {0};

	if (l->published != n->offline.crls.edition)
		publish_refresh(n);
	l->published = n->offline.crls.edition;
	if (n->offline.crls.ders.len == 0 || l->waits > 0 ||
	    clock_mono_ms() < l->propose_ms || !merge_is_possible(n) ||
	    n->clock.off[0] != '\0')
		return;
	l->propose_ms = clock_mono_ms() + AGAIN_MS;
	if (offline_crls_tidy(n, &e) != E_OK)
		note_failure(n, &e);
	for (size_t i = 0; i < n->view->crls_n; i++) {
		struct ca_offline_crl crl;

		/* A shared issuer's waits for the merge, because another holder
		 * would sign the next CRL, which ends the merge, too soon. */
		if (offline_crls_find(n, n->view->crls[i].issuer, &crl) &&
		    (!ca_is_shared(crl.issuer) || offline_waiting(n) == 0) &&
		    ca_crl_goes_on(crl.issuer, clock_unix_ms() / 1000) &&
		    propose(n, &crl, &e) != E_OK)
			note_failure(n, &e);
	}
}
