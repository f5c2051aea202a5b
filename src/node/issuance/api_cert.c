/* api_cert.c -- the certificate of this node's own API: from its own issuer,
 * or, while that does not sign, from another node, asked as in joining. */
#include "node/core/inbox.h"
#include "node/core/node.h"
#include "node/core/self.h"
#include "node/issuance/api_cert.h"
#include "node/issuance/root_cross.h"
#include "node/offline/suspended.h"
#include "node/raft/proposals.h"

#include <stdlib.h>
#include <string.h>

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include "base/clock.h"
#include "base/log_event.h"
#include "base/network.h"
#include "client/join.h"
#include "datadir/join.h"
#include "pki/x509/decode.h"

#define RETRY_MS 2000

struct api_cert {
	uint64_t not_before_s, not_after_s; /* 0: there is none */
	struct buf leaf, issuer;  /* DER */
	struct buf above;         /* PEM: the CAs above the issuer */
	struct buf chain;         /* PEM, all of them */
	struct root_cross root_cross;
	bool corporate; /* the anchor, when the chains were last set */
	bool asking;
	/* The last moved.revision whose addresses the leaf was seen to name. */
	uint64_t names_revision;
	struct front_node_issue ask; /* this node's issuer; borrows from view */
	struct ca_view *view;
	uint64_t retry_ms;
	bool asked_own;    /* the last time; else others */
	struct join *join; /* NULL, or to those who may sign it */
	size_t first;      /* in the view's nodes: whom to ask first */
	pthread_t thread;
	bool thread_runs; /* it ends by itself; heard_run joins it */
	atomic_bool closing;
};

bool api_cert_there(const struct node *n)
{
	return n->api_cert != NULL && n->api_cert->not_after_s != 0;
}

uint64_t api_cert_ends_s(const struct node *n)
{
	return n->api_cert == NULL ? 0 : n->api_cert->not_after_s;
}

static bool has_name(const GENERAL_NAMES *names, struct span host)
{
	uint8_t octets[16];
	struct span ip = address_octets(host, octets);

	for (int i = 0; i < sk_GENERAL_NAME_num(names); i++) {
		int type;
		const ASN1_STRING *s = GENERAL_NAME_get0_value(
		    sk_GENERAL_NAME_value(names, i), &type);

		if (type == (ip.len > 0 ? GEN_IPADD : GEN_DNS) &&
		    span_eq(ip.len > 0 ? ip : host,
			span_of(ASN1_STRING_get0_data(s),
			    (size_t)ASN1_STRING_length(s))))
			return true;
	}
	return false;
}

/* Does it name that node's API addresses, and no others? */
static bool names_match(const X509 *leaf, const struct ca_node *self)
{
	GENERAL_NAMES *names =
	    leaf == NULL
		? NULL
		: X509_get_ext_d2i(leaf, NID_subject_alt_name, NULL, NULL);
	bool all = names != NULL &&
		   (size_t)sk_GENERAL_NAME_num(names) <= self->api_addresses_n;

	for (size_t i = 0; all && i < self->api_addresses_n; i++)
		all = has_name(names, self->api_addresses[i]);
	GENERAL_NAMES_free(names);
	return all;
}

/* False once operators have changed the names that the certificate needs. */
static bool names_hold(struct api_cert *a, const struct ca_node *self)
{
	X509 *leaf;

	if (self == NULL || self->moved.revision == 0 ||
	    self->moved.revision == a->names_revision)
		return true;
	leaf = pki_cert_decode(buf_span(&a->leaf));
	if (names_match(leaf, self))
		a->names_revision = self->moved.revision;
	X509_free(leaf);
	return self->moved.revision == a->names_revision;
}

static bool take_above(BIO *in, struct buf *der)
{
	X509 *x = PEM_read_bio_X509(in, NULL, NULL, NULL);
	uint8_t *out = NULL;
	int len = x == NULL ? 0 : i2d_X509(x, &out);
	bool ok = len > 0 && buf_add(der, out, (size_t)len);

	OPENSSL_free(out);
	X509_free(x);
	ERR_clear_error(); /* the end of the text is one */
	return ok;
}

