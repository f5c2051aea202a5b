/* quorate root rotate: the next root, step by step.  Where it is follows from
 * the log, so it can be left, and taken up again (docs/how-to/rotate-root.md).
 */
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "ca/apply/shared.h"
#include "ca/model/endpoint.h"
#include "cli/foreign/own_endpoint.h"
#include "cli/session/custody.h"
#include "cli/keys/ca_key.h"
#include "cli/session/everywhere.h"
#include "cli/cmd/issuer_end.h"
#include "cli/roots/last_issued.h"
#include "cli/roots/root_next.h"
#include "cli/session/shared_cert.h"
#include "cli/term/output.h"
#include "cli/session/root_key.h"
#include "cli/session/shared_issuer.h"
#include "cli/session/successors.h"
#include "cli/session/trusted.h"
#include "datadir/datadir.h"
#include "datadir/operator.h"
#include "json/json.h"
#include "pki/chain.h"
#include "pki/short_root.h"
#include "pki/issuer_name.h"

#define WAIT_S 30
#define NOT_BEGUN_S 86400 /* an order may wait that long for signatures */
#define LOOK "quorate status"
/* In the operator's folder: the step that was begun there, until the operator
 * was told that it is done. */
#define BEGUN "root-step"

struct rotation {
	char begun[8]; /* the step in the file BEGUN */
	struct cli_args *a;
	struct session *s;
	struct root_next next;
	bool force;
};

static const struct ca_bundle *own_of(const struct ca_view *v)
{
	const struct ca_bundle *b = ca_view_bundle(v, v->trust_domain);

	return b == NULL || b->certs_n == 0 ? NULL : b;
}

/* When other trust domains will have polled the next root's anchor, if that is
 * later than both now and after_ms.  Otherwise after_ms. */
static uint64_t polled_ms(
    const struct rotation *r, const struct ca_view *v, uint64_t after_ms)
{
	const struct ca_bundle *own = own_of(v);
	struct span anchors[PKI_ANCHORS_MAX];
	uint64_t ms;

	if (own == NULL || own->of != CA_BUNDLE_NEXT ||
	    pki_anchors(v, anchors) == 1)
		return after_ms;
	ms = own->changed_ms + ENDPOINT_ADVANCE_S * 1000;
	return ms > after_ms && ms > clock_unix_ms() &&
		       own_endpoint_is_served(r->s, v)
		   ? ms
		   : after_ms;
}

static uint64_t next_step_ms(const struct rotation *r, const struct ca_view *v)
{
	return polled_ms(r, v, ca_roots_settled_ms(v));
}

/* ---- The operator's folder ---- */

/* The session's first n commands, which are of that step. */
static enum code submit(
    struct rotation *r, const char *step, size_t n, struct err *e)
{
	enum code rc = datadir_put(r->s->dir, BEGUN, span_str(step), 0644, e);

	return rc == E_OK
		   ? session_stage(r->s, r->s->commands, n, LOOK, NULL, e)
		   : rc;
}

static enum code read_begun(struct rotation *r, struct err *e)
{
	struct buf text = {0};
	enum code rc = datadir_get(r->s->dir, BEGUN, &text, e);

	if (rc == E_OK &&
	    !span_copy(r->begun, sizeof(r->begun), buf_span(&text)))
		rc = err_set(e, E_CORRUPT, "%s/" BEGUN " is damaged: delete it",
		    r->s->dir);
	buf_free(&text);
	return rc == E_NOTFOUND ? E_OK : rc;
}

static bool was_begun(const struct rotation *r, const char *step)
{
	return strcmp(r->begun, step) == 0;
}

/* After an unknown outcome, or an order, the command is given again for the
 * same step: it goes on only where the next one is due, and nothing is forced.
 */
static bool is_repeated(
    const struct rotation *r, const struct ca_view *v, const char *step)
{
	return was_begun(r, step) &&
	       (r->force || clock_unix_ms() < next_step_ms(r, v));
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
	EVP_PKEY *key = NULL, *next = NULL;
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
	EVP_PKEY_free(key);
	EVP_PKEY_free(next);
	return rc;
}

