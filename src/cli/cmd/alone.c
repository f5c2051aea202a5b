#include "cli/cmd/alone.h"

#include <stdlib.h>

#include "cli/cmd/issuer_share.h"
#include "cli/cmd/lost.h"
#include "cli/term/output.h"
#include "datadir/recovery/alone.h"
#include "json/json.h"

/* ---- What it would mean ---- */

static json_t *found_json(const struct alone_found *f, const struct session *s,
    const struct ca_view *v)
{
	json_t *o = json_object(), *gone = json_array();

	for (size_t i = 0; i < f->others_n; i++)
		json_array_append_new(gone, json_u64(f->others[i]));
	json_set(o, "node", json_u64(f->node));
	json_set(o, "voters", json_u64(f->voters));
	json_set(o, "removed", gone);
	json_set(o, "last_index", json_u64(f->last_index));
	json_set(o, "last_time", json_time_ms(f->last_time_ms));
	json_set(o, "trust_lost", json_u64(lost_trust(s, v)));
	json_set(o, "done", json_false());
	return o;
}

static void tell(FILE *out, const struct alone_found *f,
    const struct session *s, const struct ca_view *v)
{
	fprintf(out,
	    "Recovery makes node %llu the only voter (there are %zu now). "
	    "It removes these nodes, which must never start again with "
	    "their existing data:\n",
	    (unsigned long long)f->node, f->voters);
	for (size_t i = 0; i < f->others_n; i++) {
		const struct ca_node *n = ca_view_node(v, f->others[i]);

		fprintf(out, "  node %llu of cluster %.*s\n",
		    (unsigned long long)n->id, (int)n->cluster.len,
		    (const char *)n->cluster.p);
	}
	fputs("\n", out);
	lost_tell(out, s, v, f->last_index, f->last_time_ms);
	issuer_share_tell_lost(out, v, f->node);
}

/* ---- The order ---- */

static enum code take(struct session *s, struct alone *one,
    const struct alone_found *f, struct err *e)
{
	const struct ca_view *v = alone_view(one);
	struct ca_admin *c = calloc(CA_BATCH_MAX, sizeof(*c));
	enum code rc = c == NULL
			   ? err_nomem(e)
			   : lost_order(s, v, f->node, c, 0, alone_log(one), e);

	if (rc == E_OK)
		rc = alone_take(one, e);
	if (rc == E_OK)
		lost_servers(s, v, ca_view_node(v, f->node));
	if (rc == E_OK)
		rc = lost_forget(s, v, e);
	free(c);
	return rc;
}

static enum code go_on(struct cli_args *a, struct session *s, struct alone *one,
    const struct alone_found *f, struct err *e)
{
	const struct ca_view *v = alone_view(one);
	bool yes = cli_flag(a, "--yes");
	json_t *o = found_json(f, s, v);
	enum code rc = trust_check_root(v, buf_span(&s->root_pem), e);

	if (rc == E_OK && f->others_n == 0)
		rc = err_set(e, E_CONFLICT,
		    "node %llu is already the only member and needs no "
		    "recovery; start it",
		    (unsigned long long)f->node);
	if (rc == E_OK && a->form != FORM_JSON)
		tell(a->out, f, s, v);
	if (rc == E_OK && yes)
		rc = take(s, one, f, e);
	json_set(o, "done", json_boolean(yes));
	if (rc == E_OK && a->form == FORM_JSON)
		rc = output_json(a->out, o, e);
	else if (rc == E_OK)
		fputs(yes ? "\nRecovery is complete. Start the node, then let "
			    "new "
			    "nodes join (quorate token create).\n"
			  : "\nDry run. Add --yes to recover the node.\n",
		    a->out);
	json_decref(o);
	return rc;
}

enum code alone_run(struct cli_args *a, const char *dir, struct err *e)
{
	struct alone_found found;
	struct alone *one = NULL;
	struct session *s;
	enum code rc = session_open(&s, a, SESSION_OPERATOR, e);

	if (rc == E_OK)
		rc = alone_open(&one, dir, &found, e);
	if (rc == E_OK)
		rc = go_on(a, s, one, &found, e);
	alone_close(one);
	return rc;
}
