/* submit.c -- Signs a command's changes, and sends them or, where the policy
 * needs several signatures, puts them into an approval request. */
#include <string.h>

#include "base/clock.h"
#include "ca/apply/upgrade.h"
#include "cli/change/change.h"
#include "cli/change/deliver.h"
#include "cli/change/draft.h"
#include "cli/change/order.h"
#include "cli/change/order_optional.h"
#include "cli/session/session.h"
#include "cli/term/output.h"
#include "wire/schema.h"
#include "cli/answers/receipts.h"
#include "cli/term/wait.h"

/* So long a command whose outcome is unknown may still be applied: after that
 * an operator who looks knows for certain. */
#define ENVELOPE_LIFE_MS (5 * 60 * 1000ULL)

/* So one node says; a majority has to. */
static enum code applied(struct session *s, const json_t *answer,
    struct span sent, const char *look, uint64_t *index, struct err *e)
{
	/* To prove it may ask other nodes. */
	const char *server = client_answered(s->client);
	struct applied_answer said = applied_answer_of(answer);

	*index = said.index;
	s->change->outcome.revoked = said.revoked;
	s->change->outcome.revoked_before = said.revoked_before;
	s->change->outcome.issuers = said.issuers;
	s->change->outcome.revoking = said.revoking.yes;
	s->proved = session_prove(s, *index, sent, e) == E_OK;
	if (s->proved)
		return E_OK;
	return err_wrap(e, E_TIMEOUT,
	    "outcome unknown: %s reports the command as applied, but that "
	    "could not be verified; check on another node "
	    "(--server) with `%s`%s",
	    server, look,
	    strcmp(look, "quorate audit") != 0 ? " and `quorate audit`" : "");
}

enum code session_send(struct session *s, struct span signed_msg,
    const char *look, uint64_t *index, struct err *e)
{
	struct client_request r = {.method = "POST",
	    .path = "/v1/admin",
	    .type = "application/octet-stream",
	    .body = signed_msg,
	    .once = true};
	json_auto_t *answer = NULL;
	uint64_t at;
	enum code rc;

	wait_change_is_sent();
	rc = client_json(s->client, CLIENT_ANY, &r, &answer, e);
	if (rc == E_OK)
		rc = applied(
		    s, answer, r.body, look, index != NULL ? index : &at, e);
	else if (rc == E_TIMEOUT)
		err_wrap(e, rc,
		    "outcome unknown: the command may still be applied until "
		    "it expires (after 5 minutes; an approval request after "
		    "23h); check with `%s`",
		    look);
	else
		session_why(s, rc, e);
	return rc;
}

static bool keeps_copy(const struct session *s)
{
	return s->change->copy_to != NULL && !s->change->only_requests;
}

static enum code send_signed(struct session *s, struct span signed_msg,
    const char *look, uint64_t *index, struct err *e)
{
	enum code rc = keeps_copy(s)
			   ? order_save(s->change->copy_to, signed_msg, e)
			   : E_OK;

	if (rc != E_OK)
		return err_wrap(e, rc, "nothing was sent");
	return s->change->reach.delivers
		   ? deliver_send(s, signed_msg, look, index, e)
		   : session_send(s, signed_msg, look, index, e);
}

/* *v becomes NULL where a revocation goes on without it: that does not wait
 * until it is known which node lies, and they say if more signatures are
 * wanted. */
static enum code decided_on(struct session *s, const struct ca_admin *commands,
    size_t n, const struct ca_view **v, struct err *e)
{
	enum code rc;

	if (s->local != NULL &&
	    (!s->change->reach.delivers || !deliver_takes(commands, n)))
		return err_set(e, E_UNAVAILABLE,
		    "there is no quorum, and this command is not signed on the "
		    "basis of one node's local state");
	/* An earlier reader may have passed over a failed check. */
	rc = s->verified ? session_seen(s, v, e) : session_trust(s, v, e);
	if (rc == E_OK || ca_changes_trust(commands[0].kind))
		return rc;
	s->doubt = e != NULL ? *e : (struct err){0};
	*v = NULL;
	return E_OK;
}

/* An older node would only say that it does not know a field. */
enum code session_check_level(const struct ca_view *v,
    const struct ca_admin *commands, size_t n, struct span signed_msg,
    struct err *e)
{
	const struct ca_envelope env = {
	    .commands = (struct ca_admin *)commands, .commands_n = n};

