/* search_match.c -- Whether one certificate matches a search, and its state. */
#include <string.h>

#include "ca/query/search.h"
#include "ca/internal.h"
#include "ca/model/names.h"
#include "ca/model/subject.h"
#include "ca/query/needle.h"

/* ---- States ---- */

static const char *const state_names[] = {[CERT_ANY] = "",
    [CERT_VALID] = "valid",
    [CERT_EXPIRED] = "expired",
    [CERT_REVOKED] = "revoked"};

const char *cert_state_name(enum cert_state state)
{
	return state_names[state];
}

bool cert_state_read(struct span name, enum cert_state *out)
{
	for (*out = CERT_VALID; *out <= CERT_REVOKED; (*out)++)
		if (span_eq_str(name, state_names[*out]))
			return true;
	*out = CERT_ANY;
	return false;
}

void search_add_journal(struct ca *ca, search_revokes_fn *fn, void *ctx)
{
	ca->journal_revokes = fn;
	ca->journal = ctx;
}

enum code search_status(const struct ca *ca, const struct ca_view *v,
    const struct ca_issue *i, uint64_t now_s, struct issued_status *out,
    struct err *e)
{
	const struct ca_issuer *is = ca_view_issuer(v, i->issuer);
	enum code rc;

	*out = (struct issued_status){
	    .issuer_revoked = is != NULL && is->state == CA_ISSUER_REVOKED};
	rc = ca_revoked_get(ca, i->issuer, i->serial, &out->revoked, e);
	out->journaled = rc == E_NOTFOUND && ca->journal_revokes != NULL &&
			 ca->journal_revokes(
			     ca->journal, i->issuer, i->serial, &out->revoked);
	out->listed = rc == E_OK || out->journaled;
	out->state = out->listed              ? CERT_REVOKED
		     : i->not_after_s < now_s ? CERT_EXPIRED
		     : out->issuer_revoked    ? CERT_REVOKED
					      : CERT_VALID;
	return rc == E_NOTFOUND ? E_OK : rc;
}

enum cert_state search_imported_state(const struct inventory_item *cert,
    const struct imported_status *status, uint64_t now_s)
{
	return status->revoked         ? CERT_REVOKED
	       : cert->until_s < now_s ? CERT_EXPIRED
				       : CERT_VALID;
}

/* ---- Whole values ---- */

static bool is_any_or(struct span wanted, struct span value)
{
	return wanted.len == 0 || span_eq(wanted, value);
}

static bool expires_as_asked(const struct search *q, uint64_t not_after_s)
{
	return not_after_s >= q->expires_after_s &&
	       (q->expires_before_s == 0 || not_after_s <= q->expires_before_s);
}

/* ---- Issued certificates ---- */

static bool subject_has_needle(const struct ca_issue *i, const struct needle *n)
{
	struct buf text = {0};
	bool has;

	subject_add_text(&text, i);
	has = text.len > 0 && needle_in_dn(n, buf_span(&text));
	buf_free(&text);
	return has;
}

static bool lines_have_needle(struct span lines, const struct needle *n)
{
	while (lines.len > 0)
		if (needle_in_name(n, name_next_part(&lines, '\n')))
			return true;
	return false;
}

static bool has_name(const struct ca_issue *i, struct span name)
{
	struct needle n;
	bool has;

	needle_init(&n, name);
	has = needle_in_name(&n, i->uri) ||
	      needle_in_name(&n, i->common_name) ||
	      needle_in_name(&n, i->emails) ||
	      (n.spans_fields ? subject_has_needle(i, &n)
			      : lines_have_needle(i->subject, &n));
	for (size_t k = 0; !has && k < i->dns_n; k++)
		has = needle_in_name(&n, i->dns[k]);
	for (size_t k = 0; !has && k < i->ip_n; k++)
		has = span_eq(i->ip[k], n.address);
	needle_free(&n);
	return has;
}

/* Is it for that pod, or did that pod request it? */
static bool names_pod(const struct ca_issue *i, struct span pod)
{
	return span_eq(pod, i->pod_name) || span_eq(pod, i->pod_uid) ||
	       span_eq(pod, i->agent_name) || span_eq(pod, i->agent_uid);
}

struct span search_account_of(struct span uri)
{
	size_t at = uri.len;

	while (at > 0 && uri.p[at - 1] != '/')
		at--;
	return at == 0 ? SPAN_EMPTY : span_of(uri.p + at, uri.len - at);
}

