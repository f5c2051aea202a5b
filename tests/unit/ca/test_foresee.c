/* A preview applies commands that the root has not signed yet, and must reach
 * the trust that the signed ones lead to. */
#include "scene.h"

static struct ca_replay *replay;

void before_each(void)
{
	world_started(&w);
	scene_start();
	add_node(2);
	ORDER(cmd_announce());
}

static const struct ca_view *foreseen(const struct ca_admin *commands, size_t n)
{
	struct ca_trust_entry t = {0};
	const struct ca_view *v;

	MUST(ca_replay_open(&replay, w.ca->crypto, &err));
	while (ca_trust_next(w.ca, t.index, &t, &err) == E_OK)
		MUST(ca_replay_take(replay, &t, &err));
	MUST(ca_replay_foresee(replay, commands, n, &err));
	MUST(ca_replay_view(replay, &v, &err));
	return v;
}

static const struct ca_bundle *other_root(const struct ca_view *v)
{
	return ca_view_bundle(v, v->trust_domain);
}

TEST(a_takeover_is_foreseen_before_it_is_due_and_signed)
{
	const struct ca_view *v =
	    foreseen(&(struct ca_admin){.kind = CA_ADMIN_SET_ROOT}, 1);

	assert_false(span_eq(v->root_cert, view()->root_cert));
	COMMAND(cmd_take_over(), c.force = true, CA_OK, "");
	assert_true(span_eq(v->root_cert, view()->root_cert));
	assert_int_equal(other_root(v)->of, CA_BUNDLE_LAST);
	assert_true(
	    span_eq(other_root(v)->certs[0], other_root(view())->certs[0]));
	ca_replay_close(replay);
}

TEST(a_step_of_a_rotation_does_not_hide_the_commands_beside_it)
{
	const struct ca_admin both[] = {
	    {.kind = CA_ADMIN_SET_TRUST_BUNDLE,
		.u.set_trust_bundle.trust_domain = span_str("td")},
	    cmd_revoke_issuer(&w, 2, SPAN_EMPTY)};
	const struct ca_view *v;

	COMMAND(cmd_take_over(), c.force = true, CA_OK, "");
	v = foreseen(both, 2);
	assert_int_equal(other_root(v)->certs_n, 0);
	assert_int_equal(
	    ca_view_issuer(v, issuer(2)->key_id)->state, CA_ISSUER_REVOKED);
	ca_replay_close(replay);
}
