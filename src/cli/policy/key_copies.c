#include "cli/policy/key_copies.h"

#include <string.h>

enum code key_copies_take(const struct cli_args *a, bool *on, struct err *e)
{
	const char *v = cli_value(a, KEY_COPIES);

	if (v == NULL)
		return E_OK;
	if (strcmp(v, "yes") != 0 && strcmp(v, "no") != 0)
		return cli_usage(e, KEY_COPIES ": give yes or no");
	*on = strcmp(v, "yes") == 0;
	return E_OK;
}
