#include "cli/approval/request.h"

#include "base/clock.h"
#include "ca/apply/address.h"
#include "ca/apply/offline.h"
#include "ca/apply/rebase.h"
#include "ca/apply/restore.h"
#include "ca/apply/suspend.h"
#include "cli/approval/blocked_since.h"
#include "cli/change/address.h"
#include "cli/change/deliver.h"
#include "cli/session/local.h"
#include "cli/change/signers.h"
#include "cli/cleanup.h"
#include "wire/describe.h"

void request_free(struct request *r)
{
	json_decref(r->acts);
	json_decref(r->fields);
	recovery_free(&r->recovery);
	order_file_free(&r->file);
}

const struct ca_envelope *request_envelope(const struct request *r)
{
	return &r->file.parts[0].env;
}

bool request_is_recovery(const struct request *r)
{
	return r->file.recovery.len > 0;
}

uint32_t request_wanted(const struct request *r)
{
	uint32_t most = 0;

	for (size_t i = 0; i < r->file.parts_n; i++) {
		const struct ca_envelope *env = &r->file.parts[i].env;
		uint32_t one = ca_signatures_for(
		    &r->v->policy, env->commands, env->commands_n);

		most = one > most ? one : most;
	}
	return most;
}

/* ---- Whose signatures count ---- */

enum code request_check_signer(
    const struct request *r, struct span spki, struct err *e)
{
	return signers_check(r->v, request_envelope(r), spki, e);
}

size_t request_signatures(const struct request *r)
{
	return signers_count(r->v, request_envelope(r));
}

/* Anyone who has a role may write a request, and then signs it first.  They are
 * told at that time if their signature does not count. */
static bool only_asks(
    const struct request *r, const struct ca_envelope *env, size_t i)
{
	const struct ca_operator *o =
	    ca_view_operator(r->v, env->signatures[i].spki);

	return i == 0 && o != NULL && !o->removed;
}

/* Of every part before any is sent, so that none is applied alone. */
static enum code check_signed(const struct request *r,
    const struct ca_envelope *env, FILE *warnings, struct err *e)
{
	for (size_t i = 0; i < env->signatures_n; i++) {
		const struct ca_signature *one = &env->signatures[i];
		struct err why;

		if (request_check_signer(r, one->spki, &why) != E_OK) {
			(void)err_wrap(&why, E_DENIED,
			    "warning: signature %zu does not count", i + 1);
			if (env == request_envelope(r) && !only_asks(r, env, i))
				output_error(warnings, why.text);
		} else if (!pki_verify(
			       one->spki, env->signed_bytes, one->sig)) {
			return err_set(e, E_DENIED,
			    "signature %zu does not verify, so the file was "
			    "changed: ask for another copy",
			    i + 1);
		}
	}
	return E_OK;
}

static enum code strip_part(
    const struct request *r, struct order_part *p, struct err *e)
{
	struct ca_signature *all = p->env.signatures;
	CLEANUP(buf_free) struct buf msg = {0};
	size_t n = 0;
	enum code rc;

	for (size_t i = 0; i < p->env.signatures_n; i++)
		if (request_check_signer(r, all[i].spki, NULL) == E_OK)
			all[n++] = all[i];
	p->env.signatures_n = n;
	if ((rc = pki_envelope_encode(&msg, &p->env, e)) == E_OK)
		rc = order_part_set(p, &msg, e);
	return rc;
}

/* ---- Does it still hold? ---- */

/* The log forgets the nonces of expired envelopes, but keeps the entries. */
static enum code check_expired(
    struct request *r, struct session *s, struct err *e)
{
	uint64_t index;
	enum code rc = find_envelope(
	    s, &r->file.parts[r->file.parts_n - 1].env, &index, e);

	r->logged = r->expired = rc == E_OK;
	if (rc == E_NOTFOUND)
		return order_file_check_time(&r->file, e);
	return rc == E_OK ? rc
			  : err_wrap(e, E_CONFLICT,
				"the approval request has expired, and only a "
				"quorum can tell whether it was applied");
}

static enum code check(struct request *r, struct session *s, struct err *e)
{
	const struct ca_envelope *env = request_envelope(r);
	const struct ca *log = ca_replay_state(s->trust);
	char why[sizeof(e->text)];
	enum code rc;

	if (!span_eq(env->trust_domain, r->v->trust_domain))
		return err_set(e, E_INVAL,
		    "the approval request is for another trust domain");
	if (order_file_check_time(&r->file, NULL) != E_OK)
		return check_expired(r, s, e);
	if (env->chain.len == 0 ||
	    span_eq(env->chain, ca_position_for(r->v, env)))
		return E_OK;
	rc = ca_envelope_find(log, env, e);
	r->logged = rc == E_OK;
	if (rc != E_NOTFOUND)
		return rc;
	rc = ca_rebase_check(log, r->v, env, e);
	r->behind = rc == E_OK;
	if (rc != E_CONFLICT)
		return rc;
	(void)snprintf(why, sizeof(why), "%s", e->text);
	return err_set(e, rc, "%s; run the original command again", why);
}

struct checks request_checks(const struct request *r, unsigned wait_s)
{
	const struct ca_envelope *env = request_envelope(r);

	return (struct checks){.commands = env->commands,
	    .n = env->commands_n,
	    .decided_on = env->chain,
	    .rotates = span_eq_str(order_file_repeats(&r->file), "root rotate"),
	    .wait_s = wait_s};
}

enum code request_check(
    struct request *r, struct session *s, struct checks *k, struct err *e)
{
	enum code rc = checks_run(s, k, e);
	const struct ca_view *v;
	enum code loaded = ca_replay_view(s->trust, &v, rc == E_OK ? e : NULL);

