/* seeds.c -- writes the corpora whose inputs are made, not found: messages of
 * every kind, the rows of a small state, and trust entries that hold.
 * usage: seeds FOLDER (tests/data/fuzz) */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../unit/pki/domain.h"
#include "../unit/wire/sample.h"
#include "ca/internal.h"
#include "ca/state/mem.h"

#define SEED_MAX 1500

static int put(const char *root, const char *target, const char *name,
    unsigned i, const struct buf *b)
{
	char path[512];
	FILE *f;

	snprintf(path, sizeof(path), "%s/%s/%s-%u", root, target, name, i);
	f = fopen(path, "wb");
	if (f == NULL || fwrite(b->p, 1, b->len, f) != b->len) {
		perror(path);
		exit(1);
	}
	return fclose(f);
}

/* ---- Messages ---- */

static enum code entry(struct sample *s, int kind, struct buf *b)
{
	return sample_encoded(s, (enum ca_kind)kind, b, NULL);
}

/* Heads are what is longest in them: one that has none is passed over. */
static enum code mesh(struct sample *s, int kind, struct buf *b)
{
	static struct wire_mesh m;

	sample_mesh(s, (enum wire_mesh_kind)kind, &m);
	if ((kind == WIRE_STATUS && m.u.status.heads_n == 0) ||
	    (kind == WIRE_CHUNK && m.u.chunk.head == NULL))
		return E_OK;
	return wire_mesh_encode(b, &m, NULL);
}

static enum code conf(struct sample *s, int kind, struct buf *b)
{
	struct raft_conf_state c;

	(void)kind;
	sample_conf(s, &c);
	return wire_conf_state_encode(b, &c, NULL);
}

static enum code csr(struct sample *s, int kind, struct buf *b)
{
	struct wire_csr_request r;

	(void)kind;
	sample_csr(s, &r);
	return wire_csr_request_encode(b, &r, NULL);
}

static enum code entry_7(struct sample *s, int kind, struct buf *b)
{
	s->level_7 = true;
	return entry(s, kind, b);
}

static enum code mesh_7(struct sample *s, int kind, struct buf *b)
{
	s->level_7 = true;
	return mesh(s, kind, b);
}

static enum code envelope(struct sample *s, int kind, struct buf *b)
{
	struct ca_envelope env;

	(void)kind;
	sample_envelope(s, &env);
	return sample_signed(b, &env, NULL);
}

static enum code entry_8(struct sample *s, int kind, struct buf *b)
{
	s->level_8 = true;
	return entry_7(s, kind, b);
}

/* Only one that is both long and rebased. */
static enum code envelope_8(struct sample *s, int kind, struct buf *b)
{
	struct ca_envelope env;

	(void)kind;
	s->level_7 = s->level_8 = true;
	sample_envelope(s, &env);
	if (env.commands_n <= CA_BATCH_MAX || env.rebase.chain.len == 0)
		return E_OK;
	return sample_signed(b, &env, NULL);
}

