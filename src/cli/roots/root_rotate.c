/* quorate root rotate: the next root, step by step.  Where it is follows from
 * the log, so it can be left, and taken up again (docs/how-to/rotate-root.md).
 */
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "cli/change/change.h"
#include "cli/keys/ca_key.h"
#include "cli/roots/root_rotate.h"
#include "cli/certs/cutoff.h"
#include "cli/cleanup.h"
#include "cli/domain/contexts.h"
#include "cli/keys/key_uri.h"
#include "cli/roots/root_next.h"
#include "cli/roots/rotation.h"
#include "cli/issuers/shared_cert.h"
#include "cli/roots/rotation_preview.h"
#include "cli/term/output.h"
#include "cli/session/root_key.h"
#include "cli/issuers/shared_issuer.h"
#include "cli/issuers/successors.h"
#include "cli/session/trusted.h"
#include "datadir/datadir.h"
#include "datadir/operator.h"
#include "json/json.h"
#include "pki/chain.h"
#include "pki/short_root.h"
#include "pki/issuer_name.h"

#define LOOK "quorate status"
/* In the operator's folder: the step that was begun there, until the operator
 * was told that it is done. */
#define BEGUN "root-step"

struct rotation {
	char begun[8]; /* the step in the file BEGUN */
	int step;      /* of --step; 0: whichever comes next */
	struct cli_args *a;
	struct session *s;
	struct root_next next;
	struct rotation_gate gate;
	char options[ROTATION_OPTIONS_MAX]; /* for the commands that it prints */
	json_t *json; /* of `submit`, which prints it; otherwise NULL */
};

/* ---- The operator's folder ---- */

/* The session's first n commands, which are of that step. */
static enum code submit(
    struct rotation *r, const char *step, size_t n, struct err *e)
{
	enum code rc = datadir_put(r->s->dir, BEGUN, span_str(step), 0644, e);

	if (rc == E_OK)
		rc = r->step != 0 ? rotation_note_put(r->s, r->options, e)
				  : rotation_note_drop(r->s, e);
	return rc == E_OK ? session_stage(
				r->s, r->s->change->commands, n, LOOK, NULL, e)
			  : rc;
}

static enum code read_begun(struct rotation *r, struct err *e)
{
	CLEANUP(buf_free) struct buf text = {0};
	enum code rc = datadir_get(r->s->dir, BEGUN, &text, e);

	if (rc == E_OK &&
	    !span_copy(r->begun, sizeof(r->begun), buf_span(&text)))
		rc = err_set(e, E_CORRUPT, "%s/" BEGUN " is damaged: delete it",
		    r->s->dir);
	return rc == E_NOTFOUND ? E_OK : rc;
}

static bool was_begun(const struct rotation *r, const char *step)
{
	return strcmp(r->begun, step) == 0;
}

/* After an unknown outcome, or an order, the command is given again for the
 * same step: it goes on only where the next one is due, and nothing is forced.
 * With --step, nothing has to be guessed. */
static bool is_repeated(
    const struct rotation *r, const struct ca_view *v, const char *step)
{
	if (r->step != 0)
		return r->step == step[0] - '0';
	return was_begun(r, step) &&
	       (r->gate.force || clock_unix_ms() < rotation_next_step_ms(r->s, v));
}

/* ---- 1: everybody is to know it ---- */

static enum code open_next(
    struct rotation *r, const char *what, EVP_PKEY **key, struct err *e)
{
	if (r->next.key == NULL)
		return root_key_open_file(r->a, r->s, NEXT_KEY, what, key, e);
	fprintf(r->a->err, NEXT_KEY " signs %s.\n", what);
	*key = r->next.key;
	r->next.key = NULL;
	return E_OK;
}

/* The root names it, and vouches for it: so its own key is not needed for what
 * comes after that. */
static enum code sign_next(
    struct rotation *r, struct buf *crl, struct buf *cross, struct err *e)
{
	const struct ca_view *v;
	CLEANUP(EVP_PKEY_freep) EVP_PKEY *key = NULL, *next = NULL;
	enum code rc = open_next(r, "the new root's first CRL", &next, e);

