#include "cli/change/restoring.h"

#include <string.h>

#include "base/clock.h"
#include "ca/apply/restore.h"
#include "ca/model/restorable.h"
#include "cli/change/address.h"
#include "cli/change/change.h"
#include "cli/change/survivor_note.h"
#include "cli/session/audit.h"
#include "cli/session/local.h"
#include "cli/session/newest_head.h"
#include "cli/session/others.h"
#include "cli/term/wait.h"
#include "json/json.h"

#define LOOK "quorate member list"
#define OTHERWISE "docs/runbooks/lost-volume.md#if-it-cannot-be-restored"
#define COMMIT_MS 15000
#define ASK_AGAIN_MS 1000
#define CLOCK_AHEAD_MS 20000

/* ---- Checks ---- */

enum code restoring_find(struct session *s, const struct ca_node *lost,
    const struct member_status **row, struct err *e)
{
	const struct node_status *status;
	enum restorable can;
	enum code rc = session_status(s, &status, e);

	if (rc == E_OK && node_status_member(status, lost->id)->restorable ==
			      RESTORABLE_NO_COPY)
		rc = others_merge(s, &status, e);
	if (rc != E_OK)
		return rc;
	*row = node_status_member(status, lost->id);
	can = (*row)->restorable;
	if (can == RESTORABLE_YES)
		return E_OK;
	return err_set(e, E_CONFLICT,
	    "node %llu (%.*s) cannot be restored, because %s. %s",
	    (unsigned long long)lost->id, SPAN_ARG(lost->cluster),
	    restorable_cause(can),
	    (*row)->reachable.yes
		? restorable_fix(can)
		: "If its volume is lost, replace it: see " OTHERWISE);
}

/* The operator may reach a node that is only cut off from the others. */
static enum code check_gone(struct session *s, const struct ca_node *lost,
    const struct member_status *row, struct err *e)
{
	bool heard = row->reachable.yes;
	struct ca_address at;

	ca_address_of(&at, lost);
	if (!heard && address_probe(s, lost, &at, &(struct err){0}) != E_OK)
		return E_OK;
	return err_set(e, E_CONFLICT,
	    heard
		? "node %llu (%.*s) was running in the last three seconds, so "
		  "it needs no restore: see quorate status"
		: "node %llu (%.*s) still answers with its own key, so its "
		  "volume is not lost: repair the network between the nodes",
	    (unsigned long long)lost->id, SPAN_ARG(lost->cluster));
}

static enum code check_others(
    const struct session *s, const struct ca_restore *r, struct err *e)
{
	if (s->local == NULL ||
	    (r->survivor != 0 && s->local->id == r->survivor))
		return E_OK;
	if (r->survivor != 0)
		return err_set(e, E_UNAVAILABLE,
		    "node %llu, the other voter, does not answer: start it. If "
		    "its volume is lost too, see " OTHERWISE,
		    (unsigned long long)r->survivor);
	return err_set(e, E_UNAVAILABLE,
	    "the other voters have no quorum: start them. If most of their "
	    "volumes are lost, see " OTHERWISE);
}

/* No other voter checks the times that a survivor logs, and the log's time
 * never goes back. */
static enum code check_clock(
    const struct session *s, const struct ca_restore *r, struct err *e)
{
	uint64_t there_ms = s->local != NULL ? s->local->clock_ms : 0;
	uint64_t here_ms = clock_unix_ms();

	if (r->survivor == 0 || there_ms <= here_ms + CLOCK_AHEAD_MS)
		return E_OK;
	return err_set(e, E_CONFLICT,
	    "the clock of node %llu is %llu s ahead of this machine's, and a "
	    "log that ran ahead would stop issuance: correct the one that is "
	    "wrong",
	    (unsigned long long)r->survivor,
	    (unsigned long long)((there_ms - here_ms) / 1000));
}

static bool is_rolled_back(
    const struct session *s, const struct ca_admin *c, struct err *why)
{
	return s->local != NULL && s->local->id == c->u.restore.survivor &&
	       newest_head_check(s, s->local, why) != E_OK;
}

enum code restoring_check_log(
    struct session *s, const struct ca_admin *c, struct err *e)
{
	struct err why = {0};

