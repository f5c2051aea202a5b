/* joining.c -- a node that nobody has approved yet asks, again and again. */
#include "node/core/inbox.h"
#include "node/core/node.h"
#include "node/joining.h"
#include "node/observe/readiness.h"
#include "node/observe/report.h"

#include <stdio.h>
#include <string.h>

#include "base/log_event.h"
#include "client/join.h"
#include "node/identity.h"

/* Keep the answer; the data directory is then a node's. */
static enum code approve(
    struct node *n, const struct join_answer *said, struct err *e)
{
	const struct datadir_approved a = {.trust = buf_span(&said->trust),
	    .api_cert = buf_span(&said->api_cert)};

	return datadir_approve(&n->datadir, n->dir, &a, e);
}

/* Who answers. */
struct asked {
	struct join *nodes;        /* NULL: there is none yet */
	struct identity *operator; /* NULL: no Kubernetes */
	struct err told;           /* the last failure that was logged */
};

/* With several signatures, the operator gives a token that is not in the log,
 * and reads the request from the Secret.  The nodes' refusal has shown that
 * they are in reach.  False: *why is now the API server's refusal. */
static bool offer_request(struct asked *a, struct span request, struct err *why)
{
	struct join_answer ignored;
	struct err one = {0};
	enum code rc = identity_poll(a->operator, request, &ignored, &one);

	join_answer_free(&ignored);
	if (rc == E_OK ||
	    rc == E_NOTFOUND) /* no Secret: nobody would read it */
		return true;
	err_set(why, rc,
	    "cannot write it into the identity Secret; check RBAC and "
	    "admission policies: %s",
	    one.text);
	return false;
}

/* An approval can take a day, so a cause is logged once.  The log has the
 * advice too, because a kubelet does not show the answer of /readyz. */
static void tell_failure(
    struct node *n, struct asked *a, enum code rc, const struct err *why)
{
	bool waits = rc == E_UNAUTH && a->operator!= NULL;
	char text[sizeof(why->text) + 200];

	if (waits)
		snprintf(text, sizeof(text),
		    "waiting for an operator: submit the approval request for "
		    "this node or, if there is none, run quorate issuer "
		    "approve "
		    "%s --kube-context CONTEXT (the nodes answer: %s)",
		    n->datadir.config.cluster, why->text);
	else
		snprintf(text, sizeof(text), "the join request failed: %s",
		    why->text);
	if (strcmp(a->told.text, why->text) != 0)
		log_event(EV_join_failed, "code=%s why=\"%s\"", code_name(rc),
		    waits ? text : why->text);
	a->told = *why;
	report_not_ready(n, text);
}

/* One round.  *done: approved. */
static enum code ask(struct node *n, struct asked *a, bool *done, struct err *e)
{
	struct span request = buf_span(&n->datadir.join_request);
	struct join_answer said;
	struct err one = {0};
	char text[600];
	enum code rc = a->nodes != NULL
			   ? join_poll(a->nodes, request, &said, &one)
			   : identity_poll(a->operator, request, &said, &one);

	if (a->operator!= NULL && !(rc == E_OK && said.approved) &&
	    identity_is_outdated(a->operator)) {
		rc = err_set(e, E_STALE,
		    "the operator has given this node a new join token, "
		    "which it will use after a restart");
	} else if (rc != E_OK) {
		if (rc == E_UNAUTH && a->nodes != NULL &&
		    a->operator!= NULL && !offer_request(a, request, &one))
			rc = E_UNAVAILABLE;
		tell_failure(n, a, rc, &one);
		rc = E_OK; /* servers come back, tokens arrive late */
	} else if (said.approved) {
		rc = approve(n, &said, e);
		*done = rc == E_OK;
	} else {
		/* The token may be from before several had to sign. */
		if (a->nodes != NULL && a->operator!= NULL)
			(void)offer_request(a, request, &one);
		a->told = (struct err){0};
		snprintf(text, sizeof(text), "waiting for an operator: %s%s",
		    a->nodes != NULL ? "run quorate issuer approve "
				     : "quorate init --kube-context has "
				       "not finished",
		    a->nodes != NULL ? n->datadir.config.cluster : "");
		report_not_ready(n, text);
	}
	join_answer_free(&said);
	return rc;
}

static enum code open_asked(struct node *n, struct asked *a, struct err *e)
{
	struct datadir *p = &n->datadir;
	enum code rc = E_OK;

	if (p->config.kubernetes_identity[0] != '\0')
		rc = identity_open(&a->operator, n->dir, &p->config, e);
	if (rc == E_OK && p->servers.n > 0)
		rc = join_open(&a->nodes, (const char *const *)p->servers.v,
		    p->servers.n, p->root_sha256, e);
	if (a->nodes != NULL)
		join_in_background(a->nodes, &n->stop);
	if (rc == E_OK && a->nodes == NULL && a->operator== NULL)
		rc = err_set(e, E_INVAL,
		    "kubernetes.identity is not set: the first node of a "
		    "trust domain needs that Secret to be initialized by an "
		    "operator");
	return rc;
}

enum code joining_wait(struct node *n, struct err *e)
{
	struct datadir *p = &n->datadir;
	struct asked a = {0};
	bool done = false;
	enum code rc = open_asked(n, &a, e);

	if (rc == E_OK)
		log_event(EV_joining, "trust_domain=%s cluster=%s servers=%zu",
		    p->config.trust_domain, p->config.cluster, p->servers.n);
	while (rc == E_OK && !done && !atomic_load(&n->stop)) {
		rc = ask(n, &a, &done, e);
		if (!done && inbox_wait(n, JOIN_ASK_MS))
			inbox_run(n);
	}
	join_close(a.nodes);
	identity_close(a.operator);
	if (rc != E_OK)
		return err_wrap(e, rc, "joining");
	if (done)
		log_event(EV_approved, "id=%llu", (unsigned long long)p->id);
	return E_OK;
}
