/* other_limits.c -- Folds the constraints of a chain into those of one
 * certificate (RFC 5280 §6.1.4). */
#include "pki/foreign/other_ca.h"

#include <string.h>
#include <strings.h>

#include "pki/internal.h"
#include "pki/x509/decode.h"

/* ---- Name constraints (§4.2.1.10) ---- */

static bool ends_with(struct span s, struct span end)
{
	return end.len == 0 ||
	       (s.len >= end.len &&
		   strncasecmp((const char *)s.p + s.len - end.len,
		       (const char *)end.p, end.len) == 0);
}

/* A leading dot means every name below.  Without one, a DNS constraint covers
 * the name and those below, and the others cover one host or mailbox. */
static bool text_within(int type, struct span a, struct span b)
{
	uint8_t before;

	if (!ends_with(a, b))
		return false;
	if (a.len == b.len || b.len == 0 || b.p[0] == '.')
		return true;
	before = a.p[a.len - b.len - 1];
	return (type == GEN_DNS && before == '.') ||
	       (type == GEN_EMAIL && before == '@');
}

/* Each is an address and then its mask. */
static bool network_within(struct span a, struct span b)
{
	size_t half = a.len / 2;

	if (a.len != b.len)
		return false;
	for (size_t i = 0; i < half; i++) {
		uint8_t mask = b.p[half + i];

		if ((a.p[half + i] & mask) != mask ||
		    ((a.p[i] ^ b.p[i]) & mask) != 0)
			return false;
	}
	return true;
}

static bool directory_within(const X509_NAME *a, const X509_NAME *b)
{
	X509_NAME *start = X509_NAME_dup(a);
	int keep = X509_NAME_entry_count(b);
	bool within;

	while (start != NULL && X509_NAME_entry_count(start) > keep)
		X509_NAME_ENTRY_free(X509_NAME_delete_entry(start, keep));
	within = start != NULL && X509_NAME_cmp(start, b) == 0;
	X509_NAME_free(start);
	return within;
}

/* Whether subtree b has every name of subtree a.  Two subtrees either nest or
 * share no name. */
static bool within(GENERAL_NAME *a, GENERAL_NAME *b)
{
	if (a->type != b->type)
		return false;
	switch (a->type) {
	case GEN_DNS:
	case GEN_URI:
	case GEN_EMAIL:
		return text_within(a->type, pki_string_span(a->d.ia5),
		    pki_string_span(b->d.ia5));
	case GEN_IPADD:
		return network_within(
		    pki_string_span(a->d.ip), pki_string_span(b->d.ip));
	case GEN_DIRNAME: return directory_within(a->d.dirn, b->d.dirn);
	default: return GENERAL_NAME_cmp(a, b) == 0;
	}
}

typedef STACK_OF(GENERAL_SUBTREE) subtrees;

static GENERAL_NAME *base_at(const subtrees *list, int i)
{
	return sk_GENERAL_SUBTREE_value(list, i)->base;
}

static bool has_type(const subtrees *list, int type)
{
	for (int i = 0; i < sk_GENERAL_SUBTREE_num(list); i++)
		if (base_at(list, i)->type == type)
			return true;
	return false;
}

static bool within_any(GENERAL_NAME *a, const subtrees *list)
{
	for (int i = 0; i < sk_GENERAL_SUBTREE_num(list); i++)
		if (within(a, base_at(list, i)))
			return true;
	return false;
}

/* Adds a copy, unless the list covers it already. */
static bool add_subtree(subtrees **list, GENERAL_NAME *base)
{
	GENERAL_SUBTREE *tree;

	if (within_any(base, *list))
		return true;
	if (*list == NULL && (*list = sk_GENERAL_SUBTREE_new_null()) == NULL)
		return false;
	if ((tree = GENERAL_SUBTREE_new()) == NULL)
		return false;
	GENERAL_NAME_free(tree->base);
	tree->base = GENERAL_NAME_dup(base);
	if (tree->base != NULL && sk_GENERAL_SUBTREE_push(*list, tree) > 0)
		return true;
	GENERAL_SUBTREE_free(tree);
	return false;
}

