/* istiod.c -- an istiod serves sidecars and webhooks with a certificate that
 * Istio's chart mounts from the Secret istiod-tls.  The profile "istiod", as
 * operators signed it, says which names it has and which account: the cluster's
 * own node keeps the Secret in that account's namespace. */
#include "node/core/node.h"
#include "node/core/self.h"
#include "node/issuance/publish.h"
#include "node/kube/istiod.h"
#include "node/raft/proposals.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/log_event.h"
#include "base/shown.h"
#include "json/json.h"

#define RETRY_MS 5000
#define FAILURES_QUIET 2 /* an election, or a setup in two commands */
/* Nobody renews it while this node is down, so it is kept nearly new: it is
 * replaced after this part of its lifetime, but at most hourly. */
#define RENEW_PART 24
#define RENEW_AFTER_S 3600

static void made_free(struct istiod *i)
{
	EVP_PKEY_free(i->key);
	buf_free(&i->spki);
	ca_view_unref(i->view);
	i->key = NULL;
	i->view = NULL;
}

/* ---- What it is for ---- */

static const struct ca_profile *profile_of(const struct node *n)
{
	const struct ca_profile *p =
	    ca_view_profile(n->view, span_str(ISTIOD_PROFILE));

	return p != NULL && p->doors == 0 &&
		       ca_profile_is_in(p, span_str(n->datadir.config.cluster))
		   ? p
		   : NULL;
}

static uint64_t lifetime_s(const struct node *n)
{
	const struct ca_policy *p = &n->view->policy;

	return p->istiod_ttl_s != 0 ? p->istiod_ttl_s : p->ttl_max_s;
}

/* Its names, its lifetime, what is above it in its chain, and the roots in
 * ca.crt, which istiod may prefer to those in the ConfigMap. */
static void sum_inputs(
    uint8_t out[SHA256_LEN], const struct node *n, const struct ca_profile *p)
{
	const struct ca_issuer *is = node_newest_issuer(n);
	struct span issuer = is != NULL ? is->cert : SPAN_EMPTY;
	struct pki_chain above = pki_chain_above(n->view, issuer);
	struct buf all = {0};

	buf_printf(&all, "%llu", (unsigned long long)lifetime_s(n));
	for (size_t i = 0; i < p->accounts_n; i++)
		buf_printf(&all, " %.*s", SPAN_ARG(p->accounts[i]));
	for (size_t i = 0; i < p->dns_n; i++) {
		buf_add_str(&all, ",");
		buf_add_span(&all, p->dns[i]);
	}
	buf_add_span(&all, issuer);
	for (size_t i = 0; i < above.n; i++)
		buf_add_span(&all, above.certs[i]);
	buf_add_span(&all, ca_upstream_anchor(&n->view->upstream, SPAN_EMPTY));
	buf_add_span(&all, buf_span(&n->root_bundle));
	sha256_of(out, buf_span(&all));
	buf_free(&all);
}

/* ---- The certificate ---- */

static enum code hand_over(
    struct node *n, const struct front_issued *r, struct err *e)
{
	struct buf key = {0}, chain = {0};
	enum code rc = pki_key_to_pem(&key, n->istiod->key, e);

	if (rc == E_OK)
		rc = front_chain(r, &chain, e);
	if (rc == E_OK)
		rc = kube_serving(n->kube,
		    &(struct kube_serving){.ns = n->istiod->ns,
			.chain = buf_span(&chain),
			.key = buf_span(&key),
			.roots = r->root_bundle,
			.needed = n->istiod->needed},
		    e);
	pki_wipe(&key);
	buf_free(&chain);
	return rc;
}

static void note_failure(struct istiod *i, const struct err *e)
{
	log_event(EV_istiod_certificate_waits, "code=%s why=\"%s\"",
	    code_name(e->code), e->text);
	text_fit(i->refused, sizeof(i->refused), "%s", e->text);
	i->failures++;
}

static void note_success(struct istiod *i)
{
	uint64_t half_s = i->issue.not_before_s / 2 + i->issue.not_after_s / 2;
	uint64_t part_s = i->issue.ttl_s / RENEW_PART;
	uint64_t soon_s = clock_unix_ms() / 1000 +
			  (part_s > RENEW_AFTER_S ? part_s : RENEW_AFTER_S);

	memcpy(i->inputs, i->asked, sizeof(i->inputs));
	i->renew_s = half_s < soon_s ? half_s : soon_s;
	i->expires_s = i->issue.not_after_s;
	i->failures = 0;
}

