/* certs.c -- certificates in the log or in the journal: a list, and one in
 * full. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/text.h"
#include "ca/model/holders.h"
#include "front/api/converted.h"
#include "front/api/enforcement.h"
#include "front/api/revoked.h"
#include "front/api/search.h"
#include "front/api/unmerged.h"
#include "front/core/service.h"
#include "pki/pki.h"

#define LOOKED_MAX 10000
#define SERIAL_DIGITS_MIN 8

enum code cert_der(struct buf *der, const struct ca_view *v,
    const struct ca_issue *i, struct err *e)
{
	const struct ca_issuer *is = ca_view_issuer(v, i->issuer);
	struct pki_issuer from;
	enum code rc;

	if (is == NULL)
		return err_set(e, E_CORRUPT, "the record's issuer is unknown");
	rc = pki_issuer_from_cert(is->cert, &from, e);
	if (rc == E_OK)
		rc = pki_leaf_der(der, i, &from, e);
	return rc == E_INVAL /* the log's fault, not the caller's */
		   ? err_wrap(e, E_CORRUPT, "rebuilding the certificate")
		   : rc;
}

static json_t *sha256_json(const struct ca_view *v, const struct ca_issue *i)
{
	struct buf der = {0};
	uint8_t sum[SHA256_LEN];
	enum code rc = cert_der(&der, v, i, NULL);

	sha256_of(sum, buf_span(&der));
	buf_free(&der);
	return rc == E_OK ? json_hex(sum, sizeof(sum)) : json_null();
}

json_t *cert_json(const struct ca *ca, const struct ca_view *v,
    const struct ca_record *rec, const struct ca_issue *i,
    const struct issued_status *status)
{
	json_t *o = json_issue(rec, i);

	json_set(o, "sha256", sha256_json(v, i));
	json_set(o, "revoked",
	    status->listed ? revoked_json(ca, v, rec->index, i, status)
			   : json_null());
	json_set(o, "outcome",
	    json_string(rec->outcome == CA_OK ? "ok" : "refused"));
	json_set(o, "state", json_string(cert_state_name(status->state)));
	json_set(o, "issuer_revoked", json_boolean(status->issuer_revoked));
	return o;
}

static struct issued_status unmerged_status(
    const struct ca *ca, const struct ca_view *v, const struct ca_issue *i)
{
	struct issued_status status;
	enum code rc =
	    search_status(ca, v, i, clock_unix_ms() / 1000, &status, NULL);

	return rc == E_OK ? status : (struct issued_status){0};
}

/* It has no log index yet. */
static json_t *unmerged_json(
    const struct ca *ca, const struct ca_view *v, const struct ca_issue *i)
{
	const struct issued_status status = unmerged_status(ca, v, i);
	json_t *o = cert_json(
	    ca, v, &(struct ca_record){.time_ms = i->offline_ms}, i, &status);

	json_set(o, "index", json_null());
	return o;
}

/* ---- GET /v1/certs ---- */

/* What is asked for, and how far that has come. */
struct listing {
	struct search query;
	struct span pod_uid; /* by the index, oldest first; empty: any */
	bool back;           /* the newest first */
	uint64_t at, limit;
	/* What a revocation of them would take, and only that. */
	bool revocable;
	uint64_t *alive;
	size_t alive_n;
	json_t *certs;
	struct ca_view *v;
	const struct ca *ca; /* only for the journal */
};

/* Key ids, with commas between them. */
static enum code read_issuers(
    struct ca_select *s, const char *list, struct err *e)
{
	const size_t len = 2 * CA_KEY_ID_LEN;
	char hex[2 * CA_KEY_ID_LEN + 1];

	for (;; list += len + 1) {
		snprintf(hex, sizeof(hex), "%s", list);
		if (s->issuers_n == CA_LIST_MAX ||
		    hex_decode(s->issuers[s->issuers_n++], CA_KEY_ID_LEN, hex,
			NULL) != E_OK ||
		    (list[len] != ',' && list[len] != '\0'))
			return err_set(e, E_INVAL,
			    "an issuer must be given as a key id of %zu "
			    "hexadecimal digits",
			    len);
		if (list[len] == '\0')
			return E_OK;
	}
}

