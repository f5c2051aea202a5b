/* quorate log verify --all: a whole log in a file, replayed offline.  It is
 * complete, and what a majority signed; older heads must be its past; and what
 * operators did follows from what they signed. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/text.h"
#include "cli/session/audit.h"
#include "cli/cmd/log_coverage.h"
#include "cli/cmd/log_proof.h"
#include "cli/session/session.h"
#include "cli/session/snapshot_file.h"
#include "cli/term/input.h"
#include "json/json.h"

#define NOTE_MAX (64 * 1024) /* bytes */

struct replay {
	struct cli_args *a;
	struct snapshot_file file;
	struct tlog_reader log;
	struct ca_replay *trust;
	json_t *acts;
	struct coverage *coverage;
	json_t *offline; /* its result */
	FILE *list; /* NULL: nobody wants it */
	uint64_t count[CA_OUTCOMES], certificates, pruned;
	struct ca_signed_head head;
	size_t signers, voters;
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
	r->log.past = r->past + 1;
	r->log.past_n = (size_t)r->a->operands_n - 1;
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
		if (rc == E_OK && is.head.tree_size > r->log.leaves)
			rc = err_set(e, E_NOTFOUND,
			    "the checkpoint covers %llu entries, but the "
			    "log has only %llu",
			    (unsigned long long)is.head.tree_size,
			    (unsigned long long)r->log.leaves);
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
	const struct ca_record *is = &r->log.last.record;
	char serial[2 * CA_SERIAL_LEN + 1] = "-", at[32];

	time_text_s(at, is->time_ms / 1000);
	if (r->log.last.serial.len == CA_SERIAL_LEN)
		hex_encode(serial, r->log.last.serial.p, CA_SERIAL_LEN);
	fprintf(r->list, "%llu\t%s\t%s\t%s\t", (unsigned long long)is->index,
	    at, outcome_name(is->outcome), serial);
	fwrite(r->log.last.identity.p, 1, r->log.last.identity.len, r->list);
	fputc('\n', r->list);
}

static enum code take_order(struct replay *r, struct err *e)
{
	const struct ca_record *is = &r->log.last.record;
	const struct ca_trust_entry t = {is->index, is->time_ms, is->raw};
	const struct ca_view *v;
	enum code rc = r->log.last.trust ? ca_replay_take(r->trust, &t, e)
					 : ca_replay_act(r->trust, &t, e);

	if (rc == E_OK)
		rc = ca_replay_view(r->trust, &v, e);
	return rc == E_OK ? acts_add(r->acts, v, &t, ACTS_UNCOUNTED, e) : rc;
}

static enum code take_coverage(struct replay *r, struct err *e)
{
	const struct ca_view *v;
	enum code rc = ca_replay_view(r->trust, &v, e);

	return rc == E_OK
		   ? coverage_take(r->coverage, v, &r->log.last.record, e)
		   : rc;
}

static enum code take_row(
    struct replay *r, uint64_t index, struct span row, struct err *e)
{
	enum ca_outcome outcome;
	enum code rc = tlog_read(&r->log, index, row, e);

	if (rc != E_OK || r->log.last.pruned > 0) {
		r->pruned += r->log.last.pruned;
		coverage_skip(r->coverage);
		return rc;
	}
	outcome = r->log.last.record.outcome;
	if ((size_t)outcome >= CA_OUTCOMES)
		return err_set(e, E_CORRUPT, "record %llu: outcome %d",
		    (unsigned long long)index, (int)outcome);
	r->count[outcome]++;
	r->certificates += r->log.last.serial.len > 0;
	if (r->list != NULL &&
	    (outcome > CA_REPEATED || r->log.last.serial.len > 0))
		list_row(r);
	if (r->log.last.trust || r->log.last.act)
		rc = take_order(r, e);
	return rc == E_OK && outcome == CA_OK ? take_coverage(r, e) : rc;
}

/* All of it is what the head says, and a majority of those whom it names signed
 * that. */
static enum code check_head(struct replay *r, struct span state, struct err *e)
{
	const struct ca_view *v;
	enum code rc = ca_replay_view(r->trust, &v, e);

	if (rc != E_OK)
		return rc;
	rc = ca_state_check(
	    state, &r->log, &r->head.head, v->genesis_ms, pki_ca_crypto(), e);
	if (rc == E_OK)
		rc = pki_head_check(v, &r->head, e);
	r->signers = pki_head_signers(v, &r->head, &r->voters);
	r->offline = coverage_json(r->coverage, v, r->head.head.time_ms);
	if (rc == E_OK && r->offline == NULL)
		rc = err_nomem(e);
	return rc == E_OK ? check_notes(r, v, e) : rc;
}

