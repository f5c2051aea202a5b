#include "front/core/door.h"

#include <stdlib.h>
#include <string.h>

#include "audit/audit.h"
#include "base/clock.h"
#include "base/clock.h"
#include "base/log_event.h"
#include "base/percent.h"
#include "base/request_metrics.h"
#include "base/text.h"
#include "ca/query/search.h"
#include "base/text_file.h"
#include "base/values.h"
#include "ca/apply/standing.h"
#include "ca/model/words.h"
#include "front/core/asked.h"

/* ---- A request's beginning and end ---- */

static enum code check_open(
    const struct exchange *x, const struct door *d, struct err *e)
{
	const struct front *f = x->front;
	char name[WORDS_MAX];

	words_text(door_words, d->id, name);
	if ((f->config.doors_shut & d->id) != 0)
		return err_set(e, E_NOTFOUND,
		    "the protocol %s is disabled on this node (doors.shut)",
		    name);
	if (x->view == NULL)
		return err_set(e, E_UNAVAILABLE, NO_STATE);
	if ((ca_doors(x->view) & d->id) == 0)
		return err_set(e, E_NOTFOUND,
		    "this protocol is disabled until a profile uses it: "
		    "quorate profile set NAME --%s%s",
		    d->id == CA_DOOR_OCSP ? "" : "door ", name);
	if (!ca_node_serves(x->view, f->ops.id(f->ops.ctx)))
		return err_set(e, E_UNAVAILABLE,
		    "this node does not issue certificates; try another node");
	return E_OK;
}

enum code knock_admit(struct exchange *x, const struct door *d,
    const struct http1_request *r, struct err *e)
{
	struct knock *k = x->knock = calloc(1, sizeof(*k));
	enum code rc;

	if (k == NULL)
		return err_nomem(e);
	k->door = d;
	k->has_user_agent = r->has_user_agent;
	if (x->rest != NULL)
		percent_decode_text(
		    x->rest, strlen(x->rest) + 1, span_str(x->rest));
	if ((rc = check_open(x, d, e)) != E_OK)
		return rc;
	if (!buf_add_span(&k->authorization, r->authorization) ||
	    !buf_add_span(&k->vault_token, r->vault_token) ||
	    !buf_add_span(&k->content_type, r->content_type) ||
	    !buf_add_span(&k->host, r->host) ||
	    !buf_add_span(&k->path, r->path))
		return err_nomem(e);
	return browser_check(x, r, e);
}

static void count(const struct knock *k, enum code rc)
{
	enum request_protocol p;

	switch (k->door->id) {
#define X(symbol, ...)                                                         \
	case CA_DOOR_##symbol: p = REQUEST_##symbol; break;
		PROTOCOLS(X, PROTOCOL_SKIP)
#undef X
	default: return; /* OCSP issues nothing */
	}
	request_count(p, k->who.cluster, rc, k->asked_us);
}

void knock_audit(const struct exchange *x)
{
	const struct knock *k = x->knock;
	bool asks = k->asks && k->who.via != 0 && x->rc != E_UNAUTH;

	if (x->rc == E_OK || x->route == NULL)
		return;
	if (x->rc == E_UNAVAILABLE) {
		if (asks) {
			metric_inc(M_issue_unknown);
			count(k, x->rc);
		}
		return;
	}
	if (!asks && x->rc != E_UNAUTH && x->rc != E_DENIED)
		return;
	count(k, x->rc);
	if (asks) {
		metric_inc(M_issue_refused);
		log_event_by_cause(EV_issue_refused, code_name(x->rc),
		    k->who.requester, "client=%s code=%s why=\"%s\"", x->client,
		    code_name(x->rc), x->err.text);
	} else {
		client_note_failure(x->client, x->rc, &x->err);
	}
	if (!x->logged)
		audit_note(&(struct audit_own){
		    .type = asks ? AUDIT_NOT_ISSUED : AUDIT_NO_ACCESS,
		    .client = x->client,
		    .who = k->who.requester,
		    .what = x->route->path,
		    .code = x->rc,
		    .why = x->err.text});
}

void knock_free(struct knock *k)
{
	if (k == NULL)
		return;
	pki_wipe(&k->authorization);
	pki_wipe(&k->vault_token);
	buf_free(&k->content_type);
	buf_free(&k->host);
	buf_free(&k->path);
	if (k->own != NULL)
		k->door->free_own(k->own);
	json_decref(k->json);
	pki_csr_free(&k->csr);
	buf_free(&k->cert);
	buf_free(&k->issuer_cert);
	free(k->found);
	wire_free(k->found_memory);
	free(k->entry);
	free(k);
}

enum code knock_ready(const struct exchange *x, struct err *e)
{
	struct buf why = {0};
	bool ready = x->front->ops.ready(x->front->ops.ctx, &why) == E_OK;

