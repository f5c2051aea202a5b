/* others.h -- What the nodes other than the one that answered know about their
 * own troubles.  Each node has its own alarms, and only the one that writes a
 * deny policy knows which of its rules outlast a lift. */
#ifndef QUORATE_CLI_OTHERS_H
#define QUORATE_CLI_OTHERS_H

#include "cli/session/session.h"

/* Asks those of the session's servers that are members which `status` reaches,
 * with GET path, and adds their `alarms`, `advice`, held deny rules, older CRLs
 * and key copies to status.  `not_asked` then has the rows of such members that
 * gave no answer. Errors: as survey_run(). */
enum code others_add(const struct session *s, json_t *status, const char *path,
    struct err *e) MUST_CHECK;
/* Replaces *st, a status of the session's, by one that has those additions. */
enum code others_merge(
    struct session *s, const struct node_status **st, struct err *e) MUST_CHECK;

/* The deny rules that outlast their lifted blocks at any node that answers, as
 * in `deny_rules.held` of a status.  rule: one that must not be left out, or
 * NULL.  *out is the session's; it is NULL if no node says. */
enum code others_held_rules(struct session *s, const char *rule, json_t **out,
    struct err *e) MUST_CHECK;
/* Says for each of those rows until when and why, and the way out. */
void others_print_held(FILE *f, const json_t *rows);
/* For an error of others_held_rules(). */
void others_tell_unknown(FILE *f, struct err *why);
/* Says so if that rule would outlast the lift of its block. */
void others_tell_after_lift(FILE *f, struct session *s, const char *rule);

#endif
