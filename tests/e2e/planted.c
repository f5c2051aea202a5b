/* planted.c -- linked into build/bin/quorated-planted only: a node that loses a
 * record, so that it can be seen whether chaos finds out; or one that
 * an entry ends, so that tests/e2e/recovery/skip.sh can show the way back. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "ca/ca.h"

enum code __real_ca_apply(struct ca *ca, uint64_t index,
    const struct ca_entry *entry, struct span raw, struct ca_result *out,
    struct err *e);
enum code __wrap_ca_apply(struct ca *ca, uint64_t index,
    const struct ca_entry *entry, struct span raw, struct ca_result *out,
    struct err *e);

static bool may_drop(struct span uri)
{
	const char *only = getenv("QUORATE_TEST_DROP_OF"); /* a SPIFFE ID */

	return only == NULL || span_eq_str(uri, only);
}

/* If the file that QUORATE_TEST_DROP names is there, it is removed, and this
 * record is not applied.  An entry with the text of QUORATE_TEST_POISON in it
 * ends the process. */
enum code __wrap_ca_apply(struct ca *ca, uint64_t index,
    const struct ca_entry *entry, struct span raw, struct ca_result *out,
    struct err *e)
{
	const char *mark = getenv("QUORATE_TEST_DROP");
	const char *poison = getenv("QUORATE_TEST_POISON");

	if (poison != NULL &&
	    memmem(raw.p, raw.len, poison, strlen(poison)) != NULL)
		_exit(1);

	if (entry != NULL && entry->kind == CA_ISSUE && mark != NULL &&
	    may_drop(entry->u.issue.uri) && unlink(mark) == 0) {
		*out = (struct ca_result){.index = index};
		return E_OK;
	}
	return __real_ca_apply(ca, index, entry, raw, out, e);
}

struct node;
void __real_merge_run(struct node *n);
void __wrap_merge_run(struct node *n);

/* The merge waits while the file that QUORATE_TEST_HOLD_MERGE names exists. */
void __wrap_merge_run(struct node *n)
{
	const char *hold = getenv("QUORATE_TEST_HOLD_MERGE");

	if (hold == NULL || access(hold, F_OK) != 0)
		__real_merge_run(n);
}
