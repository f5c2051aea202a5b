#include "cli/session/signers.h"

enum code signers_check(const struct ca_view *v, const struct ca_envelope *env,
    struct span spki, struct err *e)
{
	const struct ca_operator *o = ca_view_operator(v, spki);
	uint32_t roles = ca_roles_for(env);

	if (o == NULL)
		return err_set(
		    e, E_DENIED, "it is not from a registered operator");
	if (o->removed)
		return err_set(e, E_DENIED, "operator %.*s was removed",
		    SPAN_ARG(o->name));
	if ((o->roles & roles) == 0)
		return err_set(e, E_DENIED,
		    "operator %.*s does not have the role admin%s",
		    SPAN_ARG(o->name),
		    (roles & CA_ROLE_REVOKER) != 0 ? " or revoker" : "");
	return E_OK;
}

size_t signers_count(const struct ca_view *v, const struct ca_envelope *env)
{
	size_t n = 0;

	for (size_t i = 0; i < env->signatures_n; i++)
		n += signers_check(v, env, env->signatures[i].spki, NULL) ==
		     E_OK;
	return n;
}

const char *signers_role(const struct ca_envelope *env)
{
	return (ca_roles_for(env) & CA_ROLE_REVOKER) != 0
		   ? "administrators or revokers"
		   : "administrators";
}

static bool has_signed(const struct ca_envelope *env, struct span spki)
{
	for (size_t i = 0; i < env->signatures_n; i++)
		if (span_eq(env->signatures[i].spki, spki))
			return true;
	return false;
}

size_t signers_names(struct buf *out, const struct ca_view *v,
    const struct ca_envelope *env, bool have_signed)
{
	size_t n = 0;

	for (size_t i = 0; i < v->operators_n; i++) {
		const struct ca_operator *o = &v->operators[i];

		if (signers_check(v, env, o->spki, NULL) == E_OK &&
		    has_signed(env, o->spki) == have_signed)
			buf_printf(out, "%s%.*s", n++ > 0 ? ", " : "",
			    SPAN_ARG(o->name));
	}
	return n;
}
