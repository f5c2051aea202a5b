#include "cli/approval/replaced.h"

static void warn_of(
    FILE *f, const struct ca_view *v, const struct ca_operator *o)
{
	const struct ca_operator *had = ca_view_operator(v, o->spki);

	if (had == NULL || had->removed ||
	    (span_eq(had->name, o->name) && (had->roles & ~o->roles) == 0))
		return;
	(void)fprintf(f, "Warning: this %s %s %.*s, who has the same key.\n",
	    o->removed ? "removes" : "replaces",
	    (had->roles & CA_ROLE_ADMIN) != 0 ? "administrator" : "operator",
	    SPAN_ARG(had->name));
}

void replaced_warn(
    FILE *f, const struct ca_view *v, const struct ca_admin *commands, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (commands[i].kind == CA_ADMIN_SET_OPERATOR)
			warn_of(f, v, &commands[i].u.set_operator);
}