	if (loaded == E_OK)
		r->v = v;
	return rc != E_OK ? rc : loaded;
}

bool request_is_in_effect(const struct request *r, const struct session *s)
{
	const struct checks k = request_checks(r, 0);
	CLEANUP(ca_replay_closep) struct ca_replay *copy = NULL;
	bool changes = false;
	struct err why;
	enum code rc;

	if (r->logged || r->file.parts_n > 1 || request_is_recovery(r))
		return false;
	rc = checks_copy_trust(&copy, s, &k, &why);
	for (size_t i = 0; rc == E_OK && !changes && i < k.n; i++)
		rc = ca_replay_effect(copy, &k.commands[i], &changes, &why);
	return rc == E_OK && !changes;
}

static enum code ask_nodes(struct request *r, struct session *s, struct err *e)
{
	const struct ca_envelope *env = request_envelope(r);
	const struct ca_address *to = ca_address_in(env);
	enum code rc = E_OK;

	/* Only these can be signed and submitted without a
	 * quorum. */
	if (to != NULL)
		rc = address_connect(s,
		    to->api_addresses_n > 0 ? to->api_addresses[0] : SPAN_EMPTY,
		    to->api_port, e);
	if (ca_suspension_in(env->commands, env->commands_n) != NULL)
		rc = deliver_begin_suspension(s, &env->commands->u.suspend, e);
	else if (rc == E_OK && deliver_takes(env->commands, env->commands_n))
		rc = deliver_begin(s, e);
	if (env->commands[0].kind == CA_ADMIN_SHUN ||
	    ca_restore_in(env) != NULL)
		rc = local_enter_if_needed(s, e);
	if (rc == E_OK && s->local != NULL)
		(to != NULL || s->args->command == cli_sign ? local_warn
							    : local_check)(s);
	if (rc == E_OK)
		rc = session_trust(s, &r->v, e);
	if (rc == E_OK)
		rc = check(r, s, e);
	return rc == E_OK && !r->logged ? blocked_since_check(s, r->v, env, e)
					: rc;
}

/* ---- What it says ---- */

struct listing {
	json_t *fields;
	size_t before; /* commands in earlier parts */
};

static bool add_field(
    void *arg, size_t command, const char *path, const char *value)
{
	const struct listing *l = arg;

	return json_array_append_new(
		   l->fields, json_pack("{s:I, s:s, s:s}", "command",
				  (json_int_t)(l->before + command) + 1,
				  "field", path, "value", value)) == 0;
}

/* As `quorate audit` will tell it, and field by field. */
static enum code describe_part(struct request *r, const struct order_part *p,
    struct listing *l, struct err *e)
{
	CLEANUP(buf_free) struct buf raw = {0};
	struct ca_trust_entry t = {.time_ms = clock_unix_ms()};
	enum code rc = wire_signed_entry(
	    &raw, CA_ADMIN, t.time_ms, 1, buf_span(&p->msg), e);

	t.raw = buf_span(&raw);
	if (rc == E_OK)
		rc = acts_add(r->acts, r->v, &t, ACTS_UNCOUNTED, e);
	if (rc == E_OK)
		rc = wire_describe(&p->env, add_field, l, e);
	l->before += p->env.commands_n;
	return rc;
}

static enum code describe(struct request *r, struct err *e)
{
	struct listing l = {.fields = json_array()};
	enum code rc = E_OK;

	json_decref(r->fields);
	json_decref(r->acts);
	r->fields = l.fields;
	r->acts = json_array();
	for (size_t i = 0; rc == E_OK && i < r->file.parts_n; i++)
		rc = describe_part(r, &r->file.parts[i], &l, e);
	return rc;
}

static void name_requester(struct request *r)
{
	const json_t *by = json_object_get(json_array_get(r->acts, 0), "by");
	const char *first = json_string_value(json_array_get(by, 0));
	const struct ca_envelope *env = request_envelope(r);

	/* check_signed() passes over a signature that does not count. */
	if (first == NULL || env->signatures_n == 0 ||
	    !pki_verify(env->signatures[0].spki, env->signed_bytes,
		env->signatures[0].sig))
		first = "an unknown signer";
	(void)snprintf(r->requester, sizeof(r->requester), "%s", first);
}

enum code request_strip(struct request *r, struct err *e)
{
	enum code rc = E_OK;

	for (size_t i = 0; rc == E_OK && i < r->file.parts_n; i++)
		rc = strip_part(r, &r->file.parts[i], e);
	return rc == E_OK ? describe(r, e) : rc;
}

/* The file has all that a recovery is decided on, and no node is asked. */
enum code request_read(
    struct request *r, struct session *s, const char *path, struct err *e)
{
	enum code rc = order_file_read(&r->file, path, e);

	if (rc == E_OK && request_is_recovery(r)) {
		if ((rc = order_file_check_time(&r->file, e)) == E_OK)
			rc = recovery_read_request(&r->recovery, s,
			    buf_span(&r->file.recovery), request_envelope(r),
			    e);
		r->v = r->recovery.view;
	} else if (rc == E_OK) {
		rc = ask_nodes(r, s, e);
	}
	for (size_t i = 0; rc == E_OK && !r->logged && i < r->file.parts_n; i++)
		rc = check_signed(r, &r->file.parts[i].env, s->err, e);
	if (rc == E_OK && (rc = describe(r, e)) == E_OK)
		name_requester(r);
	return rc == E_OK ? rc : err_wrap(e, rc, "%s", path);
}
