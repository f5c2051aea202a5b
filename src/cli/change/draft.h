/* draft.h -- Collects everything that one command signs into one approval
 * request, where the policy needs several signatures.
 *
 * The commands are tried on a copy of the trust configuration.  While a session
 * has a draft, session_trust() and session_seen() give that copy, so a command
 * takes the same steps as with one signature. */
#ifndef QUORATE_CLI_CHANGE_DRAFT_H
#define QUORATE_CLI_CHANGE_DRAFT_H

#include "cli/change/change.h"

/* Adds a copy of the commands to s->change->draft, and starts one if there is
 * none. Commands that change nothing are left out, so s->change->draft may stay
 * NULL. Errors: E_DENIED if the nodes would refuse them, E_EXHAUSTED beyond
 * draft_room(), and as ca_level_check(). */
enum code draft_add(struct session *s, const struct ca_admin *commands,
    size_t n, struct err *e) MUST_CHECK;

/* How many more commands that change trust one envelope can take. */
size_t draft_room(const struct session *s, const struct ca_view *v);

/* Signs the draft, writes the approval request, and ends the draft.  E_OK only
 * if there is none; otherwise as order_put(). */
enum code draft_write(struct session *s, struct err *e) MUST_CHECK;

void draft_free(struct draft *d); /* NULL is fine */

#endif
