/* inquiry.h -- Asks every node how it enforces a revocation, and carries CRLs
 * between nodes that the log does not connect. */
#ifndef QUORATE_CLI_INQUIRY_H
#define QUORATE_CLI_INQUIRY_H

#include "cli/certs/verdict.h"
#include "cli/session/survey.h"

struct inquiry_question {
	const struct ca_admin *commands;
	size_t n;
	struct verdict_means means;
	uint64_t index; /* at which it is logged; 0: it is not */
	/* For a certificate that a node shows as revoked: the key ID of its
	 * issuer, and that node.  NULL and 0 for a command that was sent. */
	const char *issuer;
	uint64_t shown_by;
};

/* One address at which a member may answer. */
struct inquiry_slot {
	json_t *json;              /* NULL: it gave no answer */
	struct node_answer answer; /* borrows from json */
	bool silent;               /* it has cost a timeout */
	bool too_old;              /* it runs a release before 1.2 */
	struct err failure;        /* of the last question */
	struct err not_carried;
};

struct inquiry {
	struct verdict_facts facts; /* of the last round */
	bool carries;               /* a node is cut off, and takes CRLs */
	struct session *s;
	struct inquiry_question q;
	/* The rest is private. */
	struct buf path, body;
	struct survey_list list;
	struct inquiry_slot slots[SESSION_SERVERS_MAX];
	struct verdict_member *members;
	const char *denied[VERDICT_CLUSTERS_MAX];
};

/* It borrows q's pointers.  Close *out also after an error.
 * Errors: E_NOMEM, and those of reading the members. */
enum code inquiry_open(struct inquiry **out, struct session *s,
    const struct inquiry_question *q, struct err *e) MUST_CHECK;
void inquiry_close(struct inquiry *in); /* NULL is fine */
CLEANUP_FOR(struct inquiry, inquiry_close)

/* Asks all nodes at once, and sets in->facts.  patient: also those that have
 * not answered before.  Errors: as survey_run(). */
enum code inquiry_ask(
    struct inquiry *in, bool patient, struct err *e) MUST_CHECK;
/* If in->carries, brings each node the CRLs that the log cannot bring it.
 * True: a node took one. */
bool inquiry_carry(struct inquiry *in);

/* The address at which that member is asked; NULL: it has none. */
const char *inquiry_server(const struct inquiry *in, uint64_t node);
bool inquiry_met_old_release(const struct inquiry *in);

#endif
