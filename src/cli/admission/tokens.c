#include "cli/admission/tokens.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <sodium.h>

#include "base/clock.h"
#include "base/fs.h"
#include "base/text.h"
#include "cli/term/input.h"
#include "cli/term/output.h"
#include "datadir/datadir.h"

#define KEEP_MS (24 * 3600 * 1000ULL) /* after expiry */
#define NAME_SIZE (sizeof("tokens/.json") + 2 * SHA256_LEN)

static void name_of(char out[NAME_SIZE], const uint8_t id[SHA256_LEN])
{
	char hex[2 * SHA256_LEN + 1];

	hex_encode(hex, id, SHA256_LEN);
	snprintf(out, NAME_SIZE, "tokens/%s.json", hex);
}

void tokens_id(uint8_t id[SHA256_LEN], const struct join_token *t)
{
	uint8_t auth[SHA256_LEN];

	join_auth(auth, t->secret);
	sha256_of(id, span_of(auth, sizeof(auth)));
	sodium_memzero(auth, sizeof(auth));
}

enum code tokens_keep(struct session *s, const struct join_token *t,
    uint64_t expires_ms, const char *waits, struct err *e)
{
	uint8_t id[SHA256_LEN];
	char name[NAME_SIZE], dir[PATH_MAX], secret[2 * JOIN_SECRET_LEN + 1];
	json_auto_t *o = NULL;
	char *text;
	enum code rc;

	tokens_id(id, t);
	name_of(name, id);
	hex_encode(secret, t->secret, JOIN_SECRET_LEN);
	o = json_pack("{s:s, s:s, s:I, s:s*}", "cluster", t->cluster, "secret",
	    secret, "expires_ms", (json_int_t)expires_ms, "waits", waits);
	text = o != NULL ? json_dumps(o, JSON_INDENT(1)) : NULL;
	rc = text == NULL ? err_nomem(e)
			  : fs_join(dir, sizeof(dir), s->dir, "tokens", e);
	if (rc == E_OK)
		rc = fs_mkdirs(dir, 0700, e);
	if (rc == E_OK)
		rc = datadir_put(s->dir, name, span_str(text), 0600, e);
	if (text != NULL)
		sodium_memzero(text, strlen(text));
	sodium_memzero(secret, sizeof(secret));
	free(text);
	return rc;
}

enum code tokens_take(struct session *s, const char *file, struct err *e)
{
	CLEANUP(join_token_free) struct join_token t = {0};
	CLEANUP(pki_wipe) struct buf text = {0};
	enum code rc;

	rc = input_token(file, SESSION_FILE_MAX, &text, e);
	if (rc == E_OK)
		rc = join_token_parse(buf_span(&text), &t, e);
	if (rc == E_OK)
		rc = tokens_keep(
		    s, &t, clock_unix_ms() + CA_TOKEN_LIFE_MAX_MS, NULL, e);
	return rc;
}

static void drop(struct session *s, const char *name)
{
	char path[PATH_MAX];

	if (fs_join(path, sizeof(path), s->dir, name, NULL) == E_OK)
		unlink(path);
}

void tokens_drop(struct session *s, const struct join_token *t)
{
	uint8_t id[SHA256_LEN];
	char name[NAME_SIZE];

	tokens_id(id, t);
	name_of(name, id);
	drop(s, name);
}

static enum code load(
    struct session *s, const char *name, json_t **out, struct err *e)
{
	CLEANUP(pki_wipe) struct buf text = {0};
	enum code rc;

	*out = NULL;
	rc = datadir_get_private(s->dir, name, &text, e);
	if (rc == E_OK) {
		*out = json_loadb((const char *)text.p, text.len, 0, NULL);
		if (*out == NULL)
			rc = err_set(
			    e, E_CORRUPT, "%s/%s is damaged", s->dir, name);
	}
	return rc;
}

/* Returns E_NOTFOUND to go on.  name: of the file, in the operator directory.
 */
typedef enum code visit_fn(struct session *s, const char *name, const json_t *o,
    void *arg, struct err *e);

struct walk {
	struct session *s;
	visit_fn *visit;
	void *arg;
	enum code rc; /* of the last visit */
};

/* One bad file must not stop all tokens, so it only gets a warning. */
static enum code walk_one(void *arg, struct fs_entry f, struct err *e)
{
	struct walk *w = arg;
	struct err why = {0};
	char name[300];
	json_auto_t *o = NULL;

