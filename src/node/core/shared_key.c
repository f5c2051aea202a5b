#include "node/core/node.h"
#include "node/core/shared_key.h"

#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/log_event.h"
#include "ca/apply/custody.h"
#include "ca/apply/shared.h"
#include "datadir/datadir.h"

#define WRAP_NAME_SIZE 48

static void wrap_name(char out[WRAP_NAME_SIZE], const uint8_t *key)
{
	(void)snprintf(out, WRAP_NAME_SIZE, DATADIR_NODE "/wrap-%016llx.sealed",
	    (unsigned long long)get_u64be(key));
}

enum code shared_key_keep(
    const struct node *n, const struct ca_wrapping *w, struct err *e)
{
	char name[WRAP_NAME_SIZE];

	wrap_name(name, w->key);
	return datadir_put(
	    n->dir, name, span_of(w->kept, sizeof(w->kept)), 0600, e);
}

static bool open_share(
    struct node *n, const struct ca_custody *c, const struct ca_share *s)
{
	const uint8_t *wrap = ca_custody_wrap(c, n->id);
	char name[WRAP_NAME_SIZE];
	struct buf kept = {0};
	struct err e = {0};
	bool whole = false;
	enum code rc, read = E_OK;
	struct err unread = {0};

	if (wrap != NULL) {
		wrap_name(name, wrap);
		read = datadir_get(n->dir, name, &kept, &unread);
		whole = read == E_OK && kept.len == CA_SEALED_LEN;
	}
	rc = signer_open_share(n->signer, s, whole ? kept.p : NULL, &e);
	if (rc != E_OK && read != E_OK && read != E_NOTFOUND)
		e = unread;
	else if (rc != E_OK && wrap != NULL && !whole)
		(void)err_wrap(&e, rc,
		    "%s is missing or damaged, so replace this node", name);
	if (rc != E_OK && (!c->hsm || hsm_check(n)))
		log_event(EV_share_failed, "why=\"%s\"", e.text);
	buf_free(&kept);
	return rc == E_OK;
}

bool shared_key_open(struct node *n, const struct ca_issuer *is)
{
	const struct ca_custody *c = ca_custody_of(n->view, is);
	struct ca_share first = {0};
	struct err e = {0};

	for (size_t i = 0; i < n->view->shares_n; i++) {
		const struct ca_share *s = &n->view->shares[i];

		if (s->to == n->id &&
		    memcmp(s->issuer, is->key_id, CA_KEY_ID_LEN) == 0 &&
		    open_share(n, c, s))
			return true;
	}
	memcpy(first.issuer, is->key_id, CA_KEY_ID_LEN);
	if (c->first != n->id || c->sealed.len != CA_SEALED_LEN)
		return signer_open_share(n->signer, &first, NULL, &e) == E_OK;
	first.from = n->id;
	memcpy(first.sealed, c->sealed.p, CA_SEALED_LEN);
	return open_share(n, c, &first);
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