	if (rc == E_OK)
		rc = root_key_open(r->a, r->s,
		    "a cross-certificate for the new root", &key, e);
	if (rc == E_OK)
		rc = session_seen(r->s, &v, e);
	if (rc == E_OK)
		rc = root_crl_of_next(
		    next, v, buf_span(&r->next.cert), 1, crl, e);
	if (rc == E_OK)
		rc = pki_next_root_cross(
		    cross, key, v->root_cert, buf_span(&r->next.cert), e);
	return rc;
}

static enum code announce(struct rotation *r, struct err *e)
{
	struct ca_admin *c = &r->s->change->commands[0];
	struct ca_bundle *b = &c->u.set_trust_bundle;
	CLEANUP(buf_free) struct buf crl = {0}, cross = {0};
	CLEANUP(buf_free) struct buf sig = {0};
	const struct ca_view *v;
	enum code rc = sign_next(r, &crl, &cross, e);

	c->kind = CA_ADMIN_SET_TRUST_BUNDLE;
	*b = (struct ca_bundle){.trust_domain = buf_span(&r->s->trust_domain),
	    .certs = {buf_span(&r->next.cert)},
	    .certs_n = 1,
	    .crls = {buf_span(&crl)},
	    .crls_n = 1,
	    .cross = buf_span(&cross),
	    .upstream = r->next.corporate.upstream,
	    .of = CA_BUNDLE_NEXT};
	if (rc == E_OK && (rc = session_seen(r->s, &v, e)) == E_OK)
		b->place = ca_key_place_in(
		    root_key_dir(r->a, r->s), NEXT_KEY, v->level);
	if (rc == E_OK)
		rc = trusted_sign(r->a, r->s, b, &sig, e);
	if (rc == E_OK)
		rc = submit(r, "1", 1, e);
	return rc;
}

/* ---- 2: it takes over ---- */

static enum code sign_takeover(struct rotation *r, EVP_PKEY *key,
    struct buf *crl, struct buf *sig, struct err *e)
{
	struct span cert = buf_span(&r->next.cert);
	CLEANUP(buf_free) struct buf input = {0};
	const struct ca_view *v;
	enum code rc = session_seen(r->s, &v, e);

	if (rc == E_OK)
		rc = root_crl_of_next(key, v, cert, 2, crl, e);
	if (rc == E_OK && !ca_root_input(&input, v, cert))
		rc = err_nomem(e);
	return rc == E_OK ? pki_issuer_sign(sig, key, buf_span(&input), e) : rc;
}

static enum code take_over(struct rotation *r, struct err *e)
{
	struct ca_admin *c = &r->s->change->commands[0];
	CLEANUP(buf_free) struct buf crl = {0}, sig = {0};
	const struct ca_view *v;
	CLEANUP(EVP_PKEY_freep) EVP_PKEY *key = NULL;
	enum code rc = root_key_confirm(r->s, e);

	if (rc == E_OK)
		rc = open_next(r, "the switch to the new root", &key, e);
	if (rc == E_OK)
		rc = sign_takeover(r, key, &crl, &sig, e);
	c->kind = CA_ADMIN_SET_ROOT;
	c->u.set_root = (struct ca_next_root){buf_span(&crl), buf_span(&sig)};
	if (rc == E_OK)
		rc = submit(r, "2", 1, e);
	if (rc == E_OK)
		rc = session_trust(r->s, &v, e);
	if (rc == E_OK)
		rc = root_key_catch_up(r->a, r->s, e);
	if (rc == E_OK) { /* the next issuers are below this one */
		r->s->root_key = key;
		key = NULL;
	}
	return rc;
}

/* ---- 3: it vouches for the issuers ---- */

static enum code retire(
    struct rotation *r, enum fate fate, size_t *n, struct err *e)
{
	const struct ca_issuer *list[SESSION_COMMANDS];
	const struct ca_view *v;
	size_t some;
	enum code rc;

	while ((rc = session_trust(r->s, &v, e)) == E_OK &&
	       (some = rotation_find_left(v, fate, list)) > 0) {
		for (size_t i = 0; i < some; i++) {
			struct ca_admin *c = &r->s->change->commands[i];

			c->kind = CA_ADMIN_RETIRE_ISSUER;
			memcpy(
			    c->u.retire_issuer, list[i]->key_id, CA_KEY_ID_LEN);
		}
		if ((rc = submit(r, fate == SURPLUS ? "2" : "3", some, e)) !=
		    E_OK)
			break;
		*n += some;
	}
	return rc;
}

