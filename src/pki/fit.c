/* A profile allows sets of names.  Whether a name verifies changes only at the
 * edge of a subtree, so each set is tried at those edges, and at one name that
 * no subtree mentions. */
#include "pki/fit.h"

#include <stdio.h>
#include <string.h>

#include "base/network.h"
#include "base/shown.h"
#include "base/text.h"
#include "ca/apply/subject.h"
#include "ca/model/istiod_names.h"
#include "pki/internal.h"

#define ANY "any-name"
#define ISTIOD_USUAL "istiod.istio-system.svc"
#define PROBE_MAX (CA_EMAIL_MAX + CA_DNS_MAX + 2 * sizeof(ANY))

/* One set of names, and how those that were tried fared. */
struct trial {
	const struct pki_path *path;
	enum pki_name_type type;
	struct span pattern;
	struct network network; /* of PKI_NAME_IP */
	bool passed;
	struct err refusal; /* the first */
};

static void try_name(struct trial *t, struct span name)
{
	struct err why = {0};

	if (pki_path_allows_name(t->path, t->type, name, &why) == E_OK)
		t->passed = true;
	else if (t->refusal.code == E_OK)
		t->refusal = why;
}

/* ---- DNS names and email addresses ---- */

/* local: the mailbox; DNS names have none. */
static void try_host(
    struct trial *t, struct span local, const char *label, struct span host)
{
	char text[PROBE_MAX];
	int len = snprintf(text, sizeof(text), "%.*s%s%s%.*s", SPAN_ARG(local),
	    local.len > 0 ? "@" : "", label, SPAN_ARG(host));

	if (len <= 0 || (size_t)len >= sizeof(text))
		return;
	text_lower((uint8_t *)text + local.len, (size_t)len - local.len);
	if (t->type == PKI_NAME_DNS ? name_covers(t->pattern, span_str(text))
				    : email_covers(t->pattern, span_str(text)))
		try_name(t, span_str(text));
}

/* base: a subtree's, or the pattern itself. */
static void try_around(void *arg, struct span base)
{
	struct trial *t = arg;
	struct span local = SPAN_EMPTY, own = t->pattern;

	if (t->type == PKI_NAME_EMAIL) {
		if (base.len > 0 && memchr(base.p, '@', base.len) != NULL)
			local = name_next_part(&base, '@');
		if (local.len == 0)
			local = name_next_part(&own, '@');
		if (span_eq_str(local, "*"))
			local = span_str(ANY);
	}
	if (!span_skip(&base, "**.") && !span_skip(&base, "*."))
		(void)span_skip(&base, ".");
	try_host(t, local, "", base);
	try_host(t, local, ANY ".", base);
}

/* ---- Networks ---- */

static void try_address(struct trial *t, const uint8_t *octets, size_t len)
{
	if (network_has_octets(&t->network, span_of(octets, len)))
		try_name(t, span_of(octets, len));
}

/* The first address of a range, and the one after its last.  base: an address
 * and a mask. */
static void try_range(void *arg, struct span base)
{
	size_t len = base.len / 2;
	uint8_t first[16], next[16];

	if (base.len != 8 && base.len != 32)
		return;
	for (size_t i = 0; i < len; i++) {
		first[i] = base.p[i] & base.p[len + i];
		next[i] = (uint8_t)(base.p[i] | ~base.p[len + i]);
	}
	for (size_t i = len; i > 0 && ++next[i - 1] == 0;)
		i--;
	try_address(arg, first, len);
	try_address(arg, next, len);
}

static void try_network(struct trial *t)
{
	char text[CA_NETWORK_MAX + 1];
	uint8_t base[32] = {0};
	size_t len;

	if (!span_copy(text, sizeof(text), t->pattern) ||
	    network_parse(&t->network, text, NULL) != E_OK)
		return;
	len = t->network.family == AF_INET ? 4 : 16;
	memcpy(base, t->network.address, len);
	for (unsigned i = 0; i < t->network.bits; i++)
		base[len + i / 8] |= (uint8_t)(0x80 >> i % 8);
	try_range(t, span_of(base, 2 * len));
	pki_path_each_subtree(t->path, PKI_NAME_IP, try_range, t);
}

/* ---- Paths ---- */

void pki_fit_path_of(
    struct pki_path *out, const struct ca_view *v, bool imported)
{
	const struct ca_bundle *b = ca_view_bundle(v, v->trust_domain);
	const struct ca_issuer *newest = NULL;

