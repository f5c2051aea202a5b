#include "cli/certs/suspension_result.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "ca/apply/standing.h"
#include "cli/certs/cutoff.h"
#include "cli/certs/revoke_idle.h"
#include "cli/certs/suspension.h"
#include "cli/change/change.h"
#include "cli/change/unlisted.h"
#include "cli/session/survey.h"
#include "cli/session/unlogged.h"
#include "cli/term/output.h"
#include "cli/term/wait.h"
#include "json/json.h"
#include "cli/answers/block_row.h"
#include "cli/answers/cert_row.h"
#include "verdict/health.h"

#define WAIT_MS 10000

/* From the worst to the best. */
enum reach { UNREACHABLE, LACKS, UNPUBLISHED, PUBLISHED };
static const struct {
	const char *word, *clause;
} reaches[] = {{"unreachable", "was not reached"},
    {"lacks", "does not have it"},
    {"unpublished", "has not published it in every namespace"},
    {"published", ""}};

struct round {
	struct session *s;
	const struct suspension_sent *sent;
	const struct ca_view *v;
	struct survey_list list;
	struct heard {
		uint64_t node;
		enum reach reach;
	} heard[SESSION_SERVERS_MAX]; /* each is written by its own thread */
};

static bool is_lift(const struct round *r)
{
	return r->sent->command->kind == CA_ADMIN_LIFT_SUSPENSION;
}

/* A suspended node does not enforce its own suspension. */
static bool counts(const struct round *r, uint64_t node)
{
	return !suspension_names(r->v, r->sent->command, node);
}

/* ---- Asking ---- */

static enum reach reach_of(
    const struct round *r, const struct node_status *status)
{
	const struct ca_suspend *c = &r->sent->command->u.suspend;

	for (size_t i = 0; i < c->n; i++)
		if ((node_status_suspension(status,
			 ca_who(r->v, c->nodes[i]).now) == NULL) != is_lift(r))
			return LACKS;
	return status->suspended_published.yes ? PUBLISHED : UNPUBLISHED;
}

/* Without a quorum, or with a later state, waiting changes nothing. */
static bool is_coming(const struct round *r, const struct node_status *status)
{
	return reach_of(r, status) == UNPUBLISHED ||
	       (reach_of(r, status) == LACKS && status->quorum.yes &&
		   status->applied < r->sent->index);
}

static bool is_worth_asking(const struct round *r, size_t server)
{
	return counts(r, r->list.nodes[server]) &&
	       !json_has(r->s->change->reach.silent, r->list.servers[server]);
}

static bool ask(struct client *c, size_t server, void *arg)
{
	struct round *r = arg;
	uint64_t wanted = r->list.nodes[server];

	if (!is_worth_asking(r, server))
		return false;
	WAIT_LOOP(w, .limit_ms = WAIT_MS) {
		CLEANUP(node_status_freep) struct node_status *status = NULL;

		if (node_status_get(&status, c, CLIENT_ANY, NULL) != E_OK ||
		    !counts(r, status->id) ||
		    (wanted != 0 && wanted != status->id))
			break;
		r->heard[server] =
		    (struct heard){status->id, reach_of(r, status)};
		if (!is_coming(r, status))
			break;
	}
	return false;
}

/* A member's own address comes first, and outranks a claim of its ID. */
static enum reach reach_at(const struct round *r, uint64_t node)
{
	for (size_t i = 0; i < r->list.n; i++)
		if (r->heard[i].node == node)
			return r->heard[i].reach;
	return UNREACHABLE;
}

/* The members that must enforce it. */
#define EACH_MEMBER(r, n)                                                      \
	for (const struct ca_node *n = (r)->v->nodes;                          \
	     n < (r)->v->nodes + (r)->v->nodes_n; n++)                         \
		if (!n->removed && counts(r, n->id))

static enum code ask_all(struct round *r, struct err *e)
{
	enum code rc = session_keep_view(r->s, r->s->trust, &r->v, e);

	if (rc != E_OK)
		return rc;
	survey_list_members(&r->list, r->s, r->v);
	return survey_run(r->s,
	    &(struct survey){.servers = r->list.servers,
		.servers_n = r->list.n,
		.ask = ask,
		.arg = r},
	    e);
}

static size_t count_at_least(const struct round *r, enum reach reach)
{
	size_t n = 0;

	EACH_MEMBER(r, m)
		n += reach_at(r, m->id) >= reach;
	return n;
}

static bool is_everywhere(const struct round *r)
{
	return count_at_least(r, PUBLISHED) == count_at_least(r, UNREACHABLE);
}

static bool has_member_in(const struct round *r, struct span cluster)
{
	EACH_MEMBER(r, m)
		if (span_eq(m->cluster, cluster))
			return true;
	return false;
}

