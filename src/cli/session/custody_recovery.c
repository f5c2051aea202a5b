/* custody_recovery.c -- Finds, creates and uses the operator's recovery key.
 * Nothing here fails a command: the mesh must not wait for that key, and
 * `issuer share` catches up later. */
#include "cli/session/custody.h"

#include <string.h>

#include "base/text.h"
#include "cli/session/root_key.h"
#include "cli/term/output.h"
#include "datadir/datadir.h"

/* Sets only the public half. */
static bool find_file(
    const char *dir, const struct ca_view *v, struct recovery_key *out)
{
	char name[RECOVERY_NAME_SIZE];

	for (size_t i = 0; i < v->custodies_n; i++) {
		if (v->custodies[i].recovery.len == 0)
			continue;
		memcpy(out->public, v->custodies[i].recovery.p, CA_BOX_KEY_LEN);
		recovery_key_name(name, out->public);
		if (datadir_has(dir, name))
			return true;
	}
	return false;
}

static bool create_file(
    struct session *s, const char *dir, struct recovery_key *out)
{
	char name[RECOVERY_NAME_SIZE];
	struct buf phrase = {0};
	struct err e = {0};
	enum code rc;

	(void)fputs("The root key is in an HSM or KMS, so shared issuers need "
		    "a recovery key, which a passphrase protects.\n",
	    s->err);
	if ((rc = passphrase_get(s->args, true, &phrase, &e)) == E_OK)
		rc = recovery_key_create(out, dir, buf_span(&phrase), &e);
	pki_wipe(&phrase);
	if (rc != E_OK) {
		(void)err_wrap(&e, rc,
		    "warning: a restore would lose the shared issuer until "
		    "quorate issuer share has created a recovery key");
		output_error(s->err, e.text);
		return false;
	}
	recovery_key_name(name, out->public);
	(void)fprintf(s->err,
	    "Created %s/%s. Back it up: a restore needs it and its "
	    "passphrase.\n",
	    dir, name);
	return true;
}

bool custody_name_recovery(
    struct session *s, const struct ca_view *v, struct custody *c)
{
	const char *dir = root_key_dir(s->args, s);
	struct recovery_key key;
	bool has = recovery_key_derive(&key, s->root_key) ||
		   find_file(dir, v, &key) || create_file(s, dir, &key);

	if (has) {
		memcpy(c->recovery, key.public, CA_BOX_KEY_LEN);
		c->is.recovery = span_of(c->recovery, CA_BOX_KEY_LEN);
	}
	OPENSSL_cleanse(&key, sizeof(key));
	return has;
}

static bool has_copy_for(const json_t *copies, const struct recovery_key *key)
{
	char id[2 * CA_RECOVERY_ID_LEN + 1];

	hex_encode(id, key->public, CA_RECOVERY_ID_LEN);
	return output_find(copies, "key", id) != NULL;
}

/* The file of one of the copies' keys.  False: none is there, and it names the
 * first. */
static bool find_file_for(
    const char *dir, const json_t *copies, char name[RECOVERY_NAME_SIZE])
{
	uint8_t id[CA_RECOVERY_ID_LEN];
	char other[RECOVERY_NAME_SIZE];
	bool found = false;

	for (size_t i = 0; !found && i < json_array_size(copies); i++) {
		if (json_need_hex(json_array_get(copies, i), "key", id,
			sizeof(id), NULL) != E_OK)
			continue;
		recovery_key_name(other, id);
		found = datadir_has(dir, other);
		if (found || i == 0)
			memcpy(name, other, sizeof(other));
	}
	return found;
}

static enum code open_file(struct session *s, const char *name,
    struct recovery_key *key, struct err *e)
{
	struct buf file = {0}, phrase = {0};
	enum code rc =
	    datadir_get_private(root_key_dir(s->args, s), name, &file, e);

	if (rc == E_OK &&
	    (rc = passphrase_get(s->args, false, &phrase, e)) == E_OK)
		rc = recovery_key_unseal(
		    key, buf_span(&file), buf_span(&phrase), e);
	buf_free(&file);
	pki_wipe(&phrase);
	return rc;
}

/* No holder has run since a root rotation, if only the previous root's key has
 * a copy. */
static enum code open_key(struct session *s, EVP_PKEY *root_key,
    const json_t *copies, struct recovery_key *key, struct err *e)
{
	const char *dir = root_key_dir(s->args, s);
	char name[RECOVERY_NAME_SIZE] = "";
	EVP_PKEY *last = NULL;
	enum code rc = E_OK;

	if (json_array_size(copies) == 0)
		return err_set(e, E_NOTFOUND, "the log has no recovery copy");
	if (has_copy_for(copies, key) ||
	    (recovery_key_derive(key, root_key) && has_copy_for(copies, key)))
		return E_OK;
	if (!find_file_for(dir, copies, name) && datadir_has(dir, LAST_KEY))
		rc = root_key_open_file(s->args, s, LAST_KEY,
		    "nothing, but opens a shared issuer's recovery copy", &last,
		    e);
	if (rc == E_OK && !(last != NULL && recovery_key_derive(key, last) &&
			      has_copy_for(copies, key)))
		rc = open_file(s, name, key, e);
	EVP_PKEY_free(last);
	return rc == E_OK ? rc : err_wrap(e, rc, "opening the recovery key");
}

bool custody_recover(struct session *s, EVP_PKEY *root_key,
    struct recovery_key *key, const json_t *copies, const struct ca_issuer *is,
    struct custody *c, const struct ca_node *n)
{
	char key_id[2 * CA_KEY_ID_LEN + 1];
	struct err e = {0};
	enum code rc = n != NULL
			   ? open_key(s, root_key, copies, key, &e)
			   : err_set(&e, E_CONFLICT,
				 "none of its holders can take it; add a node, "
				 "or give --holders");

	if (rc == E_OK)
		rc = recovery_key_rewrap(
		    c->sealed, key, copies, is, &c->is, n, &e);
	hex_encode(key_id, is->key_id, CA_KEY_ID_LEN);
	if (rc == E_OK && c->is.hsm)
		(void)fprintf(s->err,
		    "Warning: the key of shared issuer %.12s is in an HSM. It "
		    "comes back only if the node's issuer_key is in that HSM "
		    "or a replica.\n",
		    key_id);
	if (rc == E_OK && n != NULL) {
		c->is.first = n->id;
		c->is.sealed = span_of(c->sealed, CA_SEALED_LEN);
		return true;
	}
	(void)err_wrap(&e, rc,
	    "warning: shared issuer %.12s is not recovered; quorate issuer "
	    "share tries again",
	    key_id);
	output_error(s->err, e.text);
	return false;
}
