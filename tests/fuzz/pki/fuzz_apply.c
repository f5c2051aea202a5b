/* Entries with the real cryptography: whatever is in them, there is an outcome,
 * and it is the same on two replicas, one of which starts again and again.
 *
 * The input is no entries but how to make some: what they order, and how that
 * goes wrong.  So each is signed, and what lies behind the signatures is
 * reached.  Zeroes mean well: the shortest inputs are entries that take effect.
 * A replay of the corpus fails unless each kind was applied, and refused. */
#define OPENSSL_SUPPRESS_DEPRECATED /* RAND_set_rand_method */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <openssl/rand.h>

#include "ca/internal.h"
#include "../fuzz.h"
#include "../play.h"

#define ENTRIES_MAX 60

static struct domain domain;
/* After Genesis; with doors; just before 1024 leaves; and with more renewals of
 * one certificate than an entry revokes.  LEVEL_8: after a Genesis at that
 * level, with three administrators.  LEVEL_9: with an offline window that the
 * first node may use. */
enum { GENESIS, DOORS, LEAVES, RENEWALS, LEVEL_8, LEVEL_9, BEGINNINGS };
static struct mem begun[BEGINNINGS];
static uint8_t origin[CA_SERIAL_LEN]; /* of that certificate */

/* ---- Signatures ---- */

/* Signing draws the same for an input whenever it runs: what it reaches once it
 * reaches again, and what ends it ends it again. */
static uint64_t drawn;

static int draw(unsigned char *out, int n)
{
	for (int i = 0; i < n; i++) {
		drawn = drawn * 6364136223846793005 + 1442695040888963407;
		out[i] = (unsigned char)(drawn >> 56);
	}
	return 1;
}

static const RAND_METHOD draws = {.bytes = draw};

/* ---- Certificates ---- */

/* A node's API certificate. */
static void for_node(struct play *p, struct ca_issue *i)
{
	i->profile = CA_PROFILE_NODE;
	i->via = CA_VIA_NODE;
	i->uri = SPAN_EMPTY;
	i->spki = buf_span(&p->d->spki[KEY_API + pick(p, DOMAIN_NODES)]);
	i->dns[i->dns_n++] = span_str(pick(p, 4) < 3 ? "node.example" : "x");
	i->ip[i->ip_n++] = span_of("\x0a\0\0\1", 4);
}

/* Level 7: a machine, perhaps an agent, which may be the pod itself, and
 * perhaps issued offline. */
static void holders(struct play *p, struct ca_issue *i)
{
	i->machine = span_str(pick(p, 2) == 1 ? "m1" : "m2");
	i->agent_uid = pod(p);
	if (i->agent_uid.len != 0)
		i->via = CA_VIA_POD;
	if (pick(p, 2) == 1)
		i->offline_ms = nearly(p, p->now_ms - pick(p, 7200000));
}

static void make_issue(struct play *p, struct buf *out)
{
	static struct ca_issue i;
	unsigned node = pick(p, DOMAIN_NODES);
	FREED struct buf sig = {0};

	domain_issue(p->d, &i, node, p->now_ms, ++p->made);
	i.uri = identity(p);
	i.not_before_s = nearly(p, i.not_before_s);
	i.not_after_s = nearly(p, i.not_after_s);
	if (pick(p, 4) == 3)
		i.cluster = span_str("west");
	i.pod_uid = pod(p);
	i.policy_version = nearly(p, p->view->policy.version);
	if (rarely(p))
		for_node(p, &i);
	if (pick(p, 4) == 1) {
		i.via = CA_VIA_CERT;
		i.has_parent = true;
		memcpy(i.parent, p->issued[pick(p, ISSUED)], CA_SERIAL_LEN);
	}
	if (p->view->level >= CA_LEVEL_1_1 && pick(p, 2) == 1)
		holders(p, &i);
	if (rarely(p)) {
		i.profile = (enum ca_leaf_profile)(1 + pick(p, 3));
		if (pick(p, 2) == 1)
			i.dns[i.dns_n++] = span_str(host(p));
		i.via = (enum ca_via)(1 + pick(p, 3));
	}
	domain_leaf(p->d, &i, node, way(p), &sig);
	memcpy(p->issued[p->made % ISSUED], i.serial, CA_SERIAL_LEN);
	MUST(wire_issue_encode(out, p->now_ms, nearly(p, node + 1), &i, &err));
}

