/* delegate.c -- a CA for an istiod that keeps one of its own: signed by the
 * root, and read by it from the Secret cacerts.
 *
 * Its key is made here and lies in another Secret beside that one until every
 * cluster has its CRL.  So nothing of it stays here, and whatever interrupts
 * the command, the next one goes on with that key. */
#include "cli/issuers/commands/delegate.h"

#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/fs.h"
#include "base/text.h"
#include "cli/change/change.h"
#include "cli/change/everywhere.h"
#include "cli/cleanup.h"
#include "cli/domain/belongs.h"
#include "cli/domain/contexts.h"
#include "cli/domain/distrust.h"
#include "cli/kube/kube_node.h"
#include "cli/term/output.h"
#include "cli/session/root_key.h"
#include "cli/term/wait.h"
#include "json/json.h"
#include "pki/chain.h"
#include "pki/issuer_keys.h"
#include "cli/kube/object.h"

#define LOOK "quorate issuer list"
#define SECRET "cacerts"
#define NEXT "cacerts-next"
#define KEY_FILE "ca-key.pem"
#define WAIT_S 60

struct delegation {
	struct cli_args *a;
	struct session *s;
	struct kube_node node;             /* ours in that cluster */
	char name[CA_ISSUER_NAME_MAX + 1]; /* of the issuer */
	struct kubectl istio;
	EVP_PKEY *key;
	uint8_t key_id[CA_KEY_ID_LEN];
	struct buf pem, spki; /* of the key */
	char note[PATH_MAX];  /* has the ID of the key made last; or "" */
};

static void forget_key(struct delegation *d)
{
	EVP_PKEY_free(d->key);
	d->key = NULL;
	pki_wipe(&d->pem);
	buf_free(&d->spki);
}

/* ---- The key ---- */

static enum code take_key(struct delegation *d, struct err *e)
{
	enum code rc = pki_key_spki(&d->spki, d->key, e);

	return rc == E_OK ? pki_key_id(buf_span(&d->spki), d->key_id, e) : rc;
}

/* E_NOTFOUND: there is no such Secret; E_INVAL: one without a key. */
static enum code read_key(
    struct delegation *d, const char *secret, struct err *e)
{
	json_auto_t *o = NULL;
	enum code rc = kubectl_get(&d->istio, "secret", secret, &o, e);

	if (rc != E_OK)
		return rc;
	rc = kube_secret_take(o, KEY_FILE, &d->pem, e);
	if (rc == E_OK)
		rc = pki_key_from_pem(buf_span(&d->pem), &d->key, e);
	return rc == E_OK ? take_key(d, e) : rc;
}

static enum code make_key(struct delegation *d, struct err *e)
{
	json_auto_t *texts = NULL;
	enum code rc = pki_key_new(CA_KEY_P256, &d->key, e);

	if (rc == E_OK)
		rc = pki_key_to_pem(&d->pem, d->key, e);
	if (rc == E_OK)
		rc = take_key(d, e);
	if (rc == E_OK && d->note[0] != '\0')
		rc = fs_write(
		    d->note, span_of(d->key_id, CA_KEY_ID_LEN), 0600, e);
	if (rc != E_OK)
		return rc;
	texts = json_pack("{s:s%}", KEY_FILE, d->pem.p, d->pem.len);
	return texts == NULL ? err_nomem(e)
			     : kubectl_put_secret(&d->istio, NEXT, texts, e);
}

/* In a cluster that was ever stolen, a thief may know any key but one that this
 * directory has made since its last block and its present node. */
static enum code find_note(struct delegation *d, struct err *e)
{
	const char *cluster = d->node.config.cluster;
	char name[sizeof(d->name) + 64];
	const struct ca_node *member;
	const struct ca_view *v;
	bool was_stolen;
	size_t blocks;
	enum code rc = distrust_ever(d->s, cluster, &was_stolen, &blocks, e);

	if (rc != E_OK || !was_stolen ||
	    (rc = session_seen(d->s, &v, e)) != E_OK)
		return rc;
	member = domain_member(v, cluster);
	(void)snprintf(name, sizeof(name), "next-key-%s-%llu-%zu", d->name,
	    member != NULL ? (unsigned long long)member->id : 0, blocks);
	return fs_join(d->note, sizeof(d->note), d->s->dir, name, e);
}

static bool is_ours(const struct delegation *d)
{
	CLEANUP(buf_free) struct buf id = {0};

	return d->note[0] == '\0' ||
	       (fs_read(d->note, CA_KEY_ID_LEN, &id, NULL) == E_OK &&
		   span_eq(buf_span(&id), span_of(d->key_id, CA_KEY_ID_LEN)));
}