static const struct {
	const char *target, *name;
	enum code (*make)(struct sample *s, int kind, struct buf *b);
	int kind;
} messages[] = {
    {"wire_entry", "genesis", entry, CA_GENESIS},
    {"wire_entry", "issue", entry, CA_ISSUE},
    {"wire_entry", "admin", entry, CA_ADMIN},
    {"wire_entry", "freeze", entry, CA_FREEZE_CRL},
    {"wire_entry", "sign", entry, CA_SIGN_CRL},
    {"wire_entry", "withdraw", entry, CA_WITHDRAW},
    {"wire_entry", "acme", entry, CA_ACME},
    {"wire_entry", "responder", entry, CA_RESPONDER},
    {"wire_entry", "mark", entry, CA_MARK},
    {"wire_entry", "member", entry, CA_SET_MEMBER},
    {"wire_mesh", "raft", mesh, WIRE_RAFT},
    {"wire_mesh", "status", mesh, WIRE_STATUS},
    {"wire_mesh", "hello", mesh, WIRE_HELLO},
    {"wire_mesh", "chunk", mesh, WIRE_CHUNK},
    {"wire_mesh", "ack", mesh, WIRE_ACK},
    {"wire_mesh", "conf", conf, 0},
    {"wire_csr", "request", csr, 0},
    {"envelope", "envelope", envelope, 0},
    {"audit", "genesis", entry, CA_GENESIS},
    {"audit", "issue", entry, CA_ISSUE},
    {"audit", "admin", entry, CA_ADMIN},
    {"audit", "sign", entry, CA_SIGN_CRL},
    {"audit", "withdraw", entry, CA_WITHDRAW},
    {"audit", "acme", entry, CA_ACME},
    {"audit", "responder", entry, CA_RESPONDER},
    {"audit", "member", entry, CA_SET_MEMBER},
    {"wire_entry", "genesis7", entry_7, CA_GENESIS},
    {"wire_entry", "admin7", entry_7, CA_ADMIN},
    {"wire_mesh", "raft7", mesh_7, WIRE_RAFT},
    {"wire_mesh", "status7", mesh_7, WIRE_STATUS},
    {"wire_mesh", "removal", mesh, WIRE_REMOVAL},
    {"wire_entry", "logout7", entry_7, CA_LOGOUT},
    {"audit", "logout7", entry_7, CA_LOGOUT},
    {"wire_entry", "genesis8", entry_8, CA_GENESIS},
    {"wire_entry", "admin8", entry_8, CA_ADMIN},
    {"wire_entry", "crl8", entry_8, CA_OFFLINE_CRL},
    {"audit", "genesis8", entry_8, CA_GENESIS},
    {"audit", "admin8", entry_8, CA_ADMIN},
    {"audit", "crl8", entry_8, CA_OFFLINE_CRL},
    {"wire_entry", "sighting8", entry_8, CA_SIGHTING},
    {"audit", "sighting8", entry_8, CA_SIGHTING},
    {"envelope", "envelope8", envelope_8, 0},
    {"wire_mesh", "stalled", mesh, WIRE_STALLED},
};

/* Three small ones of each. */
static void put_messages(const char *root)
{
	struct sample s;
	FREED struct buf b = {0};

	for (unsigned k = 0; k < sizeof(messages) / sizeof(*messages); k++)
		for (unsigned i = 0; i < 3; i++) {
			uint64_t seed = 100 * k + i;

			do {
				sample_init(&s, seed);
				buf_clear(&b);
				if (messages[k].make(
					&s, messages[k].kind, &b) != E_OK)
					exit(1);
				sample_free(&s);
				seed += 10000;
			} while (b.len > SEED_MAX || b.len < 4);
			put(root, messages[k].target, messages[k].name, i, &b);
		}
}

/* ---- What a domain signed ---- */

static struct domain domain;

static void order(struct buf *out, const struct ca_view *v, uint64_t time_ms,
    const struct ca_admin *list, size_t n)
{
	struct domain_envelope env = {.commands = list,
	    .n = n,
	    .time_ms = time_ms,
	    .proposer = 1,
	    .expires_ms = time_ms + 60000,
	    .operators = 1};

	put_u64be(env.nonce, v->applied);
	if (ca_changes_trust(list->kind))
		env.chain = span_of(v->chain, SHA256_LEN);
	domain_admin(&domain, out, &env);
}

/* The nth trust entry of a domain in which a node joins, votes and goes; false
 * past the last. */
