#include "cli/approval/checks.h"

#include <string.h>

#include "base/clock.h"
#include "ca/apply/address.h"
#include "ca/apply/gains.h"
#include "ca/apply/rebase.h"
#include "ca/apply/standing.h"
#include "cli/approval/replaced.h"
#include "cli/certs/suspension_check.h"
#include "cli/change/left.h"
#include "cli/change/precheck.h"
#include "cli/change/restoring.h"
#include "cli/admission/approve.h"
#include "cli/cleanup.h"
#include "cli/foreign/own_endpoint.h"
#include "cli/domain/distrust.h"
#include "cli/issuers/shared_cert.h"
#include "cli/issuers/successors.h"
#include "cli/policy/profile_subject.h"
#include "cli/policy/recovery_cluster.h"
#include "cli/policy/settings.h"
#include "cli/policy/signatures.h"
#include "cli/roots/corporate.h"
#include "cli/roots/rotation.h"
#include "cli/session/standing.h"
#include "cli/term/output.h"
#include "json/json.h"
#include "pki/fit.h"
#include "pki/issuer_keys.h"
#include "wire/wire.h"

/* One command, between the states that the others leave. */
struct step {
	struct session *s;
	const struct checks *k;
	const struct ca_admin *c;
	const struct ca_view *was;
	const struct ca_view *is; /* NULL: refused, or it sets a profile */
	bool unchanged;           /* since the approval request was written */
};

/* ---- Settings ---- */

static enum code check_policy(const struct step *t, struct err *e)
{
	(void)e;
	signatures_warn_lowered(t->s->err, t->was, &t->c->u.set_policy);
	recovery_cluster_warn(t->s->err, t->was, &t->c->u.set_policy);
	return E_OK;
}

static enum code check_cluster(const struct step *t, struct err *e)
{
	(void)e;
	if (!t->c->u.set_cluster.removed)
		cluster_warn(t->s->err, &t->c->u.set_cluster);
	if (t->is != NULL && ca_witness_has_keys(t->is, &t->c->u.set_cluster))
		(void)fprintf(t->s->err,
		    "Warning: whoever runs the witness node of cluster %.*s "
		    "could then choose its signing keys, and get identities.\n",
		    SPAN_ARG(t->c->u.set_cluster.name));
	return E_OK;
}

static enum code check_operator(const struct step *t, struct err *e)
{
	(void)e;
	replaced_warn(t->s->err, t->was, &t->c->u.set_operator);
	return E_OK;
}

/* Appends the profile as a command has it, but without its clients. */
static bool add_without_clients(struct buf *out, const struct ca_profile *p)
{
	static const uint8_t nonce[CA_NONCE_LEN];
	struct ca_admin c = {.kind = CA_ADMIN_SET_PROFILE, .u.set_profile = *p};

	c.u.set_profile.clients_n = 0;
	return wire_admin_payload(
		   out, p->name, SPAN_EMPTY, nonce, 0, &c, 1, NULL) == E_OK;
}

static bool changes_only_clients(const struct step *t)
{
	const struct ca_profile *p = &t->c->u.set_profile;
	const struct ca_profile *had = ca_view_profile(t->was, p->name);
	CLEANUP(buf_free) struct buf was = {0}, is = {0};

	return had != NULL && add_without_clients(&was, had) &&
	       add_without_clients(&is, p) &&
	       span_eq(buf_span(&was), buf_span(&is));
}

/* A client must be removable from a profile that fits no longer. */
static enum code check_profile(const struct step *t, struct err *e)
{
	const struct ca_profile *p = &t->c->u.set_profile;
	enum code rc;

	if (p->removed ||
	    (t->k->refusal.code == E_OK && changes_only_clients(t)))
		return E_OK;
	if ((rc = profile_check_chain(t->s->err, t->was, p, e)) == E_OK)
		profile_warn(t->s->err, p);
	return rc;
}

/* ---- Nodes ---- */

static enum code check_node(const struct step *t, struct err *e)
{
	const struct ca_node *n = &t->c->u.set_node;

	if (!n->removed)
		return approve_check_addresses(t->s->err, t->was, n, e);
	return t->c->force ? E_OK : left_without_node(t->s, t->was, n->id, e);
}

static enum code check_restore(const struct step *t, struct err *e)
{
	const struct ca_restore *r = &t->c->u.restore;
	enum code rc = restoring_check(t->s, t->was, t->c, e);

	if (rc != E_OK)
		return rc;
	restoring_tell_log(t->s, t->c);
	return approve_check_addresses(t->s->err, t->was, &r->heir, e);
}

