/* oversight.c -- Raises and clears the flags of oversight.h. */
#include "ca/apply/oversight.h"

#include <string.h>

#include "ca/internal.h"

#define HOUR_MS (3600ULL * 1000)

const char *ca_flagged_text(enum ca_flagged_kind kind)
{
	switch (kind) {
	case CA_FLAGGED_APPOINTMENT:
		return "the root key alone added or changed an operator";
	case CA_FLAGGED_LOWERING: return "a signature count was lowered";
	case CA_FLAGGED_SKIP: return "the root key alone skipped the entry";
	}
	return "an action was flagged";
}

static bool is_admin(const struct ca_operator *o)
{
	return o != NULL && !o->removed && (o->roles & CA_ROLE_ADMIN) != 0;
}

static enum code put_flagged(
    struct ca *ca, const struct ca_flagged *f, struct err *e)
{
	uint8_t key[8];

	return view_put(
	    ca, CA_T_FLAGGED, number_key(key, f->index), row_flagged, f, e);
}

/* ---- The administrators of an action ---- */

/* That key's item in f->admins, or NULL. */
static const uint8_t *find_hash(const struct ca_flagged *f, const uint8_t *hash)
{
	for (size_t at = 0; at < f->admins.len; at += CA_FLAGGED_ADMIN_LEN)
		if (memcmp(f->admins.p + at, hash, SHA256_LEN) == 0)
			return f->admins.p + at;
	return NULL;
}

static const uint8_t *find_key(const struct ca_flagged *f, struct span spki)
{
	uint8_t hash[SHA256_LEN];

	sha256_of(hash, spki);
	return find_hash(f, hash);
}

static bool has_mark(const uint8_t *item, unsigned mark)
{
	return (item[SHA256_LEN] & mark) != 0;
}

/* The view lists the oldest action first. */
static bool is_independent(const struct ca_view *v, const uint8_t *item)
{
	return item != NULL && find_hash(&v->flagged[0], item) != NULL;
}

/* Of the independent ones, whether or not they still have the role. */
struct tally {
	size_t signers, others, acknowledged;
};

static struct tally tally_of(
    const struct ca_view *v, const struct ca_flagged *f)
{
	struct tally t = {0};

	for (size_t at = 0; at < f->admins.len; at += CA_FLAGGED_ADMIN_LEN) {
		const uint8_t *item = f->admins.p + at;

		if (!is_independent(v, item))
			continue;
		if (has_mark(item, CA_FLAGGED_SIGNED))
			t.signers++;
		else
			t.others++;
		if (has_mark(item, CA_FLAGGED_ACKNOWLEDGED))
			t.acknowledged++;
	}
	return t;
}

/* Why this key's acknowledgment does not count; NULL: it does.  A signer's
 * counts only if there was nobody else, so removing the others gains nothing.
 */
static const char *objection(
    const struct ca_view *v, const struct ca_flagged *f, struct span spki)
{
	const uint8_t *item = find_key(f, spki);

	if (!is_independent(v, item))
		return "you were not an administrator before this or an "
		       "earlier unacknowledged action";
	if (has_mark(item, CA_FLAGGED_ACKNOWLEDGED))
		return "you have acknowledged it already";
	if (has_mark(item, CA_FLAGGED_SIGNED) && tally_of(v, f).others > 0)
		return "you signed it";
	return NULL;
}

bool ca_flagged_awaits(const struct ca_view *v, const struct ca_flagged *f,
    const struct ca_operator *o)
{
	return is_admin(o) && objection(v, f, o->spki) == NULL;
}

/* ---- Raising a flag ---- */

static bool has_signed(const struct ca_envelope *env, struct span spki)
{
	for (size_t i = 0; env != NULL && i < env->signatures_n; i++)
		if (span_eq(env->signatures[i].spki, spki))
			return true;
	return false;
}

