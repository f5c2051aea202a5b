/* acme_order.c -- ACME's orders, challenges and certificates (RFC 8555).
 *
 * An authorization is one name of one order, and a challenge one way to prove
 * it: their ids are the order's with a byte more, and two.  A challenge is
 * looked at while its request waits, so nothing is ever "processing": where a
 * node is lost, the same request does it at another one. */
#include <string.h>

#include "base/clock.h"
#include "base/network.h"
#include "base/shown.h"
#include "base/text.h"
#include "base/thread.h"
#include "ca/apply/shared.h"
#include "ca/query/chains.h"
#include "pki/crl_overlay.h"
#include "ca/model/names.h"
#include "front/protocols/acme.h"

#define ORDERS_PAGE 100

static const struct {
	const char *type;
	probe_fn *probe;
} challenges[] = {
    [CA_PROOF_HTTP] = {"http-01", probe_http},
    [CA_PROOF_DNS] = {"dns-01", probe_dns},
    [CA_PROOF_ALPN] = {"tls-alpn-01", probe_alpn},
};

static bool is_address(struct span name)
{
	uint8_t octets[16];

	return address_octets(name, octets).len > 0;
}

static bool is_offered(const struct acme_call *c, unsigned proof)
{
	struct span name = c->order.names[c->name];

	return proof == CA_PROOF_DNS
		   ? !is_address(name)
		   : (proof == CA_PROOF_HTTP || proof == CA_PROOF_ALPN) &&
			 !span_skip(&name, "*.");
}

/* The path ends with an order's id, and so many bytes more. */
static enum code of_order(
    struct exchange *x, size_t more, http_handler *next, struct err *e)
{
	uint8_t id[CA_ACME_ID_LEN + 2] = {0};
	enum code rc = acme_open(x, e);
	struct acme_call *c = acme_call(x);

	if (rc != E_OK)
		return rc;
	if (hex_decode(id, CA_ACME_ID_LEN + more, x->rest, NULL) != E_OK)
		memset(id, 0, sizeof(id)); /* long expired */
	memcpy(c->ids[1], id, CA_ACME_ID_LEN);
	c->name = id[CA_ACME_ID_LEN];
	c->proof = id[CA_ACME_ID_LEN + 1];
	c->wants_order = true;
	return acme_identify(x, false, next, e);
}

/* proof 0: of the authorization. */
static json_t *name_url(const struct exchange *x, size_t name, unsigned proof)
{
	uint8_t id[CA_ACME_ID_LEN + 2] = {
	    [CA_ACME_ID_LEN] = (uint8_t)name, (uint8_t)proof};

	memcpy(id, acme_call(x)->ids[1], CA_ACME_ID_LEN);
	return proof == 0 ? acme_url(x, "authz/", id, sizeof(id) - 1)
			  : acme_url(x, "challenge/", id, sizeof(id));
}

static json_t *identifier_json(struct span name)
{
	return json_pack("{s:s, s:o}", "type", is_address(name) ? "ip" : "dns",
	    "value", json_span(name));
}

/* ---- Orders ---- */

/* §7.1.3 */
static enum code write_order(struct exchange *x, struct err *e)
{
	static const char *const status[] = {
	    "pending", "ready", "valid", "invalid"};
	const struct acme_call *c = acme_call(x);
	json_t *names = json_array(), *urls = json_array(), *o;

	for (size_t i = 0; i < c->order.names_n; i++) {
		json_array_append_new(
		    names, identifier_json(c->order.names[i]));
		json_array_append_new(urls, name_url(x, i, 0));
	}
	o = json_pack("{s:s, s:o, s:o, s:o, s:o}", "status",
	    status[acme_order_status(&c->order)], "expires",
	    json_time_s(get_u64be(c->ids[1])), "identifiers", names,
	    "authorizations", urls, "finalize",
	    acme_url(x, "finalize/", c->ids[1], CA_ACME_ID_LEN));
	if (c->order.spent)
		json_set(o, "certificate",
		    acme_url(x, "cert/", c->order.serial, CA_SERIAL_LEN));
	acme_header(x,
	    "Location: ", acme_url(x, "order/", c->ids[1], CA_ACME_ID_LEN), "");
	return json_finish(x, o, e);
}

