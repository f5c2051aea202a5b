/* servers_file.h -- Keeps the operator directory's list of servers in step with
 * the members.  A failure to write it is only a warning. */
#ifndef QUORATE_CLI_SESSION_SERVERS_FILE_H
#define QUORATE_CLI_SESSION_SERVERS_FILE_H

#include "cli/session/session.h"

/* Appends the file's text; nothing if it cannot be read. */
void servers_file_read(const struct session *s, struct buf *out);
/* Takes the first server off such a text.  False: none is left. */
bool servers_next(struct span *text, struct span *server);
/* The host, without brackets, and the HTTPS port of HOST[:PORT]. */
struct span servers_host(struct span server, uint32_t *port);

/* Adds the members of v, a view of s->trust.  confirmed: a majority has signed
 * it; then addresses that nodes have left are taken out too. */
void servers_file_follow(
    const struct session *s, const struct ca_view *v, bool confirmed);
/* Lists the nodes that these commands admit.  Another operator may submit them,
 * and the other nodes may be down by this operator's next command. */
void servers_file_expect(
    const struct session *s, const struct ca_admin *commands, size_t n);
/* Lists one more server, unless it is there. */
void servers_file_add(const struct session *s, const char *server);

#endif
