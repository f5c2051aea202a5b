/* levels.c -- Values that 1.0 decodes and refuses, and a later level accepts.
 *
 * Below that level the entry gets the outcome that 1.0 gives it, because the
 * outcome is in the Merkle leaf.  Only the reason differs. */
#include "ca/apply/upgrade.h"
#include "ca/internal.h"

bool check_level(uint32_t active, uint32_t needed, const char *what,
    enum ca_outcome in_1_0, struct ca_result *out)
{
	struct err why = {0};

	return needed <= CA_LEVEL_1_0 ||
	       ca_level_check(active, needed, what, &why) == E_OK ||
	       forbid(out, in_1_0, "%s", why.text);
}

bool check_account_level(const struct ca_view *v, struct span account,
    enum ca_outcome in_1_0, struct ca_result *out)
{
	return check_level(v->level, name_account_level(account),
	    "a service-account name with over 63 characters between dots",
	    in_1_0, out);
}
