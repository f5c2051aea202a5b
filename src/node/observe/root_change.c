#include "node/observe/root_change.h"

#include <stdlib.h>

#include "base/clock.h"
#include "node/core/node.h"

static bool changes_root(struct span raw)
{
	struct ca_entry *en = malloc(sizeof(*en));
	struct wire_memory *mem = NULL;
	bool found = false;

	if (en != NULL && wire_entry_decode(raw, en, &mem, NULL) == E_OK &&
	    en->kind == CA_ADMIN)
		for (size_t i = 0; i < en->u.admin.commands_n; i++)
			found |=
			    en->u.admin.commands[i].kind == CA_ADMIN_SET_ROOT;
	wire_free(mem);
	free(en);
	return found;
}

/* Each entry is decoded once, and none before the first rotation. */
static void follow(struct root_change *c, const struct node *n)
{
	struct ca_trust_entry t;

	while (n->view->roots.len > SHA256_LEN &&
	       ca_trust_next(n->ca, c->read, &t, NULL) == E_OK) {
		if (changes_root(t.raw))
			c->at_ms = t.time_ms;
		c->read = t.index;
	}
}

void root_change_report(struct node *n, struct front_status *out)
{
	struct root_change *c = &n->root_change;
	const struct ca_bundle *other;

	if (n->view == NULL || n->ca == NULL)
		return;
	follow(c, n);
	out->backup_outdated =
	    n->backups.last_s != 0 && c->at_ms / 1000 > n->backups.last_s;
	other = ca_view_bundle(n->view, n->view->trust_domain);
	/* Only --force drops a root that soon. */
	if (c->at_ms != 0 && other != NULL &&
	    (other->certs_n == 0 || other->of != CA_BUNDLE_LAST) &&
	    clock_unix_ms() < c->at_ms + n->view->policy.ttl_max_s * 1000)
		out->untrusted_before_ms = c->at_ms;
}
