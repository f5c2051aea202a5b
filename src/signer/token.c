/* token.c -- issuer keys that stay in a token.  The signer has them sign by way
 * of a process that alone speaks PKCS#11: `quorate`, which it starts before it
 * gives files and new processes up.  That process answers in time also when
 * the HSM does not (cli/keys/token_keys.c). */
#include <errno.h>
#include <limits.h>
#include <spawn.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/platform.h"
#include "pki/far_key.h"
#include "signer/internal.h"

_Static_assert(ISSUER_KEYS == FAR_OWN_KEYS, "the helper numbers them alike");
_Static_assert(HSM_OWNER_LEN == FAR_OWNER_LEN, "and tags them alike");

/* ---- The process ---- */

/* It lies beside this program. */
static enum code find_program(char path[PATH_MAX], struct err *e)
{
	static const char name[] = "quorate";
	char *last;

	if (platform_own_program(path, PATH_MAX - sizeof(name)) != 0)
		return err_set(e, E_IO, "cannot find this program's path: %s",
		    strerror(errno));
	last = strrchr(path, '/');
	memcpy(last + 1, name, sizeof(name));
	return E_OK;
}

static enum code spawn(struct token *t, int end, struct err *e)
{
	static char name[] = "quorate", serve[] = FAR_KEYS_ARGUMENT;
	char *argv[] = {name, serve, NULL}, path[PATH_MAX];
	posix_spawn_file_actions_t a;
	enum code rc = find_program(path, e);
	int failure;

	if (rc != E_OK)
		return rc;
	posix_spawn_file_actions_init(&a);
	posix_spawn_file_actions_adddup2(&a, end, FAR_KEYS_FD);
	failure = posix_spawn(&t->pid, path, &a, NULL, argv, environ);
	posix_spawn_file_actions_destroy(&a);
	if (failure == 0)
		return E_OK;
	t->pid = 0;
	return err_set(e, E_IO,
	    "cannot start %s, the helper process for the issuer keys' HSM: %s",
	    path, strerror(failure));
}

enum code token_open(struct token *t, const char *uri, struct err *e)
{
	size_t len = strlen(uri);
	int pair[2];
	enum code rc;

	if (platform_packet_pair(pair) != 0)
		return err_set(
		    e, E_IO, "cannot make a socket: %s", strerror(errno));
	t->fd = pair[0];
	rc = spawn(t, pair[1], e);
	close(pair[1]);
	if (rc == E_OK && write(t->fd, uri, len) != (ssize_t)len)
		rc = err_set(e, E_IO,
		    "cannot send the PKCS#11 URI to the HSM helper process");
	return rc;
}

enum code token_start(
    struct signer_keys *k, uint32_t patience_ms, struct err *e)
{
	struct far_start s = {.patience_ms = patience_ms};

	memcpy(s.owner, k->hsm_owner, sizeof(s.owner));
	if (k->token.fd == 0 || write(k->token.fd, &s, sizeof(s)) == sizeof(s))
		return E_OK;
	return err_set(e, E_IO, "the HSM helper process has exited");
}

void token_close(struct token *t)
{
	if (t->fd > 0)
		close(t->fd);
	if (t->pid > 0)
		while (waitpid(t->pid, NULL, 0) < 0 && errno == EINTR)
			continue;
}

/* ---- Its keys ---- */

/* The code of a failure is that of struct far_answer. */
static enum code ask(struct token *t, const struct far_question *q,
    struct far_answer *a, struct err *e)
{
	if (t->gone || write(t->fd, q, sizeof(*q)) != sizeof(*q) ||
	    read(t->fd, a, sizeof(*a)) != sizeof(*a) ||
	    a->len > sizeof(a->data)) {
		t->gone = true;
		*a = (struct far_answer){.code = E_UNAVAILABLE,
		    .why = "its helper process has exited"};
	}
	if (a->code == E_OK)
		return E_OK;
	(void)err_set(&t->why, a->code, "the issuer keys' HSM: %.*s",
	    (int)sizeof(a->why), a->why);
	return err_set(e, a->code, "%s", t->why.text);
}

enum code token_blame(struct token *t, enum code rc, struct err *e)
{
	if (rc != E_OK && t->why.code != E_OK)
		rc = err_set(e, E_UNAVAILABLE, "%s", t->why.text);
	t->why.code = E_OK;
	return rc;
}

static size_t sign(
    void *key, const uint8_t digest[SHA256_LEN], uint8_t out[CA_SIG_MAX])
{
	const struct issuer_key *k = key;
	struct far_question q = {.number = k->number, .sign = true};
	struct far_answer a = {0};

	memcpy(q.digest, digest, SHA256_LEN);
	if (ask(k->token, &q, &a, NULL) != E_OK)
		return 0;
	memcpy(out, a.data, a.len);
	return a.len;
}

enum code token_key(struct token *t, const struct far_question *q,
    struct issuer_key *out, struct err *e)
{
	struct far_key k = {.sign = sign, .ctx = out};
	struct far_answer a = {0};
	enum code rc = ask(t, q, &a, e);

	out->token = t;
	out->number = q->number;
	memcpy(k.point, a.data, FAR_POINT_LEN);
	return rc == E_OK ? far_key_make(&out->key, &k, e) : rc;
}

enum code token_list(struct signer_keys *k, struct err *e)
{
	struct token *t = &k->token;

	if (t->fd == 0 || t->listed)
		return E_OK;
	for (uint8_t i = 0; i < ISSUER_KEYS; i++) {
		struct issuer_key *is = &k->issuers[0][i];
		enum code rc;

		issuer_key_free(is); /* of an attempt that failed */
		*is = (struct issuer_key){0};
		rc = token_key(t, &(struct far_question){.number = i}, is, e);
		if (rc == E_OK)
			rc = pki_key_spki(&is->spki, is->key, e);
		if (rc != E_OK && rc != E_NOTFOUND)
			return rc;
	}
	t->listed = true;
	t->why.code = E_OK;
	return E_OK;
}

/* The helper reports another error once its own limit for a login has passed. */
enum code token_await_list(struct signer_keys *k, struct err *e)
{
	enum code rc;

	while ((rc = token_list(k, e)) == E_TIMEOUT)
		usleep(20 * 1000);
	return rc;
}

enum code token_check(
    struct signer_keys *k, const struct ca_issuer *is, struct err *e)
{
	struct far_question q = {.number = ISSUER_KEYS - 1, .watch = true};
	struct issuer_key *key = NULL;
	struct far_answer a;
	enum code rc;

	if (k->token.fd == 0)
		return E_OK;
	rc = is == NULL ? token_list(k, e) : keys_find(k, is->spki, &key, e);
	if (key != NULL)
		q.number = key->number;
	if (rc == E_OK)
		rc = ask(&k->token, &q, &a, e);
	else if (rc == E_NOTFOUND)
		rc = err_set(e, E_UNAVAILABLE,
		    "the issuer keys' HSM: it lacks the current issuer's key; "
		    "restore it and restart the node, or run quorate issuer "
		    "rotate");
	k->token.why.code = E_OK; /* token_blame would hide an E_TIMEOUT */
	return rc;
}
