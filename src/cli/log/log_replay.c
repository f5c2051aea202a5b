/* quorate log verify --all: a whole log in a file, replayed offline.  It is
 * complete, and what a majority signed; older heads must be its past; and what
 * operators did follows from what they signed. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/text.h"
#include "cli/session/audit.h"
#include "cli/log/log_proof.h"
#include "cli/log/log_walk.h"
#include "cli/session/session.h"
#include "cli/term/input.h"
#include "json/json.h"

#define NOTE_MAX (64 * 1024) /* bytes */

struct replay {
	struct cli_args *a;
	struct log_walk walk;
	FILE *list; /* NULL: nobody wants it */
	/* Checkpoints that were kept: operands 1 and on. */
	struct buf notes[CLI_VALUES_MAX];
	struct tlog_past past[CLI_VALUES_MAX];
};

/* ---- Heads that were kept ---- */

/* Only how long the log was then: who signed it is known at the end. */
static enum code read_notes(struct replay *r, struct err *e)
{
	enum code rc = E_OK;

	for (int i = 1; rc == E_OK && i < r->a->operands_n; i++) {
		struct pki_note is = {0};

		rc = input_lines(r->a->operands[i], NOTE_MAX, &r->notes[i], e);
		if (rc == E_OK)
			rc =
			    pki_note_said(buf_span(&r->notes[i]), NULL, &is, e);
		if (rc == E_INVAL)
			err_wrap(e, rc, "%s", r->a->operands[i]);
		r->past[i].leaves = is.head.tree_size;
	}
	r->walk.log.past = r->past + 1;
	r->walk.log.past_n = (size_t)r->a->operands_n - 1;
	return rc;
}

static enum code check_notes(
    const struct replay *r, const struct ca_view *v, struct err *e)
{
	enum code rc = E_OK;

	for (int i = 1; rc == E_OK && i < r->a->operands_n; i++) {
		const char *file = r->a->operands[i];
		struct pki_note is = {0};

		rc = pki_note_said(buf_span(&r->notes[i]), v, &is, e);
		if (rc == E_OK)
			rc = proof_check_witnesses(r->a, &is, e);
		if (rc == E_OK && is.head.tree_size > r->walk.log.leaves)
			rc = err_set(e, E_NOTFOUND,
			    "the checkpoint covers %llu entries, but the "
			    "log has only %llu",
			    (unsigned long long)is.head.tree_size,
			    (unsigned long long)r->walk.log.leaves);
		if (rc == E_OK &&
		    memcmp(is.head.root, r->past[i].root, SHA256_LEN) != 0)
			rc = err_set(e, E_CONFLICT,
			    "this signed checkpoint is inconsistent with "
			    "the log (split brain); keep both files as "
			    "evidence");
		if (rc != E_OK)
			err_wrap(e, rc, "%s", file);
	}
	return rc;
}

/* ---- The log ---- */

static void list_row(struct replay *r)
{
	const struct ca_record *is = &r->walk.log.last.record;
	char serial[2 * CA_SERIAL_LEN + 1] = "-", at[32];

	time_text_s(at, is->time_ms / 1000);
	if (r->walk.log.last.serial.len == CA_SERIAL_LEN)
		hex_encode(serial, r->walk.log.last.serial.p, CA_SERIAL_LEN);
	fprintf(r->list, "%llu\t%s\t%s\t%s\t", (unsigned long long)is->index,
	    at, outcome_name(is->outcome), serial);
	fwrite(r->walk.log.last.identity.p, 1, r->walk.log.last.identity.len,
	    r->list);
	fputc('\n', r->list);
}

static enum code visit(void *arg, struct err *e)
{
	struct replay *r = arg;

	(void)e;
	if (r->list != NULL && (r->walk.log.last.record.outcome > CA_REPEATED ||
				   r->walk.log.last.serial.len > 0))
		list_row(r);
	return E_OK;
}

/* ---- What is said ---- */

static json_t *counts(const struct replay *r)
{
	json_t *o = json_object();

	for (size_t i = 0; i < CA_OUTCOMES; i++)
		if (r->walk.count[i] > 0)
			json_set(o, outcome_name((enum ca_outcome)i),
			    json_u64(r->walk.count[i]));
	return o;
}

