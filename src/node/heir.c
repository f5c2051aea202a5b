#include "node/heir.h"

#include "client/join.h"
#include "datadir/heir.h"

/* How far a server got.  The furthest one's reason is reported. */
enum progress { SILENT, UNAPPROVED, WITHOUT_COPY, WITH_COPY };

static enum code ask_one(const struct datadir *p, const char *dir,
    const char *server, enum progress *got, struct err *e)
{
	struct join_answer said = {0};
	struct join *j = NULL;
	enum code rc = join_open(&j, &server, 1, p->root_sha256, e);

	if (rc == E_OK)
		rc = join_poll(j, buf_span(&p->join_request), &said, e);
	if (said.key_copy.len > 0) {
		*got = WITH_COPY;
		rc = heir_inherit(p, dir, buf_span(&said.key_copy), e);
	} else if (said.approved) {
		*got = WITHOUT_COPY;
		rc = err_set(e, E_UNAVAILABLE,
		    "the restore is approved, but no node has handed out the "
		    "lost node's keys: wait until quorate status shows that "
		    "the others run and have merged their journals");
	} else if (rc == E_OK || rc == E_UNAUTH) {
		*got = UNAPPROVED;
		rc = err_set(e, E_UNAVAILABLE,
		    "waiting for an operator: submit the approval request of "
		    "quorate member restore %s or, if there is none, run that "
		    "command again",
		    p->config.cluster);
	} else {
		*got = rc == E_CONFLICT ? WITHOUT_COPY : SILENT;
		(void)err_wrap(e, rc, "cannot ask for the lost node's keys");
	}
	join_answer_free(&said);
	join_close(j);
	return rc;
}

enum code heir_ask(const struct datadir *p, const char *dir, struct err *e)
{
	enum progress furthest = SILENT;
	enum code rc = err_set(e, E_INVAL, "the join request names no server");

	for (size_t i = 0; i < p->servers.n; i++) {
		struct err one = {0};
		enum progress got;
		enum code asked = ask_one(p, dir, p->servers.v[i], &got, &one);

		if (asked == E_OK)
			return E_OK;
		if (i > 0 && got <= furthest)
			continue;
		furthest = got;
		rc = err_set(e, asked, "%s", one.text);
	}
	return rc;
}