static enum code check_address(const struct step *t, struct err *e)
{
	const struct ca_node *n =
	    ca_view_node(t->was, t->c->u.set_address.node);
	struct ca_node moved;

	if (n == NULL)
		return E_OK;
	moved = *n;
	ca_address_give(&moved, &t->c->u.set_address);
	return approve_check_addresses(t->s->err, t->was, &moved, e);
}

/* ---- Issuers ---- */

/* `issuer rotate --key` begins with such an issuer. */
static enum code check_key_kind(
    const struct step *t, const struct ca_node *n, uint32_t kind, struct err *e)
{
	uint32_t had = successors_kind(t->was, n);
	char cluster[CA_NAME_MAX + 1];
	enum code rc = E_OK;

	if (t->c != t->k->commands || kind == had)
		return E_OK;
	(void)snprintf(cluster, sizeof(cluster), "%.*s", SPAN_ARG(n->cluster));
	if (!t->c->force && (had & CA_KEYS_NOT_FOR_ISTIO) == 0 &&
	    (kind & CA_KEYS_NOT_FOR_ISTIO) != 0)
		rc = left_for_mesh(t->s->args, t->s, cluster, e);
	if (rc != E_OK || kind < CA_KEY_MLDSA44)
		return rc;
	rc = successors_check_ml_dsa(t->s, t->was, e);
	/* A node that has stopped since has answered the requester. */
	return t->unchanged && (rc == E_UNAVAILABLE || rc == E_TIMEOUT) ? E_OK
									: rc;
}

/* A root rotation certifies the same key again. */
static bool is_fresh(const struct ca_view *v, struct span spki)
{
	for (size_t i = 0; i < v->issuers_n; i++)
		if (span_eq(v->issuers[i].spki, spki))
			return false;
	return true;
}

/* An earlier release may have signed it differently, which is no reason to
 * refuse it while nothing has changed. */
static enum code check_cert(
    const struct step *t, const struct ca_node *n, bool fresh, struct err *e)
{
	struct span cert = t->c->u.add_issuer.cert;
	struct issuer_plan plan;

	if (t->unchanged)
		return E_OK;
	if (n == NULL)
		return shared_cert_check(t->s, t->was, cert, fresh, e);
	plan = issuer_plan_of(t->was, n->cluster, clock_unix_ms() / 1000);
	return issuer_cert_check(
	    &plan, cert, fresh ? ISSUER_END | ISSUER_LIMITS : 0, e);
}

static enum code check_issuer_of(
    const struct step *t, struct span spki, struct err *e)
{
	const struct ca_node *n = ca_view_node(t->was, t->c->u.add_issuer.node);
	bool fresh = is_fresh(t->was, spki);
	enum code rc = check_cert(t, n, fresh, e);

	if (rc != E_OK || !fresh)
		return rc;
	if (n != NULL)
		return check_key_kind(t, n, ca_key_kind(spki), e);
	return shared_cert_serves(t->s->err, t->was, t->c->u.add_issuer.cert,
	    t->c->force || t->unchanged, e);
}

static enum code check_new_issuer(const struct step *t, struct err *e)
{
	CLEANUP(buf_free) struct buf spki = {0};
	enum code rc;

	if (t->is == NULL)
		return E_OK;
	if ((rc = pki_cert_spki(&spki, t->c->u.add_issuer.cert, e)) == E_OK)
		rc = check_issuer_of(t, buf_span(&spki), e);
	return rc;
}

static enum code check_delegate(const struct step *t, struct err *e)
{
	struct issuer_plan plan = issuer_plan_of(
	    t->was, t->c->u.delegate.cluster, clock_unix_ms() / 1000);

	plan.flags = 0;
	return t->is != NULL && !t->unchanged
		   ? issuer_cert_check(
			 &plan, t->c->u.delegate.cert, ISSUER_END, e)
		   : E_OK;
}

static enum code check_ended_issuer(const struct step *t, struct err *e)
{
	const uint8_t *key_id = t->c->kind == CA_ADMIN_RETIRE_ISSUER
				    ? t->c->u.retire_issuer
				    : t->c->u.revoke_issuer.issuer;

	return t->c->force ? E_OK : left_without_key(t->s, t->was, key_id, e);
}

/* ---- Roots ---- */

