/* servers_file.h -- Keeps the operator directory's list of servers in step with
 * the nodes' addresses.  A failure to write it is only a warning. */
#ifndef QUORATE_CLI_SESSION_SERVERS_FILE_H
#define QUORATE_CLI_SESSION_SERVERS_FILE_H

#include "cli/session/session.h"

/* Appends the file's text; nothing if it cannot be read. */
void servers_file_read(const struct session *s, struct buf *out);
/* Takes the first server off such a text.  False: none is left. */
bool servers_next(struct span *text, struct span *server);
/* The host, without brackets, and the HTTPS port of HOST[:PORT]. */
struct span servers_host(struct span server, uint32_t *port);

/* Replaces each address that a node has left with its current one.  Only for a
 * view of s->trust that a majority has signed. */
void servers_file_follow(const struct session *s, const struct ca_view *v);
/* Lists one more server, unless it is there. */
void servers_file_add(const struct session *s, const char *server);

#endif