static enum code certify(struct rotation *r, const struct ca_view *v,
    const struct ca_issuer *const *list, size_t n, struct err *e)
{
	struct buf certs[SESSION_COMMANDS] = {{0}};
	struct buf series[SESSION_COMMANDS] = {{0}};
	enum code rc = E_OK;

	for (size_t i = 0; i < n && rc == E_OK; i++) {
		struct ca_admin *c = &r->s->change->commands[i];
		struct issuer_plan plan =
		    issuer_plan_of(v, list[i]->name, clock_unix_ms() / 1000);

		plan.root_key = r->s->root_key;
		rc = ca_is_shared(list[i]) ? shared_cert_again(r->s, v, list[i],
						 &certs[i], &series[i], e)
					   : issuer_cert_again(&certs[i], &plan,
						 list[i]->cert, e);
		c->kind = CA_ADMIN_ADD_ISSUER;
		c->u.add_issuer.cert = buf_span(&certs[i]);
		c->u.add_issuer.node = list[i]->node;
		c->u.add_issuer.crl_series = buf_span(&series[i]);
	}
	if (rc == E_OK)
		rc = submit(r, "2", n, e);
	for (size_t i = 0; i < n; i++) {
		buf_free(&certs[i]);
		buf_free(&series[i]);
	}
	return rc;
}

/* Adds their number to *n. */
static enum code certify_all(struct rotation *r, size_t *n, struct err *e)
{
	const struct ca_issuer *list[SESSION_COMMANDS];
	const struct ca_view *v;
	CLEANUP(EVP_PKEY_freep) EVP_PKEY *key = NULL;
	size_t some;
	enum code rc;

	for (;; *n += some) {
		rc = session_trust(r->s, &v, e);
		some = rc == E_OK ? rotation_find_left(v, CERTIFY, list) : 0;
		if (some > 0 && r->s->root_key == NULL)
			rc = root_key_open(r->a, r->s,
			    "a new certificate for each issuer of the previous "
			    "root",
			    &key, e);
		if (rc == E_OK && some > 0)
			rc = certify(r, v, list, some, e);
		if (rc != E_OK || some == 0)
			break;
	}
	return rc;
}

/* An issuer that still needs its replacement, or NULL. */
static const struct ca_issuer *find_unreplaced(const struct ca_view *v)
{
	const struct ca_issuer *list[SESSION_COMMANDS];
	size_t n = rotation_find_left(v, REPLACE, list);

	for (size_t i = 0; i < n; i++)
		if (rotation_replaced_ms(v, list[i]->node) == 0)
			return list[i];
	return NULL;
}

static enum code replace(
    struct rotation *r, uint64_t node, uint32_t kind, size_t *n, struct err *e)
{
	if (node != CA_NODE_SHARED)
		return successors_replace(r->s, node, n, e);
	++*n;
	return shared_issuer_add(r->s, kind, e);
}

/* Adds their number to *n. */
static enum code replace_all(struct rotation *r, size_t *n, struct err *e)
{
	const struct ca_issuer *is;
	const struct ca_view *v;
	CLEANUP(EVP_PKEY_freep) EVP_PKEY *key = NULL;
	uint64_t node = 0;
	enum code rc;

	while ((rc = session_trust(r->s, &v, e)) == E_OK &&
	       (is = find_unreplaced(v)) != NULL && is->node != node) {
		uint32_t kind = ca_key_kind(is->spki);

		node = is->node;
		if (r->s->root_key == NULL)
			rc = root_key_open(r->a, r->s,
			    "new issuers, whose subjects the corporate chain "
			    "permits",
			    &key, e);
		if (rc != E_OK || (rc = replace(r, node, kind, n, e)) != E_OK)
			break;
	}
	return rc;
}

/* ---- 4: the root before goes ---- */

static enum code withdraw(struct rotation *r, struct err *e)
{
	struct ca_admin *c = &r->s->change->commands[0];
	struct ca_bundle *b = &c->u.set_trust_bundle;
	CLEANUP(buf_free) struct buf sig = {0};
	enum code rc;

	c->kind = CA_ADMIN_SET_TRUST_BUNDLE;
	*b = (struct ca_bundle){.trust_domain = buf_span(&r->s->trust_domain)};
	rc = trusted_sign(r->a, r->s, b, &sig, e);
	if (rc == E_OK)
		rc = submit(r, "3", 1, e);
	return rc;
}