/* The way out of a revoked chain or a stale CRL must not need a good one. */
static enum code check_chain(const struct step *t,
    const struct ca_upstream *had, const struct ca_upstream *u, struct err *e)
{
	const struct ca_issuer *revoked;
	bool same = had->certs_n == u->certs_n &&
		    (ca_upstream_anchors(had) || !ca_upstream_anchors(u));

	if (ca_upstream_anchors(u) && !ca_upstream_anchors(had) &&
	    !ca_upstream_anchors(&t->was->upstream) &&
	    (revoked = distrust_former_issuer(
		 t->was, had != &t->was->upstream)) != NULL)
		(void)fprintf(t->s->err,
		    "Warning: the revoked issuer %.*s of an earlier root may "
		    "verify under the corporate root, if that has certified "
		    "the earlier one. Whoever has its key could then pose as "
		    "istiod or as a node.\n",
		    SPAN_ARG(revoked->name));
	for (size_t i = 0; same && i < u->certs_n; i++)
		same = span_eq(had->certs[i], u->certs[i]);
	return same || u->certs_n == 0 || t->is == NULL
		   ? E_OK
		   : corporate_check_again(t->s, t->was, u, e);
}

/* Only --force replaces a corporate anchor with another corporate root. */
static enum code check_upstream(const struct step *t, struct err *e)
{
	const struct ca_upstream *had = &t->was->upstream,
				 *u = &t->c->u.set_upstream.to;

	if (t->c->force && ca_upstream_anchors(had) && u->certs_n > 0 &&
	    !span_eq(ca_upstream_anchor(had, t->was->root_cert),
		u->certs[u->certs_n - 1]) &&
	    own_endpoint_is_served(t->s, t->was))
		(void)fputs(
		    "Warning: trust domains that poll the bundle endpoint do "
		    "not know this corporate root. Give them a new first "
		    "bundle (quorate federate endpoint).\n",
		    t->s->err);
	/* Only the nodes know whether a corporate CRL lists the chain. */
	if (ca_upstream_anchors(had) && !ca_upstream_anchors(u))
		(void)fputs(
		    "Proxies will no longer check the corporate CRLs, so what "
		    "the corporate CA has cut off by revoking quorate's chain "
		    "passes again.\n",
		    t->s->err);
	return check_chain(t, had, u, e);
}

static struct rotation_gate gate_of(const struct step *t)
{
	return (struct rotation_gate){.s = t->s,
	    .force = t->c->force,
	    .wait_s = t->k->wait_s,
	    .requested = t->k->decided_on.len > 0 && !t->k->was_waived};
}

static enum code check_takeover(const struct step *t, struct err *e)
{
	const struct rotation_gate gate = gate_of(t);

	return rotation_other_root(t->was) != NULL
		   ? rotation_check_takeover(&gate, e)
		   : E_OK;
}

/* Nodes sign no certificate that the constraints of an imported CA reject. */
static enum code check_cross(const struct step *t, struct err *e)
{
	struct pki_path path = {0};
	CLEANUP(buf_free) struct buf warnings = {0};
	enum code rc;

	pki_path_add_imported(&path, t->is);
	if ((rc = pki_fit_view(&path, t->is, true, &warnings, e)) == E_OK)
		output_warnings(t->s->err, buf_span(&warnings));
	return rc;
}

static enum code check_bundle(const struct step *t, struct err *e)
{
	static const struct ca_bundle none;
	const struct rotation_gate gate = gate_of(t);
	const struct ca_bundle *b = &t->c->u.set_trust_bundle;
	const struct ca_bundle *had = rotation_other_root(t->was);

	if (rotation_is_ended_by(t->was, t->c))
		return t->k->rotates ? rotation_check_end(&gate, e) : E_OK;
	if (t->is == NULL || !span_eq(b->trust_domain, t->was->trust_domain))
		return E_OK;
	had = had != NULL ? had : &none;
	if (b->of == CA_BUNDLE_NEXT)
		return check_chain(t, &had->upstream, &b->upstream, e);
	return b->of == CA_BUNDLE_OTHERS && b->cross.len > 0 &&
		       !span_eq(b->cross, had->cross)
		   ? check_cross(t, e)
		   : E_OK;
}

/* ---- All commands ---- */

/* Below level 10 the log would take it. */
static enum code check_gains(const struct step *t, struct err *e)
{
	struct ca_result r = {0};

	return ca_gains_check(t->was, t->c, &r)
		   ? E_OK
		   : err_set(e, r.code, "%s", r.why);
}

