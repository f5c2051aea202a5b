#include "ca/internal.h"
#include "world.h"

struct world_block {
	struct world_block *next;
	_Alignas(16) uint8_t data[];
};

void *world_get(struct world *w, size_t n)
{
	struct world_block *b = calloc(1, sizeof(*b) + n + 1);

	if (b == NULL)
		abort();
	b->next = w->blocks;
	w->blocks = b;
	return b->data;
}

struct span world_text(struct world *w, const char *fmt, ...)
{
	char text[800];
	uint8_t *p;
	va_list ap;
	int n;

	va_start(ap, fmt);
	n = vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	assert_true(n >= 0 && (size_t)n < sizeof(text));
	p = world_get(w, (size_t)n);
	memcpy(p, text, (size_t)n);
	return span_of(p, (size_t)n);
}

static struct span world_copy(struct world *w, struct span in)
{
	return span_of(memcpy(world_get(w, in.len), in.p, in.len), in.len);
}

/* ---- Worlds ---- */

void world_open(struct world *w)
{
	*w = (struct world){.now_ms = T0};
	mem_init(&w->mem);
	MUST(ca_open(&w->ca, mem_db(&w->mem), fake_crypto(), &err));
}

void world_started(struct world *w)
{
	world_open(w);
	assert_int_equal(world_apply(w, world_genesis(w)), CA_OK);
}

void world_reopen(struct world *w)
{
	ca_close(w->ca);
	MUST(ca_open(&w->ca, mem_db(&w->mem), fake_crypto(), &err));
}

enum code world_restore(struct world *to, const struct mem *from, struct err *e)
{
	struct ca_db db;

	world_open(to);
	db = mem_db(&to->mem);
	for (size_t i = 0; i < from->n; i++) {
		const struct mem_row *r = &from->rows[i];
		enum code rc;

		if (table_class(r->table) == CA_TABLE_DERIVED)
			continue;
		rc = db.ops->put(db.ctx, r->table, r->key, r->val, e);
		if (rc == E_OK && table_class(r->table) == CA_TABLE_LOG)
			rc =
			    ca_restore_row(to->ca, r->table, r->key, r->val, e);
		if (rc != E_OK)
			return rc;
	}
	return ca_restore_check(to->ca, e);
}

void world_close(struct world *w)
{
	struct world_block *next;

	fake_forget(w);
	ca_close(w->ca);
	mem_free(&w->mem);
	for (struct world_block *b = w->blocks; b != NULL; b = next) {
		next = b->next;
		free(b);
	}
}

struct ca_view *world_view(struct world *w)
{
	struct ca_view *v;

	MUST(ca_view_load(w->ca, &v, &err));
	return v;
}

/* ---- Entries ---- */

struct ca_entry *world_entry(struct world *w, enum ca_kind kind)
{
	struct ca_entry *en = world_get(w, sizeof(*en));

	en->format = CA_FORMAT_VERSION;
	en->time_ms = w->now_ms;
	en->proposer = 1;
	en->kind = kind;
	return en;
}

void fill_node(struct world *w, struct ca_node *n, uint64_t id)
{
	memset(n, 0, sizeof(*n));
	n->id = id;
	n->cluster =
	    id == 1 ? span_str("east") : world_text(w, "cluster%d", (int)id);
	memset(n->mesh_key, (int)(id % 255 + 1), sizeof(n->mesh_key));
	fake_log_key(id, n->log_key);
	n->mesh_address = world_text(w, "10.0.0.%d:7700", (int)id);
	n->api_addresses[0] = world_text(w, "10.0.0.%d", (int)id);
	n->api_addresses[1] = world_text(w, "node%d.example", (int)id);
	n->api_addresses[2] = span_str("2001:db8::1");
	n->api_addresses_n = 3;
	n->api_port = 8444;
	n->api_spki =
	    fake_key(w, (const char *)world_text(w, "api%d", (int)id).p);
	n->has_issuer = true;
}

void fill_cluster(struct world *w, struct ca_cluster *c, const char *name)
{
	memset(c, 0, sizeof(*c));
	c->name = world_text(w, "%s", name);
	c->keys[0] = (struct ca_token_key){.kid = span_str("k1"),
	    .alg = span_str("RS256"),
	    .spki = world_text(w, "token key of %s", name)};
	c->keys_n = 1;
	c->audiences[0] = span_str("istio-ca");
	c->audiences_n = 1;
}

void fill_operator(struct world *w, struct ca_operator *o, const char *name)
{
	*o = (struct ca_operator){.name = world_text(w, "%s", name),
	    .spki = fake_key(w, name),
	    .roles = CA_ROLE_ADMIN};
}

void fill_policy(struct ca_policy *p)
{
	*p = (struct ca_policy){.ttl_default_s = 3600,
	    .ttl_max_s = 86400,
	    .renew_max_s = 86400,
	    .issuer_settle_ms = 120000,
	    .admin_signatures = 1};
}