/* ---- What nodes propose ---- */

static void make_freeze(struct play *p, struct buf *out)
{
	struct ca_freeze_crl f;
	unsigned node = pick(p, DOMAIN_NODES);
	uint8_t id[CA_KEY_ID_LEN];

	key_id(p, node, id);
	domain_freeze(p->d, &f, node, ca_view_crl(p->view, id), &p->now_ms);
	f.number = nearly(p, f.number);
	f.this_s = nearly(p, f.this_s);
	f.next_s = nearly(p, f.next_s);
	MUST(wire_freeze_encode(out, p->now_ms, 1, &f, &err));
}

static void make_sign_crl(struct play *p, struct buf *out)
{
	struct ca_sign_crl s = {0};
	unsigned node = pick(p, DOMAIN_NODES);
	const struct ca_crl *c;
	FREED struct buf sig = {0};
	struct span tbs = SPAN_EMPTY;

	key_id(p, node, s.issuer);
	c = ca_view_crl(p->view, s.issuer);
	s.number = nearly(p, c == NULL ? 0 : c->frozen_number);
	if (ca_crl_tbs(p->ca[0], s.issuer, s.number, &tbs, &err) != E_OK)
		tbs = span_str("no such CRL");
	sha256_of(s.tbs_sha256, tbs);
	domain_sign(p->d, &sig, KEY_ISSUER + node, tbs, way(p));
	s.signature = buf_span(&sig);
	MUST(wire_sign_crl_encode(out, p->now_ms, node + 1, &s, &err));
}

static void make_mark(struct play *p, struct buf *out)
{
	MUST(wire_mark_encode(out, p->now_ms, 1, nearly(p, 1), &err));
}

/* A node's next step, or any. */
static void make_member(struct play *p, struct buf *out)
{
	const struct ca_node *n =
	    &p->view->nodes[pick(p, (unsigned)p->view->nodes_n)];
	uint64_t node = nearly(p, n->id);
	enum ca_member to = n->member;

	if (n->removed)
		to = CA_MEMBER_NONE;
	else if (n->member != CA_MEMBER_VOTER)
		to++;
	if (rarely(p))
		to = (enum ca_member)pick(p, 3);
	domain_member(out, node, to, ca_time_ms(p->ca[0]));
}

static void make_genesis(struct play *p, struct buf *out)
{
	domain_genesis(p->d, out, way(p));
}

/* Any bytes. */
static void make_bytes(struct play *p, struct buf *out)
{
	buf_add_span(out, read_span(&p->r, pick(p, (unsigned)p->r.left + 1)));
}

/* The entry before, again or with a byte changed: what nobody signed. */
static void make_again(struct play *p, struct buf *out)
{
	uint16_t at = read_u16be(&p->r);
	uint8_t bits = read_u8(&p->r);

	buf_add_span(out, buf_span(&p->last));
	if (out->len > 0)
		out->p[at % out->len] ^= bits;
}

/* Time passes: a minute, an hour, a day, or to anywhere. */
static void make_later(struct play *p, struct buf *out)
{
	static const uint64_t steps[] = {60000, 3600000, 86400000, 604800000};

	p->now_ms += steps[pick(p, 4)];
	if (rarely(p))
		p->now_ms = read_u64be(&p->r);
	make_issue(p, out);
}

static void (*const makers[])(struct play *p, struct buf *out) = {make_issue,
    make_admin, make_admin, make_freeze, make_sign_crl, make_mark, make_member,
    make_genesis, make_bytes, make_again, make_later};

/* ---- Applying ---- */

static struct ca *opened(struct mem *m)
{
	struct ca *ca;

	MUST(ca_open(&ca, mem_db(m), pki_ca_crypto(), &err));
	return ca;
}

static void copy(struct mem *to, const struct mem *from)
{
	struct ca_db db = mem_db(to);

	for (size_t i = 0; i < from->n; i++)
		MUST(db.ops->put(db.ctx, from->rows[i].table, from->rows[i].key,
		    from->rows[i].val, &err));
}

