/* successor.c -- With --prune, a node that the file lists although it was
 * removed gets a successor.  That needs an empty volume, and only a person
 * deletes a volume. */
#include "ca/model/address.h"
#include "cli/admission/invite.h"
#include "cli/cleanup.h"
#include "cli/install/install.h"
#include "cli/install/objects.h"
#include "cli/term/shell_word.h"

#define ANSWER_MS 2000

bool install_admits(const struct install *in, const struct ca_view *v,
    const struct domain_node *n)
{
	const struct ca_node *member = domain_member(v, n->name);

	return member == NULL || (member->removed && in->prune);
}

/* Does the removed node run in that cluster, and say that it has left?  Its log
 * is then a part of ours, which after a recovery it need not be.  The address
 * counts because staging and production often have the same names. */
static bool knows_its_removal(
    struct install *in, const struct site *s, const struct ca_node *former)
{
	CLEANUP(node_status_freep) struct node_status *st = NULL;
	CLEANUP(client_closep) struct client *c = NULL;
	char host[256];
	uint64_t id = former->id;

	return former->api_addresses_n > 0 &&
	       kube_node_host(&s->node, host, NULL) == E_OK &&
	       address_same_host(span_str(host), former->api_addresses[0]) &&
	       session_client_at(in->s, former, ANSWER_MS, &c, NULL) == E_OK &&
	       node_status_get(&st, c, 0, NULL) == E_OK && st->id == id &&
	       node_status_has_left(st, id);
}

/* The former seal key may have leaked, and a later run creates another. */
static void ask_for_empty_volume(struct install *in, const struct site *s)
{
	install_say(in, STEP_ASK,
	    "the removed node still runs in %s, and the log has all that it "
	    "issued. Delete its volume and its seal key",
	    s->n->name);
	install_next(in,
	    "kubectl --context %s --namespace " DOMAIN_NAMESPACE
	    " delete --ignore-not-found " OBJECTS_NODE_STATE,
	    SHELL_WORD(s->n->context));
	/* The approval waits for that one command, so that it has the node. */
	in->halted = true;
}

static void tell_not_blank(
    struct install *in, const struct site *s, bool stopped)
{
	install_say(in, STEP_ASK,
	    "no blank node answers in %s. %s volume may be "
	    "the removed node's, with revocations or certificates that the log "
	    "lacks. Follow docs/how-to/replace-node.md#replace-the-node, or "
	    "after a recovery, "
	    "docs/runbooks/disaster-recovery.md#bring-a-cluster-back",
	    s->n->name,
	    stopped ? "It is scaled to zero, and its" : "If its pod runs, the");
}

enum code install_await_successor(
    struct install *in, struct site *s, uint64_t id, bool *waits, struct err *e)
{
	CLEANUP(join_request_free) struct join_request r = {0};
	struct err why = {0};
	const struct ca_view *v;
	enum leaving gone = LEAVING_MAY_VOTE;
	bool stopped;
	enum code rc = site_asks_to_join(in, s, waits, e);

	if (rc != E_OK || *waits || (rc = session_seen(in->s, &v, e)) != E_OK)
		return rc;
	if (knows_its_removal(in, s, ca_view_node(v, id))) {
		if ((rc = install_await_gone(in, id, &gone, e)) == E_OK &&
		    gone == LEAVING_DONE)
			ask_for_empty_volume(in, s);
		else if (rc == E_OK)
			tell_not_blank(in, s, false);
		return rc;
	}
	if ((rc = site_is_stopped(s, &stopped, e)) != E_OK)
		return rc;
	if (stopped) {
		tell_not_blank(in, s, true);
		return E_OK;
	}
	rc = invite_through_secret(in->s, &s->node, &r, &why);
	*waits = rc == E_OK;
	if (rc != E_EXISTS && !err_is(&why, ERR_NO_JOIN_REQUEST))
		return rc == E_OK ? rc : err_copy(e, rc, &why);
	tell_not_blank(in, s, false);
	return E_OK;
}
