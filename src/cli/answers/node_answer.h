/* node_answer.h -- A node's answer to POST /v1/enforcement, as typed values.
 * Only this parser knows the JSON.  Texts borrow from it, and are never NULL.
 */
#ifndef QUORATE_CLI_NODE_ANSWER_H
#define QUORATE_CLI_NODE_ANSWER_H

#include <jansson.h>

#include "base/buf.h"
#include "ca/model/listing.h"

#define ANSWER_ISSUERS_MAX 1024
#define ANSWER_POLICIES_MAX 256

/* The CRL of one issuer that the node has, and what it states about that. */
struct issuer_answer {
	const char *key_id, *name;
	uint64_t node; /* that has its key; 0: it is a shared issuer */
	uint64_t number;
	uint64_t logged_number; /* of the last that it has from the log */
	const char *sha256;
	bool logged;    /* otherwise it was signed without a quorum */
	bool suspended; /* at this node, which is why its listing is complete */
	enum listing listing;
	bool soon;  /* the listing becomes complete without an operator */
	bool final; /* it lacks only what a lost journal had */
	const char *why;
	uint64_t unlisted; /* how many covered certificates it omits */
};

/* A deny policy that the node writes. */
struct policy_answer {
	const char *cluster;
	bool written; /* it has the rule that was asked about */
	const char *why;
};

/* Only in the answer about a lift. */
struct lift_answer {
	bool blocked; /* the name still is, at this node */
	/* Revoked certificates that only the deny rule stops in every cluster,
	 * and when the last of them expires. */
	uint64_t exposed;
	const char *exposed_until;
};

struct node_answer {
	uint64_t id, applied;
	const char *cluster;
	bool quorum;
	bool linked;    /* it hears every issuing node */
	bool stands_by; /* another node writes its cluster's ConfigMaps */
	bool busy;      /* it does not publish all of its CRLs yet */
	bool merging;
	const char *not_publishing; /* why some place lacks its CRLs; or "" */
	uint64_t records_behind, objects_behind; /* to merge, and to write */
	struct issuer_answer *issuers;
	size_t issuers_n;
	bool remote;       /* its cluster uses another's istiod */
	bool deny_pending; /* a policy is being written */
	struct policy_answer *policies;
	size_t policies_n;
	struct lift_answer lift;
	/* Set by the command: why it could not bring the node a newer CRL. */
	const char *not_carried;
};

/* What the command knows of who has a revocation.  Nodes of release 1.2 do not
 * say that themselves. */
struct answer_hints {
	uint64_t index; /* those that have applied this entry; 0: none */
	bool has;       /* this one, whatever it has applied */
};

/* Free *out also after an error.
 * Errors: E_INVAL if a field is missing or of another type; E_NOMEM. */
enum code node_answer_read(struct node_answer *out, const json_t *o,
    struct answer_hints hints, struct err *e) MUST_CHECK;
void node_answer_free(struct node_answer *a);

/* NULL if the node has no CRL of that issuer, or no longer trusts it. */
const struct issuer_answer *node_answer_issuer(
    const struct node_answer *a, const char *key_id);

/* node_answer_1_2.c: infers the statement that such a node does not make.
 * False: a field is missing. */
bool node_answer_infer(struct issuer_answer *is, const struct node_answer *a,
    const json_t *row, struct answer_hints hints);

#endif
