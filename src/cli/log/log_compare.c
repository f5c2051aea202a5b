/* quorate log compare: a node whose history was altered, or which shows one log
 * here and another there, has signed what cannot be true beside what the others
 * signed. */
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "cli/answers/log_answers.h"
#include "cli/log/log_proof.h"
#include "cli/term/input.h"
#include "cli/term/output.h"
#include "cli/session/session.h"
#include "cli/term/terminal.h"
#include "json/json.h"

#define SEEN_MAX (SESSION_SERVERS_MAX + CLI_VALUES_MAX)
#define NOTE_MAX (64 * 1024) /* bytes */

/* A head that somebody signed: one node is enough here. */
struct seen {
	const char *who; /* a server, or the file that has it */
	size_t server;   /* CLIENT_ANY: it is a file's */
	struct buf note;
	struct pki_note is; /* borrows from note */
};

/* What a server says of its past. */
struct past {
	struct seen now;
	struct past_answer then; /* its checkpoint is only valid in ask() */
};

struct comparing {
	struct session *s;
	const struct ca_view *v;
	struct seen seen[SEEN_MAX];
	size_t n, away;
	json_t *conflicts;
};

static enum code take_note(const struct comparing *c, struct seen *out,
    struct span note, struct err *e)
{
	enum code rc;

	buf_add_span(&out->note, note);
	rc = buf_check(&out->note, e);
	if (rc == E_OK)
		rc = pki_note_said(buf_span(&out->note), c->v, &out->is, e);
	return rc == E_OK ? rc : err_wrap(e, rc, "%s", out->who);
}

/* size: of the past that is asked for; NULL: its newest head is enough. */
static enum code ask(const struct comparing *c, size_t server,
    const uint64_t *size, struct past *out, struct err *e)
{
	char path[60] = "/v1/past";
	json_auto_t *o = NULL;
	enum code rc;

	if (size != NULL)
		snprintf(path, sizeof(path), "/v1/past?size=%llu",
		    (unsigned long long)*size);
	rc = client_get_json_at(c->s->client, server, path, &o, e);
	if (rc != E_OK)
		return rc;
	out->now.server = server;
	out->now.who = client_server_name(c->s->client, server);
	rc = past_answer_read(&out->then, o, e);
	return rc == E_OK
		   ? take_note(c, &out->now, span_str(out->then.checkpoint), e)
		   : rc;
}

static void ask_all(struct comparing *c, FILE *told)
{
	for (size_t i = 0; i < client_servers(c->s->client); i++) {
		struct past p = {0};
		struct err why = {0};

		if (ask(c, i, NULL, &p, &why) == E_OK) {
			c->seen[c->n++] = p.now;
			continue;
		}
		output_error(told, why.text);
		buf_free(&p.now.note);
		c->away++;
	}
}

static enum code read_files(
    struct comparing *c, const struct cli_args *a, struct err *e)
{
	enum code rc = E_OK;

	for (int i = 0; rc == E_OK && i < a->operands_n; i++) {
		struct seen *now = &c->seen[c->n];
		CLEANUP(buf_free) struct buf text = {0};

		*now =
		    (struct seen){.who = a->operands[i], .server = CLIENT_ANY};
		c->n++;
		rc = input_lines(now->who, NOTE_MAX, &text, e);
		if (rc == E_OK)
			rc = take_note(c, now, buf_span(&text), e);
	}
	return rc;
}

static json_t *conflict(const struct seen *one, const struct past *other)
{
	json_t *o = json_object();

	json_set(o, "tree_size", json_u64(one->is.head.tree_size));
	json_set(o, "first", json_string(one->who));
	json_set(o, "first_root", json_hex(one->is.head.root, SHA256_LEN));
	json_set(o, "first_checkpoint", json_span(buf_span(&one->note)));
	json_set(o, "second", json_string(other->now.who));
	json_set(o, "second_root", json_hex(other->then.root, SHA256_LEN));
	json_set(o, "second_checkpoint", json_span(buf_span(&other->now.note)));
	json_set(o, "second_path", json_path(&other->then.path));
	return o;
}

/* Was the other's log, when it was as long, the same? */
static enum code compare(struct comparing *c, const struct seen *one,
    const struct seen *other, struct err *e)
{
	const struct ca_head *h = &one->is.head;
	struct past p = {0};
	enum code rc = ask(c, other->server, &h->tree_size, &p, e);

	if (rc == E_OK &&
	    !tlog_verify_consistency(h->tree_size, p.now.is.head.tree_size,
		p.then.root, p.now.is.head.root, &p.then.path))
		rc = err_set(e, E_DENIED,
		    "%s sent an earlier tree root that is inconsistent with "
		    "its own tree head",
		    other->who);
	if (rc == E_OK && memcmp(p.then.root, h->root, SHA256_LEN) != 0)
		json_array_append_new(c->conflicts, conflict(one, &p));
	buf_free(&p.now.note);
	return rc;
}

