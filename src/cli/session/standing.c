#include "cli/session/standing.h"

/* The list `suspended` omits a node whose issuers have all ended, and `members`
 * omits the oldest removed nodes. */
void standing_take(struct session *s, const struct node_status *st)
{
	s->suspended = (struct suspensions){0};
	for (size_t i = 0; i < st->suspended_n; i++)
		(void)suspensions_put(&s->suspended,
		    (struct suspension){.node = st->suspended[i].node});
	for (size_t i = 0; i < st->members_n; i++)
		if (st->members[i].suspended.yes)
			(void)suspensions_put(&s->suspended,
			    (struct suspension){.node = st->members[i].id});
}

enum code standing_ask(struct session *s, struct err *e)
{
	const struct node_status *status;
	enum code rc;

	if (ca_level(ca_replay_state(s->trust)) < CA_LEVEL_1_3)
		return E_OK;
	if ((rc = session_status(s, &status, e)) != E_OK)
		return err_wrap(e, rc, "cannot tell which nodes are suspended");
	standing_take(s, status);
	return E_OK;
}

const struct ca_view *standing_view(struct session *s, const struct ca_view *v)
{
	if (s->suspended.n == 0)
		return v;
	s->standing = *v;
	s->standing.suspended = s->suspended;
	return &s->standing;
}
