/* rows.c -- what a row of each table holds, in the order of its bytes, which
 * are on disks, in snapshots and under the state digest: numbers big-endian and
 * of fixed width, texts with a u16 length before them, lists with a u8 count.
 *
 * One function a kind of row both writes and reads it, so that the two cannot
 * differ.  When it writes, it only reads the struct.  A row that does not
 * decode is corrupt: nothing but this file wrote it. */
#include <string.h>

#include "ca/apply/custody.h"
#include "ca/apply/shared.h"
#include "ca/internal.h"
#include "ca/model/issuer_exts.h"

struct row {
	struct buf *out; /* NULL: read from in */
	struct reader in;
	const char *kind; /* the row's function sets it, for the error */
};

void row_write(struct buf *out, row_fn *fields, const void *from)
{
	struct row r = {.out = out};

	fields(&r, (void *)from);
}

enum code row_read(struct span val, row_fn *fields, void *to, struct err *e)
{
	struct row r = {0};

	reader_init(&r.in, val);
	fields(&r, to);
	if (r.in.bad || r.in.left != 0)
		return err_set(e, E_CORRUPT,
		    "a row of the %s table does not decode", r.kind);
	return E_OK;
}

/* ---- Fields ---- */

static void u64(struct row *r, uint64_t *v)
{
	if (r->out != NULL)
		buf_add_u64be(r->out, *v);
	else
		*v = read_u64be(&r->in);
}

static void u32(struct row *r, uint32_t *v)
{
	if (r->out != NULL)
		buf_add_u32be(r->out, *v);
	else
		*v = read_u32be(&r->in);
}

static void flag(struct row *r, bool *v)
{
	if (r->out != NULL)
		buf_add_u8(r->out, *v);
	else
		*v = read_u8(&r->in) != 0;
}

/* An enum or an unsigned number, in one byte. */
static void u8(struct row *r, void *v)
{
	unsigned n = 0;

	_Static_assert(sizeof(enum ca_outcome) == sizeof(n), "enums are ints");
	if (r->out != NULL) {
		memcpy(&n, v, sizeof(n));
		buf_add_u8(r->out, (uint8_t)n);
	} else {
		n = read_u8(&r->in);
		memcpy(v, &n, sizeof(n));
	}
}

/* Of a length that is always the same. */
static void bytes(struct row *r, uint8_t *v, size_t len)
{
	if (r->out != NULL)
		buf_add(r->out, v, len);
	else
		read_bytes(&r->in, v, len);
}

static void text(struct row *r, struct span *v)
{
	if (r->out != NULL) {
		buf_add_u16be(r->out, (uint16_t)v->len);
		buf_add_span(r->out, *v);
	} else {
		*v = read_span(&r->in, read_u16be(&r->in));
	}
}

static void long_text(struct row *r, struct span *v)
{
	if (r->out != NULL) {
		buf_add_u32be(r->out, (uint32_t)v->len);
		buf_add_span(r->out, *v);
	} else {
		*v = read_span(&r->in, read_u32be(&r->in));
	}
}

/* How many there are in a list.  Returns how many are to follow. */
static size_t count(struct row *r, size_t *n)
{
	if (r->out != NULL) {
		buf_add_u8(r->out, (uint8_t)*n);
		return *n;
	}
	*n = read_u8(&r->in);
	if (*n > CA_LIST_MAX) {
		r->in.bad = true;
		*n = 0;
	}
	return *n;
}

static void texts(struct row *r, struct span v[CA_LIST_MAX], size_t *n)
{
	size_t len = count(r, n);

	for (size_t i = 0; i < len; i++)
		text(r, &v[i]);
}

/* Numbers that later levels added at the end of a row.  Zeroes at the end are
 * left out, so that a row without any is what 1.0 writes. */
static void later(struct row *r, uint64_t *const v[], size_t n)
{
	while (r->out != NULL && n > 0 && *v[n - 1] == 0)
		n--;
	for (size_t i = 0; i < n; i++) {
		if (r->out != NULL || r->in.left > 0)
			u64(r, v[i]);
		else
			*v[i] = 0;
	}
}

/* ---- Rows ---- */

