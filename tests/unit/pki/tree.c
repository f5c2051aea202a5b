#include "tree.h"

#include "pki/x509/der.h"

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

static unsigned digit(char hex)
{
	int value = OPENSSL_hexchar2int((uint8_t)hex);

	assert_true(value >= 0);
	return (unsigned)value;
}

/* The content begins at `at`, and its tag is the byte before. */
static void close_value(struct buf *out, size_t at)
{
	uint8_t tag = out->p[at - 1];

	memmove(out->p + at - 1, out->p + at, out->len - at);
	out->len--;
	der_end(out, at - 1, tag);
}

struct span tree_bytes(const char *text)
{
	struct buf *out = next_buf();
	size_t open[16] = {0}, depth = 0;

	for (const char *p = text; *p != '\0'; p++) {
		if (*p == '{') {
			assert_true(depth < ROWS(open));
			open[depth++] = out->len;
		} else if (*p == '}' && depth > 0) {
			close_value(out, open[--depth]);
		} else if (*p == '\'') {
			while (*++p != '\'')
				buf_add_u8(out, (uint8_t)*p);
		} else {
			buf_add_u8(
			    out, (uint8_t)(digit(p[0]) << 4 | digit(p[1])));
			p++;
		}
	}
	assert_true(depth == 0 && !out->failed);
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
