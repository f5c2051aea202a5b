/* vault.h -- What the files of Vault's API share.  vault.c has the routes and
 * the form of answers, vault_token.c logins and tokens, vault_sign.c issuance
 * and revocation, and vault_read.c what can be read without a token. */
#ifndef QUORATE_FRONT_VAULT_H
#define QUORATE_FRONT_VAULT_H

#include "front/core/door.h"

/* One request: x->knock->own. */
struct vault_call {
	/* A login's token.  expires_s is 0 for a client's secret. */
	struct ca_logout token;
	http_handler *identified;
	uint64_t wanted_ttl_s, wanted_end_s; /* of a certificate */
	json_t *warnings;                    /* an array */
};

static inline struct vault_call *vault_call(const struct exchange *x)
{
	return x->knock->own;
}

/* Makes the call, unless there is one. */
enum code vault_open(struct exchange *x, struct err *e) MUST_CHECK;
/* Adds a warning to the answer of an open call.  Takes text. */
void vault_warn(struct exchange *x, json_t *text);
/* Vault's envelope, with value as its member "data" or "auth".  Takes value. */
enum code vault_answer(struct exchange *x, const char *member, json_t *value,
    struct err *e) MUST_CHECK;
/* PEM as Vault has it in JSON: without the last line feed. */
json_t *vault_pem(struct span pem);
json_t *vault_cert_pem(struct span der);
/* Sets revocation_time and its twin in o, for the certificate that was found.
 */
void vault_set_revocation(json_t *o, const struct knock *k);

/* Opens the call and checks the request's token, but not whether it was
 * revoked.  E_UNAUTH. */
enum code vault_token_read(struct exchange *x, struct err *e) MUST_CHECK;
/* The same, and next goes on unless the token was revoked. */
enum code vault_identify(
    struct exchange *x, http_handler *next, struct err *e) MUST_CHECK;

http_handler vault_login_kubernetes, vault_login_approle, vault_login_cert;
http_handler vault_lookup_self, vault_renew_self, vault_revoke_self;
http_handler vault_sign, vault_revoke;
http_handler vault_ca_der, vault_ca_pem, vault_ca_json;
http_handler vault_chain_pem, vault_chain_json, vault_crl_json;
http_handler vault_cert_json, vault_cert_der, vault_cert_pem_raw;

#endif
