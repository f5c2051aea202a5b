/* token_keys.c -- when a cluster's API server signs its tokens with other keys,
 * the cluster's own node has the log take them.  It signs that order with its
 * API key, and nobody takes another one from it (src/ca/apply/admin.c). */
#include "node/core/node.h"
#include "node/core/self.h"
#include "node/kube/token_keys.h"
#include "node/raft/proposals.h"

#include <stdio.h>
#include <stdlib.h>

#include "auth/auth.h"
#include "auth/jwks.h"
#include "base/clock.h"
#include "base/log_event.h"
#include "base/shown.h"

#define RETRY_MS 10000
#define ORDER_LIFE_MS 60000
#define FAILURES_MAX 2 /* an election alone can fail one command */

/* The keys of the last good answer stay. */
static void unread(struct token_keys *t, const char *what, const char *why)
{
	pthread_mutex_lock(&t->lock);
	text_fit(t->unread, sizeof(t->unread), "%s%s", what, why);
	pthread_mutex_unlock(&t->lock);
}

void token_keys_heard(void *ctx, struct span text)
{
	struct token_keys *t = &((struct node *)ctx)->token_keys;
	struct jwks *now, *old;
	struct err e = {0};
	enum code rc;

	if (text.len == 0) {
		unread(t, "the API server does not serve ",
		    "/openid/v1/jwks; see its answer in the log event "
		    "token_keys_failed, or run quorate cluster set-jwks with "
		    "--jwks FILE");
		return;
	}
	if ((rc = jwks_parse(text, &now, &e)) != E_OK) {
		log_event(EV_token_keys_failed, "code=%s why=\"%s\"",
		    code_name(rc), e.text);
		unread(t, "the API server's key set is unusable: ", e.text);
		return;
	}
	pthread_mutex_lock(&t->lock);
	old = t->newest;
	t->newest = now;
	t->unread[0] = '\0';
	if (!span_eq(text, buf_span(&t->text))) {
		buf_free(&t->text);
		(void)!buf_add_span(&t->text, text); /* or at the next answer */
		t->edition++;
	}
	pthread_mutex_unlock(&t->lock);
	jwks_free(old);
}

uint64_t token_keys_unlogged(void *ctx, struct auth_unlogged *out)
{
	struct node *n = ctx;
	struct token_keys *t = &n->token_keys;
	uint64_t edition;

	if (n->offline.since_ms == 0)
		return 0;
	pthread_mutex_lock(&t->lock);
	edition = t->text.len > 0 ? t->edition : 0;
	if (out != NULL) {
		out->edition = edition;
		out->cluster = n->datadir.config.cluster;
		(void)!buf_add_span(&out->jwks, buf_span(&t->text));
	}
	pthread_mutex_unlock(&t->lock);
	return edition;
}

static bool same_keys(const struct ca_cluster *a, const struct ca_cluster *b)
{
	bool same = a->keys_n == b->keys_n;

	for (size_t i = 0; same && i < a->keys_n; i++)
		same = span_eq(a->keys[i].spki, b->keys[i].spki) &&
		       span_eq(a->keys[i].kid, b->keys[i].kid) &&
		       span_eq(a->keys[i].alg, b->keys[i].alg);
	return same;
}

static void failed(struct node *n, enum code rc, const char *why)
{
	struct token_keys *t = &n->token_keys;

	t->retry_ms = clock_mono_ms() + RETRY_MS;
	t->failures++;
	text_fit(t->refused, sizeof(t->refused),
	    "the API server's keys could not be logged: %s", why);
	log_event(
	    EV_token_keys_failed, "code=%s why=\"%s\"", code_name(rc), why);
}

static void on_logged(void *arg, const struct front_applied *r)
{
	struct node *n = arg;

	n->token_keys.asked = false;
	if (r->code == E_OK)
		log_event(EV_token_keys_changed, "index=%llu",
		    (unsigned long long)r->index);
	else
		failed(n, r->code, r->why);
}

static enum code order(
    struct node *n, const struct ca_cluster *c, struct err *e)
{
	struct ca_admin *a = calloc(1, sizeof(*a));
	struct buf signed_msg = {0};
	EVP_PKEY *key = NULL;
	enum code rc;

	if (a == NULL)
		return err_nomem(e);
	a->kind = CA_ADMIN_SET_CLUSTER;
	a->u.set_cluster = *c;
	a->u.set_cluster.keys_node = n->id;
	rc = pki_key_from_pem(buf_span(&n->datadir.api_key), &key, e);
	if (rc == E_OK)
		rc = pki_envelope_sign(&signed_msg, key, n->view->trust_domain,
		    span_of(n->view->chain, SHA256_LEN),
		    clock_unix_ms() + ORDER_LIFE_MS, a, 1, e);
	if (rc == E_OK) {
		n->token_keys.asked = true;
		proposals_admin(n, buf_span(&signed_msg), on_logged, n);
	}
	EVP_PKEY_free(key);
	buf_free(&signed_msg);
	free(a);
	return rc;
}

/* Under the lock.  skipped: a key of the API server that cannot be logged. */
static void keep_current(
    struct node *n, const struct ca_cluster *c, struct err *skipped)
{
	struct token_keys *t = &n->token_keys;
	struct ca_cluster next = *c;
	struct err e = {0};
	enum code rc;

	(void)jwks_select(t->newest, n->view->level, &next, skipped);
	/* Set by an operator, who changed something else of the cluster, they
	 * would outlive this node.  Those of a suspended node do not count. */
	if (next.keys_n == 0 ||
	    (same_keys(c, &next) &&
		ca_log_grants(n->view, c->keys_node, CA_IS_TRUSTED))) {
		t->failures = 0;
		return;
	}
	if (n->leader == 0 || t->asked || clock_mono_ms() < t->retry_ms)
		return;
	if ((rc = order(n, &next, &e)) != E_OK)
		failed(n, rc, e.text);
}

/* Under the lock. */
static void set_alarm(
    struct node *n, const struct ca_cluster *c, const char *skipped)
{
	struct token_keys *t = &n->token_keys;
	const char *cause = t->unread[0] != '\0'          ? t->unread
			    : t->failures >= FAILURES_MAX ? t->refused
							  : skipped;

	if (cause[0] == '\0')
		return;
	text_fit(t->alarm, sizeof(t->alarm),
	    "%s: %s (docs/how-to/service-account-keys.md)",
	    c->keys_n > 0 && ca_keys_hold(n->view, c)
		? "some service-account signing keys (JWKS) of this cluster "
		  "may be missing"
		: "this cluster has no service-account signing keys (JWKS), so "
		  "its tokens are refused",
	    cause);
}

void token_keys_check(struct node *n)
{
	const struct ca_node *self = node_self(n);
	const struct ca_cluster *c =
	    self == NULL ? NULL : ca_view_cluster(n->view, self->cluster);
	struct token_keys *t = &n->token_keys;
	struct err skipped = {0};

	t->alarm[0] = '\0';
	if (!ca_may_report_keys(n->view, n->id, c)) {
		t->failures = 0;
		return;
	}
	pthread_mutex_lock(&t->lock);
	if (t->newest != NULL)
		keep_current(n, c, &skipped);
	set_alarm(n, c, skipped.text);
	pthread_mutex_unlock(&t->lock);
}

void token_keys_close(struct node *n)
{
	jwks_free(n->token_keys.newest);
	buf_free(&n->token_keys.text);
	pthread_mutex_destroy(&n->token_keys.lock);
}