/* Both replicas, each of which decodes for itself. */
static void apply(struct play *p, struct span raw)
{
	static struct ca_entry en;
	struct ca_result result[2];
	struct ca_head head[2];

	for (int i = 0; i < 2; i++) {
		struct ca *ca = p->ca[i];
		struct wire_memory *mem = NULL;
		bool decoded = wire_entry_decode(raw, &en, &mem, &err) == E_OK;

		MUST(ca_apply(ca, ca_applied(ca) + 1, decoded ? &en : NULL, raw,
		    &result[i], &err));
		MUST(ca_head(ca, &head[i], &err));
		if (decoded && i == 0)
			reached_count(&en, &result[i]);
		wire_free(mem);
	}
	if (result[0].outcome != result[1].outcome ||
	    strcmp(result[0].why, result[1].why) != 0 ||
	    memcmp(&head[0], &head[1], sizeof(head[0])) != 0)
		abort();
}

static void step(struct play *p, int beginning)
{
	struct buf entry = {0};

	MUST(ca_view_load(p->ca[0], &p->view, &err));
	if (beginning == DOORS && !rarely(p))
		make_at_door(p, &entry);
	else if (beginning == LEVEL_8 && !rarely(p))
		make_level_8(p, &entry);
	else if (beginning == LEVEL_9 && !rarely(p))
		make_level_9(p, &entry);
	else if (p->view->links_n > 0 && p->r.left > 0 && p->r.p[0] >= 200)
		make_upstream_crl(p, &entry);
	else
		makers[pick(p, sizeof(makers) / sizeof(makers[0]))](p, &entry);
	apply(p, buf_span(&entry));
	ca_view_unref(p->view);
	buf_free(&p->last);
	p->last = entry;
	if (pick(p, 8) == 1) {
		ca_close(p->ca[1]);
		p->ca[1] = opened(&p->mem[1]);
	}
}

/* The origin, or a renewal of it. */
static void issue(struct play *p, bool renewal)
{
	static struct ca_issue i;
	FREED struct buf sig = {0}, out = {0};

	domain_issue(p->d, &i, 0, DOMAIN_T0, UINT64_MAX - renewal);
	i.has_parent = renewal;
	i.via = renewal ? CA_VIA_CERT : CA_VIA_TOKEN;
	memcpy(i.parent, origin, sizeof(i.parent));
	domain_leaf(p->d, &i, 0, SIGN_WELL, &sig);
	if (!renewal)
		memcpy(origin, i.serial, sizeof(origin));
	MUST(wire_issue_encode(&out, DOMAIN_T0, 1, &i, &err));
	apply(p, buf_span(&out));
}

/* More records like the last: of the rest of the state, only the index that a
 * revocation walks knows them. */
static void more_like_it(struct ca *ca, struct mem *m)
{
	struct ca_db db = mem_db(m);
	struct record_row like;
	struct ca_result r;
	FREED struct buf val = {0};
	uint64_t last = ca_applied(ca);
	uint8_t key[INDEX_KEY_LEN], hash[SHA256_LEN], *serial;

	MUST(record_row_get(ca, last, &like, &err));
	row_write(&val, row_record, &like);
	sha256_of(hash, like.identity);
	serial = memmem(val.p, val.len, like.serial.p, CA_SERIAL_LEN);
	for (uint64_t i = 1; i <= CA_PORTION; i++) {
		put_u64be(serial, i);
		MUST(db.ops->put(db.ctx, CA_T_RECORD, number_key(key, last + i),
		    buf_span(&val), &err));
	}
	for (uint64_t i = 1; i <= CA_PORTION; i++)
		MUST(db.ops->put(db.ctx, CA_T_IDENTITY,
		    index_key(key, hash, last + i), SPAN_EMPTY, &err));
	MUST(ca_apply(ca, last + CA_PORTION + 1, NULL, SPAN_EMPTY, &r, &err));
}

static void genesis_8(struct play *p, struct buf *out)
{
	struct domain d = *p->d;

	d.level.level = CA_LEVEL_1_2;
	d.founders = DOMAIN_OPERATORS - 1;
	domain_genesis(&d, out, SIGN_WELL);
}

static void genesis_9(struct play *p, struct buf *out)
{
	struct domain d = *p->d;

	d.level.level = CA_LEVEL_1_3;
	domain_genesis(&d, out, SIGN_WELL);
}

static void open_window(struct play *p, struct buf *out)
{
	struct ca_admin c = {
	    .kind = CA_ADMIN_SET_POLICY, .u.set_policy = domain_policy()};

	c.u.set_policy.offline_window_s = 86400;
	domain_admin(p->d, out,
	    &(struct domain_envelope){.commands = &c,
		.n = 1,
		.time_ms = p->now_ms,
		.proposer = 1,
		.expires_ms = p->now_ms + 60000,
		.chain = span_of(p->view->chain, SHA256_LEN),
		.operators = 1});
}

