#include "cli/keys/token_worker.h"

#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/shown.h"
#include "cli/keys/pkcs11.h"

#define LAST_KEY (FAR_OWN_KEYS - 1)

static EVP_PKEY *opened[UINT8_MAX + 1]; /* by number */
static bool has_session;

/* ---- One key ---- */

static enum code pin_point(struct token_key *k, EVP_PKEY *key, struct err *e)
{
	CLEANUP(buf_free) struct buf spki = {0};
	enum code rc = pki_key_spki(&spki, key, e);

	if (rc == E_OK) { /* an SPKI ends in its point */
		const uint8_t *point = spki.p + spki.len - FAR_POINT_LEN;

		if (!k->known)
			memcpy(k->point, point, FAR_POINT_LEN);
		else if (memcmp(k->point, point, FAR_POINT_LEN) != 0)
			rc = err_set(e, E_CONFLICT,
			    "it has another key than before under this label "
			    "and ID: connect the right partition");
		k->known = true;
	}
	return rc;
}

static enum code open_key(
    struct token_memory *m, uint8_t number, bool make, struct err *e)
{
	struct token_key *k = &m->keys[number];
	size_t tag_len = m->tagged ? FAR_OWNER_LEN : 0;
	uint8_t id[FAR_OWNER_LEN + 1];
	enum code rc;

	if (k->open)
		return E_OK;
	m->step_ms = clock_mono_ms();
	memcpy(id, m->start.owner, tag_len);
	id[tag_len] = number;
	EVP_PKEY_free(opened[number]);
	if (number < FAR_OWN_KEYS)
		rc = pkcs11_issuer(
		    m->uri, span_of(id, tag_len + 1), make, &opened[number], e);
	else
		rc = pkcs11_shared(m->uri, span_of(k->id, sizeof(k->id)), make,
		    /* cppcheck-suppress arrayIndexOutOfBoundsCond ; a byte */
		    &opened[number], e);
	if (rc == E_OK)
		rc = pin_point(k, opened[number], e);
	k->open = rc == E_OK;
	has_session |= k->open;
	return rc;
}

/* After an HSM's restart, an old handle may stand for another key. */
static enum code sign(EVP_PKEY *key, const uint8_t digest[SHA256_LEN],
    struct far_answer *a, struct err *e)
{
	EVP_PKEY_CTX *ctx = EVP_PKEY_CTX_new(key, NULL);
	size_t len = sizeof(a->data);
	enum code rc = E_OK;

	if (EVP_PKEY_sign_init(ctx) != 1 ||
	    EVP_PKEY_sign(ctx, a->data, &len, digest, SHA256_LEN) != 1)
		rc = err_set(e, E_UNAVAILABLE, "%s",
		    pkcs11_sign_failure() != NULL ? pkcs11_sign_failure()
						  : "cannot sign");
	else if (EVP_PKEY_verify_init(ctx) != 1 ||
		 EVP_PKEY_verify(ctx, a->data, len, digest, SHA256_LEN) != 1)
		rc = err_set(e, E_UNAVAILABLE,
		    "its signature does not match the public key");
	a->len = (uint32_t)len;
	EVP_PKEY_CTX_free(ctx);
	return rc;
}

/* ---- The node's keys ---- */

/* E_CONFLICT: another node is generating keys with the same IDs. */
static enum code generate_short(struct token_memory *m, struct err *e)
{
	enum code rc = E_OK;

	for (uint8_t i = 0; rc == E_OK && i < FAR_OWN_KEYS; i++) {
		if ((rc = open_key(m, i, false, e)) == E_OK)
			return E_CONFLICT;
		if (rc == E_NOTFOUND)
			rc = open_key(m, i, true, e);
	}
	for (uint8_t i = 0; rc == E_OK && i < FAR_OWN_KEYS; i++) {
		m->keys[i].open = false; /* is it still the only one? */
		rc = open_key(m, i, false, e);
	}
	return rc;
}

static enum code generate_tagged(struct token_memory *m, struct err *e)
{
	enum code rc = E_OK;

	memset(m->keys, 0, sizeof(m->keys));
	m->tagged = true;
	for (uint8_t i = 0; rc == E_OK && i < FAR_OWN_KEYS; i++)
		if ((rc = open_key(m, i, true, e)) == E_OK && i > 0 &&
		    memcmp(m->keys[i].point, m->keys[0].point, FAR_POINT_LEN) ==
			0)
			rc = err_set(e, E_INVAL,
			    "it shortens key IDs, so the partition cannot be "
			    "shared: use an empty one, or update its module");
	return rc;
}

/* Releases 1.0 and 1.1 know only IDs of one byte, so a node uses those while
 * they are free in the partition, and can then be rolled back. */
static enum code generate_keys(struct token_memory *m, struct err *e)
{
	static const uint8_t ends[] = {0, LAST_KEY};
	enum code rc = E_NOTFOUND;

