/* nodes.c -- Waits until every node of the file votes and is ready. */
#include <string.h>

#include "cli/domain/distrust.h"
#include "cli/install/install.h"
#include "cli/kube/pod_watch.h"
#include "cli/term/wait.h"

enum progress { REMOVED, SERVING, STARTING, JOINING, SILENT };

/* A node that was removed has been reported as drift. */
static enum code progress_of(struct install *in, struct site *s,
    const struct node_status *status, enum progress *out, struct err *e)
{
	const struct ca_node *n;
	const struct ca_view *v;
	const struct member_status *row;
	bool settled = false;
	enum code rc = session_seen(in->s, &v, e);

	*out = REMOVED;
	if (rc != E_OK || (n = domain_member(v, s->n->name)) == NULL ||
	    n->removed)
		return rc;
	*out = SERVING;
	row = node_status_member(status, n->id);
	if (row->state != MEMBER_VOTER)
		*out = JOINING;
	else if (!row->reachable.yes)
		*out = SILENT;
	else if ((rc = site_is_settled(s, &settled, e)) == E_OK && !settled)
		*out = STARTING;
	return rc;
}

/* Sets *worst, and each site's progress. */
static enum code look(struct install *in, enum progress each[DOMAIN_NODES_MAX],
    enum progress *worst, struct err *e)
{
	CLEANUP(node_status_freep) struct node_status *status = NULL;
	enum code rc = node_status_get(&status, in->s->client, CLIENT_ANY, e);

	*worst = SERVING;
	for (size_t i = 0; rc == E_OK && i < in->sites_n; i++) {
		rc = progress_of(in, &in->sites[i], status, &each[i], e);
		*worst = each[i] > *worst ? each[i] : *worst;
	}
	return rc;
}

static void tell(struct install *in, const struct site *s, enum progress p)
{
	const struct config *c = &s->node.config;
	const char *name = s->n->name;

	if (p == REMOVED) {
		in->halted = true;
		return;
	}
	if (p == SERVING) {
		install_say(
		    in, STEP_DONE, "the node in %s votes and is ready", name);
		return;
	}
	if (p == STARTING)
		install_say(in, STEP_ASK,
		    "the node in %s votes, but its pod is not ready; a new "
		    "issuer waits two minutes by default before it signs",
		    name);
	else if (p == JOINING)
		install_say(in, STEP_BLOCKED,
		    "the node in %s is admitted, but does not vote. Its pod "
		    "must run, and the nodes must reach each other's load "
		    "balancers in both directions, on the ports %u, %u and %u",
		    name, c->port_mesh, c->port_mesh + 1U, c->port_https);
	else
		install_say(in, STEP_BLOCKED,
		    "the other nodes do not reach the node in %s. If it has "
		    "lost its volume, follow docs/runbooks/lost-volume.md",
		    name);
	install_next(in, "quorate status");
	in->halted = true;
}

/* Its node votes and is ready all the same, and doctor finds nothing. */
static enum code tell_blocked(
    struct install *in, const struct site *s, struct err *e)
{
	enum distrust is;
	enum code rc = distrust_find(in->s, s->n->name, &is, e);

	if (rc != E_OK || is != DISTRUST_BLOCKED)
		return rc;
	install_say(in, STEP_KEPT,
	    "cluster %s is blocked, so its pods get no certificates",
	    s->n->name);
	install_next(in, "quorate blocked");
	return E_OK;
}

static bool has_restarted(const struct install *in)
{
	for (size_t i = 0; i < in->sites_n; i++)
		if (in->sites[i].restarted)
			return true;
	return false;
}

/* Only a node that this run has restarted is expected back. */
static uint64_t patience_ms(struct install *in, enum progress worst)
{
	const struct ca_view *v;

	if (in->dry || worst == SERVING ||
	    (worst == SILENT && !has_restarted(in)))
		return 0;
	return INSTALL_PATIENCE_MS +
	       (worst == STARTING && session_seen(in->s, &v, NULL) == E_OK
		       ? v->policy.issuer_settle_ms
		       : 0);
}

enum code step_votes(struct install *in, struct err *e)
{
	enum progress each[DOMAIN_NODES_MAX] = {SERVING}, worst;
	struct pod_watch watches[DOMAIN_NODES_MAX] = {{0}};
	enum code rc = install_departed(in, e);

	if (rc != E_OK || in->planning)
		return rc;
	WAIT_LOOP(w, .pause_ms = 1000) {
		if ((rc = look(in, each, &worst, e)) != E_OK)
			break;
		for (size_t i = 0; i < in->sites_n; i++)
			if (each[i] > SERVING && in->sites[i].has_chart)
				pod_watch_look(&watches[i], &in->sites[i].node);
		w.what = worst == STARTING ? "a node's issuer to settle"
					   : "the nodes to vote";
		w.limit_ms = patience_ms(in, worst);
	}
	for (size_t i = 0; rc == E_OK && i < in->sites_n; i++)
		tell(in, &in->sites[i], each[i]);
	INSTALL_EACH_SITE(in, s)
		if (rc == E_OK && !in->halted)
			rc = tell_blocked(in, s, e);
	return rc;
}