void row_operator(struct row *r, void *row)
{
	struct ca_operator *o = row;

	r->kind = "operator";
	text(r, &o->name);
	text(r, &o->spki);
	u32(r, &o->roles);
	flag(r, &o->removed);
}

void row_cluster(struct row *r, void *row)
{
	struct ca_cluster *c = row;
	size_t n;

	r->kind = "cluster";
	text(r, &c->name);
	n = count(r, &c->keys_n);
	for (size_t i = 0; i < n; i++) {
		text(r, &c->keys[i].kid);
		text(r, &c->keys[i].alg);
		text(r, &c->keys[i].spki);
	}
	text(r, &c->issuer);
	texts(r, c->audiences, &c->audiences_n);
	texts(r, c->aliases, &c->aliases_n);
	text(r, &c->api_address);
	texts(r, c->namespaces, &c->namespaces_n);
	texts(r, c->vm_namespaces, &c->vm_namespaces_n);
	flag(r, &c->removed);
	flag(r, &c->keys_by_node);
	u64(r, &c->keys_node);
	flag(r, &c->token_review);
}

void row_node(struct row *r, void *row)
{
	struct ca_node *n = row;

	r->kind = "node";
	u64(r, &n->id);
	text(r, &n->cluster);
	bytes(r, n->mesh_key, sizeof(n->mesh_key));
	text(r, &n->mesh_address);
	texts(r, n->api_addresses, &n->api_addresses_n);
	u32(r, &n->api_port);
	text(r, &n->api_spki);
	bytes(r, n->log_key, sizeof(n->log_key));
	flag(r, &n->has_issuer);
	flag(r, &n->removed);
	u8(r, &n->member);
	if (r->out != NULL ? n->moved.revision != 0 || n->heir_of != 0
			   : r->in.left > 0) {
		u64(r, &n->moved.revision);
		u64(r, &n->moved.index);
		bytes(r, n->moved.base, sizeof(n->moved.base));
	} else if (r->out == NULL) {
		n->moved = (struct ca_moved){0};
	}
	later(r, (uint64_t *const[]){&n->heir_of}, 1);
}

void row_issuer(struct row *r, void *row)
{
	struct ca_issuer *i = row;

	r->kind = "issuer";
	bytes(r, i->key_id, sizeof(i->key_id));
	u64(r, &i->node);
	text(r, &i->name);
	text(r, &i->cert);
	text(r, &i->spki);
	u64(r, &i->not_before_s);
	u64(r, &i->not_after_s);
	u64(r, &i->added_ms);
	u8(r, &i->state);
	if (r->out == NULL)
		i->crl_series = i->last_crl_series = SPAN_EMPTY;
	if (i->crl_series.len + i->last_crl_series.len + r->in.left > 0) {
		long_text(r, &i->crl_series);
		long_text(r, &i->last_crl_series);
	}
}

void row_policy(struct row *r, void *row)
{
	struct ca_policy *p = row;
	struct ca_issuer_exts *x = &p->issuer_exts;
	uint64_t *const added[] = {&p->vm_renew_max_s, &p->istiod_ttl_s,
	    &p->offline_window_s, &p->window_before_s, &p->window_lowered_ms};
	bool has_recovery =
	    r->out != NULL && (p->recovery_cluster.len > 0 || p->key_copies);
	bool has_texts =
	    has_recovery || (r->out != NULL && ca_issuer_exts_any(x));

	r->kind = "policy";
	u64(r, &p->version);
	u64(r, &p->ttl_default_s);
	u64(r, &p->ttl_max_s);
	u64(r, &p->renew_max_s);
	u64(r, &p->issuer_settle_ms);
	u64(r, &p->quota_identity_per_h);
	u64(r, &p->quota_cluster_per_h);
	u32(r, &p->admin_signatures);
	u32(r, &p->node_signatures);
	u32(r, &p->cluster_signatures);
	u32(r, &p->revoke_signatures);
	flag(r, &p->name_constraints);
	u64(r, &p->delegated_ttl_s);
	u64(r, &p->retention_s);
	u64(r, &p->longer_until_ms);
	texts(r, p->witnesses, &p->witnesses_n);
	if (!has_texts) {
		later(r, added, sizeof(added) / sizeof(added[0]));
	} else {
		for (size_t i = 0; i < sizeof(added) / sizeof(added[0]); i++)
			u64(r, added[i]);
	}
	if (r->out != NULL ? has_texts : r->in.left > 0) {
		text(r, &x->crl_url);
		text(r, &x->aia_url);
		texts(r, x->policies, &x->policies_n);
	} else if (r->out == NULL) {
		*x = (struct ca_issuer_exts){0};
	}
	if (r->out != NULL ? has_recovery : r->in.left > 0)
		text(r, &p->recovery_cluster);
	else if (r->out == NULL)
		p->recovery_cluster = SPAN_EMPTY;
	if (r->out != NULL ? p->key_copies : r->in.left > 0)
		flag(r, &p->key_copies);
	else if (r->out == NULL)
		p->key_copies = false;
}

