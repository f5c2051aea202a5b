/* Random corporate hierarchies, against a model of what makes one usable.
 * tests/e2e/corporate/corporate_init.sh has each cause of a refusal. */
#include "../help.h"

#include "pki/foreign/chain_check.h"

#define DAY_S 86400
#define ROUNDS 150
#define NO_LIMIT (-1)

static uint64_t seed;

static unsigned draw(unsigned below)
{
	seed = seed * 6364136223846793005ULL + 1442695040888963407ULL;
	return (unsigned)(seed >> 33) % below;
}

struct authority {
	EVP_PKEY *key;
	X509 *x;
	struct buf cert, crl;
	int pathlen, days;
};

static void add_ext(X509 *x, const char *name, const char *value)
{
	X509_EXTENSION *ext = X509V3_EXT_nconf(NULL, NULL, name, value);

	assert_int_equal(X509_add_ext(x, ext, -1), 1);
	X509_EXTENSION_free(ext);
}

static void take_der(struct buf *out, uint8_t *der, int len)
{
	assert_true(len > 0 && buf_add(out, der, (size_t)len));
	OPENSSL_free(der);
}

static void sign_crl(struct authority *a)
{
	X509_CRL *crl = X509_CRL_new();
	ASN1_TIME *from = ASN1_TIME_set(NULL, NOW_S - DAY_S);
	ASN1_TIME *until = ASN1_TIME_set(NULL, NOW_S + DAY_S);
	uint8_t *der = NULL;
	int len;

	X509_CRL_set_version(crl, X509_CRL_VERSION_2);
	X509_CRL_set_issuer_name(crl, X509_get_subject_name(a->x));
	X509_CRL_set1_lastUpdate(crl, from);
	X509_CRL_set1_nextUpdate(crl, until);
	assert_true(X509_CRL_sign(crl, a->key, EVP_sha256()) > 0);
	len = i2d_X509_CRL(crl, &der);
	take_der(&a->crl, der, len);
	ASN1_TIME_free(from);
	ASN1_TIME_free(until);
	X509_CRL_free(crl);
}

/* a has its pathlen and days, and may have a key; by may be a itself. */
static void certify(struct authority *a, const struct authority *by, size_t n)
{
	char text[64] = "critical,CA:TRUE";
	uint8_t *der = NULL;
	int len;

	if (a->key == NULL)
		MUST(pki_key_new(CA_KEY_P256, &a->key, &err));
	a->x = X509_new();
	X509_set_version(a->x, X509_VERSION_3);
	ASN1_INTEGER_set(X509_get_serialNumber(a->x), 1 + draw(1U << 30));
	if (a->pathlen != NO_LIMIT)
		snprintf(text, sizeof(text), "critical,CA:TRUE,pathlen:%d",
		    a->pathlen);
	add_ext(a->x, "basicConstraints", text);
	add_ext(a->x, "keyUsage", "critical,keyCertSign,cRLSign");
	snprintf(text, sizeof(text), "CA %zu", n);
	X509_NAME_add_entry_by_txt(X509_get_subject_name(a->x), "CN",
	    MBSTRING_ASC, (const uint8_t *)text, -1, -1, 0);
	X509_set_issuer_name(a->x, X509_get_subject_name(by->x));
	ASN1_TIME_set(X509_getm_notBefore(a->x), NOW_S - 100ULL * DAY_S);
	ASN1_TIME_adj(X509_getm_notAfter(a->x), NOW_S, a->days, 0);
	X509_set_pubkey(a->x, a->key);
	assert_true(X509_sign(a->x, by->key, EVP_sha256()) > 0);
	len = i2d_X509(a->x, &der);
	take_der(&a->cert, der, len);
	sign_crl(a);
}

static void release(struct authority *list, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		EVP_PKEY_free(list[i].key);
		X509_free(list[i].x);
		buf_free(&list[i].cert);
		buf_free(&list[i].crl);
	}
}

/* At a random place, once or twice. */
static void offer(struct span *list, size_t *n, const struct buf *der)
{
	for (unsigned copies = 1 + draw(2); copies > 0; copies--) {
		size_t at = draw((unsigned)*n + 1);

		list[(*n)++] = list[at];
		list[at] = buf_span(der);
	}
}

static enum code check(
    const struct authority *list, size_t n, struct chain_path *out)
{
	struct chain_offer o = {.now_s = NOW_S, .anchored = true};
	FREED struct buf spki = {0};
	FREED struct buf warnings = {0};
	enum code rc;

	spki_of(&spki, list[0].key);
	o.spki = buf_span(&spki);
	for (size_t i = 0; i < n; i++) {
		offer(o.certs, &o.certs_n, &list[i].cert);
		offer(o.crls, &o.crls_n, &list[i].crl);
	}
	rc = chain_check(&o, out, &warnings, &err);
	no_leftovers();
	return rc;
}

