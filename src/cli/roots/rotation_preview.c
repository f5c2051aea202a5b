#include "cli/roots/rotation_preview.h"

#include "base/clock.h"
#include "base/values.h"
#include "ca/apply/shared.h"
#include "cli/certs/cutoff.h"
#include "cli/certs/stranded.h"
#include "cli/change/everywhere.h"
#include "cli/roots/root_next.h"
#include "cli/roots/rotation.h"
#include "cli/session/root_key.h"
#include "cli/term/output.h"
#include "datadir/datadir.h"
#include "json/json.h"

#define AFTER_STEP_WAIT_S 10
#define AFTER_STEP_PODS                                                        \
	20 /* more would push the step's result off the screen */

struct preview {
	const char *options; /* for the commands that it prints */
	unsigned wait_s;     /* for the nodes */
	size_t pods_max;     /* in the table */
	uint64_t now_ms;     /* when it began to count */
	int step;
	bool unfinished; /* the step has begun */
	uint64_t due_ms;
	uint64_t force_ms; /* before then, --force can cut off more than pods */
	bool refused;      /* the step is due, but would fail without --force */
	struct err refusal;
	struct ca_admin command;
	struct cutoff cost;
	uint64_t removed_ms; /* of a root that proxies may still trust; or 0 */
	bool corporate_anchor;
	const char *needs; /* the options of step 1; or NULL */
	bool after_theft;  /* only `status` knows when and how to begin */
};

/* ---- What the nodes know ---- */

/* Until the log has every certificate, and new ones come with these roots. */
static enum code await_nodes(const struct preview *p, struct session *s,
    const struct ca_view **v, struct err *e)
{
	enum code rc = rotation_await_roots(s, p->wait_s, e);

	if (rc == E_OK)
		rc = everywhere_wait(s, 0, EVERYWHERE_JOURNALS, p->wait_s,
		    "a dry run needs the record of every certificate that was "
		    "issued offline",
		    e);
	return rc == E_OK ? session_seen(s, v, e) : rc;
}

/* A merge starts the wait again, and only a node's own view shows merges. */
static enum code find_due(struct preview *p, struct session *s,
    const struct ca_view *v, struct err *e)
{
	const struct node_status *status;
	enum code rc = session_status(s, &status, e);

	if (rc != E_OK)
		return rc;
	p->due_ms = rotation_next_step_ms(s, v);
	if (status->rotation_due_ms > p->due_ms)
		p->due_ms = status->rotation_due_ms;
	return E_OK;
}

static enum code check_step(struct session *s, int step, struct err *e)
{
	const struct rotation_gate gate = {.s = s, .wait_s = ROTATION_WAIT_S};
	struct ca_result node = {0};
	const struct ca_view *v;
	enum code rc;

	if (step == 2)
		return rotation_check_takeover(&gate, e);
	if ((rc = rotation_check_end(&gate, e)) != E_OK ||
	    (rc = session_seen(s, &v, e)) != E_OK ||
	    rotation_other_root(v) == NULL ||
	    shared_check_last_root(
		v, rotation_other_root(v)->changed_ms, clock_unix_ms(), &node))
		return rc;
	return err_set(e, E_CONFLICT, "%s", node.why);
}

/* A proxy drops a root only when it gets a certificate. */
static enum code look_back(struct preview *p, struct session *s,
    const struct ca_view *v, struct err *e)
{
	const struct ca_bundle *own = ca_view_bundle(v, v->trust_domain);
	const struct owed_status *owed;
	const struct node_status *st;
	struct stranded_forecast found;
	enum code rc;

	if (v->upstream.certs_n > 0)
		p->needs = " --subject DN --csr FILE";
	if ((rc = session_status(s, &st, e)) != E_OK)
		return rc;
	owed = node_status_owed(st, (struct owed){OWED_ROOT, 0});
	p->after_theft = owed != NULL;
	if (datadir_has(root_key_dir(s->args, s), NEXT_CSR)) {
		p->needs = " --chain FILE --crl FILE";
		p->after_theft = owed != NULL && owed->next[0] == '\0';
	}
	if (own == NULL || !cutoff_step_lingers(v, own->changed_ms))
		return E_OK;
	p->removed_ms = own->changed_ms;
	p->corporate_anchor = ca_upstream_anchors(&v->upstream);
	if ((rc = await_nodes(p, s, &v, e)) != E_OK ||
	    (rc = stranded_if(
		 s, cutoff_is_before_step, &p->removed_ms, &found, e)) != E_OK)
		return rc;
	p->cost.pods = found.pods;
	p->cost.delegated = cutoff_has_delegate(v, UINT64_MAX);
	p->cost.not_asked = found.not_asked;
	p->cost.partial = found.partial;
	return E_OK;
}

