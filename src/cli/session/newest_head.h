/* newest_head.h -- The newest tree head that an operator directory has seen
 * signed by a majority (ADR 113).  A volume that was rolled back cannot know
 * what it has lost, but an operator who saw more can. */
#ifndef QUORATE_CLI_SESSION_NEWEST_HEAD_H
#define QUORATE_CLI_SESSION_NEWEST_HEAD_H

#include "cli/session/session.h"

/* Keeps a verified head, if the directory can be written.  Warns if its log
 * does not go on from the one that was kept.  Call it before trust.json gets
 * that head. */
void newest_head_note(struct session *s, const struct ca_head *head);
/* All zeroes if there is none. */
struct ca_head newest_head_recall(const struct session *s);
/* E_CONFLICT if the log of the node with that GET /v1/status ends before the
 * head that was kept, or if that head cannot be read. */
enum code newest_head_check(const struct session *s,
    const struct node_status *status, struct err *e) MUST_CHECK;

#endif
