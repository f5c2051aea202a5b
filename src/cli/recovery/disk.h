/* disk.h -- What the recovery commands do to a stopped node's data directory.
 *
 * Each operation takes and gives JSON, so that it runs alike in this process
 * and, through `kubectl exec`, in a pod that mounts the node's volume
 * (kube/volume.h).  None of them needs an operator's key or the root key. */
#ifndef QUORATE_CLI_DISK_H
#define QUORATE_CLI_DISK_H

#include <limits.h>

#include <jansson.h>

#include "cli/term/progress.h"

struct disk_call {
	const char *operation; /* a name in disk.c's table */
	json_t *args;          /* an object */
	FILE *in;              /* a backup or a copy of files; may be NULL */
	FILE *out;             /* gets a copy of files; may be NULL */
	struct progress *progress; /* may be NULL */
	json_t *reply; /* set on success; an object that the caller drops */
};

enum code disk_run(
    const char *dir, struct disk_call *c, struct err *e) MUST_CHECK;

/* ---- In a pod ---- */

/* quorate DISK_AGENT_ARGUMENT                      waits for SIGTERM
 * quorate DISK_AGENT_ARGUMENT DIR OPERATION ARGS   runs one operation
 *
 * Standard input is disk_call.in, or the arguments if ARGS is "-".  Standard
 * output is disk_call.out, then the reply or {code, error}, then the length of
 * that JSON in 8 bytes.  An incompatible change needs a new number here. */
#define DISK_AGENT_ARGUMENT "--recovery-agent-1"
#define DISK_CLOCK "clock_ms" /* in its reply: the pod's Unix time */
/* argv: what follows DISK_AGENT_ARGUMENT.  Returns the exit status. */
int disk_agent(int argc, char **argv);

/* Takes the reply off the end of the agent's output, and rewinds that.  *whole:
 * there was one; the result is then the operation's. */
enum code disk_reply(
    FILE *output, json_t **reply, bool *whole, struct err *e) MUST_CHECK;

/* An unnamed file in TMPDIR, which ends when it is closed. */
enum code disk_scratch(FILE **out, struct err *e) MUST_CHECK;
/* A new directory there, for datadir_remove. */
enum code disk_scratch_dir(char out[PATH_MAX], struct err *e) MUST_CHECK;

#endif