static enum code end_last_root(struct rotation *r, struct err *e)
{
	const struct ca_admin end = rotation_end_command(r->s);
	const struct ca_view *v;
	size_t n = 0;
	enum code rc = rotation_check_end(&r->gate, e);

	if (rc != E_OK || (rc = session_seen(r->s, &v, e)) != E_OK)
		return rc;
	if (r->gate.force)
		cutoff_tell(r->a->err, r->s, &end, 1);
	rotation_tell_effects(r->a->err, v);
	if ((rc = retire(r, REPLACE, &n, e)) == E_OK)
		rc = retire(r, WITHHOLD, &n, e);
	return rc == E_OK ? withdraw(r, e) : rc;
}

/* ---- The sequence ---- */

static bool has_new_backup(struct session *s)
{
	const struct node_status *status;

	return session_status(s, &status, NULL) == E_OK &&
	       status->has_backup.yes && status->backup_outdated.no;
}

static void tell_remains(const struct rotation *r, const struct ca_view *v)
{
	uint64_t renewed_ms = ca_roots_settled_ms(v);
	char when[32];

	if (renewed_ms > clock_unix_ms())
		fprintf(r->a->out,
		    "Running proxies keep their former roots until they renew, "
		    "by %s. If the previous key is compromised, you are not "
		    "done: see docs/how-to/rotate-root.md#if-the-root-key-is-"
		    "compromised\n",
		    time_said(when, renewed_ms / 1000));
	if (ca_upstream_anchors(&v->upstream))
		fputs(ROTATION_SAME_ANCHOR "\n", r->a->out);
	if (r->gate.force)
		fputs("quorate status lists the pods that are cut off.\n",
		    r->a->out);
	if (contexts_are_remembered(r->s->dir))
		fputs("To write the new root's hash into the file, run: quorate "
		      "apply -f quorate.yaml\n",
		    r->a->out);
}

static void tell_next(const struct rotation *r, int step, uint64_t next_ms)
{
	char when[32];

	if (r->step == 0) {
		time_text_from(when, next_ms / 1000 + 1, clock_unix_ms() / 1000);
		fprintf(r->a->out,
		    "The next step is due %s: quorate root rotate\n", when);
		return;
	}
	if (step == 2)
		fputs("Before step 3, give the new root to clients that have a "
		      "copy of the previous one: see docs/how-to/rotate-root.md"
		      "#between-steps-2-and-3\n",
		    r->a->out);
	rotation_preview_after_step(r->a->out, r->s, r->options);
}

static enum code say_json(const struct rotation *r, int step, uint64_t next_ms,
    const struct ca_upstream *u, struct err *e)
{
	json_auto_t *o = json_pack("{s:i, s:i, s:I, s:o*, s:o*}", "step", step,
	    "steps", 3, "next_ms", (json_int_t)next_ms, "chain",
	    corporate_json(u), "next",
	    r->step != 0 && next_ms != 0
		? json_sprintf(ROTATION_DRY_RUN "%s", r->options)
		: NULL);

	if (r->json == NULL)
		return output_pack(r->a, e, "O", o);
	json_set(r->json, "rotation", json_incref(o));
	return E_OK;
}

static enum code say(
    struct rotation *r, int step, const char *text, struct err *e)
{
	const struct ca_upstream *u;
	const struct ca_view *v;
	uint64_t next_ms;
	enum code rc = session_settle(r->s, e);

	if (rc == E_OK)
		rc = session_trust(r->s, &v, e);
	if (rc == E_OK && (rc = rotation_note_drop(r->s, e)) == E_OK)
		rc = datadir_drop(r->s->dir, BEGUN, e);
	if (rc == E_OK)
		rc = root_next_drop_csr(r->s, e);
	if (rc != E_OK)
		return rc;
	next_ms = rotation_other_root(v) == NULL ? 0 : rotation_next_step_ms(r->s, v);
	u = step == 1 && rotation_other_root(v) != NULL ? &rotation_other_root(v)->upstream
					   : &v->upstream;
	if (r->a->form == FORM_JSON)
		return say_json(r, step, next_ms, u, e);
	fprintf(r->a->out, "Step %d of 3: %s\n", step, text);
	if (step == 3)
		tell_remains(r, v);
	corporate_print(r->a->out, u);
	if (step == 2 || (step == 3 && !has_new_backup(r->s)))
		fprintf(r->a->out,
		    "The new root's key cannot restore earlier backups.\n"
		    "%s: quorate snapshot save FILE\n",
		    step == 2 && r->step != 0 ? "Save a new one now" : "Next");
	if (next_ms != 0)
		tell_next(r, step, next_ms);
	return E_OK;
}

