/* The input is a CA certificate, and the value of the name constraints in one:
 * OpenSSL must take each leaf that we allow under them. */
#include <stdlib.h>

#include <openssl/err.h>

#include "../fuzz.h"
#include "pki/fit.h"
#include "pki/internal.h"

#define LEAVES 5

static struct ca_issue issues[LEAVES];
static X509 *leaves[LEAVES];

/* Its parts are all that is read of it. */
static void ca_with(struct buf *der, struct span constraints)
{
	struct exts all;
	struct ext one;

	der_u64(der, DER_INTEGER, 1);
	for (int i = 0; i < 5; i++)
		der_put(der, DER_SEQUENCE, SPAN_EMPTY);
	all = exts_begin(der);
	one = ext_begin(der, OID_NAME_CONSTRAINTS, true);
	buf_add_span(der, constraints);
	ext_end(der, one);
	exts_end(der, all, 3);
	der_end(der, 0, DER_SEQUENCE);
	der_end(der, 0, DER_SEQUENCE);
}

static void make_leaves(void)
{
	const struct pki_issuer by = {
	    .name = span_of("\x30\0", 2), .not_after_s = 9};
	FREED struct buf spki = {0};
	EVP_PKEY *key;

	MUST(pki_key_new(CA_KEY_P256, &key, &err));
	MUST(pki_key_spki(&spki, key, &err));
	EVP_PKEY_free(key);
	issues[0].uri = span_str("spiffe://a.b/c");
	issues[1].dns[issues[1].dns_n++] = span_str("*.a.b");
	issues[2].ip[issues[2].ip_n++] = span_of("\x0a\0\0\x01", 4);
	issues[3].emails = span_str("c@a.b");
	issues[4].subject = span_str("C=DE\nCN=a.b\n");
	for (size_t i = 0; i < LEAVES; i++) {
		struct ca_issue whole = issues[i];
		FREED struct buf der = {0};
		const uint8_t *p;

		whole.encoder = 1;
		whole.serial[0] = 0x40;
		whole.spki = whole.signature = buf_span(&spki);
		MUST(pki_leaf_der(&der, &whole, &by, &err));
		p = der.p;
		HOLDS((leaves[i] = d2i_X509(NULL, &p, (long)der.len)) != NULL);
		X509_check_purpose(leaves[i], -1, 0); /* reads its names */
	}
}

static bool openssl_takes(size_t i, NAME_CONSTRAINTS *limits)
{
	return NAME_CONSTRAINTS_check(leaves[i], limits) == X509_V_OK &&
	       (issues[i].dns_n > 0 ||
		   NAME_CONSTRAINTS_check_CN(leaves[i], limits) == X509_V_OK);
}

/* limits: NULL if OpenSSL does not read them, and so takes no such chain. */
static void ask(struct span cert, NAME_CONSTRAINTS *limits)
{
	const struct ca_profile profile = {.doors = CA_DOOR_EST,
	    .dns = {span_str("**.b")},
	    .dns_n = 1,
	    .networks = {span_str("10.0.0.0/8")},
	    .networks_n = 1,
	    .emails = {span_str("*@**.b")},
	    .emails_n = 1};
	FREED struct buf warnings = {0};
	struct pki_path path = {0};

	pki_path_add(&path, cert);
	for (size_t i = 0; i < LEAVES; i++) {
		if (pki_path_allows_leaf(&path, &issues[i], &err) == E_OK) {
			if (limits != NULL && !openssl_takes(i, limits))
				abort();
			continue;
		}
		for (const char *c = err.text; *c != '\0'; c++)
			if (*c < ' ' || *c > '~')
				abort();
	}
	if (pki_fit_domain(&path, span_str("a.b"), true, &warnings, &err) ==
		E_INTERNAL ||
	    pki_fit_profile(&path, span_str("a.b"), &profile, &warnings,
		&err) == E_INTERNAL)
		abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const uint8_t *p = data;
	NAME_CONSTRAINTS *limits = (NAME_CONSTRAINTS *)ASN1_item_d2i(
	    NULL, &p, (long)size, ASN1_ITEM_rptr(NAME_CONSTRAINTS));
	FREED struct buf cert = {0};

	if (leaves[0] == NULL)
		make_leaves();
	ask(span_of(data, size), NULL);
	ca_with(&cert, span_of(data, size));
	ask(buf_span(&cert), limits);
	NAME_CONSTRAINTS_free(limits);
	ERR_clear_error();
	return 0;
}
