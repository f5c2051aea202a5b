/* self.h -- Says who this node is, and why it does not serve or issue. */
#ifndef QUORATE_NODE_CORE_SELF_H
#define QUORATE_NODE_CORE_SELF_H

#include "base/buf.h"

struct node;

struct diverged {
	char why[200]; /* this node no longer serves; empty: it does */
	size_t forked; /* there are two logs: 1, and how many signed both */
};

const struct ca_node *node_self(const struct node *n); /* or NULL */
/* The newest view, for the caller to unref; NULL before Genesis.  Any thread;
 * ctx is the node. */
struct ca_view *node_view(void *ctx);
/* Stop serving: this node's state is not that of the others. */
void node_diverged(struct node *n, const char *fmt, ...) PRINTF_LIKE(2, 3);
/* Has it stopped serving for a fault of its own, and not for a split brain? */
bool node_is_halted(const struct node *n);
/* That, or it has no room for the log. */
bool node_is_stuck(const struct node *n);
/* With which of its issuers this node signs now; NULL, with the reason: with
 * none. */
const struct ca_issuer *node_issuer(struct node *n, char *why, size_t size);
/* The same for a request, which can wait a moment (hsm_is_awaited). */
const struct ca_issuer *node_issuer_soon(
    struct node *n, char *why, size_t size);
/* Until then it may issue without a quorum; Unix time.  It needs a view. */
uint64_t node_window_closes_ms(const struct node *n);
/* Has a corporate CA revoked the chain of that issuer?  It then signs only
 * nodes' API certificates, and the node stays ready. */
bool node_is_cut_off(
    struct node *n, const struct ca_issuer *is, char *why, size_t size);
/* Why an offline node can journal no certificate; NULL: it can. */
const char *node_journal_fault(const struct node *n);
/* As node_issuer, and NULL too while no certificate could be logged: this is
 * what operators and peers are shown. */
const struct ca_issuer *node_issuing(struct node *n, char *why, size_t size);
/* As node_issuer, as far as the issuers themselves go. */
const struct ca_issuer *node_signing_issuer(
    struct node *n, char *why, size_t size);
/* Its newest that has begun, or NULL. */
const struct ca_issuer *node_newest_issuer(const struct node *n);
/* Does the signer wait for a head of the log, and sign nothing? */
bool node_awaits_head(const struct node *n);
struct node_places node_key_places(const struct node *n);
/* May an istiod or a proxy depend on this node's chains?  v may be NULL.  Any
 * thread. */
bool node_serves_istio(const struct node *n, const struct ca_view *v);
/* The same for any node, whatever its configuration is.  Any thread. */
bool node_domain_may_serve_istio(const struct node *n, const struct ca_view *v);
/* Is its cluster in ambient mode?  Any thread. */
bool node_serves_ztunnels(const struct node *n);
/* While space.low is set: the cause and the next step. */
const char *node_space_fault(const struct node *n);
/* Is this a time to propose an entry that no client waits for? */
bool node_may_propose(const struct node *n);
/* Appends a signature by the node's API key. */
enum code node_sign(const struct node *n, struct buf *sig, struct span input,
    struct err *e) MUST_CHECK;

#endif