static bool is_search(const struct exchange *x)
{
	return exchange_query(x, "cursor") != NULL;
}

static enum code read_query(
    struct listing *l, const struct exchange *x, struct err *e)
{
	const char *issuers = exchange_query(x, "issuer");
	enum code rc;

	*l = (struct listing){.pod_uid = query_span(x, "pod_uid"),
	    .back = exchange_query(x, "before") != NULL,
	    .revocable = exchange_query(x, "revocable") != NULL,
	    .limit = LIST_LIMIT_DEFAULT};
	if ((rc = query_search(x, &l->query, e)) != E_OK ||
	    (rc = query_u64(x, "after", UINT64_MAX, &l->at, e)) != E_OK ||
	    (rc = query_u64(x, "before", UINT64_MAX, &l->at, e)) != E_OK ||
	    (rc = query_u64(x, "limit", LIST_LIMIT_MAX, &l->limit, e)) != E_OK)
		return rc;
	if (l->pod_uid.len > 0 &&
	    (l->back || l->revocable || l->query.identity.len > 0))
		return err_set(e, E_INVAL,
		    "pod_uid cannot be combined with before, revocable or "
		    "identity; use pod");
	return issuers == NULL || (issuers[0] == '\0' && is_search(x))
		   ? E_OK
		   : read_issuers(&l->query.select, issuers, e);
}

/* A renewal's entry names no pod, but its record has that of its parent. */
static enum code add_holders(
    json_t *cert, const struct ca *ca, uint64_t index, struct err *e)
{
	struct span all;
	enum code rc = ca_record_holders(ca, index, &all, e);
	const struct holders h = holders_read(all);

	json_set(cert, "holders",
	    json_pack("{s:o, s:o, s:o}", "pod_uid", json_span(h.pod),
		"agent_uid", json_span(h.agent), "machine",
		json_span(h.machine)));
	return rc;
}

/* If it is one of those that are asked for. */
static enum code add_cert(struct listing *l, const struct ca *ca,
    const struct ca_record *rec, struct err *e)
{
	const struct search *q = &l->query;
	struct issued_status status;
	struct wire_memory *mem;
	enum code rc;
	struct ca_entry *en = issue_decode(rec, &mem, &rc, e);

	if (en == NULL)
		return rc;
	if ((l->revocable || search_matches(q, &en->u.issue, rec->time_ms)) &&
	    (rc = search_status(
		 ca, l->v, &en->u.issue, q->now_s, &status, e)) == E_OK &&
	    search_wants(q, status.state)) {
		json_t *cert = cert_json(ca, l->v, rec, &en->u.issue, &status);

		if (l->revocable && en->u.issue.has_parent &&
		    en->u.issue.door == 0)
			rc = add_holders(cert, ca, rec->index, e);
		if (json_array_append_new(l->certs, cert) != 0)
			rc = err_nomem(e);
	}
	wire_free(mem);
	free(en);
	return rc;
}

static enum code next_alive(struct listing *l, const struct ca *ca,
    struct ca_record *rec, struct err *e)
{
	for (size_t i = 0; i < l->alive_n; i++) {
		size_t k = l->back ? l->alive_n - 1 - i : i;

		if (l->back ? l->alive[k] < l->at : l->alive[k] > l->at)
			return ca_record_get(ca, l->alive[k], rec, e);
	}
	return E_NOTFOUND;
}

static enum code next_record(struct listing *l, const struct ca *ca,
    struct ca_record *rec, struct err *e)
{
	enum code rc =
	    l->revocable ? next_alive(l, ca, rec, e)
	    : l->pod_uid.len > 0
		? ca_record_next_of_pod(ca, l->pod_uid, l->at, rec, e)
	    : l->back ? ca_record_prev(ca, l->query.identity, l->at, rec, e)
		      : ca_record_next(ca, l->query.identity, l->at, rec, e);

	/* Records' times only grow. */
	if (rc == E_OK && l->back && rec->time_ms < l->query.select.since_ms)
		return E_NOTFOUND;
	return rc;
}

/* Backwards from that time on.  Records' times only grow. */
static enum code skip_newer(
    struct listing *l, const struct ca *ca, struct err *e)
{
	uint64_t low = 0, high = l->at;
	struct ca_record rec;