/* An Envoy verifies its SDS server with the roots that it read when it first
 * subscribed.  So the gRPC port keeps the previous root's cross-certificate in
 * its chain after a rotation has ended (docs/internals/adr/0037).  Not under a
 * corporate anchor, which Envoy would then not find. */
static enum code grpc_chain(
    const struct api_cert *a, struct buf *out, struct err *e)
{
	struct span cross = buf_span(&a->root_cross.der);
	struct pki_chain c = {
	    {buf_span(&a->leaf), buf_span(&a->issuer), cross}, 2};
	struct buf first = {0};
	enum code rc;

	(void)!pki_pem_first(buf_span(&a->above), "CERTIFICATE", &first, NULL);
	if (cross.len > 0 && !a->corporate && !span_eq(buf_span(&first), cross))
		c.n++;
	rc = pki_chain_pem(out, &c, e);
	buf_add_span(out, buf_span(&a->above));
	buf_free(&first);
	return rc == E_OK ? buf_check(out, e) : rc;
}

static enum code serve(struct node *n, struct span chain, struct err *e)
{
	struct buf grpc = {0};
	enum code rc = grpc_chain(n->api_cert, &grpc, e);

	if (rc == E_OK)
		rc = front_set_tls(n->front, chain, buf_span(&grpc),
		    buf_span(&n->datadir.api_key), e);
	buf_free(&grpc);
	return rc;
}

/* in: the rest of chain, after its leaf. */
static enum code take_parts(
    struct api_cert *a, struct span chain, BIO *in, struct err *e)
{
	struct buf der = {0};
	enum code rc;

	buf_clear(&a->leaf);
	buf_clear(&a->issuer);
	buf_clear(&a->above);
	if (!take_above(in, &a->issuer))
		return err_set(e, E_INVAL, "cannot parse the API certificate");
	rc = pki_pem_first(chain, "CERTIFICATE", &a->leaf, e);
	for (; rc == E_OK && take_above(in, &der); buf_clear(&der))
		rc = pki_pem_add(&a->above, "CERTIFICATE", buf_span(&der), e);
	buf_free(&der);
	return rc;
}

/* Serve with this certificate.  E_INVAL: it does not parse. */
static enum code use(struct node *n, struct span chain, struct err *e)
{
	struct api_cert *a = n->api_cert;
	BIO *in = BIO_new_mem_buf(chain.p, (int)chain.len);
	X509 *leaf =
	    in == NULL ? NULL : PEM_read_bio_X509(in, NULL, NULL, NULL);
	enum code rc =
	    leaf == NULL
		? err_set(e, E_INVAL, "cannot parse the API certificate")
		: take_parts(a, chain, in, e);

	if (rc == E_OK)
		rc = serve(n, chain, e);
	if (rc == E_OK) {
		buf_clear(&a->chain);
		rc = buf_add_span(&a->chain, chain) ? E_OK : err_nomem(e);
	}
	if (rc == E_OK) {
		a->not_before_s = pki_time_s(X509_get0_notBefore(leaf));
		a->not_after_s = pki_time_s(X509_get0_notAfter(leaf));
		a->names_revision = 0;
		log_event(EV_api_certificate, "until=%llu",
		    (unsigned long long)a->not_after_s);
	}
	X509_free(leaf);
	BIO_free(in);
	return rc;
}

static void keep(struct node *n, struct span chain)
{
	struct err e = {0};
	enum code saved = datadir_api_cert(n->dir, chain, &e);
	enum code rc = use(n, chain, &e); /* the file is for the next start */

	if (rc == E_OK)
		rc = saved;
	if (rc != E_OK)
		log_event(EV_api_certificate_failed, "code=%s why=\"%s\"",
		    code_name(rc), e.text);
}

