#include "node/observe/shared_alarms.h"

#include <stdio.h>

#include "base/text.h"
#include "ca/apply/custody.h"
#include "ca/apply/shared.h"
#include "json/json.h"

#define EARLY_S (60 * 86400ULL)
#define PAGE "(docs/how-to/long-lived-certificates.md)"

static bool has_recovery_copy(
    const struct ca_view *v, const struct ca_issuer *is)
{
	return ca_shared_reached(
	    v, is, ca_custody_recovery(ca_custody_of(v, is)));
}

/* Also for an earlier recovery key. */
static bool has_any_copy(const struct ca_view *v, const struct ca_issuer *is)
{
	for (size_t i = 0; i < v->shares_n; i++)
		if (ca_share_is_recovery(v->shares[i].to) &&
		    ca_shared_reached(v, is, v->shares[i].to))
			return true;
	return false;
}

bool shared_alarm_holders(const struct ca_view *v, const struct ca_issuer *is,
    uint64_t now_s, char *out, size_t size)
{
	const struct ca_custody *c = ca_custody_of(v, is);
	char key_id[2 * CA_KEY_ID_LEN + 1];
	struct ca_holders h;

	if (!ca_is_shared(is) || !ca_crl_goes_on(is, now_s))
		return false;
	h = ca_shared_holders(v, is);
	hex_encode(key_id, is->key_id, CA_KEY_ID_LEN);
	if (h.members == 0 && c->hsm)
		(void)snprintf(out, size,
		    "no member reaches the HSM of shared issuer %s, so its CRL "
		    "is not renewed: add a node that does, or replace the "
		    "issuer " PAGE,
		    key_id);
	else if (h.members == 0)
		(void)snprintf(out, size,
		    "no member has the key of shared issuer %s, so its CRL is "
		    "not renewed: run quorate issuer share%s " PAGE,
		    key_id,
		    has_any_copy(v, is)
			? ", which opens its recovery copy"
			: ", renew its certificates, and revoke it");
	else if (ca_custody_missed(v, c) != 0)
		(void)snprintf(out, size,
		    "node %llu was absent when shared issuer %s was made: "
		    "start "
		    "it, and run quorate issuer share " PAGE,
		    (unsigned long long)ca_custody_missed(v, c), key_id);
	else if (h.voters < h.needed)
		(void)snprintf(out, size,
		    "the key of shared issuer %s is on %zu voters and must be "
		    "on %zu to survive the loss of a minority, so it issues "
		    "nothing: start or add an issuing node " PAGE,
		    key_id, h.voters, h.needed);
	else if (v->level >= CA_LEVEL_1_2 &&
		 !(has_recovery_copy(v, is) && ca_custody_is_current(v, c)))
		(void)snprintf(out, size,
		    "shared issuer %s has no recovery copy, so a restore would "
		    "lose its key: run quorate issuer share, and save a new "
		    "backup " PAGE,
		    key_id);
	else
		return false;
	return true;
}

bool shared_alarm_issuer(
    const struct ca_view *v, uint64_t now_s, char *out, size_t size)
{
	const struct ca_issuer *is = ca_shared_newest(v, now_s);
	bool wanted = false;
	char when[32];

	for (size_t i = 0; i < v->profiles_n; i++)
		wanted |= ca_profile_is_long(&v->profiles[i]);
	if (!wanted)
		return false;
	if (is == NULL) {
		(void)snprintf(out, size,
		    "no shared issuer is active, so long-lived profiles issue "
		    "nothing: run quorate issuer share " PAGE);
		return true;
	}
	time_text_from(when, is->not_after_s, now_s);
	(void)snprintf(out, size,
	    "the shared issuer expires %s, and no certificate can outlive it: "
	    "run quorate issuer share " PAGE,
	    when);
	return ca_shared_runs_out(v, is, now_s, EARLY_S);
}
