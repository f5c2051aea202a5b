/* custody.h -- Builds the commands in which the root key says who may have a
 * shared issuer's key (ca/apply/custody.h). */
#ifndef QUORATE_CLI_CUSTODY_H
#define QUORATE_CLI_CUSTODY_H

#include "ca/apply/custody.h"
#include "cli/session/session.h"
#include "datadir/recovery_key.h"

/* One command, and the memory that it borrows besides a view's.  It must not be
 * moved. */
struct custody {
	struct ca_custody is;
	uint8_t wraps[CA_LIST_MAX * CA_WRAP_LEN], recovery[CA_BOX_KEY_LEN];
	uint8_t sealed[CA_SEALED_LEN], sig[CA_ANY_SIG_MAX];
};

/* ---- custody.c: holders ---- */

/* Starts as the log has it for that issuer, but without a previous root's
 * recovery key, which the command would pass off as current. */
void custody_read(
    struct custody *c, const struct ca_view *v, const struct ca_issuer *is);
/* The holders and the place of a new key: --holders and --hsm, or else as for
 * the last shared issuer. */
enum code custody_wanted(const struct cli_args *a, const struct ca_view *v,
    struct ca_custody *out, struct err *e) MUST_CHECK;
/* Do both have the same holders and place? */
bool custody_is_same(const struct ca_view *v, const struct ca_custody *a,
    const struct ca_custody *b);
/* May the key be made at that node, or be sent to it? */
bool custody_may_hold(const struct ca_view *v, uint64_t node);
/* Asks the holders that have no wrapping key for one, and warns of each that
 * gives none.  E_DENIED: an answer was forged. */
enum code custody_ask_wraps(struct session *s, const struct ca_view *v,
    struct custody *c, struct err *e) MUST_CHECK;
/* *out borrows from c. */
enum code custody_sign(struct custody *c, const struct ca_view *v,
    EVP_PKEY *root_key, struct ca_admin *out, struct err *e) MUST_CHECK;
/* Has a holder's signer make a key of that kind.  From level 8 on, *command
 * must follow the issuer's in one envelope, and *n counts it. */
enum code custody_new_key(struct session *s, const struct ca_view *v,
    uint32_t kind, struct ca_issuer_keys *keys, struct custody *c,
    struct ca_admin *command, size_t *n, struct err *e) MUST_CHECK;

/* ---- custody_recovery.c: the recovery key ---- */

/* Names the recovery key that goes with s->root_key, and creates it if needed.
 * False, after a warning: there is none, and c is unchanged. */
bool custody_name_recovery(
    struct session *s, const struct ca_view *v, struct custody *c);
/* Makes n the first holder, from the copies (json_recovery_copies).  *key
 * starts as zeroes, and keeps the recovery key open for the next call.  False,
 * after a warning: the key was not recovered. */
bool custody_recover(struct session *s, EVP_PKEY *root_key,
    struct recovery_key *key, const json_t *copies, const struct ca_issuer *is,
    struct custody *c, const struct ca_node *n);

/* ---- custody_upkeep.c: the shared issuers that exist ---- */

/* Does a member have its key, or the first holder's copy? */
bool custody_is_held(const struct ca_view *v, const struct ca_issuer *is,
    const struct issuer_view *row);
/* Does one lack a recovery key, a holder's wrapping key, or any holder? */
enum code custody_is_due(
    struct session *s, bool *due, struct err *e) MUST_CHECK;
/* Stages what they lack, as far as it can, with s->root_key.  *n counts them.
 */
enum code custody_repair(
    struct session *s, size_t *n, struct err *e) MUST_CHECK;
/* Stages --holders for the earlier keys too, or they would still go to every
 * node that joins.  Call it once the newest issuer has those holders. */
enum code custody_move_earlier(struct session *s, struct err *e) MUST_CHECK;
/* After a root rotation, names the new root's recovery key.  A failure is
 * printed and no error: an alarm says what is due. */
void custody_follow(struct session *s);
/* Until the nodes have logged the recovery copies, and first holders their
 * keys.  E_UNAVAILABLE after ten seconds. */
enum code custody_wait(struct session *s, struct err *e) MUST_CHECK;
/* E_CONFLICT: a restore would still need the previous root's key. */
enum code custody_check_last_root(struct session *s, struct err *e) MUST_CHECK;

#endif
