/* enforcement.h -- Which clusters refuse what a revocation names, and by which
 * means (docs/how-to/revoke.md). */
#ifndef QUORATE_CLI_ENFORCEMENT_H
#define QUORATE_CLI_ENFORCEMENT_H

#include "cli/session/session.h"

struct enforcement_query {
	const struct ca_admin *commands;
	size_t n;
	const char *rule; /* the deny rule that would refuse it, or NULL */
	/* Who has the revocation, besides the nodes that s->delivery names: */
	uint64_t index; /* those that have applied this entry; 0: none */
	uint64_t node;  /* and this one; 0: none */
	/* It was just sent: wait briefly for writes that are under way, and
	 * bring nodes the CRLs that the log cannot bring them. */
	bool sent;
};

/* As the session knows them: the quorum may just have gone. */
enum code enforcement_members(
    struct session *s, const struct ca_view **out, struct err *e) MUST_CHECK;

/* Sets s->reports to the answer of each node that gives one to POST
 * /v1/enforcement.  `not_carried` is added to it if a newer CRL
 * could not be brought there.  Errors: as survey_run(). */
enum code enforcement_ask(struct session *s, const struct enforcement_query *q,
    struct err *e) MUST_CHECK;

/* These two do that, and set s->enforcement to a row for each cluster.  The
 * revocation stands whatever happens here, so a failure is only a warning.
 * cert: as a node shows it; nothing is done unless it is revoked. */
void enforcement_find_cert(
    struct session *s, const uint8_t serial[CA_SERIAL_LEN], const json_t *cert);
/* For commands that were just logged at that index, or journaled (0).  Nothing
 * is done unless they revoke. */
void enforcement_follow(struct session *s, const struct ca_admin *commands,
    size_t n, uint64_t index);

/* Every node was since seen to publish the CRLs that were pending. */
void enforcement_settled(struct session *s);
/* Did a node have certificates that its merge may yet revoke? */
bool enforcement_awaits_merge(const struct session *s);

/* Nothing if there are no rows. */
void enforcement_print(FILE *f, const struct session *s);

/* It revokes no certificate, so CRLs and merges do not matter. */
bool enforcement_only_blocks(const struct enforcement_query *q);

#endif