static bool only_names_key(const char *key_dir)
{
	CLEANUP(pki_wipe) struct buf file = {0};

	return datadir_get(key_dir, LAST_KEY, &file, NULL) == E_OK &&
	       key_uri_is(buf_span(&file));
}

static enum code say_complete(struct rotation *r, struct err *e)
{
	return say(r, 3,
	    "the rotation is complete, and the trust bundle no longer has the "
	    "previous root.",
	    e);
}

static enum code drop_last_key(const struct rotation *r, struct err *e)
{
	if (only_names_key(r->s->key_dir) && root_has_new_key(r->s))
		fputs("The previous root's key is still in its HSM or KMS. "
		      "Delete it there.\n",
		    r->a->err);
	return datadir_drop(r->s->key_dir, LAST_KEY, e);
}

/* Last goes the key: while it is there, nobody has heard that all is done. */
static enum code finish(struct rotation *r, struct err *e)
{
	enum code rc = say_complete(r, e);

	if (rc == E_OK && !datadir_has(r->s->key_dir, LAST_KEY))
		fprintf(r->a->err,
		    "The previous root's key is not in %s. Delete " LAST_KEY
		    " wherever it is kept, unless that is done.\n",
		    r->s->key_dir);
	return rc == E_OK ? drop_last_key(r, e) : rc;
}

static enum code say_announced(struct rotation *r, struct err *e)
{
	return say(
	    r, 1, "the new root is being distributed to every cluster.", e);
}

static enum code say_active(
    struct rotation *r, const struct ca_view *v, struct err *e)
{
	return say(r, 2,
	    v->suspended.n > 0
		? "the new root is active and has certified the issuers that "
		  "are not suspended; the previous root is still trusted."
		: "the new root is active and has certified all issuers; the "
		  "previous root is still trusted.",
	    e);
}

static enum code begin(struct rotation *r, struct err *e)
{
	bool csr = cli_value(r->a, "--csr") != NULL;
	enum code rc = root_key_check_dir(r->a, r->s, e);

	if (rc != E_OK)
		return was_begun(r, "3")
			   ? err_wrap(
				 e, rc, "cannot delete the previous root's key")
			   : rc;
	rc = datadir_find(r->s->key_dir, LAST_KEY, e);
	if (rc != E_OK && rc != E_NOTFOUND)
		return rc;
	/* A new request shows that another operator has finished step 3. */
	if (!csr && r->step != 1 &&
	    (rc == E_OK || (was_begun(r, "3") &&
			       !datadir_has(r->s->key_dir, NEXT_CSR))))
		return finish(r, e);
	if (r->step == 3)
		return say_complete(r, e);
	if ((csr || r->step == 1) &&
	    ((rc = drop_last_key(r, e)) != E_OK ||
		(rc = datadir_drop(r->s->dir, BEGUN, e)) != E_OK))
		return rc;
	if (csr)
		return root_next_request(&r->next, r->a, r->s, e);
	rc = root_next_prepare(&r->next, r->a, r->s, e);
	if (rc == E_OK)
		rc = announce(r, e);
	return rc == E_OK ? say_announced(r, e) : rc;
}

static void tell_withheld(FILE *f, const struct ca_view *v)
{
	const struct ca_issuer *list[SESSION_COMMANDS];

	if (rotation_find_left(v, WITHHOLD, list) > 0)
		fprintf(f,
		    "Warning: node %llu (%.*s) is suspended, so the new root "
		    "does not certify its issuers, and step 3 retires them.\n",
		    (unsigned long long)list[0]->node, SPAN_ARG(list[0]->name));
}

/* Steps 2 and 3, from when the new root is active. */
static enum code complete(struct rotation *r, struct err *e)
{
	const struct ca_view *v = NULL;
	size_t n = 0;
	enum code rc = retire(r, SURPLUS, &n, e);

