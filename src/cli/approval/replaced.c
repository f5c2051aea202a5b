#include "cli/approval/replaced.h"

/* An operator is often removed because the key was stolen. */
static void warn_of_return(
    FILE *f, const struct ca_view *v, const struct ca_operator *o)
{
	for (size_t i = 0; i < v->operators_n; i++)
		if (v->operators[i].removed &&
		    span_eq(v->operators[i].spki, o->spki))
			(void)fprintf(f,
			    "Warning: %.*s has the key of the removed operator "
			    "%.*s, not a new one. If it was stolen, refuse the "
			    "approval or run quorate operator remove.\n",
			    SPAN_ARG(o->name), SPAN_ARG(v->operators[i].name));
}

void replaced_warn(
    FILE *f, const struct ca_view *v, const struct ca_operator *o)
{
	const struct ca_operator *had = ca_view_operator(v, o->spki);

	if (had == NULL || had->removed) {
		if (!o->removed)
			warn_of_return(f, v, o);
		return;
	}
	if (span_eq(had->name, o->name) && (had->roles & ~o->roles) == 0)
		return;
	(void)fprintf(f, "Warning: this %s %s %.*s, who has the same key.\n",
	    o->removed ? "removes" : "replaces",
	    (had->roles & CA_ROLE_ADMIN) != 0 ? "administrator" : "operator",
	    SPAN_ARG(had->name));
}
