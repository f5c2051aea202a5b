/* Last week's records go through two copies of the trust, one with the change:
 * only where their verdicts differ is it the change's doing
 * (docs/internals/adr/0054). */
#include "cli/policy/dry_run.h"

#include <string.h>

#include "base/clock.h"
#include "cli/change/change.h"
#include "cli/policy/changes.h"
#include "cli/term/output.h"
#include "cli/answers/cert_row.h"

#define WEEK_MS (7 * 86400000ULL)
#define GROUPS_MAX 20
#define ROW_HEAD 12 /* index and length */

struct trial {
	struct ca_replay *was, *is;
	json_t *changes, *groups;
	uint64_t after; /* records up to that index are done with */
	json_int_t requests, refused, shortened, others;
};

/* It is a node's word, and goes to a terminal. */
static void make_printable(char *s)
{
	for (; *s != '\0'; s++)
		if (*s < ' ' || *s > '~')
			*s = '?';
}

static enum code count_refused(
    struct trial *t, struct ca_verdict *v, struct err *e)
{
	t->refused++;
	make_printable(v->who);
	make_printable(v->result.why);
	for (size_t i = 0; i < json_array_size(t->groups); i++) {
		const json_t *g = json_array_get(t->groups, i);
		json_t *n = json_object_get(g, "count");

		if (strcmp(output_string(g, "why"), v->result.why) == 0) {
			json_integer_set(n, json_integer_value(n) + 1);
			return E_OK;
		}
	}
	if (json_array_size(t->groups) == GROUPS_MAX)
		t->others++;
	else if (json_array_append_new(t->groups,
		     json_pack("{s:s, s:i, s:s}", "why", v->result.why, "count",
			 1, "first", v->who)) != 0)
		return err_nomem(e);
	return E_OK;
}

static enum code take_row(struct trial *t, struct span row, struct err *e)
{
	struct ca_verdict was, is;
	enum code rc = ca_replay_judge(t->was, t->after, row, &was, e);

	if (rc != E_OK || !was.issued ||
	    (rc = ca_replay_judge(t->is, t->after, row, &is, e)) != E_OK)
		return rc;
	t->requests++;
	if (was.result.outcome != CA_OK)
		return E_OK;
	if (is.result.outcome != CA_OK)
		return count_refused(t, &is, e);
	t->shortened += is.life_s < was.life_s;
	return E_OK;
}

static enum code take_page(struct trial *t, struct span page, struct err *e)
{
	enum code rc = E_OK;

	while (rc == E_OK && page.len > 0) {
		size_t len;

		if (page.len < ROW_HEAD || get_u64be(page.p) <= t->after ||
		    (len = get_u32be(page.p + 8)) > page.len - ROW_HEAD)
			return err_set(e, E_CORRUPT,
			    "the node sent malformed log records; try "
			    "another node (--server)");
		t->after = get_u64be(page.p);
		rc = take_row(t, span_of(page.p + ROW_HEAD, len), e);
		page =
		    span_of(page.p + ROW_HEAD + len, page.len - ROW_HEAD - len);
	}
	return rc;
}

/* The index of last week's first certificate from there, or 0.  from: "after",
 * or "before", which goes back. */
static enum code find_cert(struct session *s, const char *from, uint64_t at,
    uint64_t *index, struct err *e)
{
	enum code rc;

	do {
		json_auto_t *o = NULL;
		char path[160];

		snprintf(path, sizeof(path),
		    "/v1/"
		    "certs?consistency=linearizable&limit=1&since_ms=%llu&%s=%"
		    "llu",
		    (unsigned long long)(clock_unix_ms() - WEEK_MS), from,
		    (unsigned long long)at);
		rc = session_why(s, client_get_json(s->client, path, &o, e), e);
		*index = cert_row_at(cert_page_of(o).certs, 0).index;
		at = cert_page_of(o).next;
	} while (rc == E_OK && *index == 0 && at != 0);
	return rc;
}

static enum code read_week(struct trial *t, struct session *s, struct err *e)
{
	uint64_t first, last;
	enum code rc = find_cert(s, "after", 0, &first, e);

	if (rc != E_OK || first == 0)
		return rc;
	rc = find_cert(s, "before", INT64_MAX, &last, e);
	for (t->after = first - 1; rc == E_OK && t->after < last;) {
		char path[60];
		struct client_request r = {.method = "GET", .path = path};
		CLEANUP(client_answer_free) struct client_answer answer = {0};

		snprintf(path, sizeof(path), "/v1/log?after=%llu",
		    (unsigned long long)t->after);
		rc = client_call(s->client, &r, &answer, e);
		if (rc == E_OK && answer.body.len == 0)
			rc = err_set(e, E_CONFLICT,
			    "the node does not have the newest log records "
			    "yet; try again");
		if (rc == E_OK)
			rc = take_page(t, buf_span(&answer.body), e);
	}
	return rc;
}

static enum code tell(
    const struct trial *t, const struct cli_args *a, struct err *e)
{
	if (a->form == FORM_JSON)
		return output_pack(a, e, "{s:O, s:I, s:I, s:I, s:O}", "changes",
		    t->changes, "requests", t->requests, "refused", t->refused,
		    "shortened", t->shortened, "reasons", t->groups);
	changes_print(a->out, t->changes);
	fprintf(a->out,
	    "Of last week's %lld requests, %lld would have been refused and "
	    "%lld shortened.\n",
	    t->requests, t->refused, t->shortened);
	for (size_t i = 0; i < json_array_size(t->groups); i++) {
		const json_t *g = json_array_get(t->groups, i);

		fprintf(a->out,
		    "%8llu  %s\n"
		    "          first affected: %s\n",
		    (unsigned long long)output_number(g, "count"),
		    output_string(g, "why"), output_string(g, "first"));
	}
	if (t->others > 0)
		fprintf(a->out, "%8lld  for other reasons\n", t->others);
	fputs("Dry run. Nothing was signed.\n", a->out);
	return E_OK;
}

enum code dry_run(struct cli_args *a, const struct ca_admin *commands, size_t n,
    struct err *e)
{
	struct trial t = {.changes = json_array(), .groups = json_array()};
	struct session *s = a->session;
	const struct ca_view *was = NULL, *is;
	enum code rc = s->change->steps->review(s, commands, n, false, e);

	if (rc == E_OK)
		rc = session_seen(s, &was, e);
	if (rc == E_OK && (rc = ca_replay_copy(&t.was, s->trust, e)) == E_OK)
		rc = ca_replay_copy(&t.is, s->trust, e);
	if (rc == E_OK &&
	    (rc = ca_replay_suppose_all(t.is, commands, n, e)) == E_DENIED)
		err_wrap(e, rc, "the change would be refused");
	if (rc == E_OK && (rc = ca_replay_view(t.is, &is, e)) == E_OK &&
	    (rc = changes_add(t.changes, was, is, e)) == E_OK &&
	    (rc = read_week(&t, s, e)) == E_OK)
		rc = tell(&t, a, e);
	ca_replay_close(t.was);
	ca_replay_close(t.is);
	json_decref(t.changes);
	json_decref(t.groups);
	return rc;
}
