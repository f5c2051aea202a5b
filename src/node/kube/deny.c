#include "node/kube/deny.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/metrics.h"
#include "base/shown.h"
#include "json/json.h"
#include "node/core/node.h"
#include "node/kube/deny_ledger.h"
#include "node/kube/remotes.h"
#include "node/raft/reads.h"

#define RETRY_MS 1000
#define PATIENCE_MS                                                            \
	5000 /* before a write that is pending counts as failing               \
	      */
#define HELD_SHOWN 20
/* So many repairs, each within that time of the last, are a fight. */
#define FIGHT_REPAIRS 5
#define FIGHT_MS 60000

enum state { OFF, CURRENT, PENDING, FAILING };
static const char *const states[] = {"off", "current", "pending", "failing"};

struct policy {
	struct deny_place at;
	struct mirror *mirror;
	struct deny_plan plan;
	uint64_t edition, ledger_edition; /* of which the plan was made */
	uint64_t retry_ms;                /* when it is made again anyway */
	/* Editions after which a quorum is being asked, and has answered. */
	uint64_t asking, confirmed;
	const char *stray;    /* in plan.in_force: a rule without a block */
	const char *late;     /* as in struct mirror_state */
	bool unserved;        /* likewise */
	unsigned repairs;     /* of what another writer has changed */
	uint64_t repaired_ms; /* the last of them */
	enum state state;
	uint64_t current_ms; /* when it last was, or was first checked */
	struct err why;
};

struct deny {
	struct deny_ledger ledger;
	char alarm[ERR_TEXT_MAX];
	size_t n;
	struct policy all[];
};

/* ---- Writing ---- */

static void on_confirmed(void *arg, enum code rc, const char *why)
{
	struct policy *p = arg;

	(void)why;
	if (rc == E_OK) {
		p->confirmed = p->asking;
		p->retry_ms = 0;
	}
	p->asking = 0;
}

/* Without rules, because creating has no precondition that would keep two
 * writers from overwriting each other. */
static enum code create(struct policy *p, struct span domain, struct err *e)
{
	struct deny_plan empty;
	enum code rc = deny_plan_make(&empty, &p->at, NULL,
	    &(struct deny_blocks){.trust_domain = domain}, e);

	if (rc == E_OK)
		mirror_write(p->mirror, empty.policy);
	deny_plan_free(&empty);
	return rc;
}

static const char *find_stray(
    const struct deny_plan *plan, const struct deny_ledger *l)
{
	const char *rule;
	json_t *value;

	json_object_foreach(plan->in_force, rule, value)
	{
		if (json_object_get(l->blocks.logged, rule) == NULL &&
		    json_object_get(l->blocks.released, rule) == NULL &&
		    json_object_get(l->held, rule) == NULL)
			return rule;
	}
	return NULL;
}

static bool is_fought_over(const struct policy *p)
{
	return p->repairs >= FIGHT_REPAIRS &&
	       clock_mono_ms() - p->repaired_ms < FIGHT_MS;
}

static void note_repair(struct policy *p)
{
	uint64_t now_ms = clock_mono_ms();

	p->repairs = now_ms - p->repaired_ms < FIGHT_MS ? p->repairs + 1 : 1;
	p->repaired_ms = now_ms;
}

static enum code replan(struct node *n, struct policy *p, struct err *e)
{
	const struct deny_ledger *l = &n->deny->ledger;
	struct deny_blocks b = l->blocks;
	struct mirror_state m;
	const char *stray;
	json_t *have;
	bool unsure, by_another;
	enum code rc;

	mirror_read(p->mirror, &m, &have);
	by_another = p->edition != m.edition && p->ledger_edition == l->edition;
	b.confirmed = p->confirmed == m.edition && !l->reading &&
		      n->offline.since_ms == 0;
	p->edition = m.edition;
	p->ledger_edition = l->edition;
	deny_plan_free(&p->plan);
	rc = deny_plan_make(&p->plan, &p->at, have, &b, e);
	if (rc == E_OK && have == NULL)
		rc = create(p, b.trust_domain, e);
	else if (p->plan.policy != NULL)
		mirror_write(p->mirror, p->plan.policy);
	if (by_another && p->plan.missing > 0)
		note_repair(p);
	json_decref(have);
	stray = p->plan.foreign ? NULL : find_stray(&p->plan, l);
	p->stray = b.confirmed || p->stray != NULL ? stray : NULL;
	unsure = p->plan.unsure || stray != p->stray;
	p->retry_ms = rc != E_OK || p->plan.policy != NULL || unsure
			  ? clock_mono_ms() + RETRY_MS
			  : UINT64_MAX;
	if (unsure && p->asking == 0 && n->leader != 0) {
		p->asking = m.edition;
		reads_wait_applied(n, on_confirmed, p);
	}
	return rc;
}

