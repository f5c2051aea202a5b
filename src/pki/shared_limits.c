#include "pki/shared_limits.h"

#include <stdio.h>
#include <string.h>

#include "base/network.h"
#include "base/shown.h"
#include "base/text.h"
#include "ca/model/istiod_names.h"
#include "pki/constraints.h"
#include "pki/crl_series.h"
#include "pki/internal.h"

/* To permit only this permits nothing (RFC 6761 §6.4). */
#define NOWHERE "quorate.invalid"
#define ISTIO_NAMESPACE "istio-system.svc"
#define NAME_LEN (CA_DNS_MAX + sizeof("**."))
#define PAGE " (docs/how-to/long-lived-certificates.md)\n"

/* ---- Subtrees ---- */

static bool has_type(struct span subtrees, enum pki_name_type type)
{
	struct span one, base;

	while (der_take(&subtrees, DER_SEQUENCE, &one, NULL))
		if (der_take(&one, DER_CONTEXT_0 + type, &base, NULL))
			return true;
	return false;
}

/* Unless the list has it already. */
static void add(struct buf *list, enum pki_name_type type, struct span base)
{
	size_t at = list->len;

	ext_subtree(list, type, base);
	if (!list->failed &&
	    memmem(list->p, at, list->p + at, list->len - at) != NULL)
		list->len = at;
}

/* False: the text is no network and no address. */
static bool add_network(struct buf *list, struct span text)
{
	char copy[CA_NETWORK_MAX + 1];
	uint8_t base[32] = {0}; /* address and mask */
	struct network n;
	size_t len;

	if (!span_copy(copy, sizeof(copy), text) ||
	    network_parse(&n, copy, NULL) != E_OK)
		return false;
	len = n.family == AF_INET ? 4 : 16;
	for (unsigned i = 0; i < n.bits; i++)
		base[len + i / 8] |= (uint8_t)(0x80 >> i % 8);
	for (size_t i = 0; i < len; i++)
		base[i] = n.address[i] & base[len + i];
	add(list, PKI_NAME_IP, span_of(base, 2 * len));
	return true;
}

/* ---- What operators permit ---- */

static void add_domain(struct buf *list, struct span domain)
{
	char below[NAME_LEN];

	(void)snprintf(below, sizeof(below), ".%.*s", SPAN_ARG(domain));
	add(list, PKI_NAME_DNS, domain);
	add(list, PKI_NAME_EMAIL, domain);
	add(list, PKI_NAME_EMAIL, span_str(below));
}

static bool policy_permits(const struct ca_view *v, struct span domain)
{
	while (domain.len > 0 && !span_eq(domain, v->trust_domain))
		(void)name_next_part(&domain, '.');
	return domain.len > 0 || !v->policy.name_constraints;
}

enum code shared_restriction_make(struct buf *out, const struct ca_view *v,
    const struct span *names, size_t n, struct err *e)
{
	char shown[TEXT_SHOWN_MAX];

	for (size_t i = 0; i < n; i++) {
		if (add_network(out, names[i]))
			continue;
		if (!name_is_host(names[i]))
			return err_set(e, E_INVAL,
			    "%s is not a domain or a network; write "
			    "shop.example or 10.1.0.0/16",
			    text_shown(shown, names[i]));
		if (!policy_permits(v, names[i]))
			return err_set(e, E_INVAL,
			    "%s is outside the trust domain, to which init "
			    "--name-constraints has limited all issuers",
			    text_shown(shown, names[i]));
		add_domain(out, names[i]);
	}
	if (!has_type(buf_span(out), PKI_NAME_DNS))
		add_domain(out, span_str(NOWHERE));
	return buf_check(out, e);
}

/* Both are empty for an issuer without these limits. */
struct subtrees {
	struct span permitted, excluded;
};

static struct subtrees subtrees_of(struct span cert)
{
	struct subtrees s;
	struct ca_cert c;
	struct span all;

	if (ca_cert_read(cert, &c, NULL) == E_OK &&
	    der_take(&c.name_constraints, DER_SEQUENCE, &all, NULL) &&
	    der_take(&all, DER_CONSTRUCTED_0, &s.permitted, NULL) &&
	    der_take(&all, DER_CONSTRUCTED_0 + 1, &s.excluded, NULL))
		return s;
	return (struct subtrees){0};
}

/* It follows the two URIs, and nothing else permits email addresses. */
struct span shared_restriction_of(struct span cert)
{
	struct span permitted = subtrees_of(cert).permitted, uri;

	for (int i = 0; i < 2; i++)
		(void)der_take(&permitted, DER_SEQUENCE, &uri, NULL);
	return has_type(permitted, PKI_NAME_EMAIL) ? permitted : SPAN_EMPTY;
}

bool shared_has_limits(struct span cert)
{
	return has_type(subtrees_of(cert).permitted, PKI_NAME_URI);
}