/* It is rewritten as certificates have it, and the order borrows that. */
static enum code take_identifier(
    struct exchange *x, json_t *id, const struct acme_binding *b, struct err *e)
{
	struct ca_acme_order *o = &acme_call(x)->order;
	struct span name = json_text(id, "value");
	struct ca_result r = {0};
	char text[CA_DNS_MAX + 1];
	uint8_t octets[16];

	if (!span_eq_str(
		json_text(id, "type"), is_address(name) ? "ip" : "dns"))
		return acme_refuse(x, "unsupportedIdentifier", E_INVAL,
		    "an identifier must be a DNS name of type dns or an IP "
		    "address of type ip",
		    e);
	span_copy(text, sizeof(text), name);
	text_lower((uint8_t *)text, strlen(text));
	if (is_address(name))
		octets_text(address_octets(name, octets), text);
	if (json_object_set_new(id, "value", json_string(text)) != 0)
		return err_nomem(e);
	name = json_text(id, "value");
	if (!acme_may_order(x->view, b, name, &r))
		return acme_refuse(x, "rejectedIdentifier", E_INVAL, r.why, e);
	for (size_t i = 0; i < o->names_n; i++)
		if (span_eq(o->names[i], name))
			return E_OK;
	o->names[o->names_n++] = name;
	return E_OK;
}

/* If the request came before, the order may be further. */
static enum code ordered(struct exchange *x, struct err *e)
{
	(void)e;
	acme_call(x)->wants_order = true;
	return acme_look(x, write_order);
}

/* §7.4 */
static enum code make_order(struct exchange *x, struct err *e)
{
	struct acme_call *c = acme_call(x);
	const json_t *ids = json_object_get(c->jws.payload, "identifiers");
	struct ca_acme a = {.step = CA_ACME_ORDER};
	size_t n = json_array_size(ids);
	uint8_t sum[SHA256_LEN];
	struct acme_binding b;
	enum code rc = E_OK;

	x->knock->asks = true;
	if (n == 0 || n > CA_LIST_MAX ||
	    !acme_binding_of(x->view, c->ids[0], &b))
		return err_set(e, E_INVAL,
		    "an order must have 1 to %d identifiers", CA_LIST_MAX);
	if (json_text(c->jws.payload, "notBefore").len +
		json_text(c->jws.payload, "notAfter").len >
	    0)
		return err_set(e, E_INVAL,
		    "the profile sets the certificate's lifetime; omit "
		    "notBefore and notAfter");
	for (size_t i = 0; i < n && rc == E_OK; i++)
		rc = take_identifier(x, json_array_get(ids, i), &b, e);
	if (rc != E_OK)
		return rc;
	memcpy(a.names, c->order.names, sizeof(a.names));
	a.names_n = c->order.names_n;
	random_bytes(a.seed, sizeof(a.seed));
	sha256_of(sum, buf_span(&c->jws.input));
	memcpy(c->ids[1], sum, CA_ACME_ID_LEN);
	put_u64be(c->ids[1], c->nonce_s + ACME_ORDER_LIFE_S);
	x->status = 201;
	return acme_log(x, a, ordered, e);
}

enum code acme_new_order(struct exchange *x, struct err *e)
{
	enum code rc = acme_open(x, e);

	return rc == E_OK ? acme_identify(x, false, make_order, e) : rc;
}

enum code acme_order(struct exchange *x, struct err *e)
{
	return of_order(x, 0, write_order, e);
}

/* On the worker's thread.  One more than a page holds begins the next. */
static enum code find_orders(struct exchange *x, struct err *e)
{
	struct acme_call *c = acme_call(x);
	struct read r;
	enum code rc = read_open(&r, x, e);

	if (rc == E_OK)
		rc = acme_orders_of(r.ca, c->ids[0], c->ids[1], ORDERS_PAGE + 1,
		    &c->held[1], e);
	read_close(&r);
	return rc;
}

static enum code write_orders(struct exchange *x, struct err *e)
{
	struct acme_call *c = acme_call(x);
	const struct buf *ids = &c->held[1];
	size_t n = ids->len / CA_ACME_ID_LEN;
	json_t *urls = json_array();

	if (n > ORDERS_PAGE) {
		memcpy(
		    c->ids[1], ids->p + --n * CA_ACME_ID_LEN, CA_ACME_ID_LEN);
		acme_header(x, "Link: <",
		    acme_url(
			x, "orders/", (const uint8_t *)c->ids, sizeof(c->ids)),
		    ">;rel=\"next\"");
	}
	for (size_t i = 0; i < n; i++)
		x->out.failed |=
		    json_array_append_new(
			urls, acme_url(x, "order/", ids->p + i * CA_ACME_ID_LEN,
				  CA_ACME_ID_LEN)) != 0;
	return json_finish(x, json_pack("{s:o}", "orders", urls), e);
}

