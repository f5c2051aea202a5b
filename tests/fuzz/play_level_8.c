/* play_level_8.c -- Makes the entries and fields that need feature level 8. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "ca/apply/rebase.h"
#include "play.h"
#include "wire/wire.h"

/* ---- Envelopes ---- */

/* Replaces the entry with one whose envelope is rebased on the current chain.
 */
static void rebase(struct play *p, struct buf *entry)
{
	static struct ca_entry en;
	struct ca_envelope *env = &en.u.admin;
	enum domain_key key = rarely(p) ? KEY_LEAF : KEY_OPERATOR;
	FREED struct buf input = {0}, sig = {0}, msg = {0};
	const size_t context = sizeof(WIRE_CONTEXT_ADMIN);
	struct wire_memory *mem;

	MUST(wire_entry_decode(buf_span(entry), &en, &mem, &err));
	env->rebase.chain = span_of(p->view->chain, SHA256_LEN);
	if (!ca_rebase_input(&input, env, env->rebase.chain))
		abort();
	domain_sign(p->d, &sig, key, buf_span(&input), way(p));
	env->rebase.by = (struct ca_signature){
	    .spki = buf_span(&p->d->spki[key]), .sig = buf_span(&sig)};
	MUST(wire_envelope_encode(&msg,
	    span_of(
		env->signed_bytes.p + context, env->signed_bytes.len - context),
	    env, &err));
	wire_free(mem);
	buf_clear(entry);
	MUST(wire_signed_entry(
	    entry, CA_ADMIN, p->now_ms, 1, buf_span(&msg), &err));
}

static void order(
    struct play *p, struct buf *out, const struct ca_admin *c, size_t n)
{
	struct domain_envelope env = {.commands = c,
	    .n = n,
	    .time_ms = p->now_ms,
	    .proposer = 1,
	    .expires_ms = p->now_ms + 60000,
	    .operators = 1 + pick(p, 7)};
	bool stale = rarely(p);

	put_u64be(env.nonce, ++p->made);
	if (!stale)
		memcpy(p->decided_on, p->view->chain, SHA256_LEN);
	if (ca_changes_trust(c->kind))
		env.chain = span_of(p->decided_on, SHA256_LEN);
	domain_admin(p->d, out, &env);
	if (stale)
		rebase(p, out);
}

static void make_policy(struct play *p, struct buf *out)
{
	static const char *const names[] = {"east", "", "west", "No Label"};
	struct ca_admin c = {
	    .kind = CA_ADMIN_SET_POLICY, .u.set_policy = domain_policy()};

	c.u.set_policy.offline_window_s = nearly(p, 86400);
	c.u.set_policy.recovery_cluster = span_str(names[pick(p, 4)]);
	c.u.set_policy.admin_signatures = 1 + pick(p, 2);
	order(p, out, &c, 1);
}

/* A change of trust that does not concern another cluster's. */
static void make_cluster(struct play *p, struct buf *out)
{
	struct ca_admin c = {.kind = CA_ADMIN_SET_CLUSTER};

	domain_cluster(p->d, &c.u.set_cluster, pick(p, DOMAIN_NODES));
	order(p, out, &c, 1);
}

static void make_blocks(struct play *p, struct buf *out)
{
	static struct ca_admin list[CA_LONG_BATCH_MAX];
	size_t n = 1 + pick(p, CA_LONG_BATCH_MAX);
	struct span what =
	    span_str(rarely(p) ? "web" : "spiffe://" DOMAIN "/ns/app/sa/web");

	for (size_t i = 0; i < n; i++)
		list[i] = (struct ca_admin){.kind = CA_ADMIN_REVOKE,
		    .u.revoke = {.by = CA_REVOKE_IDENTITY, .what = what}};
	order(p, out, list, n);
}

static void make_lift(struct play *p, struct buf *out)
{
	struct ca_admin c = {.kind = CA_ADMIN_LIFT_BLOCK};
	uint8_t key[CA_BLOCK_KEY_LEN] = {0};
	struct ca_block b;

	if (ca_block_next(p->ca[0], key, &b, &err) != E_OK)
		b = (struct ca_block){
		    .by = CA_REVOKE_POD, .what = span_str("pod-1")};
	c.u.revoke = (struct ca_revoke){
	    .by = b.by, .what = b.what, .block_index = nearly(p, b.index)};
	order(p, out, &c, 1);
}