static enum code tell(const struct replay *r, struct err *e)
{
	const struct ca_head *h = &r->walk.head.head;
	FILE *f = r->a->out;
	char at[32];

	time_text_s(at, h->time_ms / 1000);
	if (r->a->form == FORM_JSON)
		return output_pack(r->a, e,
		    "{s:I, s:I, s:s, s:I, s:I, s:I, s:I, s:o, s:O, s:o}",
		    "entries", (json_int_t)r->walk.log.leaves, "index",
		    (json_int_t)h->index, "time", at, "signers",
		    (json_int_t)r->walk.signers, "voters",
		    (json_int_t)r->walk.voters, "certificates",
		    (json_int_t)r->walk.certificates, "pruned",
		    (json_int_t)r->walk.pruned, "outcomes", counts(r), "acts",
		    r->walk.acts, "offline", coverage_json(&r->walk.offline));
	fprintf(f,
	    "The log is complete up to entry %llu (%s), signed by %zu of "
	    "%zu voters: %llu entries, %llu certificates",
	    (unsigned long long)h->index, at, r->walk.signers, r->walk.voters,
	    (unsigned long long)r->walk.log.leaves,
	    (unsigned long long)r->walk.certificates);
	if (r->walk.pruned > 0)
		fprintf(f,
		    ", and %llu pruned entries (only leaf hashes remain), "
		    "the last at index %llu",
		    (unsigned long long)r->walk.pruned,
		    (unsigned long long)r->walk.log.last_run);
	for (size_t i = CA_REPEATED + 1; i < CA_OUTCOMES; i++)
		if (r->walk.count[i] > 0)
			fprintf(f, "; refused (%s): %llu",
			    outcome_name((enum ca_outcome)i),
			    (unsigned long long)r->walk.count[i]);
	fputs(".\n\n", f);
	coverage_print(f, &r->walk.offline);
	return output_list(r->a, r->walk.acts, audit_columns, "", e);
}

static enum code check_origin(
    const struct replay *r, const char *file, struct err *e)
{
	const struct ca_view *v;
	enum code rc = ca_replay_view(r->walk.trust, &v, e);

	if (rc == E_OK && (rc = check_notes(r, v, e)) != E_OK)
		return err_wrap(e, rc, "%s", r->walk.file.path);
	return rc == E_OK ? trust_check_root_file(v, file, e) : rc;
}

static enum code open_list(struct replay *r, const char *file, struct err *e)
{
	if (file == NULL || (r->list = fopen(file, "wx")) != NULL)
		return E_OK;
	return err_set(e, errno == EEXIST ? E_EXISTS : E_IO, "%s: %s", file,
	    strerror(errno));
}

/* A list of what was not verified would be taken for one. */
static enum code close_list(
    struct replay *r, const char *file, enum code rc, struct err *e)
{
	if (r->list == NULL)
		return rc;
	if ((ferror(r->list) | fclose(r->list)) != 0 && rc == E_OK)
		rc = err_set(e, E_IO, "cannot write %s", file);
	if (rc != E_OK)
		remove(file);
	return rc;
}

static enum code replay(struct replay *r, struct err *e)
{
	const char *list = cli_value(r->a, "--list"), *root;
	enum code rc = cli_need(r->a, "--root", &root, e);

	if (rc == E_OK)
		rc = read_notes(r, e);
	if (rc == E_OK)
		rc = open_list(r, list, e);
	if (rc == E_OK)
		rc = log_walk_run(&r->walk, r->a->operands[0], e);
	if (rc == E_OK)
		rc = check_origin(r, root, e);
	return close_list(r, list, rc, e);
}

enum code run_log_replay(struct cli_args *a, struct err *e)
{
	struct replay *r = calloc(1, sizeof(*r));
	enum code rc;

	if (r == NULL)
		return err_nomem(e);
	r->a = a;
	r->walk.visit = visit;
	r->walk.arg = r;
	rc = replay(r, e);
	if (rc == E_OK)
		rc = tell(r, e);
	for (size_t i = 0; i < CLI_VALUES_MAX; i++)
		buf_free(&r->notes[i]);
	log_walk_end(&r->walk);
	free(r);
	return rc;
}
