#include "cli/answers/keys_answer.h"

#include "cli/answers/yes_no.h"
#include "json/json.h"

bool keys_answer_is_pending(const json_t *answer)
{
	return said_of(answer, "making").yes;
}

enum code keys_answer_read(const json_t *answer, struct ca_issuer_keys *out,
    struct buf *sig, struct err *e)
{
	enum code rc =
	    json_issuer_keys_take(json_object_get(answer, "issuers"), out, e);

	return rc == E_OK ? json_base64_take(answer, "signature", sig, e) : rc;
}