	while (low < high) {
		uint64_t mid = low + (high - low) / 2;
		enum code rc = ca_record_next(ca, SPAN_EMPTY, mid, &rec, e);

		if (rc != E_OK && rc != E_NOTFOUND)
			return rc;
		if (rc == E_OK && rec.time_ms <= l->query.until_ms)
			low = rec.index;
		else
			high = mid;
	}
	if (low < l->at)
		l->at = low + 1;
	return E_OK;
}

/* Until there are enough, or so many were looked at that somebody else is to
 * have his turn.  E_NOTFOUND: that was all. */
static enum code list_page(
    struct listing *l, const struct ca *ca, struct err *e)
{
	struct ca_record rec;
	enum code rc = E_OK;

	for (int looked = 0; rc == E_OK && looked < LOOKED_MAX &&
			     json_array_size(l->certs) < l->limit;
	     looked++) {
		if ((rc = next_record(l, ca, &rec, e)) != E_OK)
			break;
		l->at = rec.index;
		rc = add_cert(l, ca, &rec, e);
	}
	return rc;
}

static enum code search_page(
    struct exchange *x, const struct listing *l, struct err *e)
{
	if (l->revocable || l->pod_uid.len > 0 ||
	    exchange_query(x, "after") != NULL)
		return err_set(e, E_INVAL,
		    "cursor cannot be combined with after, revocable or "
		    "pod_uid");
	return certs_search(x, &l->query, l->back ? l->at : UINT64_MAX, e);
}

enum code certs_list(struct exchange *x, struct err *e)
{
	struct listing l;
	struct read r;
	bool incomplete;
	json_t *o;
	enum code rc = read_query(&l, x, e);

	if (rc == E_OK && is_search(x))
		return search_page(x, &l, e);
	if (rc == E_OK && query_span(x, "origin").len > 0)
		return err_set(e, E_INVAL, "origin needs cursor=start");
	if (rc != E_OK || (rc = read_open(&r, x, e)) != E_OK)
		return rc;
	l.certs = json_array();
	rc = ca_view_load(r.ca, &l.v, e);
	if (rc == E_OK && l.revocable)
		rc = ca_select_alive(
		    r.ca, &l.query.select, &l.alive, &l.alive_n, e);
	if (rc == E_OK && l.back && l.query.until_ms != 0)
		rc = skip_newer(&l, r.ca, e);
	if (rc == E_OK)
		rc = list_page(&l, r.ca, e);
	read_close(&r);
	ca_view_unref(l.v);
	free(l.alive);
	incomplete = rc == E_OK && json_array_size(l.certs) < l.limit;
	o = json_object();
	json_set(o, "certs", l.certs);
	json_set(o, "next", rc == E_OK ? json_u64(l.at) : json_null());
	json_set(o, "incomplete", json_boolean(incomplete));
	if (rc == E_OK || rc == E_NOTFOUND)
		return json_finish(x, o, e);
	json_decref(o);
	return rc;
}

/* ---- GET /v1/offline/certs ---- */

static enum code next_unmerged(const struct listing *l, const struct front *f,
    struct unmerged *u, struct err *e)
{
	enum code rc;

	while ((rc = unmerged_next(u, f, CA_ISSUE, e)) == E_OK) {
		const struct ca_issue *i = &u->entry->u.issue;

		if (search_matches(&l->query, i, i->offline_ms) &&
		    search_wants(
			&l->query, unmerged_status(l->ca, l->v, i).state) &&
		    (l->query.identity.len == 0 ||
			span_eq(l->query.identity, i->uri)) &&
		    (l->pod_uid.len == 0 || span_eq(l->pod_uid, i->pod_uid)))
			break;
	}
	return rc;
}

/* Moves the cursor to where the last l->limit that match begin. */
static enum code skip_older(const struct listing *l, const struct front *f,
    struct unmerged *u, struct err *e)
{
	uint64_t starts[LIST_LIMIT_MAX + 1] = {u->cursor}, n = 0;
	enum code rc;

