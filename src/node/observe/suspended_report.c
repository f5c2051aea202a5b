#include "node/observe/suspended_report.h"

#include <stdio.h>

#include "base/clock.h"
#include "node/core/node.h"
#include "node/issuance/publish.h"

void suspended_report(struct node *n, struct front_status *out)
{
	struct suspensions all;

	if (n->view == NULL)
		return;
	suspended_now(n, &all);
	out->suspended = all;
	for (size_t i = 0; i < all.n; i++)
		if (!ca_node_can_pass(
			n->view, all.v[i].node, clock_unix_ms() / 1000))
			suspensions_remove(&out->suspended, all.v[i].node);
	out->suspended_published =
	    all.changed + all.n == 0 || publish_has_crls_everywhere(n);
}

void suspended_alarm(
    const struct node *n, const struct suspension *one, char *text, size_t size)
{
	const struct ca_node *of = ca_view_node(n->view, one->node);

	(void)snprintf(text, size,
	    "the issuers of node %llu (%.*s) are suspended%s",
	    (unsigned long long)one->node,
	    SPAN_ARG(of != NULL ? of->cluster : SPAN_EMPTY),
	    one->index == 0 ? "; that is journaled, and not logged yet" : "");
}
