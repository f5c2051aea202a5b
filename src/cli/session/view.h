/* view.h -- reading the JSON of GET /v1/view. */
#ifndef QUORATE_CLI_VIEW_H
#define QUORATE_CLI_VIEW_H

#include <jansson.h>

#include "base/buf.h"

/* Borrowed from view; NULL if there is none, or it was removed. */
json_t *view_named(json_t *view, const char *list, const char *name);
json_t *view_node(json_t *view, uint64_t id);
/* The node of that id, or the only one of that cluster.  E_NOTFOUND, with what
 * was meant; E_CONFLICT: there are several. */
enum code view_member(
    json_t *view, const char *word, json_t **out, struct err *e) MUST_CHECK;
/* The one of a list ("clusters") with that name, not removed.  E_NOTFOUND, with
 * what was meant. */
enum code view_need(json_t *view, const char *list, const char *name,
    json_t **out, struct err *e) MUST_CHECK;
/* The issuer is revoked or has expired, so it signs no more CRLs. */
bool view_issuer_is_over(const json_t *row);
/* Onto out: the issuer with that key id, or its first digits; or all of that
 * name that live and are not in that state yet.  Unless state is empty, they
 * must be of one node or one istiod.  Unless node is 0, only its own count. */
enum code view_issuers(json_t *view, const char *word, const char *state,
    uint64_t node, json_t *out, struct err *e) MUST_CHECK;
/* The error of the one of those three that reads that list. */
enum code view_check_name(
    json_t *view, const char *list, const char *word, struct err *e) MUST_CHECK;
uint64_t view_next_node(json_t *view); /* ids are never used twice */
/* The rows of a list that were not removed; view keeps it until the next call
 * for that list. */
json_t *view_live(json_t *view, const char *list);
/* HOST:PORT by the first name of its API certificate; false: it has none. */
bool view_node_server(json_t *node, char *out, size_t size);
/* As a line of the file `servers`.  False: there is no host, or no room. */
bool server_name(struct span host, uint32_t port, char *out, size_t size);
bool server_same_host(const char *a, const char *b);
/* Texts of a JSON list; spans borrow.  Returns how many, at most max. */
size_t view_spans(const json_t *list, struct span *out, size_t max);

#endif