	for (size_t i = 0; i < v->issuers_n; i++) {
		const struct ca_issuer *is = &v->issuers[i];

		if (is->state == CA_ISSUER_ACTIVE &&
		    ca_view_node(v, is->node) != NULL &&
		    (newest == NULL || is->added_ms > newest->added_ms))
			newest = is;
	}
	pki_path_of(out, v, newest);
	if (imported)
		pki_path_add_imported(out, v);
	if (b != NULL && b->of == CA_BUNDLE_NEXT)
		pki_path_add_upstream(out, &b->upstream);
}

/* ---- Profiles ---- */

struct fitting {
	const struct pki_path *path;
	const struct ca_profile *profile;
	struct buf *warnings;
};

static void warn(const struct fitting *f, const struct err *why)
{
	char name[TEXT_SHOWN_MAX];

	buf_printf(f->warnings,
	    "Warning: some requests that profile %s allows will be refused: "
	    "%s.\n",
	    text_shown(name, f->profile->name), why->text);
}

/* A pattern that is malformed passes: apply refuses it, with its own reason. */
static enum code fit_patterns(const struct fitting *f, enum pki_name_type type,
    const struct span *patterns, size_t n, struct err *e)
{
	char shown[TEXT_SHOWN_MAX];

	for (size_t i = 0; i < n; i++) {
		struct trial t = {
		    .path = f->path, .type = type, .pattern = patterns[i]};

		if (type == PKI_NAME_IP) {
			try_network(&t);
		} else if (type == PKI_NAME_DNS ? name_is_pattern(t.pattern)
						: email_is_pattern(t.pattern)) {
			try_around(&t, t.pattern);
			pki_path_each_subtree(f->path, type, try_around, &t);
		}
		if (t.refusal.code == E_OK)
			continue;
		if (!t.passed)
			return err_set(e, t.refusal.code, "%s: %s",
			    text_shown(shown, t.pattern), t.refusal.text);
		warn(f, &t.refusal);
	}
	return E_OK;
}

static enum code fit_workloads(
    const struct pki_path *p, struct span trust_domain, struct err *e)
{
	char uri[sizeof("spiffe://") + CA_TRUST_DOMAIN_MAX];

	snprintf(uri, sizeof(uri), "spiffe://%.*s", SPAN_ARG(trust_domain));
	return pki_path_allows_name(p, PKI_NAME_URI, span_str(uri), e);
}

/* A request may ask for fewer usages than the profile has. */
static enum code fit_usages(const struct fitting *f, struct err *e)
{
	uint32_t all = ca_profile_usages(f->profile);
	struct err why = {0};

	if (pki_path_allows_usages(f->path, all, &why) == E_OK)
		return E_OK;
	for (uint32_t one = 1; f->profile->doors != 0 && one != 0; one <<= 1)
		if ((all & one) != 0 &&
		    pki_path_allows_usages(f->path, one, NULL) == E_OK) {
			warn(f, &why);
			return E_OK;
		}
	return err_set(e, why.code, "%s", why.text);
}

/* The fixed fields with a common name; they are the whole subject only if a
 * request can add none.  One without C, ST, L and O is put below a permitted
 * name when it is issued. */
static enum code fit_subject(const struct fitting *f, struct err *e)
{
	const struct ca_profile *p = f->profile;
	struct buf lines = {0}, der = {0};
	struct ca_issue i = {0};
	struct err why = {0};
	bool placed = false;
	enum code rc;

	for (enum subject_type t = 0; t < SUBJECT_TYPES; t++) {
		ca_profile_add_fixed(&lines, p, t);
		placed |= t <= SUBJECT_O && lines.len > 0;
	}
	i.subject = buf_span(&lines);
	if (subject_find(i.subject, SUBJECT_CN).len == 0)
		i.common_name = span_str(ANY);
	if ((rc = buf_check(&lines, e)) == E_OK && placed &&
	    (rc = leaf_subject(&der, &i, SPAN_EMPTY, e)) == E_OK &&
	    pki_path_allows_name(
		f->path, PKI_NAME_DIRECTORY, buf_span(&der), &why) != E_OK) {
		if (p->allowed_subject_n == 0)
			rc = err_set(e, why.code, "%s", why.text);
		else
			warn(f, &why);
	}
	buf_free(&lines);
	buf_free(&der);
	return rc;
}

/* Nodes request all of these names in one certificate. */
static enum code fit_istiod(const struct fitting *f, struct err *e)
{
	struct istiod_names names;
	enum code rc = E_OK;

	istiod_names_of(&names, f->profile);
	for (size_t i = 0; rc == E_OK && i < names.dns_n; i++)
		rc = pki_path_allows_name(
		    f->path, PKI_NAME_DNS, names.dns[i], e);
	return rc;
}

