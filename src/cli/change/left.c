#include "cli/change/left.h"

#include <string.h>

#include "base/clock.h"
#include "ca/apply/standing.h"
#include "cli/term/output.h"
#include "json/join_request.h"

#define FORCE "--force overrides this check"

static bool says(const json_t *row, const char *field)
{
	return json_is_true(json_object_get(row, field));
}

/* The members, as a node sees them that has just heard from a quorum. */
static enum code ask(struct session *s, json_t **out, struct err *e)
{
	json_t *status;
	enum code rc =
	    session_get(s, "/v1/status?consistency=linearizable", &status, e);

	*out = rc == E_OK ? json_object_get(status, "members") : NULL;
	return rc;
}

/* ---- A quorum ---- */

/* Who left already does not count, though it may still vote. */
static bool votes(const json_t *member)
{
	return strcmp(output_string(member, "state"), "voter") == 0;
}

static bool is_suspended(const struct ca_view *v, const json_t *member)
{
	return ca_is_suspended(ca_who(v, output_number(member, "id")));
}

/* A suspended voter is among those of whom a quorum needs most, but nobody may
 * rely on it. */
static enum code check_quorum(const struct ca_view *v, const json_t *members,
    uint64_t node, struct err *e)
{
	size_t i, voters = 0, up = 0;
	const json_t *row, *away = NULL;
	bool voter = false;

	json_array_foreach(members, i, row)
	{
		if (votes(row) && output_number(row, "id") == node)
			voter = true;
		else if (votes(row) && says(row, "reachable") &&
			 !is_suspended(v, row))
			up++;
		else if (votes(row))
			away = row;
		voters += votes(row) && output_number(row, "id") != node;
	}
	if (!voter || up > voters / 2)
		return E_OK;
	if (away == NULL)
		return err_set(e, E_CONFLICT,
		    "node %llu is the only voter: add another node first, and "
		    "wait until it is a voter (quorate member list)",
		    (unsigned long long)node);
	if (is_suspended(v, away))
		return err_set_kind(e, E_CONFLICT, ERR_OFFERS_FORCE,
		    "without node %llu, the quorum would depend on node %llu "
		    "(%s), which is suspended: remove that one "
		    "first; " FORCE,
		    (unsigned long long)node,
		    (unsigned long long)output_number(away, "id"),
		    output_string(away, "cluster"));
	return err_set_kind(e, E_CONFLICT, ERR_OFFERS_FORCE,
	    "removing node %llu would leave no quorum: of the %zu remaining "
	    "voters, %zu %s reachable. Start node %llu (%s) first, or "
	    "remove that one; " FORCE,
	    (unsigned long long)node, voters, up, up == 1 ? "is" : "are",
	    (unsigned long long)output_number(away, "id"),
	    output_string(away, "cluster"));
}

/* ---- Who issues ---- */

struct issuers { /* now */
	bool it, it_doors_only;
	bool another, another_for_mesh;
};

static bool issues(const struct ca_view *v, const json_t *member)
{
	return says(member, "issuing") && !is_suspended(v, member);
}

static struct issuers who_issues(
    const struct ca_view *v, const json_t *members, uint64_t node)
{
	struct issuers who = {0};
	const json_t *row;
	size_t i;

	json_array_foreach(members, i, row)
	{
		if (output_number(row, "id") == node) {
			who.it = issues(v, row);
			who.it_doors_only = says(row, "doors_only");
		} else if (issues(v, row)) {
			who.another = true;
			who.another_for_mesh |= !says(row, "doors_only");
		}
	}
	return who;
}

