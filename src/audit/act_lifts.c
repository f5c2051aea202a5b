#include "audit/act_lifts.h"

#include "base/clock.h"
#include "base/text.h"
#include "json/json.h"

void act_lifts_add_terms(struct buf *what, const struct ca_admin *lift)
{
	char time[32];

	time_text_s(time, lift->u.revoke.keep_rule_s);
	if (lift->force)
		buf_add_str(what,
		    ": without a quorum, a deny rule goes even if revoked "
		    "certificates then pass");
	else if (lift->u.revoke.keep_rule_s != 0)
		buf_printf(what,
		    "; without a quorum, a deny rule stays until %s", time);
}

void act_lifts_note(json_t *rows, const struct ca_revoke *lift)
{
	json_t *row = json_array_get(rows, json_array_size(rows) - 1);
	json_t *ids = json_object();

	for (size_t at = 0; at < lift->block_ids.len; at += BLOCK_ID_LEN) {
		char id[2 * BLOCK_ID_LEN + 1];

		hex_encode(id, lift->block_ids.p + at, BLOCK_ID_LEN);
		json_set(ids, id, json_true());
	}
	json_set(row, "lifts", ids);
}

bool act_lifts_precede(const json_t *rows, const struct ca_envelope *env)
{
	char id[2 * BLOCK_ID_LEN + 1];

	hex_encode(id, env->nonce, BLOCK_ID_LEN);
	for (size_t i = json_array_size(rows); i-- > 0;)
		if (json_object_get(
			json_object_get(json_array_get(rows, i), "lifts"),
			id) != NULL)
			return true;
	return false;
}
