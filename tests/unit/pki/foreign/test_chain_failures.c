/* No chain is accepted, and no constraint is lost, past a call into OpenSSL
 * that has failed. */
#include "../../failing.h"
#include "../tree.h"
#include "pki/foreign/chain_check.h"
#include "pki/foreign/other_ca.h"

/* clang-format off */
FAILS(X509_new, X509 *, NULL, (void), ())
FAILS(X509_dup, X509 *, NULL, (const X509 *x), (x))
FAILS_LATE(X509_sign, int, 0, (X509 *x, EVP_PKEY *k, const EVP_MD *md), (x, k, md))
FAILS(X509_STORE_new, X509_STORE *, NULL, (void), ())
FAILS(X509_STORE_CTX_new, X509_STORE_CTX *, NULL, (void), ())
FAILS_LATE(X509_STORE_add_cert, int, 0, (X509_STORE *s, X509 *x), (s, x))
FAILS(OPENSSL_sk_new_null, OPENSSL_STACK *, NULL, (void), ())
FAILS(GENERAL_NAME_dup, GENERAL_NAME *, NULL, (const GENERAL_NAME *n), (n))
FAILS(NAME_CONSTRAINTS_new, NAME_CONSTRAINTS *, NULL, (void), ())
FAILS(X509V3_EXT_nconf, X509_EXTENSION *, NULL,
    (CONF *f, X509V3_CTX *c, const char *name, const char *value),
    (f, c, name, value))
FAILS(d2i_X509_CRL, X509_CRL *, NULL, (X509_CRL **to, const uint8_t **p, long n),
    (to, p, n))
FAILS_LATE(X509_get_signature_info, int, 0,
    (X509 *x, int *md, int *key, int *bits, uint32_t *flags),
    (x, md, key, bits, flags))
FAILS_LATE(X509_STORE_CTX_set_purpose, int, 0, (X509_STORE_CTX *c, int purpose),
    (c, purpose))
FAILS(d2i_X509_NAME, X509_NAME *, NULL,
    (X509_NAME **to, const uint8_t **p, long n), (to, p, n))
/* clang-format on */

static struct chain_offer offer;
static struct other_chain imported;
static struct buf spki;

/* No DNS name is permitted by both. */
void before_all(void)
{
	struct company_ca *root = tree_ca("root", NULL,
	    WITH("nameConstraints", "permitted;DNS:a.example,permitted;URI:" TD
				    ",excluded;DNS:x.a.example"));
	struct company_ca *ours = tree_ca("ours", root,
	    WITH("nameConstraints",
		"permitted;DNS:b.example,excluded;email:example"));
	struct company_ca *top = tree_ca("top", NULL, NULL);
	struct company_ca *plain = tree_ca("plain", top, NULL);

	spki_of(&spki, plain->key);
	offer = (struct chain_offer){.certs = {DER(plain), DER(top)},
	    .certs_n = 2,
	    .crls = {tree_crl(top, (struct company_crl){0})},
	    .crls_n = 1,
	    .spki = buf_span(&spki),
	    .anchored = true,
	    .now_s = NOW_S};
	imported = (struct other_chain){{tree_x509(tree_ca("low", ours, NULL)),
					    tree_x509(ours), tree_x509(root)},
	    3};
}

void after_all(void)
{
	tree_clear();
	buf_free(&spki);
}

static bool accepts_corporate_chain(void)
{
	FREED struct buf warnings = {0};
	struct chain_path path;
	enum code rc = chain_check(&offer, &path, &warnings, &err);

	/* The corporate CA is not blamed for it. */
	assert_true(rc == E_OK || strstr(err.text, "does not verify") == NULL);
	/* The check for ztunnel reads the CRL again, and only warns. */
	return rc == E_OK && warnings.len == 0;
}

TEST(a_corporate_chain_is_not_accepted_without_its_trial)
{
	fails_closed(accepts_corporate_chain);
}

static bool accepts_imported_chain(void)
{
	enum code rc = other_chain_check(&imported, &err);

	assert_true(rc == E_OK || strstr(err.text, "does not verify") == NULL);
	return rc == E_OK && other_chain_admits(&imported, span_str(TD), NULL,
				 0, 1, &err) == E_OK;
}

TEST(an_imported_chain_is_not_accepted_without_all_of_its_constraints)
{
	fails_closed(accepts_imported_chain);
}
