/* quorum.c -- without a quorum no command gets far: who is missing, then. */
#include <string.h>

#include "cli/session/session.h"

static bool is_missing(const struct member_status *m)
{
	return m->state == MEMBER_VOTER && !m->reachable.yes;
}

static size_t count_voters(const struct node_status *st, size_t *missing)
{
	size_t voters = 0;

	*missing = 0;
	for (size_t i = 0; i < st->members_n; i++) {
		voters += st->members[i].state == MEMBER_VOTER;
		*missing += is_missing(&st->members[i]);
	}
	return voters;
}

bool session_lacks_voters(const struct node_status *st)
{
	size_t missing, voters = count_voters(st, &missing);

	return !st->quorum.yes && missing >= (voters + 1) / 2 && missing > 0;
}

/* Appends "node 2 (west), node 3 (south)", and returns their number. */
static size_t name_missing(
    const struct node_status *st, bool suspended, struct buf *names)
{
	size_t n = 0;

	for (size_t i = 0; i < st->members_n; i++)
		if (is_missing(&st->members[i]) &&
		    st->members[i].suspended.yes == suspended)
			buf_printf(names, "%snode %llu (%.63s)",
			    n++ > 0 ? ", " : "",
			    (unsigned long long)st->members[i].id,
			    st->members[i].cluster);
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
	CLEANUP(buf_free) struct buf names = {0};
	CLEANUP(node_status_freep) struct node_status *status = NULL;
	size_t missing, voters, n;

	/* Exhausted: a node refused what it could not have logged. */
	if ((rc != E_UNAVAILABLE && rc != E_EXHAUSTED) ||
	    node_status_get(&status, s->client, CLIENT_ANY, NULL) != E_OK)
		return suggest_server(s, rc, e);
	voters = count_voters(status, &missing);
	if (!session_lacks_voters(status))
		return rc;
	if ((n = name_missing(status, false, &names)) == 0) {
		n = name_missing(status, true, &names);
		err_set(e, rc,
		    "there is no quorum: %s sees %zu of %zu voters, and %.*s "
		    "%s only to lift that; quorate status "
		    "has the next step",
		    client_answered(s->client), voters - missing, voters,
		    SPAN_ARG(buf_span(&names)),
		    n > 1 ? "are suspended. Start them"
			  : "is suspended. Start it");
	} else if (!names.failed) {
		err_set(e, rc,
		    "there is no quorum: %s sees %zu of %zu voters, and more "
		    "than half must be up. Start %.*s%s; quorate "
		    "status says what works meanwhile",
		    client_answered(s->client), voters - missing, voters,
		    (int)names.len, (const char *)names.p,
		    n > 1 ? ", or enough of them for a majority" : "");
	}
	return rc;
}
