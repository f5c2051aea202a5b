/* rsa_store.c -- the signer's generated RSA keys.  They stay sealed in memory
 * until one is used.  A key gets a row only once its file is durable, so no
 * public half is handed out whose private half a crash could lose. */
#include "signer/rsa_store.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <sodium.h>

#include "base/fs.h"

struct row {
	struct issuer_key key; /* first; its spki is empty if the file is bad */
	char name[RSA_FILE_NAME_SIZE];
	struct buf file;
	bool unreadable;
};

struct rsa_store {
	const uint8_t *file_key;
	int keygen_fd;
	bool asked; /* the key generator has not answered yet */
	size_t n;
	struct row rows[RSA_STORE_MAX];
};

static enum code full(struct err *e)
{
	return err_set(e, E_EXHAUSTED,
	    "the signer's directory has room for %d RSA keys: delete the "
	    "issuer-*.sealed files of expired issuers and restart the node",
	    RSA_STORE_MAX);
}

/* Sets the row's spki and name from its file. */
static enum code identify(const uint8_t *file_key, struct row *r, struct err *e)
{
	EVP_PKEY *key;
	enum code rc = rsa_file_open(&key, buf_span(&r->file), file_key, e);

	if (rc == E_OK)
		rc = pki_key_spki(&r->key.spki, key, e);
	if (rc == E_OK)
		rc = rsa_file_name(r->name, buf_span(&r->key.spki), e);
	EVP_PKEY_free(key);
	return rc;
}

static void row_free(struct row *r)
{
	issuer_key_free(&r->key);
	buf_free(&r->file);
	*r = (struct row){0};
}

/* ---- At the start ---- */

static bool is_key_file(const char *name)
{
	const size_t len = RSA_FILE_NAME_SIZE - 1;

	return strlen(name) == len &&
	       strncmp(name, RSA_FILE_PREFIX, strlen(RSA_FILE_PREFIX)) == 0 &&
	       strcmp(name + len - strlen(RSA_FILE_SUFFIX), RSA_FILE_SUFFIX) ==
		   0;
}

static enum code load(
    struct rsa_store *s, const char *path, const char *name, struct err *e)
{
	struct row *r;
	enum code rc;

	if (s->n == RSA_STORE_MAX)
		return full(e);
	r = &s->rows[s->n++];
	rc = fs_read(path, RSA_FILE_MAX, &r->file, NULL);
	r->unreadable = rc != E_OK && rc != E_INVAL;
	if (rc == E_OK)
		rc = identify(s->file_key, r, NULL);
	/* A copy under another name would have one key offered twice. */
	if (rc != E_OK || strcmp(r->name, name) != 0)
		buf_free(&r->key.spki);
	memcpy(r->name, name, sizeof(r->name));
	return rc == E_NOMEM ? err_nomem(e) : E_OK;
}

static enum code load_entry(void *s, struct fs_entry f, struct err *e)
{
	return is_key_file(f.name) ? load(s, f.path, f.name, e) : E_OK;
}

static enum code load_all(struct rsa_store *s, const char *dir, struct err *e)
{
	char path[PATH_MAX];
	enum code rc = fs_list(dir, load_entry, s, e);

	if (rc != E_OK || s->n == 0)
		return rc;
	/* The last key generator may have ended before it synced the folder. */
	rc = fs_join(path, sizeof(path), dir, s->rows[0].name, e);
	return rc == E_OK ? fs_sync_parent(path, e) : rc;
}

enum code rsa_store_open(struct rsa_store **out, const char *dir,
    const uint8_t file_key[RSA_FILE_KEY_LEN], int keygen_fd, struct err *e)
{
	struct rsa_store *s = calloc(1, sizeof(*s));
	enum code rc;

	*out = NULL;
	if (s == NULL)
		return err_nomem(e);
	s->file_key = file_key;
	s->keygen_fd = keygen_fd;
	fs_sweep(dir);
	if ((rc = load_all(s, dir, e)) == E_OK)
		*out = s;
	else
		rsa_store_close(s);
	return rc;
}

void rsa_store_close(struct rsa_store *s)
{
	for (size_t i = 0; s != NULL && i < s->n; i++)
		row_free(&s->rows[i]);
	free(s);
}

/* ---- A key that an issuer has ---- */

struct issuer_key *rsa_store_find(struct rsa_store *s, struct span spki)
{
	for (size_t i = 0; s != NULL && spki.len > 0 && i < s->n; i++)
		if (span_eq(buf_span(&s->rows[i].key.spki), spki))
			return &s->rows[i].key;
	return NULL;
}

