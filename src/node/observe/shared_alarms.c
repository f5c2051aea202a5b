#include "node/observe/shared_alarms.h"

#include <stdio.h>

#include "base/text.h"
#include "ca/apply/shared.h"
#include "json/json.h"

#define EARLY_S (60 * 86400ULL)
#define PAGE "(docs/how-to/long-lived-certificates.md)"

bool shared_alarm_holders(const struct ca_view *v, const struct ca_issuer *is,
    uint64_t now_s, char *out, size_t size)
{
	char key_id[2 * CA_KEY_ID_LEN + 1];
	struct ca_holders h;

	if (!ca_is_shared(is) || !ca_crl_goes_on(is, now_s))
		return false;
	h = ca_shared_holders(v, is);
	hex_encode(key_id, is->key_id, CA_KEY_ID_LEN);
	if (h.members == 0)
		(void)snprintf(out, size,
		    "no member has the key of shared issuer %s, so its CRL is "
		    "not renewed: run quorate issuer share, renew its "
		    "certificates, and revoke it " PAGE,
		    key_id);
	else
		(void)snprintf(out, size,
		    "the key of shared issuer %s is on %zu voters and must be "
		    "on %zu to survive the loss of a minority, so it issues "
		    "nothing: start or add an issuing node " PAGE,
		    key_id, h.voters, h.needed);
	return h.voters < h.needed;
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
