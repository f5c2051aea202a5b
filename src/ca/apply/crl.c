/* crl.c -- CRLs (docs/concepts/replicated-state.md): FreezeCrl fixes the
 * content at its own index, SignCrl brings the signature of the issuer's signer
 * over just that. Every node derives the same bytes, and checks the signature
 * before it takes the CRL for its last good one. */
#include <stdlib.h>
#include <string.h>

#include "base/list.h"
#include "ca/apply/offline_crl.h"
#include "ca/apply/shared.h"
#include "ca/internal.h"

#define BYTES_KEY_LEN (CA_KEY_ID_LEN + 8)
#define CRL_LIFE_MIN_S (6 * 86400 + 3600) /* more than any leaf lives */

/* ---- The row ---- */

static enum code crl_get(const struct ca *ca, const uint8_t *issuer,
    struct ca_crl *out, struct err *e)
{
	enum code rc;

	*out = (struct ca_crl){0};
	memcpy(out->issuer, issuer, CA_KEY_ID_LEN);
	rc = state_get_row(
	    ca, CA_T_CRL, span_of(issuer, CA_KEY_ID_LEN), row_crl, out, e);
	return rc == E_NOTFOUND ? E_OK : rc; /* none was made yet */
}

static enum code crl_put(struct ca *ca, const struct ca_crl *c, struct err *e)
{
	return view_put(
	    ca, CA_T_CRL, span_of(c->issuer, CA_KEY_ID_LEN), row_crl, c, e);
}

enum code crl_dirty(struct ca *ca, struct span issuer, struct err *e)
{
	struct ca_crl c;
	enum code rc = crl_get(ca, issuer.p, &c, e);

	if (rc != E_OK || c.dirty_index >= ca->at)
		return rc;
	c.dirty_index = ca->at;
	return crl_put(ca, &c, e);
}

enum code crl_skip(
    struct ca *ca, const struct ca_crl *c, uint64_t upto, struct err *e)
{
	struct ca_crl next = *c;

	if (upto > next.skipped)
		next.skipped = upto;
	if (ca->at > next.dirty_index)
		next.dirty_index = ca->at;
	return crl_put(ca, &next, e);
}

enum code crl_all_due(struct ca *ca, struct err *e)
{
	uint64_t now_s = ca->meta.time_ms / 1000;
	const struct ca_view *v;
	struct ca_view *held;
	enum code rc = view_current(ca, &v, e);

	if (rc != E_OK)
		return rc;
	held = ca_view_ref(ca->view);
	for (size_t i = 0; i < v->issuers_n && rc == E_OK; i++) {
		struct ca_crl c;

		if (!ca_crl_goes_on(&v->issuers[i], now_s))
			continue;
		rc = crl_get(ca, v->issuers[i].key_id, &c, e);
		c.dirty_index = ca->at + 1;
		if (rc == E_OK)
			rc = crl_put(ca, &c, e);
	}
	ca_view_unref(held);
	return rc;
}

/* ---- The bytes ---- */

static struct span bytes_key(
    uint8_t key[BYTES_KEY_LEN], const uint8_t *issuer, uint64_t number)
{
	memcpy(key, issuer, CA_KEY_ID_LEN);
	put_u64be(key + CA_KEY_ID_LEN, number);
	return span_of(key, BYTES_KEY_LEN);
}

enum code ca_crl_tbs(const struct ca *ca, const uint8_t issuer[CA_KEY_ID_LEN],
    uint64_t number, struct span *tbs, struct err *e)
{
	uint8_t key[BYTES_KEY_LEN];

	return state_get(
	    ca, CA_T_CRL_BYTES, bytes_key(key, issuer, number), tbs, e);
}

static enum code bytes_drop(
    struct ca *ca, const uint8_t *issuer, uint64_t number, struct err *e)
{
	uint8_t key[BYTES_KEY_LEN];

	return number == 0 ? E_OK
			   : state_del(ca, CA_T_CRL_BYTES,
				 bytes_key(key, issuer, number), e);
}