static enum code look_ahead(struct preview *p, struct session *s,
    const struct ca_view *v, int begun, struct err *e)
{
	const struct ca_bundle *other = rotation_other_root(v);
	const struct ca_issuer *left[SESSION_COMMANDS];
	enum code rc = find_due(p, s, v, e);

	if (rc != E_OK)
		return rc;
	p->now_ms = clock_unix_ms();
	p->step = other->of == CA_BUNDLE_NEXT ? 2 : 3;
	p->unfinished =
	    (begun == p->step - 1 && p->now_ms < p->due_ms) ||
	    (p->step == 3 && rotation_find_left(v, CERTIFY, left) > 0);
	if (p->unfinished) {
		p->step--;
		p->due_ms = 0;
		return E_OK;
	}
	if (p->step == 2) {
		p->command.kind = CA_ADMIN_SET_ROOT;
		/* Proxies need the next root's CRL, and partners that root. */
		p->force_ms = rotation_polled_ms(
		    s, v, other->changed_ms + v->policy.issuer_settle_ms);
	} else {
		p->command = rotation_end_command(s);
	}
	p->refused = p->now_ms >= p->due_ms &&
		     check_step(s, p->step, &p->refusal) != E_OK;
	return cutoff_count(&p->cost, s, &p->command, 1, e);
}

static enum code look(
    struct preview *p, struct session *s, int begun, struct err *e)
{
	const struct ca_view *v;
	enum code rc = session_trust(s, &v, e);

	if (rc != E_OK)
		return rc;
	if (rotation_other_root(v) != NULL &&
	    ((rc = rotation_check_no_imports(v, e)) != E_OK ||
		(rc = await_nodes(p, s, &v, e)) != E_OK))
		return rc;
	if (rotation_other_root(v) != NULL)
		return look_ahead(p, s, v, begun, e);
	p->unfinished = begun == 3;
	p->step = p->unfinished ? 3 : 1;
	return p->unfinished ? E_OK : look_back(p, s, v, e);
}

/* ---- What to run next ---- */

/* The pods that run, or may. */
static size_t count_left(const struct preview *p, bool only_known)
{
	size_t n = 0;

	for (size_t i = 0; i < json_array_size(p->cost.pods); i++) {
		struct yes_no runs = stranded_pod_at(p->cost.pods, i).runs;

		n += only_known ? runs.yes : !runs.no;
	}
	return n;
}

static bool costs(const struct cutoff *c)
{
	return c->certs + c->replaced > 0 || c->partial || c->delegated;
}

static bool lingers(const struct preview *p)
{
	return p->removed_ms != 0 &&
	       (count_left(p, false) > 0 || p->cost.partial);
}

static bool is_early(const struct preview *p)
{
	return p->now_ms < p->due_ms;
}

/* What the log cannot show holds back a forced step, but not one that is due.
 */
static bool is_ready(const struct preview *p)
{
	if (p->refused || lingers(p) || p->now_ms < p->force_ms)
		return false;
	return is_early(p) ? !costs(&p->cost)
			   : p->cost.certs + p->cost.replaced == 0;
}

#define COMMAND_SIZE (ROTATION_OPTIONS_MAX + 80)

static const char *step_command(char out[COMMAND_SIZE], const struct preview *p)
{
	(void)snprintf(out, COMMAND_SIZE, "quorate root rotate --step %d%s%s%s",
	    p->step, p->needs != NULL ? p->needs : "",
	    is_early(p) ? " --force" : "", p->options);
	return out;
}

