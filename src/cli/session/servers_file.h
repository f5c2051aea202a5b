/* servers_file.h -- Keeps the operator directory's list of servers in step with
 * the members.  A failure to write it is only a warning. */
#ifndef QUORATE_CLI_SESSION_SERVERS_FILE_H
#define QUORATE_CLI_SESSION_SERVERS_FILE_H

#include "cli/session/session.h"

/* Appends the file's text; nothing if it cannot be read. */
void servers_file_read(const struct session *s, struct buf *out);
/* Replaces it, or the file to which it is a symbolic link. */
enum code servers_file_write(
    const struct session *s, struct span text, struct err *e) MUST_CHECK;
/* Takes the first server off such a text.  False: none is left. */
bool servers_next(struct span *text, struct span *server);
/* Both compare hosts and HTTPS ports. */
bool servers_has(struct span text, struct span server);
bool servers_is_member(const struct ca_view *v, struct span server);
/* The host, without brackets, and the HTTPS port of HOST[:PORT]. */
struct span servers_host(struct span server, uint32_t *port);

/* Adds the new addresses of v, a view of s->trust.  confirmed: a majority has
 * signed it; then addresses that nodes have left are taken out too. */
void servers_file_follow(
    const struct session *s, const struct ca_view *v, bool confirmed);
/* Has this directory known that server as a node, in any history of the log? */
bool servers_file_saw_node(const struct session *s, const char *server);
/* Lists one more server, unless it is there. */
void servers_file_add(const struct session *s, const char *server);
/* Does the file list nodes that the view has removed, and no other node? */
bool servers_file_is_of_removed(
    const struct session *s, const struct ca_view *v);

#endif
