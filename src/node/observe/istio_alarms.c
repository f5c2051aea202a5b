#include "node/core/node.h"
#include "node/observe/istio_alarms.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/shown.h"
#include "ca/model/istiod_names.h"
#include "json/json.h"
#include "pki/foreign/ztunnel.h"
#include "pki/mesh_crls.h"

/* Each cluster adds one an hour, and the node loop waits for the search. */
#define RECORDS_MAX 2000
#define AGE_MAX_S (CA_LEAF_LIFE_MAX_S + 2 * 86400)

/* ---- istiod-tls ---- */

/* When the certificate of that record expires, if the cluster's node requested
 * it for istiod-tls; otherwise 0. */
static uint64_t expiry_in(
    const struct ca_record *rec, const char *cluster, struct ca_entry *entry)
{
	const struct ca_issue *i = &entry->u.issue;
	struct wire_memory *mem = NULL;
	uint64_t at_s = 0;

	if (rec->outcome == CA_OK &&
	    wire_entry_decode(rec->raw, entry, &mem, NULL) == E_OK &&
	    entry->kind == CA_ISSUE && i->via == CA_VIA_POD &&
	    i->pod_name.len + i->agent_uid.len == 0 &&
	    span_eq_str(i->cluster, cluster))
		at_s = i->not_after_s;
	wire_free(mem);
	return at_s;
}

/* 0: the log has no such certificate from the last days. */
static uint64_t last_expiry(
    const struct node *n, const char *cluster, uint64_t now_s)
{
	const struct ca_profile *p =
	    ca_view_profile(n->view, span_str(ISTIOD_PROFILE));
	struct ca_record rec = {.index = ca_applied(n->ca) + 1};
	char uri[CA_URI_MAX + 1];
	struct ca_entry *entry;
	struct spiffe_id id;
	uint64_t at_s = 0;

	if (p == NULL || p->doors != 0 ||
	    !ca_profile_is_in(p, span_str(cluster)) ||
	    !account_parse(p->accounts[0], &id) ||
	    (entry = calloc(1, sizeof(*entry))) == NULL)
		return 0;
	snprintf(uri, sizeof(uri), "spiffe://%.*s/ns/%.*s/sa/%.*s",
	    SPAN_ARG(n->view->trust_domain), SPAN_ARG(id.ns), SPAN_ARG(id.sa));
	for (int k = 0; k < RECORDS_MAX && at_s == 0; k++) {
		if (ca_record_prev(
			n->ca, span_str(uri), rec.index, &rec, NULL) != E_OK ||
		    rec.time_ms / 1000 + AGE_MAX_S < now_s)
			break;
		at_s = expiry_in(&rec, cluster, entry);
	}
	free(entry);
	return at_s;
}

static bool is_member(const struct front_member *m)
{
	return strcmp(m->state, "removed") != 0;
}

/* The first node of a cluster speaks for it, if none of them is reachable. */
static bool speaks_for_unattended(const struct front_status *s, size_t member)
{
	const struct front_member *m = &s->members[member];

	for (size_t i = 0; i < s->members_n; i++) {
		const struct front_member *one = &s->members[i];

		if (is_member(one) && strcmp(one->cluster, m->cluster) == 0 &&
		    (one->reachable || i < member))
			return false;
	}
	return is_member(m);
}

bool istio_alarm_unattended(const struct node *n, const struct front_status *s,
    size_t member, char *out, size_t size)
{
	const char *cluster = s->members[member].cluster;
	uint64_t now_s = clock_unix_ms() / 1000, at_s;
	char when[32];

	/* A node that has just started has not heard from its peers yet. */
	if (s->uptime_s < NODE_SILENT_MS / 1000 ||
	    !speaks_for_unattended(s, member) ||
	    (at_s = last_expiry(n, cluster, now_s)) == 0)
		return false;
	time_text_from(when, at_s, now_s);
	snprintf(out, size,
	    "the certificate for istiod-tls of cluster %s %s %s, and only "
	    "that cluster's node, which is unreachable, renews it: start the "
	    "node, or fill the Secret yourself "
	    "(docs/runbooks/cluster-outage.md)",
	    cluster, at_s < now_s ? "expired" : "expires", when);
	return true;
}

/* ---- ztunnel ---- */

static bool corporate_crl_fails(
    const struct ca_view *v, ztunnel_check *check, struct err *why)
{
	struct span crls[CA_CRL_LINKS_MAX];
	size_t n =
	    pki_corporate_crls(v, clock_unix_ms() / 1000, CA_FOR_MESH, crls);

	for (size_t i = 0; i < n; i++)
		if (check(crls[i], why) != E_OK)
			return true;
	return false;
}

static bool imported_crl_fails(
    const struct ca_view *v, ztunnel_check *check, struct err *why)
{
	const struct ca_bundle *b = ca_view_bundle(v, v->trust_domain);

	for (size_t i = 0; b != NULL && i < b->crls_n; i++)
		if (check(b->crls[i], why) != E_OK)
			return true;
	return false;
}

bool istio_alarm_crl(const struct node *n, char *out, size_t size)
{
	struct err why = {0};

	if (n->view == NULL || !node_serves_ztunnels(n))
		return false;
	if (imported_crl_fails(n->view, ztunnel_crl_check, &why))
		text_fit(out, size,
		    "ztunnel ignores every revocation, because %s: replace "
		    "that CRL with quorate root import, and restart ztunnel "
		    "(docs/how-to/migrate-from-istiod.md)",
		    why.text);
	else if (corporate_crl_fails(n->view, ztunnel_crl_check, &why))
		text_fit(out, size,
		    "ztunnel ignores every revocation, because %s: ask the "
		    "corporate CA for a CRL that it can read, and restart "
		    "ztunnel (docs/how-to/corporate-root.md)",
		    why.text);
	else
		return false;
	return true;
}

void istio_warning_crl(const struct node *n, char *out, size_t size)
{
	struct err why = {0};

	out[0] = '\0';
	if (n->view != NULL && node_serves_ztunnels(n) &&
	    (corporate_crl_fails(n->view, ztunnel_crl_check_future, &why) ||
		imported_crl_fails(n->view, ztunnel_crl_check_future, &why)))
		text_fit(out, size,
		    "%s: before you upgrade Istio, ask that CA for a CRL "
		    "with a number",
		    why.text);
}