static enum code announce(struct rotation *r, struct err *e)
{
	struct ca_admin *c = &r->s->commands[0];
	struct ca_bundle *b = &c->u.set_trust_bundle;
	struct buf crl = {0}, cross = {0}, sig = {0};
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
	buf_free(&crl);
	buf_free(&cross);
	buf_free(&sig);
	return rc;
}

/* ---- What a step waits for ---- */

/* Every node publishes these roots, and every workload has renewed since: some
 * take new roots only then. */
static enum code check_evidence(struct rotation *r, struct err *e)
{
	const struct ca_view *v;
	uint64_t now_ms = clock_unix_ms(), from_ms;
	char when[32];
	enum code rc = session_seen(r->s, &v, e);

	if (rc != E_OK || r->force)
		return rc;
	rc = everywhere_wait(r->s, v->trust_index, EVERYWHERE_ROOTS, WAIT_S,
	    "every node must publish the current trust bundle before the next "
	    "step",
	    e);
	from_ms = ca_roots_settled_ms(v);
	if (rc != E_OK || now_ms >= from_ms)
		return rc;
	time_text_from(when, from_ms / 1000 + 1, now_ms / 1000);
	return err_set(e, E_CONFLICT,
	    "every node publishes the roots, but workloads load them only when "
	    "they renew; the last one will have renewed %s. Run this command "
	    "again then (--force cuts off workloads that have not renewed)",
	    when);
}

static enum code check_polled(struct rotation *r, struct err *e)
{
	const struct ca_view *v;
	char when[32];
	enum code rc = session_seen(r->s, &v, e);
	uint64_t ms = rc == E_OK ? polled_ms(r, v, 0) : 0;

	if (ms == 0)
		return rc;
	time_text_from(when, ms / 1000 + 1, clock_unix_ms() / 1000);
	if (!r->force)
		return err_set(e, E_CONFLICT,
		    "trust domains that poll the bundle endpoint may not have "
		    "the new root yet; run this command again %s (--force may "
		    "cut them off)",
		    when);
	fputs("Warning: trust domains that poll the bundle endpoint may not "
	      "have the new root yet. Check that they get it, or give them a "
	      "new first bundle (quorate federate endpoint).\n",
	    r->a->err);
	return E_OK;
}

/* ---- 2: it takes over ---- */

static enum code sign_takeover(struct rotation *r, EVP_PKEY *key,
    struct buf *crl, struct buf *sig, struct err *e)
{
	struct span cert = buf_span(&r->next.cert);
	struct buf input = {0};
	const struct ca_view *v;
	enum code rc = session_seen(r->s, &v, e);

	if (rc == E_OK)
		rc = root_crl_of_next(key, v, cert, 2, crl, e);
	if (rc == E_OK && !ca_root_input(&input, v, cert))
		rc = err_nomem(e);
	if (rc == E_OK)
		rc = pki_issuer_sign(sig, key, buf_span(&input), e);
	buf_free(&input);
	return rc;
}

static enum code take_over(struct rotation *r, struct err *e)
{
	struct ca_admin *c = &r->s->commands[0];
	struct buf crl = {0}, sig = {0};
	const struct ca_view *v;
	EVP_PKEY *key = NULL;
	enum code rc = root_next_recheck(r->a, r->s, e);

	if (rc == E_OK)
		rc = root_key_confirm(r->s, e);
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
	EVP_PKEY_free(key);
	buf_free(&crl);
	buf_free(&sig);
	return rc;
}

/* ---- 3: it vouches for the issuers ---- */

/* What becomes of an issuer of the previous root. */
enum fate {
	CERTIFY,
	/* It has signed nothing yet, and does not fit the corporate chain: it
	 * is retired, and one that fits takes its place (successors.h). */
	SURPLUS,
	/* The chain does not permit its subject, which is in every leaf: a new
	 * issuer takes over, and it is retired in the last step. */
	REPLACE,
};

static enum fate fate_of(
    const struct ca_view *v, const struct ca_issuer *is, uint64_t now_s)
{
	const struct issuer_plan plan = issuer_plan_of(v, is->name, now_s);
	struct pki_issuer named;
	bool fits = pki_issuer_from_cert(is->cert, &named, NULL) != E_OK ||
		    issuer_name_permitted(named.name, &plan);

	if (v->upstream.certs_n > 0 && is->not_before_s > now_s + NOT_BEGUN_S &&
	    (!fits || is->not_after_s > v->upstream.not_after_s))
		return SURPLUS;
	return fits ? CERTIFY : REPLACE;
}

