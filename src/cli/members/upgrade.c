/* upgrade.c -- quorate upgrade: the feature level, and who blocks the next. */
#include "cli/certs/cutoff.h"
#include "cli/change/change.h"
#include "cli/change/foresight.h"
#include "cli/term/output.h"
#include "cli/session/session.h"

#define LOOK "quorate upgrade status"

static const struct column columns[] = {
    {"NODE", "id", AS_IS},
    {"CLUSTER", "cluster", AS_IS},
    {"STATE", "state", AS_STATE},
    {"REACHABLE", "reachable", AS_IS},
    {"VERSION", "version", AS_IS},
    {"MAX LEVEL", "level_max", AS_IS},
    {"BLOCKS", "blocks", AS_IS},
    {NULL, NULL, 0},
};

/* ---- What the nodes know ---- */

struct report {
	const struct node_status *status; /* the session's */
	uint32_t level, next; /* next 0: this command knows no higher one */
	/* The nodes that have answered as 1.0 does, if no upgraded one has.
	 * Such a node knows only its own version. */
	uint64_t of_1_0[SESSION_SERVERS_MAX];
	size_t of_1_0_n;
	size_t blocking;
	bool command_is_old; /* a member supports a level that it does not */
};

/* The status of an upgraded node if one answers, because only that has every
 * member's version. */
static enum code ask(struct report *r, struct session *s, struct err *e)
{
	enum code rc = session_status(s, &r->status, e);

	for (size_t i = 0; rc == E_OK && !r->status->knows_levels &&
			   i < client_servers(s->client);
	     i++) {
		struct node_status *st;

		if (node_status_get(&st, s->client, i, NULL) != E_OK)
			continue;
		session_keep_status(s, st);
		if (st->knows_levels) {
			r->status = st;
			r->of_1_0_n = 0;
		} else {
			r->of_1_0[r->of_1_0_n++] = st->id;
		}
	}
	return rc;
}

static bool runs_1_0(const struct report *r, const struct member_status *m)
{
	for (size_t i = 0; i < r->of_1_0_n; i++)
		if (r->of_1_0[i] == m->id)
			return true;
	return false;
}

/* Why that member keeps the trust domain from the next level; NULL: it does
 * not. */
static const char *blocks_why(
    const struct report *r, const struct member_status *m)
{
	uint64_t max = runs_1_0(r, m) ? CA_LEVEL_1_0 : m->level_max;

	if (r->next == 0 || m->state == MEMBER_REMOVED)
		return NULL;
	if (!m->reachable.yes)
		return "is not reachable; start it, or remove it with `quorate "
		       "member remove`";
	if (max == 0)
		return "has not reported its version to the node that was "
		       "asked; "
		       "retry, or ask an upgraded node with --server";
	return max < r->next ? "runs an older version; upgrade it" : NULL;
}

/* target: the level to report on, unless it is active already. */
static enum code report_make(
    struct report *r, struct session *s, uint32_t target, struct err *e)
{
	enum code rc;

	*r = (struct report){0};
	if ((rc = ask(r, s, e)) != E_OK)
		return rc;
	r->level =
	    r->status->knows_levels ? (uint32_t)r->status->level : CA_LEVEL_1_0;
	r->next = r->level < target ? target : 0;
	for (size_t i = 0; i < r->status->members_n; i++) {
		const struct member_status *m = &r->status->members[i];

		r->blocking += blocks_why(r, m) != NULL;
		r->command_is_old |=
		    m->state != MEMBER_REMOVED && m->level_max > ca_level_max();
	}
	return E_OK;
}

/* Append "node 2 (west) REASON" for each member that blocks. */
static void tell_blocking(
    struct buf *out, const struct report *r, const char *between)
{
	size_t told = 0;

	for (size_t i = 0; i < r->status->members_n; i++) {
		const struct member_status *m = &r->status->members[i];
		const char *why = blocks_why(r, m);

		if (why != NULL)
			buf_printf(out, "%snode %llu (%.63s) %s",
			    told++ > 0 ? between : "",
			    (unsigned long long)m->id, m->cluster, why);
	}
	buf_add_u8(out, 0);
}

/* ---- status ---- */

static json_t *copied(const struct member_status *m, const char *field)
{
	json_t *v = json_object_get(m->json, field);

	return v == NULL ? json_null() : json_incref(v);
}

static json_t *member_row(const struct report *r, const struct member_status *m)
{
	const char *why = blocks_why(r, m);
	bool old = runs_1_0(r, m);

	return json_pack("{s:o, s:o, s:o, s:o, s:o, s:o, s:b, s:s?}", "id",
	    copied(m, "id"), "cluster", copied(m, "cluster"), "state",
	    copied(m, "state"), "reachable", copied(m, "reachable"), "version",
	    old ? json_string(CA_VERSION_SILENT) : copied(m, "version"),
	    "level_max",
	    old ? json_integer(CA_LEVEL_1_0) : copied(m, "level_max"), "blocks",
	    why != NULL, "why", why);
}

static enum code add_members(
    json_t *rows, const struct report *r, struct err *e)
{
	for (size_t i = 0; i < r->status->members_n; i++) {
		const struct member_status *m = &r->status->members[i];

		if (m->state != MEMBER_REMOVED &&
		    json_array_append_new(rows, member_row(r, m)) != 0)
			return err_nomem(e);
	}
	return E_OK;
}

static enum code print_next(FILE *f, const struct report *r, struct err *e)
{
	CLEANUP(buf_free) struct buf why = {0};
	enum code rc;

