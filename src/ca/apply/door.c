/* door.c -- certificates that are given at a door (docs/internals/adr/0050).
 * The record names one profile, which has to have the door, who asked, and all
 * that is in the certificate.  The edge asks before it bothers the node loop,
 * the signer before it signs, and every node when it applies the record. */
#include <stdlib.h>
#include <string.h>

#include "base/network.h"
#include "base/shown.h"
#include "base/text.h"
#include "ca/apply/standing.h"
#include "ca/apply/subject.h"
#include "ca/internal.h"
#include "ca/model/words.h"

/* ---- Who ---- */

uint32_t ca_doors(const struct ca_view *v)
{
	uint32_t doors = 0;

	for (size_t i = 0; i < v->profiles_n; i++)
		doors |=
		    v->profiles[i].doors |
		    (v->profiles[i].status.ocsp.len > 0 ? CA_DOOR_OCSP : 0);
	return doors;
}

#define VIA(how) (1U << CA_VIA_##how)
#define RULE(symbol, name, bit, level, vias) {CA_DOOR_##symbol, level, vias},
#define STATUS_RULE(symbol, name, bit, level) RULE(symbol, name, bit, level, 0)
static const struct {
	uint32_t door, level, vias;
} rules[] = {PROTOCOLS(RULE, STATUS_RULE)};

uint32_t doors_taking(enum ca_via via)
{
	/* via comes from an entry, so it can be any number. */
	uint32_t bit = (uint32_t)via < 32 ? 1U << via : 0, doors = 0;

	for (size_t i = 0; i < sizeof(rules) / sizeof(rules[0]); i++)
		if ((rules[i].vias & bit) != 0)
			doors |= rules[i].door;
	return doors;
}

uint32_t doors_known(uint32_t level)
{
	uint32_t doors = 0;

	for (size_t i = 0; i < sizeof(rules) / sizeof(rules[0]); i++)
		if (rules[i].level <= level)
			doors |= rules[i].door;
	return doors;
}

/* NULL: there is none with that one door. */
static const struct ca_profile *profile_at(const struct ca_view *v,
    struct span name, uint32_t door, struct ca_result *out)
{
	const struct ca_profile *p = ca_view_profile(v, name);

	if (p != NULL && (p->doors & door) != 0 && (door & (door - 1)) == 0)
		return p;
	(void)forbid(out, CA_NOT_ALLOWED,
	    "there is no such profile for this enrollment protocol; see "
	    "quorate profile list");
	return NULL;
}

static bool may_ask(const struct ca_view *v, const struct ca_profile *p,
    const struct ca_issue *i)
{
	const struct ca_client *c = ca_profile_client(p, i->requester);

	if ((doors_taking(i->via) & i->door) == 0)
		return false;
	if (i->via == CA_VIA_TOKEN)
		return ca_profile_has_account(v, p, i->cluster, i->requester);
	/* A renewal goes on in the name of who got the first one. */
	return c != NULL && i->cluster.len == 0 &&
	       (i->via == c->via || i->via == CA_VIA_CERT);
}

/* ---- Which names ---- */

/* host: as an operator wrote it. */
static bool passes_for(struct span name, struct span host)
{
	uint8_t lower[CA_DNS_MAX];

	if (host.len > sizeof(lower))
		return false;
	memcpy(lower, host.p, host.len);
	text_lower(lower, host.len);
	return name_covers(name, span_of(lower, host.len));
}

/* Whoever is taken for a node is shown tokens and secrets. */
bool check_no_node(const struct ca_view *v, struct span dns, struct span ip,
    struct ca_result *out)
{
	uint8_t octets[16];

	for (size_t i = 0; i < v->nodes_n; i++) {
		const struct ca_node *n = &v->nodes[i];

		for (size_t k = 0; !n->removed && k < n->api_addresses_n; k++) {
			struct span at = n->api_addresses[k];

			if (dns.len > 0
				? passes_for(dns, at)
				: span_eq(ip, address_octets(at, octets)))
				return forbid(out, CA_NOT_ALLOWED,
				    "no profile may issue a certificate that "
				    "could impersonate node %llu: %.*s",
				    (unsigned long long)n->id, SPAN_ARG(at));
		}
	}
	return true;
}

