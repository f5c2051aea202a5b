/* upstream.c -- Installs, renews and re-anchors the chain of a corporate CA.
 *
 * Every chain that nodes hand out verifies under both the corporate root and
 * the self-signed one.  So the anchor can change at once, unless certificates
 * are still valid that were issued under another corporate root, or none. */
#include "ca/apply/upstream.h"

#include <string.h>

#include "base/text.h"
#include "ca/apply/rebase.h"
#include "ca/apply/superseded.h"

/* ---- Rows ---- */

enum code upstream_put(
    struct ca *ca, const struct ca_upstream *u, struct err *e)
{
	return view_put(
	    ca, CA_T_META, span_str(META_UPSTREAM), row_upstream, u, e);
}

enum code upstream_skip_sequence(
    struct ca *ca, const struct ca_view *v, struct err *e)
{
	struct ca_upstream u = v->upstream;

	if (v->level < CA_LEVEL_1_2 || u.sequence >= ca->meta.time_ms)
		return E_OK;
	u.sequence = ca->meta.time_ms;
	return upstream_put(ca, &u, e);
}

static enum code superseded_del(
    struct ca *ca, const struct ca_superseded *s, struct err *e)
{
	uint8_t key[8];
	enum code rc = state_del(
	    ca, CA_T_SUPERSEDED, number_key(key, s->chain.sequence), e);

	view_changed(ca);
	return rc;
}

/* Only trust entries decide, so this cannot look at the certificates. */
static bool is_spent(
    const struct ca *ca, const struct ca_view *v, const struct ca_superseded *s)
{
	return ca_view_upstream_like(v, &s->chain) == NULL ||
	       s->chain.not_after_s < ca->meta.time_ms / 1000;
}

enum code upstream_prune(struct ca *ca, struct err *e)
{
	const struct ca_view *v;
	struct ca_view *held;
	enum code rc = view_current(ca, &v, e);

	if (rc != E_OK)
		return rc;
	held = ca_view_ref(ca->view);
	for (size_t i = 0; rc == E_OK && i < v->superseded_n; i++)
		if (is_spent(ca, v, &v->superseded[i]))
			rc = superseded_del(ca, &v->superseded[i], e);
	ca_view_unref(held);
	return rc == E_OK ? upstream_prune_crls(ca, e) : rc;
}

/* The chain that makes room in a full table: the oldest, and at level 9 the
 * oldest that no certificate can use.  NULL: out says why there is none. */
static const struct ca_superseded *choose_dropped(const struct ca *ca,
    const struct ca_view *v, bool force, struct ca_result *out)
{
	uint64_t first_s = UINT64_MAX;
	char when[32];

	if (v->level < CA_LEVEL_1_3)
		return &v->superseded[0];
	for (size_t i = 0; i < v->superseded_n; i++) {
		const struct ca_superseded *s = &v->superseded[i];
		uint64_t unused_s = superseded_unused_s(v, s);

		if (is_spent(ca, v, s) || unused_s <= ca->meta.time_ms / 1000)
			return s;
		if (unused_s < first_s)
			first_s = unused_s;
	}
	if (force)
		return &v->superseded[0];
	time_text_s(when, first_s);
	(void)refuse(out, CA_CONFLICT,
	    "the limit of %zu earlier corporate chains is reached, and all may "
	    "be in use; try again at %s (--force drops the oldest, and nodes "
	    "no longer see its revocation)",
	    v->superseded_n, when);
	return NULL;
}

/* Remembers the root's chain and anchor, unless next differs only in URLs. */
static enum code supersede(struct ca *ca, const struct ca_view *v,
    const struct ca_upstream *next, bool force, struct ca_result *out,
    struct err *e)
{
	struct ca_superseded s = {.chain = v->upstream,
	    .changed_ms = ca->meta.time_ms,
	    .settled_ms = ca->meta.time_ms + v->policy.issuer_settle_ms};
	bool same =
	    s.chain.certs_n == next->certs_n && s.chain.anchor == next->anchor;
	uint8_t key[8];
	enum code rc = E_OK;