static enum code check_bytes(const struct ca *ca, const uint8_t *issuer,
    uint64_t number, const uint8_t *sha256, struct err *e)
{
	uint8_t sum[SHA256_LEN];
	struct span tbs;
	enum code rc;

	if (number == 0)
		return E_OK;
	rc = ca_crl_tbs(ca, issuer, number, &tbs, e);
	if (rc == E_OK)
		sha256_of(sum, tbs);
	if (rc == E_NOTFOUND ||
	    (rc == E_OK && memcmp(sum, sha256, sizeof(sum)) != 0))
		return err_set(e, E_CORRUPT,
		    "the bytes of CRL %llu are not those of its row",
		    (unsigned long long)number);
	return rc;
}

/* No digest counts the bytes: none must be there that no row names. */
static enum code check_count(const struct ca *ca, size_t want, struct err *e)
{
	uint8_t at[BYTES_KEY_LEN] = {0};
	struct span key, val;
	enum code rc;
	size_t n = 0;

	while ((rc = ca->db.ops->seek(ca->db.ctx, CA_T_CRL_BYTES,
		    span_of(at, sizeof(at)), n > 0, &key, &val, e)) == E_OK) {
		if (key.len != sizeof(at) || n == want)
			return err_set(e, E_CORRUPT,
			    "there are bytes of a CRL that no row names");
		memcpy(at, key.p, sizeof(at));
		n++;
	}
	return rc == E_NOTFOUND ? E_OK : rc;
}

enum code crl_check_bytes(const struct ca *ca, struct err *e)
{
	struct ca_view *v;
	size_t named = 0;
	enum code rc = ca_view_load(ca, &v, e);

	if (rc != E_OK)
		return rc == E_NOTFOUND ? check_count(ca, 0, e) : rc;
	for (size_t i = 0; rc == E_OK && i < v->crls_n; i++) {
		const struct ca_crl *c = &v->crls[i];

		rc = check_bytes(ca, c->issuer, c->number, c->sha256, e);
		if (rc == E_OK)
			rc = check_bytes(ca, c->issuer, c->frozen_number,
			    c->frozen_sha256, e);
		named += c->number != 0;
		named += c->frozen_number != 0 && c->frozen_number != c->number;
	}
	ca_view_unref(v);
	return rc == E_OK ? check_count(ca, named, e) : rc;
}

/* ---- The content ---- */

typedef enum code revoked_fn(
    void *arg, struct span key, const struct revoked_row *row, struct err *e);

/* At most CA_CRL_ROWS_MAX of them.  fn may delete the row it is given, and
 * return E_NOTFOUND: enough. */
static enum code each_revoked(const struct ca *ca, const uint8_t *issuer,
    revoked_fn *fn, void *arg, struct err *e)
{
	uint8_t at[REVOKED_KEY_LEN] = {0};
	struct span key, val;
	enum code rc = E_OK;

	memcpy(at, issuer, CA_KEY_ID_LEN);
	for (int i = 0; i < CA_CRL_ROWS_MAX && rc == E_OK; i++) {
		struct revoked_row row;

		rc = ca->db.ops->seek(ca->db.ctx, CA_T_REVOKED,
		    span_of(at, sizeof(at)), i > 0, &key, &val, e);
		if (rc != E_OK || key.len != sizeof(at) ||
		    memcmp(key.p, issuer, CA_KEY_ID_LEN) != 0)
			break;
		memcpy(at, key.p, key.len);
		rc = row_read(val, row_revoked, &row, e);
		if (rc == E_OK)
			rc = fn(arg, span_of(at, sizeof(at)), &row, e);
	}
	return rc == E_NOTFOUND ? E_OK : rc;
}

struct pruning {
	struct ca *ca;
	uint64_t before_s;
	int n;
};

static enum code prune_row(
    void *arg, struct span key, const struct revoked_row *row, struct err *e)
{
	struct pruning *p = arg;

	if (row->not_after_s >= p->before_s)
		return E_OK;
	return p->n++ < CA_PORTION ? state_del(p->ca, CA_T_REVOKED, key, e)
				   : E_NOTFOUND;
}

struct collecting {
	struct ca_revoked *rows;
	size_t n, cap;
	uint64_t now_s;
};

