#include "cli/roots/rotation.h"

#include <string.h>

#include "base/clock.h"
#include "ca/apply/shared.h"
#include "ca/apply/standing.h"
#include "ca/model/endpoint.h"
#include "ca/apply/trust_walk.h"
#include "cli/change/change.h"
#include "cli/foreign/own_endpoint.h"
#include "cli/roots/last_issued.h"
#include "cli/term/output.h"
#include "cli/roots/root_next.h"
#include "cli/issuers/custody.h"
#include "cli/change/everywhere.h"
#include "cli/issuers/successors.h"
#include "json/json.h"
#include "pki/chain.h"
#include "pki/issuer_name.h"

#define NOT_BEGUN_S 86400 /* an order may wait that long for signatures */

const struct ca_bundle *rotation_other_root(const struct ca_view *v)
{
	const struct ca_bundle *b = ca_view_bundle(v, v->trust_domain);

	return b == NULL || b->certs_n == 0 ? NULL : b;
}

uint64_t rotation_polled_ms(
    struct session *s, const struct ca_view *v, uint64_t after_ms)
{
	const struct ca_bundle *own = rotation_other_root(v);
	struct span anchors[PKI_ANCHORS_MAX];
	uint64_t ms;

	if (own == NULL || own->of != CA_BUNDLE_NEXT ||
	    pki_anchors(v, anchors) == 1)
		return after_ms;
	ms = own->changed_ms + ENDPOINT_ADVANCE_S * 1000;
	return ms > after_ms && ms > clock_unix_ms() &&
		       own_endpoint_is_served(s, v)
		   ? ms
		   : after_ms;
}

uint64_t rotation_next_step_ms(struct session *s, const struct ca_view *v)
{
	return rotation_polled_ms(s, v, ca_roots_settled_ms(v));
}

/* ---- The previous root's issuers ---- */

static enum fate fate_of(
    const struct ca_view *v, const struct ca_issuer *is, uint64_t now_s)
{
	const struct issuer_plan plan = issuer_plan_of(v, is->name, now_s);
	struct pki_issuer named;
	bool fits = pki_issuer_from_cert(is->cert, &named, NULL) != E_OK ||
		    issuer_name_permitted(named.name, &plan);

	if (ca_is_suspended(ca_who(v, is->node)))
		return WITHHOLD;
	if (v->upstream.certs_n > 0 && is->not_before_s > now_s + NOT_BEGUN_S &&
	    (!fits || is->not_after_s > v->upstream.not_after_s))
		return SURPLUS;
	return fits ? CERTIFY : REPLACE;
}

