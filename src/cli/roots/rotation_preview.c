#include "cli/roots/rotation_preview.h"

#include "base/clock.h"
#include "base/values.h"
#include "ca/apply/shared.h"
#include "cli/certs/cutoff.h"
#include "cli/certs/stranded.h"
#include "cli/change/everywhere.h"
#include "cli/roots/rotation.h"
#include "cli/term/output.h"
#include "json/json.h"

struct preview {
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
};

/* ---- What the nodes know ---- */

/* Until the log has every certificate, and new ones come with these roots. */
static enum code await_nodes(
    struct session *s, const struct ca_view **v, struct err *e)
{
	enum code rc = rotation_await_roots(s, ROTATION_WAIT_S, e);

	if (rc == E_OK)
		rc = everywhere_wait(s, 0, EVERYWHERE_JOURNALS, ROTATION_WAIT_S,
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
	enum code rc;

	if (own == NULL || !cutoff_step_lingers(v, own->changed_ms))
		return E_OK;
	p->removed_ms = own->changed_ms;
	p->corporate_anchor = ca_upstream_anchors(&v->upstream);
	if ((rc = await_nodes(s, &v, e)) != E_OK)
		return rc;
	return stranded_if(s, cutoff_is_before_step, &p->removed_ms,
	    &p->cost.pods, &p->cost.partial, e);
}

static enum code look_ahead(struct preview *p, struct session *s,
    const struct ca_view *v, int begun, struct err *e)
{
	const struct ca_bundle *other = rotation_other_root(v);
	const struct ca_issuer *left[SESSION_COMMANDS];
	enum code rc = find_due(p, s, v, e);

	if (rc != E_OK)
		return rc;
	p->step = other->of == CA_BUNDLE_NEXT ? 2 : 3;
	p->unfinished =
	    (begun == p->step - 1 && clock_unix_ms() < p->due_ms) ||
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
	p->refused = clock_unix_ms() >= p->due_ms &&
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
		(rc = await_nodes(s, &v, e)) != E_OK))
		return rc;
	if (rotation_other_root(v) != NULL)
		return look_ahead(p, s, v, begun, e);
	p->unfinished = begun == 3;
	p->step = p->unfinished ? 3 : 1;
	return p->unfinished ? E_OK : look_back(p, s, v, e);
}

/* ---- In words ---- */

static bool costs(const struct cutoff *c)
{
	return c->certs + c->replaced > 0 || c->partial || c->delegated;
}

static void print_cost(FILE *f, struct session *s, const struct preview *p)
{
	uint64_t now_ms = clock_unix_ms();
	char when[32];

	if (now_ms < p->force_ms) {
		time_text_from(when, p->force_ms / 1000 + 1, now_ms / 1000);
		(void)fprintf(f,
		    "Do not add --force yet, because the new root and its CRL "
		    "are still on their way. Look again %s.\n",
		    when);
	} else if (!p->cost.applies) {
		(void)fputs("With --force, it would cut off no workload, "
			    "because the roots that proxies have also verify "
			    "the new one.\n",
		    f);
	} else {
		(void)fputs("If you run it now with --force:\n", f);
		cutoff_print(f, s, &p->cost, &p->command);
	}
	if (now_ms >= p->force_ms && json_array_size(p->cost.pods) > 0) {
		(void)fputs("\nThese pods have no newer certificate. Restart "
			    "those that still run.\n",
		    f);
		stranded_print(f, p->cost.pods);
	}
}

static void print_lingering(FILE *f, const struct preview *p)
{
	char when[32];

	(void)fprintf(f,
	    "No rotation is in progress. A root was removed at %s, and a pod "
	    "trusts it until it gets a certificate from a node that knows "
	    "that.\n",
	    time_said(when, p->removed_ms / 1000));
	if (p->corporate_anchor)
		(void)fputs(ROTATION_SAME_ANCHOR "\n", f);
	if (p->cost.partial) {
		(void)fputs(
		    "There are too many certificates to list those pods. "
		    "Restart every pod that is older than the removal.\n",
		    f);
		return;
	}
	(void)fputs("Restart those of these pods that still run.\n", f);
	stranded_print(f, p->cost.pods);
}

static void print(FILE *f, struct session *s, const struct preview *p)
{
	static const char *const steps[] = {[1] = "distribute a new root",
	    [2] = "activate the new root",
	    [3] = "remove the previous root"};
	uint64_t now_ms = clock_unix_ms();
	char when[32] = "now";

	if (p->unfinished) {
		(void)fprintf(f,
		    "Step %d of 3 is not complete. To finish it, run: quorate "
		    "root rotate\n",
		    p->step);
		return;
	}
	if (p->removed_ms != 0 &&
	    (json_array_size(p->cost.pods) > 0 || p->cost.partial)) {
		print_lingering(f, p);
		return;
	}
	if (now_ms < p->due_ms)
		time_text_from(when, p->due_ms / 1000 + 1, now_ms / 1000);
	(void)fprintf(
	    f, "The next step, %d of 3, would %s. ", p->step, steps[p->step]);
	if (!p->refused) {
		(void)fprintf(f, "It is due %s.\n", when);
	} else {
		(void)fputs("It would be refused: ", f);
		output_text(f, p->refusal.text);
		(void)fputs(".\n", f);
	}
	if (now_ms < p->due_ms || costs(&p->cost))
		print_cost(f, s, p);
}

static json_t *pods_json(const json_t *pods)
{
	json_t *list = json_array();

	for (size_t i = 0; i < json_array_size(pods); i++) {
		struct stranded_pod p = stranded_pod_at(pods, i);

		(void)json_array_append_new(
		    list, json_pack("{s:s, s:s, s:s, s:s}", "cluster",
			      p.cluster, "workload", p.workload, "pod", p.pod,
			      "ztunnel", p.ztunnel));
	}
	if (json_array_size(list) == json_array_size(pods))
		return list;
	json_decref(list);
	return NULL;
}

enum code rotation_preview(struct session *s, int begun, struct err *e)
{
	struct preview p = {0};
	enum code rc = look(&p, s, begun, e);

	if (rc == E_OK && s->args->form == FORM_JSON)
		rc = output_pack(s->args, e,
		    "{s:b, s:i, s:i, s:b, s:I, s:I, s:s?, s:o, s:b, s:b}",
		    "dry_run", true, "step", p.step, "steps", 3, "unfinished",
		    p.unfinished, "next_ms", (json_int_t)p.due_ms, "force_ms",
		    (json_int_t)p.force_ms, "refusal",
		    p.refused ? p.refusal.text : NULL, "pods",
		    pods_json(p.cost.pods), "partial",
		    p.cost.partial || p.unfinished, "delegated",
		    p.cost.delegated);
	else if (rc == E_OK)
		print(s->args->out, s, &p);
	cutoff_free(&p.cost);
	return rc;
}
