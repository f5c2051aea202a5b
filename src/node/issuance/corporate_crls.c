#include "node/issuance/corporate_crls.h"

#include "base/clock.h"
#include "base/log_event.h"
#include "node/core/node.h"
#include "node/issuance/publish.h"
#include "pki/foreign/upstream_crl.h"

#define AGAIN_MS 3000

static void on_applied(void *arg, const struct front_applied *r)
{
	struct node *n = arg;

	n->corporate.proposing = false;
	if (r->code == E_OK || r->code == E_EXISTS)
		n->corporate.propose_ms = 0;
	else
		log_event(EV_corporate_crl_failed, "why=\"%s\"", r->why);
}

/* One that expired while there was no quorum would only be refused. */
static void propose(struct node *n, struct span der)
{
	struct ca_entry en = {.kind = CA_UPSTREAM_CRL, .u.upstream_crl = der};
	uint64_t now_ms = clock_unix_ms();
	struct pki_summary crl;
	struct buf entry = {0};
	struct err e = {0};

	pki_crl_summary(der, &crl);
	if (crl.from_s > now_ms / 1000 || crl.until_s <= now_ms / 1000)
		return;
	n->corporate.propose_ms = clock_mono_ms() + AGAIN_MS;
	n->corporate.proposing = true;
	if (wire_entry_encode(&entry, now_ms, n->id, &en, &e) != E_OK ||
	    proposals_propose_for(n, &entry, on_applied, n, &e) != E_OK) {
		n->corporate.proposing = false;
		log_event(EV_corporate_crl_failed, "why=\"%s\"", e.text);
	}
	buf_free(&entry);
}

static bool may_propose(const struct node *n)
{
	return !n->corporate.proposing && node_may_propose(n) &&
	       clock_mono_ms() >= n->corporate.propose_ms;
}

static void log_revocation(struct node *n, const struct ca_view *v)
{
	const struct ca_crl_link *l = v->links, *end = l + v->links_n;
	struct pki_summary cert;

	while (l < end && !(l->current && l->facts.revoked))
		l++;
	if (n->corporate.revoked == (l < end))
		return;
	n->corporate.revoked = l < end;
	if (l == end) {
		log_event(EV_corporate_revocation_over, "index=%llu",
		    (unsigned long long)v->applied);
		return;
	}
	pki_cert_summary(l->facts.root_revoked ? l->ca_cert : l->cert, &cert);
	log_event(EV_corporate_revoked,
	    "certificate=\"%s\" reason=%s issuance=%s "
	    "see=docs/runbooks/corporate-ca.md",
	    cert.name, ca_crl_reason_name(l->facts.reason),
	    l->anchors ? "stopped" : "continues");
}

void corporate_crls_check(struct node *n)
{
	uint64_t edition = atomic_load(&n->held_crls.edition);
	const struct crl_overlay *o;

	if (n->view == NULL)
		return;
	o = held_crls_view(n);
	log_revocation(n, &o->view);
	if (edition != n->corporate.published)
		publish_refresh(n);
	n->corporate.published = edition;
	if (o->newer_n > 0 && may_propose(n))
		propose(n, o->newer[n->corporate.turn++ % o->newer_n]);
}