void row_token(struct row *r, void *row)
{
	struct ca_join_token *t = row;

	r->kind = "token";
	bytes(r, t->secret_hash, sizeof(t->secret_hash));
	text(r, &t->cluster);
	u64(r, &t->expires_ms);
}

void row_upstream(struct row *r, void *row)
{
	struct ca_upstream *u = row;

	r->kind = "upstream";
	if (count(r, &u->certs_n) > CA_UPSTREAM_MAX) {
		r->in.bad = true;
		return;
	}
	for (size_t i = 0; i < u->certs_n; i++) {
		text(r, &u->certs[i]);
		text(r, &u->urls[i]);
		bytes(r, u->ids[i], SHA256_LEN);
	}
	u8(r, &u->anchor);
	u64(r, &u->not_after_s);
	u32(r, &u->cas_below);
	u64(r, &u->changed_ms);
	u64(r, &u->sequence);
}

void row_superseded(struct row *r, void *row)
{
	struct ca_superseded *s = row;

	row_upstream(r, &s->chain);
	u64(r, &s->changed_ms);
	u64(r, &s->settled_ms);
	u64(r, &s->renewed_ms);
}

/* The ages follow the byte 0xff, with which no CRL begins. */
void row_upstream_crl(struct row *r, void *row)
{
	struct ca_upstream_crl *c = row;
	uint8_t mark = 0xff;

	r->kind = "corporate CRL";
	bytes(r, c->id, SHA256_LEN);
	if (r->out != NULL ? c->ages_s[0] != 0
			   : r->in.left > 0 && r->in.p[0] == mark) {
		bytes(r, &mark, 1);
		for (size_t i = 0; i < CA_CRL_AGES; i++)
			u32(r, &c->ages_s[i]);
	}
	if (r->out != NULL)
		buf_add_span(r->out, c->der);
	else
		c->der = read_span(&r->in, r->in.left);
}

void row_flagged(struct row *r, void *row)
{
	struct ca_flagged *f = row;

	r->kind = "flagged action";
	u64(r, &f->index);
	u8(r, &f->kind);
	u64(r, &f->since_ms);
	if (r->out != NULL)
		buf_add_span(r->out, f->admins);
	else
		f->admins = read_span(
		    &r->in, r->in.left - r->in.left % CA_FLAGGED_ADMIN_LEN);
}

void row_bundle(struct row *r, void *row)
{
	struct ca_bundle *b = row;

	r->kind = "bundle";
	text(r, &b->trust_domain);
	texts(r, b->certs, &b->certs_n);
	texts(r, b->crls, &b->crls_n);
	text(r, &b->cross);
	u8(r, &b->of);
	u64(r, &b->sequence);
	u64(r, &b->changed_ms);
	/* Only a next or previous root has an upstream. */
	if (r->out != NULL ? ca_bundle_is_polled(b)
			   : r->in.left > 0 && b->of == CA_BUNDLE_OTHERS) {
		text(r, &b->endpoint.url);
		text(r, &b->endpoint.id);
		texts(r, b->endpoint.cas, &b->endpoint.cas_n);
		u64(r, &b->endpoint.node);
	} else if (r->out != NULL ? b->upstream.certs_n > 0 : r->in.left > 0) {
		row_upstream(r, &b->upstream);
	}
}

