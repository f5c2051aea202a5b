/* A PKCS #11 URI: each value of a valid one lies in the struct's own memory and
 * ends with a NUL, and an invalid one has an error text. */
#include <stdlib.h>
#include <string.h>

#include "cli/keys/pkcs11_uri.h"
#include "../fuzz.h"

static void check_values(const struct pkcs11_uri *u)
{
	const struct span values[] = {u->token, u->manufacturer, u->model,
	    u->serial, u->object, u->id, u->pin_source, u->pin_value,
	    u->module_path, u->module_name, u->type, u->slot_id,
	    u->slot_description, u->slot_manufacturer, u->library_description,
	    u->library_manufacturer, u->library_version};
	const uint8_t *first = (const uint8_t *)u->decoded;

	for (size_t i = 0; i < sizeof(values) / sizeof(*values); i++) {
		struct span v = values[i];

		HOLDS(
		    v.p == NULL ||
		    (v.p > first && v.p + v.len < first + sizeof(u->decoded) &&
			v.p[v.len] == '\0'));
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char *text = strndup(size > 0 ? (const char *)data : "", size);
	const CK_TOKEN_INFO token = {0};
	struct pkcs11_uri uri;
	struct err e = {0};

	HOLDS(text != NULL);
	if (pkcs11_uri_read(text, &uri, &e) == E_OK) {
		check_values(&uri);
		(void)pkcs11_uri_matches(&uri, &token);
		(void)pkcs11_uri_matches_slot(
		    &uri, &(CK_INFO){0}, 0, &(CK_SLOT_INFO){0});
	} else {
		HOLDS(strstr(e.text, "PKCS#11 URI") != NULL);
	}
	free(text);
	return 0;
}
