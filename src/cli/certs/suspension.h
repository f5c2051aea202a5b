/* suspension.h -- What the suspension of a node's issuers would do.  The
 * command, `sign` and `submit` all use it.  Each function takes a suspension or
 * its lift. */
#ifndef QUORATE_CLI_CERTS_SUSPENSION_H
#define QUORATE_CLI_CERTS_SUSPENSION_H

#include "cli/session/session.h"

bool suspension_is(const struct ca_admin *c);
/* Does it name that node, or a lost one whose heir that is? */
bool suspension_names(
    const struct ca_view *v, const struct ca_admin *c, uint64_t node);
/* Appends "the issuers of node 1 (primary) and node 3 (primary)". */
void suspension_name(
    struct buf *out, const struct ca_view *v, const struct ca_admin *c);

/* The pods that need a restart once it is in force, as rows of stranded_find().
 * *out is the session's. */
enum code suspension_pods(struct session *s, const struct ca_admin *c,
    json_t **out, struct err *e) MUST_CHECK;
/* Prints those below `intro`; nothing if there are none. */
void suspension_print_pods(
    FILE *f, const struct session *s, const char *intro, const json_t *pods);

/* What follows the lines of cutoff_tell().  Nothing for other commands. */
void suspension_tell(FILE *f, struct session *s, const struct ca_admin *c);
/* Warns of the keys that those nodes had besides their own issuers'. */
void suspension_warn(
    FILE *f, const struct ca_view *v, const struct ca_admin *c);

#endif