static void on_issued(void *arg, const struct front_issued *r)
{
	struct node *n = arg;
	struct istiod *i = n->istiod;
	struct err e = {0};
	enum code rc = r->code;

	i->asking = false;
	if (rc != E_OK)
		err_set(&e, rc, "%s", r->why);
	else
		rc = hand_over(n, r, &e);
	if (rc == E_OK)
		note_success(i);
	else
		note_failure(i, &e);
	made_free(i);
}

static enum code ask(struct node *n, const struct ca_profile *p, struct err *e)
{
	struct istiod *i = n->istiod;
	const struct config *c = &n->datadir.config;
	const struct spiffe_id *id = &i->names.id;
	enum code rc;

	i->renew_s = 0; /* if this fails, it is asked again */
	istiod_names_of(&i->names, p);
	if (i->names.dns_n == 0)
		return err_set(e, E_INVAL,
		    "profile istiod allows none of istiod's names; add "
		    "istiod.%.*s.svc with quorate profile set istiod --dns",
		    SPAN_ARG(id->ns));
	rc = pki_key_new(CA_KEY_P256, &i->key, e);
	if (rc == E_OK)
		rc = pki_key_spki(&i->spki, i->key, e);
	if (rc != E_OK)
		return rc;
	snprintf(i->ns, sizeof(i->ns), "%.*s", SPAN_ARG(id->ns));
	snprintf(i->uri, sizeof(i->uri), "spiffe://%s/ns/%s/sa/%.*s",
	    c->trust_domain, i->ns, SPAN_ARG(id->sa));
	snprintf(i->requester, sizeof(i->requester),
	    "system:serviceaccount:%s:%.*s", i->ns, SPAN_ARG(id->sa));
	i->view = ca_view_ref(n->view);
	i->issue = (struct ca_issue){.profile = CA_PROFILE_NAMED,
	    .uri = span_str(i->uri),
	    .spki = buf_span(&i->spki),
	    .via = CA_VIA_POD,
	    .cluster = span_str(c->cluster),
	    .requester = span_str(i->requester),
	    .ttl_s = lifetime_s(n),
	    .dns_n = i->names.dns_n};
	memcpy(i->issue.dns, i->names.dns, sizeof(i->issue.dns));
	i->asking = true;
	proposals_issue(n, &i->issue, on_issued, n);
	return E_OK;
}

/* ---- A mesh that had a CA ---- */

/* Chains lead to the mesh's old root through the cross-certificate, or else
 * through the corporate CAs if the old CA is below them too. */
static struct pki_chain path_to_old_root(const struct ca_view *v)
{
	const struct ca_bundle *b = ca_view_bundle(v, v->trust_domain);
	struct pki_chain c = {0};

	if (b == NULL || b->certs_n == 0 || b->of != CA_BUNDLE_OTHERS)
		return c;
	if (b->cross.len > 0 && !ca_upstream_anchors(&v->upstream))
		return pki_cross_path(b);
	for (; c.n + 1 < v->upstream.certs_n; c.n++)
		c.certs[c.n] = v->upstream.certs[c.n];
	return c;
}

bool istiod_vouches(void *ctx, struct span roots)
{
	struct ca_view *v = node_view(ctx);
	struct pki_chain c =
	    v != NULL ? path_to_old_root(v) : (struct pki_chain){0};
	bool vouches =
	    c.n > 0 && (roots.len == 0 || pki_chain_reaches(&c, roots));

	ca_view_unref(v);
	return vouches;
}

/* ---- By the clock ---- */

/* Also if that cannot be read: a needless renewal does no harm. */
static bool is_revoked(struct node *n)
{
	const struct ca_issue *i = &n->istiod->issue;
	struct ca_revoked r;

	return ca_revoked_get(n->ca, i->issuer, i->serial, &r, NULL) !=
		   E_NOTFOUND ||
	       preview_revokes(n, i->issuer, i->serial, NULL);
}

/* Offline, a certificate ends with its issuer's CRL.  Once one does, the next
 * would last no longer. */
static bool is_old(const struct node *n)
{
	const struct istiod *i = n->istiod;

	if (i->issue.not_before_s > clock_unix_ms() / 1000)
		return true; /* it was dated by a clock that was ahead */
	if (i->renew_s != 0 && n->offline.since_ms != 0 &&
	    i->issue.offline_ms != 0 && i->issue.ttl_s < lifetime_s(n))
		return false;
	return clock_unix_ms() / 1000 >= i->renew_s;
}