	if (c->force || !is_rolled_back(s, c, &why))
		return E_OK;
	return err_set_kind(e, why.code, ERR_OFFERS_FORCE,
	    "%s. Give it the newest copy, or add --force and repeat them",
	    why.text);
}

/* A survivor that has heard the lost node since its start was not rolled back
 * meanwhile.  Otherwise nothing shows that, because this directory knows only
 * what it has seen.  --force has no other use here, and tells a signer who has
 * seen less. */
void restoring_tell_log(struct session *s, const struct ca_admin *c)
{
	struct err why = {0};
	char time[32];

	if (c->u.restore.survivor == 0)
		return;
	if (s->local != NULL && s->local->id == c->u.restore.survivor &&
	    !node_status_member(s->local, c->u.restore.lost)->heard.yes)
		(void)fprintf(s->err,
		    "The log goes on from that of node %llu, which ends at %s. "
		    "Repeat any revocation that was logged later.\n",
		    (unsigned long long)c->u.restore.survivor,
		    time_said(time, s->local->head_time_ms / 1000));
	if (!c->force)
		return;
	if (!is_rolled_back(s, c, &why))
		(void)err_set(&why, E_CONFLICT,
		    "this goes on even if the volume of node %llu is an "
		    "earlier "
		    "copy, and the revocations since then would be lost",
		    (unsigned long long)c->u.restore.survivor);
	(void)fprintf(s->err, "Warning: %s.\n", why.text);
}

enum code restoring_check(struct session *s, const struct ca_view *v,
    const struct ca_admin *c, struct err *e)
{
	const struct ca_restore *r = &c->u.restore;
	const struct ca_node *lost = ca_view_node(v, r->lost);
	const struct member_status *row;
	enum code rc;

	if (lost == NULL || lost->removed)
		return ca_restore_check_lost(v, r, e);
	if ((rc = restoring_find(s, lost, &row, e)) != E_OK ||
	    (rc = check_gone(s, lost, row, e)) != E_OK ||
	    (rc = check_others(s, r, e)) != E_OK ||
	    (rc = restoring_check_log(s, c, e)) != E_OK ||
	    (rc = check_clock(s, r, e)) != E_OK)
		return rc;
	return ca_restore_check_lost(v, r, e);
}

/* ---- One survivor ---- */

static enum code note_survivor(struct session *s, const struct ca_restore *r,
    uint64_t expires_ms, struct err *e)
{
	const struct survivor_note next = {
	    r->settled_index, r->survivor, expires_ms};
	uint64_t other = 0;
	const struct node_status *status;
	enum code rc = session_status(s, &status, e);

	if (rc == E_OK)
		rc = survivor_note_other(
		    s, &next, status->head_time_ms, &other, e);
	if (rc != E_OK)
		return rc;
	if (other != 0)
		return err_set(e, E_DENIED,
		    "you have signed for node %llu to go on alone. If node "
		    "%llu did so too, there would be two logs, so nothing was "
		    "signed. If node %llu is gone for good, see " OTHERWISE,
		    (unsigned long long)other, (unsigned long long)r->survivor,
		    (unsigned long long)other);
	rc = survivor_note_keep(s, &next, e);
	return rc == E_OK ? E_OK
			  : err_wrap(e, rc,
				"nothing was signed, because the operator "
				"directory must keep which node goes on alone");
}

enum code restoring_note_signature(struct session *s,
    const struct ca_admin *commands, size_t n, uint64_t expires_ms,
    struct err *e)
{
	enum code rc = E_OK;

	for (size_t i = 0; rc == E_OK && i < n; i++)
		if (commands[i].kind == CA_ADMIN_RESTORE &&
		    commands[i].u.restore.survivor != 0)
			rc = note_survivor(
			    s, &commands[i].u.restore, expires_ms, e);
	return rc;
}

/* ---- Sending ---- */

static enum code look(struct session *s, const struct ca_envelope *env,
    struct span signed_msg, uint64_t *index, struct err *e)
{
	struct local_choice c = {0};
	const struct ca_view *v;
	enum code rc = local_choose_now(s, &c, e);

	if (rc == E_OK && !c.quorum)
		return err_set(e, E_UNAVAILABLE, "it has no quorum yet");
	if (rc != E_OK || (rc = session_trust(s, &v, e)) != E_OK ||
	    (rc = find_envelope(s, env, index, e)) != E_OK ||
	    (rc = session_prove(s, *index, signed_msg, e)) != E_OK)
		return rc;
	s->proved = true;
	/* With the signed head, the file `servers` follows. */
	(void)!session_trust(s, &v, NULL);
	return E_OK;
}

