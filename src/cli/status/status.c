/* quorate status: the verdict on the trust domain, from all nodes that answer. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "cli/certs/stranded.h"
#include "cli/certs/unrenewed.h"
#include "cli/status/status_print.h"
#include "cli/session/current.h"
#include "cli/session/others.h"
#include "cli/term/leaf.h"
#include "cli/term/output.h"
#include "cli/term/terminal.h"
#include "cli/term/wait.h"
#include "verdict/health.h"
#include "verdict/renewals.h"
#include "json/json.h"

#define CLOCKS_APART_S 300

/* Only its owner has the operator's certificate.  Nodes look at its key, and
 * not at its time, so nothing stops with it. */
static void add_own_end(json_t *o, const struct session *s)
{
	uint64_t now_s = clock_unix_ms() / 1000;
	struct leaf own;

	if (leaf_read(buf_span(&s->cert_pem), &own, NULL) == E_OK)
		json_array_append_new(json_object_get(o, "ends"),
		    json_pack("{s:s, s:s, s:n, s:s, s:I, s:b}", "what",
			"operator certificate", "name", "", "node", "ends",
			own.not_after, "ends_in_s",
			(json_int_t)own.not_after_s - (json_int_t)now_s, "soon",
			0));
}

/* Nodes whose clocks are wrong together cannot notice that. */
static void compare_clocks(json_t *o, const struct node_status *st)
{
	int64_t ahead_s =
	    ((int64_t)st->clock_ms - (int64_t)clock_unix_ms()) / 1000;

	if (st->clock_ms != 0 && llabs(ahead_s) >= CLOCKS_APART_S)
		(void)json_array_append_new(json_object_get(o, "warnings"),
		    json_sprintf(
			"the clock of node %llu is %lld s %s this machine's. If "
			"this machine's is right, the nodes may refuse valid "
			"tokens and commands: see docs/runbooks/clock-skew.md",
			(unsigned long long)st->id, llabs(ahead_s),
			ahead_s > 0 ? "ahead of" : "behind"));
}

static void add_unknown(json_t *o, const char *what, struct err *why)
{
	err_wrap(why, why->code, "it is not known which %s", what);
	json_array_append_new(
	    json_object_get(o, "alarms"), json_span(span_str(why->text)));
}

static size_t listed_pods(const json_t *cut_off)
{
	return json_array_size(json_object_get(cut_off, "pods"));
}

static size_t more_pods(const json_t *cut_off)
{
	return (size_t)json_integer_value(
	    json_object_get(cut_off, "more_pods"));
}

static json_int_t workloads(const json_t *cut_off)
{
	return json_integer_value(json_object_get(cut_off, "workloads"));
}

/* The node has read all certificates, but perhaps some seconds ago, and lists
 * only some pods.  The command lists all that it finds, but reads only the
 * newest certificates. */
static void add_cut_off(
    struct session *s, json_t *o, const struct node_status *st)
{
	json_t *nodes = json_object_get(o, "cut_off"), *own, *pods;
	struct err why = {0};
	enum stranded_count count;
	enum code rc = stranded_cut_off(s, st, &own, &count, &why);
	bool knows_better = count == STRANDED_EXACTLY ||
	    (count == STRANDED_AT_LEAST && workloads(own) > workloads(nodes));

	(void)json_object_del(o, "cut_off_why");
	if (!json_is_object(nodes) || (rc == E_OK && knows_better)) {
		json_set(o, "cut_off", rc == E_OK ? own : json_null());
		if (rc != E_OK)
			add_unknown(o,
			    "pods hold certificates that proxies refuse", &why);
		return;
	}
	pods = json_object_get(own, "pods");
	if (more_pods(nodes) > 0 && json_array_size(pods) > listed_pods(nodes)) {
		size_t all = listed_pods(nodes) + more_pods(nodes);

		json_set(nodes, "more_pods",
		    json_u64(all > json_array_size(pods)
				 ? all - json_array_size(pods)
				 : 0));
		json_set(nodes, "pods", json_incref(pods));
	}
	json_decref(own);
}

static void add_unrenewed(
    struct session *s, json_t *o, const struct node_status *st)
{
	bool node_knows = json_is_object(json_object_get(o, "cut_off"));
	json_auto_t *own = json_array();
	struct err why = {0};
	bool partial;
	enum code rc = unrenewed_add(s, st, own, &partial, &why);

	if (node_knows && (rc != E_OK || partial) &&
	    renewals_refused(own) <= renewals_refused(json_object_get(o, "unrenewed")))
		return;
	json_set(o, "unrenewed", json_incref(own));
	if (rc != E_OK)
		add_unknown(o, "workloads can no longer renew", &why);
}

/* Adds to one node's status what the others and the log know, and judges it.
 * Free *out also after an error. */
static enum code judge(
    struct session *s, json_t *o, struct node_status **out, struct err *e)
{
	const struct node_status *st;
	enum code rc = others_add(s, o, STATUS_PATH, e);