	buf_free(&why);
	if (!ready)
		return err_set(e, E_UNAVAILABLE,
		    "this node is not ready; see its /readyz");
	return E_OK;
}

enum code knock_json(struct exchange *x, struct err *e)
{
	struct span body = buf_span(&x->http.body);

	/* A byte order mark (RFC 8259 §8.1); Go writes a nil map as null. */
	(void)span_skip(&body, "\xef\xbb\xbf");
	body = text_trim(body);
	x->knock->json = body.len == 0 || span_eq_str(body, "null")
			     ? json_object()
			     : json_loadb((const char *)body.p, body.len,
				   JSON_REJECT_DUPLICATES, NULL);
	return json_is_object(x->knock->json)
		   ? E_OK
		   : err_set(e, E_INVAL, "the body is not a JSON object");
}

enum code knock_flag(
    const struct exchange *x, const char *name, bool *out, struct err *e)
{
	const json_t *v = json_object_get(x->knock->json, name);
	struct span text = json_text(x->knock->json, name);

	*out = json_is_true(v) || json_integer_value(v) != 0 ||
	       span_eq_str(text, "1");
	if (*out || v == NULL || json_is_null(v) || json_is_false(v) ||
	    json_is_integer(v) ||
	    (json_is_string(v) && (text.len == 0 || span_eq_str(text, "0") ||
				      boolean_read(text, out))))
		return E_OK;
	return err_set(e, E_INVAL, "%s must be true or false", name);
}

/* ---- Who ---- */

void knock_as(struct exchange *x, struct span profile, enum ca_via via,
    struct span requester)
{
	struct guest *g = &x->knock->who;

	g->via = via;
	span_copy(g->profile, sizeof(g->profile), profile);
	span_copy(g->requester, sizeof(g->requester), requester);
	if (x->http.link != NULL)
		link_known(x->http.link, RANK_WORKLOAD);
}

/* Hashes are compared: how long that takes tells nothing of a secret. */
static enum code find_client(struct exchange *x, struct span profile,
    enum ca_via via, struct span shown, struct err *e)
{
	uint8_t sum[SHA256_LEN];
	size_t found = 0;

	sha256_of(sum, shown);
	for (size_t i = 0; i < x->view->profiles_n; i++) {
		const struct ca_profile *p = &x->view->profiles[i];

		if ((p->doors & x->knock->door->id) == 0 ||
		    (profile.len > 0 && !span_eq(profile, p->name)))
			continue;
		for (size_t k = 0; k < p->clients_n; k++)
			if (p->clients[k].via == via &&
			    span_eq(p->clients[k].check,
				span_of(sum, sizeof(sum))) &&
			    found++ == 0)
				knock_as(x, p->name, via, p->clients[k].name);
	}
	if (found > 1)
		return err_set(e, E_CONFLICT,
		    "this client is in %zu profiles; specify one, such as %s",
		    found, x->knock->who.profile);
	if (found == 0)
		return err_set(e, E_UNAUTH,
		    "no client of %s profile has this %s; register the client "
		    "with quorate profile admit",
		    profile.len > 0 ? "that" : "any",
		    via == CA_VIA_KEY ? "certificate's key" : "secret");
	return E_OK;
}

enum code knock_by_key(struct exchange *x, struct span profile, struct err *e)
{
	if (x->asker.len == 0 &&
	    (x->http.link == NULL ||
		auth_peer_key(link_tls(x->http.link), &x->asker, NULL) != E_OK))
		return err_set(
		    e, E_UNAUTH, "no client certificate was presented");
	return find_client(x, profile, CA_VIA_KEY, buf_span(&x->asker), e);
}

enum code knock_by_secret(
    struct exchange *x, struct span profile, struct span secret, struct err *e)
{
	return find_client(x, profile, CA_VIA_SECRET, secret, e);
}

/* ---- A certificate ---- */

enum code knock_ask(struct exchange *x, struct err *e)
{
	struct knock *k = x->knock;
	const struct guest *g = &k->who;
	const struct ca_profile *p =
	    ca_view_profile(x->view, span_str(g->profile));
	struct ca_result r = {0};
	enum code rc;

	k->asks = true;
	k->asked_us = clock_mono_us();
	k->issue = (struct ca_issue){.profile = CA_PROFILE_DOOR,
	    .profile_name = span_str(g->profile),
	    .door = k->door->id,
	    .via = g->via,
	    .cluster = span_str(g->cluster),
	    .requester = span_str(g->requester),
	    .pod_name = span_str(g->pod_name),
	    .pod_uid = span_str(g->pod_uid),
	    .has_parent = g->via == CA_VIA_CERT};
	memcpy(k->issue.parent, g->parent, sizeof(g->parent));
	if (p != NULL)
		k->issue.status = p->status;
	if ((rc = asked_take(&k->issue, &k->csr, x->view, p, e)) != E_OK)
		return rc;
	ca_names_check(
	    x->view, x->front->ops.id(x->front->ops.ctx), &k->issue, &r);
	return r.outcome == CA_OK ? E_OK : err_set(e, r.code, "%s", r.why);
}

