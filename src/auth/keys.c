/* keys.c -- the token-signing keys of every cluster, parsed once a view. */
#include <stdlib.h>

#include <openssl/err.h>

#include "auth/internal.h"
#include "auth/jwks.h"
#include "base/log_event.h"
#include "pki/pki.h"

struct auth_keys {
	struct ca_view *view;
	struct auth_key *rows;
	size_t n;
	struct jwks *unlogged; /* rows borrow from it */
	uint64_t edition;
};

/* Apply refuses a key of two clusters; should one get through all the same, it
 * cannot say which cluster a token is from, and so verifies nothing. */
static bool shared_key(
    const struct ca_view *v, const struct ca_cluster *own, struct span spki)
{
	for (size_t i = 0; i < v->clusters_n; i++) {
		const struct ca_cluster *c = &v->clusters[i];

		if (c == own || c->removed)
			continue;
		for (size_t k = 0; k < c->keys_n; k++)
			if (span_eq(c->keys[k].spki, spki))
				return true;
	}
	return false;
}

static const char *take_key(struct auth_keys *k, const struct ca_cluster *c,
    const struct ca_token_key *in)
{
	struct auth_key *out = &k->rows[k->n];
	const char *why = NULL;
	EVP_PKEY *key;

	out->cluster = c;
	out->kid = in->kid;
	out->alg = jwt_alg_find(in->alg);
	if (out->alg == NULL)
		return "unsupported algorithm";
	if (shared_key(k->view, c, in->spki))
		return "registered to two clusters";
	if (pki_key_from_spki(in->spki, &key, NULL) != E_OK)
		return "not a key";
	if (!jwt_alg_fits(out->alg, key))
		why = "the key type does not match its algorithm";
	else if ((out->verifier = jwt_verifier_new(out->alg, key)) == NULL)
		why = "OpenSSL cannot verify with it";
	else
		k->n++;
	EVP_PKEY_free(key);
	return why;
}

static void take_keys(struct auth_keys *k, const struct ca_cluster *c,
    const struct ca_token_key *keys, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		const char *why = take_key(k, c, &keys[i]);

		if (why != NULL)
			log_event(EV_token_key_unusable,
			    "cluster=%.*s key=%zu why=\"%s\"", (int)c->name.len,
			    (const char *)c->name.p, i, why);
	}
}

enum code auth_keys_make(
    struct ca_view *view, struct auth_keys **out, struct err *e)
{
	struct auth_keys *k = calloc(1, sizeof(*k));
	size_t n = 0;

	*out = NULL;
	if (k == NULL)
		return err_nomem(e);
	for (size_t i = 0; i < view->clusters_n; i++)
		n += view->clusters[i].keys_n;
	k->rows = calloc(n + CA_LIST_MAX, sizeof(*k->rows));
	if (k->rows == NULL) {
		free(k);
		return err_nomem(e);
	}
	k->view = ca_view_ref(view);
	for (size_t i = 0; i < view->clusters_n; i++)
		if (!view->clusters[i].removed &&
		    ca_keys_hold(view, &view->clusters[i]))
			take_keys(k, &view->clusters[i], view->clusters[i].keys,
			    view->clusters[i].keys_n);
	ERR_clear_error(); /* of keys that did not parse */
	*out = k;
	return E_OK;
}

enum code auth_keys_add(
    struct auth_keys *k, const struct auth_unlogged *u, struct err *e)
{
	const struct ca_cluster *c;
	struct ca_cluster loggable;
	struct err skipped = {0};
	enum code rc;

	k->edition = u->edition;
	if (u->edition == 0)
		return E_OK;
	c = ca_view_cluster(k->view, span_str(u->cluster));
	if (c == NULL || c->removed || !c->keys_by_node)
		return E_OK;
	if ((rc = buf_check(&u->jwks, e)) != E_OK ||
	    (rc = jwks_parse(buf_span(&u->jwks), &k->unlogged, e)) != E_OK)
		return rc;
	loggable = *c;
	(void)jwks_select(k->unlogged, k->view->level, &loggable, &skipped);
	take_keys(k, c, loggable.keys, loggable.keys_n);
	ERR_clear_error();
	return E_OK;
}

uint64_t auth_keys_edition(const struct auth_keys *k)
{
	return k->edition;
}

void auth_keys_unref(struct auth_keys *k)
{
	if (k == NULL)
		return;
	for (size_t i = 0; i < k->n; i++)
		EVP_MD_CTX_free(k->rows[i].verifier);
	free(k->rows);
	jwks_free(k->unlogged);
	ca_view_unref(k->view);
	free(k);
}

const struct ca_view *keys_view(const struct auth_keys *k)
{
	return k->view;
}

/* kid (RFC 7515 §4.1.4) narrows the search where both sides have one. */
static bool may_verify(const struct auth_key *k, const struct jwt *j)
{
	return k->alg == j->alg &&
	       (k->kid.len == 0 || j->kid.len == 0 || span_eq(k->kid, j->kid));
}

static _Atomic uint64_t misses;

uint64_t jwks_misses(void)
{
	return misses;
}

const struct ca_cluster *keys_verify(
    const struct auth_keys *k, const struct jwt *j)
{
	for (size_t i = 0; i < k->n; i++)
		if (may_verify(&k->rows[i], j) &&
		    jwt_verify(j, k->rows[i].verifier))
			return k->rows[i].cluster;
	misses++;
	return NULL;
}
