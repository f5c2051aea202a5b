#include "ca/apply/custody.h"

#include <string.h>

#include "ca/apply/rebase.h"
#include "ca/apply/standing.h"
#include "ca/apply/upgrade.h"
#include "ca/internal.h"

const struct ca_custody *ca_custody_of(
    const struct ca_view *v, const struct ca_issuer *is)
{
	static const struct ca_custody none;

	for (size_t i = 0; is != NULL && i < v->custodies_n; i++)
		if (memcmp(v->custodies[i].issuer, is->key_id, CA_KEY_ID_LEN) ==
		    0)
			return &v->custodies[i];
	return &none;
}

bool ca_custody_names(const struct ca_custody *c, const struct ca_node *n)
{
	if (!ca_node_has_doors(n))
		return false;
	for (size_t i = 0; i < c->clusters_n; i++)
		if (span_eq(c->clusters[i], n->cluster))
			return true;
	return c->clusters_n == 0;
}

bool ca_custody_reaches(const struct ca_custody *c, const struct ca_node *n)
{
	return ca_custody_names(c, n) &&
	       (n->id > c->last_node || ca_custody_wrap(c, n->id) != NULL);
}

uint64_t ca_custody_missed(const struct ca_view *v, const struct ca_custody *c)
{
	for (size_t i = 0; i < v->nodes_n; i++)
		if (ca_has_right(ca_who(v, v->nodes[i].id), CA_IS_TRUSTED) &&
		    ca_custody_names(c, &v->nodes[i]) &&
		    !ca_custody_reaches(c, &v->nodes[i]))
			return v->nodes[i].id;
	return 0;
}

const uint8_t *ca_custody_wrap(const struct ca_custody *c, uint64_t node)
{
	for (size_t at = 0; at + CA_WRAP_LEN <= c->wraps.len; at += CA_WRAP_LEN)
		if (get_u64be(c->wraps.p + at) == node)
			return c->wraps.p + at + 8;
	return NULL;
}

uint64_t ca_custody_recovery(const struct ca_custody *c)
{
	return c->recovery.len == CA_BOX_KEY_LEN
		   ? 1ULL << 48 | get_u64be(c->recovery.p) >> 16
		   : 0;
}

bool ca_custody_is_current(const struct ca_view *v, const struct ca_custody *c)
{
	return c->recovery.len > 0 && c->roots == v->roots.len / SHA256_LEN;
}

bool ca_custody_input(
    struct buf *out, struct span chain, const struct ca_custody *c)
{
	struct ca_custody row = *c;

	row.roots = 0;
	buf_add_str(out, "quorate custody v1");
	buf_add_u8(out, 0);
	buf_add_span(out, chain);
	row_write(out, row_custody, &row);
	return !out->failed;
}

static bool check(
    const struct ca_view *v, const struct ca_custody *c, struct ca_result *out)
{
	const struct ca_issuer *is = ca_view_issuer(v, c->issuer);

	if (is == NULL || !ca_is_shared(is))
		return forbid(
		    out, CA_NOT_FOUND, "there is no such shared issuer");
	for (size_t i = 0; i < c->clusters_n; i++)
		if (!name_is_label(c->clusters[i]))
			return forbid(out, CA_BAD_FORMAT,
			    "holder %zu is not a cluster's name", i + 1);
	if (c->wraps.len % CA_WRAP_LEN != 0 ||
	    (c->recovery.len != 0 && c->recovery.len != CA_BOX_KEY_LEN) ||
	    c->sealed.len != (c->first != 0 ? CA_SEALED_LEN : 0))
		return forbid(out, CA_BAD_FORMAT,
		    "a wrapping key, the recovery key or the first holder's "
		    "copy has the wrong length");
	return check_level(v->level, CA_LEVEL_1_2,
	    "the custody of a shared key", CA_BAD_FORMAT, out);
}

enum code custody_set(struct ca *ca, const struct ca_view *v,
    const struct ca_admin *command, struct ca_result *out, struct err *e)
{
	struct ca_custody c = command->u.set_custody;
	struct buf input = {0};
	enum code rc;

	if (!check(v, &c, out))
		return E_OK;
	c.roots = v->roots.len / SHA256_LEN;
	if (!ca_custody_input(&input, rebase_decided_on(ca, v), &c))
		rc = err_nomem(e);
	else if (!ca->crypto.verify_issuer(ca->crypto.ctx, v->root.spki,
		     buf_span(&input), c.root_sig))
		rc = refuse(out, CA_BAD_SIGNATURE,
		    "the root key did not sign who may have the shared "
		    "issuer's key");
	else
		rc = view_put(ca, CA_T_CUSTODY,
		    span_of(c.issuer, CA_KEY_ID_LEN), row_custody, &c, e);
	buf_free(&input);
	return rc;
}
