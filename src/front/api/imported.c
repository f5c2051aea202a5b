/* imported.c -- /v1/imported: other CAs' certificates are uploaded, listed and
 * shown. */
#include "ca/state/imported.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/text.h"
#include "ca/apply/upgrade.h"
#include "ca/model/serial_sign.h"
#include "front/api/converted.h"
#include "front/api/search.h"
#include "pki/pki.h"

#define BATCHES_MAX 64        /* read for one page */
#define ANSWER_MAX (8U << 20) /* bytes of items in one answer */
#define FINGERPRINT_DIGITS_MIN 8

struct listing {
	const struct ca *ca;
	const struct ca_view *v;
	struct search query;
	bool pem;
	uint64_t limit;
	size_t bytes;
	json_t *certs;
};

/* ---- One certificate ---- */

static json_t *lines_json(struct span rest)
{
	json_t *list = json_array();
	struct span line;

	while (span_line(&rest, &line))
		json_array_append_new(list, json_span(line));
	return list;
}

/* What an earlier log had recorded of the request. */
static json_t *record_json(const struct inventory_item *it)
{
	static const char *const names[] = {"index", "time", "cluster", "via",
	    "requester", "pod_name", "pod_uid", "parent"};
	json_t *o = it->notes.len > 0 && !serial_sign_is_negative(it)
			? json_object()
			: json_null();

	for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++) {
		struct span value = inventory_note(it, names[i]);

		if (value.len > 0)
			json_set(o, names[i], json_span(value));
	}
	return o;
}

static json_t *revoked_json(const struct imported_status *st)
{
	return st->revoked
		   ? json_pack("{s:o, s:s}", "time", json_time_s(st->revoked_s),
			 "reason", inventory_reason_name(st->reason))
		   : json_null();
}

json_t *imported_pem_json(struct span der)
{
	struct buf pem = {0};
	json_t *text = pki_pem_add(&pem, "CERTIFICATE", der, NULL) == E_OK
			   ? json_span(buf_span(&pem))
			   : NULL;

	buf_free(&pem);
	return text;
}

json_t *imported_json(const struct imported *cert,
    const struct imported_status *st, uint64_t now_s)
{
	const struct inventory_item *it = &cert->item;
	const char *state =
	    cert_state_name(search_imported_state(it, st, now_s));
	json_t *o = json_object();
	uint8_t id[SHA256_LEN];

	inventory_id(it, id);
	json_set(o, "imported", json_true());
	json_set(o, "serial", json_hex(it->serial.p, it->serial.len));
	if (serial_sign_is_negative(it))
		json_set(o, "serial_negative", json_true());
	json_set(o, "sha256", json_hex(id, sizeof(id)));
	json_set(o, "subject", json_span(it->subject));
	json_set(o, "names", lines_json(it->names));
	json_set(o, "issuer_name", json_span(it->issuer));
	json_set(o, "issuer", json_hex(it->key_id.p, it->key_id.len));
	json_set(o, "not_before", json_time_s(it->from_s));
	json_set(o, "not_after", json_time_s(it->until_s));
	json_set(o, "state", json_string(state));
	json_set(o, "revoked", revoked_json(st));
	json_set(
	    o, "crl", st->crl_s != 0 ? json_time_s(st->crl_s) : json_null());
	json_set(o, "record", record_json(it));
	json_set(o, "source", json_span(cert->source));
	json_set(o, "index", json_u64(cert->index));
	json_set(o, "time", json_time_ms(cert->time_ms));
	converted_add_members(o, it);
	return o;
}

static enum code add_cert(void *arg, const struct imported *cert, struct err *e)
{
	struct listing *l = arg;
	struct imported_status st;
	json_t *o;
	enum code rc = imported_status(l->ca, &cert->item, &st, e);

	if (rc != E_OK ||
	    !search_wants(&l->query,
		search_imported_state(&cert->item, &st, l->query.now_s)))
		return rc;
	o = imported_json(cert, &st, l->query.now_s);
	if (l->pem)
		json_set(o, "pem", imported_pem_json(cert->item.der));
	if (json_failed(o)) {
		json_decref(o);
		return err_nomem(e);
	}
	if (json_array_append_new(l->certs, o) != 0)
		return err_nomem(e);
	l->bytes += cert->item.whole.len;
	return json_array_size(l->certs) < l->limit && l->bytes < ANSWER_MAX
		   ? E_OK
		   : E_EXHAUSTED;
}

static enum code add_matching(
    void *arg, const struct imported *cert, struct err *e)
{
	const struct listing *l = arg;
	bool first = false;
	enum code rc =
	    search_matches_imported(&l->query, l->v->trust_domain, cert)
		? imported_is_first(l->ca, cert, &first, e)
		: E_OK;

	return rc == E_OK && first ? add_cert(arg, cert, e) : rc;
}

/* ---- GET /v1/imported ---- */

static enum code read_query(
    struct listing *l, const struct exchange *x, uint64_t *at, struct err *e)
{
	enum code rc;

	*l = (struct listing){.v = x->view,
	    .pem = exchange_query(x, "pem") != NULL,
	    .limit = LIST_LIMIT_DEFAULT};
	if ((rc = query_search(x, &l->query, e)) != E_OK ||
	    (rc = query_u64(x, "after", INT64_MAX, at, e)) != E_OK)
		return rc;
	l->query.issuer_name = query_span(x, "issuer");
	if (l->query.name.len == 0)
		l->query.name = query_span(x, "search");
	return query_u64(x, "limit", LIST_LIMIT_MAX, &l->limit, e);
}

enum code imported_list(struct exchange *x, struct err *e)
{
	struct listing l;
	struct read r;
	uint64_t at = 0;
	json_t *o;
	enum code rc = read_query(&l, x, &at, e);

