/* quorum.c -- without a quorum no command gets far: who is missing, then. */
#include <string.h>

#include "cli/term/output.h"
#include "cli/session/session.h"

static bool votes(const json_t *member)
{
	return strcmp(output_string(member, "state"), "voter") == 0;
}

static bool is_missing(const json_t *member)
{
	return votes(member) &&
	       !json_is_true(json_object_get(member, "reachable"));
}

static size_t count(const json_t *members, bool (*is)(const json_t *member))
{
	size_t n = 0;

	for (size_t i = 0; i < json_array_size(members); i++)
		n += is(json_array_get(members, i));
	return n;
}

bool session_lacks_voters(const json_t *status)
{
	const json_t *members = json_object_get(status, "members");
	size_t missing = count(members, is_missing);

	return !json_is_true(json_object_get(status, "quorum")) &&
	       missing >= (count(members, votes) + 1) / 2 && missing > 0;
}

/* "node 2 (west), node 3 (south)"; returns how many. */
static size_t name_missing(const json_t *members, struct buf *names)
{
	const json_t *row;
	size_t i, n = 0;

	json_array_foreach(members, i, row)
	{
		if (is_missing(row))
			buf_printf(names, "%snode %llu (%.63s)",
			    n++ > 0 ? ", " : "",
			    (unsigned long long)output_number(row, "id"),
			    output_string(row, "cluster"));
	}
	return n;
}

/* Does the reason of any server have these words of OpenSSL's? */
static bool openssl_said(const struct err *e, const char *words)
{
	return strstr(e->text, words) != NULL;
}

static bool lacks_root(const struct session *s, const struct err *e)
{
	return s->key != NULL && err_is(e, ERR_NO_SERVER) &&
	       openssl_said(e, "unable to get local issuer");
}

void session_suggest_root(const struct session *s, struct err *e)
{
	if (lacks_root(s, e))
		err_append(e, 0,
		    "; after a root rotation, copy root.pem from another "
		    "operator");
	else if (openssl_said(e, "IP address mismatch") ||
		 openssl_said(e, "hostname mismatch"))
		err_append(e, 0,
		    "; if the node has moved there, run quorate member "
		    "set-address");
}

/* A directory that is rarely used does not know the nodes that joined since. */
static enum code suggest_server(
    const struct session *s, enum code rc, struct err *e)
{
	if (e != NULL && rc == E_UNAVAILABLE && s->listed &&
	    !err_is(e, ERR_OFFERS_SERVER) && !lacks_root(s, e))
		err_append(e, ERR_OFFERS_SERVER,
		    "; to try another node, add --server HOST");
	return rc;
}

enum code session_why(struct session *s, enum code rc, struct err *e)
{
	const json_t *members;
	CLEANUP(buf_free) struct buf names = {0};
	json_auto_t *status = NULL;
	size_t missing, voters;

	/* Exhausted: a node refused what it could not have logged. */
	if ((rc != E_UNAVAILABLE && rc != E_EXHAUSTED) ||
	    client_get_json(s->client, "/v1/status", &status, NULL) != E_OK)
		return suggest_server(s, rc, e);
	members = json_object_get(status, "members");
	voters = count(members, votes);
	missing = name_missing(members, &names);
	if (session_lacks_voters(status) && !names.failed)
		err_set(e, rc,
		    "there is no quorum: %s sees %zu of %zu voters, and more "
		    "than half must be up. Start %.*s%s; quorate "
		    "status says what works meanwhile",
		    client_answered(s->client), voters - missing, voters,
		    (int)names.len, (const char *)names.p,
		    missing > 1 ? ", or enough of them for a majority" : "");
	return rc;
}