static enum code collect_row(
    void *arg, struct span key, const struct revoked_row *row, struct err *e)
{
	struct collecting *c = arg;
	void *rows;

	if (row->not_after_s < c->now_s)
		return E_OK;
	rows = list_grow(c->rows, c->n, &c->cap, sizeof(*c->rows));
	if (rows == NULL)
		return err_nomem(e);
	c->rows = rows;
	c->rows[c->n] = row->revoked;
	memcpy(c->rows[c->n++].serial, key.p + CA_KEY_ID_LEN, CA_SERIAL_LEN);
	return E_OK;
}

enum code ca_revoked_alive(const struct ca *ca,
    const uint8_t issuer[CA_KEY_ID_LEN], uint64_t now_s,
    struct ca_revoked **rows, size_t *n, struct err *e)
{
	struct collecting c = {.now_s = now_s};
	enum code rc = each_revoked(ca, issuer, collect_row, &c, e);

	*rows = NULL;
	*n = 0;
	if (rc != E_OK) {
		free(c.rows);
		return rc;
	}
	*rows = c.rows;
	*n = c.n;
	return E_OK;
}

/* What an offline CRL lists stays listed, whatever the merge decides. */
enum code ca_crl_rows(const struct ca *ca, const uint8_t issuer[CA_KEY_ID_LEN],
    struct ca_revoked **rows, size_t *n, struct err *e)
{
	struct crl_rows all = {0};
	struct ca_crl c;
	enum code rc = crl_get(ca, issuer, &c, e);

	if (rc == E_OK)
		rc = ca_revoked_alive(ca, issuer, 0, &all.v, &all.n, e);
	if (rc == E_OK && c.offline != 0 &&
	    (rc = ca_crl_add_signed(ca, &c, &all, e)) != E_OK) {
		free(all.v);
		all = (struct crl_rows){0};
	}
	*rows = all.v;
	*n = all.n < CA_CRL_ROWS_MAX ? all.n : CA_CRL_ROWS_MAX;
	return rc;
}

enum code ca_revoking_finish(struct ca *ca, struct err *e)
{
	bool more = true;
	enum code rc = E_OK;

	while (more && rc == E_OK) {
		state_begin(ca);
		if ((rc = revoke_go_on(ca, &more, e)) == E_OK)
			rc = state_end(ca, false, e);
	}
	return rc;
}

/* ---- Room ---- */

/* Counts rows of REVOKED down to none. */
struct room {
	const uint8_t *issuer;
	size_t left;
};

static enum code take_room(
    void *arg, enum ca_table t, struct span key, struct span val, struct err *e)
{
	struct room *r = arg;

	(void)t;
	(void)val;
	(void)e;
	if (key.len < CA_KEY_ID_LEN ||
	    memcmp(key.p, r->issuer, CA_KEY_ID_LEN) != 0)
		return E_NOTFOUND;
	return --r->left == 0 ? E_NOTFOUND : E_OK;
}

/* A client that asks and revokes without end would fill what Istio can be given
 * of CRLs, and operators could revoke nothing there: half of it is theirs.  A
 * shared issuer's CRL is not among those, and has its own half. */
enum code crl_check_room(struct ca *ca, const struct record_row *row,
    struct ca_result *out, struct err *e)
{
	struct room r = {
	    .left =
		(row->long_lived ? CA_CRL_ROWS_MAX : CA_CRL_ENTRIES_MAX) / 2};
	const struct ca_view *v;
	enum code rc = view_current(ca, &v, e);

	for (size_t i = 0; rc == E_OK && r.left > 0 && i < v->issuers_n; i++) {
		struct span key_id =
		    span_of(v->issuers[i].key_id, CA_KEY_ID_LEN);

		r.issuer = key_id.p;
		if (row->long_lived ? span_eq(key_id, row->issuer)
				    : !ca_is_shared(&v->issuers[i]))
			rc = each_row(
			    ca->db, CA_T_REVOKED, key_id, take_room, &r, e);
	}
	if (rc != E_OK || r.left > 0)
		return rc;
	return refuse(out, CA_QUOTA,
	    "the remaining CRL capacity is reserved for operators; ask an "
	    "operator to run quorate revoke SERIAL");
}

/* ---- Freeze ---- */