	if (r->next == 0) {
		fputs(
		    r->command_is_old
			? "A member supports a higher level than this command "
			  "does. Upgrade the quorate command.\n"
			: "This is the newest level. There is nothing to "
			  "finalize.\n",
		    f);
		return E_OK;
	}
	if (r->blocking == 0) {
		fprintf(f,
		    "Every member supports level %u. `quorate upgrade "
		    "finalize` "
		    "activates it.\nAfter that, no node can be rolled back to "
		    "a "
		    "release before %s.\n",
		    r->next, ca_level_release(r->next));
		return E_OK;
	}
	tell_blocking(&why, r, "\n  ");
	if ((rc = buf_check(&why, e)) == E_OK) {
		fprintf(f,
		    "Level %u needs quorate %s or later, and is blocked:\n  ",
		    r->next, ca_level_release(r->next));
		output_lines(f, (const char *)why.p);
		fputc('\n', f);
	}
	return rc;
}

/* Writes the session's command, and warns of what it would cost. */
static void stage_level(struct session *s, uint32_t level)
{
	s->change->commands[0].kind = CA_ADMIN_SET_LEVEL;
	s->change->commands[0].u.set_level =
	    (struct ca_level){level, span_str(ca_level_release(level))};
	cutoff_tell(s->err, s, s->change->commands, 1);
}

static void tell_cost(struct session *s, uint32_t level)
{
	const struct ca_view *v;
	struct err why = {0};

	if (session_trust(s, &v, &why) == E_OK)
		stage_level(s, level);
	else
		foresight_tell_unknown(s->err, &why);
}

static enum code run_status(struct cli_args *a, struct err *e)
{
	json_auto_t *members = json_array();
	struct session *s;
	struct report r;
	enum code rc = session_open(&s, a, SESSION_OPERATOR, e);

	if (rc != E_OK ||
	    (rc = report_make(&r, s, ca_level_max(), e)) != E_OK ||
	    (rc = add_members(members, &r, e)) != E_OK)
		return rc;
	if (r.next >= CA_LEVEL_1_4 && r.blocking == 0)
		tell_cost(s, r.next);
	if (a->form == FORM_JSON)
		return output_pack(a, e, "{s:I, s:o, s:b, s:O}", "level",
		    (json_int_t)r.level, "next_level",
		    r.next == 0 ? json_null() : json_integer(r.next),
		    "can_finalize", r.next != 0 && r.blocking == 0, "members",
		    members);
	fprintf(a->out, "Feature level %u is active.\n\n", r.level);
	output_table(a->out, members, columns);
	fputc('\n', a->out);
	return print_next(a->out, &r, e);
}

/* ---- finalize ---- */

/* The log decides, by the members' signed confirmations.  This names all who
 * block at once, and also works where the node that was asked runs 1.0. */
static enum code check_members(struct session *s, uint32_t level, struct err *e)
{
	CLEANUP(buf_free) struct buf why = {0};
	struct report r;
	enum code rc = report_make(&r, s, level, e);

	if (rc != E_OK || r.blocking == 0)
		return rc;
	tell_blocking(&why, &r, ", and ");
	if ((rc = buf_check(&why, e)) == E_OK)
		rc = err_set(e, E_CONFLICT,
		    "feature level %u was not activated (see `" LOOK "`): %s",
		    r.next, (const char *)why.p);
	return rc;
}

/* index 0: it was at that level already. */
static enum code print_finalized(
    struct cli_args *a, uint32_t level, uint64_t index, struct err *e)
{
	if (a->form == FORM_JSON)
		return output_pack(a, e, "{s:I, s:b, s:o}", "level",
		    (json_int_t)level, "changed", index != 0, "index",
		    index == 0 ? json_null() : json_integer((json_int_t)index));
	if (index == 0)
		fprintf(a->out,
		    "Feature level %u is already active%s.\n"
		    "Nothing was changed.\n",
		    level,
		    level == ca_level_max()
			? ", and is the newest that this command supports"
			: "");
	else
		fprintf(a->out,
		    "Feature level %u is active%s.\nNodes and "
		    "quorate commands need release %s or later from now on.\n",
		    level, LOGGED_AT(a, index), ca_level_release(level));
	return E_OK;
}

static enum code run_finalize(struct cli_args *a, struct err *e)
{
	uint32_t level = ca_level_max();
	const struct ca_view *v;
	struct session *s;
	uint64_t index = 0;
	enum code rc = cli_level(a, &level, e);

	if (rc != E_OK ||
	    (rc = session_open(&s, a, SESSION_OPERATOR, e)) != E_OK ||
	    (rc = session_trust(s, &v, e)) != E_OK)
		return rc;
	if (v->level >= level)
		return print_finalized(a, v->level, 0, e);
	if ((rc = check_members(s, level, e)) != E_OK)
		return rc;
	stage_level(s, level);
	rc = session_submit(s, s->change->commands, 1, LOOK, &index, e);
	return rc == E_OK ? print_finalized(a, level, index, e) : rc;
}

const struct cli_command cli_upgrade[] = {
    {"upgrade", "status", NULL, 0, 0,
	"show the active feature level, each member's version, and who blocks "
	"the next level",
	run_status, {{0}}, .page = "docs/how-to/upgrade.md",
	.examples = {{"Check that every node runs the new release", ""}}},
    {"upgrade", "finalize", NULL, 0, 0,
	"activate the newest feature level once every member supports it; no "
	"rollback is possible afterwards",
	run_finalize,
	{{"--level", "N",
	     "activate this level instead of the newest; with 7, nodes can "
	     "still run 1.1",
	     CLI_TARGET},
	    {0}},
	.page = "docs/how-to/upgrade.md",
	.examples = {{"Turn on the new features, after a backup", ""}}},
    {0},
};
