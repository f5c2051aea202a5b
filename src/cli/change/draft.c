#include "cli/change/draft.h"

#include <stdlib.h>

#include "base/clock.h"
#include "cli/change/change.h"
#include "cli/change/order.h"
#include "cli/session/servers_expected.h"
#include "wire/wire.h"

/* The commands of one envelope, and the memory that they point to. */
struct part {
	struct ca_admin commands[CA_LONG_BATCH_MAX];
	size_t n;
	struct wire_memory *memory[CA_LONG_BATCH_MAX];
	size_t memory_n;
};

/* The log takes commands that change trust and others in separate entries. */
struct draft {
	struct part trust, acts;
	struct ca_replay *after;
};

static void part_free(struct part *p)
{
	for (size_t i = 0; i < p->memory_n; i++)
		wire_free(p->memory[i]);
}

void draft_free(struct draft *d)
{
	if (d == NULL)
		return;
	part_free(&d->trust);
	part_free(&d->acts);
	ca_replay_close(d->after);
	free(d);
}

static void end_draft(struct session *s)
{
	draft_free(s->change->draft);
	s->change->draft = NULL;
	s->supposed = NULL;
}

static size_t batch_max(const struct ca_view *v)
{
	return v->level >= CA_LEVEL_1_2 ? CA_LONG_BATCH_MAX : CA_BATCH_MAX;
}

size_t draft_room(const struct session *s, const struct ca_view *v)
{
	return batch_max(v) -
	       (s->change->draft != NULL ? s->change->draft->trust.n : 0);
}

/* ---- Adding ---- */

/* Copies the commands behind those of p, by encoding and decoding them.  They
 * point into *memory, and count once p->n includes them. */
static enum code copy(struct part *p, const struct ca_view *v,
    const struct ca_admin *commands, size_t n, struct wire_memory **memory,
    struct err *e)
{
	static const uint8_t nonce[CA_NONCE_LEN];
	CLEANUP(buf_free) struct buf payload = {0}, msg = {0};
	struct ca_envelope env = {0};
	enum code rc = wire_admin_payload(
	    &payload, v->trust_domain, SPAN_EMPTY, nonce, 0, commands, n, e);

	if (rc == E_OK)
		rc = wire_signed_encode(&msg, buf_span(&payload), NULL, 0, e);
	if (rc == E_OK)
		rc = session_check_level(v, commands, n, buf_span(&msg), e);
	if (rc == E_OK)
		rc = wire_envelope_decode(buf_span(&msg), &env, memory, e);
	for (size_t i = 0; rc == E_OK && i < n; i++)
		p->commands[p->n + i] = env.commands[i];
	return rc;
}

/* A finalization depends on the members' confirmations, which are not here. */
static enum code suppose(struct session *s, const struct ca_admin *commands,
    size_t n, bool *changes, struct err *e)
{
	struct draft *d = s->change->draft;
	enum code rc = E_OK;

	*changes = !ca_changes_trust(commands[0].kind) ||
		   commands[0].kind == CA_ADMIN_SET_LEVEL;
	if (*changes)
		return E_OK;
	if (d->after == NULL &&
	    (rc = ca_replay_copy(&d->after, s->trust, e)) == E_OK)
		ca_replay_advance(d->after, clock_unix_ms());
	for (size_t i = 0; rc == E_OK && i < n; i++) {
		bool one = false;

		rc = ca_replay_effect(d->after, &commands[i], &one, e);
		*changes |= one;
	}
	return rc;
}

enum code draft_add(
    struct session *s, const struct ca_admin *commands, size_t n, struct err *e)
{
	struct wire_memory *memory = NULL;
	const struct ca_view *v;
	bool changes = false;
	struct part *p;
	enum code rc = ca_replay_view(s->trust, &v, e);

	if (rc != E_OK)
		return rc;
	if (s->change->draft == NULL &&
	    (s->change->draft = calloc(1, sizeof(*s->change->draft))) == NULL)
		return err_nomem(e);
	p = ca_changes_trust(commands[0].kind) ? &s->change->draft->trust
					       : &s->change->draft->acts;
	if (p->n + n > batch_max(v))
		rc = err_set(e, E_EXHAUSTED,
		    "an approval request holds at most %zu commands",
		    batch_max(v));
	else if ((rc = copy(p, v, commands, n, &memory, e)) == E_OK)
		rc = suppose(s, &p->commands[p->n], n, &changes, e);
	if (rc == E_OK && changes) {
		p->n += n;
		p->memory[p->memory_n++] = memory;
	} else {
		wire_free(memory);
	}
	s->supposed = s->change->draft->after != NULL ? s->change->draft->after
						      : s->trust;
	if (s->change->draft->trust.n + s->change->draft->acts.n == 0)
		end_draft(s);
	return rc;
}

/* ---- Writing ---- */

static enum code sign_part(struct session *s, const struct ca_view *v,
    const struct part *p, struct buf *out, uint32_t *wanted, struct err *e)
{
	uint32_t needs = ca_signatures_for(&v->policy, p->commands, p->n);
	uint64_t expires_ms;
	enum code rc = order_expiry(s, p->commands, p->n, &expires_ms, e);

	if (rc != E_OK || p->n == 0)
		return rc;
	if (needs > *wanted)
		*wanted = needs;
	return pki_envelope_sign(out, s->key, v->trust_domain,
	    p == &s->change->draft->trust ? span_of(v->chain, SHA256_LEN)
					  : SPAN_EMPTY,
	    expires_ms, p->commands, p->n, e);
}

enum code draft_write(struct session *s, struct err *e)
{
	CLEANUP(buf_free) struct buf trust = {0}, acts = {0};
	const struct ca_view *v;
	uint32_t wanted = 0;
	enum code rc;

	if (s->change->draft == NULL)
		return E_OK;
	s->supposed = NULL; /* the checks begin at the present state */
	rc = s->change->steps->review(s, s->change->draft->trust.commands,
	    s->change->draft->trust.n, true, e);
	if (rc == E_OK)
		rc = ca_replay_view(s->trust, &v, e);
	if (rc == E_OK)
		rc = sign_part(
		    s, v, &s->change->draft->trust, &trust, &wanted, e);
	if (rc == E_OK)
		rc =
		    sign_part(s, v, &s->change->draft->acts, &acts, &wanted, e);
	if (rc == E_OK && trust.len == 0)
		rc = order_put(s, buf_span(&acts), SPAN_EMPTY, wanted, e);
	else if (rc == E_OK)
		rc = order_put(s, buf_span(&trust), buf_span(&acts), wanted, e);
	if (s->change->ordered)
		servers_expected_add(s, s->change->draft->trust.commands,
		    s->change->draft->trust.n);
	end_draft(s);
	return rc;
}