/* Adds what `a` permits and `b` does too, and what `a` excludes. */
static bool add_common(
    NAME_CONSTRAINTS *to, const NAME_CONSTRAINTS *a, const NAME_CONSTRAINTS *b)
{
	bool ok = true;

	for (int i = 0; i < sk_GENERAL_SUBTREE_num(a->permittedSubtrees); i++) {
		GENERAL_NAME *base = base_at(a->permittedSubtrees, i);

		if (!has_type(b->permittedSubtrees, base->type) ||
		    within_any(base, b->permittedSubtrees))
			ok = ok && add_subtree(&to->permittedSubtrees, base);
	}
	for (int i = 0; i < sk_GENERAL_SUBTREE_num(a->excludedSubtrees); i++)
		ok = ok && add_subtree(&to->excludedSubtrees,
			       base_at(a->excludedSubtrees, i));
	return ok;
}

/* An empty list would permit everything.  So where the two have no name of a
 * type in common, one subtree is both permitted and excluded. */
static bool close_gaps(NAME_CONSTRAINTS *to, const NAME_CONSTRAINTS *a)
{
	bool ok = true;

	for (int i = 0; i < sk_GENERAL_SUBTREE_num(a->permittedSubtrees); i++) {
		GENERAL_NAME *base = base_at(a->permittedSubtrees, i);

		if (!has_type(to->permittedSubtrees, base->type))
			ok = ok && add_subtree(&to->permittedSubtrees, base) &&
			     add_subtree(&to->excludedSubtrees, base);
	}
	return ok;
}

static bool narrow_names(struct other_limits *l, X509 *ca)
{
	NAME_CONSTRAINTS *more =
	    X509_get_ext_d2i(ca, NID_name_constraints, NULL, NULL);
	NAME_CONSTRAINTS *had = l->names;
	bool ok;

	if (more == NULL)
		return X509_get_ext_by_NID(ca, NID_name_constraints, -1) < 0;
	if (had == NULL) {
		l->names = more;
		return true;
	}
	l->names = NAME_CONSTRAINTS_new();
	ok = l->names != NULL && add_common(l->names, had, more) &&
	     add_common(l->names, more, had) && close_gaps(l->names, had);
	NAME_CONSTRAINTS_free(had);
	NAME_CONSTRAINTS_free(more);
	return ok;
}

/* Whether `own` allows no name that `all` forbids. */
static bool names_suffice(
    const NAME_CONSTRAINTS *own, const NAME_CONSTRAINTS *all)
{
	if (own == NULL || all == NULL)
		return all == NULL;
	for (int i = 0; i < sk_GENERAL_SUBTREE_num(own->permittedSubtrees); i++)
		if (!within_any(base_at(own->permittedSubtrees, i),
			all->permittedSubtrees))
			return false;
	for (int i = 0; i < sk_GENERAL_SUBTREE_num(all->permittedSubtrees); i++)
		if (!has_type(own->permittedSubtrees,
			base_at(all->permittedSubtrees, i)->type))
			return false;
	for (int i = 0; i < sk_GENERAL_SUBTREE_num(all->excludedSubtrees); i++)
		if (!within_any(base_at(all->excludedSubtrees, i),
			own->excludedSubtrees))
			return false;
	return true;
}

/* ---- Extended key usages, which verifiers apply to all below a CA ---- */

static bool has_usage(const EXTENDED_KEY_USAGE *list, const ASN1_OBJECT *usage)
{
	for (int i = 0; i < sk_ASN1_OBJECT_num(list); i++)
		if (OBJ_cmp(sk_ASN1_OBJECT_value(list, i), usage) == 0)
			return true;
	return false;
}

static bool allows(const EXTENDED_KEY_USAGE *list, int nid)
{
	return list == NULL || has_usage(list, OBJ_nid2obj(nid));
}

static bool narrow_usages(struct other_limits *l, X509 *ca)
{
	EXTENDED_KEY_USAGE *more =
	    X509_get_ext_d2i(ca, NID_ext_key_usage, NULL, NULL);

	if (more == NULL)
		return X509_get_ext_by_NID(ca, NID_ext_key_usage, -1) < 0;
	if (l->usages == NULL) {
		l->usages = more;
		return true;
	}
	for (int i = sk_ASN1_OBJECT_num(l->usages); i-- > 0;)
		if (!has_usage(more, sk_ASN1_OBJECT_value(l->usages, i)))
			ASN1_OBJECT_free(sk_ASN1_OBJECT_delete(l->usages, i));
	EXTENDED_KEY_USAGE_free(more);
	return true;
}

