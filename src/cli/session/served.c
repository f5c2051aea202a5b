/* served.c -- See served.h. */
#include "cli/session/served.h"

struct served served_ask(struct session *s)
{
	const struct node_status *st;
	struct served all = {0};

	if (session_status(s, &st, NULL) != E_OK || st->members_n == 0)
		return (struct served){.istio = true, .ztunnels = true};
	for (size_t i = 0; i < st->members_n; i++) {
		const struct member_status *m = &st->members[i];

		if (m->state == MEMBER_REMOVED)
			continue;
		all.istio |= !m->istio.no && !m->witness.yes;
		all.ztunnels |= m->ambient.yes;
	}
	return all;
}