/* NULL: out of memory. */
static json_t *members_json(const struct round *r)
{
	json_auto_t *rows = json_array();

	EACH_MEMBER(r, m)
		if (json_array_append_new(rows,
			json_pack("{s:o, s:o, s:s}", "id", json_u64(m->id),
			    "cluster", json_span(m->cluster), "state",
			    reaches[reach_at(r, m->id)].word)) != 0)
			return NULL;
	return json_incref(rows);
}

/* ---- In words ---- */

static void print_lagging(FILE *f, const struct round *r)
{
	const char *gap = ", but";

	EACH_MEMBER(r, m) {
		enum reach reach = reach_at(r, m->id);

		if (reach == PUBLISHED)
			continue;
		(void)fprintf(f, "%s node %llu (%.*s) %s", gap,
		    (unsigned long long)m->id, SPAN_ARG(m->cluster),
		    reaches[reach].clause);
		gap = ", and";
	}
	(void)fprintf(f, ". Proxies there may still %s their certificates.\n",
	    is_lift(r) ? "refuse" : "accept");
}

static void print_answer(FILE *f, const struct round *r)
{
	CLEANUP(buf_free) struct buf whose = {0};

	suspension_name(&whose, r->v, r->sent->command);
	(void)fprintf(f, "The suspension of %.*s is %s%s", SPAN_ARG(whose),
	    is_lift(r) ? "lifted" : "in force",
	    r->sent->index != 0 ? LOGGED_AT(r->s->args, r->sent->index) : "");
	if (!is_everywhere(r))
		print_lagging(f, r);
	else
		(void)fprintf(f,
		    ". Every other node has told its proxies to %s their "
		    "certificates on new connections. " HEALTH_CRL_DELAY "\n",
		    is_lift(r) ? "accept" : "refuse");
}

static bool is_blocked(struct session *s, struct span cluster)
{
	const struct ca_revoke block = {
	    .by = CA_REVOKE_CLUSTER, .what = cluster};
	json_t *logged = NULL, *journal = NULL;

	(void)!session_get(s, "/v1/blocks?consistency=local", &logged, NULL);
	(void)!unlogged_revocations(s, &journal, NULL);
	return block_row_find(logged, &block, NULL) ||
	       block_row_find(journal, &block, NULL);
}

/* The cluster of a removed node may have a healthy one by now. */
static void print_block_advice(FILE *f, const struct round *r)
{
	const struct ca_suspend *c = &r->sent->command->u.suspend;
	const struct ca_node *n = ca_view_node(r->v, c->nodes[0]);
	char cluster[CA_NAME_MAX + 1];

	if (n != NULL && span_copy(cluster, sizeof(cluster), n->cluster) &&
	    !has_member_in(r, n->cluster) &&
	    !is_blocked(r->s, span_str(cluster)))
		(void)fprintf(f,
		    "Next: If the whole cluster is stolen, its tokens still "
		    "get certificates from other nodes. To stop that, run: "
		    "quorate revoke --cluster %s --block\n",
		    cluster);
}

/* E_EXISTS: a ztunnel has asked for one of them. */
static enum code find_ztunnel(void *arg, json_t *certs, struct err *e)
{
	(void)arg;
	for (size_t i = 0; i < json_array_size(certs); i++)
		if (cert_row_at(certs, i).agent_name[0] != '\0')
			return err_set(e, E_EXISTS, "the mesh has a ztunnel");
	return E_OK;
}

/* ztunnel closes a tunnel only if a CRL lists the peer's certificate. */
static void print_ambient_advice(FILE *f, struct session *s)
{
	struct err why = {0};
	bool partial;

	if (cutoff_each(s, &(struct ca_select){0}, find_ztunnel, NULL, &partial,
		&why) == E_EXISTS)
		(void)fputs(
		    "ztunnel keeps the tunnels that a thief has open. To "
		    "close them, and all other connections of ambient "
		    "pods, run in each healthy cluster, with ztunnel's "
		    "namespace: kubectl "
		    "--namespace istio-system rollout restart "
		    "daemonset/ztunnel\n",
		    f);
}

/* A root rotation passes a suspended node over. */
static void print_issuer_advice(FILE *f, const struct round *r)
{
	const struct ca_node *n =
	    ca_view_node(r->v, r->sent->command->u.suspend.nodes[0]);
	bool signs = false, is_certified = false;

	if (n == NULL || n->removed || !n->has_issuer)
		return;
	for (size_t i = 0; i < r->v->issuers_n; i++) {
		const struct ca_issuer *is = &r->v->issuers[i];

		if (is->node != n->id ||
		    !ca_issuer_signs(r->v, is, clock_unix_ms() / 1000))
			continue;
		signs = true;
		is_certified |= !is->under_last;
	}
	if (!signs)
		(void)fprintf(f,
		    "Next: That node has no issuer now. With the root key, "
		    "run: quorate issuer rotate %.*s\n",
		    SPAN_ARG(n->cluster));
	else if (!is_certified)
		(void)fputs("Next: The new root has not certified that node's "
			    "issuers. Run: quorate root rotate\n",
		    f);
}

