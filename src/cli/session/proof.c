/* proof.c -- was a command applied?  The node that was asked may say so and
 * have kept it to itself: what counts is a head that a majority signed. */
#include "base/clock.h"
#include "ca/tlog/tlog.h"
#include "cli/session/newest_head.h"
#include "cli/session/session.h"
#include "cli/term/wait.h"
#include "json/json.h"
#include "wire/wire.h"

#define SIGNED_MS 2000 /* the voters sign it within milliseconds */
#define WITNESSED_MS 16000 /* a witness that is away is waited for first */

/* By those who vote as this session saw it last, or as it is now. */
static enum code check_head(
    struct session *s, const struct ca_signed_head *head, struct err *e)
{
	const struct ca_view *v;
	enum code rc = session_seen(s, &v, e);

	if (rc != E_OK || (rc = pki_head_check(v, head, e)) != E_STALE)
		return rc;
	rc = session_trust(s, &v, e);
	return rc == E_OK ? pki_head_check(v, head, e) : rc;
}

/* Is raw that entry, with nothing behind it but members' confirmations?  An
 * entry that took effect has no field twice, and these are its only others. */
static bool begins_with(struct span raw, struct span entry)
{
	return raw.len >= entry.len &&
	       span_eq(span_of(raw.p, entry.len), entry);
}

/* Is it what was sent, and did it take effect? */
static enum code check_record(
    const struct ca_record *r, struct span sent, struct err *e)
{
	uint64_t time_ms, proposer;
	CLEANUP(buf_free) struct buf entry = {0};
	enum code rc = wire_entry_stamp(r->raw, &time_ms, &proposer, e);

	if (rc == E_OK)
		rc = wire_signed_entry(
		    &entry, CA_ADMIN, time_ms, proposer, sent, e);
	if (rc == E_OK &&
	    (r->outcome != CA_OK || !begins_with(r->raw, buf_span(&entry))))
		rc = err_set(e, E_DENIED,
		    "the log does not show this command as applied at that "
		    "index");
	return rc;
}

static enum code get(struct session *s, uint64_t index, bool witnessed,
    struct ca_proof *p, struct buf *row, struct ca_record *out, struct err *e)
{
	char path[60];
	json_auto_t *o = NULL;
	enum code rc;

	snprintf(path, sizeof(path), "/v1/proof?index=%llu%s",
	    (unsigned long long)index, witnessed ? "&witnessed=1" : "");
	if ((rc = client_get_json(s->client, path, &o, e)) != E_OK)
		return rc;
	buf_clear(row);
	if ((rc = json_proof_take(o, p, row, e)) == E_OK &&
	    (rc = ca_proof_check(p, index, out, e)) == E_OK)
		rc = check_head(s, &p->head, e);
	if (rc == E_OK)
		newest_head_note(s, &p->head.head);
	return rc;
}

enum code session_proof(struct session *s, uint64_t index, bool witnessed,
    struct ca_proof *p, struct buf *row, struct ca_record *out, struct err *e)
{
	const uint64_t limit_ms = witnessed ? WITNESSED_MS : SIGNED_MS;
	enum code rc = E_OK;

	/* Not signed yet, or whom we trust changes again this very moment. */
	WAIT_LOOP(w, .what = "a signed tree head", .brief = true,
	    .limit_ms = limit_ms) {
		uint64_t asked_ms = clock_mono_ms(), took_ms;

		rc = get(s, index, witnessed, p, row, out, e);
		if (rc != E_NOTFOUND && rc != E_STALE)
			break;
		/* The slowest answer does not count.  It can take as long as an
		 * election, and the voters sign after that. */
		took_ms = clock_mono_ms() - asked_ms;
		if (w.limit_ms < limit_ms + took_ms)
			w.limit_ms = limit_ms + took_ms;
	}
	return rc;
}

enum code session_prove(
    struct session *s, uint64_t index, struct span sent, struct err *e)
{
	struct ca_record record;
	struct ca_proof p;
	CLEANUP(buf_free) struct buf row = {0};
	enum code rc = session_proof(s, index, false, &p, &row, &record, e);

	/* A node that this command removed may never get that tree head. */
	for (size_t i = 1; rc == E_NOTFOUND && i < client_servers(s->client);
	     i++) {
		client_ask_next(s->client);
		rc = get(s, index, false, &p, &row, &record, e);
	}
	return rc == E_OK ? check_record(&record, sent, e) : rc;
}
