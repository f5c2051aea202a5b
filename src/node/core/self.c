/* self.c -- who this node is, and why it does not serve, or issue. */
#include "node/core/node.h"
#include "node/core/peers.h"
#include "node/core/self.h"
#include "node/issuance/crl_signing.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/log_event.h"

#define AWAITED_MS (10 * 60 * 1000ULL) /* after the issuer has settled */
#define CATCH_UP_S (14 * 86400ULL)     /* before the end of the issuer before */

const struct ca_node *node_self(const struct node *n)
{
	return n->view == NULL ? NULL : ca_view_node(n->view, n->id);
}

struct ca_view *node_view(void *ctx)
{
	struct node *n = ctx;
	struct ca_view *v;

	pthread_mutex_lock(&n->shared.lock);
	v = n->shared.view == NULL ? NULL : ca_view_ref(n->shared.view);
	pthread_mutex_unlock(&n->shared.lock);
	return v;
}

bool node_is_halted(const struct node *n)
{
	return n->diverged.why[0] != '\0' && n->diverged.forked == 0;
}

bool node_is_stuck(const struct node *n)
{
	return node_is_halted(n) || n->space.gone;
}

void node_diverged(struct node *n, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(n->diverged.why, sizeof(n->diverged.why), fmt, ap);
	va_end(ap);
	log_event(EV_diverged, "why=\"%s\"", n->diverged.why);
}

/* ---- The issuer ---- */

/* A node has one for each year.  The next one takes over once peers can have
 * its CRL: until then, and where a node lacks that, the one before goes on. */

/* The newest that has begun, and was there before `than`; NULL: of all. */
static const struct ca_issuer *newest(
    const struct node *n, const struct ca_issuer *than)
{
	uint64_t now_s = clock_unix_ms() / 1000;
	const struct ca_issuer *best = NULL;

	for (size_t i = 0; i < n->view->issuers_n; i++) {
		const struct ca_issuer *is = &n->view->issuers[i];

		if (is->node == n->id && is->not_before_s <= now_s &&
		    (than == NULL || is->not_before_s < than->not_before_s) &&
		    (best == NULL || is->not_before_s > best->not_before_s) &&
		    !ca_issuer_passed_over(n->view, is))
			best = is;
	}
	return best;
}

const struct ca_issuer *node_newest_issuer(const struct node *n)
{
	return n->view == NULL ? NULL : newest(n, NULL);
}

/* Envoy refuses every peer whose issuer's CRL it does not hold: so nobody gets
 * a leaf before every node in reach publishes the CRL.  One that does not in
 * ten minutes has a trouble of its own, or lies: the others go on.  While the
 * issuer before signs, none is left behind, whether it is in reach or not:
 * until_ms says how long. */
static bool awaits_crl(struct node *n, const struct ca_issuer *is,
    uint64_t until_ms, char *why, size_t size)
{
	const struct ca_crl *c = ca_view_crl(n->view, is->key_id);
	uint64_t now = clock_mono_ms();
	uint64_t least_ms = ca_issuer_from_ms(n->view, is) + AWAITED_MS;

	if (c == NULL || c->number == 0) {
		snprintf(why, size, "this node's issuer has no CRL yet");
		return true;
	}
	if (memcmp(n->crls.everywhere, is->key_id, CA_KEY_ID_LEN) == 0 ||
	    clock_unix_ms() >= (until_ms > least_ms ? until_ms : least_ms))
		return false;
	for (size_t i = 0; i < n->peers_n; i++) {
		const struct peer *p = &n->peers[i];
		bool heard =
		    p->heard_ms != 0 && now - p->heard_ms < NODE_CRL_HEARD_MS;

		if (p->in_mesh && (heard || until_ms != 0) &&
		    memcmp(p->has_crl, is->key_id, CA_KEY_ID_LEN) != 0) {
			snprintf(why, size,
			    "waiting for node %llu to publish the CRL of "
			    "this node's issuer",
			    (unsigned long long)p->id);
			return true;
		}
	}
	/* From here on who comes later gets it. */
	memcpy(n->crls.everywhere, is->key_id, CA_KEY_ID_LEN);
	return false;
}

