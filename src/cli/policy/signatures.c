/* signatures.c -- Warnings about the number of signatures. */
#include "cli/policy/signatures.h"

#include "ca/apply/oversight.h"

void signatures_warn_no_spare(FILE *f, uint32_t signatures, size_t admins)
{
	if (signatures > 1 && signatures == admins)
		(void)fprintf(f,
		    "Warning: all %zu administrators must sign. If one key is "
		    "lost together with the "
		    "quorum, recovery may be impossible. Add a spare one: "
		    "quorate operator add\n",
		    admins);
}

static size_t count_admins(const struct ca_view *v)
{
	size_t admins = 0;

	for (size_t i = 0; i < v->operators_n; i++)
		if (!v->operators[i].removed &&
		    (v->operators[i].roles & CA_ROLE_ADMIN) != 0)
			admins++;
	return admins;
}

void signatures_warn_spare_gone(
    FILE *f, const struct ca_view *was, const struct ca_view *is)
{
	if (is->policy.admin_signatures != was->policy.admin_signatures ||
	    count_admins(is) < count_admins(was))
		signatures_warn_no_spare(
		    f, is->policy.admin_signatures, count_admins(is));
}

void signatures_warn_lowered(
    FILE *f, const struct ca_view *v, const struct ca_policy *p)
{
	if (v->level >= CA_LEVEL_1_2 && ca_signatures_lowered(&v->policy, p))
		(void)fputs("Warning: lowering a signature count raises an "
			    "alarm on every node until it is "
			    "acknowledged; see "
			    "docs/runbooks/unacknowledged-action.md.\n",
		    f);
}
