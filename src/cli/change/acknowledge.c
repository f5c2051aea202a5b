/* acknowledge.c -- Signs acknowledgments, and says what they achieved. */
#include "cli/change/acknowledge.h"

#include "ca/apply/upgrade.h"
#include "cli/change/change.h"
#include "cli/session/audit.h"
#include "datadir/datadir.h"

#define LOOK "quorate status"

static enum code submit(
    struct session *s, uint64_t action, uint64_t *index, struct err *e)
{
	s->change->commands[0] = (struct ca_admin){
	    .kind = CA_ADMIN_ACKNOWLEDGE, .u.acknowledge = action};
	return session_submit(s, s->change->commands, 1, LOOK, index, e);
}

/* By one node's word. */
static enum code is_flagged(
    struct session *s, uint64_t action, bool *flagged, struct err *e)
{
	struct node_view node;
	enum code rc = session_node_view(s, &node, e);

	*flagged = node_view_is_flagged(&node, action);
	return rc;
}

/* The rows of `quorate audit` for that trust entry; a skip has none. */
static enum code describe(
    struct session *s, uint64_t action, json_t *rows, struct err *e)
{
	const struct ca_view *v;
	struct ca_trust_entry t;
	enum code rc = session_trust(s, &v, e);

	if (rc == E_OK)
		rc = ca_level_check(
		    v->level, CA_LEVEL_1_2, "an acknowledgment", e);
	if (rc != E_OK)
		return rc;
	rc = ca_trust_next(ca_replay_state(s->trust), action - 1, &t, e);
	if (rc == E_OK && t.index == action)
		return acts_add(rows, v, &t, ACTS_UNCOUNTED, e);
	return rc == E_NOTFOUND ? E_OK : rc;
}

static enum code print_done(struct cli_args *a, uint64_t action, json_t *rows,
    uint64_t index, struct err *e)
{
	bool flagged;
	enum code rc = is_flagged(a->session, action, &flagged, e);

	if (rc != E_OK)
		return err_wrap(e, rc,
		    "the acknowledgment is logged, but its effect is unknown; "
		    "see `" LOOK "`");
	if (a->form == FORM_JSON)
		return output_pack(a, e, "{s:I, s:O, s:I, s:b}", "acknowledged",
		    (json_int_t)action, "actions", rows, "index",
		    (json_int_t)index, "cleared", !flagged);
	if (json_array_size(rows) > 0) {
		output_table(a->out, rows, audit_columns);
		(void)fputc('\n', a->out);
	}
	(void)fprintf(a->out, "You have acknowledged entry %llu%s.\n%s\n",
	    (unsigned long long)action, LOGGED_AT(a, index),
	    flagged ? "Its alarm stays for now; " LOOK
		      " says what it is waiting for."
		    : "Its alarm is cleared.");
	return E_OK;
}

enum code acknowledge_run(struct cli_args *a, struct err *e)
{
	uint64_t action, index = 0;
	struct session *s;
	json_auto_t *rows = NULL;
	enum code rc = cli_number(a->operands[0], &action, e);

	if (rc != E_OK ||
	    (rc = session_open(&s, a, SESSION_OPERATOR, e)) != E_OK)
		return rc;
	rows = json_array();
	rc = describe(s, action, rows, e);
	if (rc == E_OK)
		rc = submit(s, action, &index, e);
	return rc == E_OK ? print_done(a, action, rows, index, e) : rc;
}

void acknowledge_own(struct cli_args *a, uint64_t index)
{
	bool has_key = datadir_has(a->session->dir, "operator.key"), flagged;
	struct err why = {0};
	struct session *s;

	if (is_flagged(a->session, index, &flagged, &why) != E_OK || !flagged)
		return;
	(void)fprintf(a->err,
	    "The root key has acted alone, so every node raises an alarm until "
	    "other\nadministrators run: quorate audit acknowledge %llu\n",
	    (unsigned long long)index);
	if (!has_key)
		return;
	session_close(a->session);
	a->session = NULL;
	if (session_open(&s, a, SESSION_OPERATOR, &why) == E_OK &&
	    submit(s, index, NULL, &why) == E_OK)
		(void)fputs("Your own acknowledgment is logged.\n", a->err);
	else
		(void)fprintf(a->err,
		    "Your own acknowledgment is not logged: %s\n", why.text);
}