static enum code post(struct session *s, struct span signed_msg, struct err *e)
{
	const struct client_request r = {.method = "POST",
	    .path = "/v1/restore",
	    .type = "application/octet-stream",
	    .body = signed_msg,
	    .once = true};
	CLEANUP(client_answer_free) struct client_answer answer = {0};

	return client_call(s->client, &r, &answer, e);
}

/* A survivor whose log has refused the order says so to a repeat. */
static enum code wait_logged(struct session *s, const struct ca_envelope *env,
    struct span signed_msg, uint64_t *index, struct err *e)
{
	uint64_t posted_ms = clock_mono_ms();
	struct err why = {0};

	s->local = NULL;
	s->unkept = false;
	WAIT_LOOP(w, .what = "the other voter to go on alone",
	    .limit_ms = COMMIT_MS) {
		if (look(s, env, signed_msg, index, e) == E_OK)
			return E_OK;
		if (clock_mono_ms() <= posted_ms + ASK_AGAIN_MS)
			continue;
		if (post(s, signed_msg, &why) == E_DENIED)
			return err_set(
			    e, E_DENIED, "nothing is restored: %s", why.text);
		posted_ms = clock_mono_ms();
	}
	return err_wrap(e, E_TIMEOUT,
	    "outcome unknown: if `" LOOK
	    "` does not show node %llu as removed, run "
	    "quorate member restore again. Node %llu has not confirmed the "
	    "restore",
	    (unsigned long long)ca_restore_in(env)->lost,
	    (unsigned long long)ca_restore_in(env)->survivor);
}

enum code restoring_send(struct session *s, const struct ca_envelope *env,
    struct span signed_msg, uint64_t *index, struct err *e)
{
	enum code rc;

	if (ca_restore_in(env)->survivor == 0)
		return session_send(s, signed_msg, LOOK, index, e);
	rc = post(s, signed_msg, e);
	/* A survivor that has failed meanwhile goes on when it is back. */
	return rc == E_OK || rc == E_TIMEOUT
		   ? wait_logged(s, env, signed_msg, index, e)
		   : err_wrap(e, rc, "nothing is restored");
}

/* ---- Words ---- */

void restoring_tell_effect(
    FILE *f, const struct ca_view *v, const struct ca_restore *r)
{
	const struct ca_node *survivor = ca_view_node(v, r->survivor);

	(void)fprintf(f,
	    "Node %llu would be removed, and node %llu would take its "
	    "place.%s\n",
	    (unsigned long long)r->lost, (unsigned long long)r->heir.id,
	    r->heir.has_issuer
		? " With the seal key, that node gets the issuer "
		  "keys. No certificate stops working."
		: "");
	if (survivor != NULL)
		(void)fprintf(f,
		    "Node %llu (%.*s) would do this without a quorum. Sign "
		    "only if "
		    "you know that the volume of node %llu is lost.\n",
		    (unsigned long long)survivor->id,
		    SPAN_ARG(survivor->cluster), (unsigned long long)r->lost);
}

void restoring_tell_gap(FILE *f, struct session *s, const struct ca_restore *r)
{
	char from[MINUTE_SIZE], until[MINUTE_SIZE];
	const struct member_status *row;
	const struct node_status *status;

	if (session_status(s, &status, NULL) != E_OK)
		return;
	row = node_status_member(status, r->lost);
	(void)minute_text(from, row->complete_until);
	(void)minute_text(until, row->last_expiry);
	if (until[0] != '\0')
		(void)fprintf(f,
		    "If node %llu issued offline after %s, the log lacks those "
		    "certificates. They expire by %s.\nRepeat any revocation "
		    "or "
		    "suspension that only that node has received.\n",
		    (unsigned long long)r->lost, from, until);
	if (until[0] != '\0' && status->level < CA_LEVEL_1_4)
		(void)fputs("Below feature level 10, a certificate that it has "
			    "issued and revoked offline passes again. If there "
			    "is one, rotate and revoke its issuer: see "
			    "docs/how-to/rotate-issuers.md.\n",
		    f);
}