/* E_OK: every rule is in force.  E_TIMEOUT: not yet, but nothing has failed. */
static enum code keep(struct node *n, struct policy *p, struct err *e)
{
	const struct deny_ledger *l = &n->deny->ledger;
	enum code rc = remotes_check(n, p->at.cluster, e);
	struct mirror_state m;

	mirror_read(p->mirror, &m, NULL);
	p->late = m.late;
	p->unserved = m.unserved;
	if (rc != E_OK || !m.known) {
		deny_plan_free(&p->plan);
		p->stray = NULL;
		p->retry_ms = 0;
	} else if (p->edition != m.edition || p->ledger_edition != l->edition ||
		   clock_mono_ms() >= p->retry_ms) {
		rc = replan(n, p, e);
	}
	p->confirmed = 0;
	if (rc != E_OK)
		return rc;
	if (p->plan.left_out > 0)
		return err_set(e, E_EXHAUSTED,
		    "it is full at %d rules and lacks %zu; lift blocks that "
		    "are no longer needed",
		    DENY_RULES_MAX, p->plan.left_out);
	if (m.unserved)
		return err_set(e, E_UNAVAILABLE,
		    "the API server does not know AuthorizationPolicies (HTTP "
		    "404); install Istio's CRDs");
	if (m.why[0] != '\0' && (!m.known || p->plan.policy != NULL))
		return err_set(e, E_UNAVAILABLE, "%s", m.why);
	if (l->reading)
		return err_set(e, E_TIMEOUT, "the node is reading its blocks");
	if (p->plan.in_force == NULL || p->plan.missing > 0)
		return err_set(e, E_TIMEOUT,
		    "the API server has not confirmed the rules yet");
	return E_OK;
}

/* ---- The duty ---- */

static void note_alarm(struct deny *d, const struct policy *p, bool overdue)
{
	size_t rules = json_object_size(p->plan.in_force);
	struct err e = {0};

	/* The chart may be installed before Istio. */
	if (p->unserved && d->ledger.rows_n == 0)
		return;
	if (overdue)
		e = p->why;
	else if (is_fought_over(p))
		err_set(&e, E_CONFLICT,
		    "another program keeps removing its rules, and each change "
		    "drains Envoy's connections; keep the policy out of Git");
	else if (p->stray != NULL)
		err_set(&e, E_CONFLICT,
		    "the log has no block for %s; revoke it again, and "
		    "lift that to remove the rule",
		    p->stray);
	else if (p->late != NULL)
		err_set(&e, E_TIMEOUT, "%s", p->late);
	else if (rules >= DENY_RULES_ALARM)
		err_set(&e, E_EXHAUSTED,
		    "it has %zu of at most %d rules; lift blocks that are no "
		    "longer needed",
		    rules, DENY_RULES_MAX);
	if (e.text[0] == '\0' || (d->alarm[0] != '\0' && !overdue))
		return;
	err_wrap(&e, E_UNAVAILABLE, "deny policy %s/%s in cluster %s", p->at.ns,
	    p->at.name, p->at.cluster);
	text_fit(d->alarm, sizeof(d->alarm), "%s", e.text);
}

static enum code follow(struct node *n, struct err *e)
{
	const struct ca_node *self = node_self(n);

	if (self == NULL || n->ca == NULL)
		return err_set(e, E_TIMEOUT, "this node has no state yet");
	if (self->removed)
		return err_set(e, E_DENIED, "this node was removed");
	return deny_ledger_follow(&n->deny->ledger, n, e);
}

void deny_check(struct node *n)
{
	struct deny *d = n->deny;
	uint64_t now_ms = clock_mono_ms();
	struct err e = {0};
	enum code followed;

	if (d == NULL)
		return;
	followed = follow(n, &e);
	d->alarm[0] = '\0';
	for (struct policy *p = d->all; p < d->all + d->n; p++) {
		enum code rc = followed;
		bool overdue;

		p->why = e;
		if (rc == E_OK)
			rc = keep(n, p, &p->why);
		if (rc == E_OK || p->current_ms == 0)
			p->current_ms = now_ms;
		overdue = now_ms - p->current_ms > PATIENCE_MS;
		p->state = rc == E_OK                    ? CURRENT
			   : rc == E_TIMEOUT && !overdue ? PENDING
							 : FAILING;
		note_alarm(d, p, overdue);
	}
	metric_set(M_deny_rules_alarm, d->alarm[0] != '\0');
}

const char *deny_alarm(const struct node *n)
{
	return n->deny != NULL ? n->deny->alarm : "";
}

/* ---- GET /v1/status ---- */

struct question {
	const char *rule;
	json_t *answer;
};

/* Why that rule outlasts its block, as in deny_ledger.held; NULL: it does not.
 */
static json_t *held_of(const struct deny_ledger *l, const char *rule)
{
	const json_t *held = json_object_get(l->held, rule);

	if (held != NULL)
		return json_deep_copy(held);
	return json_object_get(l->blocks.released, rule) == NULL
		   ? NULL
		   : json_pack("{s:b, s:s}", "released", true, "why",
			 "this node cannot rule out a newer block until it "
			 "hears "
			 "from the others, or a lost node's issuer is revoked");
}