	while ((rc = next_unmerged(l, f, u, e)) == E_OK)
		starts[++n % (l->limit + 1)] = u->cursor;
	u->cursor = starts[n > l->limit ? (n - l->limit) % (l->limit + 1) : 0];
	return rc == E_NOTFOUND ? E_OK : rc;
}

enum code certs_unmerged(struct exchange *x, struct err *e)
{
	bool newest = exchange_query(x, "newest") != NULL;
	struct unmerged u = {0};
	struct listing l;
	struct read r;
	json_t *o;
	enum code rc = read_query(&l, x, e);

	if (rc != E_OK)
		return rc;
	if (l.back || l.revocable)
		return err_set(e, E_INVAL,
		    "before and revocable do not apply to the journal");
	if ((rc = read_open(&r, x, e)) != E_OK)
		return rc;
	u.cursor = l.at;
	l.ca = r.ca;
	l.v = x->view;
	l.certs = json_array();
	if (newest)
		rc = skip_older(&l, x->front, &u, e);
	while (rc == E_OK && json_array_size(l.certs) < l.limit &&
	       (rc = next_unmerged(&l, x->front, &u, e)) == E_OK)
		if (json_array_append_new(l.certs,
			unmerged_json(r.ca, x->view, &u.entry->u.issue)) != 0)
			rc = err_nomem(e);
	o = json_object();
	json_set(o, "certs", l.certs);
	json_set(o, "next",
	    rc == E_OK && !newest ? json_u64(u.cursor) : json_null());
	unmerged_end(&u);
	read_close(&r);
	if (rc == E_OK || rc == E_NOTFOUND)
		return json_finish(x, o, e);
	json_decref(o);
	return rc;
}

/* ---- GET /v1/certs/SERIAL ---- */

static enum code add_pems(
    json_t *o, const struct ca_view *v, const struct ca_issue *i, struct err *e)
{
	const struct ca_issuer *is = ca_view_issuer(v, i->issuer);
	struct buf der = {0}, pem = {0}, issuer_pem = {0};
	enum code rc = cert_der(&der, v, i, e);

	if (rc == E_OK)
		rc = pki_pem_add(&pem, "CERTIFICATE", buf_span(&der), e);
	if (rc == E_OK)
		rc = pki_pem_add(&issuer_pem, "CERTIFICATE", is->cert, e);
	if (rc == E_OK) {
		json_set(o, "pem", json_span(buf_span(&pem)));
		json_set(o, "issuer_pem", json_span(buf_span(&issuer_pem)));
	}
	buf_free(&der);
	buf_free(&pem);
	buf_free(&issuer_pem);
	return rc;
}

static enum code show(const struct ca *ca, const uint8_t serial[CA_SERIAL_LEN],
    json_t **out, struct err *e)
{
	struct wire_memory *mem = NULL;
	struct ca_entry *en = NULL;
	struct ca_view *v = NULL;
	struct issued_status status;
	struct ca_record rec;
	json_t *o = NULL;
	enum code rc;

	rc = ca_record_by_serial(ca, serial, &rec, e);
	if (rc == E_OK)
		en = issue_decode(&rec, &mem, &rc, e);
	if (en == NULL)
		return rc;
	if ((rc = ca_view_load(ca, &v, e)) == E_OK &&
	    (rc = search_status(ca, v, &en->u.issue, clock_unix_ms() / 1000,
		 &status, e)) == E_OK) {
		o = cert_json(ca, v, &rec, &en->u.issue, &status);
		json_set(o, "entry", json_base64(rec.raw));
		rc = add_pems(o, v, &en->u.issue, e);
	}
	*out = o;
	ca_view_unref(v);
	wire_free(mem);
	free(en);
	return rc;
}

static enum code show_unmerged(struct exchange *x, const struct ca *ca,
    const uint8_t serial[CA_SERIAL_LEN], json_t **out, struct err *e)
{
	struct unmerged u = {0};
	enum code rc = unmerged_find(&u, x->front, serial, e);

	if (rc == E_OK) {
		json_t *o = unmerged_json(ca, x->view, &u.entry->u.issue);

		json_set(o, "entry", json_base64(buf_span(&u.raw)));
		rc = add_pems(o, x->view, &u.entry->u.issue, e);
		*out = o;
	}
	unmerged_end(&u);
	return rc;
}

