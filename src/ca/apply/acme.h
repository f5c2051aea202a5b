/* acme.h -- ACME's accounts and orders in the replicated state
 * (docs/internals/adr/0051).  An account's id begins with its binding's, and
 * ends with it.  An order's id begins with when it expires: Unix seconds in 8
 * bytes. */
#ifndef QUORATE_CA_ACME_H
#define QUORATE_CA_ACME_H

#include "ca/ca.h"

#define ACME_BINDING_ID_LEN 8
#define ACME_ORDER_LIFE_S (2 * 3600)
#define ACME_ACCOUNTS_MAX 10000 /* of one binding, as the next */
#define ACME_NAMES_PER_H 50000

struct acme_binding { /* borrows from a view */
	const struct ca_profile *profile;
	const struct ca_client *client;
	uint8_t id[ACME_BINDING_ID_LEN];
};
/* By its key id, or by the id of one of its accounts.  False: none is in force.
 */
bool acme_binding_named(
    const struct ca_view *v, struct span kid, struct acme_binding *out);
bool acme_binding_of(const struct ca_view *v,
    const uint8_t account[CA_ACME_ID_LEN], struct acme_binding *out);
/* Its MAC key.  The log has no key id, and who has that lacks the log. */
void acme_binding_key(
    struct span check, struct span kid, uint8_t out[SHA256_LEN]);
/* May it order that name?  Else out says why not. */
bool acme_may_order(const struct ca_view *v, const struct acme_binding *b,
    struct span name, struct ca_result *out);

/* Each E_NOTFOUND, with no text; *out borrows from held, the caller's. */
enum code acme_account_get(const struct ca *ca,
    const uint8_t id[CA_ACME_ID_LEN], struct buf *held,
    struct ca_acme_account *out, struct err *e) MUST_CHECK;
enum code acme_order_get(const struct ca *ca, const uint8_t id[CA_ACME_ID_LEN],
    struct buf *held, struct ca_acme_order *out, struct err *e) MUST_CHECK;
/* The account with that key whose binding is in force. */
enum code acme_account_of(const struct ca *ca, const struct ca_view *v,
    struct span spki, uint8_t id[CA_ACME_ID_LEN], struct err *e) MUST_CHECK;
/* Fills the empty ids with those of its orders that have neither expired nor
 * failed, from that id on, and at most max.  It reads all accounts' orders. */
enum code acme_orders_of(const struct ca *ca,
    const uint8_t account[CA_ACME_ID_LEN], const uint8_t from[CA_ACME_ID_LEN],
    size_t max, struct buf *ids, struct err *e) MUST_CHECK;

enum acme_status { ACME_PENDING, ACME_READY, ACME_VALID, ACME_INVALID };
enum acme_status acme_order_status(const struct ca_acme_order *o); /* §7.1.6 */

#endif