void row_polled(struct row *r, void *row)
{
	struct ca_polled *p = row;
	size_t n;

	r->kind = "polled bundle";
	text(r, &p->trust_domain);
	u8(r, &p->state);
	u64(r, &p->changes);
	u64(r, &p->changed_ms);
	texts(r, p->served.certs, &p->served.certs_n);
	u64(r, &p->served.sequence);
	n = count(r, &p->votes_n);
	for (struct ca_vote *vote = p->votes; vote < p->votes + n; vote++) {
		u64(r, &vote->node);
		u64(r, &vote->time_ms);
		u64(r, &vote->base);
		u64(r, &vote->sequence);
		bytes(r, vote->roots, sizeof(vote->roots));
		u32(r, &vote->in_hour);
	}
}

void row_profile(struct row *r, void *row)
{
	struct ca_profile *p = row;
	size_t n;

	r->kind = "profile";
	text(r, &p->name);
	texts(r, p->clusters, &p->clusters_n);
	texts(r, p->accounts, &p->accounts_n);
	texts(r, p->dns, &p->dns_n);
	u32(r, &p->doors);
	n = count(r, &p->clients_n);
	for (size_t i = 0; i < n; i++) {
		text(r, &p->clients[i].name);
		u8(r, &p->clients[i].via);
		text(r, &p->clients[i].check);
	}
	flag(r, &p->wildcards);
	texts(r, p->networks, &p->networks_n);
	texts(r, p->identities, &p->identities_n);
	u32(r, &p->keys);
	u32(r, &p->usages);
	u64(r, &p->ttl_default_s);
	u64(r, &p->ttl_max_s);
	text(r, &p->status.ocsp);
	text(r, &p->status.crl);
	if (r->out == NULL) { /* the row of any other ends here, as in 1.0 */
		p->strict = r->in.left > 0;
		p->subject_n = p->allowed_subject_n = p->emails_n = 0;
		p->key_usages = 0;
	}
	if (!p->strict)
		return;
	texts(r, p->subject, &p->subject_n);
	texts(r, p->allowed_subject, &p->allowed_subject_n);
	texts(r, p->emails, &p->emails_n);
	u32(r, &p->key_usages);
}

void row_acme_account(struct row *r, void *row)
{
	struct ca_acme_account *a = row;

	r->kind = "account";
	text(r, &a->spki);
	bytes(r, a->thumbprint, sizeof(a->thumbprint));
	flag(r, &a->deactivated);
	u64(r, &a->changed_s);
}

void row_acme_order(struct row *r, void *row)
{
	struct ca_acme_order *o = row;
	uint64_t *proven[CA_LIST_MAX];

	r->kind = "order";
	bytes(r, o->account, sizeof(o->account));
	bytes(r, o->seed, sizeof(o->seed));
	texts(r, o->names, &o->names_n);
	bytes(r, o->proofs, o->names_n);
	text(r, &o->why);
	flag(r, &o->spent);
	bytes(r, o->serial, sizeof(o->serial));
	for (size_t i = 0; i < o->names_n; i++)
		proven[i] = &o->proven_s[i];
	later(r, proven, o->names_n);
}

void row_revoked(struct row *r, void *row)
{
	struct revoked_row *w = row;

	r->kind = "revoked";
	u64(r, &w->revoked.revoked_s);
	u8(r, &w->revoked.reason);
	u64(r, &w->not_after_s);
}

void row_block(struct row *r, void *row)
{
	struct ca_block *b = row;

	r->kind = "block";
	u8(r, &b->by);
	text(r, &b->what);
	u64(r, &b->since_ms);
	u8(r, &b->reason);
	if (r->out == NULL) {
		b->comment = SPAN_EMPTY;
		b->index = 0;
		b->each = SPAN_EMPTY;
	}
	if (b->comment.len > 0 || b->index != 0 || r->in.left > 0)
		text(r, &b->comment);
	if (b->index != 0 || r->in.left > 0)
		u64(r, &b->index);
	if (b->each.len > 0 || r->in.left > 0)
		text(r, &b->each);
}