static bool trust_entry(struct buf *out, const struct ca_view *v, unsigned n)
{
	struct ca_admin c[4] = {{.kind = CA_ADMIN_SET_NODE}};
	struct ca_profile *p = &c[3].u.set_profile;

	domain_node(&domain, &c[0].u.set_node, 2);
	switch (n) {
	case 1: domain_genesis(&domain, out, SIGN_WELL); return true;
	case 2:
		c[1].kind = CA_ADMIN_ADD_ISSUER;
		c[1].u.add_issuer.node = 2;
		c[1].u.add_issuer.cert = buf_span(&domain.issuer[1]);
		c[2].kind = CA_ADMIN_SET_CLUSTER;
		domain_cluster(&domain, &c[2].u.set_cluster, 1);
		c[3].kind = CA_ADMIN_SET_PROFILE;
		p->name = p->clusters[p->clusters_n++] = span_str("west");
		p->accounts[p->accounts_n++] = span_str("app/web");
		p->dns[p->dns_n++] = span_str("*.example");
		order(out, v, n, c, 4);
		return true;
	case 3: domain_member(out, 2, CA_MEMBER_LEARNER, n); return true;
	case 4: domain_member(out, 2, CA_MEMBER_VOTER, n); return true;
	case 5:
		c[0].u.set_node.removed = true;
		order(out, v, n, c, 1);
		return true;
	case 6: domain_member(out, 2, CA_MEMBER_NONE, n); return true;
	default: return false;
	}
}

/* As fuzz_signer_feed reads them, which numbers and dates them from 1. */
static void put_feed(const char *root)
{
	const struct ca_view *v = NULL;
	struct ca_replay *replay;
	FREED struct buf feed = {0}, raw = {0};

	MUST(ca_replay_open(&replay, pki_ca_crypto(), &err));
	for (unsigned i = 1; trust_entry(&raw, v, i); i++) {
		struct ca_trust_entry t = {i, i, buf_span(&raw)};

		MUST(ca_replay_take(replay, &t, &err));
		MUST(ca_replay_view(replay, &v, &err));
		buf_add_u16be(&feed, (uint16_t)raw.len);
		buf_add_span(&feed, buf_span(&raw));
		buf_clear(&raw);
	}
	put(root, "signer_feed", "node", 0, &feed);
	ca_replay_close(replay);
}

/* A file with another CRL before the issuer's, and the content of the latter.
 */
static void put_offline_crls(const char *root)
{
	const struct ca_revoked row = {
	    .serial = {0x42}, .revoked_s = DOMAIN_T0 / 1000, .reason = 1};
	FREED struct buf tbs = {0}, sig = {0}, file = {0};

	MUST(pki_crl_tbs(&tbs, buf_span(&domain.issuer[0]), 2, row.revoked_s,
	    row.revoked_s + 86400, &row, 1, &err));
	domain_sign(&domain, &sig, KEY_ISSUER, buf_span(&tbs), SIGN_WELL);
	buf_add_span(&file, buf_span(&domain.root_crl));
	MUST(pki_crl_der(&file, buf_span(&tbs), buf_span(&sig), &err));
	put(root, "offline_crls", "file", 0, &file);
	put(root, "offline_crls", "content", 0, &tbs);
}

/* ---- A small state ---- */

static void apply(struct ca *ca, struct buf *raw)
{
	static struct ca_entry en;
	struct wire_memory *mem;
	struct ca_result r;

	MUST(wire_entry_decode(buf_span(raw), &en, &mem, &err));
	MUST(ca_apply(ca, ca_applied(ca) + 1, &en, buf_span(raw), &r, &err));
	if (r.outcome != CA_OK)
		MUST(err_set(&err, r.code, "%s", r.why));
	wire_free(mem);
	buf_clear(raw);
}

/* A certificate that is revoked by its identity. */
static void revoked(struct ca *ca, struct buf *raw)
{
	static struct ca_issue i;
	struct ca_admin c = {.kind = CA_ADMIN_REVOKE};
	struct ca_view *v;
	FREED struct buf sig = {0};

	domain_issue(&domain, &i, 0, DOMAIN_T0, 1);
	domain_leaf(&domain, &i, 0, SIGN_WELL, &sig);
	MUST(wire_issue_encode(raw, DOMAIN_T0, 1, &i, &err));
	apply(ca, raw);
	c.u.revoke = (struct ca_revoke){
	    .by = CA_REVOKE_IDENTITY, .what = i.uri, .reason = 1};
	MUST(ca_view_load(ca, &v, &err));
	order(raw, v, DOMAIN_T0, &c, 1);
	apply(ca, raw);
	ca_view_unref(v);
}

