#include "scene.h"

#include "ca/apply/shared.h"

#define ISSUERS 128

struct ca_admin c;
struct ca_entry *en;
struct ca_issue *i;
uint64_t corporate_end_s;

static struct {
	struct span key; /* empty: nothing differs */
	struct ca_cert_facts facts;
} says[ISSUERS];

void scene_expect(enum ca_outcome got, enum ca_outcome want, const char *why,
    const char *file, int line)
{
	if (got == want && strstr(w.result.why, why) != NULL)
		return;
	print_error("outcome %d \"%s\", expected %d \"%s\"\n", (int)got,
	    w.result.why, (int)want, why);
	_fail(file, line);
}

/* ---- Made-up CAs ---- */

static bool read_issuer(void *ctx, struct span cert, struct span root,
    struct ca_cert_facts *out, struct err *why)
{
	if (!fake_crypto().issuer(ctx, cert, root, out, why))
		return false;
	for (size_t n = 0; n < ISSUERS; n++) {
		const struct ca_cert_facts *f = &says[n].facts;

		if (!span_eq(says[n].key, out->spki))
			continue;
		if (f->spki.len != 0)
			out->spki = f->spki;
		if (f->not_before_s != 0)
			out->not_before_s = f->not_before_s;
		if (f->not_after_s != 0)
			out->not_after_s = f->not_after_s;
	}
	return true;
}

static bool read_chain(struct span root, struct ca_upstream *u, struct err *why)
{
	(void)root;
	u->not_after_s = corporate_end_s;
	u->cas_below = CA_UPSTREAM_LEVELS_MAX;
	for (size_t n = 0; n < u->certs_n; n++) {
		sha256_of(u->ids[n], u->certs[n]);
		if (span_eq_str(u->certs[n], "broken"))
			return err_set(why, E_INVAL, "it does not link up") ==
			       E_OK;
	}
	return true;
}

/* thisUpdate, whether it revokes, and the CA's name. */
struct span corporate_crl(const char *ca, uint64_t this_s, bool revokes)
{
	uint8_t *p = world_get(&w, 9 + strlen(ca));

	put_u64be(p, this_s);
	p[8] = revokes;
	memcpy(p + 9, ca, strlen(ca) + 1);
	return span_of(p, 9 + strlen(ca));
}

static bool read_crl(struct span crl, struct span ca_cert, struct span below,
    struct ca_crl_facts *out, struct err *why)
{
	(void)below;
	*out = (struct ca_crl_facts){0};
	if (crl.len < 9 || !span_eq(span_of(crl.p + 9, crl.len - 9), ca_cert))
		return err_set(why, E_NOTFOUND, "another CA issued it") == E_OK;
	out->this_s = get_u64be(crl.p);
	out->next_s = out->this_s + 30 * DAY_S;
	out->revoked = crl.p[8];
	return true;
}

static bool read_stored_crl(struct span crl, struct span ca_cert,
    struct span below, struct ca_crl_facts *out)
{
	return read_crl(crl, ca_cert, below, out, NULL);
}

static bool names_issuer(struct span cert, struct span root)
{
	struct ca_cert_facts f;

	return fake_crypto().issuer(NULL, cert, root, &f, NULL);
}

static bool responder_tbs(
    struct buf *out, const struct ca_responder *r, struct span by)
{
	(void)by;
	return buf_add(out, r->spki, sizeof(r->spki));
}

void scene_crypto(void)
{
	struct ca_crypto *crypto = &w.ca->crypto;

	memset(says, 0, sizeof(says));
	corporate_end_s = now_s() + 300 * DAY_S;
	crypto->issuer = read_issuer;
	crypto->upstream = read_chain;
	crypto->upstream_crl = read_crl;
	crypto->upstream_crl_facts = read_stored_crl;
	crypto->names_issuer = names_issuer;
	crypto->responder_tbs = responder_tbs;
}

/* ---- The world ---- */

void scene_start(void)
{
	start_at_level_7();
	scene_crypto();
}

void scene_start_offline(uint64_t nodes, uint32_t level)
{
	world_close(&w);
	world_open(&w);
	w.quick = true;
	en = world_genesis(&w);
	en->format = level;
	en->u.genesis.level =
	    (struct ca_level){level, S(ca_level_release(level))};
	en->u.genesis.policy.offline_window_s = 3 * DAY_S;
	EXPECT(world_apply(&w, en), CA_OK, "");
	scene_crypto();
	for (uint64_t node = 2; node <= nodes; node++)
		add_node(node);
	for (uint64_t node = 1; node <= nodes; node++)
		sign_crl(node);
}