	if (rc == E_OK)
		rc = replace_all(r, &n, e);
	if (rc == E_OK)
		rc = certify_all(r, &n, e);
	if (rc == E_OK)
		rc = session_seen(r->s, &v, e);
	if (rc == E_OK) {
		tell_withheld(r->a->err, v);
		rc = read_begun(r, e); /* this run may have written it */
	}
	if (rc == E_OK && n > 0 && r->step == 3)
		return (rc = session_settle(r->s, e)) != E_OK
			   ? rc
			   : err_set(e, E_CONFLICT,
				 "step 2 had not certified every issuer, and "
				 "is complete only now; see with quorate root "
				 "rotate --dry-run when step 3 is due");
	if (rc == E_OK && (n > 0 || is_repeated(r, v, "2")))
		return say_active(r, v, e);
	if (rc == E_OK)
		rc = end_last_root(r, e);
	return rc == E_OK ? finish(r, e) : rc;
}

static int last_step(const struct ca_view *v)
{
	const struct ca_bundle *own = rotation_other_root(v);

	return own == NULL ? 3 : own->of == CA_BUNDLE_NEXT ? 1 : 2;
}

/* --step may name the last step that was begun, or the next. */
static enum code check_step(
    const struct rotation *r, const struct ca_view *v, struct err *e)
{
	int last = last_step(v), next = last % 3 + 1;
	bool is_repeat = r->step == last;
	enum code rc = is_repeat && last == 3
			   ? rotation_was_activated(r->s, &is_repeat, e)
			   : E_OK;

	if (rc != E_OK || r->step == 0 || r->step == next || is_repeat)
		return rc;
	return err_set(e, E_CONFLICT,
	    "%s, so step %d is not the next; that is: quorate root rotate "
	    "--step %d",
	    last == 3   ? "no rotation is in progress"
	    : last == 1 ? "the new root is not active yet"
			: "the new root is already active",
	    r->step, next);
}

static enum code go_on(struct rotation *r, struct err *e)
{
	const struct ca_bundle *own;
	const struct ca_view *v;
	bool newer, is_ours;
	enum code rc = session_trust(r->s, &v, e);

	if (rc == E_OK)
		rc = root_next_read(&r->next, r->a, r->s, e);
	if (rc == E_OK)
		rc = read_begun(r, e);
	if (rc != E_OK)
		return rc;
	if ((rc = rotation_check_no_imports(v, e)) != E_OK ||
	    (rc = check_step(r, v, e)) != E_OK)
		return rc;
	own = rotation_other_root(v);
	if (own == NULL)
		return begin(r, e);
	if (own->of == CA_BUNDLE_NEXT && own->upstream.certs_n > 0 &&
	    cli_value(r->a, "--csr") != NULL &&
	    cli_value(r->a, "--subject") == NULL)
		return root_next_request_again(
		    &r->next, r->a, r->s, own->certs[0], e);
	if ((rc = root_next_compare(&r->next, r->a, r->s, &newer, e)) != E_OK)
		return rc;
	if (own->of != CA_BUNDLE_NEXT)
		return complete(r, e);
	is_ours = span_eq(buf_span(&r->next.cert), own->certs[0]);
	if (!newer && (is_ours || r->next.cert.len == 0) &&
	    is_repeated(r, v, "1"))
		return say_announced(r, e);
	if (!is_ours)
		return err_set(e, E_NOTFOUND,
		    "the operator who started the rotation has the new "
		    "root's key, which is not in %s: give the directory that "
		    "has " NEXT_KEY " and " NEXT_CERT " with --root-key-dir",
		    r->s->key_dir);
	if (newer)
		return (rc = announce(r, e)) == E_OK ? say_announced(r, e) : rc;
	if ((rc = rotation_check_takeover(&r->gate, e)) != E_OK ||
	    (rc = session_seen(r->s, &v, e)) != E_OK)
		return rc;
	if (r->gate.force)
		cutoff_tell(r->a->err, r->s,
		    &(struct ca_admin){.kind = CA_ADMIN_SET_ROOT}, 1);
	rotation_tell_effects(r->a->err, v);
	rc = take_over(r, e);
	return rc == E_OK ? complete(r, e) : rc;
}

/* ---- After an approval ---- */

