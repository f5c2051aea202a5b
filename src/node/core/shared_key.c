#include "node/core/node.h"
#include "node/core/shared_key.h"

#include <string.h>

#include "base/clock.h"
#include "base/log_event.h"
#include "ca/apply/shared.h"

bool shared_key_open(struct node *n, const struct ca_issuer *is)
{
	struct ca_share made = {0};
	struct err e = {0};

	for (size_t i = 0; i < n->view->shares_n; i++) {
		const struct ca_share *s = &n->view->shares[i];

		if (s->to != n->id ||
		    memcmp(s->issuer, is->key_id, CA_KEY_ID_LEN) != 0)
			continue;
		if (signer_open_share(n->signer, s, &e) == E_OK)
			return true;
		log_event(EV_share_failed, "why=\"%s\"", e.text);
	}
	memcpy(made.issuer, is->key_id, CA_KEY_ID_LEN);
	return signer_open_share(n->signer, &made, &e) == E_OK;
}

bool shared_key_signs(struct node *n, const struct ca_issuer *is)
{
	if (!ca_is_shared(is))
		return is->node == n->id;
	if (!ca_shared_holds(n->view, is, n->id))
		return false;
	if (memcmp(n->shared_key, is->key_id, CA_KEY_ID_LEN) != 0 &&
	    !shared_key_open(n, is))
		return false;
	memcpy(n->shared_key, is->key_id, CA_KEY_ID_LEN);
	return true;
}

enum code shared_key_choose(struct node *n, struct ca_issue *i, struct err *e)
{
	const struct ca_issuer *is;
	struct ca_result why = {0};

	if (i->profile != CA_PROFILE_DOOR ||
	    !ca_profile_is_long(ca_view_profile(n->view, i->profile_name)))
		return E_OK;
	is = ca_shared_for(n->view, n->id, clock_unix_ms() / 1000, &why);
	if (is == NULL)
		return err_set(e, E_UNAVAILABLE, "%s", why.why);
	if (!shared_key_signs(n, is))
		return err_set(e, E_UNAVAILABLE,
		    "this node's signer cannot open the shared issuer's key; "
		    "try another node, and look for share_failed in the log");
	memcpy(i->issuer, is->key_id, CA_KEY_ID_LEN);
	return E_OK;
}