enum shared_exclusion shared_exclusion_of(struct span cert)
{
	struct span excluded = subtrees_of(cert).excluded, one, base;
	enum shared_exclusion found = SHARED_EXCLUDES_NOTHING;

	while (der_take(&excluded, DER_SEQUENCE, &one, NULL)) {
		if (!der_take(&one, DER_CONTEXT_0 + PKI_NAME_DNS, &base, NULL))
			continue;
		if (span_eq_str(base, ISTIO_NAMESPACE))
			return SHARED_EXCLUDES_ALL;
		found = SHARED_EXCLUDES_NAMES;
	}
	return found;
}

void shared_limits_text(struct buf *out, struct span cert)
{
	static const char *const lacks[] = {
	    [SHARED_EXCLUDES_NOTHING] =
		"; does not exclude istiod and the nodes",
	    [SHARED_EXCLUDES_NAMES] =
		"; excludes only the DNS names of istiod and the nodes",
	    [SHARED_EXCLUDES_ALL] = ""};
	struct span permitted = subtrees_of(cert).permitted, one, base;
	const char *gap = "permits ";

	if (!has_type(permitted, PKI_NAME_DNS)) {
		buf_add_str(out, "permits any domain");
		gap = ", ";
	}
	while (der_take(&permitted, DER_SEQUENCE, &one, NULL)) {
		bool dns =
		    der_take(&one, DER_CONTEXT_0 + PKI_NAME_DNS, &base, NULL);

		if (!dns &&
		    !der_take(&one, DER_CONTEXT_0 + PKI_NAME_IP, &base, NULL))
			continue;
		buf_add_str(out, gap);
		pki_name_text(out, dns ? PKI_NAME_DNS : PKI_NAME_IP, base);
		gap = ", ";
	}
	buf_add_str(out, lacks[shared_exclusion_of(cert)]);
}

/* ---- What is excluded ---- */

typedef void host_fn(void *arg, struct span host);

static void each_address(const struct ca_node *n, host_fn *fn, void *arg)
{
	for (size_t i = 0; !n->removed && i < n->api_addresses_n; i++)
		fn(arg, n->api_addresses[i]);
}

/* The names and addresses of istiod and of the nodes. */
static void each_reserved(const struct ca_view *v, host_fn *fn, void *arg)
{
	const struct ca_profile *p =
	    ca_view_profile(v, span_str(ISTIOD_PROFILE));
	struct istiod_names istiod = {0};

	fn(arg, span_str("istiod." ISTIO_NAMESPACE));
	fn(arg, span_str("istiod." ISTIO_NAMESPACE ".cluster.local"));
	fn(arg, span_str("istiod-remote." ISTIO_NAMESPACE));
	fn(arg, span_str("istio-pilot." ISTIO_NAMESPACE));
	if (p != NULL)
		istiod_names_of(&istiod, p);
	for (size_t i = 0; i < istiod.dns_n; i++)
		fn(arg, istiod.dns[i]);
	for (size_t i = 0; i < v->nodes_n; i++)
		each_address(&v->nodes[i], fn, arg);
}

static struct span parent_of(struct span host)
{
	(void)name_next_part(&host, '.');
	return host;
}

static void exclude_name(void *list, struct span host)
{
	uint8_t octets[16];

	if (address_octets(host, octets).len == 0)
		add(list, PKI_NAME_DNS, host);
}

/* Of SERVICE.NAMESPACE.svc the whole namespace, which covers wildcards and
 * later revisions of istiod. */
static void exclude_all(void *list, struct span host)
{
	struct span third = parent_of(parent_of(host));
	bool is_service = span_eq_str(name_next_part(&third, '.'), "svc");

	if (!add_network(list, host))
		add(list, PKI_NAME_DNS, is_service ? parent_of(host) : host);
}

void shared_constraints_put(struct buf *out, const struct ca_view *v,
    struct span restriction, enum shared_exclusion exclusion)
{
	struct ext x = ext_begin(out, OID_NAME_CONSTRAINTS, true);
	struct buf excluded = {0};

	ext_subtree(out, PKI_NAME_URI, span_str(NOWHERE));
	/* The exclusion wins.  Java throws an exception if no permitted URI is
	 * also among a corporate CA's. */
	ext_subtree(out, PKI_NAME_URI, v->trust_domain);
	buf_add_span(out, restriction);
	if (restriction.len == 0 && v->policy.name_constraints)
		ext_subtree(out, PKI_NAME_DNS, v->trust_domain);
	der_end(out, x.value, DER_CONSTRUCTED_0);

	add(&excluded, PKI_NAME_URI, v->trust_domain);
	if (restriction.len > 0 && !has_type(restriction, PKI_NAME_IP)) {
		(void)add_network(&excluded, span_str("0.0.0.0/0"));
		(void)add_network(&excluded, span_str("::/0"));
	}
	if (exclusion != SHARED_EXCLUDES_NOTHING)
		each_reserved(v,
		    exclusion == SHARED_EXCLUDES_ALL ? exclude_all
						     : exclude_name,
		    &excluded);
	der_put(out, DER_CONSTRUCTED_0 + 1, buf_span(&excluded));
	der_end(out, x.value, DER_SEQUENCE);
	ext_end(out, x);
	out->failed |= excluded.failed;
	buf_free(&excluded);
}

