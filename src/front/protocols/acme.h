/* acme.h -- what the two files of the door acme share: acme.c has messages and
 * accounts, acme_order.c what accounts ask for. */
#ifndef QUORATE_FRONT_ACME_H
#define QUORATE_FRONT_ACME_H

#include "auth/jws.h"
#include "ca/apply/acme.h"
#include "front/core/door.h"
#include "acme_validation/probe.h"

#define ACME_ERROR "urn:ietf:params:acme:error:"
#define ACME_NONCES 65536
#define ACME_PROBES 64
#define ACME_PROBES_EACH 32 /* of one binding */

struct acme {
	uint64_t used[ACME_NONCES]; /* the last nonces, by their hashes */
	struct probe_config where;
	struct prober {
		pthread_t thread;
		bool busy;
		uint8_t ids[2][CA_ACME_ID_LEN], name; /* its call's */
	} probers[ACME_PROBES];
};

/* One request: x->knock->own. */
struct acme_call {
	const char *problem; /* RFC 8555 §6.7; NULL: by x->rc */
	struct jws jws, inner;
	uint64_t nonce_s;
	http_handler *handle; /* once it is known who signed */
	/* What acme_look is to find besides the account, and what it found. */
	bool wants_order, wants_record, has_account, has_order;
	uint8_t ids[2][CA_ACME_ID_LEN]; /* account, order */
	struct ca_acme_account account;
	struct ca_acme_order order;
	struct buf held[2], cert;
	bool key_taken;                 /* that of inner, */
	uint8_t holder[CA_ACME_ID_LEN]; /* by this account */
					/* A challenge */
	uint8_t name, proof;
	struct prober *prober;
	struct err failed;
	char why[CA_ACME_WHY_MAX + 1];
};

static inline struct acme_call *acme_call(const struct exchange *x)
{
	return x->knock->own;
}

/* First of all: makes the call; reads a POST's JWS, nonce and URL. */
enum code acme_open(struct exchange *x, struct err *e) MUST_CHECK;
/* next goes on if an account signed; by_key: or the key that the JWS has. */
enum code acme_identify(struct exchange *x, bool by_key, http_handler *next,
    struct err *e) MUST_CHECK;
/* Read the rows, as this node has them now. */
enum code acme_look(struct exchange *x, http_handler *next);
/* Log a step of this account and order. */
enum code acme_log(struct exchange *x, struct ca_acme a, http_handler *next,
    struct err *e) MUST_CHECK;
enum code acme_refuse(struct exchange *x, const char *problem, enum code rc,
    const char *why, struct err *e) MUST_CHECK;
/* https://HOST/acme/ ‖ what ‖ id in hexadecimal. */
json_t *acme_url(
    const struct exchange *x, const char *what, const uint8_t *id, size_t len);
void acme_header(struct exchange *x, const char *before, json_t *url,
    const char *after); /* takes url */

http_handler acme_new_order, acme_order, acme_authorization, acme_challenge;
http_handler acme_orders;
http_handler acme_finalize, acme_certificate, acme_revoke, acme_renewal;

#endif
