#include "cli/roots/rotation_preview.h"

#include "base/clock.h"
#include "base/values.h"
#include "cli/certs/cutoff.h"
#include "cli/certs/stranded.h"
#include "cli/roots/rotation.h"
#include "cli/term/output.h"
#include "json/json.h"
#include "pki/chain.h"

struct preview {
	int step;
	bool unfinished; /* the step has begun */
	uint64_t due_ms;
	uint64_t force_ms; /* before then, --force can cut off more than pods */
	struct ca_admin command;
	struct cutoff cost;
	bool lingers; /* proxies may still trust a root that was removed */
};

static const struct column pod_columns[] = {
    {"CLUSTER", "cluster", AS_IS},
    {"WORKLOAD", "workload", AS_IS},
    {"POD", "pod", AS_IS},
    {NULL, NULL, 0},
};

/* When proxies have the next root's CRL, and partners have polled that root. */
static uint64_t announced_ms(struct session *s, const struct ca_view *v)
{
	uint64_t ms = rotation_other_root(v)->changed_ms;

	if (ms < v->merged_ms)
		ms = v->merged_ms;
	return rotation_polled_ms(s, v, ms + v->policy.issuer_settle_ms);
}

static bool is_before(const void *ms, const json_t *cert)
{
	uint64_t time_ms;

	return time_read(json_text(cert, "time"), &time_ms) &&
	       time_ms < *(const uint64_t *)ms;
}

/* A proxy drops a root only when it gets a certificate. */
static enum code look_back(struct preview *p, struct session *s,
    const struct ca_view *v, struct err *e)
{
	const struct ca_bundle *own = ca_view_bundle(v, v->trust_domain);
	uint64_t removed_ms;
	enum code rc;

	p->lingers = own != NULL && clock_unix_ms() < ca_roots_settled_ms(v);
	if (!p->lingers)
		return E_OK;
	removed_ms =
	    own->changed_ms > v->merged_ms ? own->changed_ms : v->merged_ms;
	if ((rc = rotation_await_roots(s, ROTATION_WAIT_S, e)) != E_OK)
		return rc;
	return stranded_if(s, is_before, &removed_ms, &p->cost.pods, e);
}

static enum code look(struct preview *p, struct session *s, struct err *e)
{
	const struct ca_issuer *left[SESSION_COMMANDS];
	const struct ca_view *v;
	enum code rc = session_trust(s, &v, e);

	p->step = 1;
	if (rc != E_OK)
		return rc;
	if (rotation_other_root(v) == NULL)
		return look_back(p, s, v, e);
	if ((rc = rotation_check_no_imports(v, e)) != E_OK ||
	    (rc = rotation_await_roots(s, ROTATION_WAIT_S, e)) != E_OK ||
	    (rc = session_seen(s, &v, e)) != E_OK ||
	    rotation_other_root(v) == NULL)
		return rc;
	p->step = 2;
	if (rotation_other_root(v)->of == CA_BUNDLE_NEXT) {
		p->command.kind = CA_ADMIN_SET_ROOT;
		p->force_ms = announced_ms(s, v);
	} else if (rotation_find_left(v, CERTIFY, left) > 0) {
		p->unfinished = true;
		return E_OK;
	} else {
		p->step = 3;
		p->command = rotation_end_command(s);
	}
	p->due_ms = rotation_next_step_ms(s, v);
	return cutoff_count(&p->cost, s, &p->command, 1, e);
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
		output_table(f, p->cost.pods, pod_columns);
	}
}

static void print(FILE *f, struct session *s, const struct preview *p)
{
	static const char *const steps[] = {[1] = "distribute a new root",
	    [2] = "activate the new root",
	    [3] = "remove the previous root"};
	uint64_t now_ms = clock_unix_ms();
	char when[32] = "now";

	if (p->unfinished) {
		(void)fputs("Step 2 of 3 is not complete. To finish it, run: "
			    "quorate root rotate\n",
		    f);
		return;
	}
	if (p->lingers && json_array_size(p->cost.pods) > 0) {
		(void)fputs(
		    "No rotation is in progress. These pods have got no "
		    "certificate since a root was removed, so they "
		    "trust that root if they still run.\n",
		    f);
		output_table(f, p->cost.pods, pod_columns);
		return;
	}
	if (now_ms < p->due_ms)
		time_text_from(when, p->due_ms / 1000 + 1, now_ms / 1000);
	(void)fprintf(f, "The next step, %d of 3, would %s. It is due %s.\n",
	    p->step, steps[p->step], when);
	if (now_ms < p->due_ms || p->cost.delegated)
		print_cost(f, s, p);
}

static json_t *pods_json(const json_t *pods)
{
	json_t *list = json_array();
	const json_t *row;
	size_t i;

	json_array_foreach(pods, i, row)
	{
		(void)json_array_append_new(
		    list, json_pack("{s:O, s:O, s:O}", "cluster",
			      json_object_get(row, "cluster"), "workload",
			      json_object_get(row, "workload"), "pod",
			      json_object_get(row, "pod")));
	}
	if (json_array_size(list) == json_array_size(pods))
		return list;
	json_decref(list);
	return NULL;
}

enum code rotation_preview(struct session *s, struct err *e)
{
	struct preview p = {0};
	enum code rc = look(&p, s, e);

	if (rc == E_OK && s->args->form == FORM_JSON)
		rc = output_pack(s->args, e, "{s:b, s:i, s:i, s:I, s:o, s:b}",
		    "dry_run", true, "step", p.step, "steps", 3, "next_ms",
		    (json_int_t)p.due_ms, "pods", pods_json(p.cost.pods),
		    "partial", p.cost.partial);
	else if (rc == E_OK)
		print(s->args->out, s, &p);
	cutoff_free(&p.cost);
	return rc;
}
