#include "ca/apply/logout.h"

#include <string.h>

#include "ca/internal.h"

static struct span key_of(
    uint8_t key[CA_LOGOUT_KEY_LEN], const struct ca_logout *l)
{
	put_u64be(key, l->expires_s);
	memcpy(key + 8, l->token, SHA256_LEN);
	return span_of(key, CA_LOGOUT_KEY_LEN);
}

/* Rows of tokens that expired before this may be gone.  A node's clock can be
 * behind the log's time. */
static uint64_t kept_from_s(const struct ca *ca)
{
	uint64_t now_s = ca->meta.time_ms / 1000;

	return now_s > CA_BACKDATE_S ? now_s - CA_BACKDATE_S : 0;
}

enum code ca_logout_check(
    const struct ca *ca, const struct ca_logout *l, struct err *e)
{
	uint8_t key[CA_LOGOUT_KEY_LEN];
	struct span val;
	enum code rc;

	if (l->expires_s < kept_from_s(ca))
		return err_set(
		    e, E_UNAUTH, "the Vault token has expired: log in again");
	rc = state_get(ca, CA_T_LOGOUT, key_of(key, l), &val, e);
	if (rc == E_OK)
		return err_set(
		    e, E_UNAUTH, "the Vault token was revoked: log in again");
	return rc == E_NOTFOUND ? E_OK : rc;
}

/* Logins are free, so this is what bounds a client's entries. */
static enum code charge(struct ca *ca, const struct ca_logout *l,
    struct ca_result *out, struct err *e)
{
	uint8_t scope[SHA256_LEN];
	struct sha256 h;
	uint64_t used;
	enum code rc;

	sha256_init(&h);
	sha256_add(&h, "l", 1);
	sha256_add(&h, l->profile_name.p, l->profile_name.len);
	sha256_add(&h, "", 1);
	sha256_add(&h, l->requester.p, l->requester.len);
	sha256_end(&h, scope);
	rc = quota_count(ca, ca->meta.time_ms, scope, 1, &used, e);
	if (rc != E_OK || used < CA_LOGOUTS_PER_H)
		return rc;
	return refuse(out, CA_QUOTA,
	    "this client has revoked %d Vault tokens in this hour; this one "
	    "stays valid until it expires",
	    CA_LOGOUTS_PER_H);
}

enum code apply_logout(struct ca *ca, const struct ca_entry *en,
    struct ca_result *out, struct err *e)
{
	const struct ca_logout *l = &en->u.logout;
	uint64_t now_s = ca->meta.time_ms / 1000;
	uint8_t key[CA_LOGOUT_KEY_LEN];
	const struct ca_profile *p;
	const struct ca_view *v;
	enum code rc = view_current(ca, &v, e);

	if (rc != E_OK || !door_check_node(v, en->proposer, out))
		return rc;
	p = ca_view_profile(v, l->profile_name);
	if (p == NULL || (p->doors & CA_DOOR_VAULT) == 0)
		return refuse(out, CA_NOT_ALLOWED,
		    "there is no such Vault profile; see quorate profile list");
	if (l->expires_s > now_s + CA_LOGIN_LIFE_S + CA_BACKDATE_S)
		return refuse(out, CA_BAD_FORMAT,
		    "a Vault token expires within %d s", CA_LOGIN_LIFE_S);
	rc = ca_logout_check(ca, l, e);
	if (rc == E_UNAUTH)
		return refuse(out, CA_REPEATED, "%s", "");
	if (rc != E_OK || (rc = charge(ca, l, out, e)) != E_OK ||
	    refused(out) ||
	    (rc = state_prune(ca, CA_T_LOGOUT, kept_from_s(ca), e)) != E_OK)
		return rc;
	return state_put(ca, CA_T_LOGOUT, key_of(key, l), SPAN_EMPTY, e);
}
