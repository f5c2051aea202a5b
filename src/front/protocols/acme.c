/* acme.c -- ACME (RFC 8555, whose sections are cited; docs/protocols/acme.md):
 * who signed a request, and accounts.
 *
 * A nonce is a time and random bytes, so that any node takes it.  Each node
 * refuses those it saw last; what comes again all the same changes nothing, for
 * an order's id is its request's hash, and all else happens only once. */
#include "front/protocols/acme.h"

#include <string.h>

#include "base/clock.h"
#include "base/text.h"
#include "base/text_file.h"
#include "ca/model/names.h"

#define NONCE_LEN 16
#define NONCE_LIFE_S 600

struct acme *acme_new(const struct front_config *c)
{
	struct acme *a = calloc(1, sizeof(*a));

	if (a == NULL)
		return NULL;
	a->where = (struct probe_config){.resolver_port = c->acme_resolver_port,
	    .http_port = c->acme_http_port,
	    .tls_port = c->acme_tls_port,
	    .loopback =
		c->listen != NULL && strncmp(c->listen, "127.", 4) == 0};
	if (c->acme_resolver != NULL)
		span_copy(a->where.resolver, sizeof(a->where.resolver),
		    span_str(c->acme_resolver));
	return a;
}

void acme_free(struct acme *a)
{
	for (size_t i = 0; a != NULL && i < ACME_PROBES; i++)
		if (a->probers[i].busy)
			pthread_join(a->probers[i].thread, NULL);
	free(a);
}

static void free_call(void *own)
{
	struct acme_call *c = own;

	jws_free(&c->jws);
	jws_free(&c->inner);
	buf_free(&c->held[0]);
	buf_free(&c->held[1]);
	buf_free(&c->cert);
	free(c);
}

/* ---- Answers ---- */

enum code acme_refuse(struct exchange *x, const char *problem, enum code rc,
    const char *why, struct err *e)
{
	acme_call(x)->problem = problem;
	return err_set(e, rc, "%s", why);
}

static void give_nonce(struct exchange *x)
{
	buf_printf(&x->headers, "Replay-Nonce: %016llx%016llx\r\n",
	    (unsigned long long)clock_unix_ms() / 1000,
	    (unsigned long long)random_u64());
}

/* §6.7 */
static void write_error(struct exchange *x, const char *why)
{
	const char *problem =
	    acme_call(x) != NULL ? acme_call(x)->problem : NULL;
	json_t *o;

	if (acme_call(x) == NULL)
		give_nonce(x);
	if (x->status < 400)
		x->status = x->rc == E_UNAUTH ? 403 : code_http(x->rc);
	if (x->status >= 429) {
		problem = x->status == 429 ? "rateLimited" : "serverInternal";
		buf_add_str(&x->headers, "Retry-After: 2\r\n");
	} else if (problem == NULL) {
		problem = x->status == 403 ? "unauthorized" : "malformed";
	}
	o = json_pack("{s:s+, s:o, s:i}", "type", ACME_ERROR, problem, "detail",
	    json_span(span_str(why)), "status", x->status);
	if (strcmp(problem, "badSignatureAlgorithm") == 0)
		json_set(o, "algorithms",
		    json_pack("[s, s, s]", "ES256", "ES384", "RS256"));
	if (json_finish(x, o, NULL) != E_OK)
		buf_clear(&x->out);
	x->type = "application/problem+json";
}

json_t *acme_url(
    const struct exchange *x, const char *what, const uint8_t *id, size_t len)
{
	char hex[4 * CA_ACME_ID_LEN + 1] = "";

	if (len > 0)
		hex_encode(hex, id, len);
	return json_sprintf(
	    "https://%.*s/acme/%s%s", SPAN_ARG(x->knock->host), what, hex);
}

void acme_header(
    struct exchange *x, const char *before, json_t *url, const char *after)
{
	x->headers.failed |= url == NULL;
	if (url != NULL)
		buf_printf(&x->headers, "%s%s%s\r\n", before,
		    json_string_value(url), after);
	json_decref(url);
}

/* ---- Requests ---- */

static bool read_hex(struct span text, uint8_t out[16])
{
	char hex[33];

	return span_copy(hex, sizeof(hex), text) &&
	       hex_decode(out, 16, hex, NULL) == E_OK;
}

/* §6.4 */
static bool is_for_here(const struct exchange *x, const struct jws *j)
{
	struct buf here = {0};
	bool is = buf_printf(&here, "https://%.*s%.*s",
		      SPAN_ARG(x->knock->host), SPAN_ARG(x->knock->path)) &&
		  span_eq(buf_span(&here), json_text(j->header, "url"));

	buf_free(&here);
	return is;
}