static void complete(struct ca_entry *entry)
{
	entry->format = w.ca->meta.level;
	entry->time_ms = w.now_ms;
	if (entry->kind == CA_ISSUE)
		world_bind(entry);
}

enum ca_outcome scene_apply(struct ca_entry *entry)
{
	complete(entry);
	return world_apply(&w, entry);
}

const struct ca_view *view(void)
{
	const struct ca_view *v;

	MUST(view_current(w.ca, &v, &err));
	return v;
}

uint64_t now_s(void)
{
	return w.now_ms / 1000;
}

void pass_s(uint64_t s)
{
	struct ca_entry *mark = world_entry(&w, CA_MARK);

	w.now_ms += s * 1000;
	mark->u.mark = ++w.made;
	EXPECT(scene_apply(mark), CA_OK, "");
}

/* ---- A damaged disk ---- */

void put_raw(enum ca_table t, struct span key, struct span val)
{
	struct ca_db db = mem_db(&w.mem);

	w.quick = true;
	MUST(db.ops->put(db.ctx, t, key, val, &err));
}

static long reads_left; /* before the one that fails; negative: it has */

static enum code failing_get(
    void *db, enum ca_table t, struct span key, struct span *val, struct err *e)
{
	return reads_left-- == 0 ? err_set(e, E_IO, "the disk fails")
				 : mem_db(db).ops->get(db, t, key, val, e);
}

static enum code failing_seek(void *db, enum ca_table t, struct span from,
    bool after, struct span *key, struct span *val, struct err *e)
{
	return reads_left-- == 0
		   ? err_set(e, E_IO, "the disk fails")
		   : mem_db(db).ops->seek(db, t, from, after, key, val, e);
}

static struct ca *open_copy(struct mem *copy, struct ca_db_ops *ops)
{
	const struct ca_db db = {ops, copy};
	const struct ca_view *v;
	struct ca *ca;

	mem_init(copy);
	*ops = *mem_db(copy).ops;
	for (const struct mem_row *r = w.mem.rows; r < w.mem.rows + w.mem.n;
	     r++)
		MUST(ops->put(copy, r->table, r->key, r->val, &err));
	MUST(ca_open(&ca, db, w.ca->crypto, &err));
	MUST(view_current(ca, &v, &err));
	ops->get = failing_get;
	ops->seek = failing_seek;
	ops->scan = NULL;
	return ca;
}

void with_read_errors(enum code (*call)(struct ca *ca, void *arg), void *arg)
{
	for (long n = 0;; n++) {
		struct ca_db_ops ops;
		struct mem copy;
		struct ca *ca = open_copy(&copy, &ops);
		enum code rc;

		reads_left = n;
		rc = call(ca, arg);
		ca_close(ca);
		mem_free(&copy);
		if (reads_left >= 0) {
			assert_true(n > 0);
			return;
		}
		if (rc != E_IO)
			fail_msg("read %ld failed, and the answer is %s", n + 1,
			    code_name(rc));
	}
}

static enum code apply_next(struct ca *ca, void *entry)
{
	struct ca_result result;

	return ca_apply(ca, w.index + 1, entry, S("next"), &result, &err);
}

void apply_with_read_errors(struct ca_entry *entry)
{
	complete(entry);
	with_read_errors(apply_next, entry);
	EXPECT(scene_apply(entry), CA_OK, "");
}

/* ---- Nodes and issuers ---- */

struct span key_of_kind(uint32_t kind)
{
	static const uint8_t p256[CA_P256_SPKI_LEN] =
	    "\x30\x59\x30\x13\x06\x07\x2a\x86\x48\xce\x3d\x02\x01\x06\x08\x2a"
	    "\x86\x48\xce\x3d\x03\x01\x07\x03\x42\x00\x04";
	static const uint8_t ed25519[44] =
	    "\x30\x2a\x30\x05\x06\x03\x2b\x65\x70\x03\x21";
	static uint8_t rsa[294] =
	    "\x30\x82\x01\x22\x30\x0d\x06\x09\x2a\x86\x48\x86\xf7\x0d\x01\x01"
	    "\x01\x05\x00\x03\x82\x01\x0f\x00\x30\x82\x01\x0a\x02\x82\x01\x01";
	static const uint8_t exponent[] = {2, 3, 1, 0, 1};
	struct span key = span_of(rsa, sizeof(rsa));