static const struct {
	enum ca_admin_kind kind;
	enum code (*check)(const struct step *t, struct err *e);
} table[] = {
    {CA_ADMIN_SET_POLICY, check_policy},
    {CA_ADMIN_SET_CLUSTER, check_cluster},
    {CA_ADMIN_SET_OPERATOR, check_operator},
    {CA_ADMIN_SET_PROFILE, check_profile},
    {CA_ADMIN_SET_NODE, check_node},
    {CA_ADMIN_RESTORE, check_restore},
    {CA_ADMIN_SET_ADDRESS, check_address},
    {CA_ADMIN_ADD_ISSUER, check_new_issuer},
    {CA_ADMIN_DELEGATE, check_delegate},
    {CA_ADMIN_RETIRE_ISSUER, check_ended_issuer},
    {CA_ADMIN_REVOKE_ISSUER, check_ended_issuer},
    {CA_ADMIN_SET_UPSTREAM, check_upstream},
    {CA_ADMIN_SET_ROOT, check_takeover},
    {CA_ADMIN_SET_TRUST_BUNDLE, check_bundle},
};

static bool is_unchanged(const struct session *s, const struct checks *k)
{
	const struct ca_view *v;

	return ca_replay_view(s->trust, &v, NULL) == E_OK &&
	       span_eq(k->decided_on, span_of(v->chain, SHA256_LEN));
}

static enum code take_step(struct session *s, struct checks *k,
    struct ca_replay *copy, struct ca_series *series, const struct ca_admin *c,
    struct err *e)
{
	struct step t = {
	    .s = s, .k = k, .c = c, .unchanged = is_unchanged(s, k)};
	enum code rc = ca_replay_suppose_next(copy, series, c, &k->refusal);

	t.was = series->was;
	if (rc == E_OK && c->kind != CA_ADMIN_SET_PROFILE)
		rc = ca_replay_view(copy, &t.is, e);
	else if (rc == E_DENIED)
		rc = E_OK;
	else if (rc != E_OK)
		(void)err_copy(e, rc, &k->refusal);
	if (rc == E_OK)
		rc = check_gains(&t, e);
	for (size_t i = 0; rc == E_OK && i < sizeof(table) / sizeof(*table);
	     i++)
		if (table[i].kind == c->kind)
			rc = table[i].check(&t, e);
	return rc;
}

/* A finalization depends on the members' confirmations, which are not here. */
static bool can_be_judged(const struct checks *k)
{
	return k->n > 0 && ca_changes_trust(k->commands[0].kind) &&
	       k->commands[0].kind != CA_ADMIN_SET_LEVEL;
}

enum code checks_copy_trust(struct ca_replay **copy, const struct session *s,
    const struct checks *k, struct err *e)
{
	enum code rc =
	    can_be_judged(k) ? ca_replay_copy(copy, s->trust, e) : E_NOTFOUND;

	if (rc != E_OK)
		return rc;
	ca_replay_advance(*copy, clock_unix_ms());
	ca_replay_rebase(*copy, k->decided_on);
	return ca_replay_suspend(*copy, &s->suspended, e);
}

static uint64_t trust_index(const struct session *s)
{
	const struct ca_view *v;

	return ca_replay_view(s->trust, &v, NULL) == E_OK ? v->trust_index : 0;
}

/* Only the end counts, because one request may replace an administrator. */
static enum code check_signers(
    struct session *s, struct ca_replay *copy, struct err *e)
{
	const struct ca_view *was, *is;
	enum code rc = ca_replay_view(s->trust, &was, e);

	if (rc == E_OK && (rc = ca_replay_view(copy, &is, e)) == E_OK)
		signatures_warn_spare_gone(s->err, was, is);
	return rc;
}

enum code checks_run(struct session *s, struct checks *k, struct err *e)
{
	CLEANUP(ca_replay_closep) struct ca_replay *copy = NULL;
	struct ca_series series = {0};
	uint64_t read_at;
	enum code rc;

	k->refusal = (struct err){0};
	if (!can_be_judged(k))
		return k->n > 0 ? suspension_check(s, k->commands, e) : E_OK;
	read_at = trust_index(s);
	if ((rc = standing_ask(s, e)) == E_OK)
		rc = checks_copy_trust(&copy, s, k, e);
	for (size_t i = 0; rc == E_OK && k->refusal.code == E_OK && i < k->n;
	     i++)
		rc = take_step(s, k, copy, &series, &k->commands[i], e);
	ca_series_end(&series);
	if (rc == E_OK && k->refusal.code == E_OK)
		rc = check_signers(s, copy, e);
	if (rc == E_OK && trust_index(s) != read_at)
		return err_set(
		    e, E_STALE, "the trust configuration has just changed");
	return rc == E_OK ? precheck(s, k->commands, k->n, k->decided_on, e)
			  : rc;
}