/* §6.5 */
static bool take_nonce(struct exchange *x)
{
	struct acme_call *c = acme_call(x);
	uint64_t now_s = clock_unix_ms() / 1000, *used;
	uint8_t nonce[NONCE_LEN], sum[SHA256_LEN];

	if (!read_hex(json_text(c->jws.header, "nonce"), nonce))
		return false;
	c->nonce_s = get_u64be(nonce);
	sha256_of(sum, span_of(nonce, sizeof(nonce)));
	used = &x->front->acme->used[get_u64be(sum) % ACME_NONCES];
	if (c->nonce_s > now_s + CA_BACKDATE_S ||
	    c->nonce_s + NONCE_LIFE_S < now_s || *used == get_u64be(sum))
		return false;
	*used = get_u64be(sum);
	return true;
}

/* §6.5.2: a nonce that is no base64url is malformed, and any other one bad. */
static enum code refuse_nonce(struct exchange *x, struct err *e)
{
	const char *nonce = json_string_value(
	    json_object_get(acme_call(x)->jws.header, "nonce"));

	if (nonce != NULL &&
	    nonce[strspn(nonce, "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
				"abcdefghijklmnopqrstuvwxyz0123456789-_")] !=
		'\0')
		return err_set(e, E_INVAL, "the nonce is not base64url");
	return acme_refuse(x, "badNonce", E_INVAL,
	    "the nonce has expired or was already used", e);
}

/* §6.2: a key that is not supported has a problem type of its own, and so has
 * an algorithm.  jws_read looks at the key after it has made the input. */
static enum code read_jws(
    struct exchange *x, const json_t *o, struct jws *out, struct err *e)
{
	enum code rc = jws_read(o, out, e);
	struct span alg = json_text(out->header, "alg");

	if (rc == E_INVAL && out->input.len > 0)
		acme_call(x)->problem = span_eq_str(alg, "ES256") ||
						span_eq_str(alg, "ES384") ||
						span_skip(&alg, "RS")
					    ? "badPublicKey"
					    : "badSignatureAlgorithm";
	return rc;
}

enum code acme_open(struct exchange *x, struct err *e)
{
	struct knock *k = x->knock;
	struct acme_call *c = k->own = calloc(1, sizeof(*c));
	struct span type = buf_span(&k->content_type);
	enum code rc;

	if (c == NULL)
		return err_nomem(e);
	if (!text_is_word(buf_span(&k->host)))
		return err_set(e, E_INVAL, "the Host header is not valid");
	give_nonce(x);
	acme_header(
	    x, "Link: <", acme_url(x, "directory", NULL, 0), ">;rel=\"index\"");
	if (x->route->method == HTTP1_GET)
		return E_OK;
	if (!text_is(text_trim(name_next_part(&type, ';')),
		"application/jose+json")) {
		x->status = 415;
		return err_set(
		    e, E_INVAL, "the body must be application/jose+json");
	}
	if ((rc = knock_json(x, e)) != E_OK ||
	    (rc = read_jws(x, k->json, &c->jws, e)) != E_OK)
		return rc;
	if (!is_for_here(x, &c->jws))
		return err_set(
		    e, E_UNAUTH, "the request was signed for another URL");
	return take_nonce(x) ? E_OK : refuse_nonce(x, e);
}

static enum code read_rows(
    struct exchange *x, const struct ca *ca, struct err *e)
{
	struct acme_call *c = acme_call(x);
	enum code rc = E_OK;

	c->key_taken = c->inner.spki.len > 0 &&
		       acme_account_of(ca, x->view, buf_span(&c->inner.spki),
			   c->holder, e) == E_OK;
	if (c->jws.spki.len > 0)
		rc = acme_account_of(
		    ca, x->view, buf_span(&c->jws.spki), c->ids[0], e);
	if (rc == E_OK)
		rc = acme_account_get(
		    ca, c->ids[0], &c->held[0], &c->account, e);
	c->has_account = rc == E_OK;
	if (rc == E_OK && c->wants_order) {
		rc = acme_order_get(ca, c->ids[1], &c->held[1], &c->order, e);
		c->has_order = rc == E_OK && memcmp(c->order.account, c->ids[0],
						 CA_ACME_ID_LEN) == 0;
	}
	if ((rc == E_OK || rc == E_NOTFOUND) && c->wants_record)
		rc = knock_find_in(x, ca, e);
	return rc == E_NOTFOUND ? E_OK : rc;
}