void row_late(struct row *r, void *row)
{
	struct late_row *w = row;
	size_t n;

	r->kind = "late";
	u64(r, &w->time_ms);
	u64(r, &w->logged_ms);
	u8(r, &w->reason);
	text(r, &w->select.ns);
	text(r, &w->select.cluster);
	text(r, &w->select.profile);
	u64(r, &w->select.since_ms);
	n = count(r, &w->select.issuers_n);
	for (size_t i = 0; i < n; i++)
		bytes(r, w->select.issuers[i], CA_KEY_ID_LEN);
	if (r->out == NULL) {
		w->by = 0;
		w->what = SPAN_EMPTY;
		w->next = w->dense = w->descendants = 0;
	}
	if (w->by == 0 && r->in.left == 0)
		return;
	u8(r, &w->by);
	text(r, &w->what);
	u64(r, &w->next);
	u64(r, &w->dense);
	later(r, (uint64_t *const[]){&w->descendants}, 1);
}

void row_crl(struct row *r, void *row)
{
	struct ca_crl *c = row;

	r->kind = "CRL";
	bytes(r, c->issuer, sizeof(c->issuer));
	u64(r, &c->dirty_index);
	u64(r, &c->frozen_index);
	u64(r, &c->frozen_number);
	u64(r, &c->frozen_this_s);
	u64(r, &c->frozen_next_s);
	u64(r, &c->frozen_entries);
	u64(r, &c->frozen_ms);
	bytes(r, c->frozen_sha256, SHA256_LEN);
	u64(r, &c->number);
	u64(r, &c->this_s);
	u64(r, &c->next_s);
	u64(r, &c->entries);
	u64(r, &c->signed_index);
	u64(r, &c->content_index);
	bytes(r, c->sha256, SHA256_LEN);
	text(r, &c->signature);
	later(r, (uint64_t *const[]){&c->offline, &c->skipped}, 2);
}

void row_responder(struct row *r, void *row)
{
	struct ca_responder *p = row;

	r->kind = "responder";
	u64(r, &p->node);
	bytes(r, p->spki, sizeof(p->spki));
	bytes(r, p->vouched, sizeof(p->vouched));
	bytes(r, p->issuer, sizeof(p->issuer));
	u64(r, &p->not_before_s);
	u64(r, &p->not_after_s);
	text(r, &p->signature);
	later(r, (uint64_t *const[]){&p->key_id}, 1);
}

void row_share(struct row *r, void *row)
{
	struct ca_share *s = row;

	r->kind = "share";
	bytes(r, s->issuer, sizeof(s->issuer));
	u64(r, &s->from);
	u64(r, &s->to);
	bytes(r, s->sealed, sizeof(s->sealed));
	bytes(r, s->sig, sizeof(s->sig));
}

void row_custody(struct row *r, void *row)
{
	struct ca_custody *c = row;

	r->kind = "custody";
	bytes(r, c->issuer, sizeof(c->issuer));
	texts(r, c->clusters, &c->clusters_n);
	flag(r, &c->hsm);
	u64(r, &c->last_node);
	text(r, &c->wraps);
	text(r, &c->recovery);
	u64(r, &c->first);
	text(r, &c->sealed);
	u64(r, &c->roots);
}

void row_meta(struct row *r, void *row)
{
	struct ca_meta *m = row;

	r->kind = "meta";
	u8(r, &m->level); /* row_meta_read has looked at it */
	u64(r, &m->applied);
	u64(r, &m->time_ms);
	u64(r, &m->genesis_ms);
	u64(r, &m->tree_size);
	u64(r, &m->last_node_id);
	u64(r, &m->policy_version);
}

enum code row_meta_read(struct span val, struct ca_meta *m, struct err *e)
{
	if (val.len > 0 && val.p[0] > ca_level_max())
		return err_set(e, E_UNSUPPORTED,
		    "the state is at feature level %u, and this build supports "
		    "up to level %u: run the version that wrote it, or a later "
		    "one",
		    val.p[0], ca_level_max());
	if (val.len > 0 && val.p[0] < CA_FORMAT_VERSION)
		return err_set(e, E_UNSUPPORTED,
		    "the state has format %u, and quorate " QUORATE_VERSION
		    " reads format %d: run the version that wrote it",
		    val.p[0], CA_FORMAT_VERSION);
	return row_read(val, row_meta, m, e);
}

