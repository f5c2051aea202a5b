/* effect.c -- Whether a supposed command changes the trust configuration. */
#include "ca/internal.h"

/* Each command gives the policy a new version, and a bundle a new sequence
 * number.  This appends what such a command is about, without those. */
static bool add_content(
    struct buf *out, const struct ca_view *v, const struct ca_admin *c)
{
	if (c->kind == CA_ADMIN_SET_POLICY) {
		struct ca_policy p = v->policy;

		p.version = 0;
		row_write(out, row_policy, &p);
		return true;
	}
	if (c->kind == CA_ADMIN_SET_TRUST_BUNDLE) {
		const struct ca_bundle *had =
		    ca_view_bundle(v, c->u.set_trust_bundle.trust_domain);
		struct ca_bundle b = had != NULL ? *had : (struct ca_bundle){0};

		/* Setting the same endpoint again resets what was fetched. */
		if (!ca_bundle_is_polled(&b))
			b.sequence = 0;
		out->failed |= !ca_bundle_input(out, &b);
		return true;
	}
	return false;
}

static enum code add_state(struct buf *out, struct ca_replay *r,
    const struct ca_admin *c, struct err *e)
{
	uint8_t sum[SHA256_LEN];
	const struct ca_view *v;
	enum code rc = ca_replay_view(r, &v, e);

	if (rc != E_OK)
		return rc;
	if (!add_content(out, v, c)) {
		digest_name(&ca_replay_state(r)->digest, sum);
		buf_add(out, sum, sizeof(sum));
	}
	return buf_check(out, e);
}

enum code ca_replay_effect(
    struct ca_replay *r, const struct ca_admin *c, bool *changes, struct err *e)
{
	struct buf before = {0}, after = {0};
	enum code rc = add_state(&before, r, c, e);

	if (rc == E_OK)
		rc = ca_replay_suppose(r, c, e);
	if (rc == E_OK)
		rc = add_state(&after, r, c, e);
	*changes = !span_eq(buf_span(&before), buf_span(&after));
	buf_free(&before);
	buf_free(&after);
	return rc;
}