static void renew_if_due(struct node *n, const struct ca_profile *p)
{
	struct istiod *i = n->istiod;
	uint64_t now_ms = clock_mono_ms();
	uint8_t inputs[SHA256_LEN];
	struct err e = {0};

	if (i->asking || now_ms < i->retry_ms)
		return;
	sum_inputs(inputs, n, p);
	if (!is_old(n) && memcmp(inputs, i->inputs, sizeof(inputs)) == 0 &&
	    !is_revoked(n))
		return;
	i->retry_ms = now_ms + RETRY_MS;
	memcpy(i->asked, inputs, sizeof(inputs));
	if (ask(n, p, &e) != E_OK) {
		note_failure(i, &e);
		made_free(i);
	}
}

/* NULL: all is well, or operators want no certificate here. */
static const char *obstacle(struct node *n, const struct ca_profile *p)
{
	struct istiod *i = n->istiod;
	char why[200];

	if (p == NULL)
		return clock_unix_ms() / 1000 < i->expires_s
			   ? "profile istiod was removed, has --protocol, or omits "
			     "this cluster; restore it if istiod still uses "
			     "the Secret"
			   : NULL;
	/* A new node waits for its issuer, and /readyz says so. */
	if (i->expires_s == 0 && node_issuer(n, why, sizeof(why)) == NULL)
		i->failures = 0;
	return i->failures > FAILURES_QUIET ? i->refused : NULL;
}

static void set_alarm(struct istiod *i, const char *why)
{
	uint64_t now_s = clock_unix_ms() / 1000;
	char when[32], expiry[48] = "";

	if (i->expires_s != 0) {
		time_text_from(when, i->expires_s, now_s);
		snprintf(expiry, sizeof(expiry), " and %s %s",
		    i->expires_s < now_s ? "expired" : "expires", when);
	}
	snprintf(i->alarm, sizeof(i->alarm),
	    "the certificate for istiod-tls is not being renewed%s: %s", expiry,
	    why);
}

/* The Secret may get a better certificate from the cluster's other node, or
 * from an operator once this one has expired. */
static void withdraw_if_outdated(struct node *n)
{
	struct istiod *i = n->istiod;

	if (clock_unix_ms() / 1000 < i->expires_s && !publish_stands_by(n))
		return;
	kube_serving_withdraw(n->kube);
	i->renew_s = 0;
}

/* A cluster without an istiod need not have the Secret.  Once it was filled, it
 * is needed until operators take the profile or kubernetes.istiod away. */
static void set_needed(struct node *n, bool needed)
{
	if (needed == n->istiod->needed)
		return;
	if ((needed ? datadir_put(
			  n->dir, DATADIR_ISTIOD_TLS, SPAN_EMPTY, 0600, NULL)
		    : datadir_drop(n->dir, DATADIR_ISTIOD_TLS, NULL)) == E_OK)
		n->istiod->needed = needed;
}

void istiod_check(struct node *n)
{
	const struct ca_profile *p;
	const char *why;
	char refusal[200];

	if (n->kube == NULL || n->view == NULL)
		return;
	n->istiod->alarm[0] = '\0';
	withdraw_if_outdated(n);
	if (!publish_serves(n))
		return;
	p = profile_of(n);
	set_needed(n, p != NULL && (n->istiod->needed ||
				       kube_serving_was_written(n->kube)));
	if (p != NULL)
		renew_if_due(n, p);
	why = obstacle(n, p);
	if (why != NULL)
		set_alarm(n->istiod, why);
	else if (kube_serving_alarm(n->kube, refusal, sizeof(refusal)))
		snprintf(n->istiod->alarm, sizeof(n->istiod->alarm),
		    "the Secret istiod-tls cannot be written: %s", refusal);
}

enum code istiod_start(struct node *n, struct err *e)
{
	n->istiod = calloc(1, sizeof(*n->istiod));
	if (n->istiod == NULL)
		return err_nomem(e);
	n->istiod->needed = datadir_has(n->dir, DATADIR_ISTIOD_TLS);
	if (!n->datadir.config.kubernetes_istiod)
		set_needed(n, false);
	return E_OK;
}

void istiod_close(struct node *n)
{
	if (n->istiod != NULL)
		made_free(n->istiod);
	free(n->istiod);
	n->istiod = NULL;
}
