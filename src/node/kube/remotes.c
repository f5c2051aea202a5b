#include "node/core/node.h"
#include "node/core/self.h"
#include "node/kube/deny.h"
#include "node/kube/remotes.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "auth/jwks.h"
#include "base/fs.h"
#include "base/log_event.h"
#include "base/shown.h"
#include "ca/model/names.h"

struct remote_cluster {
	const char *name; /* the configuration's */
	char kubeconfig[PATH_MAX];
	struct agent_account *agents;
	size_t agents_n;
	struct remote *remote;
	pthread_mutex_t lock;
	/* Under the lock, from the last struct access_report: */
	char problem[400];
	bool answered, may_review;
	struct jwks *keys; /* NULL: they are not known */
};

struct remotes {
	size_t n;
	struct remote_cluster all[];
};

/* ---- What is known of a cluster's access ---- */

/* On the remote's thread. */
static void on_report(void *arg, const struct access_report *r)
{
	struct remote_cluster *c = arg;
	struct jwks *keys = NULL, *old;
	struct err ignored;
	bool changed;

	if (r->answered && r->jwks.len > 0)
		(void)!jwks_parse(r->jwks, &keys, &ignored);
	pthread_mutex_lock(&c->lock);
	changed =
	    strncmp(c->problem, r->problem, sizeof(c->problem) - 1) != 0 ||
	    c->answered != r->answered;
	snprintf(c->problem, sizeof(c->problem), "%s", r->problem);
	c->answered = r->answered;
	c->may_review = r->may_review;
	old = c->keys;
	c->keys = keys;
	pthread_mutex_unlock(&c->lock);
	jwks_free(old);
	if (changed && r->problem[0] != '\0')
		log_event(EV_remote_access_failed, "cluster=%s why=\"%s\"",
		    c->name, r->problem);
	else if (changed && r->answered)
		log_event(EV_remote_access_works, "cluster=%s", c->name);
}

/* Under the lock.  Another cluster's API server would deny every request,
 * because it has none of the pods. */
static enum code check_keys(const struct remote_cluster *c,
    const struct ca_cluster *logged, struct err *e)
{
	if (c->keys == NULL || logged->keys_n == 0)
		return E_OK;
	for (size_t i = 0; i < c->keys->n; i++)
		for (size_t k = 0; k < logged->keys_n; k++)
			if (span_eq(
				c->keys->keys[i].spki, logged->keys[k].spki))
				return E_OK;
	return err_set(e, E_UNAVAILABLE,
	    "the API server has none of that cluster's service-account "
	    "signing keys; check that the kubeconfig is not another "
	    "cluster's");
}

static enum code check_level(const struct ca_view *view, struct err *e)
{
	if (view != NULL && view->level >= CA_LEVEL_1_1)
		return E_OK;
	return err_set(e, E_UNAVAILABLE,
	    "below feature level %u only a cluster's own node can log "
	    "ztunnel's requests; run quorate upgrade finalize",
	    CA_LEVEL_1_1);
}

/* ---- Requests ---- */

static enum code check_agent(struct node *n, const struct remote_cluster *c,
    const struct front_neighbour *of, struct err *e)
{
	struct ca_view *view = node_view(n);
	enum code rc = check_level(view, e);

	ca_view_unref(view);
	if (rc != E_OK)
		return rc;
	for (size_t i = 0; i < c->agents_n; i++)
		if (strcmp(c->agents[i].ns, of->agent_ns) == 0 &&
		    strcmp(c->agents[i].name, of->agent_sa) == 0)
			return E_OK;
	return err_set(e, E_UNAVAILABLE,
	    "%s/%s/%s is not listed in kubernetes.remote_node_agents", c->name,
	    of->agent_ns, of->agent_sa);
}

/* A missing permission shows in the API server's own answer. */
static enum code check_usable(
    struct remote_cluster *c, const struct ca_cluster *logged, struct err *e)
{
	enum code rc;

	pthread_mutex_lock(&c->lock);
	if (c->answered)
		rc = check_keys(c, logged, e);
	else
		rc = err_set(e, E_UNAVAILABLE, "%s",
		    c->problem[0] != '\0' ? c->problem : "not connected yet");
	pthread_mutex_unlock(&c->lock);
	return rc;
}

static struct remote_cluster *find(const struct node *n, struct span name)
{
	for (size_t i = 0; i < remotes_count(n); i++)
		if (span_eq_str(name, n->remotes->all[i].name))
			return &n->remotes->all[i];
	return NULL;
}

enum code remotes_check(struct node *n, const char *cluster, struct err *e)
{
	struct remote_cluster *c = find(n, span_str(cluster));
	const struct ca_cluster *logged =
	    ca_view_cluster(n->view, span_str(cluster));

	if (c == NULL)
		return E_OK;
	return logged != NULL ? check_usable(c, logged, e)
			      : err_set(e, E_UNAVAILABLE,
				    "the trust domain has no such cluster");
}

enum code remotes_choose(struct node *n, const struct front_neighbour *of,
    struct remote **out, struct err *e)
{
	struct remote_cluster *c = find(n, of->cluster->name);
	enum code rc = E_OK;