/* ---- From this node's issuer ---- */

/* On the loop's thread. */
static void on_issued(void *arg, const struct front_issued *r)
{
	struct node *n = arg;
	struct err e = {0};
	struct buf chain = {0};
	enum code rc = r->code;

	n->api_cert->asking = false;
	ca_view_unref(n->api_cert->view);
	if (rc != E_OK)
		err_set(&e, rc, "%s", r->why);
	if (rc == E_OK)
		rc = front_chain(r, &chain, &e);
	if (rc == E_OK)
		keep(n, buf_span(&chain));
	else
		log_event(EV_api_certificate_waits, "code=%s why=\"%s\"",
		    code_name(rc), e.text);
	buf_free(&chain);
}

static void ask_own(struct node *n)
{
	struct api_cert *a = n->api_cert;

	a->asking = true;
	a->view = ca_view_ref(n->view);
	front_node_issue(&a->ask, node_self(n));
	proposals_issue(n, &a->ask.issue, on_issued, n);
}

/* ---- From another's ---- */

struct heard {
	struct task task;
	struct node *n;
	struct join_answer answer;
	enum code rc;
	struct err err;
};

static bool chain_holds(const struct api_cert *a, const struct ca_view *v);

/* It was dated by a clock that was ahead. */
static bool is_premature(const struct node *n)
{
	return n->api_cert->not_before_s > clock_unix_ms() / 1000 &&
	       own_clock_fault(n)[0] == '\0';
}

/* Did a root rotation replace its issuer, instead of certifying that again?  A
 * joining node trusts only the new root.  A node that cannot sign, such as a
 * witness node, asks the others. */
static bool is_left_behind(struct node *n)
{
	const struct ca_view *v = n->view;
	const struct ca_issuer *own;
	char why[200];

	if (n->crypto.names_issuer(
		buf_span(&n->api_cert->issuer), v->root_cert))
		return false;
	own = node_issuer(n, why, sizeof(why));
	if (own != NULL)
		return n->crypto.names_issuer(own->cert, v->root_cert);
	for (size_t i = 0; i < v->issuers_n; i++)
		if (v->issuers[i].state == CA_ISSUER_ACTIVE &&
		    n->crypto.names_issuer(v->issuers[i].cert, v->root_cert))
			return true;
	return false;
}

/* Another node may answer with a certificate that it made for us long ago. */
static bool is_better(struct node *n, struct span chain)
{
	struct api_cert *a = n->api_cert;
	const struct ca_node *self = node_self(n);
	BIO *in = BIO_new_mem_buf(chain.p, (int)chain.len);
	X509 *leaf =
	    in == NULL ? NULL : PEM_read_bio_X509(in, NULL, NULL, NULL);
	uint64_t end_s =
	    leaf == NULL ? 0 : pki_time_s(X509_get0_notAfter(leaf));
	bool renamed = !names_hold(a, self) && names_match(leaf, self);
	struct buf issuer = {0};
	bool under_root = leaf != NULL && take_above(in, &issuer) &&
	    n->crypto.names_issuer(buf_span(&issuer), n->view->root_cert);

	buf_free(&issuer);
	X509_free(leaf);
	BIO_free(in);
	ERR_clear_error();
	return end_s > a->not_after_s ||
	       (end_s > clock_unix_ms() / 1000 &&
		   (renamed || is_premature(n) || !chain_holds(a, n->view) ||
		       (under_root && is_left_behind(n))));
}

static void heard_run(struct node *n, struct task *t)
{
	struct heard *h = (struct heard *)(void *)t;
	struct api_cert *a = n->api_cert;

	pthread_join(a->thread, NULL);
	a->thread_runs = false;
	a->asking = false;
	if (h->rc == E_OK && h->answer.api_cert.len > 0 &&
	    is_better(n, buf_span(&h->answer.api_cert)))
		keep(n, buf_span(&h->answer.api_cert));
	else if (h->rc != E_OK)
		log_event(EV_api_certificate_waits, "code=%s why=\"%s\"",
		    code_name(h->rc), h->err.text);
	else
		a->first++; /* another may sign under the new root already */
	join_answer_free(&h->answer);
	free(h);
}

