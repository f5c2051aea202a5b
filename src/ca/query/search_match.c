/* search_match.c -- Whether one certificate matches a search, and its state. */
#include <string.h>

#include "base/network.h"
#include "ca/query/search.h"
#include "ca/internal.h"
#include "ca/model/names.h"
#include "ca/model/subject.h"

#define EACH_BYTE(b) (0x0101010101010101ULL * (b))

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

/* ---- Text ---- */

static uint8_t lower(uint8_t c)
{
	return c >= 'A' && c <= 'Z' ? (uint8_t)(c + 'a' - 'A') : c;
}

static bool begins_with(const uint8_t *text, struct span part)
{
	for (size_t i = 0; i < part.len; i++)
		if (lower(text[i]) != lower(part.p[i]))
			return false;
	return true;
}

/* Zero in each of eight bytes that equals c, apart from the bit of its case. */
static uint64_t differences(const uint8_t *p, uint8_t c)
{
	uint64_t word;

	memcpy(&word, p, sizeof(word));
	return (word ^ EACH_BYTE(c)) & EACH_BYTE(0xdf);
}

/* Could the part begin at any of the next eight bytes? */
static bool may_begin(const uint8_t *p, struct span part)
{
	size_t last = part.len - 1;
	uint64_t d = differences(p, part.p[0]) |
		     differences(p + last / 2, part.p[last / 2]) |
		     differences(p + last, part.p[last]);

	return ((d - EACH_BYTE(1)) & ~d & EACH_BYTE(0x80)) != 0;
}

/* Ignores the case of ASCII letters.  A search runs it over every record. */
static bool contains(struct span text, struct span part)
{
	size_t starts;

	if (part.len == 0 || part.len > text.len)
		return part.len == 0;
	starts = text.len - part.len + 1;
	for (size_t at = 0; at < starts; at += 8) {
		if (at + 8 <= starts && !may_begin(text.p + at, part))
			continue;
		for (size_t k = at; k < at + 8 && k < starts; k++)
			if (begins_with(text.p + k, part))
				return true;
	}
	return false;
}

/* Only an address begins so; most names need no parsing. */
struct span search_as_address(struct span name, uint8_t out[16])
{
	return name.len > 0 && ((name.p[0] >= '0' && name.p[0] <= '9') ||
				   memchr(name.p, ':', name.len) != NULL)
		   ? address_octets(name, out)
		   : SPAN_EMPTY;
}

bool search_spans_fields(struct span name)
{
	for (size_t i = 0; i < name.len; i++)
		if (name.p[i] == '=' || name.p[i] == ',' || name.p[i] == '\\')
			return true;
	return false;
}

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

static bool subject_contains(const struct ca_issue *i, struct span name)
{
	struct buf text = {0};
	bool does;

	subject_add_text(&text, i);
	does = contains(buf_span(&text), name);
	buf_free(&text);
	return does;
}

static bool has_name(const struct ca_issue *i, struct span name)
{
	uint8_t octets[16];
	struct span address = search_as_address(name, octets);

	if (contains(i->uri, name) || contains(i->common_name, name) ||
	    contains(i->emails, name))
		return true;
	for (size_t k = 0; k < i->dns_n; k++)
		if (contains(i->dns[k], name))
			return true;
	for (size_t k = 0; k < i->ip_n; k++)
		if (span_eq(i->ip[k], address))
			return true;
	return search_spans_fields(name) ? subject_contains(i, name)
					 : contains(i->subject, name);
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

static bool may_have_name(struct span raw, struct span name)
{
	uint8_t octets[16];
	struct span address;

	if (contains(raw, name) || search_spans_fields(name))
		return true;
	address = search_as_address(name, octets);
	return address.len > 0 && contains(raw, address);
}

/* Protobuf keeps text as it is. */
bool search_may_match(const struct search *q, struct span raw)
{
	return contains(raw, q->select.cluster) && contains(raw, q->pod) &&
	       contains(raw, q->machine) && may_have_name(raw, q->name);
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
	if (!contains(names, q->select.ns) || !contains(names, q->account))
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
	       contains(it->issuer, q->issuer_name) &&
	       (contains(it->subject, q->name) ||
		   contains(it->names, q->name)) &&
	       has_workload(q, trust_domain, it->names) &&
	       has_note(it, "cluster", q->select.cluster) &&
	       (has_note(it, "pod_name", q->pod) ||
		   has_note(it, "pod_uid", q->pod));
}
