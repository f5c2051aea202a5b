/* agent.c -- Requests that an agent (Istio's ztunnel) makes for the pods on its
 * machine: what it already holds, and the blocks on the agent itself. */
#include "ca/internal.h"
#include "ca/model/holders.h"

/* An agent has two a day for each account on its machine. */
#define LOOKED_MAX 20000

enum code ca_record_held(const struct ca *ca, struct span agent_uid,
    struct span identity, struct ca_record *out, struct err *e)
{
	uint8_t hash[SHA256_LEN];
	struct record_row row;
	uint64_t from = 0;
	bool found = false;
	enum code rc = oldest_alive(ca, 0, 0, &from, e);

	sha256_of(hash, agent_uid);
	for (int looked = 0; rc == E_OK && looked < LOOKED_MAX; looked++) {
		rc = index_next(ca, CA_T_POD, hash, from, &row, e);
		if (rc != E_OK)
			break;
		from = row.record.index + 1;
		if (span_eq(holders_read(row.pod).agent, agent_uid) &&
		    span_eq(row.identity, identity)) {
			*out = row.record;
			found = true;
		}
	}
	if (rc != E_OK && rc != E_NOTFOUND)
		return rc;
	return found ? E_OK : E_NOTFOUND;
}

bool agent_check_held(const struct ca_issue *i, const struct record_row *parent,
    struct ca_result *out)
{
	struct holders h = holders_read(parent->pod);

	return (span_eq(h.agent, i->agent_uid) &&
		   span_eq(name_next_part(&h.machine, '/'), i->cluster)) ||
	       forbid(out, CA_NOT_ALLOWED,
		   "the certificate to renew was not issued to this agent");
}

enum code agent_check_blocks(struct ca *ca, const struct ca_view *v,
    const struct ca_issue *i, struct ca_result *out, struct err *e)
{
	struct buf identity = {0};
	enum code rc;

	holders_requester(&identity, v->trust_domain, i);
	rc = buf_check(&identity, e);
	if (rc == E_OK)
		rc =
		    block_check_one(ca, CA_REVOKE_IDENTITY, buf_span(&identity),
			"the requesting agent's identity", out, e);
	buf_free(&identity);
	return rc;
}