/* Each pair once: the longer log has the past of both.  One that contradicts a
 * head is enough. */
static enum code compare_all(struct comparing *c, struct err *e)
{
	enum code rc = E_OK;

	for (size_t i = 0; rc == E_OK && i < c->n; i++) {
		uint64_t size = c->seen[i].is.head.tree_size;
		size_t found = json_array_size(c->conflicts);
		bool is_file = c->seen[i].server == CLIENT_ANY, met = !is_file;

		for (size_t k = 0; rc == E_OK && k < c->n &&
				   json_array_size(c->conflicts) == found;
		     k++) {
			const struct seen *other = &c->seen[k];
			uint64_t has = other->is.head.tree_size;

			if (other->server == CLIENT_ANY || has < size ||
			    (has == size && k <= i && !is_file))
				continue;
			rc = compare(c, &c->seen[i], other, e);
			met = true;
		}
		if (rc == E_OK && !met)
			rc = err_set(e, E_NOTFOUND,
			    "%s: no node that answered has a log of at "
			    "least %llu entries",
			    c->seen[i].who, (unsigned long long)size);
	}
	return rc;
}

/* ---- What is said ---- */

static const struct column columns[] = {
    {"HEAD OF", "who", AS_IS},
    {"ENTRIES", "tree_size", AS_IS},
    {"ROOT", "root", AS_NAME},
    {"SIGNED BY", "signers", AS_IS},
    {NULL, NULL, 0},
};

static json_t *heads(const struct comparing *c)
{
	json_t *list = json_array();

	for (size_t i = 0; i < c->n; i++) {
		const struct seen *s = &c->seen[i];
		json_t *o = json_object();

		json_set(o, "who", json_string(s->who));
		json_set(o, "tree_size", json_u64(s->is.head.tree_size));
		json_set(o, "root", json_hex(s->is.head.root, SHA256_LEN));
		json_set(o, "signers", json_u64(s->is.signers));
		json_array_append_new(list, o);
	}
	return list;
}

static void print_conflicts(FILE *f, const json_t *conflicts)
{
	json_t *o;
	size_t i;

	json_array_foreach(conflicts, i, o)
	{
		fprintf(f,
		    "\nConflicting tree heads: at %llu entries, the tree "
		    "root was\n"
		    "  %s  according to %s\n"
		    "  %s  according to %s\n\n"
		    "%s\n%s",
		    (unsigned long long)output_number(o, "tree_size"),
		    output_string(o, "first_root"), output_string(o, "first"),
		    output_string(o, "second_root"), output_string(o, "second"),
		    output_string(o, "first_checkpoint"),
		    output_string(o, "second_checkpoint"));
	}
}

static enum code tell(
    const struct cli_args *a, const struct comparing *c, struct err *e)
{
	size_t n = json_array_size(c->conflicts);
	json_auto_t *list = heads(c);
	enum code rc = E_OK;

	if (a->form == FORM_JSON) {
		rc = output_pack(a, e, "{s:O, s:O}", "heads", list, "conflicts",
		    c->conflicts);
	} else {
		if (n > 0 || (c->away == 0 && c->n > 0 && terminal_is(a->out)))
			fputs(n > 0 ? "The log has forked (split brain).\n\n"
				    : "All of these have the same log.\n\n",
			    terminal_is(a->out) ? a->out : a->err);
		rc = output_list(a, list, columns, "No server answered.", e);
		print_conflicts(a->out, c->conflicts);
	}
	if (rc == E_OK && n > 0)
		return err_set(e, E_CONFLICT,
		    "split brain: the log has forked; save this output (-o "
		    "json includes the proofs) and see "
		    "docs/runbooks/divergence-and-split-brain.md");
	if (rc == E_OK && c->away > 0)
		return err_set(e, E_UNAVAILABLE,
		    "%zu of %zu servers did not answer", c->away,
		    client_servers(c->s->client));
	return rc;
}

enum code run_log_compare(struct cli_args *a, struct err *e)
{
	struct comparing *c = calloc(1, sizeof(*c));
	enum code rc;

	if (c == NULL)
		return err_nomem(e);
	c->conflicts = json_array();
	rc = session_open(&c->s, a, SESSION_OPERATOR, e);
	if (rc == E_OK)
		rc = session_known(c->s, &c->v, e);
	if (rc == E_OK) {
		ask_all(c, a->err);
		rc = read_files(c, a, e);
	}
	if (rc == E_OK)
		rc = compare_all(c, e);
	if (rc == E_OK || json_array_size(c->conflicts) > 0)
		rc = tell(a, c, e);
	if (rc == E_OK) /* there is one log, so session_follow may read it */
		c->s->unkept = c->s->asked = false;
	for (size_t i = 0; i < c->n; i++)
		buf_free(&c->seen[i].note);
	json_decref(c->conflicts);
	free(c);
	return rc;
}