/* What the entry did to rows that the state digest counts; most do nothing. */
static void effect(struct row *r, uint8_t hash[SHA256_LEN])
{
	uint8_t none[SHA256_LEN];
	bool any;

	sha256_of(none, SPAN_EMPTY);
	any = memcmp(hash, none, SHA256_LEN) != 0;
	flag(r, &any);
	if (any)
		bytes(r, hash, SHA256_LEN);
	else if (r->out == NULL)
		memcpy(hash, none, SHA256_LEN);
}

/* A text that the entry has, too, is not written twice.  The entry is the end
 * of the row: from where in it, counted from there?  0: it has it not. */
static void part(struct row *r, struct span raw, struct span *v)
{
	uint16_t len = (uint16_t)v->len, back = 0;
	const uint8_t *at;

	if (r->out != NULL) {
		buf_add_u16be(r->out, len);
		if (len == 0)
			return;
		at = raw.len < len ? NULL : memmem(raw.p, raw.len, v->p, len);
		if (at != NULL && raw.p + raw.len - at <= UINT16_MAX)
			back = (uint16_t)(raw.p + raw.len - at);
		buf_add_u16be(r->out, back);
		if (back == 0)
			buf_add_span(r->out, *v);
		return;
	}
	*v = SPAN_EMPTY;
	if ((len = read_u16be(&r->in)) == 0)
		return;
	back = read_u16be(&r->in);
	if (back == 0)
		*v = read_span(&r->in, len);
	else if (back > r->in.left || len > back)
		r->in.bad = true;
	else
		*v = span_of(r->in.p + (r->in.left - back), len);
}

/* Level 7: the top bit says that a shared issuer signed it. */
static void expiry(struct row *r, struct record_row *w)
{
	const uint64_t is_long = 1ULL << 63, has_descent = 1ULL << 62;
	uint64_t n = w->not_after_s | (w->long_lived ? is_long : 0) |
		     (w->has_descent ? has_descent : 0);

	u64(r, &n);
	if (r->out != NULL)
		return;
	w->not_after_s = n & ~(is_long | has_descent);
	w->long_lived = (n & is_long) != 0;
	w->has_descent = (n & has_descent) != 0;
}

/* A renewal has pod and token from its parent. */
static void issued(struct row *r, struct record_row *w)
{
	struct span raw = w->record.raw;

	part(r, raw, &w->issuer);
	part(r, raw, &w->identity);
	part(r, raw, &w->pod);
	part(r, raw, &w->profile);
	part(r, raw, &w->parent);
	if (w->parent.len != 0)
		u64(r, &w->token_ms);
	else if (r->out == NULL)
		w->token_ms = w->record.time_ms;
	expiry(r, w);
	if (w->has_descent)
		text(r, &w->descent);
	if (w->descent.len % CA_KEY_ID_LEN != 0)
		r->in.bad = true;
}

void row_record(struct row *r, void *row)
{
	struct record_row *w = row;

	r->kind = "record";
	u64(r, &w->record.leaf);
	u64(r, &w->record.time_ms);
	u8(r, &w->record.outcome);
	effect(r, w->record.effect);
	part(r, w->record.raw, &w->serial);
	if (w->serial.len != 0) {
		issued(r, w);
	} else {
		u8(r, &w->listed);
		u64(r, &w->revoked);
	}
	if (r->out != NULL)
		buf_add_span(r->out, w->record.raw);
	else
		w->record.raw = read_span(&r->in, r->in.left);
}

enum code row_record_read(
    struct span val, uint64_t index, struct record_row *w, struct err *e)
{
	enum code rc;

	*w = (struct record_row){.record.index = index};
	if (row_is_run(val))
		return err_set(e, E_NOTFOUND,
		    "record %llu was pruned: only its leaf hash remains",
		    (unsigned long long)index);
	rc = row_read(val, row_record, w, e);
	if (rc != E_OK)
		return rc;
	if ((w->serial.len != 0 && (w->serial.len != CA_SERIAL_LEN ||
				       w->issuer.len != CA_KEY_ID_LEN)) ||
	    (w->parent.len != 0 && w->parent.len != CA_SERIAL_LEN) ||
	    (w->listed != 0 && w->listed != CA_T_TRUST &&
		w->listed != CA_T_ACT && w->listed != CA_T_IMPORT))
		return err_set(e, E_CORRUPT,
		    "record %llu: a row whose parts are not of its kind",
		    (unsigned long long)index);
	return E_OK;
}