/* §7.1.2.1.  The path has the account's id, and on later pages an order's. */
static enum code list_orders(struct exchange *x, struct err *e)
{
	struct acme_call *c = acme_call(x);
	uint8_t ids[2 * CA_ACME_ID_LEN] = {0};
	size_t len =
	    strlen(x->rest) > sizeof(ids) ? sizeof(ids) : CA_ACME_ID_LEN;

	if (hex_decode(ids, len, x->rest, NULL) != E_OK ||
	    memcmp(ids, c->ids[0], CA_ACME_ID_LEN) != 0)
		return err_set(
		    e, E_DENIED, "the URL belongs to another account");
	memcpy(c->ids[1], ids + CA_ACME_ID_LEN, CA_ACME_ID_LEN);
	return exchange_work(x, find_orders, write_orders, e);
}

enum code acme_orders(struct exchange *x, struct err *e)
{
	enum code rc = acme_open(x, e);

	return rc == E_OK ? acme_identify(x, false, list_orders, e) : rc;
}

/* ---- Authorizations ---- */

static void add_token(struct buf *out, const struct acme_call *c)
{
	uint8_t of[CA_ACME_ID_LEN + 1] = {c->name}, sum[SHA256_LEN];

	memcpy(of + 1, c->order.seed, CA_ACME_ID_LEN);
	sha256_of(sum, span_of(of, sizeof(of)));
	base64_encode(out, span_of(sum, sizeof(sum)), BASE64_URL);
}

static const char *proof_status(unsigned had)
{
	return had == 0                ? "pending"
	       : had < CA_PROOF_FAILED ? "valid"
				       : "invalid";
}

/* §8 */
static json_t *challenge_json(const struct exchange *x, unsigned proof)
{
	const struct acme_call *c = acme_call(x);
	unsigned had = c->order.proofs[c->name];
	struct span why = c->order.why, problem = name_next_part(&why, ' ');
	struct buf token = {0};
	json_t *o;

	if (had % CA_PROOF_FAILED != proof)
		had = 0;
	add_token(&token, c);
	o = json_pack("{s:s, s:o, s:o, s:s}", "type", challenges[proof].type,
	    "url", name_url(x, c->name, proof), "token",
	    json_span(buf_span(&token)), "status", proof_status(had));
	if (had == proof && c->order.proven_s[c->name] != 0)
		json_set(
		    o, "validated", json_time_s(c->order.proven_s[c->name]));
	if (had > CA_PROOF_FAILED)
		json_set(o, "error",
		    json_pack("{s:o, s:o}", "type",
			json_sprintf(ACME_ERROR "%.*s", SPAN_ARG(problem)),
			"detail", json_span(why)));
	buf_free(&token);
	return o;
}

/* §7.1.4 */
static enum code write_authorization(struct exchange *x, struct err *e)
{
	const struct acme_call *c = acme_call(x);
	unsigned had = c->order.proofs[c->name];
	struct span name = c->order.names[c->name];
	bool wildcard = span_skip(&name, "*.");
	json_t *list = json_array(), *o;

	for (unsigned proof = CA_PROOF_HTTP; proof <= CA_PROOF_ALPN; proof++)
		if (had == 0 ? is_offered(c, proof)
			     : had % CA_PROOF_FAILED == proof)
			json_array_append_new(list, challenge_json(x, proof));
	o = json_pack("{s:s, s:o, s:o, s:o}", "status",
	    had == CA_PROOF_FAILED ? "deactivated" : proof_status(had),
	    "expires", json_time_s(get_u64be(c->ids[1])), "identifier",
	    identifier_json(name), "challenges", list);
	if (wildcard)
		json_set(o, "wildcard", json_true());
	return json_finish(x, o, e);
}

/* §7.5, §7.5.2 */
static enum code authorization(struct exchange *x, struct err *e)
{
	struct acme_call *c = acme_call(x);