	for (size_t i = 0; rc == E_NOTFOUND && i < sizeof(ends); i++)
		rc = pkcs11_id_taken(m->uri, span_of(&ends[i], 1), true, e);
	if (rc == E_NOTFOUND && (rc = generate_short(m, e)) == E_OK)
		return E_OK;
	return rc == E_OK || rc == E_CONFLICT ? generate_tagged(m, e) : rc;
}

/* The keys of expired issuers may have been destroyed.  Short IDs are searched
 * first, or an HSM that returns meanwhile would seem to have only those. */
static enum code list_keys(struct token_memory *m, struct err *e)
{
	static const uint8_t last = LAST_KEY;
	enum code rc = pkcs11_id_taken(m->uri, span_of(&last, 1), false, e);
	bool has_short = rc == E_OK;

	if (!has_short && rc != E_NOTFOUND)
		return rc;
	memset(m->keys, 0, sizeof(m->keys));
	m->watched = LAST_KEY;
	m->tagged = true;
	if ((rc = open_key(m, LAST_KEY, false, e)) == E_NOTFOUND && has_short) {
		m->tagged = false;
		rc = open_key(m, LAST_KEY, false, e);
	}
	for (uint8_t i = 0; rc == E_OK && i < LAST_KEY; i++)
		if ((rc = open_key(m, i, false, e)) == E_NOTFOUND)
			rc = E_OK;
	return rc;
}

/* ---- Questions ---- */

struct far_answer token_worker_point(const struct token_key *k)
{
	struct far_answer a = {.len = FAR_POINT_LEN};

	memcpy(a.data, k->point, FAR_POINT_LEN);
	return k->known ? a
			: (struct far_answer){
			      .code = E_NOTFOUND, .why = "it has no such key"};
}

static enum code answer(struct token_memory *m, const struct far_question *q,
    struct far_answer *a, struct err *e)
{
	struct token_key *k = &m->keys[q->number];
	enum code rc;

	if (q->shared && memcmp(k->id, q->id, sizeof(k->id)) != 0) {
		*k = (struct token_key){0};
		memcpy(k->id, q->id, sizeof(k->id));
	}
	if ((rc = open_key(m, q->number, q->make, e)) != E_OK)
		return rc;
	*a = token_worker_point(k);
	return q->sign ? sign(opened[q->number], q->digest, a, e) : E_OK;
}

static bool signs(struct token_memory *m, uint8_t number)
{
	struct far_question q = {.number = number, .sign = true};
	struct far_answer a;
	struct err e = {0};

	m->step_ms = clock_mono_ms();
	random_bytes(q.digest, sizeof(q.digest));
	return answer(m, &q, &a, &e) == E_OK;
}

/* After that key has failed to sign with rc.  E_DENIED: another one signs.
 * Without a session, each attempt could be one more failed login. */
static enum code blame(struct token_memory *m, uint8_t number, enum code rc)
{
	uint8_t spare = number == LAST_KEY ? LAST_KEY - 1 : LAST_KEY;
	uint8_t watched = m->watched;

	m->keys[number].open = false; /* its handle may be stale */
	if (!has_session && rc != E_NOTFOUND)
		return E_UNAVAILABLE;
	return signs(m, spare) || (watched != number && signs(m, watched))
		   ? E_DENIED
		   : E_UNAVAILABLE;
}

static bool tell(int fd, struct far_answer *a, enum code rc, struct err *e)
{
	a->code = rc;
	if (rc != E_OK)
		text_fit(a->why, sizeof(a->why), "%s", e->text);
	return write(fd, a, sizeof(*a)) == sizeof(*a);
}

static void serve(struct token_memory *m, int fd, bool usable, struct err *e)
{
	struct far_question q;

	while (read(fd, &q, sizeof(q)) == sizeof(q)) {
		struct far_answer a = {0};
		enum code rc = usable ? answer(m, &q, &a, e) : E_UNAVAILABLE;

		if (usable && q.sign && rc != E_OK)
			rc = blame(m, q.number, rc);
		if (!tell(fd, &a, rc, e))
			return;
	}
}

void token_worker_create(struct token_memory *m, int fd)
{
	struct err e = {0};

	pin_guard_use(&m->pin, false);
	serve(m, fd, generate_keys(m, &e) == E_OK, &e);
}

void token_worker_run(struct token_memory *m, int fd)
{
	struct far_question q = {.sign = true};
	struct far_answer a = {0};
	struct err e = {0};
	enum code rc;

	pin_guard_use(&m->pin, true);
	for (size_t i = 0; i <= UINT8_MAX; i++)
		m->keys[i].open = false;
	rc = m->listed ? E_OK : list_keys(m, &e);
	/* An HSM that left during the listing would seem to lack keys. */
	q.number = m->watched;
	random_bytes(q.digest, sizeof(q.digest));
	if (rc == E_OK && (rc = answer(m, &q, &a, &e)) != E_OK &&
	    blame(m, q.number, rc) == E_DENIED)
		rc = E_OK; /* the first test reports that key */
	m->listed |= rc == E_OK;
	if (tell(fd, &a, rc == E_OK ? E_OK : E_UNAVAILABLE, &e))
		serve(m, fd, rc == E_OK, &e);
}
