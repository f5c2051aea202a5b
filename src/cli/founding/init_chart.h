/* init_chart.h -- Founds a trust domain on a node that the Helm chart
 * installed. */
#ifndef QUORATE_CLI_INIT_CHART_H
#define QUORATE_CLI_INIT_CHART_H

#include "cli/kube/kube_node.h"

/* The `ask` of struct datadir_init, whose ctx is a struct kube_node. */
enum code init_chart_ask(void *ctx, const uint8_t root_sha256[SHA256_LEN],
    struct join_request *out, struct buf *token, struct err *e) MUST_CHECK;
/* Gives the node DATADIR_FOUNDING, and deletes that from the operator directory
 * once the node runs with it.  Errors: as kube_node_answer(), and E_CONFLICT if
 * its address answers under another root.  Without an answer, it warns. */
enum code init_chart_hand_over(struct kube_node *k, const char *admin,
    FILE *warnings, struct err *e) MUST_CHECK;

#endif