struct ca_entry *world_genesis(struct world *w)
{
	struct ca_entry *en = world_entry(w, CA_GENESIS);
	struct ca_genesis *g = &en->u.genesis;

	g->signed_bytes = span_str("genesis of td");
	g->signature = fake_sign(w, "root", g->signed_bytes);
	g->trust_domain = span_str("td");
	g->root_cert = fake_root(w, "root");
	g->root_crl = span_str("crl");
	fill_operator(w, &g->op, "alice");
	fill_cluster(w, &g->cluster, "east");
	fill_node(w, &g->node, 1);
	g->issuers[g->issuers_n++] = fake_issuer(w, "root", "issuer1");
	fill_policy(&g->policy);
	return en;
}

void world_bind(struct ca_entry *issue)
{
	ca_serial(&issue->u.issue, issue->u.issue.serial);
}

struct ca_entry *world_issue(struct world *w, const char *uri)
{
	struct ca_entry *en = world_entry(w, CA_ISSUE);
	struct ca_issue *i = &en->u.issue;
	struct ca_view *v = world_view(w);

	i->salt = ++w->made;
	fake_key_id(i->issuer, fake_key(w, "issuer1"));
	i->profile = CA_PROFILE_WORKLOAD;
	i->encoder = 1;
	i->uri = world_text(w, "%s", uri);
	i->spki = span_str("a key");
	i->not_before_s = w->now_ms / 1000 - CA_BACKDATE_S;
	i->not_after_s = w->now_ms / 1000 + 3600;
	i->via = CA_VIA_TOKEN;
	i->cluster = span_str("east");
	i->requester = span_str("system:serviceaccount:app:web");
	i->policy_version = v->policy.version;
	world_bind(en);
	ca_view_unref(v);
	return en;
}

struct ca_entry *world_envelope(
    struct world *w, const struct ca_admin *commands, size_t n)
{
	struct ca_entry *en = world_entry(w, CA_ADMIN);
	struct ca_envelope *env = &en->u.admin;

	env->trust_domain = span_str("td");
	put_u64be(env->nonce, ++w->made);
	env->expires_ms = w->now_ms + 600000;
	if (ca_changes_trust(commands[0].kind) && ca_applied(w->ca) != 0) {
		struct ca_view *v = world_view(w);

		env->chain = world_copy(w, span_of(v->chain, SHA256_LEN));
		ca_view_unref(v);
	}
	env->signed_bytes = world_text(w, "envelope %d", (int)w->made);
	env->commands = world_get(w, n * sizeof(*commands));
	memcpy(env->commands, commands, n * sizeof(*commands));
	env->commands_n = n;
	env->signatures = world_get(w, 16 * sizeof(*env->signatures));
	return en;
}

void world_sign(struct world *w, struct ca_entry *en, const char *operator)
{
	struct ca_envelope *env = &en->u.admin;

	env->signatures[env->signatures_n++] =
	    (struct ca_signature){.spki = fake_key(w, operator),
		.sig = fake_sign(w, operator, env->signed_bytes)};
}

struct ca_entry *world_admin(struct world *w, const struct ca_admin *command)
{
	struct ca_entry *en = world_envelope(w, command, 1);

	world_sign(w, en, "alice");
	return en;
}

struct ca_admin cmd_node(struct world *w, uint64_t id)
{
	struct ca_admin c = {.kind = CA_ADMIN_SET_NODE};

	fill_node(w, &c.u.set_node, id);
	return c;
}

struct ca_admin cmd_issuer(struct world *w, uint64_t node)
{
	struct ca_admin c = {.kind = CA_ADMIN_ADD_ISSUER};

	c.u.add_issuer.cert = fake_issuer(
	    w, "root", (const char *)world_text(w, "issuer%d", (int)node).p);
	c.u.add_issuer.node = node;
	return c;
}

struct ca_admin cmd_delegate(
    struct world *w, const char *cluster, const char *key)
{
	struct ca_crypto x = fake_crypto();
	struct ca_admin c = {.kind = CA_ADMIN_DELEGATE};
	struct span root = fake_root(w, "root");
	struct ca_cert_facts f;
	struct buf tbs = {0};

	c.u.delegate.cert = fake_issuer(w, "root", key);
	c.u.delegate.cluster = span_str(cluster);
	assert_true(x.issuer(NULL, c.u.delegate.cert, root, &f, &err));
	assert_true(x.crl_tbs(NULL, &tbs, c.u.delegate.cert, 1, f.not_before_s,
	    f.not_after_s, NULL, 0, &err));
	c.u.delegate.crl_signature = fake_sign(w, key, buf_span(&tbs));
	buf_free(&tbs);
	return c;
}