bool ca_crl_goes_on(const struct ca_issuer *is, uint64_t now_s)
{
	return is->state != CA_ISSUER_REVOKED && is->not_before_s <= now_s &&
	       is->not_after_s >= now_s && !ca_is_delegated(is);
}

/* Is its last CRL never replaced?  That CRL outlasts what it lists. */
static bool has_stopped(const struct ca_view *v, const struct ca_issuer *is)
{
	const struct ca_node *n = ca_view_node(v, is->node);

	return ca_is_former(is) ||
	       (v->level >= CA_LEVEL_1_2 && (is->state == CA_ISSUER_REVOKED ||
						(n != NULL && n->removed)));
}

bool ca_crl_counts(
    const struct ca_view *v, const struct ca_crl *c, uint64_t now_s)
{
	const struct ca_issuer *is = ca_view_issuer(v, c->issuer);

	return c->number != 0 && is != NULL && !ca_is_shared(is) &&
	       now_s < is->not_after_s + 86400 &&
	       !(c->next_s < now_s && has_stopped(v, is));
}

bool ca_crl_is_full(const struct ca_crl *c)
{
	return c->entries >= CA_CRL_ROWS_MAX;
}

uint64_t ca_crl_next_ms(const struct ca_crl *c)
{
	return c->frozen_ms + CA_CRL_EVERY_MS + c->frozen_entries / 100;
}

static bool freeze_check(const struct ca *ca, const struct ca_issuer *is,
    const struct ca_crl *c, const struct ca_freeze_crl *f,
    struct ca_result *out)
{
	uint64_t now_s = ca->meta.time_ms / 1000, last = ca_crl_last_number(c);

	if (is == NULL)
		return forbid(out, CA_NOT_FOUND, "there is no such issuer");
	if (is->state == CA_ISSUER_REVOKED)
		return forbid(out, CA_ISSUER_NOT_ACTIVE,
		    "a revoked issuer's CRL is not renewed");
	if (ca_is_delegated(is))
		return forbid(out, CA_NOT_ALLOWED,
		    "a delegated issuer's CRL is not renewed");
	if (f->number <= last ||
	    f->number > ca_crl_next_number(ca->view, is, last, now_s))
		return forbid(out, CA_CONFLICT,
		    "the next CRL of this issuer is number %llu",
		    (unsigned long long)last + 1);
	if (c->frozen_number != 0 && ca->meta.time_ms < ca_crl_next_ms(c))
		return forbid(out, CA_CONFLICT,
		    "the previous CRL of this issuer was prepared too "
		    "recently");
	if (f->this_s > now_s || now_s - f->this_s < CA_CRL_BACKDATE_S ||
	    f->this_s < c->frozen_this_s ||
	    f->next_s < now_s + CRL_LIFE_MIN_S ||
	    f->next_s > now_s + CA_CRL_LIFE_S)
		return forbid(out, CA_BAD_FORMAT,
		    "a CRL must be backdated by ten minutes and be valid for 7 "
		    "days");
	return true;
}

/* The TBSCertList, and what the row says of it. */
static enum code freeze_bytes(struct ca *ca, const struct ca_issuer *is,
    struct ca_crl *c, struct ca_result *out, struct err *e)
{
	struct ca_revoked *rows;
	struct err why = {0};
	uint8_t key[BYTES_KEY_LEN];
	struct buf tbs;
	size_t n;
	enum code rc = ca_crl_rows(ca, c->issuer, &rows, &n, e);

	if (rc != E_OK)
		return rc;
	buf_init(&tbs);
	if (!ca->crypto.crl_tbs(ca->crypto.ctx, &tbs, is->cert,
		c->frozen_number, c->frozen_this_s, c->frozen_next_s, rows, n,
		&why))
		(void)refuse(out, CA_BAD_FORMAT, "%s", why.text);
	free(rows);
	rc = buf_check(&tbs, e);
	if (rc == E_OK && out->outcome == CA_OK) {
		c->frozen_entries = n;
		sha256_of(c->frozen_sha256, buf_span(&tbs));
		rc = state_put(ca, CA_T_CRL_BYTES,
		    bytes_key(key, c->issuer, c->frozen_number), buf_span(&tbs),
		    e);
	}
	buf_free(&tbs);
	return rc;
}

