/* log_walk.c -- The verified replay of a snapshot file. */
#include "cli/log/log_walk.h"

#include "audit/acts.h"
#include "base/scope.h"
#include "pki/pki.h"

static enum code take_order(struct log_walk *w, struct err *e)
{
	const struct ca_record *is = &w->log.last.record;
	const struct ca_trust_entry t = {is->index, is->time_ms, is->raw};
	const struct ca_view *v;
	enum code rc = w->log.last.trust ? ca_replay_take(w->trust, &t, e)
					 : ca_replay_act(w->trust, &t, e);

	if (rc == E_OK)
		rc = ca_replay_view(w->trust, &v, e);
	return rc == E_OK ? acts_add(w->acts, v, &t, ACTS_UNCOUNTED, e) : rc;
}

static enum code take_coverage(struct log_walk *w, struct err *e)
{
	const struct ca_view *v;
	enum code rc = ca_replay_view(w->trust, &v, e);

	return rc == E_OK
		   ? coverage_take(w->coverage, v, &w->log.last.record, e)
		   : rc;
}

static enum code take_row(
    struct log_walk *w, uint64_t index, struct span row, struct err *e)
{
	enum ca_outcome outcome;
	enum code rc = tlog_read(&w->log, index, row, e);

	if (rc != E_OK || w->log.last.pruned > 0) {
		w->pruned += w->log.last.pruned;
		coverage_skip(w->coverage);
		return rc;
	}
	outcome = w->log.last.record.outcome;
	if ((size_t)outcome >= CA_OUTCOMES)
		return err_set(e, E_CORRUPT, "record %llu: outcome %d",
		    (unsigned long long)index, (int)outcome);
	w->count[outcome]++;
	w->certificates += w->log.last.serial.len > 0;
	rc = w->visit(w->arg, e);
	if (rc == E_OK && (w->log.last.trust || w->log.last.act))
		rc = take_order(w, e);
	return rc == E_OK && outcome == CA_OK ? take_coverage(w, e) : rc;
}

/* All of it is what the head says, and a majority of those whom it names signed
 * that. */
static enum code check_head(struct log_walk *w, struct err *e)
{
	const struct ca_view *v;
	enum code rc = ca_replay_view(w->trust, &v, e);

	if (rc != E_OK)
		return rc;
	rc = ca_state_check(buf_span(&w->state), &w->log, &w->head.head,
	    v->genesis_ms, pki_ca_crypto(), e);
	if (rc == E_OK)
		rc = pki_head_check(v, &w->head, e);
	w->signers = pki_head_signers(v, &w->head, &w->voters);
	return rc == E_OK ? coverage_conclude(&w->offline, w->coverage, v,
				w->head.head.time_ms, e)
			  : rc;
}

static enum code read_file(struct log_walk *w, struct err *e)
{
	CLEANUP(buf_free) struct buf part = {0};
	uint64_t number = 1;
	enum code rc = E_OK;

	while (rc == E_OK && number != 0) {
		rc = snapshot_file_part(&w->file, &number, &part, e);
		if (rc != E_OK)
			break;
		if (number == 0)
			rc = snapshot_file_head(&w->file, &part, &w->head, e);
		else if (number != SNAPSHOT_STATE)
			rc = take_row(w, number, buf_span(&part), e);
		else if (!buf_add_span(&w->state, buf_span(&part)))
			rc = err_nomem(e);
	}
	if (rc == E_OK)
		rc = check_head(w, e);
	return rc == E_OK ? rc : err_wrap(e, rc, "%s", w->file.path);
}

enum code log_walk_run(struct log_walk *w, const char *path, struct err *e)
{
	enum code rc;

	w->acts = json_array();
	w->coverage = coverage_new();
	if (w->acts == NULL || w->coverage == NULL)
		return err_nomem(e);
	if ((rc = ca_replay_open(&w->trust, pki_ca_crypto(), e)) == E_OK &&
	    (rc = snapshot_file_open(&w->file, path, e)) == E_OK)
		rc = read_file(w, e);
	return rc;
}

void log_walk_end(struct log_walk *w)
{
	ca_replay_close(w->trust);
	snapshot_file_close(&w->file);
	json_decref(w->acts);
	coverage_result_free(&w->offline);
	coverage_free(w->coverage);
	buf_free(&w->state);
}