/* ---- What an issuer lacks ---- */

struct exposure {
	struct pki_path issuer;
	bool names_only;     /* nobody has asked for more than the default */
	char name[NAME_LEN]; /* the first that it can vouch for; or empty */
};

static bool allows(
    const struct exposure *x, enum pki_name_type type, struct span name)
{
	return pki_path_allows_name(&x->issuer, type, name, NULL) == E_OK;
}

/* OpenSSL accepts a wildcard, of three labels or more, although it covers an
 * excluded name.  So the host's siblings count too. */
static void try_host(void *arg, struct span host)
{
	struct exposure *x = arg;
	uint8_t octets[16];
	struct span ip = address_octets(host, octets), parent = parent_of(host);
	char sibling[NAME_LEN];

	if (x->name[0] != '\0' || (x->names_only && ip.len > 0))
		return;
	(void)snprintf(sibling, sizeof(sibling), "_.%.*s", SPAN_ARG(parent));
	if (ip.len > 0 ? allows(x, PKI_NAME_IP, ip)
		       : allows(x, PKI_NAME_DNS, host))
		(void)snprintf(x->name, NAME_LEN, "%.*s", SPAN_ARG(host));
	else if (!x->names_only && ip.len == 0 && parent_of(parent).len > 0 &&
		 allows(x, PKI_NAME_DNS, span_str(sibling)))
		(void)snprintf(x->name, NAME_LEN, "*.%.*s", SPAN_ARG(parent));
}

/* A series that is younger than its certificate came with a root rotation. */
static bool came_with_rotation(const struct ca_issuer *is, struct span series)
{
	return crl_series_signed_s(series) > is->not_before_s + CA_BACKDATE_S;
}

/* Does its certificate, or the one that this replaced, name no CRL? */
static bool has_lacked_crl(const struct ca_issuer *is)
{
	return is->crl_series.len == 0 ||
	       (came_with_rotation(is, is->crl_series) &&
		   is->last_crl_series.len == 0);
}

static bool is_rotating(const struct ca_view *v)
{
	const struct ca_bundle *b = ca_view_bundle(v, v->trust_domain);

	return b != NULL && b->certs_n > 0 && b->of == CA_BUNDLE_LAST;
}

/* Nodes serve the previous root's series only until the rotation ends. */
bool shared_has_chain_without_crl(
    const struct ca_view *v, const struct ca_issuer *is)
{
	return has_lacked_crl(is) ||
	       came_with_rotation(
		   is, is_rotating(v) ? is->last_crl_series : is->crl_series);
}

/* Until a rotation ends, servers send the certificate that it replaced. */
static bool lacks_crl(const struct ca_view *v, const struct ca_issuer *is)
{
	return is_rotating(v) && !is->under_last ? has_lacked_crl(is)
						 : is->crl_series.len == 0;
}

static void warn_of(struct buf *out, const struct ca_view *v,
    const struct ca_issuer *is, const struct ca_node *only)
{
	struct exposure x = {.issuer = {.certs = {is->cert}, .n = 1},
	    .names_only =
		shared_exclusion_of(is->cert) == SHARED_EXCLUDES_NAMES &&
		shared_restriction_of(is->cert).len == 0};
	char key_id[2 * CA_KEY_ID_LEN + 1], shown[TEXT_SHOWN_MAX];

	hex_encode(key_id, is->key_id, CA_KEY_ID_LEN);
	if (only != NULL)
		each_address(only, try_host, &x);
	else
		each_reserved(v, try_host, &x);
	if (x.name[0] != '\0')
		buf_printf(out,
		    "a leaked key of shared issuer %s could impersonate istiod "
		    "or a node as %s: replace it with quorate issuer share "
		    "--rotate --permit DOMAINS, and revoke it once its "
		    "clients have enrolled again" PAGE,
		    key_id, text_shown(shown, span_str(x.name)));
	if (only == NULL && lacks_crl(v, is))
		buf_printf(out,
		    "shared issuer %s names no CRL of its own, so clients may "
		    "never learn of its revocation: %sreplace it with quorate "
		    "policy set --issuer-crl-url URL and quorate issuer share "
		    "--rotate, and revoke it once its clients have "
		    "enrolled again" PAGE,
		    key_id,
		    v->level < CA_LEVEL_1_2 ? "finalize the upgrade, " : "");
}

void shared_warnings(struct buf *out, const struct ca_view *v,
    const struct ca_node *only, uint64_t now_s)
{
	for (size_t i = 0; i < v->issuers_n; i++)
		if (ca_is_shared(&v->issuers[i]) &&
		    ca_crl_goes_on(&v->issuers[i], now_s))
			warn_of(out, v, &v->issuers[i], only);
}
