/* search.h -- What the lists of certificates and of operators' acts share. */
#ifndef QUORATE_FRONT_SEARCH_H
#define QUORATE_FRONT_SEARCH_H

#include "ca/query/search.h"
#include "front/core/service.h"
#include "json/csv.h"

#define LIST_LIMIT_DEFAULT 100
#define LIST_LIMIT_MAX 1000

/* A query parameter; empty if it is not there. */
struct span query_span(const struct exchange *x, const char *name);
/* Every filter of the query but `issuer`; *out borrows from x.  E_INVAL. */
enum code query_search(
    const struct exchange *x, struct search *out, struct err *e) MUST_CHECK;
/* `cursor` and `limit`.  *cursor stays as it is for "start".  E_INVAL. */
enum code query_page(const struct exchange *x, uint64_t *cursor,
    uint64_t *limit, struct err *e) MUST_CHECK;
json_t *json_cursor(uint64_t cursor);

/* Answers with o and its list of rows, which with csv=1 is CSV instead.  Takes
 * both. */
enum code list_finish(struct exchange *x, json_t *o, const char *name,
    json_t *rows, const struct csv_column *columns, struct err *e) MUST_CHECK;

/* GET /v1/certs with a cursor.  before: a log index, for "start". */
enum code certs_search(struct exchange *x, const struct search *q,
    uint64_t before, struct err *e) MUST_CHECK;

/* The API's CERT (certs.c) and IMPORTED (imported.c).  NULL: out of memory. */
json_t *cert_json(const struct ca *ca, const struct ca_view *v,
    const struct ca_record *rec, const struct ca_issue *i,
    const struct issued_status *status);
json_t *imported_json(const struct imported *cert,
    const struct imported_status *status, uint64_t now_s);
json_t *imported_pem_json(struct span der);

#endif