	if (c->name >= c->order.names_n)
		return err_set(e, E_NOTFOUND, "the order has no such name");
	if (!span_eq_str(json_text(c->jws.payload, "status"), "deactivated") ||
	    c->order.proofs[c->name] >= CA_PROOF_FAILED)
		return write_authorization(x, e);
	c->order.proofs[c->name] = CA_PROOF_FAILED;
	return acme_log(x,
	    (struct ca_acme){.step = CA_ACME_PROOF,
		.name = c->name,
		.proof = CA_PROOF_FAILED},
	    write_authorization, e);
}

enum code acme_authorization(struct exchange *x, struct err *e)
{
	return of_order(x, 1, authorization, e);
}

/* ---- Challenges ---- */

static enum code write_challenge(struct exchange *x, struct err *e)
{
	const struct acme_call *c = acme_call(x);

	acme_header(x, "Link: <", name_url(x, c->name, 0), ">;rel=\"up\"");
	return json_finish(x, challenge_json(x, c->proof), e);
}

/* Another request's verdict may have come first. */
static enum code judged(struct exchange *x, struct err *e)
{
	(void)e;
	return acme_look(x, write_challenge);
}

static enum code probed(struct exchange *x, struct err *e)
{
	struct acme_call *c = acme_call(x);
	struct ca_acme a = {
	    .step = CA_ACME_PROOF, .name = c->name, .proof = c->proof};

	pthread_join(c->prober->thread, NULL);
	c->prober->busy = false;
	if (c->failed.code != E_OK) {
		a.proof |= CA_PROOF_FAILED;
		text_fit(c->why, sizeof(c->why), "%s %s",
		    c->failed.code == E_NOTFOUND      ? "dns"
		    : c->failed.code == E_UNAVAILABLE ? "connection"
						      : "unauthorized",
		    c->failed.text);
		a.why = span_str(c->why);
	}
	return acme_log(x, a, judged, e);
}

/* A thread of its own: the name's owner decides how long it takes. */
static void *probe(void *arg)
{
	struct exchange *x = arg;
	struct acme_call *c = acme_call(x);
	struct span name = c->order.names[c->name];
	char host[CA_DNS_MAX + 1];
	struct buf text = {0};

	(void)span_skip(&name, "*.");
	span_copy(host, sizeof(host), name);
	add_token(&text, c);
	buf_add_str(&text, ".");
	base64_encode(
	    &text, span_of(c->account.thumbprint, SHA256_LEN), BASE64_URL);
	buf_add_u8(&text, 0);
	if (buf_check(&text, &c->failed) == E_OK)
		c->failed.code =
		    challenges[c->proof].probe(&x->front->acme->where, host,
			(const char *)text.p, &c->failed);
	buf_free(&text);
	exchange_return(x);
	return NULL;
}

static struct prober *free_prober(struct acme *a, const struct acme_call *c)
{
	struct prober *found = NULL;
	size_t own = 0;

	for (struct prober *p = a->probers; p < a->probers + ACME_PROBES; p++)
		if (!p->busy)
			found = p;
		else if (p->name == c->name &&
			 memcmp(p->ids, c->ids, sizeof(p->ids)) == 0)
			return NULL;
		else if (memcmp(p->ids, c->ids, ACME_BINDING_ID_LEN) == 0)
			own++;
	return own < ACME_PROBES_EACH ? found : NULL;
}

/* §7.5.1 */
static enum code challenge(struct exchange *x, struct err *e)
{
	struct acme_call *c = acme_call(x);
	enum code rc;

	if (c->name >= c->order.names_n || !is_offered(c, c->proof))
		return err_set(
		    e, E_NOTFOUND, "the order has no such challenge");
	if (c->jws.payload == NULL || c->order.proofs[c->name] != 0)
		return write_challenge(x, e);
	if ((c->prober = free_prober(x->front->acme, c)) == NULL)
		return err_set(e, E_UNAVAILABLE,
		    "a validation of this name, or too many validations, are "
		    "in progress; retry");
	memcpy(c->prober->ids, c->ids, sizeof(c->ids));
	c->prober->name = c->name;
	exchange_then(x, probed);
	rc = thread_start(&c->prober->thread, probe, x, e);
	c->prober->busy = x->later = rc == E_OK;
	return rc;
}

enum code acme_challenge(struct exchange *x, struct err *e)
{
	return of_order(x, 2, challenge, e);
}

/* ---- Certificates ---- */

static enum code issued(struct exchange *x, struct err *e)
{
	struct ca_acme_order *o = &acme_call(x)->order;