static void frozen(struct ca *ca, struct buf *raw)
{
	struct ca_freeze_crl f;
	uint64_t now_ms = DOMAIN_T0;

	domain_freeze(&domain, &f, 0, NULL, &now_ms);
	MUST(wire_freeze_encode(raw, now_ms, 1, &f, &err));
	apply(ca, raw);
}

/* A revocation goes on, as if there had been ten thousand. */
static void revoking(struct mem *mem)
{
	uint8_t key[REVOKING_KEY_LEN] = {0}, val[REVOKING_VAL_LEN] = {0};
	struct ca_db db = mem_db(mem);

	sha256_of(key + 2, span_str("spiffe://" DOMAIN "/ns/app/sa/web"));
	MUST(db.ops->put(db.ctx, CA_T_REVOKING, span_of(key, sizeof(key)),
	    span_of(val, sizeof(val)), &err));
}

/* A month later: leaves are left of what nobody signed. */
static void pruned(struct ca *ca, struct buf *raw)
{
	struct ca_admin c = {.kind = CA_ADMIN_SET_POLICY};
	uint64_t now_ms = DOMAIN_T0;
	struct ca_view *v;

	MUST(ca_view_load(ca, &v, &err));
	c.u.set_policy = v->policy;
	c.u.set_policy.retention_s = CA_RETENTION_MIN_S;
	order(raw, v, now_ms, &c, 1);
	apply(ca, raw);
	ca_view_unref(v);
	for (int i = 0; i < 180; i++) {
		if (i == 80)
			now_ms += 31 * 86400000ULL;
		MUST(wire_mark_encode(raw, now_ms, 1, 1, &err));
		apply(ca, raw);
	}
}

/* Who is trusted follows from records; the rest is as a peer says. */
static bool vouched_for(enum ca_table t)
{
	return t < CA_T_TOKEN || t == CA_T_RECORD;
}

/* As fuzz_restore reads them: all, or those that come after a real state. */
static void put_rows(
    const char *root, unsigned number, const struct mem *mem, bool after)
{
	FREED struct buf out = {0};

	buf_add_u8(&out, after);
	for (size_t i = 0; i < mem->n; i++) {
		const struct mem_row *r = &mem->rows[i];

		if (table_class(r->table) == CA_TABLE_DERIVED ||
		    span_eq_str(r->key, META_DIGEST) ||
		    (after && vouched_for(r->table)))
			continue;
		buf_add_u8(&out, (uint8_t)r->table);
		buf_add_u8(&out, (uint8_t)r->key.len);
		buf_add_u16be(&out, (uint16_t)r->val.len);
		buf_add_span(&out, r->key);
		buf_add_span(&out, r->val);
	}
	put(root, "restore", "state", number, &out);
}

static void put_state(const char *root)
{
	struct mem mem;
	struct ca *ca;
	FREED struct buf raw = {0};

	mem_init(&mem);
	MUST(ca_open(&ca, mem_db(&mem), pki_ca_crypto(), &err));
	domain_genesis(&domain, &raw, SIGN_WELL);
	apply(ca, &raw);
	revoked(ca, &raw);
	frozen(ca, &raw);
	revoking(&mem);
	put_rows(root, 0, &mem, false);
	put_rows(root, 1, &mem, true);
	pruned(ca, &raw);
	put_rows(root, 2, &mem, false);
	ca_close(ca);
	mem_free(&mem);
}

int main(int argc, char **argv)
{
	if (argc != 2)
		return 2;
	put_messages(argv[1]);
	MUST(pki_start(&err));
	domain_make(&domain);
	put_feed(argv[1]);
	put_offline_crls(argv[1]);
	put_state(argv[1]);
	domain_free(&domain);
	return 0;
}
