#include "cli/change/revoked_file.h"

#include <stdlib.h>
#include <string.h>

#include "base/fs.h"
#include "base/text.h"
#include "cli/term/output.h"
#include "datadir/datadir.h"

/* The key ID of the issuer that the row revokes, or NULL. */
static const char *revoked_by(const json_t *act)
{
	return strcmp(output_string(act, "kind"), "issuer") == 0 &&
		       json_is_true(json_object_get(act, "ended"))
		   ? output_string(act, "name")
		   : NULL;
}

static json_t *find(const json_t *acts, const char *key_id)
{
	for (size_t i = 0; i < json_array_size(acts); i++) {
		const char *revoked = revoked_by(json_array_get(acts, i));

		if (revoked != NULL && strcmp(revoked, key_id) == 0)
			return json_array_get(acts, i);
	}
	return NULL;
}

static json_t *find_issuer(const json_t *acts, const struct ca_issuer *is)
{
	char key_id[2 * CA_KEY_ID_LEN + 1];

	hex_encode(key_id, is->key_id, CA_KEY_ID_LEN);
	return find(acts, key_id);
}

bool revoked_among(const json_t *acts, const struct ca_issuer *is)
{
	return find_issuer(acts, is) != NULL;
}

/* The caller drops *out, also after an error. */
static enum code load(const char *dir, json_t **out, struct err *e)
{
	char path[PATH_MAX];
	CLEANUP(buf_free) struct buf text = {0};
	enum code rc = fs_join(path, sizeof(path), dir, SESSION_REVOKED, e);

	*out = NULL;
	if (rc == E_OK)
		rc = fs_read(path, CLIENT_BODY_MAX, &text, e);
	if (rc == E_OK)
		*out = json_loadb((const char *)text.p, text.len, 0, NULL);
	if (rc == E_NOTFOUND)
		return (*out = json_array()) == NULL ? err_nomem(e) : E_OK;
	if (rc == E_OK && !json_is_array(*out))
		return err_set(e, E_CORRUPT,
		    "%s is corrupt. It lists issuers that were revoked before "
		    "an earlier recovery: delete it, and revoke those again "
		    "after this one",
		    path);
	return rc;
}

enum code revoked_file_recall(
    const char *dir, const struct ca_view *v, json_t *acts, struct err *e)
{
	json_auto_t *kept = NULL;
	enum code rc = load(dir, &kept, e);

	for (size_t i = 0; rc == E_OK && i < v->issuers_n; i++) {
		const struct ca_issuer *is = &v->issuers[i];
		json_t *act = find_issuer(kept, is);

		if (act != NULL && is->state != CA_ISSUER_REVOKED &&
		    !revoked_among(acts, is) &&
		    json_array_append(acts, act) != 0)
			rc = err_nomem(e);
	}
	return rc;
}

static enum code save(const char *dir, const json_t *kept, struct err *e)
{
	char *text = json_dumps(kept, JSON_INDENT(2));
	enum code rc = text == NULL ? err_nomem(e)
				    : datadir_put(dir, SESSION_REVOKED,
					  span_str(text), 0644, e);

	free(text);
	return rc;
}

enum code revoked_file_keep(const char *dir, const json_t *acts, struct err *e)
{
	json_auto_t *kept = NULL;
	enum code rc = load(dir, &kept, e);
	size_t had = json_array_size(kept);

	for (size_t i = 0; rc == E_OK && i < json_array_size(acts); i++) {
		json_t *act = json_array_get(acts, i);
		const char *key_id = revoked_by(act);

		if (key_id != NULL && find(kept, key_id) == NULL &&
		    json_array_append(kept, act) != 0)
			rc = err_nomem(e);
	}
	if (rc == E_OK && json_array_size(kept) > had)
		rc = save(dir, kept, e);
	return rc;
}
