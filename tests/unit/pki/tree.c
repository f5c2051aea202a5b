#include "tree.h"

#define THINGS_MAX 128

static struct company_ca cas[THINGS_MAX];
static struct buf bufs[THINGS_MAX];
static EVP_PKEY *keys[THINGS_MAX];
static X509 *copies[THINGS_MAX];
static size_t cas_n, bufs_n, keys_n, copies_n;

EVP_PKEY *tree_key(EVP_PKEY *key)
{
	assert_true(key != NULL && keys_n < THINGS_MAX);
	return keys[keys_n++] = key;
}

struct company_ca *tree_ca_of(EVP_PKEY *key, const char *name,
    const struct company_ca *by, const char *const *with)
{
	struct company_ca *ca = &cas[cas_n++];

	assert_true(cas_n < THINGS_MAX && EVP_PKEY_up_ref(key));
	company_ca_make(ca, key, name, (long)cas_n, by, NULL);
	for (; with != NULL && with[0] != NULL; with += 2)
		company_ca_set(ca, with[0], with[1]);
	company_ca_sign(ca, by != NULL ? by : ca, NULL, 0);
	return ca;
}

struct company_ca *tree_ca(
    const char *name, const struct company_ca *by, const char *const *with)
{
	return tree_ca_of(tree_key(EVP_EC_gen("P-256")), name, by, with);
}

struct company_ca *tree_valid(
    struct company_ca *ca, const struct company_ca *by, int from, int until)
{
	const time_t now = NOW_S, day = DAY_S;

	ASN1_TIME_set(X509_getm_notBefore(ca->x509), now + from * day);
	ASN1_TIME_set(X509_getm_notAfter(ca->x509), now + until * day);
	company_ca_sign(ca, by != NULL ? by : ca, NULL, 0);
	return ca;
}

X509 *tree_x509(const struct company_ca *ca)
{
	const uint8_t *p = ca->cert.p;

	assert_true(copies_n < THINGS_MAX);
	copies[copies_n] = d2i_X509(NULL, &p, (long)ca->cert.len);
	assert_non_null(copies[copies_n]);
	return copies[copies_n++];
}

static struct buf *next_buf(void)
{
	assert_true(bufs_n < THINGS_MAX);
	return &bufs[bufs_n++];
}

struct span tree_crl(const struct company_ca *ca, struct company_crl crl)
{
	struct buf *der = next_buf();

	if (crl.this_s == 0)
		crl.this_s = NOW_S - 60;
	crl.next_s = crl.this_s + 7ULL * DAY_S;
	crl.number = 1;
	company_crl_make(der, ca, &crl);
	return buf_span(der);
}

struct span tree_bytes(const char *hex)
{
	struct buf *out = next_buf();
	long len = 0;
	uint8_t *bytes = OPENSSL_hexstr2buf(hex, &len);

	assert_true(bytes != NULL && buf_add(out, bytes, (size_t)len));
	OPENSSL_free(bytes);
	return buf_span(out);
}

void tree_clear(void)
{
	while (cas_n > 0)
		company_ca_free(&cas[--cas_n]);
	while (bufs_n > 0)
		buf_free(&bufs[--bufs_n]);
	while (keys_n > 0)
		EVP_PKEY_free(keys[--keys_n]);
	while (copies_n > 0)
		X509_free(copies[--copies_n]);
}
