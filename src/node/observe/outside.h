/* outside.h -- whom a node tells of its log: witnesses that cosign it, and
 * sinks of audit events.  Called by the node loop, unless it says otherwise. */
#ifndef QUORATE_NODE_OUTSIDE_H
#define QUORATE_NODE_OUTSIDE_H

#include "ca/ca.h"
#include "client/post.h"
#include "node/core/errand.h"
#include "node/observe/trust_watch.h"

struct node;

enum {
	OUTSIDE_FILE,
	OUTSIDE_URL,
	OUTSIDE_WITNESSES,
	OUTSIDE_CRLS,
	OUTSIDE_BUNDLES,
	OUTSIDE_TRUST,
	OUTSIDE_ERRANDS
};

struct outside {
	struct buf roots; /* outside.roots, PEM; empty: there is no such file */
	struct buf authorization; /* for audit.url, with a NUL; or empty */
	struct errand errands[OUTSIDE_ERRANDS];
	struct witnesses *witnesses;
	struct sink *sinks; /* the first two errands' */
	struct crl_fetcher *crl_fetcher;
	struct bundle_poller *bundle_poller;
	/* This node, and some member in reach, fetches every corporate CRL. */
	atomic_bool fetches_crls, peer_fetches_crls;
	atomic_bool crls_firsthand; /* none of them, and no delta CRL, is
				       uploaded or missing */
	struct trust_watch trust_watch;
};

/* Files that node.yaml names: before the process is confined. */
enum code outside_read(struct node *n, struct err *e) MUST_CHECK;
enum code outside_start(struct node *n, struct err *e) MUST_CHECK;
void outside_close(struct node *n); /* after the front, before the store */
/* As post_open, with the node's roots.  Any thread. */
enum code outside_open(const struct node *n, struct post **out,
    struct post_options *o, struct err *e) MUST_CHECK;

/* ---- sinks.c ---- */

enum code sinks_start(struct node *n, struct err *e) MUST_CHECK;
void sinks_free(struct sink *both); /* NULL is fine */

/* ---- witnesses.c ---- */

enum code witnesses_start(struct node *n, struct err *e) MUST_CHECK;
void witnesses_free(struct witnesses *all); /* NULL is fine */
/* struct front_ops. */
void witnesses_checkpoint(
    void *ctx, struct ca_signed_head *out, struct buf *cosignatures);

#endif
