#include "cli/roots/last_issued.h"

#include <stdio.h>

#include "base/text.h"
#include "base/values.h"
#include "cli/term/output.h"
#include "json/json.h"

enum code last_issued(struct session *s, const uint8_t issuer[CA_KEY_ID_LEN],
    uint64_t since_ms, uint64_t *out_ms, struct err *e)
{
	char key_id[2 * CA_KEY_ID_LEN + 1], path[200];
	uint64_t before = UINT64_MAX;
	const json_t *newest = NULL;

	*out_ms = 0;
	hex_encode(key_id, issuer, CA_KEY_ID_LEN);
	while (newest == NULL && before != 0) {
		json_t *page;
		enum code rc;

		(void)snprintf(path, sizeof(path),
		    "/v1/certs?consistency=linearizable&limit=1&issuer=%s"
		    "&since_ms=%llu&before=%llu",
		    key_id, (unsigned long long)since_ms,
		    (unsigned long long)before);
		if ((rc = session_get(s, path, &page, e)) != E_OK)
			return rc;
		newest = json_array_get(json_object_get(page, "certs"), 0);
		before = output_number(page, "next");
	}
	return newest == NULL || time_read(json_text(newest, "time"), out_ms)
		   ? E_OK
		   : err_set(e, E_INVAL,
			 "the node lists a certificate without a valid time");
}
