/* Which CAs stand above an issuer during a migration and a root rotation. */
#include "pki/chain.h"
#include "pki/fit.h"
#include "pki/internal.h"
#include "pki/short_root.h"
#include "tree.h"

static struct ca_view v;
static struct ca_bundle b;
static struct company_ca *root, *old, *mid, *cross, *issuer;

/* With an authority key identifier, as ours have. */
static struct company_ca *below(
    EVP_PKEY *key, const char *name, const struct company_ca *by)
{
	struct company_ca *ca = key != NULL ? tree_ca_of(key, name, by, NULL)
					    : tree_ca(name, by, NULL);
	AUTHORITY_KEYID id = {.keyid = X509_get_ext_d2i(by->x509,
				  NID_subject_key_identifier, NULL, NULL)};

	assert_true(X509_add1_ext_i2d(
	    ca->x509, NID_authority_key_identifier, &id, 0, 0));
	ASN1_OCTET_STRING_free(id.keyid);
	company_ca_sign(ca, by, NULL, 0);
	return ca;
}

/* A migration: old signed mid, which cross-certified our root. */
void before_each(void)
{
	root = tree_ca("root", NULL, NULL);
	old = tree_ca("old", NULL, NULL);
	old = below(old->key, "old", old);
	mid = below(NULL, "mid", old);
	cross = below(root->key, "root", mid);
	issuer = below(NULL, "issuer", root);
	b = (struct ca_bundle){.trust_domain = span_str(TD),
	    .certs = {DER(tree_ca("stranger", NULL, NULL)), DER(old), DER(mid)},
	    .certs_n = 3,
	    .cross = DER(cross)};
	v = (struct ca_view){.trust_domain = span_str(TD),
	    .root_cert = DER(root),
	    .bundles = &b,
	    .bundles_n = 1};
}

void after_each(void)
{
	tree_clear();
}

#define IS(chain, ...)                                                         \
	is((chain).certs, (chain).n,                                           \
	    (const struct company_ca *[]){__VA_ARGS__, NULL}, __LINE__)

static void is(const struct span *certs, size_t n,
    const struct company_ca *const *want, int line)
{
	size_t k = 0;

	while (k < n && want[k] != NULL && span_eq(certs[k], DER(want[k])))
		k++;
	if (k < n || want[k] != NULL)
		fail_msg(
		    "line %d: certificate %zu of %zu differs", line, k + 1, n);
}

static struct pki_chain got;

static void corporate(
    struct ca_upstream *u, struct company_ca *ours, enum ca_anchor anchor)
{
	*u = (struct ca_upstream){
	    .certs = {DER(ours), DER(old)}, .certs_n = 2, .anchor = anchor};
}

TEST(during_a_migration_chains_lead_to_the_imported_root)
{
	FREED struct buf pem = {0};

	got = pki_chain_to_anchor(&v, DER(issuer));
	IS(got, issuer, cross, mid, old);
	got = pki_chain_above_node(&v, DER(issuer));
	IS(got, cross, mid);
	MUST(pki_pem_add(&pem, "CERTIFICATE", DER(old), &err));
	assert_true(pki_chain_reaches(&got, buf_span(&pem)));
	got = pki_own_roots(&v);
	IS(got, root);
	b.certs[1] = b.certs[0];
	got = pki_chain_to_anchor(&v, DER(issuer));
	IS(got, issuer, root);
}

TEST(an_imported_ca_that_cannot_be_read_is_no_parent)
{
	struct pki_path p = {0};

	company_ca_set(mid, "nameConstraints", "DER:0500");
	company_ca_sign(mid, old, NULL, 0);
	b.certs[2] = DER(mid);
	pki_path_add_imported(&p, &v);
	IS(p, cross);
	p.n = 0;
	b.cross = DER(mid);
	pki_path_add_imported(&p, &v);
	IS(p, mid);
}

TEST(imported_cas_that_certify_each_other_make_no_endless_chain)
{
	b.certs[1] = DER(below(old->key, "old", mid));
	assert_int_equal(pki_cross_path(&b).n, PKI_CROSS_PATH_MAX);
}

TEST(an_emptied_bundle_adds_nothing)
{
	b.certs_n = 0;
	b.of = CA_BUNDLE_LAST;
	assert_int_equal(pki_chain_above(&v, DER(issuer)).n, 0);
	assert_int_equal(pki_own_roots(&v).n, 1);
	v.bundles_n = 0;
	assert_int_equal(pki_own_roots(&v).n, 1);
}

