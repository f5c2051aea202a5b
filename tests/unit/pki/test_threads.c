/* Any thread may call anything: what OpenSSL shares between keys of one curve
 * is only read. */
#include "help.h"

#include <pthread.h>

enum { THREADS = 4, ROUNDS = 50 };

static enum code one_round(void)
{
	struct ca_crypto crypto = pki_ca_crypto();
	FREED struct buf pem = {0}, tbs = {0}, sig = {0};
	struct span uri = span_str("spiffe://" TD "/ns/a/sa/b");
	EVP_PKEY *key = NULL;
	struct ca_cert_facts f;
	struct pki_csr csr = {0};
	struct ca_issue i;
	enum code rc = pki_key_new(CA_KEY_P256, &key, &err);

	if (rc == E_OK)
		rc = pki_csr_make(&pem, key, uri, NULL, 0, &err);
	if (rc == E_OK)
		rc = pki_csr_parse(buf_span(&pem), &csr, &err);
	if (rc == E_OK && !crypto.issuer(crypto.ctx, buf_span(&chain.issuer),
			      buf_span(&chain.root), &f, &err))
		rc = E_INVAL;
	i = issue_plain(&chain, buf_span(&csr.spki));
	if (rc == E_OK)
		rc = pki_leaf_tbs(&tbs, &i, &chain.from, &err);
	if (rc == E_OK)
		rc = pki_sign(&sig, chain.issuer_key, buf_span(&tbs), &err);
	if (rc == E_OK && !pki_verify(f.spki, buf_span(&tbs), buf_span(&sig)))
		rc = E_INVAL;
	EVP_PKEY_free(key);
	pki_csr_free(&csr);
	return rc;
}

static void *rounds(void *arg)
{
	enum code *rc = arg;

	for (int i = 0; *rc == E_OK && i < ROUNDS; i++)
		*rc = one_round();
	return NULL;
}

TEST(threads_do_not_disturb_each_other)
{
	pthread_t threads[THREADS];
	enum code rc[THREADS] = {E_OK};

	for (size_t i = 0; i < THREADS; i++)
		assert_int_equal(
		    pthread_create(&threads[i], NULL, rounds, &rc[i]), 0);
	for (size_t i = 0; i < THREADS; i++) {
		pthread_join(threads[i], NULL);
		MUST(rc[i]);
	}
}