	o->spent = true;
	memcpy(o->serial, x->knock->issue.serial, CA_SERIAL_LEN);
	return write_order(x, e);
}

/* The answer to the first request may have been lost with its node. */
static enum code finalized_before(struct exchange *x, struct err *e)
{
	const struct knock *k = x->knock;

	return k->found != NULL &&
		       ca_same_names(&k->found->u.issue, &k->issue) &&
		       span_eq(k->found->u.issue.spki, buf_span(&k->csr.spki))
		   ? write_order(x, e)
		   : acme_refuse(x, "orderNotReady", E_DENIED,
			 "the order was already finalized with another key or "
			 "other names",
			 e);
}

static enum code finalize(struct exchange *x, struct err *e)
{
	struct acme_call *c = acme_call(x);
	struct knock *k = x->knock;
	enum code rc;

	if (!c->order.spent && acme_order_status(&c->order) != ACME_READY)
		return acme_refuse(x, "orderNotReady", E_DENIED,
		    "not all identifiers of the order are authorized", e);
	c->problem = "badCSR";
	if ((rc = base64_decode(&c->cert, json_text(c->jws.payload, "csr"),
		 BASE64_URL, e)) != E_OK ||
	    (rc = pki_csr_read(buf_span(&c->cert), &k->csr, e)) != E_OK ||
	    (rc = knock_ask(x, e)) != E_OK)
		return rc;
	if (span_eq(k->issue.spki, c->account.spki)) /* §11.1 */
		return err_set(e, E_INVAL,
		    "the account key must not be used as the certificate key");
	k->issue.order = span_of(c->ids, sizeof(c->ids));
	if (!c->order.spent)
		return knock_issue(x, 0, issued);
	memcpy(k->serial, c->order.serial, CA_SERIAL_LEN);
	c->wants_record = true;
	return acme_look(x, finalized_before);
}

enum code acme_finalize(struct exchange *x, struct err *e)
{
	return of_order(x, 0, finalize, e);
}

/* NULL: none with that serial was given here. */
static const struct ca_issue *found_here(const struct exchange *x)
{
	const struct ca_entry *en = x->knock->found;

	return en != NULL && en->u.issue.door == CA_DOOR_ACME &&
		       ca_view_issuer(x->view, en->u.issue.issuer) != NULL
		   ? &en->u.issue
		   : NULL;
}

/* By the account that ordered it, or by its own key. */
static const struct ca_issue *found_own(const struct exchange *x)
{
	const struct acme_call *c = acme_call(x);
	const struct ca_issue *i = found_here(x);

	if (i == NULL)
		return NULL;
	return (c->jws.spki.len > 0
		       ? span_eq(buf_span(&c->jws.spki), i->spki)
		       : memcmp(i->order.p, c->ids[0], CA_ACME_ID_LEN) == 0)
		   ? i
		   : NULL;
}

/* §7.4.2 */
static enum code write_certificate(struct exchange *x, struct err *e)
{
	const struct ca_issue *i = found_own(x);
	struct buf *der = &x->knock->cert;
	struct span issuer;
	enum code rc;

	if (i == NULL)
		return err_set(
		    e, E_NOTFOUND, "the account has no such certificate");
	if ((rc = cert_der(der, x->view, i, e)) != E_OK)
		return rc;
	x->type = "application/pem-certificate-chain";
	issuer = ca_view_issuer(x->view, i->issuer)->cert;
	return front_chain(
	    &(struct front_issued){.cert = buf_span(der),
		.issuer_cert = issuer,
		.above = pki_chain_above(x->view, issuer)},
	    &x->out, e);
}

enum code acme_certificate(struct exchange *x, struct err *e)
{
	enum code rc = acme_open(x, e);

	if (rc != E_OK)
		return rc;
	acme_call(x)->wants_record =
	    knock_serial(x, span_str(x->rest), NULL) == E_OK;
	return acme_identify(x, false, write_certificate, e);
}

/* §7.6 */
static enum code withdraw(struct exchange *x, struct err *e)
{
	struct acme_call *c = acme_call(x);
	const json_t *given = json_object_get(c->jws.payload, "reason");
	json_int_t reason =
	    given == NULL || json_is_null(given) || json_is_integer(given)
		? json_integer_value(given)
		: -1;
	const struct ca_issue *i = found_own(x);

