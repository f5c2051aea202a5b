/* restart.c -- A change of its pod restarts a node, so those that serve go one
 * at a time, and a node that someone has stopped stays stopped. */
#include "cli/install/install.h"
#include "cli/kube/pod_watch.h"
#include "cli/term/wait.h"

#define BACK_MS (2 * INSTALL_PATIENCE_MS)

enum code site_is_stopped(const struct site *s, bool *is, struct err *e)
{
	json_auto_t *set = NULL;
	enum code rc =
	    kubectl_get(&s->kubectl, "statefulset", DOMAIN_RELEASE, &set, e);

	*is = rc == E_OK && !stateful_set_read(set).has_replicas;
	return rc == E_NOTFOUND ? E_OK : rc;
}

void restart_tell_stopped(struct install *in)
{
	INSTALL_EACH_SITE(in, s) {
		bool stopped = false;

		if (site_is_stopped(s, &stopped, &(struct err){0}) != E_OK ||
		    !stopped)
			continue;
		/* Only the nodes know whether it is suspended. */
		install_say(in, STEP_BLOCKED,
		    "the node in %s has been scaled to zero, and apply does "
		    "not start it. See whether it should run",
		    s->n->name);
		install_next(in, "quorate status");
	}
}

static bool is_member(struct install *in, const struct domain_node *n)
{
	const struct ca_node *member;
	const struct ca_view *v;

	return session_seen(in->s, &v, NULL) != E_OK ||
	       ((member = domain_member(v, n->name)) != NULL &&
		   !member->removed);
}

/* Sets *late to the first member that does not run its present configuration,
 * or NULL.  but: NULL for those that this run has restarted, or else the one
 * site that does not count. */
static enum code await_settled(struct install *in, const struct site *but,
    const struct site **late, struct err *e)
{
	struct pod_watch watch = {0};
	enum code rc = E_OK;

	WAIT_LOOP(w, .what = "a node that restarts", .limit_ms = BACK_MS) {
		*late = NULL;
		INSTALL_EACH_SITE(in, s) {
			bool settled = true;

			if (rc == E_OK && *late == NULL &&
			    (but != NULL ? s != but : s->restarted) &&
			    is_member(in, s->n))
				rc = site_is_settled(s, &settled, e);
			*late = settled ? *late : s;
		}
		if (rc != E_OK || *late == NULL)
			break;
		if ((*late)->has_chart)
			pod_watch_look(&watch, &(*late)->node);
	}
	return rc;
}

/* Sets *other to a node without which this one must not restart, or NULL. */
static enum code find_needed(
    struct install *in, const struct site *s, const char **other, struct err *e)
{
	const struct site *late = NULL;
	enum code rc = E_OK;

	DOMAIN_EACH_NODE(in->f, n)
		if (n->unread && is_member(in, n))
			*other = n->name;
	INSTALL_EACH_SITE(in, one) {
		bool busy = false;

		if (rc == E_OK && one != s && is_member(in, one->n))
			rc = install_helm_is_busy(in, one, &busy, e);
		*other = busy ? one->n->name : *other;
	}
	if (rc == E_OK && *other == NULL && !in->dry &&
	    (rc = await_settled(in, s, &late, e)) == E_OK && late != NULL) {
		*other = late->n->name;
		in->halted = true;
	}
	return rc;
}

enum code restart_await_turn(
    struct install *in, struct site *s, bool *may, struct err *e)
{
	const char *other = NULL;
	bool stopped = false, ready = false;
	enum code rc = site_is_stopped(s, &stopped, e);

	*may = false;
	if (rc == E_OK && stopped)
		install_say(in, STEP_ASK,
		    "the node in %s has been scaled to zero, and its chart "
		    "stays as it is until you start it again",
		    s->n->name);
	if (rc != E_OK || stopped ||
	    (rc = kube_node_ready(&s->node, &ready, e)) != E_OK)
		return rc;
	if (ready && in->s != NULL)
		rc = find_needed(in, s, &other, e);
	*may = rc == E_OK && other == NULL &&
	       (!ready || !in->founded || in->s != NULL);
	s->restarted |= *may && !in->dry;
	if (rc == E_OK && !*may)
		install_say(in, STEP_ASK,
		    "new values restart the node in %s, so %s%s must be back "
		    "first",
		    s->n->name, other != NULL ? "the node in " : "the quorum",
		    other != NULL ? other : "");
	return rc;
}

enum code restart_await_all(struct install *in, struct err *e)
{
	const struct site *late = NULL;
	enum code rc = in->s != NULL ? await_settled(in, NULL, &late, e) : E_OK;

	if (rc != E_OK || late == NULL)
		return rc;
	install_say(in, STEP_ASK,
	    "the node in %s has not come back with its new values",
	    late->n->name);
	install_next(in, "quorate status");
	in->halted = true;
	return E_OK;
}