	if (c == NULL)
		return err_set(e, E_UNAVAILABLE,
		    "this request needs the API server of cluster %.*s: send "
		    "it to a node in that cluster, or give this node remote "
		    "access (docs/how-to/ambient.md)",
		    SPAN_ARG(of->cluster->name));
	if (of->ns.len > 0)
		rc = check_agent(n, c, of, e);
	if (rc == E_OK)
		rc = check_usable(c, of->cluster, e);
	*out = c->remote;
	return rc == E_OK
		   ? E_OK
		   : err_wrap(e, rc, "remote access to cluster %s", c->name);
}

/* ---- Alarms ---- */

/* Under the lock. */
static enum code check_all(
    const struct remote_cluster *c, const struct ca_view *view, struct err *e)
{
	const struct ca_cluster *logged =
	    ca_view_cluster(view, span_str(c->name));

	if (logged == NULL || logged->removed)
		return err_set(e, E_NOTFOUND,
		    "the trust domain has no such cluster; use a name from "
		    "quorate cluster list");
	if (check_keys(c, logged, e) != E_OK)
		return E_UNAVAILABLE;
	if (c->problem[0] != '\0')
		return err_set(e, E_UNAVAILABLE, "%s", c->problem);
	if (c->answered && logged->token_review && !c->may_review)
		return err_set(e, E_DENIED,
		    "its account may not create TokenReviews, which that "
		    "cluster's tokens need; install the chart there with "
		    "tokenReview=true,remoteReader=true");
	for (size_t i = 0; i < c->agents_n; i++)
		if (!ca_namespace_allowed(logged, span_str(c->agents[i].ns)))
			return err_set(e, E_DENIED,
			    "that cluster's tokens are refused for ztunnel's "
			    "namespace %s; add it with quorate cluster "
			    "set-jwks --namespaces",
			    c->agents[i].ns);
	return c->agents_n > 0 ? check_level(view, e) : E_OK;
}

size_t remotes_count(const struct node *n)
{
	return n->remotes != NULL ? n->remotes->n : 0;
}

bool remotes_alarm(const struct node *n, size_t i, char *out, size_t size)
{
	struct remote_cluster *c;
	struct err e = {0};
	enum code rc;

	if (n->view == NULL)
		return false;
	c = &n->remotes->all[i];
	pthread_mutex_lock(&c->lock);
	rc = check_all(c, n->view, &e);
	pthread_mutex_unlock(&c->lock);
	if (rc != E_OK)
		text_fit(out, size,
		    "remote access to cluster %s does not work: %s", c->name,
		    e.text);
	return rc != E_OK;
}

size_t remotes_failing(const struct node *n)
{
	size_t failing = 0;

	for (size_t i = 0; i < remotes_count(n); i++)
		failing += remotes_alarm(n, i, NULL, 0);
	return failing;
}

/* ---- Life ---- */

/* config_check has accepted the rows. */
static enum code take_agents(
    struct remote_cluster *c, const struct config_list *rows, struct err *e)
{
	if (rows->n > 0 &&
	    (c->agents = calloc(rows->n, sizeof(*c->agents))) == NULL)
		return err_nomem(e);
	for (size_t i = 0; i < rows->n; i++) {
		struct agent_account *a = &c->agents[c->agents_n];
		struct span rest = span_str(rows->v[i]);
		struct spiffe_id id;

		if (span_eq_str(name_next_part(&rest, '/'), c->name) &&
		    account_parse(rest, &id) &&
		    span_copy(a->ns, sizeof(a->ns), id.ns) &&
		    span_copy(a->name, sizeof(a->name), id.sa))
			c->agents_n++;
	}
	return E_OK;
}

static enum code start_one(
    struct remote_cluster *c, const struct node *n, struct err *e)
{
	const struct config *config = &n->datadir.config;
	enum code rc = fs_join(c->kubeconfig, sizeof(c->kubeconfig),
	    config->kubernetes_remote_kubeconfigs, c->name, e);

	if (rc == E_OK)
		rc = take_agents(c, &config->kubernetes_remote_node_agents, e);
	if (rc != E_OK)
		return rc;
	return remote_start(&c->remote,
	    &(struct remote_config){.kubeconfig = c->kubeconfig,
		.agents = c->agents,
		.agents_n = c->agents_n,
		.mirrors = deny_mirrors(n, c->name),
		.key_misses = jwks_misses,
		.report = on_report,
		.arg = c},
	    e);
}

enum code remotes_start(struct node *n, struct err *e)
{
	const struct config *config = &n->datadir.config;
	const struct config_list *names = &config->kubernetes_remote_clusters;
	enum code rc = E_OK;

	if (names->n == 0)
		return E_OK;
	n->remotes = calloc(
	    1, sizeof(*n->remotes) + names->n * sizeof(n->remotes->all[0]));
	if (n->remotes == NULL)
		return err_nomem(e);
	while (rc == E_OK && n->remotes->n < names->n) {
		struct remote_cluster *c = &n->remotes->all[n->remotes->n];

		c->name = names->v[n->remotes->n++];
		pthread_mutex_init(&c->lock, NULL);
		rc = start_one(c, n, e);
	}
	return rc;
}

void remotes_stop(struct node *n)
{
	for (size_t i = 0; i < remotes_count(n); i++)
		remote_stop(n->remotes->all[i].remote);
}

void remotes_free(struct node *n)
{
	for (size_t i = 0; i < remotes_count(n); i++) {
		struct remote_cluster *c = &n->remotes->all[i];

		remote_free(c->remote);
		jwks_free(c->keys);
		free(c->agents);
		pthread_mutex_destroy(&c->lock);
	}
	free(n->remotes);
	n->remotes = NULL;
}