static void make_acknowledge(struct play *p, struct buf *out)
{
	struct ca_admin c = {.kind = CA_ADMIN_ACKNOWLEDGE};

	c.u.acknowledge =
	    nearly(p, p->view->flagged_n == 0 ? 1 : p->view->flagged[0].index);
	order(p, out, &c, 1);
}

/* ---- Offline CRLs ---- */

/* A byte may change before the first node's issuer signs it. */
static void make_offline_crl(struct play *p, struct buf *out)
{
	const struct ca_crl last =
	    p->view->crls_n == 0 ? (struct ca_crl){0} : p->view->crls[0];
	uint64_t number = nearly(p, last.number + 1);
	uint64_t this_s = nearly(p, last.this_s);
	uint64_t next_s = nearly(p, last.next_s);
	size_t n = pick(p, ISSUED + 1);
	struct ca_revoked rows[ISSUED];
	struct ca_entry en = {.kind = CA_OFFLINE_CRL};
	FREED struct buf tbs = {0}, sig = {0}, der = {0};

	for (size_t i = 0; i < n; i++) {
		rows[i] = (struct ca_revoked){
		    .revoked_s = p->now_ms / 1000, .reason = pick(p, 11)};
		memcpy(
		    rows[i].serial, p->issued[pick(p, ISSUED)], CA_SERIAL_LEN);
	}
	if (pki_crl_tbs(&tbs, buf_span(&p->d->issuer[0]), number, this_s,
		next_s, rows, n, NULL) == E_OK) {
		if (rarely(p)) {
			size_t at = read_u16be(&p->r) % tbs.len;

			tbs.p[at] ^= read_u8(&p->r);
		}
		domain_sign(p->d, &sig, KEY_ISSUER, buf_span(&tbs), way(p));
		if (pki_crl_der(&der, buf_span(&tbs), buf_span(&sig), NULL) ==
		    E_OK)
			en.u.offline_crl = buf_span(&der);
	}
	MUST(wire_entry_encode(out, p->now_ms, 1, &en, &err));
}

void make_level_8(struct play *p, struct buf *out)
{
	static void (*const makers[])(struct play * p, struct buf * out) = {
	    make_policy, make_cluster, make_blocks, make_lift, make_acknowledge,
	    make_offline_crl};

	makers[pick(p, sizeof(makers) / sizeof(makers[0]))](p, out);
}

/* ---- What was reached ---- */

enum { OFFLINE_CRL, REBASE, MORE, RECOVERY, BLOCK_INDEX, ACKNOWLEDGE, NEWS };
static bool reached[NEWS][2];

void level_8_count(const struct ca_entry *en, bool refused)
{
	const struct ca_admin *c;

	reached[OFFLINE_CRL][refused] |= en->kind == CA_OFFLINE_CRL;
	if (en->kind != CA_ADMIN || en->u.admin.commands_n == 0)
		return;
	c = en->u.admin.commands;
	reached[REBASE][refused] |= en->u.admin.rebase.chain.len != 0;
	reached[MORE][refused] |= en->u.admin.commands_n > CA_BATCH_MAX;
	reached[RECOVERY][refused] |= c->kind == CA_ADMIN_SET_POLICY &&
				      c->u.set_policy.recovery_cluster.len != 0;
	reached[BLOCK_INDEX][refused] |=
	    c->kind == CA_ADMIN_LIFT_BLOCK && c->u.revoke.block_index != 0;
	reached[ACKNOWLEDGE][refused] |= c->kind == CA_ADMIN_ACKNOWLEDGE;
}

int level_8_missing(void)
{
	int missing = 0;

	for (int i = 0; i < NEWS; i++) {
		if (reached[i][0] && reached[i][1])
			continue;
		(void)fprintf(stderr, "addition %d of level 8 was never %s\n",
		    i, reached[i][0] ? "refused" : "applied");
		missing++;
	}
	return missing;
}