enum code pki_fit_profile(const struct pki_path *p, struct span trust_domain,
    const struct ca_profile *profile, struct buf *warnings, struct err *e)
{
	const struct fitting f = {p, profile, warnings};
	char name[TEXT_SHOWN_MAX];
	enum code rc = fit_usages(&f, e);

	if (rc == E_OK && profile->doors == 0 &&
	    span_eq_str(profile->name, ISTIOD_PROFILE))
		rc = fit_istiod(&f, e);
	if (rc == E_OK)
		rc = fit_patterns(
		    &f, PKI_NAME_DNS, profile->dns, profile->dns_n, e);
	if (rc == E_OK)
		rc = fit_patterns(
		    &f, PKI_NAME_IP, profile->networks, profile->networks_n, e);
	if (rc == E_OK)
		rc = fit_patterns(
		    &f, PKI_NAME_EMAIL, profile->emails, profile->emails_n, e);
	if (rc == E_OK &&
	    (profile->identities_n > 0 || profile->usages == CA_USAGE_CA))
		rc = fit_workloads(p, trust_domain, e);
	if (rc == E_OK && profile->doors != 0)
		rc = fit_subject(&f, e);
	return rc == E_OK ? buf_check(warnings, e)
			  : err_wrap(e, rc, "profile %s",
				text_shown(name, profile->name));
}

/* ---- Nodes and the trust domain ---- */

enum code pki_fit_node(
    const struct pki_path *p, const struct ca_node *n, struct err *e)
{
	char cluster[TEXT_SHOWN_MAX];
	uint8_t octets[16];
	enum code rc = E_OK;

	for (size_t i = 0; rc == E_OK && i < n->api_addresses_n; i++) {
		struct span ip = address_octets(n->api_addresses[i], octets);

		rc = ip.len > 0 ? pki_path_allows_name(p, PKI_NAME_IP, ip, e)
				: pki_path_allows_name(
				      p, PKI_NAME_DNS, n->api_addresses[i], e);
	}
	return rc == E_OK ? rc
			  : err_wrap(e, rc, "the node of cluster %s",
				text_shown(cluster, n->cluster));
}

static void note_subtree(void *arg, struct span base)
{
	(void)base;
	*(bool *)arg = true;
}

/* Its verifier, rustls-webpki, implements neither of these two. */
static void warn_of_ztunnel(const struct pki_path *p, struct buf *warnings)
{
	bool uri = false, directory = false;

	pki_path_each_subtree(p, PKI_NAME_URI, note_subtree, &uri);
	pki_path_each_subtree(p, PKI_NAME_DIRECTORY, note_subtree, &directory);
	if (uri || directory)
		buf_printf(warnings,
		    "Warning: the chain has %s name constraints, which ztunnel "
		    "rejects, so Istio's ambient mode will not work.\n",
		    uri ? "URI" : "directoryName");
}

static enum code fit_mesh(const struct pki_path *p, struct span trust_domain,
    bool in_mesh, struct buf *warnings, struct err *e)
{
	enum code rc = fit_workloads(p, trust_domain, e);

	if (rc != E_OK || (rc = pki_path_allows_usages(p, 0, e)) != E_OK)
		return err_wrap(e, rc, "workload certificates");
	if (in_mesh)
		warn_of_ztunnel(p, warnings);
	return E_OK;
}

static void warn_of_istiod(const struct pki_path *p, struct buf *warnings)
{
	struct err why = {0};

	if (pki_path_allows_name(
		p, PKI_NAME_DNS, span_str(ISTIOD_USUAL), &why) != E_OK)
		buf_printf(warnings,
		    "Warning: istiod cannot get a certificate for its usual "
		    "name: %s.\n",
		    why.text);
}

enum code pki_fit_domain(const struct pki_path *p, struct span trust_domain,
    bool in_mesh, struct buf *warnings, struct err *e)
{
	enum code rc = fit_mesh(p, trust_domain, in_mesh, warnings, e);

	if (rc != E_OK)
		return rc;
	warn_of_istiod(p, warnings);
	return buf_check(warnings, e);
}

enum code pki_fit_view(const struct pki_path *p, const struct ca_view *v,
    bool in_mesh, struct buf *warnings, struct err *e)
{
	enum code rc = fit_mesh(p, v->trust_domain, in_mesh, warnings, e);

	for (size_t i = 0; rc == E_OK && i < v->nodes_n; i++)
		if (!v->nodes[i].removed)
			rc = pki_fit_node(p, &v->nodes[i], e);
	for (size_t i = 0; rc == E_OK && i < v->profiles_n; i++)
		rc = pki_fit_profile(
		    p, v->trust_domain, &v->profiles[i], warnings, e);
	if (rc == E_OK && ca_view_profile(v, span_str(ISTIOD_PROFILE)) == NULL)
		warn_of_istiod(p, warnings);
	return rc == E_OK ? buf_check(warnings, e) : rc;
}
