#include "cli/session/standing.h"

#include "cli/term/output.h"

/* The list `suspended` omits a node whose issuers have all ended, and `members`
 * omits the oldest removed nodes. */
void standing_take(struct session *s, const json_t *status)
{
	const json_t *row;
	size_t i;

	s->suspended = (struct suspensions){0};
	json_array_foreach(json_object_get(status, "suspended"), i, row)
	{
		(void)suspensions_put(&s->suspended,
		    (struct suspension){.node = output_number(row, "node")});
	}
	json_array_foreach(json_object_get(status, "members"), i, row)
	{
		if (json_is_true(json_object_get(row, "suspended")))
			(void)suspensions_put(&s->suspended,
			    (struct suspension){
				.node = output_number(row, "id")});
	}
}

enum code standing_ask(struct session *s, struct err *e)
{
	json_t *status;
	enum code rc;

	if (ca_level(ca_replay_state(s->trust)) < CA_LEVEL_1_3)
		return E_OK;
	if ((rc = session_get(s, "/v1/status", &status, e)) != E_OK)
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