static bool is_within(struct span domain, struct span host)
{
	while (host.len > domain.len)
		(void)name_next_part(&host, '.');
	return span_eq(domain, host);
}

bool ca_profile_gives_dns(const struct ca_view *v, const struct ca_profile *p,
    struct span name, struct ca_result *out)
{
	struct span host = name;
	bool wildcard = span_skip(&host, "*."), covered = false;
	char shown[TEXT_SHOWN_MAX];

	if (name.len > CA_DNS_MAX || !name_is_host(host))
		return forbid(out, CA_NOT_ALLOWED,
		    "\"%s\" is not a valid host name: use letters, digits and "
		    "hyphens, separated by dots",
		    text_shown(shown, name));
	for (size_t i = 0; i < p->dns_n; i++)
		covered = covered || name_covers(p->dns[i], name);
	if (!covered || (wildcard && !p->wildcards))
		return forbid(out, CA_NOT_ALLOWED,
		    "profile %.*s does not allow the name %.*s (quorate "
		    "profile set %s)",
		    SPAN_ARG(p->name), SPAN_ARG(name),
		    covered ? "--wildcards yes" : "--dns");
	if (v->policy.name_constraints && !is_within(v->trust_domain, host))
		return forbid(out, CA_NOT_ALLOWED,
		    "the issuers' name constraints allow only names below the "
		    "trust domain, and not %.*s",
		    SPAN_ARG(name));
	return check_no_node(v, name, SPAN_EMPTY, out);
}

bool ca_profile_gives_ip(const struct ca_view *v, const struct ca_profile *p,
    struct span ip, struct ca_result *out)
{
	/* Some clients take such a one for the IPv4 address in it. */
	static const uint8_t mapped[12] = {[10] = 0xff, [11] = 0xff};
	struct network n;
	char text[48];

	if (ip.len == 16 && span_eq(span_of(ip.p, sizeof(mapped)),
				span_of(mapped, sizeof(mapped))))
		return forbid(out, CA_NOT_ALLOWED,
		    "%s is an IPv4-mapped address: request the IPv4 address "
		    "instead",
		    octets_text(ip, text));
	for (size_t i = 0; i < p->networks_n; i++)
		if (profile_network(p->networks[i], &n) &&
		    network_has_octets(&n, ip))
			return check_no_node(v, SPAN_EMPTY, ip, out);
	return forbid(out, CA_NOT_ALLOWED,
	    "profile %.*s does not allow the address %s (quorate profile set "
	    "--ip)",
	    SPAN_ARG(p->name), octets_text(ip, text));
}

static bool gives_uri(const struct ca_view *v, const struct ca_profile *p,
    struct span uri, struct ca_result *out)
{
	struct err why = {0};
	struct spiffe_id id;

	if (spiffe_parse(uri, v->trust_domain, &id, &why) != E_OK)
		return forbid(out, CA_NOT_ALLOWED, "%s", why.text);
	for (size_t i = 0; i < p->identities_n; i++)
		if (account_covers(p->identities[i], &id))
			return check_account_level(
			    v, id.sa, CA_NOT_ALLOWED, out);
	return forbid(out, CA_NOT_ALLOWED,
	    "profile %.*s does not allow the workload %.*s/%.*s (quorate "
	    "profile set --workload)",
	    SPAN_ARG(p->name), SPAN_ARG(id.ns), SPAN_ARG(id.sa));
}

/* Some still go by the common name: it says nothing of its own. */
static bool check_names(const struct ca_view *v, const struct ca_profile *p,
    const struct ca_issue *i, struct ca_result *out)
{
	bool repeats = i->common_name.len == 0;
	uint8_t octets[16];

	if (i->uri.len + i->dns_n + i->ip_n == 0 &&
	    subject_first_name(i).len == 0)
		return forbid(
		    out, CA_BAD_FORMAT, "the request contains no name");
	for (size_t k = 0; k < i->dns_n; k++) {
		if (!ca_profile_gives_dns(v, p, i->dns[k], out))
			return false;
		repeats = repeats || span_eq(i->dns[k], i->common_name);
	}
	for (size_t k = 0; k < i->ip_n; k++) {
		if (!ca_profile_gives_ip(v, p, i->ip[k], out))
			return false;
		repeats =
		    repeats ||
		    span_eq(i->ip[k], address_octets(i->common_name, octets));
	}
	if (!repeats)
		return forbid(out, CA_NOT_ALLOWED,
		    "the common name must be one of the certificate's subject "
		    "alternative names");
	return i->uri.len == 0 || gives_uri(v, p, i->uri, out);
}

