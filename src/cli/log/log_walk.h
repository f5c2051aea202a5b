/* log_walk.h -- Reads a whole log from a snapshot file, and verifies that it is
 * complete, that a majority signed it, and that operators signed their acts. */
#ifndef QUORATE_CLI_LOG_WALK_H
#define QUORATE_CLI_LOG_WALK_H

#include "ca/tlog/tlog.h"
#include "cli/log/log_coverage.h"
#include "cli/recovery/snapshot_file.h"

struct log_walk {
	/* Called for each record that is not pruned, which is in log.last,
	 * before `trust` takes it.  Nothing is verified until the walk ends. */
	enum code (*visit)(void *arg, struct err *e);
	void *arg;

	struct snapshot_file file;
	struct tlog_reader log;
	struct ca_replay *trust;
	json_t *acts; /* rows of acts_add */
	struct coverage *coverage;
	struct coverage_result offline;
	uint64_t count[CA_OUTCOMES], certificates, pruned;
	struct buf state; /* for ca_state_read */
	struct ca_signed_head head;
	size_t signers, voters;
};

/* w is all zeroes, but for visit, arg and log.past.  The caller must still
 * check that the root of w->trust is the one that it trusts. */
enum code log_walk_run(
    struct log_walk *w, const char *path, struct err *e) MUST_CHECK;
/* Also after an error. */
void log_walk_end(struct log_walk *w);

#endif