/* ---- A chain ---- */

static bool has_policy_rules(X509 *ca)
{
	return X509_get_ext_by_NID(ca, NID_policy_constraints, -1) >= 0 ||
	       X509_get_ext_by_NID(ca, NID_policy_mappings, -1) >= 0 ||
	       X509_get_ext_by_NID(ca, NID_inhibit_any_policy, -1) >= 0;
}

static void narrow_life(struct other_limits *l, X509 *ca)
{
	if (l->not_before == NULL ||
	    ASN1_TIME_compare(X509_get0_notBefore(ca), l->not_before) > 0)
		l->not_before = X509_get0_notBefore(ca);
	if (l->not_after == NULL ||
	    ASN1_TIME_compare(X509_get0_notAfter(ca), l->not_after) < 0)
		l->not_after = X509_get0_notAfter(ca);
}

/* `above`: how many levels ca is above the first CA. */
static enum code narrow(
    struct other_limits *l, X509 *ca, long above, struct err *e)
{
	long pathlen = X509_get_pathlen(ca);
	char name[OTHER_NAME_MAX];

	(void)other_name(X509_get_subject_name(ca), name);
	if (!narrow_names(l, ca) || !narrow_usages(l, ca))
		return err_set(
		    e, E_INVAL, "the constraints of %s are malformed", name);
	if (l->usages != NULL && sk_ASN1_OBJECT_num(l->usages) == 0)
		return err_set(e, E_INVAL,
		    "it has no extended key usage in common with %s", name);
	if (pathlen >= 0 && pathlen < above)
		return err_set(e, E_INVAL,
		    "it exceeds the path length %ld of %s", pathlen, name);
	if (pathlen >= 0 && (l->pathlen < 0 || pathlen - above < l->pathlen))
		l->pathlen = pathlen - above;
	l->has_policy_rules = l->has_policy_rules || has_policy_rules(ca);
	narrow_life(l, ca);
	return E_OK;
}

enum code other_limits_of(
    struct other_limits *out, const struct other_chain *c, struct err *e)
{
	enum code rc = E_OK;

	*out = (struct other_limits){.pathlen = -1};
	for (size_t i = 0; i < c->n && rc == E_OK; i++)
		rc = narrow(out, c->certs[i], (long)i, e);
	return openssl_done(rc);
}

void other_limits_free(struct other_limits *l)
{
	NAME_CONSTRAINTS_free(l->names);
	EXTENDED_KEY_USAGE_free(l->usages);
	*l = (struct other_limits){0};
}

static enum code verify(const struct other_chain *c, struct err *e)
{
	X509_STORE *store = X509_STORE_new();
	X509_STORE_CTX *ctx = X509_STORE_CTX_new();
	STACK_OF(X509) *between = sk_X509_new_null();
	bool ready = store != NULL && ctx != NULL && between != NULL &&
		     X509_STORE_add_cert(store, c->certs[c->n - 1]) == 1 &&
		     X509_STORE_set_flags(store,
			 X509_V_FLAG_NO_CHECK_TIME | X509_V_FLAG_PARTIAL_CHAIN);
	enum code rc = E_OK;

	for (size_t i = 1; i + 1 < c->n; i++)
		ready = ready && sk_X509_push(between, c->certs[i]) > 0;
	if (!ready ||
	    X509_STORE_CTX_init(ctx, store, c->certs[0], between) != 1)
		rc = err_nomem(e);
	else if (X509_verify_cert(ctx) != 1)
		rc = err_set(e, E_INVAL, "it does not verify: %s",
		    X509_verify_cert_error_string(
			X509_STORE_CTX_get_error(ctx)));
	X509_STORE_CTX_free(ctx);
	sk_X509_free(between);
	X509_STORE_free(store);
	return rc;
}

enum code other_chain_check(const struct other_chain *c, struct err *e)
{
	struct other_limits l;
	enum code rc = other_limits_of(&l, c, e);

	other_limits_free(&l);
	if (rc == E_OK &&
	    (X509_get_key_usage(c->certs[0]) & KU_KEY_CERT_SIGN) == 0)
		rc = err_set(e, E_INVAL, "its key usage lacks keyCertSign");
	return openssl_done(rc == E_OK ? verify(c, e) : rc);
}