/* X509-SVID §3.2: a signing certificate has the trust domain's own ID. */
static bool check_ca(
    const struct ca_view *v, const struct ca_issue *i, struct ca_result *out)
{
	struct span domain = i->uri;

	if (v->policy.delegated_ttl_s == 0)
		return forbid(out, CA_NOT_ALLOWED,
		    "the policy does not allow subordinate CAs; enable them "
		    "with quorate policy set --delegated-ttl");
	if (!span_skip(&domain, "spiffe://") ||
	    !span_eq(domain, v->trust_domain) ||
	    i->dns_n + i->ip_n + i->common_name.len > 0)
		return forbid(out, CA_NOT_ALLOWED,
		    "a subordinate CA certificate must have exactly one name, "
		    "spiffe://%.*s",
		    SPAN_ARG(v->trust_domain));
	return true;
}

bool door_check(
    const struct ca_view *v, const struct ca_issue *i, struct ca_result *out)
{
	const struct ca_profile *p =
	    profile_at(v, i->profile_name, i->door, out);
	uint32_t kind = ca_key_kind(i->spki);
	char words[WORDS_MAX];

	if (p == NULL)
		return false;
	if (!may_ask(v, p, i))
		return forbid(out, CA_NOT_ALLOWED,
		    "the requester is neither a service account nor a client "
		    "of profile %.*s",
		    SPAN_ARG(p->name));
	if (p->keys != 0 && (p->keys & kind) == 0)
		return forbid(out, CA_NOT_ALLOWED,
		    "profile %.*s allows only these key types: %s",
		    SPAN_ARG(p->name), words_text(key_words, p->keys, words));
	if ((kind & CA_KEYS_NOT_FOR_ISTIO & ~p->keys) != 0)
		return forbid(out, CA_NOT_ALLOWED,
		    "the profile must allow this key type: quorate profile set "
		    "%.*s --key %s --not-for-istio",
		    SPAN_ARG(p->name), words_text(key_words, kind, words));
	if (i->usages == 0 || (i->usages & ~ca_profile_usages(p)) != 0)
		return forbid(out, CA_NOT_ALLOWED,
		    "%sprofile %.*s allows only these usages: %s",
		    (i->usages & CA_USAGE_CA) != 0
			? "the request is for a CA, but "
			: "",
		    SPAN_ARG(p->name),
		    words_text(usage_words, ca_profile_usages(p), words));
	if (!span_eq(i->status.ocsp, p->status.ocsp) ||
	    !span_eq(i->status.crl, p->status.crl))
		return forbid(out, CA_POLICY_CHANGED,
		    "the OCSP or CRL URL of profile %.*s has changed; retry",
		    SPAN_ARG(p->name));
	if (!subject_check_issue(p, i, out))
		return false;
	return i->usages == CA_USAGE_CA ? check_ca(v, i, out)
					: check_names(v, p, i, out);
}

/* ---- What was given before ---- */

/* Is the certificate of that record like this one? */
typedef bool like_fn(const struct ca_issue *had, const void *arg);

static enum code record_is(const struct ca *ca, const struct record_row *row,
    like_fn *like, const void *arg, bool *is, struct err *e)
{
	struct ca_entry *en = malloc(sizeof(*en));
	struct wire_memory *mem = NULL;
	enum code rc;

	*is = false;
	if (en == NULL)
		return err_nomem(e);
	rc = ca->crypto.decode(row->record.raw, en, &mem, e);
	*is = rc == E_OK && like(&en->u.issue, arg);
	ca->crypto.release(mem);
	free(en);
	return rc;
}

static bool lists_eq(
    const struct span *a, size_t a_n, const struct span *b, size_t b_n)
{
	for (size_t i = 0; i < a_n && i < b_n; i++)
		if (!span_eq(a[i], b[i]))
			return false;
	return a_n == b_n;
}

