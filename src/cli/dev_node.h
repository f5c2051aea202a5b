/* dev_node.h -- The quorated process of `quorate dev`, and the signals that end
 * it.  One for each process. */
#ifndef QUORATE_CLI_DEV_NODE_H
#define QUORATE_CLI_DEV_NODE_H

#include <stdbool.h>

#include "base/err.h"

/* From now on SIGINT, SIGTERM and SIGHUP only make dev_node_interrupted() true,
 * and a closed standard output is an error and no signal. */
void dev_node_catch_signals(void);
bool dev_node_interrupted(void);

/* Starts the quorated that is beside this program, or else in PATH. */
enum code dev_node_start(
    const char *data, const char *log, struct err *e) MUST_CHECK;
/* Waits a moment.  Errors, if the node has exited: E_NOTFOUND if quorated is
 * not installed; otherwise E_UNAVAILABLE with the last line of its log. */
enum code dev_node_watch(const char *log, struct err *e) MUST_CHECK;
/* Returns when the node has exited, or at once if none runs. */
void dev_node_stop(void);

#endif