/* Does nothing but time or a CRL speak against it? */
static const char *issuer_fault(
    const struct node *n, const struct ca_issuer *is)
{
	const struct ca_upstream *u = ca_issuer_upstream(n->view, is);
	uint64_t needed_s = clock_unix_ms() / 1000 + n->view->policy.ttl_max_s;

	if (is->state == CA_ISSUER_RETIRED)
		return "this node's issuer is retired";
	if (is->state == CA_ISSUER_REVOKED)
		return "this node's issuer is revoked";
	if (u->certs_n > 0 && u->not_after_s < needed_s)
		return "the corporate chain expires within the maximum "
		       "certificate lifetime: run quorate root renew";
	if (is->not_after_s < needed_s)
		return "this node's issuer expires within the maximum "
		       "certificate lifetime and has no successor: run quorate "
		       "issuer rotate";
	return NULL;
}

static bool settles(
    const struct node *n, const struct ca_issuer *is, char *why, size_t size)
{
	uint64_t now = clock_unix_ms(), from = ca_issuer_from_ms(n->view, is);

	if (now >= from)
		return false;
	snprintf(why, size,
	    "this node's issuer is new and starts issuing in %llu s",
	    (unsigned long long)(from - now + 999) / 1000);
	return true;
}

/* One that signed before `than` did, and can go on. */
static const struct ca_issuer *older(
    struct node *n, const struct ca_issuer *than)
{
	const struct ca_issuer *is = than;
	char ignored[200];

	while ((is = newest(n, is)) != NULL)
		if (issuer_fault(n, is) == NULL &&
		    !settles(n, is, ignored, sizeof(ignored)) &&
		    !awaits_crl(n, is, 0, ignored, sizeof(ignored)))
			return is;
	return NULL;
}

const struct ca_issuer *node_signing_issuer(
    struct node *n, char *why, size_t size)
{
	const struct ca_issuer *is = newest(n, NULL), *before;
	const char *fault;

	if (is == NULL) {
		snprintf(why, size,
		    "this node has no issuer signed by the root key yet: run "
		    "quorate issuer rotate");
		return NULL;
	}
	before = older(n, is);
	fault = issuer_fault(n, is);
	if (fault != NULL)
		snprintf(why, size, "%s", fault);
	else if (!settles(n, is, why, size) &&
		 !awaits_crl(n, is,
		     before == NULL ? 0
				    : (before->not_after_s - CATCH_UP_S) * 1000,
		     why, size))
		return is;
	return before;
}

bool node_awaits_head(const struct node *n)
{
	return clock_unix_ms() >= signer_until_ms(n->signer);
}

uint64_t node_window_closes_ms(const struct node *n)
{
	const struct ca_policy *p = &n->view->policy;
	uint64_t by_crl =
	    ca_complete_ms(n->view, n->id) + p->offline_window_s * 1000;
	uint64_t by_head =
	    signer_offline_until_ms(signer_until_ms(n->signer), p);

	return by_crl < by_head ? by_crl : by_head;
}

/* Why the time for issuing is over; NULL: it is not. */
static const char *lease_fault(const struct node *n)
{
	if (n->offline.since_ms == 0)
		return node_awaits_head(n)
			   ? "waiting for a tree head signed by a majority of "
			     "voters: none was signed in the last hour "
			     "(docs/runbooks/no-quorum.md)"
			   : NULL;
	return clock_unix_ms() >= node_window_closes_ms(n)
		   ? "no quorum, and the offline window has closed: restore "
		     "the "
		     "quorum (docs/runbooks/no-quorum.md)"
		   : NULL;
}

static const struct ca_issuer *issuer(
    struct node *n, bool needs_hsm, char *why, size_t size)
{
	const struct ca_node *self = node_self(n);
	const struct ca_issuer *is = NULL;
	const char *text = NULL;

	if (n->diverged.why[0] != '\0')
		text = n->diverged.why;
	else if (self == NULL)
		text = "this node has not caught up with the log";
	else if (self->removed)
		text = "this node was removed";
	else if (!self->has_issuer)
		text = "this is a witness node: it has no issuer";
	else if (own_clock_fault(n)[0] != '\0')
		text = own_clock_fault(n);
	else if (n->offline.lost[0] != '\0')
		text = "certificates that this node issued offline cannot be "
		       "logged: "
		       "replace the node (docs/runbooks/no-quorum.md)";
	else if (n->space.low)
		text = node_space_fault(n);
	else if (peers_shunned(n, n->id))
		text =
		    "an operator has isolated this node (quorate member isolate)";
	else if (needs_hsm && n->hsm.why[0] != '\0')
		text = n->hsm.why;
	else if ((is = node_signing_issuer(n, why, size)) == NULL)
		return NULL;
	else
		text = lease_fault(n);
	if (text == NULL)
		return is;
	snprintf(why, size, "%s", text);
	return NULL;
}