enum code rsa_store_unseal(EVP_PKEY **out, const struct rsa_store *s,
    const struct issuer_key *key, struct err *e)
{
	const struct row *r = (const struct row *)(const void *)key;

	return rsa_file_open(out, buf_span(&r->file), s->file_key, e);
}

enum code rsa_store_lacks(
    const struct rsa_store *s, struct span spki, struct err *e)
{
	char name[RSA_FILE_NAME_SIZE];
	const char *state = "missing";

	if (rsa_file_name(name, spki, e) != E_OK)
		return E_CONFLICT;
	for (size_t i = 0; i < s->n; i++)
		if (strcmp(s->rows[i].name, name) == 0)
			state =
			    s->rows[i].unreadable ? "unreadable" : "damaged";
	return err_set(e, E_CONFLICT,
	    "signer/%s is %s: restore it and restart the node, or run quorate "
	    "issuer rotate",
	    name, state);
}

/* ---- For an heir ---- */

struct span rsa_store_file(const struct rsa_store *s, size_t i)
{
	for (size_t k = 0; s != NULL && k < s->n; k++)
		if (s->rows[k].key.spki.len > 0 && i-- == 0)
			return buf_span(&s->rows[k].file);
	return SPAN_EMPTY;
}

enum code rsa_store_put(const char *dir, struct span file,
    const uint8_t file_key[RSA_FILE_KEY_LEN], struct err *e)
{
	char path[PATH_MAX];
	struct row r = {0};
	enum code rc = buf_add_span(&r.file, file) ? identify(file_key, &r, e)
						   : err_nomem(e);

	if (rc == E_OK &&
	    (rc = fs_join(path, sizeof(path), dir, r.name, e)) == E_OK)
		rc = fs_write(path, file, 0600, e);
	row_free(&r);
	return rc;
}

/* ---- Keys for the next issuers ---- */

static enum code keygen_gone(struct err *e)
{
	return err_set(e, E_CONFLICT,
	    "the key generator process has exited: restart the node");
}

static enum code add(struct rsa_store *s, struct span file, struct err *e)
{
	struct row *r = &s->rows[s->n]; /* ask saw that there is room */
	enum code rc = buf_add_span(&r->file, file)
			   ? identify(s->file_key, r, e)
			   : err_nomem(e);

	if (rc == E_OK)
		s->n++;
	else
		row_free(r);
	return rc;
}

/* Takes the key generator's answer, if that has come. */
static enum code collect(struct rsa_store *s, struct err *e)
{
	struct keygen_answer a;
	ssize_t n;

	if (!s->asked)
		return E_OK;
	n = read(s->keygen_fd, &a, sizeof(a));
	if (n < 0 && errno == EAGAIN)
		return E_OK;
	s->asked = false;
	if (n != sizeof(a) || a.len > sizeof(a.file))
		return keygen_gone(e);
	if (a.code != E_OK)
		return err_set(e, E_CONFLICT,
		    "cannot create a key in the signer's directory: %.*s; fix "
		    "that and retry",
		    (int)sizeof(a.why) - 1, a.why);
	return add(s, span_of(a.file, a.len), e);
}

static enum code ask(struct rsa_store *s, uint32_t kind, struct err *e)
{
	struct keygen_request r = {.kind = kind};

	if (s->n == RSA_STORE_MAX)
		return full(e);
	memcpy(r.file_key, s->file_key, sizeof(r.file_key));
	s->asked = write(s->keygen_fd, &r, sizeof(r)) == sizeof(r);
	sodium_memzero(&r, sizeof(r));
	return s->asked ? E_OK : keygen_gone(e);
}

static bool is_unused(struct span spki, uint32_t kind, const struct ca_view *v)
{
	for (size_t i = 0; i < v->issuers_n; i++)
		if (span_eq(v->issuers[i].spki, spki))
			return false;
	return ca_key_kind(spki) == kind;
}

enum code rsa_store_unused(struct rsa_store *s, uint32_t kind,
    const struct ca_view *v, struct issuer_key *out[CA_ISSUERS_AHEAD],
    struct err *e)
{
	enum code rc = collect(s, e);
	size_t n = 0;

	if (rc != E_OK)
		return rc;
	for (size_t i = 0; i < s->n && n < CA_ISSUERS_AHEAD; i++)
		if (is_unused(buf_span(&s->rows[i].key.spki), kind, v))
			out[n++] = &s->rows[i].key;
	if (n == CA_ISSUERS_AHEAD)
		return E_OK;
	if (!s->asked && (rc = ask(s, kind, e)) != E_OK)
		return rc;
	return err_set(e, E_TIMEOUT, "the keys have not been generated yet");
}