/* Its issuer; NULL: the log has none yet. */
static const struct ca_issuer *issuer_of(
    const struct delegation *d, const struct ca_view *v)
{
	const struct ca_issuer *is = ca_view_issuer(v, d->key_id);

	return is != NULL && ca_is_delegated(is) ? is : NULL;
}

/* A copy of another cluster's does not: each is revoked by itself.  Nor does
 * one for which only the root before vouches. */
static bool serves(const struct delegation *d, const struct ca_view *v,
    const struct ca_issuer *is)
{
	struct ca_crypto c = pki_ca_crypto();
	struct ca_cert_facts f;
	struct err why = {0};

	return c.issuer(c.ctx, is->cert, v->root_cert, &f, &why) &&
	       is->state == CA_ISSUER_ACTIVE &&
	       span_eq_str(is->name, d->name) &&
	       !ca_issuer_ends(is, clock_unix_ms() / 1000);
}

/* Whoever trusts what is there would trust nobody that we sign for. */
static enum code another_ca(const struct delegation *d, struct err *e)
{
	return err_set(e, E_CONFLICT,
	    "secret " SECRET
	    " in namespace %s of context %s holds a CA that this trust "
	    "domain did not sign, and sidecars trust that CA's root: if "
	    "restarting all sidecars is acceptable, delete the Secret "
	    "and run this command again",
	    d->istio.ns, d->istio.context);
}

/* That which istiod has, while it serves; else that which was made for it
 * before; else a new one. */
static enum code find_key(
    struct delegation *d, const struct ca_view *v, struct err *e)
{
	const struct ca_issuer *is;
	enum code rc = read_key(d, SECRET, e);

	if (rc == E_INVAL || (rc == E_OK && issuer_of(d, v) == NULL))
		return another_ca(d, e);
	if (rc == E_OK && serves(d, v, issuer_of(d, v)))
		return E_OK;
	forget_key(d);
	if (rc != E_OK && rc != E_NOTFOUND)
		return rc;
	rc = read_key(d, NEXT, e);
	is = rc == E_OK ? issuer_of(d, v) : NULL;
	if (rc == E_OK && (is == NULL ? is_ours(d) : serves(d, v, is)))
		return E_OK;
	forget_key(d);
	if (rc != E_OK && rc != E_NOTFOUND && rc != E_INVAL)
		return rc;
	return v->policy.delegated_ttl_s > 0 ? make_key(d, e) : E_OK;
}

/* ---- The root signs ---- */

static enum code sign(struct delegation *d, const struct ca_view *v,
    struct buf *cert, struct buf *crl, struct err *e)
{
	struct issuer_plan plan =
	    issuer_plan_of(v, span_str(d->name), clock_unix_ms() / 1000);
	uint64_t life_s =
	    issuer_plan_life_s(&plan, plan.from_s, v->policy.delegated_ttl_s);
	char what[300], servers[300];
	CLEANUP(EVP_PKEY_freep) EVP_PKEY *root = NULL;
	enum code rc = issuer_plan_check(&plan, e);

	snprintf(servers, sizeof(servers), "%s.svc", d->istio.ns);
	snprintf(what, sizeof(what),
	    "a subordinate CA for the istiod of cluster %.63s, valid for "
	    "%llu days; the certificates that it issues are not logged",
	    d->node.config.cluster, (unsigned long long)life_s / 86400);
	if (rc == E_OK)
		rc = root_key_open(d->a, d->s, what, &root, e);
	plan.root_key = root;
	plan.flags = 0; /* ztunnel takes no constraint of URIs */
	plan.delegated_dns = span_str(servers);
	if (rc == E_OK)
		rc = issuer_cert_make(
		    cert, &plan, buf_span(&d->spki), plan.from_s, life_s, e);
	if (rc == E_OK)
		rc = pki_crl_for_life(crl, d->key, buf_span(cert), e);
	return rc;
}

static enum code enter(
    struct delegation *d, const struct ca_view *v, struct err *e)
{
	struct ca_admin *c = d->s->change->commands;
	CLEANUP(buf_free) struct buf cert = {0}, crl = {0};
	enum code rc = sign(d, v, &cert, &crl, e);

	c->kind = CA_ADMIN_DELEGATE;
	c->u.delegate.cert = buf_span(&cert);
	c->u.delegate.cluster = span_str(d->node.config.cluster);
	c->u.delegate.crl_signature = buf_span(&crl);
	d->s->change->repeats = true;
	return rc == E_OK ? session_submit(d->s, c, 1, LOOK, NULL, e) : rc;
}

/* ---- Its CRL goes ahead ---- */