struct ca_admin cmd_cluster(struct world *w, const char *name)
{
	struct ca_admin c = {.kind = CA_ADMIN_SET_CLUSTER};

	fill_cluster(w, &c.u.set_cluster, name);
	return c;
}

struct ca_admin cmd_policy(void)
{
	struct ca_admin c = {.kind = CA_ADMIN_SET_POLICY};

	fill_policy(&c.u.set_policy);
	return c;
}

struct ca_admin cmd_token(struct world *w, const char *secret)
{
	struct ca_admin c = {.kind = CA_ADMIN_CREATE_JOIN_TOKEN};
	struct ca_join_token *t = &c.u.create_join_token;

	sha256_of(t->secret_hash, span_str(secret));
	t->cluster = span_str("west");
	t->expires_ms = w->now_ms + 3600000;
	return c;
}

struct ca_admin cmd_operator(struct world *w, const char *name)
{
	struct ca_admin c = {.kind = CA_ADMIN_SET_OPERATOR};

	fill_operator(w, &c.u.set_operator, name);
	return c;
}

/* ---- Revocation ---- */

struct ca_entry *world_renew(struct world *w, const struct ca_entry *parent)
{
	const char *uri = (const char *)world_text(w, "%.*s",
	    (int)parent->u.issue.uri.len, (const char *)parent->u.issue.uri.p)
			      .p;
	struct ca_entry *en = world_issue(w, uri);

	en->u.issue.via = CA_VIA_CERT;
	en->u.issue.has_parent = true;
	memcpy(en->u.issue.parent, parent->u.issue.serial, CA_SERIAL_LEN);
	world_bind(en);
	return en;
}

const char *issuer_name(struct world *w, uint64_t node)
{
	return (const char *)world_text(w, "issuer%d", (int)node).p;
}

void issuer_id(struct world *w, uint64_t node, uint8_t out[CA_KEY_ID_LEN])
{
	fake_key_id(out, fake_key(w, issuer_name(w, node)));
}

static struct ca_crl crl_row(struct world *w, const uint8_t *issuer)
{
	struct ca_view *v = world_view(w);
	const struct ca_crl *c = ca_view_crl(v, issuer);
	struct ca_crl out = {0};

	if (c != NULL)
		out = *c;
	ca_view_unref(v);
	return out;
}

struct ca_entry *world_freeze(struct world *w, uint64_t node)
{
	struct ca_entry *en = world_entry(w, CA_FREEZE_CRL);
	struct ca_freeze_crl *f = &en->u.freeze_crl;

	issuer_id(w, node, f->issuer);
	f->number = crl_row(w, f->issuer).frozen_number + 1;
	f->this_s = w->now_ms / 1000 - CA_CRL_BACKDATE_S;
	f->next_s = w->now_ms / 1000 + CA_CRL_LIFE_S;
	return en;
}

struct ca_entry *world_sign_crl(struct world *w, uint64_t node)
{
	struct ca_entry *en = world_entry(w, CA_SIGN_CRL);
	struct ca_sign_crl *s = &en->u.sign_crl;
	struct span tbs = SPAN_EMPTY;

	issuer_id(w, node, s->issuer);
	s->number = crl_row(w, s->issuer).frozen_number;
	if (ca_crl_tbs(w->ca, s->issuer, s->number, &tbs, &err) != E_OK)
		tbs = SPAN_EMPTY;
	sha256_of(s->tbs_sha256, tbs);
	s->signature = fake_sign(w, issuer_name(w, node), tbs);
	return en;
}

struct ca_admin cmd_revoke(const struct ca_entry *issued)
{
	struct ca_admin c = {.kind = CA_ADMIN_REVOKE};

	c.u.revoke.by = CA_REVOKE_SERIAL;
	c.u.revoke.reason = CA_REASON_KEY_COMPROMISE;
	memcpy(c.u.revoke.serial, issued->u.issue.serial, CA_SERIAL_LEN);
	return c;
}

struct ca_admin cmd_revoke_all(enum ca_revoke_by by, const char *what)
{
	struct ca_admin c = {.kind = CA_ADMIN_REVOKE};

	c.u.revoke.by = by;
	c.u.revoke.what = span_str(what);
	c.u.revoke.reason = CA_REASON_PRIVILEGE_WITHDRAWN;
	return c;
}

struct ca_admin cmd_lift(enum ca_revoke_by by, const char *what)
{
	struct ca_admin c = cmd_revoke_all(by, what);

	c.kind = CA_ADMIN_LIFT_BLOCK;
	return c;
}

struct ca_admin cmd_retire(struct world *w, uint64_t node)
{
	struct ca_admin c = {.kind = CA_ADMIN_RETIRE_ISSUER};

	issuer_id(w, node, c.u.retire_issuer);
	return c;
}

