/* operator.c -- Registers and removes operators.
 *
 * Signatures are counted by the bytes of their keys, so from level 8 a key has
 * one encoding.  Earlier levels took any 91 bytes; such a key can be removed.
 */
#include "ca/apply/operator.h"

#include <string.h>

#include "ca/internal.h"

#define POINT_LEN 64 /* x and y, with which a key ends */

bool operator_check(
    uint32_t level, const struct ca_operator *o, struct ca_result *out)
{
	if (!name_is_label(o->name))
		return forbid(out, CA_BAD_FORMAT,
		    "an operator name must be a lower-case DNS label");
	if (o->spki.len != CA_P256_SPKI_LEN)
		return forbid(
		    out, CA_BAD_FORMAT, "an operator key must be a P-256 key");
	if (level >= CA_LEVEL_1_2 && !o->removed &&
	    ca_key_kind(o->spki) != CA_KEY_P256)
		return forbid(out, CA_BAD_FORMAT,
		    "an operator key must be a P-256 key with a named curve "
		    "and an uncompressed point");
	if (o->roles == 0 ||
	    (o->roles & ~(uint32_t)(CA_ROLE_ADMIN | CA_ROLE_REVOKER |
				    CA_ROLE_AUDITOR)) != 0)
		return forbid(out, CA_BAD_FORMAT,
		    "an operator needs at least one role, and the roles are "
		    "admin, revoker and auditor");
	return true;
}

static bool check_distinct(uint32_t level, const struct ca_operator *o,
    const struct ca_operator *other, struct ca_result *out)
{
	const size_t at = CA_P256_SPKI_LEN - POINT_LEN;

	if (o->removed || other->removed || span_eq(other->spki, o->spki))
		return true;
	if (span_eq(other->name, o->name))
		return forbid(
		    out, CA_CONFLICT, "another operator has that name");
	if (level >= CA_LEVEL_1_2 &&
	    memcmp(o->spki.p + at, other->spki.p + at, POINT_LEN) == 0)
		return forbid(out, CA_CONFLICT,
		    "operator %.*s has that key in another encoding; remove "
		    "that operator first",
		    SPAN_ARG(other->name));
	return true;
}

enum code operator_set(struct ca *ca, const struct ca_view *v,
    const struct ca_admin *c, struct ca_result *out, struct err *e)
{
	const struct ca_operator *o = &c->u.set_operator;
	const struct ca_operator *had = ca_view_operator(v, o->spki);

	if (!operator_check(v->level, o, out))
		return E_OK;
	if (o->removed && (had == NULL || had->removed))
		return refuse(out, CA_NOT_FOUND, "there is no such operator");
	for (size_t i = 0; i < v->operators_n; i++)
		if (!check_distinct(v->level, o, &v->operators[i], out))
			return E_OK;
	return put_operator(ca, o, e);
}