/* Kubelets take it to running pods: by then, at the latest, they have it. */
static void settle(
    const struct delegation *d, const struct ca_view *v, uint64_t added_ms)
{
	uint64_t settle_ms = v->policy.issuer_settle_ms;
	uint64_t now_ms = clock_unix_ms(), until_ms = added_ms + settle_ms;
	uint64_t left_ms = until_ms > now_ms ? until_ms - now_ms : 0;
	unsigned left_s;

	/* Clocks differ. */
	left_s = (unsigned)((left_ms < settle_ms ? left_ms : settle_ms) / 1000);
	if (left_s == 0)
		return;
	fprintf(d->a->err,
	    "Every node publishes the new CA's CRL. Waiting %u s for it to "
	    "reach running pods (quorate policy get: issuer settle).\n",
	    left_s);
	wait_pause(left_s * 1000ULL);
}

/* Envoy refuses every chain with a CA whose CRL it lacks. */
static enum code wait_for_crl(struct delegation *d, struct err *e)
{
	const struct ca_issuer *is;
	const struct ca_view *v;
	uint64_t added_ms;
	enum code rc = session_trust(d->s, &v, e);

	if (rc != E_OK)
		return rc;
	is = issuer_of(d, v);
	if (is == NULL)
		return err_set(e, E_INTERNAL,
		    "the delegated CA was accepted but is missing from "
		    "the log");
	added_ms = is->added_ms;
	rc = everywhere_wait(d->s, ca_view_crl(v, d->key_id)->signed_index,
	    EVERYWHERE_CRLS, WAIT_S,
	    "istiod does not have its CA yet (run this command again): the "
	    "CA's CRL is logged",
	    e);
	if (rc == E_OK)
		rc = session_seen(d->s, &v, e);
	if (rc == E_OK)
		settle(d, v, added_ms);
	return rc;
}

/* ---- istiod gets it ---- */

static enum code hand_over(struct delegation *d, const struct ca_view *v,
    const struct ca_issuer *is, struct err *e)
{
	struct pki_chain above = {0};
	CLEANUP(buf_free) struct buf cert = {0}, chain = {0};
	CLEANUP(buf_free) struct buf roots = {0};
	json_auto_t *texts = NULL;
	enum code rc = pki_pem_add(&cert, "CERTIFICATE", is->cert, e);

	if (v->upstream.certs_n > 0)
		above = pki_chain_above(v, is->cert);
	buf_add_span(&chain, buf_span(&cert));
	if (rc == E_OK)
		rc = pki_chain_pem(&chain, &above, e);
	if (rc == E_OK)
		rc = buf_check(&chain, e);
	if (rc == E_OK)
		rc = pki_pem_roots(&roots, v, e);
	if (rc == E_OK) {
		texts = json_pack("{s:s%, s:s%, s:s%, s:s%}", KEY_FILE,
		    d->pem.p, d->pem.len, "ca-cert.pem", cert.p, cert.len,
		    "cert-chain.pem", chain.p, chain.len, "root-cert.pem",
		    roots.p, roots.len);
		rc = texts == NULL
			 ? err_nomem(e)
			 : kubectl_put_secret(&d->istio, SECRET, texts, e);
	}
	return rc == E_OK ? kubectl_drop_secret(&d->istio, NEXT, e) : rc;
}

static enum code print_done(
    const struct delegation *d, const struct ca_issuer *is, struct err *e)
{
	char until[32], key_id[2 * CA_KEY_ID_LEN + 1];

	time_text_s(until, is->not_after_s);
	hex_encode(key_id, is->key_id, CA_KEY_ID_LEN);
	if (d->a->form == FORM_JSON)
		return output_pack(d->a, e, "{s:s, s:s, s:s}", "issuer",
		    d->name, "key_id", key_id, "not_after", until);
	(void)time_said(until, is->not_after_s);
	fprintf(d->a->out,
	    "The istiod of cluster %s has a subordinate CA that expires at "
	    "%s, in secret " SECRET " of namespace %s.\n"
	    "Restart istiod if the trust bundle has changed since its start, "
	    "or it ignores this CA.\n"
	    "The certificates that it issues are not logged. They can only be "
	    "revoked all at once, with issuer %s.\n",
	    d->node.config.cluster, time_said(until, is->not_after_s),
	    d->istio.ns, d->name);
	return E_OK;
}

/* ---- The command ---- */