static enum code check_another(
    struct issuers who, const char *what, struct err *e)
{
	if (!who.another)
		return err_set_kind(e, E_CONFLICT, ERR_OFFERS_FORCE,
		    "%s is the last one that issues certificates: without it "
		    "no workload would get one. Add a node for a cluster, and "
		    "wait until it is issuing (quorate member list); " FORCE,
		    what);
	if (!who.another_for_mesh && !who.it_doors_only)
		return err_set_kind(e, E_CONFLICT, ERR_OFFERS_FORCE,
		    "%s is the last one that issues Istio workload "
		    "certificates: the others are down, or serve only "
		    "enrollment protocols. Start all nodes, give one an issuer "
		    "that Istio supports (quorate issuer rotate NAME --key "
		    "p256), and wait until it is issuing; " FORCE,
		    what);
	return E_OK;
}

/* ---- For the commands ---- */

enum code left_without_node(
    struct session *s, const struct ca_view *v, uint64_t node, struct err *e)
{
	json_t *members;
	struct issuers who;
	char name[40];
	enum code rc;

	if ((rc = ask(s, &members, e)) != E_OK ||
	    (rc = check_quorum(v, members, node, e)) != E_OK)
		return rc;
	who = who_issues(v, members, node);
	snprintf(name, sizeof(name), "node %llu", (unsigned long long)node);
	return who.it ? check_another(who, name, e) : E_OK;
}

/* No node depends on a delegated or a shared one, or on one that has not begun
 * or has been replaced. */
static bool is_in_use(const struct ca_view *v, const struct ca_issuer *is)
{
	uint64_t now_ms = clock_unix_ms();
	const struct ca_issuer *newest =
	    ca_view_issuer_named(v, is->name, now_ms / 1000);

	if (is->state != CA_ISSUER_ACTIVE || is->not_before_s > now_ms / 1000 ||
	    ca_is_delegated(is) || ca_is_shared(is))
		return false;
	return newest == NULL || newest == is ||
	       newest->state != CA_ISSUER_ACTIVE ||
	       ca_issuer_from_ms(v, newest) > now_ms;
}

/* Also where its node is down: that one would come back and not issue. */
enum code left_without_key(struct session *s, const struct ca_view *v,
    const uint8_t key_id[CA_KEY_ID_LEN], struct err *e)
{
	const struct ca_issuer *is = ca_view_issuer(v, key_id);
	json_t *members;
	char name[80];
	enum code rc;

	if (is == NULL || !is_in_use(v, is))
		return E_OK;
	if ((rc = ask(s, &members, e)) != E_OK)
		return rc;
	snprintf(name, sizeof(name), "issuer %.*s", SPAN_ARG(is->name));
	return check_another(who_issues(v, members, is->node), name, e);
}

enum code left_without_issuer(const struct cli_args *a, struct session *s,
    const json_t *issuer, struct err *e)
{
	uint8_t key_id[CA_KEY_ID_LEN];
	const struct ca_view *v;
	enum code rc;

	if (cli_flag(a, "--force"))
		return E_OK;
	if ((rc = json_need_hex(issuer, "key_id", key_id, sizeof(key_id), e)) !=
		E_OK ||
	    (rc = session_seen(s, &v, e)) != E_OK)
		return rc;
	return left_without_key(s, v, key_id, e);
}

static bool others_sign(
    const struct ca_view *v, const json_t *members, const char *cluster)
{
	const json_t *row;
	size_t i;

	json_array_foreach(members, i, row)
	{
		if (issues(v, row) && !says(row, "doors_only") &&
		    strcmp(output_string(row, "cluster"), cluster) != 0)
			return true;
	}
	return false;
}

enum code left_for_mesh(const struct cli_args *a, struct session *s,
    const char *cluster, struct err *e)
{
	const struct ca_view *v;
	json_t *members;
	enum code rc;

	if (cli_flag(a, "--force"))
		return E_OK;
	if (cluster != NULL && ((rc = ask(s, &members, e)) != E_OK ||
				   (rc = session_seen(s, &v, e)) != E_OK ||
				   others_sign(v, members, cluster)))
		return rc;
	return err_set_kind(e, E_CONFLICT, ERR_OFFERS_FORCE,
	    "no reachable node would be left to issue Istio workload "
	    "certificates: name one cluster and start the nodes of the others, "
	    "or use --force");
}
