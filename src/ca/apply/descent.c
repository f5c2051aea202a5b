#include "ca/apply/descent.h"

#include <string.h>

#include "ca/apply/standing.h"

static const uint8_t every[CA_KEY_ID_LEN];

struct span descent_span(const struct descent *d)
{
	return span_of(d->issuers, d->n * CA_KEY_ID_LEN);
}

bool descent_has(struct span descent, const uint8_t key_id[CA_KEY_ID_LEN])
{
	for (size_t at = 0; at + CA_KEY_ID_LEN <= descent.len;
	     at += CA_KEY_ID_LEN)
		if (memcmp(descent.p + at, key_id, CA_KEY_ID_LEN) == 0 ||
		    memcmp(descent.p + at, every, CA_KEY_ID_LEN) == 0)
			return true;
	return false;
}

void descent_add(struct descent *d, const uint8_t *key_id)
{
	if (key_id != NULL && descent_has(descent_span(d), key_id))
		return;
	if (key_id == NULL || d->n == DESCENT_MAX) {
		key_id = every;
		d->n = 0;
	}
	memcpy(d->issuers[d->n++], key_id, CA_KEY_ID_LEN);
}

bool descent_is_selected(struct span descent, const struct ca_select *s)
{
	for (size_t i = 0; i < s->issuers_n; i++)
		if (descent_has(descent, s->issuers[i]))
			return true;
	return false;
}

bool descent_is_ended(struct span descent, const uint8_t own[CA_KEY_ID_LEN],
    const struct ca_view *v, const struct suspensions *all)
{
	const struct ca_issuer *signer = ca_view_issuer(v, own);

	if (descent.len == 0 || signer == NULL ||
	    signer->state == CA_ISSUER_REVOKED)
		return false;
	for (size_t i = 0; i < v->issuers_n; i++) {
		const struct ca_issuer *is = &v->issuers[i];

		if (descent_has(descent, is->key_id) &&
		    (is->state == CA_ISSUER_REVOKED ||
			(is->node != signer->node &&
			    ca_is_suspended(ca_who_among(v, all, is->node)))))
			return true;
	}
	return false;
}

bool descent_ends_at(const struct ca_view *v, const struct ca_admin *c,
    const struct ca_issuer *is)
{
	if (c->kind == CA_ADMIN_REVOKE_ISSUER)
		return memcmp(c->u.revoke_issuer.issuer, is->key_id,
			   CA_KEY_ID_LEN) == 0;
	for (size_t i = 0; c->kind == CA_ADMIN_SUSPEND && i < c->u.suspend.n;
	     i++)
		if (ca_who(v, c->u.suspend.nodes[i]).now == is->node)
			return true;
	return false;
}

bool descent_ends_by(
    struct span descent, const struct ca_view *v, const struct ca_admin *c)
{
	for (size_t i = 0; i < v->issuers_n; i++)
		if (descent_has(descent, v->issuers[i].key_id) &&
		    descent_ends_at(v, c, &v->issuers[i]))
			return true;
	return false;
}

bool descent_select(struct ca_select *out, const struct ca_view *v,
    const struct ca_admin *commands, size_t n)
{
	*out = (struct ca_select){0};
	for (size_t i = 0; i < v->issuers_n; i++) {
		size_t k = 0;

		while (
		    k < n && !descent_ends_at(v, &commands[k], &v->issuers[i]))
			k++;
		if (k == n)
			continue;
		if (out->issuers_n == CA_LIST_MAX) {
			out->issuers_n = 0;
			return true;
		}
		memcpy(out->issuers[out->issuers_n++], v->issuers[i].key_id,
		    CA_KEY_ID_LEN);
	}
	return out->issuers_n > 0;
}
