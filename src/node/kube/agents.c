/* agents.c -- what only the API server of a cluster knows of who asks
 * (src/kube): whether a token still counts, and which pods run beside an agent
 * of their machine.  Which accounts are such agents is configured.  For another
 * cluster than its own, the node needs remote access (remotes.h). */
#include "node/core/node.h"
#include "node/kube/agents.h"
#include "node/kube/remotes.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/shown.h"

struct search {
	struct task task; /* first; it counts a failure */
	struct node *n;
	char why[sizeof(((struct failures *)NULL)->why)];
	front_found_done *done;
	void *arg;
	struct remote *remote; /* NULL: the node's own cluster is asked */
};

static void count_failure(struct node *n, struct task *t)
{
	struct search *s = (struct search *)(void *)t;

	failures_add(&n->failures, s->why, clock_mono_ms());
	free(s);
}

static void on_found(void *arg, const struct kube_found *f)
{
	struct search *s = arg;
	struct err e = {0};

	err_set(&e, f->code, "%s%s",
	    s->remote != NULL && f->code == E_UNAVAILABLE ? "remote access: "
							  : "",
	    f->why);
	s->done(s->arg, &(struct front_found){.code = f->code,
			    .why = e.text,
			    .pod_name = f->pod_name,
			    .pod_uid = f->pod_uid,
			    .machine = f->machine});
	/* Another cluster's outage is not this node's failure. */
	if (s->remote != NULL || f->code != E_UNAVAILABLE ||
	    atomic_load(&s->n->stop)) {
		free(s);
		return;
	}
	(void)text_fit(s->why, sizeof(s->why), "%s", e.text);
	inbox_post(s->n, &s->task);
}

static bool is_agent(const struct config *c, const struct front_neighbour *n)
{
	char account[330];

	snprintf(account, sizeof(account), "%s/%s", n->agent_ns, n->agent_sa);
	for (size_t i = 0; i < c->kubernetes_node_agents.n; i++)
		if (strcmp(c->kubernetes_node_agents.v[i], account) == 0)
			return true;
	return false;
}

static enum code check(struct node *n, const struct front_neighbour *of,
    struct remote **remote, struct err *e)
{
	const struct config *c = &n->datadir.config;

	if (!span_eq_str(of->cluster->name, c->cluster))
		return remotes_choose(n, of, remote, e);
	if (n->kube == NULL)
		return err_set(e, E_UNAVAILABLE,
		    "this request needs the API server of cluster %.*s: send "
		    "it to a node in that cluster",
		    (int)of->cluster->name.len,
		    (const char *)of->cluster->name.p);
	if (of->ns.len > 0 && !is_agent(c, of))
		return err_set(e, E_DENIED,
		    "%s/%s may request only its own identity: it is not "
		    "listed in kubernetes.node_agents",
		    of->agent_ns, of->agent_sa);
	return E_OK;
}

void agents_neighbour(void *ctx, const struct front_neighbour *of,
    front_found_done *done, void *arg)
{
	struct node *n = ctx;
	char ns[64], account[254];
	struct buf token = {0}, audiences = {0};
	struct kube_neighbour k = {.agent_ns = of->agent_ns,
	    .agent_pod = of->agent_pod,
	    .agent_uid = of->agent_uid,
	    .ns = ns,
	    .account = account};
	struct search *s = malloc(sizeof(*s));
	struct err e = {0};
	enum code rc = E_OK;

	if (s == NULL) {
		rc = err_nomem(&e);
		done(arg, &(struct front_found){.code = rc, .why = e.text});
		return;
	}
	*s = (struct search){
	    .task.run = count_failure, .n = n, .done = done, .arg = arg};
	rc = check(n, of, &s->remote, &e);
	snprintf(
	    ns, sizeof(ns), "%.*s", (int)of->ns.len, (const char *)of->ns.p);
	snprintf(account, sizeof(account), "%.*s", (int)of->sa.len,
	    (const char *)of->sa.p);
	if (rc == E_OK && of->token.len > 0) {
		buf_add_span(&token, of->token);
		buf_add_u8(&token, 0);
		for (size_t i = 0; i < of->audiences_n; i++) {
			buf_add_span(&audiences, of->audiences[i]);
			buf_add_u8(&audiences, ',');
		}
		buf_add_u8(&audiences, 0);
		rc = buf_check(&token, &e);
		if (rc == E_OK)
			rc = buf_check(&audiences, &e);
		k.token = (const char *)token.p;
		k.audiences = (const char *)audiences.p;
	}
	if (rc == E_OK && s->remote != NULL)
		rc = remote_find(s->remote, &k, on_found, s, &e);
	else if (rc == E_OK)
		rc = kube_find(n->kube, &k, on_found, s, &e);
	pki_wipe(&token);
	buf_free(&audiences);
	if (rc == E_OK)
		return;
	free(s);
	done(arg, &(struct front_found){.code = rc, .why = e.text});
}