static enum code check_node(
    const struct delegation *d, const struct ca_view *v, struct err *e)
{
	const struct config *c = &d->node.config;

	if (!span_eq_str(v->trust_domain, c->trust_domain))
		return err_set(e, E_CONFLICT,
		    "the node in context %s belongs to another trust "
		    "domain, %s",
		    d->istio.context, c->trust_domain);
	if (c->role == ROLE_WITNESS)
		return err_set(e, E_CONFLICT,
		    "the node in context %s is a witness node, which does "
		    "not publish CRLs to its cluster",
		    d->istio.context);
	if (ca_view_cluster(v, span_str(c->cluster)) == NULL)
		return err_set(e, E_NOTFOUND,
		    "cluster %s, of the node in context %s, is not in "
		    "the trust domain; add it with quorate issuer approve",
		    c->cluster, d->istio.context);
	return E_OK;
}

static bool is_context_of(const struct delegation *d, const char *cluster)
{
	CLEANUP(buf_free) struct buf found = {0};

	return strcmp(d->istio.context, contexts_find(d->s->dir, cluster,
					    &found, &(struct err){0}) == E_OK
					    ? (const char *)found.p
					    : cluster) == 0;
}

/* A stolen cluster's configuration can have another cluster's name. */
static enum code check_cluster(
    const struct delegation *d, const char *cluster, struct err *e)
{
	const char *claimed = d->node.config.cluster,
		   *context = d->istio.context;
	enum distrust is;
	enum code rc = distrust_find(d->s, cluster, &is, e);

	if (rc != E_OK || is == DISTRUST_NONE)
		return rc;
	if (strcmp(cluster, claimed) == 0)
		return err_set(e, E_DENIED,
		    "the istiod of %s gets no CA, because %s; see quorate "
		    "status",
		    cluster, distrust_reason(is));
	if (is_context_of(d, cluster))
		return err_set(e, E_DENIED,
		    "context %s stands for cluster %s, whose istiod gets no "
		    "CA, because %s. Its node says that it is in cluster %s; "
		    "if you know that to be true, rename the context",
		    context, cluster, distrust_reason(is), claimed);
	if (!is_context_of(d, claimed))
		(void)fprintf(d->a->err,
		    "Warning: only its own node says that context %s is "
		    "cluster %s. Make sure that it is not cluster %s, which a "
		    "thief may have.\n",
		    context, claimed, cluster);
	return E_OK;
}

static enum code check_trusted(const struct delegation *d, struct err *e)
{
	char name[CA_NAME_MAX + 1];
	const struct ca_view *v;
	enum code rc = check_cluster(d, d->node.config.cluster, e);

	for (size_t i = 0;
	     rc == E_OK && (rc = session_seen(d->s, &v, e)) == E_OK &&
	     i < v->nodes_n;
	     i++)
		if (span_copy(name, sizeof(name), v->nodes[i].cluster) &&
		    strcmp(name, d->node.config.cluster) != 0 &&
		    domain_member(v, name) == &v->nodes[i])
			rc = check_cluster(d, name, e);
	return rc;
}

static enum code delegate(struct delegation *d, struct err *e)
{
	const struct ca_view *v;
	enum code rc = session_trust(d->s, &v, e);

	snprintf(
	    d->name, sizeof(d->name), "%.63s.istiod", d->node.config.cluster);
	if (rc == E_OK && (rc = check_node(d, v, e)) == E_OK &&
	    (rc = check_trusted(d, e)) == E_OK &&
	    (rc = find_note(d, e)) == E_OK)
		rc = session_seen(d->s, &v, e);
	if (rc == E_OK)
		rc = find_key(d, v, e);
	if (rc != E_OK)
		return rc;
	if (d->key == NULL || issuer_of(d, v) == NULL) {
		if (v->policy.delegated_ttl_s == 0)
			return err_set(e, E_DENIED,
			    "the policy does not allow delegating a CA to "
			    "istiod, whose certificates would not be "
			    "logged; to allow it, run quorate policy set "
			    "--delegated-ttl 90d");
		rc = enter(d, v, e);
	}
	if (rc == E_OK)
		rc = wait_for_crl(d, e);
	if (rc == E_OK)
		rc = session_seen(d->s, &v, e);
	if (rc == E_OK)
		rc = hand_over(d, v, issuer_of(d, v), e);
	return rc == E_OK ? print_done(d, issuer_of(d, v), e) : rc;
}

enum code delegate_run(struct cli_args *a, struct err *e)
{
	struct delegation d = {.a = a};
	const char *ns = cli_value(a, "--istio-namespace");
	enum code rc = cli_need(a, "--kube-context", &d.istio.context, e);

	d.istio.ns = ns != NULL ? ns : "istio-system";
	if (rc == E_OK)
		rc = session_open(&d.s, a, SESSION_OPERATOR, e);
	if (rc == E_OK)
		rc = kube_node_open(&d.node, a, e);
	if (rc == E_OK)
		rc = delegate(&d, e);
	forget_key(&d);
	kube_node_close(&d.node);
	return rc;
}