static enum code read_file(struct replay *r, struct err *e)
{
	struct buf part = {0}, state = {0};
	uint64_t number = 1;
	enum code rc = E_OK;

	while (rc == E_OK && number != 0) {
		rc = snapshot_file_part(&r->file, &number, &part, e);
		if (rc != E_OK)
			break;
		if (number == 0)
			rc = snapshot_file_head(&r->file, &part, &r->head, e);
		else if (number != SNAPSHOT_STATE)
			rc = take_row(r, number, buf_span(&part), e);
		else if (!buf_add_span(&state, buf_span(&part)))
			rc = err_nomem(e);
	}
	if (rc == E_OK)
		rc = check_head(r, buf_span(&state), e);
	buf_free(&part);
	buf_free(&state);
	return rc == E_OK ? rc : err_wrap(e, rc, "%s", r->file.path);
}

/* ---- What is said ---- */

static json_t *counts(const struct replay *r)
{
	json_t *o = json_object();

	for (size_t i = 0; i < CA_OUTCOMES; i++)
		if (r->count[i] > 0)
			json_set(o, outcome_name((enum ca_outcome)i),
			    json_u64(r->count[i]));
	return o;
}

static enum code tell(const struct replay *r, struct err *e)
{
	const struct ca_head *h = &r->head.head;
	FILE *f = r->a->out;
	char at[32];

	time_text_s(at, h->time_ms / 1000);
	if (r->a->form == FORM_JSON)
		return output_pack(r->a, e,
		    "{s:I, s:I, s:s, s:I, s:I, s:I, s:I, s:o, s:O, s:O}",
		    "entries", (json_int_t)r->log.leaves, "index",
		    (json_int_t)h->index, "time", at, "signers",
		    (json_int_t)r->signers, "voters", (json_int_t)r->voters,
		    "certificates", (json_int_t)r->certificates, "pruned",
		    (json_int_t)r->pruned, "outcomes", counts(r), "acts",
		    r->acts, "offline", r->offline);
	fprintf(f,
	    "The log is complete up to entry %llu (%s), signed by %zu of "
	    "%zu voters: %llu entries, %llu certificates",
	    (unsigned long long)h->index, at, r->signers, r->voters,
	    (unsigned long long)r->log.leaves,
	    (unsigned long long)r->certificates);
	if (r->pruned > 0)
		fprintf(f,
		    ", and %llu pruned entries (only leaf hashes remain), "
		    "the last at index %llu",
		    (unsigned long long)r->pruned,
		    (unsigned long long)r->log.last_run);
	for (size_t i = CA_REPEATED + 1; i < CA_OUTCOMES; i++)
		if (r->count[i] > 0)
			fprintf(f, "; refused (%s): %llu",
			    outcome_name((enum ca_outcome)i),
			    (unsigned long long)r->count[i]);
	fputs(".\n\n", f);
	coverage_print(f, r->offline);
	return output_list(r->a, r->acts, audit_columns, "", e);
}

static enum code check_root(
    const struct replay *r, const char *file, struct err *e)
{
	const struct ca_view *v;
	enum code rc = ca_replay_view(r->trust, &v, e);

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
		rc = ca_replay_open(&r->trust, pki_ca_crypto(), e);
	if (rc == E_OK)
		rc = snapshot_file_open(&r->file, r->a->operands[0], e);
	if (rc == E_OK)
		rc = open_list(r, list, e);
	if (rc == E_OK)
		rc = read_file(r, e);
	if (rc == E_OK)
		rc = check_root(r, root, e);
	return close_list(r, list, rc, e);
}

enum code run_log_replay(struct cli_args *a, struct err *e)
{
	struct replay *r = calloc(1, sizeof(*r));
	enum code rc;

	if (r == NULL)
		return err_nomem(e);
	r->a = a;
	r->acts = json_array();
	r->coverage = coverage_new();
	rc = r->coverage == NULL ? err_nomem(e) : replay(r, e);
	if (rc == E_OK)
		rc = tell(r, e);
	for (size_t i = 0; i < CLI_VALUES_MAX; i++)
		buf_free(&r->notes[i]);
	ca_replay_close(r->trust);
	snapshot_file_close(&r->file);
	json_decref(r->acts);
	json_decref(r->offline);
	coverage_free(r->coverage);
	free(r);
	return rc;
}