	memcpy(rsa + key.len - sizeof(exponent), exponent, sizeof(exponent));
	if (kind == CA_KEY_P256)
		key = span_of(p256, sizeof(p256));
	if (kind == CA_KEY_ED25519)
		key = span_of(ed25519, sizeof(ed25519));
	assert_int_equal(ca_key_kind(key), kind);
	return key;
}

void issuer_says(
    uint64_t n, uint32_t kind, uint64_t not_before_s, uint64_t not_after_s)
{
	says[n].key = fake_key(&w, issuer_name(&w, n));
	says[n].facts = (struct ca_cert_facts){
	    .spki = kind != 0 ? key_of_kind(kind) : SPAN_EMPTY,
	    .not_before_s = not_before_s,
	    .not_after_s = not_after_s};
}

struct ca_admin cmd_issuer_of(uint64_t n, uint64_t node)
{
	struct ca_admin add = cmd_issuer(&w, n);

	add.u.add_issuer.node = node;
	return add;
}

const struct ca_issuer *issuer(uint64_t n)
{
	uint8_t id[CA_KEY_ID_LEN];

	issuer_id(&w, n, id);
	assert_non_null(ca_view_issuer(view(), id));
	return ca_view_issuer(view(), id);
}

struct ca_admin cmd_remove_node(uint64_t id)
{
	struct ca_admin remove = cmd_node(&w, id);

	remove.u.set_node.removed = true;
	return remove;
}

void add_node(uint64_t id)
{
	must(cmd_node(&w, id));
	must(cmd_issuer(&w, id));
	pass_s(200);
}

void add_witness(uint64_t id)
{
	struct ca_admin add = cmd_node(&w, id);

	add.u.set_node.has_issuer = false;
	must(add);
}

void add_voter(uint64_t id)
{
	EXPECT(scene_apply(world_member(&w, id, CA_MEMBER_LEARNER)), CA_OK, "");
	EXPECT(scene_apply(world_member(&w, id, CA_MEMBER_VOTER)), CA_OK, "");
}

void sign_crl(uint64_t n)
{
	w.now_ms += 2000;
	EXPECT(scene_apply(world_freeze(&w, n)), CA_OK, "");
	EXPECT(scene_apply(world_sign_crl(&w, n)), CA_OK, "");
}

/* ---- Enrollment protocols ---- */

struct ca_admin cmd_door(void)
{
	struct ca_admin set = cmd_profile("web", "app/web", "*.example");
	struct ca_profile *p = &set.u.set_profile;

	p->doors = CA_DOOR_VAULT | CA_DOOR_EST;
	p->networks[p->networks_n++] = S("192.0.2.0/24");
	p->clients[p->clients_n++] = (struct ca_client){.name = S("robot"),
	    .via = CA_VIA_KEY,
	    .check = span_of(world_get(&w, SHA256_LEN), SHA256_LEN)};
	return set;
}

struct ca_entry *door_leaf(void)
{
	struct ca_entry *entry = world_issue(&w, WEB);
	struct ca_issue *leaf = &entry->u.issue;

	leaf->profile = CA_PROFILE_DOOR;
	leaf->profile_name = S("web");
	leaf->door = CA_DOOR_VAULT;
	leaf->usages = CA_USAGE_SERVER;
	leaf->via = CA_VIA_KEY;
	leaf->requester = S("robot");
	leaf->uri = leaf->cluster = SPAN_EMPTY;
	leaf->dns[leaf->dns_n++] = S("a.example");
	return entry;
}

struct ca_entry *door_renewal(const struct ca_entry *parent)
{
	struct ca_entry *entry = door_leaf();
	struct ca_issue *leaf = &entry->u.issue, fresh = *leaf;

	*leaf = parent->u.issue;
	leaf->salt = fresh.salt;
	leaf->policy_version = fresh.policy_version;
	leaf->door = CA_DOOR_EST;
	leaf->via = CA_VIA_CERT;
	leaf->has_parent = true;
	memcpy(leaf->parent, parent->u.issue.serial, CA_SERIAL_LEN);
	return entry;
}