/* Who signs below the root before, and lives: up to max of them.  An istiod
 * gets its certificate by another command. */
static size_t find_left(const struct ca_view *v, enum fate fate,
    const struct ca_issuer *out[SESSION_COMMANDS])
{
	struct ca_crypto c = pki_ca_crypto();
	uint64_t now_s = clock_unix_ms() / 1000;
	size_t n = 0;

	for (size_t i = 0; i < v->issuers_n && n < SESSION_COMMANDS; i++) {
		const struct ca_issuer *is = &v->issuers[i];
		struct ca_cert_facts f;
		struct err why = {0};

		if (is->state == CA_ISSUER_ACTIVE && !ca_is_delegated(is) &&
		    is->not_after_s >= now_s && fate_of(v, is, now_s) == fate &&
		    !c.issuer(c.ctx, is->cert, v->root_cert, &f, &why))
			out[n++] = is;
	}
	return n;
}

static enum code retire(
    struct rotation *r, enum fate fate, size_t *n, struct err *e)
{
	const struct ca_issuer *list[SESSION_COMMANDS];
	const struct ca_view *v;
	size_t some;
	enum code rc;

	while ((rc = session_trust(r->s, &v, e)) == E_OK &&
	       (some = find_left(v, fate, list)) > 0) {
		for (size_t i = 0; i < some; i++) {
			struct ca_admin *c = &r->s->commands[i];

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
		struct ca_admin *c = &r->s->commands[i];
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
	EVP_PKEY *key = NULL;
	size_t some;
	enum code rc;

	for (;; *n += some) {
		rc = session_trust(r->s, &v, e);
		some = rc == E_OK ? find_left(v, CERTIFY, list) : 0;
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
	EVP_PKEY_free(key);
	return rc;
}

/* When the new root first gave that node an issuer that has begun; 0: never. */
static uint64_t replaced_ms(const struct ca_view *v, uint64_t node)
{
	struct ca_crypto c = pki_ca_crypto();
	uint64_t now_s = clock_unix_ms() / 1000, first_ms = 0;
	struct ca_cert_facts f;

	for (size_t i = 0; i < v->issuers_n; i++) {
		const struct ca_issuer *is = &v->issuers[i];

		if (is->node == node && is->state == CA_ISSUER_ACTIVE &&
		    is->not_before_s <= now_s + NOT_BEGUN_S &&
		    (first_ms == 0 || is->added_ms < first_ms) &&
		    c.issuer(c.ctx, is->cert, v->root_cert, &f, NULL))
			first_ms = is->added_ms;
	}
	return first_ms;
}

/* An issuer that still needs its replacement, or NULL. */
static const struct ca_issuer *find_unreplaced(const struct ca_view *v)
{
	const struct ca_issuer *list[SESSION_COMMANDS];
	size_t n = find_left(v, REPLACE, list);

	for (size_t i = 0; i < n; i++)
		if (replaced_ms(v, list[i]->node) == 0)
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
	EVP_PKEY *key = NULL;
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
	EVP_PKEY_free(key);
	return rc;
}

/* ---- 4: the root before goes ---- */

/* Its leaves verify only under the previous root, so they must have expired.  A
 * node goes on signing with it until it has heard that every peer publishes the
 * new issuer's CRL, and it has to hear that again after a restart. */
static enum code check_replaced(struct rotation *r, const struct ca_view *v,
    const struct ca_issuer *is, struct err *e)
{
	uint64_t now_ms = clock_unix_ms(), ttl_ms = v->policy.ttl_max_s * 1000;
	uint64_t ended_ms =
	    replaced_ms(v, is->node) + v->policy.issuer_settle_ms;
	uint64_t used_ms, due_ms;
	char when[32];
	enum code rc =
	    last_issued(r->s, is->key_id, now_ms - ttl_ms, &used_ms, e);

	due_ms = (used_ms > ended_ms ? used_ms : ended_ms) + ttl_ms;
	if (rc != E_OK || now_ms >= due_ms)
		return rc;
	time_text_from(when, due_ms / 1000 + 1, now_ms / 1000);
	return err_set(e, E_CONFLICT,
	    "certificates of the replaced issuer %.*s verify only under the "
	    "previous root; the last one expires %s. Run this command again "
	    "then (--force cuts those workloads off)",
	    SPAN_ARG(is->name), when);
}

static enum code retire_replaced(struct rotation *r, struct err *e)
{
	const struct ca_issuer *list[SESSION_COMMANDS];
	uint64_t now_ms = clock_unix_ms();
	struct ca_result refusal = {0};
	const struct ca_view *v;
	enum code rc = session_seen(r->s, &v, e);
	size_t n = rc == E_OK && !r->force ? find_left(v, REPLACE, list) : 0;

	for (size_t i = 0; i < n; i++)
		if ((rc = check_replaced(r, v, list[i], e)) != E_OK)
			return rc;
	/* Retire nothing if the nodes would refuse to drop the root. */
	if (n > 0 && own_of(v) != NULL &&
	    !shared_check_last_root(v, own_of(v)->changed_ms, now_ms, &refusal))
		return err_set(e, E_CONFLICT, "%s", refusal.why);
	return rc == E_OK ? retire(r, REPLACE, &n, e) : rc;
}

static enum code withdraw(struct rotation *r, struct err *e)
{
	struct ca_admin *c = &r->s->commands[0];
	struct ca_bundle *b = &c->u.set_trust_bundle;
	struct buf sig = {0};
	enum code rc;

	c->kind = CA_ADMIN_SET_TRUST_BUNDLE;
	*b = (struct ca_bundle){.trust_domain = buf_span(&r->s->trust_domain)};
	rc = trusted_sign(r->a, r->s, b, &sig, e);
	if (rc == E_OK)
		rc = submit(r, "3", 1, e);
	buf_free(&sig);
	return rc;
}

enum code root_last_revoke(struct cli_args *a, struct session *s,
    const struct span *certs, size_t n, enum ca_reason reason,
    struct buf keep[2], size_t *commands, struct err *e)
{
	struct ca_admin *c = &s->commands[0];
	struct ca_bundle *b = &c->u.set_trust_bundle;
	const struct ca_bundle *own;
	const struct ca_view *v;
	EVP_PKEY *key = NULL;
	enum code rc = session_seen(s, &v, e);

	*commands = 0;
	own = rc == E_OK ? own_of(v) : NULL;
	if (own == NULL || own->of != CA_BUNDLE_LAST)
		return rc;
	*b = *own;
	rc = root_key_open_file(a, s, LAST_KEY,
	    "the previous root's CRL, which revokes these issuers", &key, e);
	if (rc == E_NOTFOUND) {
		fprintf(a->err,
		    "These issuers are still valid under the previous root, "
		    "whose key is not in %s. To stop trusting that root, run "
		    "quorate root rotate --force.\n",
		    s->key_dir);
		return E_OK;
	}
	if (rc != E_OK)
		return err_wrap(e, rc,
		    "for a second passphrase, leave out --passphrase-file; "
		    "if " LAST_KEY " is lost, move that file away");
	rc = root_crl_of_last(key, b, certs, n, reason, &keep[0], e);
	b->crls[0] = buf_span(&keep[0]);
	c->kind = CA_ADMIN_SET_TRUST_BUNDLE;
	if (rc == E_OK)
		rc = trusted_sign(a, s, b, &keep[1], e);
	*commands = 1;
	EVP_PKEY_free(key);
	return rc;
}

/* ---- The sequence ---- */

static enum code say(
    struct rotation *r, int step, const char *text, struct err *e)
{
	const struct ca_upstream *u;
	const struct ca_view *v;
	char when[32];
	uint64_t now_ms = clock_unix_ms(), next_ms;
	enum code rc = session_settle(r->s, e);

	if (rc == E_OK)
		rc = session_trust(r->s, &v, e);
	if (rc == E_OK)
		rc = datadir_drop(r->s->dir, BEGUN, e);
	if (rc == E_OK && step < 3)
		rc = root_next_drop_csr(r->s, e);
	if (rc != E_OK)
		return rc;
	next_ms = own_of(v) == NULL ? 0 : next_step_ms(r, v);
	u = step == 1 && own_of(v) != NULL ? &own_of(v)->upstream
					   : &v->upstream;
	if (r->a->form == FORM_JSON)
		return output_pack(r->a, e, "{s:i, s:i, s:I, s:o*}", "step",
		    step, "steps", 3, "next_ms", (json_int_t)next_ms, "chain",
		    corporate_json(u));
	fprintf(r->a->out, "Step %d of 3: %s\n", step, text);
	corporate_print(r->a->out, u);
	if (next_ms == 0)
		return E_OK;
	time_text_from(when, next_ms / 1000 + 1, now_ms / 1000);
	fprintf(
	    r->a->out, "The next step is due %s: quorate root rotate\n", when);
	return E_OK;
}

/* Last goes the key: while it is there, nobody has heard that all is done. */
static enum code finish(struct rotation *r, struct err *e)
{
	enum code rc = say(r, 3,
	    "the previous root is no longer trusted. The rotation is complete.",
	    e);

	if (rc == E_OK && !datadir_has(r->s->key_dir, LAST_KEY))
		fprintf(r->a->err,
		    "The previous root's key is not in %s. Delete " LAST_KEY
		    " wherever it is kept.\n",
		    r->s->key_dir);
	return rc == E_OK ? datadir_drop(r->s->key_dir, LAST_KEY, e) : rc;
}

static enum code say_announced(struct rotation *r, struct err *e)
{
	return say(
	    r, 1, "the new root is being distributed to every cluster.", e);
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
	if (!csr && (rc == E_OK || (was_begun(r, "3") &&
				       !datadir_has(r->s->key_dir, NEXT_CSR))))
		return finish(r, e);
	if (csr) {
		rc = datadir_drop(r->s->key_dir, LAST_KEY, e);
		if (rc == E_OK)
			rc = datadir_drop(r->s->dir, BEGUN, e);
		return rc == E_OK ? root_next_request(&r->next, r->a, r->s, e)
				  : rc;
	}
	rc = root_next_prepare(&r->next, r->a, r->s, e);
	if (rc == E_OK)
		rc = announce(r, e);
	return rc == E_OK ? say_announced(r, e) : rc;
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
	if (rc == E_OK)
		rc = read_begun(r, e); /* this run may have written it */
	if (rc == E_OK && (n > 0 || is_repeated(r, v, "2")))
		return say(r, 2,
		    "the new root is active and has certified all issuers; the "
		    "previous root is still trusted.",
		    e);
	if (rc == E_OK)
		rc = check_evidence(r, e);
	if (rc == E_OK)
		rc = custody_check_last_root(r->s, e);
	if (rc == E_OK)
		rc = retire_replaced(r, e);
	if (rc == E_OK)
		rc = withdraw(r, e);
	return rc == E_OK ? finish(r, e) : rc;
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
	own = own_of(v);
	if (own == NULL)
		return begin(r, e);
	if (own->of == CA_BUNDLE_OTHERS)
		return err_set(e, E_CONFLICT,
		    "imported CAs are still trusted: finish the migration with "
		    "`quorate root withdraw` first");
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
		    "root's key: copy " NEXT_KEY " and " NEXT_CERT
		    " to %s, or give "
		    "their directory with --root-key-dir",
		    r->s->key_dir);
	if (newer)
		return (rc = announce(r, e)) == E_OK ? say_announced(r, e) : rc;
	rc = check_evidence(r, e);
	if (rc == E_OK)
		rc = check_polled(r, e);
	if (rc == E_OK)
		rc = take_over(r, e);
	return rc == E_OK ? complete(r, e) : rc;
}

enum code root_rotate_run(struct cli_args *a, struct err *e)
{
	struct rotation r = {.a = a, .force = cli_flag(a, "--force")};
	enum code rc = corporate_usage(a, false, e);

	if (rc == E_OK && cli_flag(a, "--self-signed") &&
	    (cli_value(a, "--csr") != NULL || cli_value(a, "--chain") != NULL))
		return cli_usage(e,
		    "--self-signed cannot be combined with --csr or --chain");
	if (rc == E_OK)
		rc = session_open(&r.s, a, SESSION_OPERATOR, e);
	if (rc == E_OK) {
		r.s->repeats = true;
		rc = go_on(&r, e);
	}
	root_next_free(&r.next);
	return rc;
}