/* signed_by: NULL for the root key, whose holder the log does not know. */
static enum code raise_flag(struct ca *ca, const struct ca_view *was,
    enum ca_flagged_kind kind, const struct ca_envelope *signed_by,
    struct err *e)
{
	struct buf admins = {0};
	enum code rc;

	for (size_t i = 0; i < was->operators_n; i++) {
		const struct ca_operator *o = &was->operators[i];
		uint8_t item[CA_FLAGGED_ADMIN_LEN];

		if (!is_admin(o))
			continue;
		sha256_of(item, o->spki);
		item[SHA256_LEN] =
		    has_signed(signed_by, o->spki) ? CA_FLAGGED_SIGNED : 0;
		buf_add(&admins, item, sizeof(item));
	}
	rc = buf_check(&admins, e);
	if (rc == E_OK)
		rc = put_flagged(ca,
		    &(struct ca_flagged){.index = ca->at,
			.kind = kind,
			.since_ms = ca->meta.time_ms,
			.admins = buf_span(&admins)},
		    e);
	buf_free(&admins);
	return rc;
}

/* No other count exceeds admin_signatures.  A lowering to one signature does
 * not end the watch before it is acknowledged. */
static bool root_is_watched(const struct ca_view *v)
{
	return v->level >= CA_LEVEL_1_2 &&
	       (v->policy.admin_signatures > 1 || v->flagged_n > 0);
}

bool ca_signatures_lowered(
    const struct ca_policy *was, const struct ca_policy *p)
{
	/* One command for each of the policy's counts. */
	static const struct ca_admin each[] = {{.kind = CA_ADMIN_SET_POLICY},
	    {.kind = CA_ADMIN_SET_NODE}, {.kind = CA_ADMIN_SET_CLUSTER},
	    {.kind = CA_ADMIN_REVOKE}};

	for (size_t i = 0; i < sizeof(each) / sizeof(each[0]); i++)
		if (ca_signatures_for(p, &each[i], 1) <
		    ca_signatures_for(was, &each[i], 1))
			return true;
	return false;
}

static bool loses_admin(const struct ca_view *was, const struct ca_view *v,
    const struct ca_flagged *f)
{
	for (size_t i = 0; i < was->operators_n; i++) {
		const struct ca_operator *o = &was->operators[i];

		if (is_admin(o) && !is_admin(ca_view_operator(v, o->spki)) &&
		    find_key(f, o->spki) != NULL)
			return true;
	}
	return false;
}

/* Whoever is removed gets the whole waiting time to notice it. */
static enum code restart_waits(struct ca *ca, const struct ca_view *was,
    const struct ca_view *v, struct err *e)
{
	enum code rc = E_OK;

	for (size_t i = 0; rc == E_OK && i < was->flagged_n; i++) {
		struct ca_flagged f = was->flagged[i];

		f.since_ms = ca->meta.time_ms;
		if (loses_admin(was, v, &f))
			rc = put_flagged(ca, &f, e);
	}
	return rc;
}

enum code oversight_watch(struct ca *ca, const struct ca_view *was,
    const struct ca_envelope *env, struct err *e)
{
	const struct ca_view *v;
	struct ca_view *held;
	enum code rc;

	if (was->level < CA_LEVEL_1_2)
		return E_OK;
	if (is_appointment(was, env))
		return root_is_watched(was)
			   ? raise_flag(
				 ca, was, CA_FLAGGED_APPOINTMENT, NULL, e)
			   : E_OK;
	if ((rc = view_current(ca, &v, e)) != E_OK)
		return rc;
	held = ca_view_ref(ca->view);
	rc = restart_waits(ca, was, v, e);
	if (rc == E_OK && ca_signatures_lowered(&was->policy, &v->policy))
		rc = raise_flag(ca, was, CA_FLAGGED_LOWERING, env, e);
	ca_view_unref(held);
	return rc;
}

enum code oversight_skip(struct ca *ca, struct err *e)
{
	const struct ca_view *v;
	enum code rc = view_current(ca, &v, e);

