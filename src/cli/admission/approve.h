/* approve.h -- `quorate issuer approve`: checking a join request with the
 * token's secret, signing its issuer with the root key. */
#ifndef QUORATE_CLI_APPROVE_H
#define QUORATE_CLI_APPROVE_H

#include "cli/kube/join_request.h"
#include "cli/session/session.h"

cli_run approve_run;
/* Joins that wait, as every server that can be asked knows them: an array of
 * {cluster, mesh_key, token, body, mac, heard}; the session's. */
enum code approve_pending(
    struct session *s, json_t **out, struct err *e) MUST_CHECK;
/* The request of the node that waits for the command's cluster.  token: the
 * hash of the join token that it asks with, hex; NULL: any.  E_NOTFOUND: none
 * waits.  *out is to be freed also after an error. */
enum code approve_find(const struct cli_args *a, struct session *s,
    const char *token, struct join_request *out, struct err *e) MUST_CHECK;
/* Admits that node, under the ID that it puts into r.  Errors: as
 * session_submit. */
enum code approve_request(const struct cli_args *a, struct session *s,
    struct join_request *r, struct err *e) MUST_CHECK;
/* The same with session_stage, for a command that signs more. */
enum code approve_stage(const struct cli_args *a, struct session *s,
    struct join_request *r, struct err *e) MUST_CHECK;

/* May a node have those addresses?  Warnings go to f. */
enum code approve_check_addresses(FILE *f, const struct ca_view *v,
    const struct ca_node *n, struct err *e) MUST_CHECK;

#endif