	for (size_t i = 0; same && i < next->certs_n; i++)
		same = span_eq(s.chain.certs[i], next->certs[i]);
	if (same || s.chain.certs_n == 0 || v->level < CA_LEVEL_1_2)
		return E_OK;
	/* It would be pruned at once, so no other chain has to go for it. */
	if (v->level >= CA_LEVEL_1_3 && is_spent(ca, v, &s))
		return E_OK;
	/* Not ca_renewed_ms: a replay of trust knows of no merge. */
	s.renewed_ms = s.settled_ms + v->policy.ttl_max_s * 1000;
	if (s.renewed_ms < v->policy.longer_until_ms)
		s.renewed_ms = v->policy.longer_until_ms;
	if (v->superseded_n == ca_superseded_max(v->level)) {
		const struct ca_superseded *dropped =
		    choose_dropped(ca, v, force, out);

		if (dropped == NULL)
			return E_OK;
		rc = superseded_del(ca, dropped, e);
	}
	return rc == E_OK ? view_put(ca, CA_T_SUPERSEDED,
				number_key(key, s.chain.sequence),
				row_superseded, &s, e)
			  : rc;
}

/* ---- A new chain ---- */

/* May the entry leave out the CRL that covers u->certs[i]? */
static bool can_spare_crl(uint32_t level, const struct ca_upstream *had,
    const struct ca_upstream *u, size_t i)
{
	if (level >= CA_LEVEL_1_2 &&
	    (!ca_upstream_anchors(u) || !ca_upstream_anchors(had)))
		return !ca_upstream_anchors(u);
	for (size_t k = 1; k < had->certs_n; k++)
		if (memcmp(had->ids[k], u->ids[i + 1], SHA256_LEN) == 0)
			return true;
	return false;
}

/* Its dates are the command line's to check: an order may wait for signatures,
 * and nodes fetch a newer CRL as soon as they have the chain. */
static bool check_crl(const struct ca *ca, uint32_t level,
    const struct ca_upstream *had, const struct ca_upstream *u, size_t i,
    struct ca_result *out)
{
	struct ca_crl_facts f;
	struct err why = {0};

	if (u->crls[i].len == 0)
		return can_spare_crl(level, had, u, i) ||
		       forbid(out, CA_BAD_FORMAT,
			   "the CRL that covers certificate %zu of the chain "
			   "is missing; give it with --crl",
			   i + 1);
	if (!ca->crypto.upstream_crl(
		u->crls[i], u->certs[i + 1], u->certs[i], &f, &why))
		return forbid(out, CA_BAD_FORMAT,
		    "the CRL for certificate %zu of the chain: %s", i + 1,
		    why.text);
	return !f.revoked ||
	       forbid(out, CA_NOT_ALLOWED,
		   "certificate %zu of the chain is revoked; ask the corporate "
		   "CA for a new one",
		   i + 1);
}

bool upstream_check(const struct ca *ca, uint32_t level, struct span root,
    const struct ca_upstream *had, struct ca_upstream *u, struct ca_result *out)
{
	struct err why = {0};

	if (u->certs_n < 2 || u->certs_n > CA_UPSTREAM_MAX)
		return forbid(out, CA_BAD_FORMAT,
		    "a corporate chain has the subordinate certificate and "
		    "from 1 to %d CAs above it",
		    CA_UPSTREAM_MAX - 1);
	if (!ca->crypto.upstream(root, u, &why))
		return forbid(out, CA_BAD_FORMAT, "%s", why.text);
	if (u->not_after_s < ca->meta.time_ms / 1000)
		return forbid(out, CA_EXPIRED,
		    "a certificate of the corporate chain has expired; ask the "
		    "corporate CA for a new one");
	for (size_t i = 0; i + 1 < u->certs_n; i++)
		if (!check_crl(ca, level, had, u, i, out))
			return false;
	return true;
}

/* ---- Genesis ---- */

enum code upstream_genesis(struct ca *ca, const struct ca_genesis *g,
    struct ca_result *out, struct err *e)
{
	static const struct ca_upstream none;
	struct ca_upstream u = g->upstream;
	enum code rc;

	if (u.certs_n == 0 ||
	    !upstream_check(ca, g->level.level, g->root_cert, &none, &u, out))
		return E_OK;
	rc = upstream_put(ca, &u, e);
	return rc == E_OK ? upstream_take_crls(ca, &u, e) : rc;
}

/* ---- The command ---- */

static bool add_sized(struct buf *out, struct span s)
{
	return buf_add_u32be(out, (uint32_t)s.len) && buf_add_span(out, s);
}

bool upstream_add_signed(struct buf *out, const struct ca_upstream *u)
{
	bool ok = buf_add_u8(out, (uint8_t)u->anchor) &&
		  buf_add_u8(out, (uint8_t)u->certs_n);

	for (size_t i = 0; i < u->certs_n; i++)
		ok = ok && add_sized(out, u->certs[i]) &&
		     add_sized(out, u->urls[i]);
	return ok;
}