/* Adds the journal's serials from first to last to the *n that are known; out
 * is one of them.  One that is in both the log and the journal counts once. */
static enum code count_unmerged(const struct front *f, const uint8_t *first,
    const uint8_t *last, uint8_t out[CA_SERIAL_LEN], size_t *n, struct err *e)
{
	struct unmerged u = {0};
	struct err why = {0};
	enum code rc;

	while ((rc = unmerged_next(&u, f, CA_ISSUE, &why)) == E_OK) {
		const uint8_t *serial = u.entry->u.issue.serial;

		if (memcmp(serial, first, CA_SERIAL_LEN) < 0 ||
		    memcmp(serial, last, CA_SERIAL_LEN) > 0 ||
		    (*n > 0 && memcmp(serial, out, CA_SERIAL_LEN) == 0))
			continue;
		memcpy(out, serial, CA_SERIAL_LEN);
		(*n)++;
	}
	unmerged_end(&u);
	return rc == E_NOTFOUND ? E_OK : err_set(e, rc, "%s", why.text);
}

/* *out: the one certificate from first to last, of the log or the journal. */
static enum code show_among(struct exchange *x, const struct ca *ca,
    const uint8_t *first, const uint8_t *last, json_t **out, struct err *e)
{
	bool whole = memcmp(first, last, CA_SERIAL_LEN) == 0;
	uint8_t serial[CA_SERIAL_LEN];
	enum code rc = ca_serial_among(ca, first, last, serial, e);
	bool logged = rc == E_OK;
	size_t n = logged;

	if (rc != E_OK && rc != E_NOTFOUND)
		return rc;
	if (!whole &&
	    (rc = count_unmerged(x->front, first, last, serial, &n, e)) != E_OK)
		return rc;
	if (n > 1)
		return err_set(e, E_CONFLICT,
		    "several serials have this prefix: give more digits");
	if (whole)
		memcpy(serial, first, sizeof(serial));
	rc = logged           ? show(ca, serial, out, e)
	     : whole || n > 0 ? show_unmerged(x, ca, serial, out, e)
			      : E_NOTFOUND;
	if (rc == E_OK)
		revoked_name_unlogged(*out, x, ca, serial);
	if (logged || rc != E_NOTFOUND)
		return rc;
	if (whole && !span_eq_str(query_span(x, "origin"), "issued")) {
		rc = converted_show(
		    ca, x->view, span_of(first, CA_SERIAL_LEN), out, e);
		if (rc != E_OK || *out != NULL)
			return rc;
	}
	return err_set(e, E_NOTFOUND,
	    "no certificate in the log has a serial with this prefix");
}

/* The serial that begins with these digits and goes on with the other. */
static bool serial_from(
    uint8_t out[CA_SERIAL_LEN], const char *digits, char other)
{
	char text[2 * CA_SERIAL_LEN + 1] = "";
	size_t len = strlen(digits);

	for (size_t i = 0; i + 1 < sizeof(text); i++)
		text[i] = i < len ? digits[i] : other;
	return len >= SERIAL_DIGITS_MIN && len < sizeof(text) &&
	       hex_decode(out, CA_SERIAL_LEN, text, NULL) == E_OK;
}

enum code certs_show(struct exchange *x, struct err *e)
{
	uint8_t first[CA_SERIAL_LEN], last[CA_SERIAL_LEN];
	json_t *o = NULL;
	struct read r;
	enum code rc;

	if (!serial_from(first, x->rest, '0') ||
	    !serial_from(last, x->rest, 'f'))
		return err_set(e, E_INVAL,
		    "a serial must be %d hexadecimal digits, or a prefix of at "
		    "least %d",
		    2 * CA_SERIAL_LEN, SERIAL_DIGITS_MIN);
	rc = read_open(&r, x, e);
	if (rc == E_OK)
		rc = show_among(x, r.ca, first, last, &o, e);
	read_close(&r);
	if (rc != E_OK) {
		json_decref(o);
		return rc;
	}
	if (json_is_object(json_object_get(o, "revoked")) &&
	    json_object_get(o, "imported") == NULL)
		json_set(o, "enforcement", enforcement_of_cert(x, o));
	return json_finish(x, o, e);
}