/* Also adds them to `all`, {RULE: {rule, why, ...}}.  The rule that was asked
 * about is never left out. */
static json_t *held_json(const struct policy *p, const struct deny_ledger *l,
    const char *asked, json_t *all)
{
	json_t *o = json_object(), *value, *held;
	const char *rule;

	json_object_foreach(p->plan.in_force, rule, value)
	{
		if ((json_object_size(o) >= HELD_SHOWN &&
			(asked == NULL || strcmp(rule, asked) != 0)) ||
		    (held = held_of(l, rule)) == NULL)
			continue;
		json_set(o, rule, json_incref(json_object_get(held, "why")));
		json_set(held, "rule", json_string(rule));
		json_set(all, rule, held);
	}
	return o;
}

static json_t *values_of(json_t *o)
{
	json_t *list = json_array(), *value;
	const char *key;

	json_object_foreach(o, key, value) json_array_append(list, value);
	json_decref(o);
	return list;
}

static json_t *policy_json(const struct policy *p, const struct deny_ledger *l,
    const char *rule, json_t *held)
{
	json_t *o = json_pack("{s:s, s:s, s:s, s:s}", "cluster", p->at.cluster,
	    "namespace", p->at.ns, "name", p->at.name, "state",
	    states[p->state]);

	json_set(o, "why",
	    p->state == CURRENT ? json_null()
				: json_span(span_str(p->why.text)));
	json_set(o, "rules", json_u64(json_object_size(p->plan.in_force)));
	json_set(o, "held", held_json(p, l, rule, held));
	if (rule != NULL)
		json_set(o, "written",
		    json_boolean(deny_rules_refuse(p->plan.in_force, rule)));
	return o;
}

/* It checks first, so that "current" covers all that the node has accepted. */
static enum code answer(struct node *n, void *arg, struct err *e)
{
	struct question *q = arg;
	json_t *list = json_array(), *held = json_object();
	enum state worst = OFF;

	(void)e;
	deny_check(n);
	for (size_t i = 0; n->deny != NULL && i < n->deny->n; i++) {
		const struct policy *p = &n->deny->all[i];

		json_array_append_new(
		    list, policy_json(p, &n->deny->ledger, q->rule, held));
		if (p->state > worst)
			worst = p->state;
	}
	q->answer = json_pack("{s:s, s:b, s:o, s:o}", "state", states[worst],
	    "istiod", n->datadir.config.kubernetes_istiod, "policies", list,
	    "held", values_of(held));
	if (n->deny != NULL && q->rule != NULL)
		(void)json_object_set_new(q->answer, "after_lift",
		    json_deep_copy(
			json_object_get(n->deny->ledger.after_lift, q->rule)));
	return E_OK;
}

json_t *deny_report(struct node *n)
{
	struct question q = {0};

	(void)answer(n, &q, NULL);
	return q.answer;
}

json_t *deny_status(void *ctx, const char *rule)
{
	struct question q = {.rule = rule, .answer = json_null()};
	struct node *n = ctx;

	if (n->deny == NULL)
		(void)answer(n, &q, NULL);
	else
		(void)inbox_call(n, answer, &q, NULL);
	return q.answer;
}

/* ---- Life ---- */

struct mirror *deny_mirrors(const struct node *n, const char *cluster)
{
	for (size_t i = n->deny != NULL ? n->deny->n : 0; i > 0; i--)
		if (strcmp(n->deny->all[i - 1].at.cluster, cluster) == 0)
			return n->deny->all[i - 1].mirror;
	return NULL;
}

enum code deny_open(struct node *n, struct err *e)
{
	const struct config_list *rows =
	    &n->datadir.config.kubernetes_deny_policies;
	struct deny *d;

	if (rows->n == 0)
		return E_OK;
	n->deny = d = calloc(1, sizeof(*d) + rows->n * sizeof(d->all[0]));
	if (d == NULL)
		return err_nomem(e);
	for (; d->n < rows->n; d->n++) {
		struct policy *p = &d->all[d->n];
		char path[200];

		deny_place_read(&p->at, rows->v[d->n]);
		(void)snprintf(path, sizeof(path),
		    "/apis/" DENY_API "/namespaces/%s/authorizationpolicies",
		    p->at.ns);
		p->mirror = mirror_new(
		    path, span_str(p->at.name), deny_mirrors(n, p->at.cluster));
		if (p->mirror == NULL)
			return err_nomem(e);
	}
	return E_OK;
}

void deny_close(struct node *n)
{
	if (n->deny == NULL)
		return;
	for (size_t i = 0; i < n->deny->n; i++) {
		mirror_free(n->deny->all[i].mirror);
		deny_plan_free(&n->deny->all[i].plan);
	}
	deny_ledger_free(&n->deny->ledger);
	free(n->deny);
	n->deny = NULL;
}