size_t rotation_find_left(const struct ca_view *v, enum fate fate,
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

uint64_t rotation_replaced_ms(const struct ca_view *v, uint64_t node)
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

/* ---- What a step waits for ---- */

enum code rotation_check_no_imports(const struct ca_view *v, struct err *e)
{
	const struct ca_bundle *own = rotation_other_root(v);

	if (own == NULL || own->of != CA_BUNDLE_OTHERS)
		return E_OK;
	return err_set(e, E_CONFLICT,
	    "imported CAs are still trusted: finish the migration with "
	    "`quorate root withdraw` first");
}

enum code rotation_await_roots(
    struct session *s, unsigned wait_s, struct err *e)
{
	const struct ca_view *v;
	enum code rc = session_seen(s, &v, e);

	if (rc != E_OK)
		return rc;
	return everywhere_wait(s, v->trust_index, EVERYWHERE_ROOTS, wait_s,
	    "every node must publish the current trust bundle before the next "
	    "step",
	    e);
}

static bool publishes_roots(const json_t *answer, uint64_t index)
{
	struct node_view node = node_view_of(answer);
	const char *place;
	json_t *word;

	json_object_foreach(node.lacks_roots, place, word)
	{
		if (json_is_string(word) &&
		    strcmp(json_string_value(word), "outdated") == 0)
			return false;
	}
	return everywhere_is_out(&node, index, EVERYWHERE_ROOTS);
}

/* Is some node silent, while every other one publishes the current roots?  It
 * warns if so. */
static bool only_silence_remains(struct session *s)
{
	const struct ca_view *v;
	struct client *c = NULL;
	size_t silent = 0;
	json_t *view;
	struct err why;
	bool ok = session_trust(s, &v, &why) == E_OK &&
		  everywhere_client(s, v, &c, &why) == E_OK;

	for (size_t i = 0; ok && i < client_servers(c); i++) {
		enum code rc = client_get_json_at(c, i, VIEW_PATH, &view, NULL);

		if (rc != E_OK) {
			ok = rc == E_UNAVAILABLE || rc == E_TIMEOUT;
			silent++;
			continue;
		}
		ok = publishes_roots(view, v->trust_index);
		json_decref(view);
	}
	client_close(c);
	if (!ok || silent == 0)
		return false;
	output_warnings(s->err,
	    span_str("Warning: a node does not answer, so only the requester's "
		     "command has seen it publish the roots. quorate status "
		     "names it."));
	return true;
}

/* The requester saw every node publish these roots, and a change of them voids
 * the request.  So a node that has stopped since is no reason to refuse it. */
static enum code await_roots(const struct rotation_gate *g, struct err *e)
{
	enum code rc;

	if (g->requested && only_silence_remains(g->s))
		return E_OK;
	rc = rotation_await_roots(g->s, g->wait_s, e);
	return rc == E_UNAVAILABLE && g->requested && only_silence_remains(g->s)
		   ? E_OK
		   : rc;
}

/* Every node publishes these roots, and every workload has renewed since: some
 * take new roots only then. */
static enum code check_evidence(const struct rotation_gate *g, struct err *e)
{
	const struct ca_view *v;
	uint64_t now_ms = clock_unix_ms(), from_ms;
	char when[32];
	enum code rc;

	if (g->force)
		return E_OK;
	if ((rc = await_roots(g, e)) != E_OK ||
	    (rc = session_seen(g->s, &v, e)) != E_OK)
		return rc;
	from_ms = ca_roots_settled_ms(v);
	if (now_ms >= from_ms)
		return E_OK;
	time_text_from(when, from_ms / 1000 + 1, now_ms / 1000);
	rc = err_set(e, E_CONFLICT,
	    "every node publishes the roots, but workloads load them only when "
	    "they renew; the last one will have renewed %s",
	    when);
	err_append(e, 0,
	    ". Run this command again then, or see "
	    "docs/how-to/rotate-root.md#rotate-quickly");
	return rc;
}

static enum code check_polled(const struct rotation_gate *g, struct err *e)
{
	const struct ca_view *v;
	char when[32];
	enum code rc = session_seen(g->s, &v, e);
	uint64_t ms = rc == E_OK ? rotation_polled_ms(g->s, v, 0) : 0;

	if (ms == 0)
		return rc;
	time_text_from(when, ms / 1000 + 1, clock_unix_ms() / 1000);
	if (!g->force) {
		rc = err_set(e, E_CONFLICT,
		    "trust domains that poll the bundle endpoint may not have "
		    "the new root yet");
		err_append(e, ERR_OFFERS_FORCE,
		    "; run this command again %s (--force may cut them off)",
		    when);
		return rc;
	}
	output_warnings(g->s->err,
	    span_str(
		"Warning: trust domains that poll the bundle endpoint may not "
		"have the new root yet. Check that they get it, or give them a "
		"new first bundle (quorate federate endpoint)."));
	return E_OK;
}

/* Its leaves verify only under the previous root, so they must have expired.  A
 * node goes on signing with it until it has heard that every peer publishes the
 * new issuer's CRL, and it has to hear that again after a restart. */
static enum code check_replaced(const struct rotation_gate *g,
    const struct ca_view *v, const struct ca_issuer *is, struct err *e)
{
	uint64_t now_ms = clock_unix_ms(), ttl_ms = v->policy.ttl_max_s * 1000;
	uint64_t ended_ms =
	    rotation_replaced_ms(v, is->node) + v->policy.issuer_settle_ms;
	uint64_t used_ms, due_ms;
	char when[32];
	enum code rc =
	    last_issued(g->s, is->key_id, now_ms - ttl_ms, &used_ms, e);

	due_ms = (used_ms > ended_ms ? used_ms : ended_ms) + ttl_ms;
	if (rc != E_OK || now_ms >= due_ms)
		return rc;
	time_text_from(when, due_ms / 1000 + 1, now_ms / 1000);
	rc = err_set(e, E_CONFLICT,
	    "certificates of the replaced issuer %.*s verify only under the "
	    "previous root; the last one expires %s",
	    SPAN_ARG(is->name), when);
	err_append(e, ERR_OFFERS_FORCE,
	    ". Run this command again then (--force cuts those workloads off)");
	return rc;
}

enum code rotation_check_takeover(const struct rotation_gate *g, struct err *e)
{
	enum code rc = check_evidence(g, e);

	if (rc == E_OK)
		rc = check_polled(g, e);
	return rc == E_OK ? root_next_recheck(g->s->args, g->s, e) : rc;
}

enum code rotation_check_end(const struct rotation_gate *g, struct err *e)
{
	const struct ca_issuer *list[SESSION_COMMANDS];
	struct ca_result refusal = {0};
	const struct ca_bundle *last;
	const struct ca_view *v;
	size_t n;
	enum code rc;

	if ((rc = check_evidence(g, e)) != E_OK ||
	    (rc = custody_check_last_root(g->s, e)) != E_OK ||
	    (rc = session_seen(g->s, &v, e)) != E_OK || g->force)
		return rc;
	/* A suspension may have been lifted since a request was written. */
	if (rotation_find_left(v, CERTIFY, list) > 0)
		return err_set(e, E_CONFLICT,
		    "the new root has not certified the issuer %.*s, whose "
		    "workloads would be cut off; first run quorate root rotate "
		    "--step 2",
		    SPAN_ARG(list[0]->name));
	n = rotation_find_left(v, REPLACE, list);
	for (size_t i = 0; i < n; i++)
		if ((rc = check_replaced(g, v, list[i], e)) != E_OK)
			return rc;
	/* Retire nothing if the nodes would refuse to drop the root. */
	last = rotation_other_root(v);
	if (n > 0 && last != NULL &&
	    !shared_check_last_root(
		v, last->changed_ms, clock_unix_ms(), &refusal))
		return err_set(e, E_CONFLICT, "%s", refusal.why);
	return E_OK;
}

struct ca_admin rotation_end_command(const struct session *s)
{
	return (struct ca_admin){.kind = CA_ADMIN_SET_TRUST_BUNDLE,
	    .u.set_trust_bundle.trust_domain = buf_span(&s->trust_domain)};
}

bool rotation_is_ended_by(const struct ca_view *v, const struct ca_admin *c)
{
	const struct ca_bundle *b = &c->u.set_trust_bundle;
	const struct ca_bundle *other = rotation_other_root(v);

	return c->kind == CA_ADMIN_SET_TRUST_BUNDLE && b->certs_n == 0 &&
	       span_eq(b->trust_domain, v->trust_domain) && other != NULL &&
	       other->of == CA_BUNDLE_LAST;
}

void rotation_tell_effects(FILE *f, const struct ca_view *v)
{
	const struct ca_bundle *other = rotation_other_root(v);
	char when[32];

	if (other == NULL)
		return;
	if (other->of == CA_BUNDLE_NEXT)
		(void)fputs(
		    "After step 2, the existing backups can be restored "
		    "only with a copy of the operator directory as it is "
		    "now.\n",
		    f);
	else
		(void)fprintf(f,
		    "Backups from before step 2 (%s) need the previous root's "
		    "key, whose file step 3 deletes.\n",
		    time_said(when, other->changed_ms / 1000));
	if (other->of == CA_BUNDLE_LAST && other->upstream.certs_n > 0)
		(void)fputs(
		    "After this step, have the corporate CA revoke the "
		    "previous root's certificate. Until then, that key can "
		    "sign certificates that verify under the corporate root.\n",
		    f);
}

static void follow_steps(
    void *activated, const struct ca_admin *c, uint64_t index)
{
	(void)index;
	if (c->kind == CA_ADMIN_SET_ROOT)
		*(bool *)activated = true;
	else if (c->kind == CA_ADMIN_SET_TRUST_BUNDLE &&
		 c->u.set_trust_bundle.of == CA_BUNDLE_NEXT)
		*(bool *)activated = false;
}

enum code rotation_was_activated(struct session *s, bool *was, struct err *e)
{
	*was = false;
	return trust_walk(ca_replay_state(s->trust), follow_steps, was, e);
}