static void *ask_main(void *arg)
{
	struct heard *h = arg;
	struct node *n = h->n;

	h->rc = join_poll(n->api_cert->join, buf_span(&n->datadir.join_request),
	    &h->answer, &h->err);
	inbox_post(n, &h->task);
	return NULL;
}

static bool is_listed(const char *const *servers, size_t n, const char *server)
{
	for (size_t i = 0; i < n; i++)
		if (strcmp(servers[i], server) == 0)
			return true;
	return false;
}

static bool is_issuing_peer(const struct node *n, const struct ca_node *one)
{
	return one->id != n->id && one->has_issuer &&
	       suspended_grants(n, one->id, CA_IS_TRUSTED);
}

/* The members that issue, then the join token's servers, which may all have
 * moved or been replaced since. */
static enum code open_join(struct node *n, struct err *e)
{
	const struct config_list *token = &n->datadir.servers;
	struct buf names[JOIN_SERVERS_MAX] = {{0}};
	const char *servers[2 * JOIN_SERVERS_MAX];
	uint8_t root[SHA256_LEN];
	size_t k = 0, from = n->api_cert->first;
	enum code rc;

	for (size_t i = 0; i < n->view->nodes_n && k < JOIN_SERVERS_MAX; i++) {
		size_t at = (from + i) % n->view->nodes_n;
		const struct ca_node *one = &n->view->nodes[at];

		if (!is_issuing_peer(n, one))
			continue;
		if (k == 0)
			n->api_cert->first = at;
		address_join(&names[k], one->api_addresses[0], one->api_port);
		if (buf_add_u8(&names[k], 0)) {
			servers[k] = (const char *)names[k].p;
			k++;
		}
	}
	for (size_t i = 0; i < token->n && i < JOIN_SERVERS_MAX; i++)
		if (!is_listed(servers, k, token->v[i]))
			servers[k++] = token->v[i];
	sha256_of(root, n->view->root_cert);
	rc = join_open(&n->api_cert->join, servers, k, root, e);
	if (rc == E_OK)
		join_in_background(n->api_cert->join, &n->api_cert->closing);
	for (size_t i = 0; i < JOIN_SERVERS_MAX; i++)
		buf_free(&names[i]);
	return rc;
}

static void ask_others(struct node *n)
{
	struct api_cert *a = n->api_cert;
	struct heard *h;
	struct err e = {0};

	join_close(a->join);
	a->join = NULL;
	if (datadir_member_request(&n->datadir, node_self(n), &e) != E_OK ||
	    open_join(n, &e) != E_OK) {
		log_event(EV_api_certificate_failed, "why=\"%s\"", e.text);
		return;
	}
	h = calloc(1, sizeof(*h));
	if (h == NULL)
		return;
	h->task.run = heard_run;
	h->n = n;
	a->asking = a->thread_runs =
	    pthread_create(&a->thread, NULL, ask_main, h) == 0;
	if (!a->asking)
		free(h);
}

/* ---- By the clock ---- */

/* True also if memory is too short to tell. */
static bool above_holds(const struct api_cert *a, const struct ca_view *v)
{
	struct pki_chain c = pki_chain_above_node(v, buf_span(&a->issuer));
	struct buf pem = {0};
	bool holds = pki_chain_pem(&pem, &c, NULL) != E_OK ||
		     span_eq(buf_span(&pem), buf_span(&a->above));

	buf_free(&pem);
	return holds;
}

/* Does the log have its issuer, by that key, as it is there?  A node that is
 * behind may not know it yet. */