struct ca_entry *withdrawal(const struct ca_entry *leaf)
{
	struct ca_entry *entry = world_entry(&w, CA_WITHDRAW);

	entry->u.withdraw = (struct ca_withdraw){.door = leaf->u.issue.door,
	    .profile_name = leaf->u.issue.profile_name,
	    .requester = leaf->u.issue.requester};
	memcpy(entry->u.withdraw.serial, leaf->u.issue.serial, CA_SERIAL_LEN);
	return entry;
}

bool is_revoked(const struct ca_entry *leaf)
{
	struct ca_revoked r;

	return ca_revoked_get(w.ca, leaf->u.issue.issuer, leaf->u.issue.serial,
		   &r, &err) == E_OK;
}

/* ---- The shared issuer ---- */

struct ca_entry *share_of(uint64_t n, uint64_t from, uint64_t to)
{
	struct ca_entry *entry = world_entry(&w, CA_SHARE);
	struct ca_share *s = &entry->u.share;
	uint8_t text[CA_LOG_KEY_LEN + CA_SHARE_TEXT_LEN];

	*s = (struct ca_share){.from = from, .to = to};
	issuer_id(&w, n, s->issuer);
	fake_log_key(from, text);
	ca_share_text(text + CA_LOG_KEY_LEN, s);
	sha256_of(s->sig, span_of(text, sizeof(text)));
	return entry;
}

void add_shared_issuer(uint64_t n)
{
	must(cmd_issuer_of(n, CA_NODE_SHARED));
	EXPECT(scene_apply(share_of(n, 1, 1)), CA_OK, "");
	sign_crl(n);
}

struct ca_entry *long_leaf(uint64_t days)
{
	struct ca_entry *entry = door_leaf();

	issuer_id(&w, SHARED, entry->u.issue.issuer);
	entry->u.issue.not_after_s = now_s() + days * DAY_S;
	return entry;
}

/* ---- Roots ---- */

struct ca_upstream corporate_chain(const char *top, enum ca_anchor anchor)
{
	return (struct ca_upstream){.certs = {S("ours"), S("mid"), S(top)},
	    .certs_n = 3,
	    .anchor = anchor,
	    .crls = {corporate_crl("mid", now_s(), false),
		corporate_crl(top, now_s(), false)}};
}

struct ca_admin cmd_upstream(struct ca_upstream u, const char *root)
{
	struct ca_admin set = {
	    .kind = CA_ADMIN_SET_UPSTREAM, .u.set_upstream.to = u};
	FREED struct buf input = {0};

	assert_true(ca_upstream_input(&input, view(), &u));
	set.u.set_upstream.root_sig = fake_sign(&w, root, buf_span(&input));
	return set;
}

void sign_bundle(struct ca_admin *command, const char *root)
{
	struct ca_bundle *b = &command->u.set_trust_bundle;
	FREED struct buf input = {0};

	assert_true(ca_bundle_input(&input, b));
	b->root_sig = fake_sign(&w, root, buf_span(&input));
}

struct span root_crl_of(const char *root)
{
	uint8_t *p = world_get(&w, 9 + SHA256_LEN);

	p[0] = 'C';
	put_u64be(p + 1, 1);
	memcpy(p + 9, fake_sign(&w, root, span_of(p, 9)).p, SHA256_LEN);
	return span_of(p, 9 + SHA256_LEN);
}

struct ca_admin cmd_announce(void)
{
	struct ca_admin set = cmd_bundle(&w, "td", "next");
	struct ca_bundle *b = &set.u.set_trust_bundle;

	b->of = CA_BUNDLE_NEXT;
	b->crls[b->crls_n++] = root_crl_of("next");
	b->cross = fake_root(&w, "cross");
	sign_bundle(&set, "root");
	return set;
}

struct ca_admin cmd_take_over(void)
{
	struct ca_admin set = {.kind = CA_ADMIN_SET_ROOT};
	FREED struct buf input = {0};

	assert_true(ca_root_input(&input, view(), fake_root(&w, "next")));
	set.u.set_root.crl = root_crl_of("next");
	set.u.set_root.sig = fake_sign(&w, "next", buf_span(&input));
	return set;
}

struct ca_admin cmd_certify_again(uint64_t n, uint64_t node)
{
	struct ca_admin add = cmd_issuer_of(n, node);

	add.u.add_issuer.cert = fake_issuer(&w, "next", issuer_name(&w, n));
	return add;
}