	if (!s->listed) /* the operator has chosen whom to ask */
		json_object_del(o, "not_asked");
	if (rc != E_OK || (rc = node_status_read(out, o, e)) != E_OK)
		return rc;
	st = *out;
	compare_clocks(o, st);
	if (!st->quorum.yes)
		s->local = st; /* its own log is all that the node knows */
	add_unrenewed(s, o, st);
	add_cut_off(s, o, st);
	json_set(o, "unrevocable", stranded_unrevocable(s, st));
	s->local = NULL;
	json_set(o, "health", health_of(o));
	return json_failed(o) ? err_nomem(e) : E_OK;
}

/* Its other members stay those of the node that answered. */
static enum code print_json(
    struct cli_args *a, json_t *o, const json_t *judged, struct err *e)
{
	static const char *const taken[] = {"health", "cut_off", "unrenewed", "unrevocable", "owed"};

	for (size_t i = 0; i < sizeof(taken) / sizeof(*taken); i++)
		(void)json_object_set(
		    o, taken[i], json_object_get(judged, taken[i]));
	return output_json(a->out, o, e);
}

/* The last look, for what has come since. */
struct seen {
	uint64_t at_ms, commit, leaves;
};

static void print_rates(
    FILE *f, const struct node_status *st, struct seen *last)
{
	struct seen now = {.at_ms = clock_mono_ms(),
	    .commit = st->commit,
	    .leaves = st->head_tree_size};
	double s = (double)(now.at_ms - last->at_ms) / 1000;

	if (last->at_ms != 0 && s > 0 && now.commit >= last->commit &&
	    now.leaves >= last->leaves)
		fprintf(f, "committed/s   %.1f\nlogged/s      %.1f\n",
		    (double)(now.commit - last->commit) / s,
		    (double)(now.leaves - last->leaves) / s);
	*last = now;
}

static enum code once(struct cli_args *a, struct session *s, bool clear,
    struct seen *last, struct err *e)
{
	struct client_answer answer;
	bool all = cli_flag(a, "--all") || cli_flag(a, "--verbose") ||
		   !terminal_is(a->out);
	json_auto_t *o = NULL, *judged = NULL;
	CLEANUP(node_status_freep) struct node_status *st = NULL;
	enum code rc = current_get(s, STATUS_PATH, &answer, e);

	if (rc == E_OK)
		rc = client_answer_json(&answer, &o, e);
	else if (rc == E_UNAVAILABLE && s->listed && a->form != FORM_JSON)
		output_error(a->err,
		    "no node answers, so the trust domain is down, or out of "
		    "reach from here. Next: start the nodes "
		    "(docs/runbooks/nodes-down.md). If they have new "
		    "addresses, run quorate member set-address. If they were "
		    "replaced, name a new one with --server");
	client_answer_free(&answer);
	if (rc == E_OK) {
		add_own_end(o, s);
		judged = json_deep_copy(o);
		rc = judged != NULL ? judge(s, judged, &st, e) : err_nomem(e);
	}
	/* The directory may not have known a node, or the root above it. */
	if (rc == E_OK && st->not_asked_n > 0 && last == NULL) {
		session_follow(s);
		if (s->learned)
			return err_set(e, E_STALE,
			    "the trust configuration keeps changing; try again");
	}
	if (clear)
		fprintf(a->out, "\033[H\033[2J");
	if (rc == E_OK && a->form == FORM_JSON)
		rc = print_json(a, o, judged, e);
	else if (rc == E_OK && last != NULL && all)
		print_rates(a->out, st, last);
	if (rc == E_OK && a->form != FORM_JSON)
		status_print(a->out, st, all, s->dir);
	return rc;
}

static enum code watch(struct cli_args *a, struct session *s, struct err *e)
{
	bool clear = a->form == FORM_TABLE && isatty(fileno(a->out));
	struct seen last = {0};
	enum code rc = E_OK;

	WAIT_LOOP(w, .limit_ms = WAIT_FOREVER, .pause_ms = 1000) {
		rc = once(a, s, clear, &last, e);
		json_array_clear(s->answers);
		if (rc == E_UNAVAILABLE || rc == E_TIMEOUT)
			output_error(a->err, e->text);
		else if (rc != E_OK)
			break;
		if (fflush(a->out) != 0)
			return err_set(e, E_IO, "cannot write the output");
	}
	return rc;
}

static enum code run(struct cli_args *a, struct err *e)
{
	struct session *s;
	enum code rc = session_open(&s, a, SESSION_OPERATOR, e);

	if (rc != E_OK)
		return rc;
	return cli_flag(a, "--watch") ? watch(a, s, e)
				      : once(a, s, false, NULL, e);
}

const struct cli_command cli_status[] = {
    {"status", NULL, NULL, 0, 0,
	"say whether the trust domain is healthy, degraded or down, and what "
	"to do",
	run,
	{{"--all", NULL,
	     "also show log indexes, CRLs, expiry dates and clients (default if "
	     "the output is not a terminal)",
	     CLI_PLAIN},
	    {"--watch", NULL, "refresh every second until interrupted", CLI_PLAIN},
	    {0}},
	.page = "docs/runbooks/health-checks.md",
	.examples = {{"Check the members, the quorum and the alarms", ""},
	    {"Watch the members during a restart or an upgrade", "--watch"}}},
    {0},
};
