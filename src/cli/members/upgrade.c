/* upgrade.c -- quorate upgrade: the feature level, and who blocks the next. */
#include <string.h>

#include "cli/change/change.h"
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

static bool knows_levels(const json_t *status)
{
	return json_is_integer(json_object_get(status, "level"));
}

/* A 1.0 node knows its own version only: copy it into the list of members. */
static void note_own_version(json_t *members, const json_t *status)
{
	json_t *row;
	size_t i;

	json_array_foreach(members, i, row)
	{
		if (output_number(row, "id") != output_number(status, "id"))
			continue;
		json_object_set_new(
		    row, "version", json_string(CA_VERSION_SILENT));
		json_object_set_new(
		    row, "level_max", json_integer(CA_LEVEL_1_0));
	}
}

/* The status of an upgraded node if one answers, because only that has every
 * member's version.  *out is the session's. */
static enum code ask(struct session *s, json_t **out, struct err *e)
{
	enum code rc = session_get(s, STATUS_PATH, out, e);

	for (size_t i = 0;
	     rc == E_OK && !knows_levels(*out) && i < client_servers(s->client);
	     i++) {
		json_t *o;

		if (client_get_json_at(s->client, i, STATUS_PATH, &o, NULL) !=
			E_OK ||
		    (rc = session_keep(s, o, e)) != E_OK)
			continue;
		if (knows_levels(o))
			*out = o;
		else
			note_own_version(json_object_get(*out, "members"), o);
	}
	return rc;
}

/* Why that member keeps the trust domain from that level; NULL: it does not. */
static const char *blocks_why(const json_t *member, uint32_t level)
{
	uint64_t max = output_number(member, "level_max");

	if (!json_is_true(json_object_get(member, "reachable")))
		return "is not reachable; start it, or remove it with `quorate "
		       "member remove`";
	if (max == 0)
		return "has not reported its version to the node that was "
		       "asked; "
		       "retry, or ask an upgraded node with --server";
	return max < level ? "runs an older version; upgrade it" : NULL;
}

static json_t *copied(const json_t *member, const char *field)
{
	json_t *v = json_object_get(member, field);

	return v == NULL ? json_null() : json_incref(v);
}

/* next: the level in question; 0: there is none. */
static json_t *member_row(const json_t *member, uint32_t next)
{
	const char *why = next == 0 ? NULL : blocks_why(member, next);

	return json_pack("{s:o, s:o, s:o, s:o, s:o, s:o, s:b, s:s?}", "id",
	    copied(member, "id"), "cluster", copied(member, "cluster"), "state",
	    copied(member, "state"), "reachable", copied(member, "reachable"),
	    "version", copied(member, "version"), "level_max",
	    copied(member, "level_max"), "blocks", why != NULL, "why", why);
}

struct report {
	uint32_t level, next; /* next 0: this command knows no higher one */
	json_t *members;      /* the session's */
	size_t blocking;
	bool command_is_old; /* a member supports a level that it does not */
};

/* target: the level to report on, unless it is active already. */
static enum code report_make(
    struct report *r, struct session *s, uint32_t target, struct err *e)
{
	json_t *status, *member;
	size_t i;
	enum code rc = ask(s, &status, e);

	*r = (struct report){0};
	if (rc != E_OK ||
	    (rc = session_keep(s, r->members = json_array(), e)) != E_OK)
		return rc;
	r->level = knows_levels(status)
		       ? (uint32_t)output_number(status, "level")
		       : CA_LEVEL_1_0;
	r->next = r->level < target ? target : 0;
	json_array_foreach(json_object_get(status, "members"), i, member)
	{
		json_t *row;

		if (strcmp(output_string(member, "state"), "removed") == 0)
			continue;
		row = member_row(member, r->next);
		r->blocking += json_is_true(json_object_get(row, "blocks"));
		r->command_is_old |=
		    output_number(member, "level_max") > ca_level_max();
		if (json_array_append_new(r->members, row) != 0)
			return err_nomem(e);
	}
	return E_OK;
}

/* Append "node 2 (west) REASON" for each member that blocks. */
static void tell_blocking(
    struct buf *out, const struct report *r, const char *between)
{
	const json_t *row;
	size_t i, told = 0;

	json_array_foreach(r->members, i, row)
	{
		if (json_is_true(json_object_get(row, "blocks")))
			buf_printf(out, "%snode %llu (%.63s) %s",
			    told++ > 0 ? between : "",
			    (unsigned long long)output_number(row, "id"),
			    output_string(row, "cluster"),
			    output_string(row, "why"));
	}
	buf_add_u8(out, 0);
}

/* ---- status ---- */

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

static enum code run_status(struct cli_args *a, struct err *e)
{
	struct session *s;
	struct report r;
	enum code rc = session_open(&s, a, SESSION_OPERATOR, e);

	if (rc != E_OK || (rc = report_make(&r, s, ca_level_max(), e)) != E_OK)
		return rc;
	if (a->form == FORM_JSON)
		return output_pack(a, e, "{s:I, s:o, s:b, s:O}", "level",
		    (json_int_t)r.level, "next_level",
		    r.next == 0 ? json_null() : json_integer(r.next),
		    "can_finalize", r.next != 0 && r.blocking == 0, "members",
		    r.members);
	fprintf(a->out, "Feature level %u is active.\n\n", r.level);
	output_table(a->out, r.members, columns);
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
	s->change->commands[0].kind = CA_ADMIN_SET_LEVEL;
	s->change->commands[0].u.set_level =
	    (struct ca_level){level, span_str(ca_level_release(level))};
	if ((rc = check_members(s, level, e)) == E_OK)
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