/* On the node loop's thread. */
static void on_issued(void *arg, const struct front_issued *r)
{
	struct exchange *x = arg;
	struct knock *k = x->knock;

	x->logged = r->logged;
	if (r->code != E_OK)
		x->rc = err_set(&x->err, r->code, "%s", r->why);
	else if (!buf_add_span(&k->cert, r->cert) ||
		 !buf_add_span(&k->issuer_cert, r->issuer_cert))
		x->rc = err_nomem(&x->err);
	else {
		issue_count(&k->issue);
		count(k, E_OK);
	}
	exchange_return(x);
}

enum code knock_issue(struct exchange *x, uint64_t ttl_s, http_handler *next)
{
	x->knock->issue.ttl_s = ttl_s;
	exchange_then(x, next);
	x->front->ops.issue(x->front->ops.ctx, &x->knock->issue, on_issued, x);
	return E_OK;
}

const struct ca_issuer *knock_own_issuer(const struct exchange *x)
{
	const struct ca_node *n =
	    ca_view_node(x->view, x->front->ops.id(x->front->ops.ctx));

	return n == NULL ? NULL
			 : ca_view_issuer_named(
			       x->view, n->cluster, clock_unix_ms() / 1000);
}

/* ---- One that was given before ---- */

enum code knock_serial(struct exchange *x, struct span text, struct err *e)
{
	return hex_spelled_bytes(x->knock->serial, CA_SERIAL_LEN, text)
		   ? E_OK
		   : err_set(e, E_NOTFOUND,
			 "not a serial of this CA: expected %d hexadecimal "
			 "digits",
			 2 * CA_SERIAL_LEN);
}

static enum code read_revocation(struct knock *k, const struct ca *ca,
    const struct ca_view *v, struct err *e)
{
	struct issued_status status;
	enum code rc = search_status(ca, v, &k->found->u.issue, 0, &status, e);

	k->is_revoked = status.listed || status.issuer_revoked;
	k->revoked = status.revoked;
	if (!status.listed && status.issuer_revoked)
		k->revoked.reason = CA_REASON_CA_COMPROMISE;
	return rc;
}

enum code knock_find_in(struct exchange *x, const struct ca *ca, struct err *e)
{
	struct knock *k = x->knock;
	struct ca_record rec;
	enum code rc = E_OK;

	if (k->found == NULL &&
	    (rc = ca_record_by_serial(ca, k->serial, &rec, e)) == E_OK)
		k->found = issue_decode(&rec, &k->found_memory, &rc, e);
	return k->found != NULL ? read_revocation(k, ca, x->view, e) : rc;
}

uint64_t knock_revoked_s(const struct knock *k)
{
	if (!k->is_revoked)
		return 0;
	return k->revoked.revoked_s != 0 ? k->revoked.revoked_s
					 : k->found->u.issue.not_before_s;
}

/* On the worker's thread. */
static enum code read_record(struct exchange *x, struct err *e)
{
	struct read r;
	enum code rc = read_open(&r, x, e);

	if (rc == E_OK)
		rc = knock_find_in(x, r.ca, e);
	read_close(&r);
	return rc;
}

static enum code find_now(struct exchange *x, struct err *e)
{
	return exchange_work(x, read_record, x->knock->next, e);
}

enum code knock_find(struct exchange *x, http_handler *next)
{
	x->knock->next = next;
	exchange_current(x, find_now);
	return E_OK;
}

/* On the node loop's thread. */
static void on_applied(void *arg, const struct front_applied *r)
{
	struct exchange *x = arg;

	x->logged = r->index != 0;
	if (r->code != E_OK && r->code != E_EXISTS)
		x->rc = err_set(&x->err, r->code, "%s", r->why);
	exchange_return(x);
}

enum code knock_propose(struct exchange *x, const struct ca_entry *en,
    http_handler *next, struct err *e)
{
	struct knock *k = x->knock;

	if (k->entry == NULL && (k->entry = malloc(sizeof(*k->entry))) == NULL)
		return err_nomem(e);
	*k->entry = *en;
	exchange_then(x, next);
	x->front->ops.propose(x->front->ops.ctx, k->entry, on_applied, x);
	return E_OK;
}

enum code knock_withdraw(struct exchange *x, enum ca_reason reason,
    http_handler *next, struct err *e)
{
	const struct knock *k = x->knock;
	struct ca_entry en = {.kind = CA_WITHDRAW,
	    .u.withdraw = {.reason = reason,
		.door = k->door->id,
		.profile_name = span_str(k->who.profile),
		.requester = span_str(k->who.requester)}};

	memcpy(en.u.withdraw.serial, k->serial, CA_SERIAL_LEN);
	return knock_propose(x, &en, next, e);
}
