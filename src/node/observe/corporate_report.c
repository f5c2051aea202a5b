#include "node/observe/corporate_report.h"

#include <stdio.h>

#include "base/metrics.h"
#include "base/text.h"
#include "node/observe/ends.h"
#include "pki/foreign/upstream_crl.h"

#define DAY_S 86400ULL
/* A corporate CA may take weeks to answer a request. */
#define CERT_EARLY_S (90 * DAY_S)
#define CRL_EARLY_S (30 * DAY_S)

static uint64_t least(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

/* ---- Expiry ---- */

/* When a quarter of its life is left.  AD CS publishes later than that and says
 * when, so then its CRL must be overdue too.  That does not hold for an offline
 * CA's, which people have to make. */
static uint64_t crl_alarm_s(const struct ca_crl_facts *c)
{
	uint64_t life_s = c->next_s - c->this_s;
	uint64_t at_s = c->next_s - least(life_s / 4, CRL_EARLY_S);

	if (life_s <= CRL_EARLY_S && c->publish_s > at_s &&
	    c->publish_s < c->next_s)
		return c->publish_s + (c->next_s - c->publish_s) / 4;
	return at_s;
}

static void add_row(struct front_ends *t, enum end_kind kind, const char *name,
    uint64_t at_s, uint64_t alarm_s)
{
	struct front_end *row = ends_add(t, kind, name, at_s);

	if (row != NULL)
		row->soon = t->now_s >= alarm_s;
}

static void add_cert(
    struct front_ends *t, enum end_kind kind, struct span cert, bool matters)
{
	struct pki_summary c;

	pki_cert_summary(cert, &c);
	add_row(t, kind, c.name, c.until_s,
	    matters
		? c.until_s - least((c.until_s - c.from_s) / 3, CERT_EARLY_S)
		: UINT64_MAX);
}

static bool was_listed(const struct ca_view *v, const struct ca_crl_link *l)
{
	for (const struct ca_crl_link *o = v->links; o < l; o++)
		if (span_eq(o->ca_cert, l->ca_cert))
			return true;
	return false;
}

/* The previous root's chain is on its way out. */
static bool matters(const struct ca_view *v, const struct ca_crl_link *l)
{
	return l->current ||
	       ca_view_bundle(v, v->trust_domain)->of == CA_BUNDLE_NEXT;
}

void corporate_ends(struct front_ends *t, const struct ca_view *v)
{
	for (size_t i = 0; i < v->links_n; i++) {
		const struct ca_crl_link *l = &v->links[i];
		struct pki_summary ca;

		if (l->depth == 0)
			add_cert(t, END_SUBORDINATE, l->cert, matters(v, l));
		if (!was_listed(v, l))
			add_cert(t, END_CORPORATE, l->ca_cert, matters(v, l));
		if (l->repeats || l->facts.next_s == 0)
			continue;
		pki_cert_summary(l->ca_cert, &ca);
		add_row(t, END_CORPORATE_CRL, ca.name, l->facts.next_s,
		    crl_alarm_s(&l->facts));
	}
}

/* ---- Alarms ---- */

static void tell_revoked(const struct ca_crl_link *l, char *out, size_t size)
{
	const char *effect = !l->current ? "it is above the next or last root"
			     : l->anchors
				 ? "nothing is issued"
				 : "issuance continues, as the anchor is own";
	struct pki_summary cert;
	char when[32];

	pki_cert_summary(l->facts.root_revoked ? l->ca_cert : l->cert, &cert);
	time_text_s(when, l->facts.revoked_s);
	snprintf(out, size,
	    "the corporate CA revoked \"%s\" at %s (%s), and %s: %s "
	    "(docs/runbooks/corporate-ca.md)",
	    cert.name, when, ca_crl_reason_name(l->facts.reason), effect,
	    l->facts.reason == CA_CRL_REASON_HOLD
		? "ask its operators to lift the hold"
		: "run quorate root renew, or root rotate if the key is "
		  "compromised");
}

static bool is_unusable(const struct ca_crl_link *l)
{
	return l->facts.next_s == 0 ||
	       (l->anchors && ca_crl_suits_envoy(&l->facts, NULL) != E_OK);
}

bool corporate_alarm(const struct ca_view *v, size_t i, char *out, size_t size)
{
	const struct ca_crl_link *l = &v->links[i];
	struct pki_summary ca;

	if (l->facts.revoked) {
		tell_revoked(l, out, size);
		return true;
	}
	if (!is_unusable(l))
		return false;
	pki_cert_summary(l->ca_cert, &ca);
	snprintf(out, size,
	    "proxies cannot use the CRL of \"%s\": %s "
	    "(docs/runbooks/corporate-ca.md)",
	    ca.name,
	    l->facts.next_s == 0 ? "it does not cover the certificate below; "
				   "run quorate crl upload with one that does"
				 : l->facts.envoy_flaw);
	return true;
}

/* ---- Metrics ---- */

void corporate_gauges(const struct front_ends *t, const struct ca_view *v)
{
	uint64_t due = 0, revoked = 0;

	for (size_t i = 0; i < t->n; i++)
		due += t->rows[i].kind == END_CORPORATE_CRL && t->rows[i].soon;
	for (size_t i = 0; i < v->links_n; i++) {
		due += is_unusable(&v->links[i]);
		revoked |= v->links[i].current && v->links[i].facts.revoked;
	}
	metric_set(M_corporate_anchor, ca_upstream_anchors(&v->upstream));
	metric_set(M_corporate_revoked, revoked);
	metric_set(M_corporate_crls_due, due);
}