/* Step 2 needs several requests where one cannot hold it. */
static bool has_issuers_left(const struct ca_view *v)
{
	const struct ca_issuer *list[SESSION_COMMANDS];

	return rotation_find_left(v, SURPLUS, list) > 0 ||
	       rotation_find_left(v, CERTIFY, list) > 0 ||
	       find_unreplaced(v) != NULL;
}

enum code root_rotate_submitted(struct cli_args *a, struct session *s,
    bool forced, json_t *json, struct err *e)
{
	struct rotation r = {.a = a, .s = s, .gate.force = forced, .json = json};
	struct rotation_note note;
	const struct ca_view *v;
	enum code rc;

	if (!rotation_note_get(s, &note))
		return err_set(e, E_NOTFOUND, "no step was named");
	memcpy(s->key_dir, note.key_dir, sizeof(s->key_dir));
	memcpy(r.options, note.options, sizeof(r.options));
	if ((rc = read_begun(&r, e)) != E_OK ||
	    (rc = session_trust(s, &v, e)) != E_OK ||
	    (rc = rotation_check_no_imports(v, e)) != E_OK)
		return rc;
	r.step = last_step(v);
	if (r.begun[0] != '0' + r.step || (r.step == 2 && has_issuers_left(v)) ||
	    (r.step == 3 && !note.key_is_there))
		return err_set(e, E_NOTFOUND, "the step needs the root key");
	if (r.step != 2)
		return r.step == 1 ? say_announced(&r, e) : finish(&r, e);
	rc = root_key_catch_up(a, s, e);
	return rc == E_OK ? say_active(&r, v, e) : rc;
}

/* ---- The command ---- */

static enum code preview(struct rotation *r, struct err *e)
{
	enum code rc = read_begun(r, e);
	int begun = r->begun[0] != '\0' ? r->begun[0] - '0' : 0;

	return rc == E_OK ? rotation_preview(r->s, begun, r->options, e) : rc;
}

/* The options after --dry-run in the table describe the new root. */
static enum code check_dry_run(const struct cli_args *a, struct err *e)
{
	bool after = false;

	CLI_EACH_OPTION(o, a->command->options)
	{
		if (after && cli_flag(a, o->name))
			return cli_usage(e,
			    "--dry-run does not check a new root, so it cannot "
			    "be combined with %s",
			    o->name);
		after |= strcmp(o->name, "--dry-run") == 0;
	}
	return E_OK;
}

static enum code read_step(const struct cli_args *a, int *step, struct err *e)
{
	static const char *const first_only[] = {"--csr", "--chain", NULL};
	const char *text = cli_value(a, "--step");

	if (text == NULL)
		return E_OK;
	if (text[0] < '1' || text[0] > '3' || text[1] != '\0')
		return cli_usage(e, "--step %s: expected 1, 2 or 3", text);
	*step = text[0] - '0';
	if (cli_flag(a, "--dry-run"))
		return cli_usage(e, "--dry-run shows the next step, whichever "
				    "that is, so leave out --step");
	for (size_t i = 0; *step != 1 && first_only[i] != NULL; i++)
		if (cli_flag(a, first_only[i]))
			return cli_usage(
			    e, "%s belongs to --step 1", first_only[i]);
	return E_OK;
}

enum code root_rotate_run(struct cli_args *a, struct err *e)
{
	struct rotation r = {.a = a};
	enum code rc = corporate_usage(ROOT_SPEC(a), false, e);

	if (rc == E_OK)
		rc = read_step(a, &r.step, e);
	if (rc == E_OK && cli_flag(a, "--dry-run"))
		rc = check_dry_run(a, e);
	if (rc == E_OK && cli_flag(a, "--self-signed") &&
	    (cli_value(a, "--csr") != NULL || cli_value(a, "--chain") != NULL))
		return cli_usage(e,
		    "--self-signed cannot be combined with --csr or --chain");
	if (rc == E_OK)
		rc = session_open(&r.s, a, SESSION_OPERATOR, e);
	if (rc == E_OK) {
		rotation_options(r.options, a);
		r.s->change->repeats = true;
		r.gate = (struct rotation_gate){.s = r.s,
		    .force = cli_flag(a, "--force"),
		    .wait_s = ROTATION_WAIT_S};
		rc = cli_flag(a, "--dry-run") ? preview(&r, e) : go_on(&r, e);
	}
	root_next_free(&r.next);
	return rc;
}