/* RFC 5280 §3.3: an entry stays on one CRL after its expiry.  All of them stay
 * while a revocation goes on: it finds renewals by their parents. */
static enum code revise(
    struct ca *ca, const struct ca_view *v, struct ca_crl *c, struct err *e)
{
	uint64_t horizon_ms = cover_horizon_ms(v, ca->meta.time_ms);
	struct pruning prune = {.ca = ca, .before_s = c->this_s};
	bool more = false;
	enum code rc = cover_prune(ca, horizon_ms, e);

	/* So does the merge of a node's journal. */
	if (horizon_ms / 1000 < prune.before_s)
		prune.before_s = horizon_ms / 1000;
	if (rc == E_OK)
		rc = revoke_go_on(ca, &more, e);
	if (rc == E_OK && !more)
		rc = each_revoked(ca, c->issuer, prune_row, &prune, e);
	if (more || prune.n > CA_PORTION)
		c->dirty_index = ca->at + 1;
	return rc;
}

enum code apply_freeze(struct ca *ca, const struct ca_freeze_crl *f,
    struct ca_result *out, struct err *e)
{
	const struct ca_view *v;
	struct ca_view *held;
	const struct ca_issuer *is;
	struct ca_crl c;
	uint8_t signature[CA_ANY_SIG_MAX];
	enum code rc;

	if ((rc = view_current(ca, &v, e)) != E_OK ||
	    (rc = crl_get(ca, f->issuer, &c, e)) != E_OK)
		return rc;
	is = ca_view_issuer(v, f->issuer);
	if (!freeze_check(ca, is, &c, f, out))
		return E_OK;
	/* The row's bytes go with the first write. */
	if (c.signature.len > sizeof(signature))
		return err_set(e, E_CORRUPT, "a CRL row's signature");
	if (c.signature.len > 0)
		memcpy(signature, c.signature.p, c.signature.len);
	c.signature = span_of(signature, c.signature.len);
	held = ca_view_ref(ca->view);
	rc = revise(ca, v, &c, e);
	if (rc == E_OK && c.frozen_number != c.number)
		rc = bytes_drop(ca, c.issuer, c.frozen_number, e);
	c.frozen_index = ca->at;
	c.frozen_number = f->number;
	c.frozen_this_s = f->this_s;
	c.frozen_next_s = f->next_s;
	c.frozen_ms = ca->meta.time_ms;
	if (rc == E_OK)
		rc = freeze_bytes(ca, is, &c, out, e);
	ca_view_unref(held);
	return rc != E_OK || out->outcome != CA_OK ? rc : crl_put(ca, &c, e);
}

/* ---- Sign ---- */

/* What is frozen is signed, and takes the place of the last one. */
static enum code take_signature(struct ca *ca, const struct ca_issuer *is,
    struct ca_crl *c, struct span signature, struct ca_result *out,
    struct err *e)
{
	uint64_t old = c->number;
	struct span tbs;
	enum code rc = ca_crl_tbs(ca, c->issuer, c->frozen_number, &tbs, e);

	if (rc != E_OK)
		return rc == E_NOTFOUND
			   ? err_set(e, E_CORRUPT, "a frozen CRL has no bytes")
			   : rc;
	if ((rc = ca_issuer_verifiable(&ca->crypto, is, e)) != E_OK)
		return rc;
	if (!ca->crypto.verify_issuer(ca->crypto.ctx, is->spki, tbs, signature))
		return refuse(out, CA_BAD_SIGNATURE,
		    "the CRL signature does not verify with the issuer's key");
	c->number = c->frozen_number;
	c->this_s = c->frozen_this_s;
	c->next_s = c->frozen_next_s;
	c->entries = c->frozen_entries;
	c->signed_index = ca->at;
	c->content_index = c->frozen_index;
	c->signature = signature;
	c->offline = 0;
	memcpy(c->sha256, c->frozen_sha256, SHA256_LEN);
	rc = crl_put(ca, c, e);
	return rc == E_OK ? bytes_drop(ca, c->issuer, old, e) : rc;
}

/* The node signs only once its journal is merged.  An entry of its offline CRL
 * that is still not revoked is then from a revocation that the log refused, or
 * from a journal that was lost. */