static void rotated(void)
{
	cross = below(root->key, "root", mid);
	b = (struct ca_bundle){.trust_domain = span_str(TD),
	    .certs = {DER(mid)},
	    .certs_n = 1,
	    .cross = DER(cross),
	    .of = CA_BUNDLE_LAST};
}

TEST(after_a_handover_each_issuers_chain_leads_to_its_own_root)
{
	struct company_ca *early = below(NULL, "issuer", mid);

	rotated();
	got = pki_own_roots(&v);
	IS(got, root, mid);
	got = pki_chain_above(&v, DER(issuer));
	IS(got, cross);
	got = pki_chain_above(&v, DER(early));
	IS(got, cross);
	got = pki_chain_to_anchor(&v, DER(early));
	IS(got, early, mid);
	corporate(&b.upstream, mid, CA_ANCHOR_OWN);
	got = pki_chain_above(&v, DER(early));
	IS(got, mid);
	b.of = CA_BUNDLE_NEXT;
	assert_int_equal(pki_chain_above(&v, DER(early)).n, 0);
}

TEST(under_a_corporate_anchor_only_a_node_still_sends_the_cross_certificate)
{
	struct company_ca *ours = below(root->key, "root", old);

	corporate(&v.upstream, ours, CA_ANCHOR_CORPORATE);
	got = pki_chain_above_node(&v, DER(issuer));
	IS(got, ours);
	rotated();
	got = pki_chain_above_node(&v, DER(issuer));
	IS(got, cross, ours);
}

TEST(a_rotation_needs_both_anchors_if_they_differ_and_one_is_corporate)
{
	struct company_ca *ours = below(root->key, "root", old);

	rotated();
	assert_int_equal(pki_lacks_new_root_before_ms(&v, 7), 0);
	corporate(&v.upstream, ours, CA_ANCHOR_CORPORATE);
	assert_int_equal(pki_lacks_new_root_before_ms(&v, 7), 7);
	corporate(&b.upstream, mid, CA_ANCHOR_CORPORATE);
	assert_int_equal(
	    pki_lacks_new_root_before_ms(&v, 7), 0); /* they share the anchor */
	v.upstream.anchor = CA_ANCHOR_OWN;
	assert_int_equal(pki_lacks_new_root_before_ms(&v, 7), 7);
	v.bundles_n = 0;
	assert_int_equal(pki_lacks_new_root_before_ms(&v, 7), 0);
}

TEST(a_change_before_a_rotation_counts_unless_it_is_known_to_keep_the_anchor)
{
	static struct ca_superseded s[2];

	rotated();
	corporate(&b.upstream, mid, CA_ANCHOR_OWN);
	b.upstream.changed_ms = 5;
	assert_int_equal(pki_lacks_new_root_before_ms(&v, 7), 5);
	assert_int_equal(pki_lacks_new_root_before_ms(&v, 3), 3);

	/* Two changes of the corporate root, after one that has no row. */
	s[0] = (struct ca_superseded){.chain = b.upstream, .changed_ms = 4};
	s[0].chain.changed_ms = 2;
	s[1] = (struct ca_superseded){.chain = b.upstream, .changed_ms = 5};
	s[1].chain.changed_ms = 4;
	v.superseded = s;
	v.superseded_n = 2;
	assert_int_equal(pki_lacks_new_root_before_ms(&v, 7), 2);
	s[0].chain.changed_ms = 0;
	assert_int_equal(pki_lacks_new_root_before_ms(&v, 7), 0);
	s[0].chain.anchor = CA_ANCHOR_CORPORATE;
	assert_int_equal(pki_lacks_new_root_before_ms(&v, 7), 4);
	s[1].chain.ids[0][0] ^= 1; /* another root's */
	assert_int_equal(pki_lacks_new_root_before_ms(&v, 7), 5);

	/* The latest change has no row, so earlier rows say nothing of it. */
	s[0].chain.anchor = CA_ANCHOR_OWN;
	v.superseded_n = 1;
	assert_int_equal(pki_lacks_new_root_before_ms(&v, 7), 5);
}

TEST(the_change_that_counts_is_that_of_the_root_which_the_rotation_replaces)
{
	rotated();
	corporate(&v.upstream, below(root->key, "root", old), CA_ANCHOR_OWN);
	corporate(&b.upstream, mid, CA_ANCHOR_OWN);
	v.upstream.changed_ms = 3;
	b.upstream.changed_ms = 5;
	assert_int_equal(pki_lacks_new_root_before_ms(&v, 7), 5);
	b.of = CA_BUNDLE_NEXT;
	assert_int_equal(pki_lacks_new_root_before_ms(&v, 7), 3);
}

