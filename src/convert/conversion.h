/* conversion.h -- What the steps of quorate-convert share
 * (docs/internals/adr/0075-imported-history.md).
 *
 * The new log is written by a temporary administrator, whom Genesis appoints
 * and the last entry removes.  Its key exists only in this process. */
#ifndef QUORATE_CONVERT_CONVERSION_H
#define QUORATE_CONVERT_CONVERSION_H

#include "ca/model/inventory.h"
#include "ca/state/mem.h"
#include "cli/cli.h"
#include "convert/old_dir.h"
#include "datadir/prefilled.h"

struct old_issuer {
	struct ca_issuer is;
	struct buf item;  /* its certificate, as the inventory has it */
	struct span name; /* its subject; borrows from item */
	struct buf crl;   /* its last signed CRL; empty: it has none */
	struct ca_crl of; /* that CRL's row */
	bool revoke;      /* the operator asks for that */
	bool revoked;     /* by the root's CRL, which has this entry: */
	struct ca_revoked entry;
	uint64_t used_until_s; /* its last certificate expires then */
};

struct conversion {
	const struct cli_args *a;
	const char *old_admin;
	struct old_dir old;
	struct config config;
	EVP_PKEY *root_key;
	uint64_t now_ms;
	struct buf root_crl;
	struct old_issuer *issuers;
	size_t issuers_n, issuers_cap;
	/* The report: what is carried over, what is not, and what to do. */
	struct buf kept, left, next;

	/* new_log.c */
	struct prefilled *made;
	EVP_PKEY *signer;
	struct buf signer_spki;
	struct mem rows; /* of ca, which shows that apply takes each entry */
	struct ca *ca;
	struct ca_admin pending[CA_BATCH_MAX];
	size_t pending_n;
};

/* ---- convert.c ---- */

/* Does everything that a's options ask for, and prints the report. */
enum code convert_run(const struct cli_args *a, struct err *e) MUST_CHECK;

/* ---- new_log.c ---- */

/* Writes Genesis, with one signature needed for any command. */
enum code new_log_begin(struct conversion *c, const struct ca_policy *policy,
    const struct ca_cluster *cluster, struct err *e) MUST_CHECK;
/* Adds a command to the next entry.  What it borrows must stay until
 * new_log_flush, which must come between commands that change trust and others.
 */
enum code new_log_command(
    struct conversion *c, const struct ca_admin *cmd, struct err *e) MUST_CHECK;
enum code new_log_flush(struct conversion *c, struct err *e) MUST_CHECK;
/* Logs these items as one import. */
enum code new_log_import(struct conversion *c, struct span items,
    struct span source, struct span note, struct err *e) MUST_CHECK;
/* Puts the policy in force, and removes the temporary administrator. */
enum code new_log_end(struct conversion *c, const struct ca_policy *policy,
    struct err *e) MUST_CHECK;
void new_log_free(struct conversion *c);

/* ---- issuers.c ---- */

/* Fills c->issuers and c->root_crl.  E_CONFLICT: peers would accept a revoked
 * certificate. */
enum code issuers_read(struct conversion *c, struct err *e) MUST_CHECK;
/* After history_carry. */
enum code issuers_carry(struct conversion *c, struct err *e) MUST_CHECK;
void issuers_free(struct conversion *c);

/* ---- settings.c: operators, clusters, bundles, blocks and the policy ---- */

enum code settings_begin(
    struct conversion *c, struct ca_policy *policy, struct err *e) MUST_CHECK;
enum code settings_carry(struct conversion *c, struct err *e) MUST_CHECK;

/* ---- history.c: certificates and revocations ---- */

enum code history_carry(struct conversion *c, struct err *e) MUST_CHECK;

#endif