static const char *next_command(char out[COMMAND_SIZE], const struct preview *p)
{
	if (p->after_theft)
		return "quorate status";
	if (is_ready(p))
		return step_command(out, p);
	(void)snprintf(out, COMMAND_SIZE, ROTATION_DRY_RUN "%s", p->options);
	return out;
}

/* ---- In words ---- */

static void print_pods(FILE *f, const struct preview *p)
{
	json_auto_t *shown = json_array();
	size_t left = count_left(p, false);

	for (size_t i = 0; i < json_array_size(p->cost.pods) &&
			   json_array_size(shown) < p->pods_max;
	     i++)
		if (!stranded_pod_at(p->cost.pods, i).runs.no)
			(void)json_array_append(
			    shown, json_array_get(p->cost.pods, i));
	(void)fputs(
	    count_left(p, true) == left
		? "\nThese pods run, and have no newer certificate.\n"
		: "\nThese pods have no newer certificate, and some may "
		  "be gone.\n",
	    f);
	stranded_print(f, shown);
	if (json_array_size(shown) < left)
		(void)fprintf(f, "The dry run lists %zu more.\n",
		    left - json_array_size(shown));
}

static void print_cost(FILE *f, struct session *s, const struct preview *p)
{
	if (p->now_ms < p->force_ms) {
		(void)fputs("Do not add --force yet, because the new root and "
			    "its CRL are still on their way.\n",
		    f);
		stranded_tell_not_asked(f, p->cost.not_asked);
	} else if (!p->cost.applies) {
		(void)fputs("With --force, it would cut off no workload, "
			    "because the roots that proxies have also verify "
			    "the new one.\n",
		    f);
	} else {
		(void)fputs("If you run it now with --force:\n", f);
		cutoff_print(f, s, &p->cost, &p->command);
	}
}

static void print_removed(FILE *f, const struct preview *p)
{
	char when[32];

	(void)fprintf(f,
	    "No rotation is in progress. A root was removed at %s, and %s.\n",
	    time_said(when, p->removed_ms / 1000),
	    lingers(p)
		? "a pod trusts it until it gets a certificate from a "
		  "node that knows that"
		: "no pod is known to have a certificate from before then");
	if (p->corporate_anchor)
		(void)fputs(ROTATION_SAME_ANCHOR "\n", f);
	stranded_tell_not_asked(f, p->cost.not_asked);
	if (p->cost.delegated)
		(void)fputs(
		    "The log lacks the pods of an istiod that has its own "
		    "CA, so restart all of those.\n",
		    f);
	if (p->cost.partial)
		(void)fputs(
		    "There are too many certificates to list those pods. "
		    "Restart every pod that is older than the removal.\n",
		    f);
}

static void print_step(FILE *f, struct session *s, const struct preview *p)
{
	static const char *const steps[] = {[1] = "distribute a new root",
	    [2] = "activate the new root",
	    [3] = "remove the previous root"};
	char when[32] = "now";

	if (is_early(p))
		time_text_from(when, p->due_ms / 1000 + 1, p->now_ms / 1000);
	(void)fprintf(
	    f, "The next step, %d of 3, would %s. ", p->step, steps[p->step]);
	if (!p->refused && p->step == 1) {
		(void)fputs("No rotation is in progress.\n", f);
	} else if (!p->refused) {
		(void)fprintf(f, "It is due %s.\n", when);
	} else {
		(void)fputs("It would be refused: ", f);
		output_text(f, p->refusal.text);
		(void)fputs(".\n", f);
	}
	if (p->step > 1 && (is_early(p) || costs(&p->cost)))
		print_cost(f, s, p);
}

/* No restart takes a holder off the list if no cluster answers for it. */
static void print_way_out(FILE *f, const struct preview *p)
{
	char command[COMMAND_SIZE];

	if (p->step > 1 && !p->refused && p->now_ms >= p->force_ms &&
	    count_left(p, true) == 0)
		(void)fprintf(f,
		    "A dry run cannot confirm that nobody would be cut off. "
		    "Once you know that, go on with: %s\n",
		    step_command(command, p));
}