TEST(the_bundle_endpoint_sends_the_corporate_path_first_if_it_was_ever_trusted)
{
	struct company_ca *ours = below(root->key, "root", old);

	corporate(&v.upstream, ours, CA_ANCHOR_OWN);
	got = pki_chain_above_endpoint(&v, DER(issuer), DER(cross));
	IS(got, cross, ours);
	v.upstream.changed_ms = 1;
	got = pki_chain_above_endpoint(&v, DER(issuer), DER(cross));
	IS(got, ours, cross);
	corporate(&v.upstream, ours, CA_ANCHOR_CORPORATE);
	got = pki_chain_above_endpoint(&v, DER(issuer), DER(cross));
	IS(got, ours, cross);
}

TEST(the_bundle_endpoint_sends_an_earlier_issuer_with_its_own_roots_path)
{
	struct company_ca *early = below(NULL, "issuer", mid);

	rotated();
	got = pki_chain_above_endpoint(&v, DER(early), DER(cross));
	assert_int_equal(got.n, 0);
	corporate(&b.upstream, mid, CA_ANCHOR_OWN);
	got = pki_chain_above_endpoint(&v, DER(early), DER(cross));
	IS(got, mid);
}

/* ---- Whose constraints count ---- */

TEST(constraints_come_from_the_imported_cas_above_the_cross_certificate)
{
	struct pki_path p;

	pki_fit_path_of(&p, &v, false);
	IS(p, root);
	b.certs[b.certs_n++] = span_str("junk");
	pki_fit_path_of(&p, &v, true);
	IS(p, root, cross, mid, old);
	b.cross = span_str("junk");
	pki_fit_path_of(&p, &v, true);
	assert_int_equal(p.n, 2);
	v.bundles_n = 0;
	pki_fit_path_of(&p, &v, true);
	IS(p, root);
}

TEST(constraints_come_from_the_newest_issuer_of_a_node_and_the_next_roots_chain)
{
	static struct ca_node node = {.id = 1};
	struct ca_issuer all[] = {
	    {.node = 1, .state = CA_ISSUER_ACTIVE, .added_ms = 1},
	    {.node = 1,
		.state = CA_ISSUER_ACTIVE,
		.added_ms = 3,
		.cert = DER(issuer)},
	    {.node = 1, .state = CA_ISSUER_ACTIVE, .added_ms = 2},
	    {.node = 1, .state = CA_ISSUER_RETIRED, .added_ms = 4},
	    {.node = 0, .state = CA_ISSUER_ACTIVE, .added_ms = 5},
	};
	struct pki_path p;

	v.nodes = &node;
	v.nodes_n = 1;
	v.issuers = all;
	v.issuers_n = ROWS(all);
	corporate(&b.upstream, mid, CA_ANCHOR_OWN);
	b.of = CA_BUNDLE_LAST;
	pki_fit_path_of(&p, &v, false);
	IS(p, issuer, root);
	all[1].under_last = true;
	pki_path_of(&p, &v, &all[1]);
	IS(p, issuer, root, mid, old);
	all[1].under_last = false;
	b.of = CA_BUNDLE_NEXT;
	pki_fit_path_of(&p, &v, false);
	IS(p, issuer, root, mid, old);
	v.issuers = NULL;
}

TEST(an_imported_cas_constraints_spare_a_nodes_certificate)
{
	struct ca_issue i = {.dns = {span_str("a.example")}, .dns_n = 1};
	struct ca_issuer is = {0};
	struct chain own;

	chain_make(&own, false);
	is.cert = buf_span(&own.issuer);
	company_ca_set(mid, "nameConstraints", "excluded;DNS:example");
	company_ca_sign(mid, old, NULL, 0);
	b.certs[2] = DER(mid);
	REFUSED(pki_leaf_allowed(&v, &is, &i, &err), E_DENIED, "CN=mid");
	i.profile = CA_PROFILE_NODE;
	MUST(pki_leaf_allowed(&v, &is, &i, &err));
	company_ca_set(root, "nameConstraints", "excluded;DNS:other");
	company_ca_sign(root, root, NULL, 0);
	v.root_cert = DER(root);
	is.cert = tree_bytes("30{30{02{01}30{}30{}30{}30{}30{}}}");
	assert_int_equal(pki_leaf_allowed(&v, &is, &i, &err), E_INVAL);
	is.cert = buf_span(&own.issuer);
	v.upstream =
	    (struct ca_upstream){.certs = {span_str("junk")}, .certs_n = 1};
	REFUSED(pki_leaf_allowed(&v, &is, &i, &err), E_DENIED, "not valid DER");
	chain_free(&own);
}