/* On the node loop's thread. */
static void on_glance(void *arg, const struct ca *ca)
{
	struct exchange *x = arg;

	x->rc = ca != NULL ? read_rows(x, ca, &x->err)
			   : err_set(&x->err, E_UNAVAILABLE, NO_STATE);
	exchange_return(x);
}

enum code acme_look(struct exchange *x, http_handler *next)
{
	exchange_then(x, next);
	x->front->ops.glance(x->front->ops.ctx, on_glance, x);
	return E_OK;
}

enum code acme_log(
    struct exchange *x, struct ca_acme a, http_handler *next, struct err *e)
{
	const struct acme_call *c = acme_call(x);

	memcpy(a.account, c->ids[0], CA_ACME_ID_LEN);
	memcpy(a.order, c->ids[1], CA_ACME_ID_LEN);
	a.signer = c->account.spki;
	return knock_propose(
	    x, &(struct ca_entry){.kind = CA_ACME, .u.acme = a}, next, e);
}

static enum code no_account(struct exchange *x, struct err *e)
{
	return acme_refuse(x, "accountDoesNotExist", E_INVAL,
	    "there is no such account, or its external account binding was "
	    "removed",
	    e);
}

/* §7.3.6 */
static enum code deactivated(struct exchange *x, struct err *e)
{
	x->status = 401;
	return acme_refuse(
	    x, "unauthorized", E_UNAUTH, "the account is deactivated", e);
}

static enum code verify(struct exchange *x, struct span spki, struct err *e)
{
	enum code rc = jws_verify(&acme_call(x)->jws, spki, e);

	return rc == E_UNSUPPORTED
		   ? acme_refuse(x, "badSignatureAlgorithm", E_INVAL,
			 "the signature algorithm is not supported", e)
		   : rc;
}

static enum code check_account(struct exchange *x, struct err *e)
{
	const struct acme_call *c = acme_call(x);
	struct acme_binding b;
	enum code rc;

	if (!c->has_account || !acme_binding_of(x->view, c->ids[0], &b))
		return no_account(x, e);
	if ((rc = verify(x, c->account.spki, e)) != E_OK)
		return rc;
	if (c->account.deactivated)
		return deactivated(x, e);
	knock_as(x, b.profile->name, CA_VIA_BINDING, b.client->name);
	if (c->wants_order && !c->has_order)
		return err_set(e, E_NOTFOUND,
		    "the account has no such order, or it has expired");
	return c->handle(x, e);
}

static enum code look_current(struct exchange *x, struct err *e)
{
	(void)e;
	return acme_look(x, check_account);
}

/* Only the id at its end counts: an account is the same by any node's name. */
static bool read_kid(struct span url, uint8_t id[CA_ACME_ID_LEN])
{
	const size_t len = 2 * CA_ACME_ID_LEN;

	return url.len > len &&
	       read_hex(span_of(url.p + url.len - len, len), id);
}

/* The last request may have gone to another node, so a quorum is asked: for who
 * knows a binding's id, which no stranger does. */
enum code acme_identify(
    struct exchange *x, bool by_key, http_handler *next, struct err *e)
{
	struct acme_call *c = acme_call(x);
	struct span kid = json_text(c->jws.header, "kid");
	struct acme_binding b;
	enum code rc;

	c->handle = next;
	if ((kid.len > 0) == (c->jws.spki.len > 0) || (kid.len == 0 && !by_key))
		return err_set(e, E_INVAL,
		    "this request must be signed by an account, with kid and "
		    "without jwk");
	if (kid.len == 0) {
		rc = verify(x, buf_span(&c->jws.spki), e);
		return rc == E_OK ? acme_look(x, next) : rc;
	}
	if (!read_kid(kid, c->ids[0]) ||
	    !acme_binding_of(x->view, c->ids[0], &b))
		return no_account(x, e);
	exchange_then(x, look_current);
	x->front->ops.glance_wait(x->front->ops.ctx, exchange_confirmed, x);
	return E_OK;
}

/* ---- Accounts ---- */

/* §7.3.  Contacts are personal data and the log is permanent, so an answer only
 * repeats those of its request (ADR 51).  NULL: it has no list of strings. */
static json_t *contacts_of(const json_t *payload)
{
	json_t *list = json_object_get(payload, "contact");

	for (size_t i = 0; i < json_array_size(list); i++)
		if (!json_is_string(json_array_get(list, i)))
			return NULL;
	return json_is_array(list) ? list : NULL;
}

static enum code write_account(struct exchange *x, struct err *e)
{
	const struct acme_call *c = acme_call(x);
	json_t *o = json_pack("{s:s}", "status",
	    c->account.deactivated ? "deactivated" : "valid");
	json_t *contacts = contacts_of(c->jws.payload);