static void print_next(FILE *f, const struct preview *p, bool lists)
{
	const char *which = count_left(p, true) == count_left(p, false)
				? "these pods"
				: "those that still run";
	char command[COMMAND_SIZE], when[32];

	(void)fputc('\n', f);
	if (!is_ready(p))
		print_way_out(f, p);
	if (p->now_ms < p->force_ms) {
		(void)fprintf(f, "Wait until %s",
		    time_said(when, p->force_ms / 1000 + 60));
		if (lists)
			(void)fprintf(f, ", and then restart %s", which);
		(void)fputs(".\n", f);
	} else if (lists) {
		(void)fprintf(f, "Restart %s%s.\n", which,
		    is_early(p) ? ", or wait until the step is due" : "");
	}
	(void)fprintf(f, "%s: %s\n",
	    is_ready(p) && p->step == 1 && !p->after_theft
		? "To begin a rotation, run"
		: "Next",
	    next_command(command, p));
}

static void print(FILE *f, struct session *s, const struct preview *p)
{
	bool lists = count_left(p, false) > 0 &&
		     !(p->removed_ms != 0 && p->cost.partial);
	char command[COMMAND_SIZE];

	if (p->unfinished) {
		(void)fprintf(f,
		    "Step %d of 3 is not complete. To finish it, run: %s\n",
		    p->step, step_command(command, p));
		return;
	}
	if (p->removed_ms != 0)
		print_removed(f, p);
	if (!lingers(p))
		print_step(f, s, p);
	if (lists)
		print_pods(f, p);
	print_next(f, p, lists);
}

static json_t *pods_json(const json_t *pods)
{
	json_t *list = json_array();

	for (size_t i = 0; i < json_array_size(pods); i++) {
		struct stranded_pod p = stranded_pod_at(pods, i);

		(void)json_array_append_new(
		    list, json_pack("{s:s, s:s, s:s, s:s, s:o}", "cluster",
			      p.cluster, "workload", p.workload, "pod", p.pod,
			      "ztunnel", p.ztunnel, "runs",
			      p.runs.yes || p.runs.no ? json_boolean(p.runs.yes)
						      : json_null()));
	}
	if (json_array_size(list) == json_array_size(pods))
		return list;
	json_decref(list);
	return NULL;
}

static enum code print_json(
    struct session *s, const struct preview *p, struct err *e)
{
	char command[COMMAND_SIZE];

	return output_pack(s->args, e,
	    "{s:b, s:i, s:i, s:b, s:I, s:I, s:s?, s:o, s:b, s:b, s:o, s:s}",
	    "dry_run", true, "step", p->step, "steps", 3, "unfinished",
	    p->unfinished, "next_ms", (json_int_t)p->due_ms, "force_ms",
	    (json_int_t)p->force_ms, "refusal",
	    p->refused ? p->refusal.text : NULL, "pods",
	    pods_json(p->cost.pods), "partial",
	    p->cost.partial || p->unfinished, "delegated", p->cost.delegated,
	    "not_asked",
	    p->cost.not_asked != NULL ? json_incref(p->cost.not_asked)
				      : json_object(),
	    "next", next_command(command, p));
}

enum code rotation_preview(
    struct session *s, int begun, const char *options, struct err *e)
{
	struct preview p = {.options = options,
	    .wait_s = ROTATION_WAIT_S,
	    .pods_max = SIZE_MAX};
	enum code rc = look(&p, s, begun, e);

	if (rc == E_OK && s->args->form == FORM_JSON)
		rc = print_json(s, &p, e);
	else if (rc == E_OK)
		print(s->args->out, s, &p);
	cutoff_free(&p.cost);
	return rc;
}

void rotation_preview_after_step(
    FILE *f, struct session *s, const char *options)
{
	struct preview p = {.options = options,
	    .wait_s = AFTER_STEP_WAIT_S,
	    .pods_max = AFTER_STEP_PODS};
	struct err why = {0};

	(void)fputc('\n', f);
	(void)fflush(f);
	if (look(&p, s, 0, &why) == E_OK) {
		print(f, s, &p);
	} else {
		(void)fputs("What the next step needs is not known yet: ", f);
		output_text(f, why.text);
		(void)fprintf(f, ".\nNext: " ROTATION_DRY_RUN "%s\n", options);
	}
	cutoff_free(&p.cost);
}