/* The beginning `to` is one entry after `from`, which may be the same. */
static void begin_with(int to, const struct mem *from,
    void (*make)(struct play *p, struct buf *out))
{
	struct play p = {.d = &domain, .now_ms = DOMAIN_T0};
	FREED struct buf entry = {0};

	for (int i = 0; i < 2; i++) {
		copy(&p.mem[i], from);
		p.ca[i] = opened(&p.mem[i]);
	}
	if (ca_applied(p.ca[0]) > 0)
		MUST(ca_view_load(p.ca[0], &p.view, &err));
	make(&p, &entry);
	apply(&p, buf_span(&entry));
	ca_view_unref(p.view);
	mem_free(&begun[to]);
	copy(&begun[to], &p.mem[0]);
	for (int i = 0; i < 2; i++) {
		ca_close(p.ca[i]);
		mem_free(&p.mem[i]);
	}
}

/* Domain and beginnings are the same for all inputs. */
static void begin(void)
{
	struct play p = {.d = &domain};
	FREED struct buf genesis = {0};

	if (domain.root.len != 0)
		return;
	MUST(pki_start(&err));
	RAND_set_rand_method(&draws);
	atexit(reached_print);
	domain_make(&domain);
	domain_genesis(&domain, &genesis, SIGN_WELL);
	for (int i = 0; i < 2; i++) {
		mem_init(&p.mem[i]);
		p.ca[i] = opened(&p.mem[i]);
	}
	apply(&p, buf_span(&genesis));
	copy(&begun[GENESIS], &p.mem[0]);
	begin_with(DOORS, &begun[GENESIS], doors_open);
	begin_with(LEVEL_8, &(struct mem){0}, genesis_8);
	begin_with(LEVEL_9, &(struct mem){0}, genesis_9);
	begin_with(LEVEL_9, &begun[LEVEL_9], open_window);
	begin_with(LEVEL_9, &begun[LEVEL_9], make_freeze);
	begin_with(LEVEL_9, &begun[LEVEL_9], make_sign_crl);
	while (ca_applied(p.ca[0]) < CA_HEAD_EVERY - 1)
		apply(&p, span_str("no entry"));
	copy(&begun[LEAVES], &p.mem[0]);
	issue(&p, false);
	issue(&p, true);
	more_like_it(p.ca[0], &p.mem[0]);
	copy(&begun[RENEWALS], &p.mem[0]);
	for (int i = 0; i < 2; i++) {
		ca_close(p.ca[i]);
		mem_free(&p.mem[i]);
	}
}

static void end(struct play *p, int beginning)
{
	struct buf why = {0};

	if (!mem_same(&p->mem[0], &p->mem[1], &why)) {
		fprintf(stderr, "%.*s\n", (int)why.len, (const char *)why.p);
		abort();
	}
	if (beginning != RENEWALS)
		MUST(ca_check(mem_db(&p->mem[0]), pki_ca_crypto(), &err));
	buf_free(&why);
	for (int i = 0; i < 2; i++) {
		ca_close(p->ca[i]);
		mem_free(&p->mem[i]);
	}
	buf_free(&p->last);
	for (size_t i = 0; i < CA_BATCH_MAX; i++)
		buf_free(&p->crls[i]);
}

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	(void)argc;
	(void)argv;
	begin();
	return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct play p = {.d = &domain, .now_ms = DOMAIN_T0};
	int how;

	begin();
	drawn = 0;
	reader_init(&p.r, span_of(data, size));
	how = read_u8(&p.r); /* renewals take long */
	how = how >= 20 && how < 64  ? LEVEL_9
	      : how >= 65 && how < 150 ? LEVEL_8
	      : how < 150            ? GENESIS
	      : how < 200            ? DOORS
	      : how < 255            ? LEAVES
				     : RENEWALS;
	for (int i = 0; i < ISSUED; i++)
		memcpy(p.issued[i], origin, sizeof(origin));
	for (int i = 0; i < 2; i++) {
		mem_init(&p.mem[i]);
		copy(&p.mem[i], &begun[how]);
		p.ca[i] = opened(&p.mem[i]);
	}
	for (int i = 0; i < ENTRIES_MAX && p.r.left > 0; i++)
		step(&p, how);
	end(&p, how);
	return 0;
}