static enum code succeed_offline(struct ca *ca, const struct ca_issuer *is,
    struct ca_crl *c, struct span signature, struct ca_result *out,
    struct err *e)
{
	const uint64_t until_s = c->next_s;
	struct crl_rows listed = {0};
	enum code rc = ca_crl_add_signed(ca, c, &listed, e);

	if (rc == E_OK)
		rc = take_signature(ca, is, c, signature, out, e);
	if (rc == E_OK && !refused(out))
		rc = offline_crl_adopt(ca, c->issuer, &listed, until_s, e);
	free(listed.v);
	return rc;
}

enum code apply_sign_crl(struct ca *ca, const struct ca_sign_crl *s,
    struct ca_result *out, struct err *e)
{
	const struct ca_issuer *is;
	const struct ca_view *v;
	struct ca_crl c;
	enum code rc;

	if ((rc = view_current(ca, &v, e)) != E_OK ||
	    (rc = crl_get(ca, s->issuer, &c, e)) != E_OK)
		return rc;
	is = ca_view_issuer(v, s->issuer);
	if (is == NULL)
		return refuse(out, CA_NOT_FOUND, "there is no such issuer");
	if (s->number == 0 || c.frozen_number == 0)
		return refuse(
		    out, CA_CONFLICT, "no such CRL was prepared for signing");
	if (s->number == c.number)
		return refuse(out, CA_REPEATED, "%s", "");
	if (s->number != c.frozen_number)
		return refuse(out, CA_CONFLICT,
		    "CRL %llu was superseded before it was signed",
		    (unsigned long long)s->number);
	if (memcmp(s->tbs_sha256, c.frozen_sha256, SHA256_LEN) != 0)
		return refuse(out, CA_BAD_SIGNATURE,
		    "the signed content does not match this CRL");
	return c.offline != 0
		   ? succeed_offline(ca, is, &c, s->signature, out, e)
		   : take_signature(ca, is, &c, s->signature, out, e);
}

/* A frozen CRL would lack its entries, and is dropped.  The node has signed no
 * number above this one, so the next freeze may use such a number again. */
enum code crl_replace(struct ca *ca, const uint8_t issuer[CA_KEY_ID_LEN],
    const struct ca_crl *facts, struct span tbs, struct err *e)
{
	uint8_t key[BYTES_KEY_LEN];
	struct ca_crl c;
	enum code rc = crl_get(ca, issuer, &c, e);

	if (rc == E_OK && c.frozen_number != c.number)
		rc = bytes_drop(ca, c.issuer, c.frozen_number, e);
	if (rc != E_OK || (rc = bytes_drop(ca, c.issuer, c.number, e)) != E_OK)
		return rc;
	/* It is a lost node's, and the heir may have signed the frozen one. */
	if (facts->number <= c.skipped)
		c.skipped = ca_crl_last_number(&c);
	c.offline = 1;
	c.number = c.frozen_number = facts->number;
	c.entries = c.frozen_entries = facts->entries;
	c.signed_index = c.dirty_index = ca->at;
	c.signature = facts->signature;
	sha256_of(c.sha256, tbs);
	memcpy(c.frozen_sha256, c.sha256, SHA256_LEN);
	rc = state_put(
	    ca, CA_T_CRL_BYTES, bytes_key(key, c.issuer, c.number), tbs, e);
	return rc == E_OK ? crl_put(ca, &c, e) : rc;
}

enum code crl_for_life(struct ca *ca, const struct ca_issuer *is,
    struct span signature, struct ca_result *out, struct err *e)
{
	struct ca_crl c = {.dirty_index = ca->at,
	    .frozen_index = ca->at,
	    .frozen_number = 1,
	    .frozen_this_s = is->not_before_s,
	    .frozen_next_s = is->not_after_s,
	    .frozen_ms = ca->meta.time_ms};
	enum code rc;

	memcpy(c.issuer, is->key_id, CA_KEY_ID_LEN);
	rc = freeze_bytes(ca, is, &c, out, e);
	return rc == E_OK && !refused(out)
		   ? take_signature(ca, is, &c, signature, out, e)
		   : rc;
}