	if (!c->wants_record)
		return err_set(
		    e, E_INVAL, "the certificate was not issued by this CA");
	if (i == NULL)
		return err_set(e, E_DENIED,
		    "only the account that ordered a certificate here, or the "
		    "certificate's own key, can revoke it");
	if (x->knock->is_revoked)
		return acme_refuse(x, "alreadyRevoked", E_INVAL,
		    "the certificate is already revoked", e);
	if (reason < 0 || reason > CA_REASON_CESSATION ||
	    reason == CA_REASON_CA_COMPROMISE)
		return acme_refuse(x, "badRevocationReason", E_INVAL,
		    "the revocation reason must be 0, 1, 3, 4 or 5", e);
	knock_as(x, i->profile_name, CA_VIA_BINDING, i->requester);
	return knock_withdraw(x, (enum ca_reason)reason, NULL, e);
}

enum code acme_revoke(struct exchange *x, struct err *e)
{
	enum code rc = acme_open(x, e);
	struct acme_call *c = acme_call(x);

	if (rc != E_OK)
		return rc;
	c->wants_record =
	    base64_decode(&c->cert, json_text(c->jws.payload, "certificate"),
		BASE64_URL, NULL) == E_OK &&
	    pki_cert_serial(buf_span(&c->cert), x->knock->serial, NULL) == E_OK;
	return acme_identify(x, true, withdraw, e);
}

/* ---- Renewal information: RFC 9773 ---- */

/* Has its issuer ended, or did another take its place since? */
static bool is_outdated(
    const struct ca_view *v, const struct ca_issue *i, uint64_t now_ms)
{
	const struct ca_issuer *own = ca_view_issuer(v, i->issuer);

	if (ca_is_shared(own))
		return ca_shared_outdated(v, own, i);
	for (size_t k = 0; k < v->issuers_n; k++) {
		const struct ca_issuer *is = &v->issuers[k];

		if (is->node == own->node &&
		    is->not_before_s > own->not_before_s &&
		    ca_issuer_signs(v, is, now_ms / 1000) &&
		    ca_issuer_from_ms(v, is) <= now_ms)
			return true;
	}
	return !ca_issuer_signs(v, own, now_ms / 1000);
}

/* Also by a CRL that the log does not have. */
static bool has_revoked_chain(
    const struct exchange *x, const struct ca_issue *i)
{
	const struct front_ops *ops = &x->front->ops;
	struct crl_overlay newest;
	struct buf held = {0};
	bool revoked;

	if (x->view->links_n > 0 && ops->held_crls != NULL)
		ops->held_crls(ops->ctx, &held);
	crl_overlay_make(&newest, x->view, buf_span(&held));
	revoked = ca_chain_is_revoked(&newest.view, i);
	buf_free(&held);
	return revoked;
}

/* §4.2: a window that has passed says "now". */
static enum code write_window(struct exchange *x, struct err *e)
{
	const struct ca_issue *i = found_here(x);
	uint64_t life_s, start_s, end_s;

	if (i == NULL)
		return err_set(
		    e, E_NOTFOUND, "no such certificate was ordered here");
	life_s = i->not_after_s - i->not_before_s;
	start_s = i->not_before_s + life_s / 2;
	end_s = i->not_after_s - life_s / 3;
	if (x->knock->is_revoked || has_revoked_chain(x, i) ||
	    is_outdated(x->view, i, clock_unix_ms())) {
		end_s = i->not_before_s;
		start_s = end_s - 3600; /* Caddy takes none of a second */
	}
	buf_add_str(&x->headers, "Retry-After: 300\r\n");
	return json_finish(x,
	    json_pack("{s:{s:o, s:o}}", "suggestedWindow", "start",
		json_time_s(start_s), "end", json_time_s(end_s)),
	    e);
}

/* §4.1: KEY-ID.SERIAL */
enum code acme_renewal(struct exchange *x, struct err *e)
{
	struct span id = span_str(x->rest);
	enum code rc = acme_open(x, e);
	struct acme_call *c = acme_call(x);

	(void)name_next_part(&id, '.');
	if (rc != E_OK ||
	    (rc = base64_decode(&c->cert, id, BASE64_URL, e)) != E_OK)
		return rc;
	c->wants_record = c->cert.len == CA_SERIAL_LEN;
	if (c->wants_record)
		memcpy(x->knock->serial, c->cert.p, CA_SERIAL_LEN);
	return acme_look(x, write_window);
}