	if (contacts != NULL)
		json_set(o, "contact", json_incref(contacts));
	json_set(
	    o, "orders", acme_url(x, "orders/", c->ids[0], CA_ACME_ID_LEN));
	if (x->status == 201) /* §7.3.4 */
		json_set(o, "externalAccountBinding",
		    json_incref(json_object_get(
			c->jws.payload, "externalAccountBinding")));
	acme_header(x,
	    "Location: ", acme_url(x, "account/", c->ids[0], CA_ACME_ID_LEN),
	    "");
	return json_finish(x, o, e);
}

static enum code take_key(
    struct exchange *x, const struct jws *of, struct err *e)
{
	struct ca_acme a = {
	    .step = CA_ACME_ACCOUNT, .becomes.spki = buf_span(&of->spki)};

	memcpy(a.becomes.thumbprint, of->thumbprint, SHA256_LEN);
	if (acme_call(x)->has_account)
		a.becomes.changed_s = acme_call(x)->nonce_s;
	return acme_log(x, a, write_account, e);
}

/* §7.3.4 */
static enum code check_binding(
    struct exchange *x, struct acme_binding *b, struct err *e)
{
	struct acme_call *c = acme_call(x);
	const json_t *o =
	    json_object_get(c->jws.payload, "externalAccountBinding");
	uint8_t key[SHA256_LEN];
	enum code rc;

	if (!json_is_object(o))
		return acme_refuse(x, "externalAccountRequired", E_UNAUTH,
		    "an external account binding is required; an operator "
		    "creates one with quorate profile admit --new-binding",
		    e);
	if ((rc = jws_read(o, &c->inner, e)) != E_OK)
		return err_wrap(e, rc, "externalAccountBinding");
	if (!acme_binding_named(x->view, json_text(c->inner.header, "kid"), b))
		return err_set(
		    e, E_UNAUTH, "no external account binding has that key id");
	acme_binding_key(
	    b->client->check, json_text(c->inner.header, "kid"), key);
	if (!jws_has_mac(&c->inner, span_of(key, sizeof(key))) ||
	    !is_for_here(x, &c->inner) ||
	    !jwk_is(c->inner.payload, c->jws.thumbprint))
		return err_set(e, E_UNAUTH,
		    "the external account binding is not signed with its key "
		    "(HS256) for this account and URL");
	return E_OK;
}

/* §7.3.  The id follows from the first key: sent again, this makes no other. */
static enum code make_account(struct exchange *x, struct err *e)
{
	struct acme_call *c = acme_call(x);
	struct acme_binding b = {0};
	enum code rc;

	if (c->jws.spki.len == 0) /* §6.2 */
		return err_set(e, E_INVAL,
		    "a request for a new account must have jwk and no kid");
	if (c->has_account)
		return c->account.deactivated ? deactivated(x, e)
					      : write_account(x, e);
	if (json_is_true(json_object_get(c->jws.payload, "onlyReturnExisting")))
		return no_account(x, e);
	if ((rc = check_binding(x, &b, e)) != E_OK)
		return rc;
	memcpy(c->ids[0], c->jws.thumbprint, CA_ACME_ID_LEN);
	memcpy(c->ids[0], b.id, sizeof(b.id));
	x->status = 201;
	return take_key(x, &c->jws, e);
}

/* §7.3.6.  Contacts are not kept: nobody is written to. */
static enum code update_account(struct exchange *x, struct err *e)
{
	struct acme_call *c = acme_call(x);
	uint8_t id[CA_ACME_ID_LEN];

	if (!read_hex(span_str(x->rest), id) ||
	    memcmp(id, c->ids[0], sizeof(id)) != 0)
		return err_set(
		    e, E_DENIED, "the URL belongs to another account");
	if (!span_eq_str(json_text(c->jws.payload, "status"), "deactivated"))
		return write_account(x, e);
	c->account.deactivated = true;
	return acme_log(x,
	    (struct ca_acme){.step = CA_ACME_ACCOUNT, .becomes = c->account},
	    write_account, e);
}

static enum code take_free_key(struct exchange *x, struct err *e)
{
	const struct acme_call *c = acme_call(x);
	enum code rc = verify(x, c->account.spki, e); /* it was read anew */

	if (rc != E_OK)
		return rc;
	if (!c->key_taken)
		return take_key(x, &c->inner, e);
	acme_header(x,
	    "Location: ", acme_url(x, "account/", c->holder, CA_ACME_ID_LEN),
	    "");
	return err_set(e, E_CONFLICT, "an account already has that key");
}

