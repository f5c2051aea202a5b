/* founders.c -- The further administrators of a new trust domain. */
#include "datadir/founders.h"

#include <string.h>

#include "ca/model/names.h"
#include "datadir/internal.h"

/* Did an interrupted second step of init leave this directory?  It is for the
 * same root key, and no node has answered its operator. */
static bool is_left_over(const char *dir, struct span root_spki)
{
	struct ca_crypto c = pki_ca_crypto();
	struct buf pem = {0}, der = {0};
	struct ca_cert_facts root;
	struct err why = {0};
	bool is =
	    root_spki.len > 0 && !datadir_has(dir, "trust.json") &&
	    datadir_get(dir, "root.pem", &pem, NULL) == E_OK &&
	    pki_pem_first(buf_span(&pem), "CERTIFICATE", &der, NULL) == E_OK &&
	    c.root(c.ctx, buf_span(&der), &root, &why) &&
	    span_eq(root.spki, root_spki);

	buf_free(&pem);
	buf_free(&der);
	return is;
}

static enum code check_one(
    const struct datadir_init *p, size_t i, struct err *e)
{
	const struct datadir_founder *o = &p->founders[i];
	struct buf own = {0};
	bool twice = strcmp(o->name, p->operator_name) == 0;
	bool same_key = p->operator_key.key != NULL &&
			pki_key_spki(&own, p->operator_key.key, NULL) == E_OK &&
			span_eq(o->spki, buf_span(&own));

	buf_free(&own);
	for (size_t k = 0; k < i; k++) {
		twice = twice || strcmp(o->name, p->founders[k].name) == 0;
		same_key =
		    same_key ||
		    (o->dir == NULL && span_eq(o->spki, p->founders[k].spki));
	}
	if (!name_is_label(span_str(o->name)))
		return err_set(e, E_INVAL,
		    "the administrator's name \"%s\" is not a lower-case DNS "
		    "label",
		    o->name);
	if (twice)
		return err_set(e, E_INVAL,
		    "two administrators are named %s; choose another name",
		    o->name);
	if (o->dir == NULL && ca_key_kind(o->spki) != CA_KEY_P256)
		return err_set(e, E_INVAL,
		    "the key of administrator %s is not a P-256 key", o->name);
	if (same_key)
		return err_set(e, E_INVAL,
		    "administrator %s has the key of another administrator; "
		    "each needs their own",
		    o->name);
	return E_OK;
}

enum code founders_check(
    const struct datadir_init *p, struct span root_spki, struct err *e)
{
	enum code rc = E_OK;

	if (p->admin_signatures > 1 + p->founders_n)
		return err_set(e, E_INVAL,
		    "--admin-signatures %u needs %u administrators, but only "
		    "%zu would exist; add --administrator NAME=DIR",
		    p->admin_signatures, p->admin_signatures,
		    1 + p->founders_n);
	for (size_t i = 0; rc == E_OK && i < p->founders_n; i++) {
		const char *dir = p->founders[i].dir;

		rc = check_one(p, i, e);
		if (rc == E_OK && dir != NULL)
			rc = stage_settle(dir, e);
		if (rc == E_OK && dir != NULL && !is_left_over(dir, root_spki))
			rc = datadir_must_be_free(dir, e);
	}
	return rc;
}

/* Its key stays: a copy of the directory may have been handed over. */
static enum code reuse(const char *dir, const struct operator_folder *o,
    struct buf *spki, struct err *e)
{
	struct buf pem = {0};
	EVP_PKEY *key = NULL;
	enum code rc = datadir_get_private(dir, "operator.key", &pem, e);

	if (rc == E_OK)
		rc = pki_key_from_pem(buf_span(&pem), &key, e);
	if (rc == E_OK)
		rc = pki_key_spki(spki, key, e);
	if (rc == E_OK)
		rc = datadir_put(dir, "root.pem", o->root_pem, 0644, e);
	if (rc == E_OK)
		rc = datadir_put(dir, "servers", o->servers, 0644, e);
	EVP_PKEY_free(key);
	pki_wipe(&pem);
	return rc;
}

enum code founders_stage(struct founders *f, const struct datadir_init *p,
    const struct operator_folder *like, struct span root_spki, struct err *e)
{
	struct operator_folder o = *like;
	enum code rc = E_OK;

	o.key = (struct operator_token_key){0};
	for (size_t i = 0; rc == E_OK && i < p->founders_n; i++) {
		const char *dir = p->founders[i].dir;
		char *staged = f->each[i].staged;
		struct buf *spki = &f->each[i].spki;

		o.name = p->founders[i].name;
		if (dir == NULL)
			rc = buf_add_span(spki, p->founders[i].spki)
				 ? E_OK
				 : err_nomem(e);
		else if (is_left_over(dir, root_spki))
			rc = reuse(dir, &o, spki, e);
		else if ((rc = datadir_stage_begin(staged, dir, "tokens", e)) ==
			 E_OK)
			rc = operator_folder_make(staged, &o, spki, e);
	}
	return rc;
}

void founders_enter(const struct founders *f, const struct datadir_init *p,
    struct ca_genesis *g)
{
	for (size_t i = 0; i < p->founders_n; i++)
		g->founders[g->founders_n++] =
		    (struct ca_operator){.name = span_str(p->founders[i].name),
			.spki = buf_span(&f->each[i].spki),
			.place = p->founders[i].dir != NULL ? PLACE_FILE
							    : PLACE_UNKNOWN,
			.roles = CA_ROLE_ADMIN | p->founders[i].roles};
}

enum code founders_place(
    struct founders *f, const struct datadir_init *p, struct err *e)
{
	enum code rc = E_OK;

	for (size_t i = 0; rc == E_OK && i < p->founders_n; i++) {
		if (f->each[i].staged[0] == '\0')
			continue;
		rc =
		    datadir_stage_end(f->each[i].staged, p->founders[i].dir, e);
		f->each[i].placed = rc == E_OK;
	}
	return rc;
}

void founders_free(struct founders *f, const struct datadir_init *p, bool undo)
{
	for (size_t i = 0; i < p->founders_n; i++) {
		datadir_remove(f->each[i].staged);
		if (undo && f->each[i].placed)
			stage_undo(p->founders[i].dir);
		buf_free(&f->each[i].spki);
	}
}