bool search_matches(
    const struct search *q, const struct ca_issue *i, uint64_t time_ms)
{
	uint64_t issued_ms = i->offline_ms != 0 ? i->offline_ms : time_ms;

	return expires_as_asked(q, i->not_after_s) &&
	       (q->until_ms == 0 || issued_ms <= q->until_ms) &&
	       q->source.len + q->issuer_name.len == 0 &&
	       (q->account.len == 0 ||
		   span_eq(q->account, search_account_of(i->uri))) &&
	       (q->pod.len == 0 || names_pod(i, q->pod)) &&
	       is_any_or(q->machine, i->machine) &&
	       ca_selects(&q->select, i, time_ms) &&
	       (q->name.len == 0 || has_name(i, q->name));
}

/* Apart from IDNs, folding changes only ST=, L=, O=, OU= and CN=. */
static bool may_have_free_text(struct span raw)
{
	while (raw.len > 0) {
		struct span type = name_next_part(&raw, '=');

		if (raw.len > 0 && type.len > 0 &&
		    strchr("TLOUN", type.p[type.len - 1]) != NULL)
			return true;
	}
	return false;
}

static bool may_have_name(struct span raw, struct span name)
{
	struct needle n;
	bool may;

	if (needle_contains(raw, name) || may_have_free_text(raw) ||
	    needle_has_idn(raw))
		return true;
	needle_init(&n, name);
	may = n.spans_fields ||
	      (n.folded.p != name.p && needle_contains(raw, n.folded)) ||
	      (n.bare.len > 0 && needle_contains(raw, n.bare)) ||
	      (n.address.len > 0 && needle_contains(raw, n.address));
	needle_free(&n);
	return may;
}

/* Protobuf keeps text as it is. */
bool search_may_match(const struct search *q, struct span raw)
{
	return needle_contains(raw, q->select.cluster) &&
	       needle_contains(raw, q->pod) &&
	       needle_contains(raw, q->machine) && may_have_name(raw, q->name);
}

/* ---- Imported certificates ---- */

static bool is_workload(
    const struct search *q, struct span trust_domain, struct span name)
{
	struct spiffe_id id;

	return is_any_or(q->identity, name) &&
	       (q->select.ns.len + q->account.len == 0 ||
		   (spiffe_parse(name, trust_domain, &id, NULL) == E_OK &&
		       is_any_or(q->select.ns, id.ns) &&
		       is_any_or(q->account, id.sa)));
}

static bool has_workload(
    const struct search *q, struct span trust_domain, struct span names)
{
	struct span name;

	if (q->identity.len + q->select.ns.len + q->account.len == 0)
		return true;
	if (!needle_contains(names, q->select.ns) ||
	    !needle_contains(names, q->account))
		return false;
	while (span_line(&names, &name))
		if (is_workload(q, trust_domain, name))
			return true;
	return false;
}

static bool has_note(
    const struct inventory_item *it, const char *name, struct span value)
{
	return value.len == 0 || span_eq(value, inventory_note(it, name));
}

static bool has_issuer(const struct ca_select *s, struct span key_id)
{
	for (size_t i = 0; i < s->issuers_n; i++)
		if (span_eq(key_id, span_of(s->issuers[i], CA_KEY_ID_LEN)))
			return true;
	return s->issuers_n == 0;
}

static bool has_text(struct span dn, struct span names, struct span text)
{
	struct needle n;
	bool has;

	if (text.len == 0)
		return true;
	needle_init(&n, text);
	has = needle_in_dn(&n, dn) || lines_have_needle(names, &n);
	needle_free(&n);
	return has;
}

/* notBefore stands for the time of issue. */
bool search_matches_imported(const struct search *q, struct span trust_domain,
    const struct imported *cert)
{
	const struct inventory_item *it = &cert->item;

	return it->from_s >= q->select.since_ms / 1000 &&
	       (q->until_ms == 0 || it->from_s <= q->until_ms / 1000) &&
	       expires_as_asked(q, it->until_s) &&
	       q->select.profile.len + q->machine.len == 0 &&
	       is_any_or(q->source, cert->source) &&
	       has_issuer(&q->select, it->key_id) &&
	       has_text(it->issuer, SPAN_EMPTY, q->issuer_name) &&
	       has_text(it->subject, it->names, q->name) &&
	       has_workload(q, trust_domain, it->names) &&
	       has_note(it, "cluster", q->select.cluster) &&
	       (has_note(it, "pod_name", q->pod) ||
		   has_note(it, "pod_uid", q->pod));
}