/* §7.3.5 */
static enum code change_key(struct exchange *x, struct err *e)
{
	struct acme_call *c = acme_call(x);
	enum code rc = read_jws(x, c->jws.payload, &c->inner, e);

	if (rc != E_OK)
		return rc;
	if (jws_verify(&c->inner, buf_span(&c->inner.spki), NULL) != E_OK ||
	    !is_for_here(x, &c->inner) ||
	    !span_eq(json_text(c->inner.payload, "account"),
		json_text(c->jws.header, "kid")) ||
	    !jwk_is(json_object_get(c->inner.payload, "oldKey"),
		c->account.thumbprint))
		return err_set(e, E_INVAL,
		    "the inner JWS must be signed by the new key and name this "
		    "account, its old key and this URL");
	return acme_look(x, take_free_key);
}

/* ---- The table ---- */

static enum code new_account(struct exchange *x, struct err *e)
{
	enum code rc = acme_open(x, e);

	return rc == E_OK ? acme_identify(x, true, make_account, e) : rc;
}

static enum code account(struct exchange *x, struct err *e)
{
	enum code rc = acme_open(x, e);

	return rc == E_OK ? acme_identify(x, false, update_account, e) : rc;
}

static enum code key_change(struct exchange *x, struct err *e)
{
	enum code rc = acme_open(x, e);

	return rc == E_OK ? acme_identify(x, false, change_key, e) : rc;
}

/* §7.1.1 */
static enum code write_directory(struct exchange *x, struct err *e)
{
	static const char *const rows[][2] = {{"newNonce", "new-nonce"},
	    {"newAccount", "new-account"}, {"newOrder", "new-order"},
	    {"revokeCert", "revoke"}, {"keyChange", "key-change"},
	    {"renewalInfo", "renewal"}};
	json_t *o =
	    json_pack("{s:{s:b}}", "meta", "externalAccountRequired", true);

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
		json_set(o, rows[i][0], acme_url(x, rows[i][1], NULL, 0));
	return json_finish(x, o, e);
}

/* §7.2 */
static enum code write_nonce(struct exchange *x, struct err *e)
{
	(void)e;
	x->status = x->http.head_only ? 200 : 204;
	return E_OK;
}

/* §6.3: these two answer GET, and an account's POST-as-GET. */
static enum code get(struct exchange *x, http_handler *write, struct err *e)
{
	enum code rc = acme_open(x, e);

	if (rc != E_OK)
		return rc;
	return x->route->method == HTTP1_GET
		   ? write(x, e)
		   : acme_identify(x, false, write, e);
}

static enum code directory(struct exchange *x, struct err *e)
{
	return get(x, write_directory, e);
}

static enum code new_nonce(struct exchange *x, struct err *e)
{
	return get(x, write_nonce, e);
}

static const struct route routes[] = {
    {HTTP1_GET, "/acme/directory", 0, 0, directory},
    {HTTP1_GET, "/acme/new-nonce", 0, 0, new_nonce},
    {HTTP1_POST, "/acme/directory", 0, 0, directory},
    {HTTP1_POST, "/acme/new-nonce", 0, 0, new_nonce},
    {HTTP1_GET, "/acme/renewal/*", 0, 0, acme_renewal},
    {HTTP1_POST, "/acme/new-account", 0, 0, new_account},
    {HTTP1_POST, "/acme/account/*", 0, 0, account},
    {HTTP1_POST, "/acme/key-change", 0, 0, key_change},
    {HTTP1_POST, "/acme/new-order", 0, 0, acme_new_order},
    {HTTP1_POST, "/acme/order/*", 0, 0, acme_order},
    {HTTP1_POST, "/acme/orders/*", 0, 0, acme_orders},
    {HTTP1_POST, "/acme/authz/*", 0, 0, acme_authorization},
    {HTTP1_POST, "/acme/challenge/*", 0, 0, acme_challenge},
    {HTTP1_POST, "/acme/finalize/*", 0, 0, acme_finalize},
    {HTTP1_POST, "/acme/cert/*", 0, 0, acme_certificate},
    {HTTP1_POST, "/acme/revoke", 0, 0, acme_revoke},
};

static bool owns(const struct http1_request *r)
{
	struct span path = r->path;

	return span_skip(&path, "/acme/");
}

const struct door door_acme = {.id = CA_DOOR_ACME,
    .routes = routes,
    .routes_n = sizeof(routes) / sizeof(routes[0]),
    .owns = owns,
    .write_error = write_error,
    .free_own = free_call};
