/* door.h -- other people's protocols (docs/protocols/profiles.md).  A door is a
 * file with a table of routes; it reads its clients' requests and writes their
 * answers. Who they are, what they may have and how that is logged is the same
 * for all, and is here.  The HTTPS thread's.
 *
 * What takes a `next` hands x on, and the handler returns what it returns. */
#ifndef QUORATE_FRONT_DOOR_H
#define QUORATE_FRONT_DOOR_H

#include "front/core/service.h"
#include "pki/pki.h"

struct door {
	enum ca_door id;
	const struct route *routes;
	size_t routes_n;
	/* True: path is another name for the one that out gets.  May be NULL.
	 */
	bool (*standard_path)(
	    const struct front_config *c, struct span path, struct buf *out);
	/* Whether a request that no route has is this protocol's, and so gets
	 * its form of an error.  May be NULL. */
	bool (*owns)(const struct http1_request *r);
	const char *unknown; /* that error's text; may be NULL */
	/* x->rc into x->out, as its clients read it; may set x->status. */
	void (*write_error)(struct exchange *x, const char *why);
	void (*free_own)(void *own); /* struct knock's; any thread */
};
#define X(symbol, name, ...) extern const struct door door_##name;
PROTOCOLS(X, X)
#undef X

/* Who has come in. */
struct guest {
	enum ca_via via; /* 0: nobody yet */
	char profile[CA_NAME_MAX + 1];
	char requester[CA_URI_MAX + 1];
	char cluster[CA_NAME_MAX + 1], pod_name[254],
	    pod_uid[64];               /* by token */
	uint8_t parent[CA_SERIAL_LEN]; /* by certificate */
};

/* A request at a door: x->knock. */
struct knock {
	const struct door *door;
	struct buf authorization, vault_token, content_type, host; /* headers */
	struct buf path;
	bool has_user_agent;
	void *own;    /* the door's */
	json_t *json; /* knock_json */
	struct guest who;
	/* A certificate */
	bool asks; /* for one: a refusal is counted as such */
	uint64_t asked_us;
	struct pki_csr csr;
	struct ca_issue issue; /* borrows from who, csr and x->view */
	struct buf cert, issuer_cert; /* DER; knock_issue */
	/* One that was given before: knock_find */
	uint8_t serial[CA_SERIAL_LEN];
	struct ca_entry *found;
	struct wire_memory *found_memory;
	bool is_revoked; /* by itself or, with no time, with its issuer */
	struct ca_revoked revoked;
	http_handler *next;
	struct ca_entry *entry; /* knock_propose */
};

/* ---- For service.c ---- */

/* Makes x->knock.  E_NOTFOUND: the door is shut. */
enum code knock_admit(struct exchange *x, const struct door *d,
    const struct http1_request *r, struct err *e) MUST_CHECK;
void knock_audit(const struct exchange *x); /* as exchange_audit */
void knock_free(struct knock *k);           /* NULL is fine */

/* ---- Who ---- */

/* A client of a profile with this door, by the key of its TLS certificate or by
 * its secret.  profile empty: of whichever has it.  E_UNAUTH; E_CONFLICT:
 * several have. */
enum code knock_by_key(
    struct exchange *x, struct span profile, struct err *e) MUST_CHECK;
enum code knock_by_secret(struct exchange *x, struct span profile,
    struct span secret, struct err *e) MUST_CHECK;
/* The door itself has found out who it is. */
void knock_as(struct exchange *x, struct span profile, enum ca_via via,
    struct span requester);

/* ---- What ---- */

/* As /readyz.  E_UNAVAILABLE. */
enum code knock_ready(const struct exchange *x, struct err *e) MUST_CHECK;
/* The body is an object, or empty.  E_INVAL. */
enum code knock_json(struct exchange *x, struct err *e) MUST_CHECK;
/* A boolean member of that object, also as a string such as "true" or "1";
 * false if it is absent.  E_INVAL. */
enum code knock_flag(const struct exchange *x, const char *name, bool *out,
    struct err *e) MUST_CHECK;
/* issue becomes what csr asks for: each name once, in lower case and in order,
 * the common name among them.  E_DENIED: who asks may not have that. */
enum code knock_ask(struct exchange *x, struct err *e) MUST_CHECK;
/* Have it signed and logged; ttl_s 0: the profile's default. */
enum code knock_issue(struct exchange *x, uint64_t ttl_s, http_handler *next);

/* The newest of this node's issuers that has begun; NULL: there is none. */
const struct ca_issuer *knock_own_issuer(const struct exchange *x);

/* Into serial: as hex_spelled reads it.  E_NOTFOUND. */
enum code knock_serial(
    struct exchange *x, struct span text, struct err *e) MUST_CHECK;
/* The record of serial, as a quorum knows it: not for strangers. */
enum code knock_find(struct exchange *x, http_handler *next);
/* The same, now, of that state.  Any thread that has x. */
enum code knock_find_in(
    struct exchange *x, const struct ca *ca, struct err *e) MUST_CHECK;
/* When what was found was revoked; with its issuer, from its start.  0: not. */
uint64_t knock_revoked_s(const struct knock *k);
/* Have it logged, unless the newest state refuses it.  en is copied; what it
 * borrows from lives as long as x. */
enum code knock_propose(struct exchange *x, const struct ca_entry *en,
    http_handler *next, struct err *e) MUST_CHECK;
/* Revoke serial, which who asks was given here.  E_CONFLICT: it is already. */
enum code knock_withdraw(struct exchange *x, enum ca_reason reason,
    http_handler *next, struct err *e) MUST_CHECK;

#endif
