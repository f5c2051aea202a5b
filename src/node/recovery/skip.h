/* skip.h -- Detects a poison entry, and skips it if the root key says so. */
#ifndef QUORATE_NODE_RECOVERY_SKIP_H
#define QUORATE_NODE_RECOVERY_SKIP_H

#include "base/buf.h"

struct node;

/* Before anything is applied.  E_DENIED, E_INVAL: a file of DATADIR_SKIPS
 * that nobody signed. */
enum code skip_open(struct node *n, struct err *e) MUST_CHECK;
void skip_close(struct node *n);
/* Is nothing applied, because the last processes ended at one entry? */
bool skip_held(const struct node *n);
/* E_UNAVAILABLE: it is time to start again, and try. */
enum code skip_again(const struct node *n, struct err *e) MUST_CHECK;
/* Around each entry, and with SKIP_JOURNAL around a preview of the journal: it
 * is the one to blame if the process ends. */
#define SKIP_JOURNAL UINT64_MAX
void skip_begin(struct node *n, uint64_t index);
void skip_end(struct node *n);
/* Nothing waits in the journal, so the crashes in it no longer count. */
void skip_forget_journal(struct node *n);
/* Has the root key this entry skipped?  *sig: its signature. */
bool skip_of(
    const struct node *n, uint64_t index, struct span raw, struct span *sig);
/* The last entry up to there that is skipped; 0: none. */
uint64_t skip_last(const struct node *n, uint64_t upto);

#endif