	if (rc != E_OK || !root_is_watched(v))
		return rc;
	rc = raise_flag(ca, v, CA_FLAGGED_SKIP, NULL, e);
	state_keep(ca);
	return rc;
}

/* ---- Acknowledging ---- */

static const struct ca_flagged *find_flagged(
    const struct ca_view *v, uint64_t index)
{
	for (size_t i = 0; i < v->flagged_n; i++)
		if (v->flagged[i].index == index)
			return &v->flagged[i];
	return NULL;
}

/* An administrator besides that key who is awaited, or NULL. */
static const struct ca_operator *other_awaited(
    const struct ca_view *v, const struct ca_flagged *f, struct span spki)
{
	for (size_t i = 0; i < v->operators_n; i++)
		if (!span_eq(v->operators[i].spki, spki) &&
		    ca_flagged_awaits(v, f, &v->operators[i]))
			return &v->operators[i];
	return NULL;
}

static enum code clear_flag(struct ca *ca, uint64_t index, struct err *e)
{
	uint8_t key[8];

	view_changed(ca);
	return state_del(ca, CA_T_FLAGGED, number_key(key, index), e);
}

/* The acknowledgment of an administrator who is awaited. */
static enum code count_one(struct ca *ca, const struct ca_view *v,
    const struct ca_flagged *f, struct span spki, struct err *e)
{
	const uint8_t *item = find_key(f, spki);
	struct tally t = tally_of(v, f);
	struct ca_flagged next = *f;
	struct buf admins = {0};
	enum code rc;

	if (t.acknowledged > 0 ||
	    (t.signers > 0 && !has_mark(item, CA_FLAGGED_SIGNED)))
		return clear_flag(ca, f->index, e);
	if (!buf_add_span(&admins, f->admins))
		return err_nomem(e);
	admins.p[item - f->admins.p + SHA256_LEN] |= CA_FLAGGED_ACKNOWLEDGED;
	next.admins = buf_span(&admins);
	rc = put_flagged(ca, &next, e);
	buf_free(&admins);
	return rc;
}

static enum code acknowledge(struct ca *ca, const struct ca_view *v,
    const struct ca_flagged *f, struct span spki, struct ca_result *out,
    struct err *e)
{
	const struct ca_operator *other = other_awaited(v, f, spki);
	uint64_t now_ms = ca->meta.time_ms;
	uint64_t due_ms = f->since_ms + CA_OVERSIGHT_WAIT_MS;
	const char *why = objection(v, f, spki);

	if (other == NULL && now_ms >= due_ms)
		return clear_flag(ca, f->index, e);
	if (why == NULL)
		return count_one(ca, v, f, spki, e);
	if (other != NULL)
		return refuse(out, CA_NOT_ALLOWED,
		    "%s; another administrator, such as %.*s, must acknowledge "
		    "it",
		    why, SPAN_ARG(other->name));
	return refuse(out, CA_NOT_ALLOWED,
	    "%s; no other administrator is left to acknowledge it, so any "
	    "administrator can in %llu h",
	    why, (unsigned long long)((due_ms - now_ms - 1) / HOUR_MS + 1));
}

enum code oversight_acknowledge(struct ca *ca, const struct ca_envelope *env,
    struct ca_result *out, struct err *e)
{
	uint64_t index = env->commands[0].u.acknowledge;
	const struct ca_flagged *f;
	const struct ca_view *v;
	enum code rc;

	if (env->commands_n != 1 || env->signatures_n != 1)
		return refuse(out, CA_BAD_FORMAT,
		    "an acknowledgment is one command with one signature");
	if ((rc = view_current(ca, &v, e)) != E_OK)
		return rc;
	if ((f = find_flagged(v, index)) == NULL)
		return refuse(out, CA_NOT_FOUND,
		    "log index %llu is not waiting for an acknowledgment; see "
		    "`quorate status`",
		    (unsigned long long)index);
	return acknowledge(ca, v, f, env->signatures[0].spki, out, e);
}