	return ca_is_finalize(&env)
		   ? E_OK
		   : ca_level_check(v->level, wire_envelope_level(signed_msg),
			 "this command", e);
}

/* What the commands were decided on is signed with them: if trust has changed
 * since, the log refuses them. */
static enum code send_own(struct session *s, const struct ca_view *v,
    const struct ca_admin *commands, size_t n, const char *look,
    uint64_t *index, struct err *e)
{
	CLEANUP(buf_free) struct buf envelope = {0};
	enum code rc =
	    pki_envelope_sign(&envelope, s->key, buf_span(&s->trust_domain),
		v != NULL && ca_changes_trust(commands[0].kind)
		    ? span_of(v->chain, SHA256_LEN)
		    : SPAN_EMPTY,
		clock_unix_ms() +
		    (keeps_copy(s) ? ORDER_LIFE_MS : ENVELOPE_LIFE_MS),
		commands, n, e);

	if (rc == E_OK && v != NULL)
		rc =
		    session_check_level(v, commands, n, buf_span(&envelope), e);
	if (rc == E_OK && v != NULL)
		rc = s->change->steps->review(s, commands, n, false, e);
	if (rc == E_OK)
		rc = send_signed(s, buf_span(&envelope), look, index, e);
	return rc;
}

/* One node could hide the change that this command is meant to undo. */
static enum code confirm_unchanged(struct session *s,
    const struct ca_admin *commands, size_t n, uint64_t *index, struct err *e)
{
	const struct ca_view *v;
	json_t *head;
	enum code rc = session_confirm(s, &head, e);

	if (rc != E_OK || (rc = session_seen(s, &v, e)) != E_OK)
		return rc;
	if (index != NULL)
		*index = v->trust_index;
	order_optional_sign(s, commands, n);
	return E_OK;
}

static enum code stage(struct session *s, const struct ca_admin *commands,
    size_t n, uint64_t *index, struct err *e)
{
	enum code rc = draft_add(s, commands, n, e);

	if (rc == E_EXHAUSTED && s->change->draft != NULL) {
		(void)fputs("One approval request cannot hold all of this "
			    "command. The rest will need another.\n",
		    s->err);
		s->change->repeats = true;
		return draft_write(s, e);
	}
	return rc == E_OK && s->change->draft == NULL
		   ? confirm_unchanged(s, commands, n, index, e)
		   : rc;
}

/* What follows a drafted command depends on it, so it waits too. */
static bool needs_approval(struct session *s, const struct ca_view *v,
    const struct ca_admin *c, size_t n)
{
	return s->change->draft != NULL ||
	       (v != NULL && !s->by_root &&
		   ca_signatures_for(&v->policy, c, n) > 1);
}

bool session_needs_approval(struct session *s, enum ca_admin_kind kind)
{
	const struct ca_admin c = {.kind = kind};
	const struct ca_view *v;

	return session_seen(s, &v, NULL) == E_OK && needs_approval(s, v, &c, 1);
}

enum code session_stage(struct session *s, const struct ca_admin *commands,
    size_t n, const char *look, uint64_t *index, struct err *e)
{
	const struct ca_view *v = NULL;
	enum code rc = decided_on(s, commands, n, &v, e);

	s->change->ordered = false;
	if (rc == E_OK)
		rc = needs_approval(s, v, commands, n)
			 ? stage(s, commands, n, index, e)
			 : send_own(s, v, commands, n, look, index, e);
	/* The failure has the same cause, and gives it. */
	if (rc != E_OK && e != NULL && strcmp(s->doubt.text, e->text) == 0)
		s->doubt = (struct err){0};
	return rc;
}

/* The root key is closed when the request is applied, so it signs the nodes'
 * future issuers now. */
enum code session_settle(struct session *s, struct err *e)
{
	if (s->change->draft != NULL && s->root_key != NULL)
		s->change->steps->with_root_key(s);
	return draft_write(s, e);
}

enum code session_submit(struct session *s, const struct ca_admin *commands,
    size_t n, const char *look, uint64_t *index, struct err *e)
{
	enum code rc = session_stage(s, commands, n, look, index, e);

	return rc == E_OK ? session_settle(s, e) : rc;
}