const struct ca_issuer *node_issuer(struct node *n, char *why, size_t size)
{
	return issuer(n, true, why, size);
}

const struct ca_issuer *node_issuer_soon(struct node *n, char *why, size_t size)
{
	return issuer(n, !hsm_is_awaited(n), why, size);
}

bool node_is_cut_off(
    struct node *n, const struct ca_issuer *is, char *why, size_t size)
{
	return n->view->links_n > 0 &&
	       ca_issuer_cut_off(held_crls_newest(n), is, why, size);
}

const char *node_journal_fault(const struct node *n)
{
	return n->offline.since_ms != 0 &&
		       journal_bytes(n->offline.journal) >=
			   n->datadir.config.store_journal_max
		   ? "this node is offline, and its journal is full: restore "
		     "the quorum, or raise store.journal_max"
		   : NULL;
}

const struct ca_issuer *node_issuing(struct node *n, char *why, size_t size)
{
	const struct ca_issuer *is = node_issuer(n, why, size);

	if (is != NULL && node_is_cut_off(n, is, why, size))
		return NULL;
	if (is != NULL && node_journal_fault(n) != NULL) {
		snprintf(why, size, "%s", node_journal_fault(n));
		return NULL;
	}
	if (is == NULL || n->leader != 0 || n->offline.since_ms != 0)
		return is;
	snprintf(why, size,
	    "no leader: a quorum of voters is not reachable "
	    "(docs/runbooks/no-quorum.md)");
	return NULL;
}

struct node_places node_key_places(const struct node *n)
{
	return (struct node_places){
	    .issuer_keys = hsm_is_used(n) ? PLACE_HSM : PLACE_FILE,
	    .seal_key =
		n->datadir.seal.external ? PLACE_EXTERNAL : PLACE_VOLUME,
	};
}

static bool has_delegated_issuer(const struct ca_view *v)
{
	for (size_t i = 0; i < v->issuers_n; i++)
		if (ca_is_delegated(&v->issuers[i]) &&
		    v->issuers[i].state == CA_ISSUER_ACTIVE)
			return true;
	return false;
}

/* Without an API server or a cluster's signing keys, no proxy can authenticate.
 */
bool node_domain_may_serve_istio(const struct node *n, const struct ca_view *v)
{
	for (size_t i = 0; i < v->clusters_n; i++)
		if (!v->clusters[i].removed && v->clusters[i].keys_n > 0)
			return true;
	return n->datadir.config.kubernetes_server[0] != '\0' ||
	       has_delegated_issuer(v);
}

bool node_serves_istio(const struct node *n, const struct ca_view *v)
{
	const struct ca_node *self = v != NULL ? ca_view_node(v, n->id) : NULL;

	return self == NULL || has_delegated_issuer(v) ||
	       (self->has_issuer &&
		   !n->datadir.config.kubernetes_protocols_only &&
		   node_domain_may_serve_istio(n, v));
}

bool node_serves_ztunnels(const struct node *n)
{
	return n->datadir.config.kubernetes_node_agents.n > 0;
}

const char *node_space_fault(const struct node *n)
{
	if (store_map_is_short(n->store, 0))
		return "the database is within store.reserve of its size "
		       "limit: this node accepts no writes; raise "
		       "store.map_size (docs/runbooks/disk-full.md)";
	return "free disk space is below store.reserve: this node accepts no "
	       "writes; free some space (docs/runbooks/disk-full.md)";
}

bool node_may_propose(const struct node *n)
{
	const struct ca_node *self = node_self(n);

	return n->leader != 0 && self != NULL && !self->removed &&
	       !n->space.low && n->diverged.why[0] == '\0' &&
	       own_clock_fault(n)[0] == '\0';
}

enum code node_sign(
    const struct node *n, struct buf *sig, struct span input, struct err *e)
{
	EVP_PKEY *key = NULL;
	enum code rc = pki_key_from_pem(buf_span(&n->datadir.api_key), &key, e);

	if (rc == E_OK)
		rc = pki_sign(sig, key, input, e);
	EVP_PKEY_free(key);
	return rc;
}