static bool chain_holds(const struct api_cert *a, const struct ca_view *v)
{
	for (size_t i = 0; i < v->issuers_n; i++) {
		const struct ca_issuer *is = &v->issuers[i];

		if (memmem(a->issuer.p, a->issuer.len, is->spki.p,
			is->spki.len) != NULL)
			return is->state != CA_ISSUER_REVOKED &&
			       span_eq(is->cert, buf_span(&a->issuer)) &&
			       above_holds(a, v);
	}
	return true;
}

/* At half its life: the rest is there to notice that it is not renewed.  And
 * when another root vouches for its issuer, or does no more, or the node has
 * other addresses. */
static bool is_due(struct node *n)
{
	struct api_cert *a = n->api_cert;

	return a->not_after_s == 0 || is_premature(n) ||
	       clock_unix_ms() / 1000 >=
		   a->not_before_s + (a->not_after_s - a->not_before_s) / 2 ||
	       !chain_holds(a, n->view) || is_left_behind(n) ||
	       !names_hold(a, node_self(n));
}

static void follow_root(struct node *n)
{
	struct api_cert *a = n->api_cert;
	struct err e = {0};
	bool changed;
	enum code rc = root_cross_update(&a->root_cross, n, &changed, &e);
	bool corporate = n->view != NULL && ca_upstream_anchors(&n->view->upstream);

	changed = changed || corporate != a->corporate;
	a->corporate = corporate;
	if (rc == E_OK && changed && a->chain.len > 0)
		rc = serve(n, buf_span(&a->chain), &e);
	if (rc != E_OK)
		log_event(EV_api_certificate_failed, "code=%s why=\"%s\"",
		    code_name(rc), e.text);
}

static bool has_issuing_peer(const struct node *n)
{
	for (size_t i = 0; i < n->view->nodes_n; i++)
		if (is_issuing_peer(n, &n->view->nodes[i]))
			return true;
	return false;
}

uint64_t api_cert_issuer_edition(void *ctx)
{
	return atomic_load(&((struct node *)ctx)->issuer_edition);
}

/* False: no issuer of this node signs now. */
static bool follow_issuer(struct node *n)
{
	char why[200];
	const struct ca_issuer *is = node_issuer(n, why, sizeof(why));

	if (is != NULL)
		atomic_store(&n->issuer_edition, get_u64be(is->key_id));
	return is != NULL;
}

void api_cert_check(struct node *n)
{
	struct api_cert *a = n->api_cert;
	const struct ca_node *self = node_self(n);
	uint64_t now = clock_mono_ms();
	bool own = follow_issuer(n);

	follow_root(n);
	if (a->asking || self == NULL || self->removed)
		return;
	if (!is_due(n)) {
		a->retry_ms = 0; /* the next one that is due is no retry */
		return;
	}
	if (!own && n->datadir.servers.n == 0 && !has_issuing_peer(n))
		return;
	/* That others could not is no reason to have its own issuer wait. */
	if (now < a->retry_ms && (!own || a->asked_own))
		return;
	a->retry_ms = now + RETRY_MS;
	a->asked_own = own;
	if (own)
		ask_own(n);
	else
		ask_others(n);
}

enum code api_cert_start(struct node *n, struct err *e)
{
	struct span chain = buf_span(&n->datadir.api_cert);

	n->api_cert = calloc(1, sizeof(*n->api_cert));
	if (n->api_cert == NULL)
		return err_nomem(e);
	follow_root(n);
	return chain.len > 0 ? use(n, chain, e) : E_OK;
}

void api_cert_close(struct node *n)
{
	struct api_cert *a = n->api_cert;

	if (a == NULL)
		return;
	atomic_store(&a->closing, true);
	while (a->thread_runs) {
		(void)inbox_wait(n, 100);
		inbox_run(n);
	}
	join_close(a->join);
	buf_free(&a->issuer);
	buf_free(&a->leaf);
	buf_free(&a->above);
	buf_free(&a->chain);
	buf_free(&a->root_cross.der);
	free(a);
	n->api_cert = NULL;
}