bool ca_same_names(const struct ca_issue *a, const struct ca_issue *b)
{
	return span_eq(a->uri, b->uri) && span_eq(a->emails, b->emails) &&
	       lists_eq(a->dns, a->dns_n, b->dns, b->dns_n) &&
	       lists_eq(a->ip, a->ip_n, b->ip, b->ip_n);
}

struct renewal {
	const struct ca_profile *profile;
	const struct ca_issue *issue;
};

static bool is_renewed_by(const struct ca_issue *had, const void *arg)
{
	const struct renewal *r = arg;
	const struct ca_issue *i = r->issue;

	return had->door == i->door && span_eq(had->requester, i->requester) &&
	       ca_same_names(had, i) && (i->usages & ~had->usages) == 0 &&
	       subject_is_renewed(r->profile, had, i);
}

enum code door_check_parent(const struct ca *ca, const struct ca_view *v,
    const struct ca_issue *i, const struct record_row *parent,
    struct ca_result *out, struct err *e)
{
	const struct renewal r = {ca_view_profile(v, i->profile_name), i};
	bool is;
	enum code rc = record_is(ca, parent, is_renewed_by, &r, &is, e);

	if (rc != E_OK || is)
		return rc;
	return refuse(out, CA_NOT_ALLOWED,
	    "a renewal must have the same names as the presented certificate "
	    "and no additional usage");
}

/* ---- Taken back ---- */

static bool is_withdrawn_by(const struct ca_issue *had, const void *arg)
{
	const struct ca_withdraw *w = arg;

	return had->door == w->door &&
	       span_eq(had->profile_name, w->profile_name) &&
	       span_eq(had->requester, w->requester);
}

static enum code check_withdrawn(struct ca *ca, const struct ca_withdraw *w,
    struct ca_result *out, struct err *e)
{
	struct ca_revoked revoked;
	struct record_row row;
	bool is;
	enum code rc = record_row_by_serial(
	    ca, span_of(w->serial, CA_SERIAL_LEN), &row, e);

	if (rc == E_NOTFOUND)
		return refuse(out, CA_NOT_FOUND,
		    "no certificate with that serial was issued");
	if (rc != E_OK ||
	    (rc = record_is(ca, &row, is_withdrawn_by, w, &is, e)) != E_OK)
		return rc;
	if (!is)
		return refuse(out, CA_NOT_ALLOWED,
		    "only an operator, or the client that obtained the "
		    "certificate (through the same protocol), can revoke it");
	if (row.not_after_s < ca->meta.time_ms / 1000)
		return refuse(out, CA_EXPIRED, "the certificate has expired");
	rc = ca_revoked_get(ca, row.issuer.p, w->serial, &revoked, e);
	if (rc == E_OK)
		return refuse(
		    out, CA_CONFLICT, "the certificate is already revoked");
	return rc == E_NOTFOUND ? crl_check_room(ca, &row, out, e) : rc;
}

bool door_check_node(
    const struct ca_view *v, uint64_t node, struct ca_result *out)
{
	return ca_node_serves(v, node) ||
	       forbid(out, CA_ISSUER_NOT_ACTIVE,
		   "node %llu does not issue certificates; try another node",
		   (unsigned long long)node);
}

enum code apply_withdraw(struct ca *ca, const struct ca_entry *en,
    struct ca_result *out, struct err *e)
{
	const struct ca_withdraw *w = &en->u.withdraw;
	struct ca_revoke r = {.by = CA_REVOKE_SERIAL, .reason = w->reason};
	const struct ca_view *v;
	enum code rc = view_current(ca, &v, e);

	if (rc != E_OK || !door_check_node(v, en->proposer, out) ||
	    profile_at(v, w->profile_name, w->door, out) == NULL)
		return rc;
	if (w->door == CA_DOOR_EST) /* and its renewals would go with it */
		return refuse(
		    out, CA_NOT_ALLOWED, "EST does not support revocation");
	if ((rc = block_check(ca, w->requester, SPAN_EMPTY, out, e)) != E_OK ||
	    refused(out) || (rc = check_withdrawn(ca, w, out, e)) != E_OK ||
	    refused(out))
		return rc;
	memcpy(r.serial, w->serial, CA_SERIAL_LEN);
	return apply_revoke(ca, &r, out, e);
}