struct ca_admin cmd_revoke_issuer(
    struct world *w, uint64_t node, struct span root_crl)
{
	struct ca_admin c = {.kind = CA_ADMIN_REVOKE_ISSUER};

	issuer_id(w, node, c.u.revoke_issuer.issuer);
	c.u.revoke_issuer.root_crl = root_crl;
	return c;
}

struct ca_admin cmd_root_crl(struct span root_crl)
{
	struct ca_admin c = {.kind = CA_ADMIN_SET_ROOT_CRL};

	c.u.set_root_crl = root_crl;
	return c;
}

struct ca_admin cmd_profile(
    const char *name, const char *account, const char *dns)
{
	struct ca_admin c = {.kind = CA_ADMIN_SET_PROFILE};
	struct ca_profile *p = &c.u.set_profile;

	p->name = span_str(name);
	p->accounts[p->accounts_n++] = span_str(account);
	p->dns[p->dns_n++] = span_str(dns);
	return c;
}

struct ca_admin cmd_bundle(
    struct world *w, const char *trust_domain, const char *root)
{
	struct ca_admin c = {.kind = CA_ADMIN_SET_TRUST_BUNDLE};
	struct ca_bundle *b = &c.u.set_trust_bundle;
	struct ca_view *v = world_view(w);
	const struct ca_bundle *had;
	FREED struct buf input = {0};

	b->trust_domain = world_text(w, "%s", trust_domain);
	if (root != NULL)
		b->certs[b->certs_n++] = fake_root(w, root);
	had = ca_view_bundle(v, b->trust_domain);
	b->sequence = had == NULL ? 1 : had->sequence + 1;
	assert_true(ca_bundle_input(&input, b));
	b->root_sig = fake_sign(w, "root", buf_span(&input));
	ca_view_unref(v);
	return c;
}

/* ---- Applying ---- */

/* What holds after every entry. */
static void check_all(struct world *w, struct span raw)
{
	uint8_t rows[SHA256_LEN];
	struct ca_record rec;
	struct ca_head head;

	assert_int_equal(w->result.index, w->index);
	assert_int_equal(ca_applied(w->ca), w->index);
	MUST(ca_head(w->ca, &head, &err));
	assert_int_equal(head.index, w->index);
	assert_int_equal(head.tree_size, w->leaves);
	if (!w->quick) {
		MUST(ca_digest_rows(w->ca, rows, &err));
		assert_memory_equal(rows, head.state_digest, SHA256_LEN);
	}
	MUST(ca_record_get(w->ca, w->index, &rec, &err));
	assert_int_equal(rec.index, w->index);
	assert_int_equal(rec.leaf, w->leaves - 1);
	assert_int_equal(rec.outcome, w->result.outcome);
	assert_true(span_eq(rec.raw, raw));
	assert_true(w->result.outcome == CA_OK ||
		    w->result.outcome == CA_REPEATED ||
		    (w->result.why[0] != '\0' && w->result.code != E_OK &&
			!w->result.view_changed));
}

/* What a node is told before it has a certificate signed is what apply says of
 * the record. */
static void check_asked(
    const struct ca_result *asked, const struct ca_result *applied)
{
	switch (applied->outcome) {
	case CA_OK:
	case CA_ISSUER_NOT_ACTIVE:
	case CA_BLOCKED:
	case CA_PARENT_REVOKED:
	case CA_QUOTA:
		assert_int_equal(asked->outcome, applied->outcome);
		assert_int_equal(asked->code, applied->code);
		assert_string_equal(asked->why, applied->why);
		break;
	default: break; /* also what only the record can say */
	}
}

enum ca_outcome world_apply_raw(
    struct world *w, const struct ca_entry *en, struct span raw)
{
	struct ca_result asked;
	bool issue = en != NULL && en->kind == CA_ISSUE && w->leaves > 0 &&
		     en->u.issue.offline_ms == 0;

	if (issue && ca_may_issue(w->ca, en->proposer, en->time_ms,
			 &en->u.issue, &asked, &err) != E_OK)
		fail_msg("asking: %s", err.text);
	/* raft has entries of its own */
	w->index += w->no_gaps ? 1 : 1 + w->index % 2;
	w->leaves++;
	fake_remember(w, raw, en);
	if (ca_apply(w->ca, w->index, en, raw, &w->result, &err) != E_OK)
		fail_msg("entry %d: %s", (int)w->index, err.text);
	check_all(w, raw);
	if (issue)
		check_asked(&asked, &w->result);
	return w->result.outcome;
}

enum ca_outcome world_apply(struct world *w, const struct ca_entry *en)
{
	return world_apply_raw(
	    w, en, world_text(w, "entry %d", (int)++w->made));
}

enum ca_outcome world_do(struct world *w, struct ca_admin command)
{
	return world_apply(w, world_admin(w, &command));
}