	if (rc != E_OK || (rc = read_open(&r, x, e)) != E_OK)
		return rc;
	l.ca = r.ca;
	l.certs = json_array();
	for (int i = 0; rc == E_OK && l.limit > 0 && i < BATCHES_MAX; i++)
		rc = imported_next_batch(r.ca, &at, add_matching, &l, e);
	read_close(&r);
	o = json_object();
	json_set(o, "certs", l.certs);
	json_set(o, "next", rc == E_NOTFOUND ? json_null() : json_u64(at));
	if (rc == E_OK || rc == E_NOTFOUND || rc == E_EXHAUSTED)
		return json_finish(x, o, e);
	json_decref(o);
	return rc;
}

/* ---- GET /v1/imported/HEX ---- */

/* An odd number of digits gets a 0 before it, or after it. */
static bool read_hex(
    uint8_t *out, struct span *octets, const char *digits, bool pad_before)
{
	char even[2 * INVENTORY_ID_MAX + 2];
	size_t len = strlen(digits);

	if (len == 0 || len > 2 * (size_t)INVENTORY_ID_MAX)
		return false;
	snprintf(even, sizeof(even), "%s%s",
	    len % 2 != 0 && pad_before ? "0" : "", digits);
	*octets = span_of(out, strlen(even) / 2);
	even[2 * octets->len] = '\0';
	return hex_decode(out, octets->len, even, NULL) == E_OK;
}

enum code imported_show(struct exchange *x, struct err *e)
{
	struct listing l = {.pem = true,
	    .limit = LIST_LIMIT_MAX,
	    .query.now_s = clock_unix_ms() / 1000};
	uint8_t bytes[INVENTORY_ID_MAX];
	struct span id;
	struct read r;
	enum code rc;

	if (!read_hex(bytes, &id, x->rest, true))
		return err_set(e, E_INVAL,
		    "a serial or a fingerprint must be hexadecimal digits");
	if ((rc = read_open(&r, x, e)) != E_OK)
		return rc;
	l.ca = r.ca;
	l.certs = json_array();
	rc = imported_by_serial(r.ca, id, add_cert, &l, e);
	if (rc == E_OK && json_array_size(l.certs) == 0 &&
	    strlen(x->rest) >= FINGERPRINT_DIGITS_MIN &&
	    read_hex(bytes, &id, x->rest, false))
		rc = imported_by_fingerprint(r.ca, id, add_cert, &l, e);
	read_close(&r);
	if (rc == E_OK || rc == E_EXHAUSTED)
		return json_finish(x, json_pack("{s:o}", "certs", l.certs), e);
	json_decref(l.certs);
	return rc;
}

/* ---- POST /v1/imported/known ---- */

static enum code add_known(
    struct buf *out, const struct ca *ca, const uint8_t *id, struct err *e)
{
	enum code rc = imported_expects(ca, id, e);
	uint8_t mark = 'a';

	if (rc == E_NOTFOUND) {
		rc = imported_has(ca, id, e);
		mark = rc == E_OK ? 'y' : 'n';
	}
	buf_add_u8(out, mark);
	return rc == E_NOTFOUND ? E_OK : rc;
}

enum code imported_known(struct exchange *x, struct err *e)
{
	struct span ids = buf_span(&x->http.body);
	struct buf marks = {0};
	struct read r;
	enum code rc;

	if (ids.len % SHA256_LEN != 0)
		return err_set(e, E_INVAL,
		    "the body must be SHA-256 hashes of 32 bytes each");
	if ((rc = read_open(&r, x, e)) != E_OK)
		return rc;
	for (size_t at = 0; rc == E_OK && at < ids.len; at += SHA256_LEN)
		rc = add_known(&marks, r.ca, ids.p + at, e);
	read_close(&r);
	if (rc == E_OK && (rc = buf_check(&marks, e)) == E_OK)
		rc = json_finish(x,
		    json_pack("{s:o}", "known", json_span(buf_span(&marks))),
		    e);
	buf_free(&marks);
	return rc;
}

/* ---- POST /v1/imported ---- */

struct upload {
	struct exchange *x;
	struct ca_entry entry; /* borrows the request's body */
};

/* On the node loop's thread. */
static void on_applied(void *arg, const struct front_applied *r)
{
	struct exchange *x = ((struct upload *)arg)->x;
	bool repeated = r->code == E_EXISTS ||
			(r->code == E_OK && r->outcome == CA_REPEATED);

	free(arg);
	x->logged = repeated || r->index != 0;
	if (repeated || r->code == E_OK)
		x->rc = json_finish(x,
		    json_pack("{s:s, s:o}", "outcome",
			repeated ? "repeated" : "ok", "index",
			repeated ? json_null() : json_u64(r->index)),
		    &x->err);
	else
		x->rc = err_set(&x->err, r->code, "%s", r->why);
	exchange_return(x);
}

enum code imported_post(struct exchange *x, struct err *e)
{
	const struct front_ops *ops = &x->front->ops;
	struct span body = buf_span(&x->http.body);
	struct inventory_batch b;
	struct upload *u;
	enum code rc =
	    ca_level_check(x->view->level, CA_LEVEL_1_1, "an import", e);

	if (rc != E_OK)
		return rc;
	if (!inventory_batch_read(body, &b) || b.whole.len != body.len)
		return err_set(e, E_INVAL,
		    "the body is not a batch of imported certificates");
	if ((u = calloc(1, sizeof(*u))) == NULL)
		return err_nomem(e);
	u->x = x;
	u->entry.kind = CA_IMPORT;
	u->entry.u.import = body;
	x->later = true;
	ops->propose(ops->ctx, &u->entry, on_applied, u);
	return E_OK;
}