static void print_next(FILE *f, const struct round *r)
{
	if (count_at_least(r, UNPUBLISHED) < count_at_least(r, UNREACHABLE) &&
	    !is_lift(r))
		(void)fputs("Next: Repeat the command with --out FILE, and run "
			    "quorate submit FILE where that node answers.\n",
		    f);
	else if (!is_everywhere(r))
		(void)fputs(
		    is_lift(r) && count_at_least(r, UNPUBLISHED) <
				      count_at_least(r, UNREACHABLE)
			? "Next: Reconnect that node. If it has journaled a "
			  "suspension, that then holds everywhere again, "
			  "and this lift must be repeated.\n"
			: "Next: quorate status says why.\n",
		    f);
	else if (!is_lift(r))
		print_block_advice(f, r);
	else
		print_issuer_advice(f, r);
}

static enum code tell(struct cli_args *a, struct round *r, struct err *e)
{
	json_t *pods = NULL, *nodes = json_array();
	const struct ca_admin *c = r->sent->command;
	struct err why = {0};

	if (a->form != FORM_JSON) {
		print_answer(a->out, r);
		print_next(a->out, r);
		suspension_warn(a->out, r->v, c);
		(void)fflush(a->out);
		if (!is_lift(r))
			print_ambient_advice(a->out, r->s);
	}
	if (!is_lift(r) && suspension_pods(r->s, c, &pods, &why) != E_OK) {
		(void)err_wrap(&why, why.code,
		    "warning: it is not known which pods need a restart");
		output_error(a->err, why.text);
		pods = NULL;
	}
	for (size_t i = 0; i < c->u.suspend.n; i++)
		(void)json_array_append_new(
		    nodes, json_u64(c->u.suspend.nodes[i]));
	if (a->form == FORM_JSON)
		return output_pack(a, e,
		    "{s:b, s:o, s:o, s:b, s:o, s:O?, s:O*}", "lifted",
		    is_lift(r), "nodes", nodes, "index",
		    r->sent->index != 0 ? json_u64(r->sent->index)
					: json_null(),
		    "published_everywhere", is_everywhere(r), "members",
		    members_json(r), "pods", pods, "orders", r->sent->orders);
	json_decref(nodes);
	suspension_print_pods(a->out, r->s,
	    "Restart these pods of healthy clusters, which this cuts off too:",
	    pods);
	return E_OK;
}

/* ---- The verdict ---- */

static enum code fail(const struct round *r, struct err *e)
{
	if (r->sent->rc != E_OK)
		return r->sent->rc;
	if (r->s->change->outcome.replayed && count_at_least(r, LACKS) > 0)
		return err_set(e, E_CONFLICT,
		    "this suspension was applied before, and has been lifted "
		    "since: run quorate issuer suspend again");
	return err_set(e, E_UNAVAILABLE,
	    "no other node confirms the suspension, so proxies may still "
	    "accept those issuers: repeat the command with --server and the "
	    "address of a node that you trust");
}

static enum code judge(struct cli_args *a, struct round *r, struct err *e)
{
	struct err why = {0};
	enum code rc = ask_all(r, &why);

	if (rc != E_OK)
		return r->sent->rc != E_OK ? r->sent->rc
					   : err_set(e, rc, "%s", why.text);
	if (!is_lift(r) && count_at_least(r, UNPUBLISHED) == 0)
		return fail(r, e);
	if (!is_everywhere(r))
		a->exit = EXIT_FAILED;
	rc = tell(a, r, e);
	if (rc == E_OK && !is_lift(r) && !is_everywhere(r))
		unlisted_warn_renewals(r->s);
	return rc;
}

enum code suspension_finish(struct cli_args *a, struct session *s,
    const struct suspension_sent *sent, struct err *e)
{
	struct round *r;
	enum code rc;

	if (sent->rc != E_OK &&
	    (sent->rc != E_TIMEOUT || sent->command->kind != CA_ADMIN_SUSPEND))
		return sent->rc;
	if ((r = calloc(1, sizeof(*r))) == NULL)
		return err_nomem(e);
	r->s = s;
	r->sent = sent;
	rc = judge(a, r, e);
	free(r);
	return rc;
}
