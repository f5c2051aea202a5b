#include "cli/roots/last_issued.h"

#include <stdio.h>

#include "base/text.h"
#include "base/values.h"
#include "cli/term/output.h"
#include "json/json.h"
#include "cli/answers/cert_row.h"

enum code last_issued(struct session *s, const uint8_t issuer[CA_KEY_ID_LEN],
    uint64_t since_ms, uint64_t *out_ms, struct err *e)
{
	char key_id[2 * CA_KEY_ID_LEN + 1], path[200];
	uint64_t before = UINT64_MAX;
	struct cert_page page = {0};

	*out_ms = 0;
	hex_encode(key_id, issuer, CA_KEY_ID_LEN);
	while (json_array_size(page.certs) == 0 && before != 0) {
		json_t *answer;
		enum code rc;

		(void)snprintf(path, sizeof(path),
		    "/v1/certs?consistency=linearizable&limit=1&issuer=%s"
		    "&since_ms=%llu&before=%llu",
		    key_id, (unsigned long long)since_ms,
		    (unsigned long long)before);
		if ((rc = session_get(s, path, &answer, e)) != E_OK)
			return rc;
		page = cert_page_of(answer);
		before = page.next;
	}
	return json_array_size(page.certs) == 0 ||
		       time_read(
			   span_str(cert_row_at(page.certs, 0).time), out_ms)
		   ? E_OK
		   : err_set(e, E_INVAL,
			 "the node lists a certificate without a valid time");
}