static bool upstream_input(
    struct buf *out, struct span chain, const struct ca_upstream *u)
{
	return buf_add_str(out, "quorate upstream v1") && buf_add_u8(out, 0) &&
	       buf_add_span(out, chain) && upstream_add_signed(out, u);
}

bool ca_upstream_input(
    struct buf *out, const struct ca_view *v, const struct ca_upstream *u)
{
	return upstream_input(out, span_of(v->chain, SHA256_LEN), u);
}

static enum code check_signed(const struct ca *ca, const struct ca_view *v,
    const struct ca_admin *c, struct ca_result *out, struct err *e)
{
	struct buf input = {0};
	enum code rc = upstream_input(&input, rebase_decided_on(ca, v),
			   &c->u.set_upstream.to)
			   ? E_OK
			   : err_nomem(e);

	if (rc == E_OK &&
	    !ca->crypto.verify_issuer(ca->crypto.ctx, v->root.spki,
		buf_span(&input), c->u.set_upstream.root_sig))
		(void)refuse(out, CA_BAD_SIGNATURE,
		    "the root key did not sign this corporate chain");
	buf_free(&input);
	return rc;
}

static bool same_top(const struct ca_upstream *a, const struct ca_upstream *b)
{
	return a->certs_n > 0 && memcmp(a->ids[a->certs_n - 1],
				     b->ids[b->certs_n - 1], SHA256_LEN) == 0;
}

/* Has every workload renewed since the chains or the anchor last changed? */
static bool check_settled(
    const struct ca *ca, const struct ca_view *v, struct ca_result *out)
{
	uint64_t since_ms = v->upstream.changed_ms;
	uint64_t until_ms = ca_roots_settled_ms(v);

	if (since_ms != 0 && until_ms < ca_renewed_ms(v, since_ms))
		until_ms = ca_renewed_ms(v, since_ms);
	return ca->meta.time_ms >= until_ms ||
	       forbid(out, CA_CONFLICT,
		   "some workloads have not renewed since the roots last "
		   "changed; try again in %llu s (--force cuts those workloads "
		   "off)",
		   (unsigned long long)(until_ms - ca->meta.time_ms + 999) /
		       1000);
}

/* Will old and new certificates verify under the old and the new bundle? */
static bool check_step(const struct ca *ca, const struct ca_view *v,
    const struct ca_upstream *u, struct ca_result *out)
{
	const struct ca_upstream *had = &v->upstream;
	const struct ca_bundle *b = ca_view_bundle(v, v->trust_domain);

	if (same_top(had, u) &&
	    (!ca_upstream_anchors(u) || ca_upstream_anchors(had)))
		return true;
	if (!same_top(had, u) &&
	    (ca_upstream_anchors(u) || ca_upstream_anchors(had)))
		return forbid(out, CA_CONFLICT,
		    "workloads do not trust this chain's corporate root yet; "
		    "run quorate root rotate, or install it while the anchor "
		    "is own (--force cuts workloads off until they renew)");
	if (b != NULL && b->certs_n > 0 &&
	    (b->of != CA_BUNDLE_OTHERS || b->cross.len > 0))
		return forbid(out, CA_CONFLICT, "%s",
		    b->of == CA_BUNDLE_OTHERS
			? "a migration from another CA is in progress; run "
			  "quorate root withdraw first"
			: "a root rotation is in progress; continue it with "
			  "quorate root rotate first");
	return had->certs_n == 0 || check_settled(ca, v, out);
}

enum code upstream_set(struct ca *ca, const struct ca_view *v,
    const struct ca_admin *c, struct ca_result *out, struct err *e)
{
	const struct ca_upstream *had = &v->upstream;
	struct ca_upstream u = c->u.set_upstream.to;
	enum code rc;

	if (!upstream_check(ca, v->level, v->root_cert, had, &u, out))
		return E_OK;
	rc = check_signed(ca, v, c, out, e);
	if (rc != E_OK || refused(out) ||
	    (!c->force && !check_step(ca, v, &u, out)))
		return rc;
	u.changed_ms = same_top(had, &u) && had->anchor == u.anchor
			   ? had->changed_ms
			   : ca->meta.time_ms;
	u.sequence = had->sequence + 1;
	if ((rc = supersede(ca, v, &u, c->force, out, e)) != E_OK ||
	    refused(out) || (rc = upstream_put(ca, &u, e)) != E_OK ||
	    (rc = upstream_take_crls(ca, &u, e)) != E_OK)
		return rc;
	return upstream_prune(ca, e);
}
