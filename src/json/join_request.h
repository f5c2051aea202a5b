/* join_request.h -- what a node says of itself when it asks to join
 * (docs/reference/http-api.md, "Joining").  Nodes that hear it and the operator
 * who approves it read it by the same rules. */
#ifndef QUORATE_JSON_JOIN_REQUEST_H
#define QUORATE_JSON_JOIN_REQUEST_H

#include "ca/model/restorable.h"
#include "json/json.h"

struct join_request {
	json_t *body;        /* the spans of node borrow from it */
	struct ca_node node; /* id and issuer are not known yet */
	struct buf api_spki;
	struct ca_issuer_keys issuers; /* none: a witness */
	uint32_t level_max; /* join_post_level, where the caller has the post */
	bool inherits;      /* it waits for a lost node's keys, and has: */
	struct key_source source;
};
/* E_INVAL names the field.  *r is to be freed also after an error. */
enum code join_request_parse(
    struct join_request *r, struct span text, struct err *e) MUST_CHECK;
void join_request_free(struct join_request *r);

/* The highest feature level that the sender of {auth, body, mac} supports.  It
 * stands outside the body, because the node may be upgraded while it waits. */
uint32_t join_post_level(const json_t *post);

json_t *json_key_source(const struct key_source *s);
/* False: o is none. */
bool json_key_source_take(const json_t *o, struct key_source *out);

/* A member that must be there, with at most max (exactly len) bytes; E_INVAL.
 */
enum code json_need_text(const json_t *o, const char *name, size_t max,
    const char **out, struct err *e) MUST_CHECK;
enum code json_need_hex(const json_t *o, const char *name, uint8_t *out,
    size_t len, struct err *e) MUST_CHECK;
enum code json_need_base64(const json_t *o, const char *name, size_t max,
    struct buf *out, struct err *e) MUST_CHECK;
enum code json_need_object(
    struct span text, json_t **out, struct err *e) MUST_CHECK;

#endif