static bool has_room(const struct authority *path, size_t n, int below)
{
	for (size_t i = 0; i < n; i++)
		if (path[i].pathlen != NO_LIMIT &&
		    path[i].pathlen < below + (int)i)
			return false;
	return true;
}

/* True if it was accepted.  Behind the path is a root that has the name of one
 * of its CAs, and another key. */
static bool play_round(void)
{
	struct authority cas[CHAIN_PATH_MAX + 1] = {0};
	size_t n = 2 + draw(CHAIN_PATH_MAX - 1);
	struct chain_path found;
	int days = INT32_MAX;
	bool usable;

	for (size_t i = n; i-- > 0;) {
		cas[i].pathlen = draw(2) ? NO_LIMIT : (int)(i + draw(4));
		cas[i].days = draw(12) == 0 ? -1 : 1 + (int)draw(2000);
		days = cas[i].days < days ? cas[i].days : days;
		certify(&cas[i], &cas[i + 1 < n ? i + 1 : i], i);
	}
	cas[n] = (struct authority){.pathlen = NO_LIMIT, .days = 9000};
	certify(&cas[n], &cas[n], draw((unsigned)n));
	usable = days > 0 && has_room(cas, n, 1);
	if (!usable) {
		REFUSED(check(cas, n + 1, &found), E_INVAL,
		    days < 0 ? "expired" : "path length");
	} else {
		MUST(check(cas, n + 1, &found));
		assert_int_equal(found.n, n);
		assert_int_equal(found.end_s, NOW_S + (uint64_t)days * DAY_S);
		assert_int_equal(found.delegates, has_room(cas, n, 2));
	}
	for (size_t i = 1; usable && i < n; i++) {
		assert_true(span_eq(found.certs[i], buf_span(&cas[i].cert)));
		assert_true(span_eq(found.crls[i], buf_span(&cas[i].crl)));
	}
	release(cas, n + 1);
	return usable;
}

TEST(a_chain_in_any_order_is_accepted_exactly_if_it_is_usable)
{
	unsigned accepted = 0;

	for (unsigned round = 0; round < ROUNDS; round++) {
		seed = round;
		accepted += play_round();
	}
	assert_in_range(accepted, ROUNDS / 5, ROUNDS * 4 / 5);
}

/* Ours, the issuing CA, the root, and the issuing CA's other certificate. */
static void with_second_issuing(int pathlen, int days, size_t chosen)
{
	struct authority cas[] = {{.pathlen = 1, .days = 900},
	    {.pathlen = 2, .days = 300}, {.pathlen = NO_LIMIT, .days = 900},
	    {.pathlen = pathlen, .days = days}};
	struct chain_path found;

	certify(&cas[2], &cas[2], 2);
	certify(&cas[1], &cas[2], 1);
	certify(&cas[0], &cas[1], 0);
	cas[3].key = EVP_PKEY_dup(cas[1].key);
	certify(&cas[3], &cas[2], 1);
	MUST(check(cas, ROWS(cas), &found));
	assert_true(span_eq(found.certs[1], buf_span(&cas[chosen].cert)));
	release(cas, ROWS(cas));
}

TEST(of_two_certificates_of_one_ca_the_usable_one_that_lasts_longer_is_taken)
{
	with_second_issuing(2, 600, 3);
	with_second_issuing(2, -1, 1);
	with_second_issuing(0, 600, 1);
}

TEST(cas_that_all_certify_each_other_end_the_search_with_an_error)
{
	struct authority cas[CHAIN_OFFER_MAX / 2] = {0};
	struct authority anchor = {.pathlen = NO_LIMIT, .days = 9};
	struct chain_path found;

	certify(&anchor, &anchor, 1);
	cas[0] = (struct authority){.pathlen = 1, .days = 9};
	certify(&cas[0], &anchor, 0);
	cas[1] = (struct authority){
	    .key = EVP_PKEY_dup(anchor.key), .pathlen = NO_LIMIT, .days = 9};
	certify(&cas[1], &cas[0], 1);
	for (size_t i = 2; i < ROWS(cas); i++) {
		cas[i] = (struct authority){.key = EVP_PKEY_dup(cas[i % 2].key),
		    .pathlen = NO_LIMIT,
		    .days = 9};
		certify(&cas[i], &cas[1 - i % 2], i % 2);
	}
	REFUSED(check(cas, ROWS(cas), &found), E_INVAL, "more than 4 CAs");
	release(cas, ROWS(cas));
	release(&anchor, 1);
}
