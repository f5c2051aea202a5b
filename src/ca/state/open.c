/* open.c -- Opens and closes the state machine on a database. */
#include <stdlib.h>
#include <string.h>

#include "ca/internal.h"

enum code prune_load(struct ca *ca, struct err *e)
{
	return meta_number(ca, META_PRUNED, &ca->pruned, e);
}

enum code read_scalars(struct ca *ca, struct span val, struct err *e)
{
	enum code rc = row_meta_read(val, &ca->meta, e);

	if (rc != E_OK)
		return rc;
	ca->started = ca->meta.policy_version != 0;
	memset(&ca->digest, 0, sizeof(ca->digest));
	rc = state_get(ca, CA_T_META, span_str(META_DIGEST), &val, e);
	if (rc == E_NOTFOUND)
		return E_OK; /* no row counts yet */
	if (rc == E_OK && val.len != DIGEST_LEN)
		return err_set(e, E_CORRUPT, "the row of the state's digest");
	if (rc != E_OK)
		return rc;
	digest_read(&ca->digest, val.p);
	return prune_load(ca, e);
}

enum code ca_open(
    struct ca **out, struct ca_db db, struct ca_crypto crypto, struct err *e)
{
	struct ca *ca = calloc(1, sizeof(*ca));
	struct span val;
	enum code rc;

	*out = NULL;
	if (ca == NULL) {
		err_nomem(e);
		return E_NOMEM;
	}
	ca->db = db;
	ca->crypto = crypto;
	ca->meta.level = CA_LEVEL_1_0;
	buf_init(&ca->row);
	buf_init(&ca->pod);
	rc = state_get(ca, CA_T_META, span_str(META_SCALARS), &val, e);
	if (rc == E_OK) {
		rc = read_scalars(ca, val, e);
	} else if (rc == E_NOTFOUND) {
		rc = E_OK;
	}
	if (rc == E_OK)
		*out = ca;
	else
		ca_close(ca);
	return rc;
}

void ca_close(struct ca *ca)
{
	if (ca == NULL)
		return;
	state_free(ca);
	ca_view_unref(ca->view);
	buf_free(&ca->row);
	buf_free(&ca->pod);
	free(ca);
}

uint32_t ca_level(const struct ca *ca)
{
	return ca->meta.level;
}

uint64_t ca_time_ms(const struct ca *ca)
{
	return ca->meta.time_ms;
}

uint64_t ca_applied(const struct ca *ca)
{
	return ca->meta.applied;
}
