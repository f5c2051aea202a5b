/* log_proof.h -- a certificate's way into the log, as a file. */
#ifndef QUORATE_CLI_LOG_PROOF_H
#define QUORATE_CLI_LOG_PROOF_H

#include "ca/tlog/tlog.h"
#include "cli/cli.h"
#include "pki/pki.h"

cli_run run_log_prove, run_log_verify;
cli_run run_log_compare; /* log_compare.c */
cli_run run_log_follow;  /* log_follow.c */
cli_run run_log_replay;  /* log_replay.c: verify --all */

/* As C2SP's tlog-proof has it: docs/reference/formats.md. */
enum code proof_write(struct buf *out, const struct ca_view *v,
    const struct ca_record *of, const struct ca_proof *p,
    struct err *e) MUST_CHECK;
/* Is it one, and did a majority of the keys (pki_note_keys) sign it?  *out
 * borrows from row, *is from text. */
enum code proof_check(struct span text, struct span keys, struct buf *row,
    struct ca_record *out, struct pki_note *is, struct err *e) MUST_CHECK;
/* Has each --witness cosigned it?  E_DENIED. */
enum code proof_check_witnesses(const struct cli_args *a,
    const struct pki_note *is, struct err *e) MUST_CHECK;

#endif