/* ---- Roots and issuers ---- */

#define CA_USAGE "keyUsage", "critical,keyCertSign,cRLSign"

static enum code as_root(const struct company_ca *ca)
{
	struct ca_cert_facts f;

	return pki_ca_crypto().root(NULL, DER(ca), &f, &err) ? E_OK : E_INVAL;
}

TEST(a_root_issued_itself_with_a_root_key_and_that_keys_algorithm)
{
	EVP_PKEY *edwards = tree_key(EVP_PKEY_Q_keygen(NULL, NULL, "ED25519"));
	struct company_ca *ca = tree_ca("root", NULL, WITH(CA_USAGE));

	MUST(as_root(ca));
	REFUSED(as_root(tree_ca_of(edwards, "root", NULL, WITH(CA_USAGE))),
	    E_INVAL, "not P-256, P-384 or RSA");
	REFUSED(as_root(tree_ca_of(ca->key, "other", ca, WITH(CA_USAGE))),
	    E_INVAL, "not its own issuer");
	REFUSED(
	    as_root(tree_ca("root", NULL,
		WITH(CA_USAGE, "authorityKeyIdentifier", "DER:3003800101"))),
	    E_INVAL, "not its own issuer");
	company_ca_sign(ca, ca, "SHA384", 0);
	REFUSED(as_root(ca), E_INVAL, "signature algorithm");
	REFUSED(as_root(tree_valid(ca, NULL, 2, 1)), E_INVAL,
	    "ends before it begins");
}

TEST(an_issuer_names_the_root_and_has_its_signature_algorithm)
{
	const struct ca_crypto crypto = pki_ca_crypto();
	struct company_ca changed = {0}, by = {0};
	struct ca_cert_facts f;
	struct chain own;
	const uint8_t *p;

	chain_make(&own, false);
	p = own.issuer.p;
	changed.x509 = d2i_X509(NULL, &p, (long)own.issuer.len);
	by.key = own.root_key;
	company_ca_sign(&changed, &by, "SHA384", 0);
	assert_false(
	    crypto.issuer(NULL, DER(&changed), buf_span(&own.root), &f, &err));
	assert_non_null(strstr(err.text, "signature algorithm"));
	X509_set_issuer_name(changed.x509, X509_get_subject_name(old->x509));
	company_ca_sign(&changed, &by, NULL, 0);
	assert_false(
	    crypto.issuer(NULL, DER(&changed), buf_span(&own.root), &f, &err));
	assert_non_null(strstr(err.text, "does not name the root"));
	assert_false(crypto.crl_tbs(NULL, &changed.cert, span_str("junk"), 1,
	    NOW_S, NOW_S + 1, NULL, 0, &err));
	company_ca_free(&changed);
	chain_free(&own);
}

TEST(only_a_root_of_path_length_one_is_short)
{
	assert_true(pki_root_is_short(DER(tree_ca(
	    "root", NULL, WITH("basicConstraints", "CA:TRUE,pathlen:1")))));
	assert_false(pki_root_is_short(DER(tree_ca(
	    "root", NULL, WITH("basicConstraints", "CA:TRUE,pathlen:2")))));
	assert_false(pki_root_is_short(DER(root)));
	assert_false(pki_root_is_short(DER(tree_ca("root", NULL,
	    WITH("basicConstraints", "CA:TRUE,pathlen:1", "keyUsage",
		"DER:0500")))));
}

TEST(a_short_root_certifies_the_next_and_only_with_its_own_key)
{
	const struct company_ca *brief = tree_ca("root", NULL,
	    WITH("basicConstraints", "critical,CA:TRUE,pathlen:1", CA_USAGE));
	FREED struct buf der = {0};

	REFUSED(
	    pki_next_root_cross(&der, old->key, DER(brief), DER(root), &err),
	    E_NOTFOUND, "for another key");
	MUST(
	    pki_next_root_cross(&der, brief->key, DER(brief), DER(root), &err));
}

TEST(only_a_short_root_is_replaced_by_a_longer_one_to_certify_the_next)
{
	const struct company_ca *leaf = tree_ca(
	    "root", NULL, WITH("basicConstraints", "critical,CA:FALSE"));
	FREED struct buf der = {0};

	REFUSED(
	    pki_next_root_cross(&der, leaf->key, DER(leaf), DER(root), &err),
	    E_INVAL, "its certificate is not a CA certificate");
}
