/* token.h -- Makes join tokens, for `token create` and `issuer approve`. */
#ifndef QUORATE_CLI_TOKEN_H
#define QUORATE_CLI_TOKEN_H

#include "cli/session/session.h"
#include "client/join.h"

struct new_token {
	const char *cluster;
	/* A new cluster may then also ask for istio-system, where gateways and
	 * istiods run. */
	bool for_chart;
	bool for_witness; /* whose cluster is not registered */
	uint64_t ttl_s;   /* 0: an hour, and the time for an approval */
	/* The token that the node has, from any operator; or all zeroes.  Its
	 * secret is used again if it can be. */
	struct join_token had;
	/* Results.  t is to be freed also after an error. */
	struct join_token t;
	uint64_t expires_ms;
	bool added; /* the cluster was not registered before */
};

/* Sets all of a token but its secret. */
enum code token_fill(struct join_token *t, const struct session *s,
    const struct ca_view *v, const char *cluster, struct err *e) MUST_CHECK;

/* Must it outlast an approval: its own, or that of the chart's node? */
bool token_waits(struct session *s, const struct new_token *n);

/* Makes a token and has it logged, after its cluster if that is new.  The
 * operator directory keeps its secret.  After an approval, it gives the token
 * that was approved.  Errors: as session_submit; with s->change->ordered, n->t
 * is the token that waits. */
enum code token_issue(
    struct session *s, struct new_token *n, struct err *e) MUST_CHECK;

/* Makes a token that is not to be logged, or gives the one that an earlier call
 * made.  A new cluster is staged (session_stage). */
enum code token_prepare(
    struct session *s, struct new_token *n, struct err *e) MUST_CHECK;

#endif