	if (w->rc != E_NOTFOUND ||
	    strlen(f.name) != NAME_SIZE - sizeof("tokens/"))
		return E_OK;
	snprintf(name, sizeof(name), "tokens/%s", f.name);
	if (load(w->s, name, &o, &why) == E_OK)
		w->rc = w->visit(w->s, name, o, w->arg, e);
	else if (why.code != E_NOTFOUND && e != NULL) {
		err_wrap(
		    &why, why.code, "warning: a join token is passed over");
		output_error(w->s->err, why.text);
	}
	return E_OK;
}

static enum code each_token(
    struct session *s, visit_fn *visit, void *arg, struct err *e)
{
	struct walk w = {s, visit, arg, E_NOTFOUND};
	char path[PATH_MAX];
	enum code rc = fs_join(path, sizeof(path), s->dir, "tokens", e);

	if (rc == E_OK)
		rc = fs_list(path, walk_one, &w, e);
	return rc == E_OK ? w.rc : rc;
}

static enum code prune_one(struct session *s, const char *name, const json_t *o,
    void *arg, struct err *e)
{
	uint64_t expires_ms = output_number(o, "expires_ms");

	(void)arg;
	(void)e;
	if (expires_ms > 0 && expires_ms + KEEP_MS < clock_unix_ms())
		drop(s, name);
	return E_NOTFOUND;
}

void tokens_prune(struct session *s)
{
	(void)each_token(s, prune_one, NULL, NULL);
}

static bool take_secret(const json_t *o, struct join_token *t)
{
	return hex_decode(t->secret, JOIN_SECRET_LEN,
		   output_string(o, "secret"), NULL) == E_OK;
}

struct search {
	const char *purpose;
	tokens_wants *wants;
	struct join_token *t;
	uint64_t expires_ms;
};

static enum code offer_one(struct session *s, const char *name, const json_t *o,
    void *arg, struct err *e)
{
	struct search *q = arg;

	(void)name;
	q->expires_ms = output_number(o, "expires_ms");
	if (strcmp(output_string(o, "waits"), q->purpose) != 0 ||
	    strcmp(output_string(o, "cluster"), q->t->cluster) != 0 ||
	    q->expires_ms <= clock_unix_ms() || !take_secret(o, q->t))
		return E_NOTFOUND;
	return q->wants != NULL ? q->wants(s, q->t, e) : E_OK;
}

enum code tokens_waiting(struct session *s, const char *purpose,
    tokens_wants *wants, struct join_token *t, uint64_t *expires_ms,
    struct err *e)
{
	struct search search = {purpose, wants, t, 0};
	enum code rc = each_token(s, offer_one, &search, e);

	if (rc == E_OK)
		*expires_ms = search.expires_ms;
	return rc;
}

void tokens_used(struct session *s, const uint8_t id[SHA256_LEN])
{
	CLEANUP(join_token_free) struct join_token t = {0};
	char name[NAME_SIZE];
	const char *waits;
	json_t *o = NULL;

	name_of(name, id);
	if (load(s, name, &o, NULL) != E_OK)
		return;
	waits = output_string(o, "waits");
	snprintf(
	    t.cluster, sizeof(t.cluster), "%s", output_string(o, "cluster"));
	if (waits[0] != '\0' && strcmp(waits, TOKENS_FOR_CHART) != 0 &&
	    take_secret(o, &t))
		(void)!tokens_keep(
		    s, &t, output_number(o, "expires_ms"), NULL, NULL);
	json_decref(o);
}

enum code tokens_find(struct session *s, const uint8_t id[SHA256_LEN],
    uint8_t secret[JOIN_SECRET_LEN], char cluster[64], struct err *e)
{
	const char *name, *hex;
	char file[NAME_SIZE];
	json_t *o = NULL;
	enum code rc;

	name_of(file, id);
	rc = load(s, file, &o, e);
	if (rc != E_OK)
		return rc;
	name = json_string_value(json_object_get(o, "cluster"));
	hex = json_string_value(json_object_get(o, "secret"));
	if (name == NULL || strlen(name) > CA_NAME_MAX || hex == NULL ||
	    hex_decode(secret, JOIN_SECRET_LEN, hex, NULL) != E_OK)
		rc = err_set(e, E_CORRUPT, "%s/%s is damaged", s->dir, file);
	else
		snprintf(cluster, 64, "%s", name);
	json_decref(o);
	return rc;
}