static const char *difference(
    const struct other_limits *own, const struct other_limits *all)
{
	if (!names_suffice(own->names, all->names))
		return "name constraints";
	if (sk_ASN1_OBJECT_num(own->usages) != sk_ASN1_OBJECT_num(all->usages))
		return "extended key usages";
	if (all->has_policy_rules)
		return "policy constraints";
	if (own->pathlen != all->pathlen)
		return "path length";
	return ASN1_TIME_compare(own->not_after, all->not_after) != 0
		   ? "expiry date"
		   : NULL;
}

const char *other_chain_inherits(const struct other_chain *c)
{
	const struct other_chain alone = {{c->certs[0]}, 1};
	struct other_limits own = {0}, all = {0};
	const char *what = "constraints";

	if (c->n == 1)
		return NULL;
	if (other_limits_of(&own, &alone, NULL) == E_OK &&
	    other_limits_of(&all, c, NULL) == E_OK)
		what = difference(&own, &all);
	other_limits_free(&own);
	other_limits_free(&all);
	return what;
}

/* ---- Workloads below a chain ---- */

static bool permits_workloads(NAME_CONSTRAINTS *names, struct span td)
{
	char uri[300];
	X509 *leaf = X509_new();
	X509_EXTENSION *ext;
	bool permits;

	snprintf(uri, sizeof(uri), "URI:spiffe://%.*s/ns/a/sa/a", SPAN_ARG(td));
	ext = X509V3_EXT_conf_nid(NULL, NULL, NID_subject_alt_name, uri);
	permits = leaf != NULL && ext != NULL && X509_add_ext(leaf, ext, -1);
	if (permits) {
		/* This call decodes the name for the next one. */
		(void)X509_get_extension_flags(leaf);
		permits = NAME_CONSTRAINTS_check(leaf, names) == X509_V_OK;
	}
	X509_EXTENSION_free(ext);
	X509_free(leaf);
	return permits;
}

static enum code admits_names(NAME_CONSTRAINTS *names, struct span td,
    X509 *const *below, size_t n, struct err *e)
{
	char name[OTHER_NAME_MAX];

	if (!permits_workloads(names, td))
		return err_set(e, E_DENIED,
		    "its name constraints forbid spiffe://%.*s", SPAN_ARG(td));
	for (size_t i = 0; i < n; i++) {
		(void)X509_get_extension_flags(below[i]);
		if (NAME_CONSTRAINTS_check(below[i], names) != X509_V_OK)
			return err_set(e, E_DENIED,
			    "its name constraints forbid %s",
			    other_name(X509_get_subject_name(below[i]), name));
	}
	return E_OK;
}

static bool requires_policy(const struct other_chain *c)
{
	bool requires_one = false;

	for (size_t i = 0; i < c->n && !other_is_root(c->certs[i]); i++) {
		POLICY_CONSTRAINTS *p = X509_get_ext_d2i(
		    c->certs[i], NID_policy_constraints, NULL, NULL);

		requires_one |= p != NULL && p->requireExplicitPolicy != NULL;
		POLICY_CONSTRAINTS_free(p);
	}
	return requires_one;
}

enum code other_chain_admits(const struct other_chain *c,
    struct span trust_domain, X509 *const *below, size_t n, long levels,
    struct err *e)
{
	struct other_limits l;
	enum code rc = other_limits_of(&l, c, e) == E_OK ? E_OK : E_DENIED;

	if (rc == E_OK && l.pathlen >= 0 && l.pathlen < levels)
		rc = err_set(e, E_DENIED,
		    "its certificate allows too few CAs below it (path length "
		    "%ld)",
		    l.pathlen);
	if (rc == E_OK && (!allows(l.usages, NID_server_auth) ||
			      !allows(l.usages, NID_client_auth)))
		rc = err_set(e, E_DENIED,
		    "its extended key usage lacks serverAuth or clientAuth");
	if (rc == E_OK && n > 0 && requires_policy(c))
		rc = err_set(e, E_DENIED,
		    "its policy constraints require a certificate policy");
	if (rc == E_OK && l.names != NULL)
		rc = admits_names(l.names, trust_domain, below, n, e);
	other_limits_free(&l);
	return openssl_done(rc);
}
