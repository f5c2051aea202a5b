/* outcome.c -- Sets the outcome of a refused entry. */
#include <stdarg.h>
#include <stdio.h>

#include "base/shown.h"
#include "ca/internal.h"

/* What the edge answers for each outcome. */
static const enum code outcome_codes[] = {
    [CA_OK] = E_OK,
    [CA_REPEATED] = E_OK,
    [CA_BAD_FORMAT] = E_INVAL,
    [CA_NOT_FIRST] = E_CONFLICT,
    [CA_BAD_SIGNATURE] = E_DENIED,
    [CA_NOT_OPERATOR] = E_DENIED,
    [CA_EXPIRED] = E_DENIED,
    [CA_REPLAYED] = E_CONFLICT,
    [CA_WRONG_DOMAIN] = E_DENIED,
    [CA_CONFLICT] = E_CONFLICT,
    [CA_NOT_FOUND] = E_NOTFOUND,
    [CA_SERIAL_USED] = E_UNAVAILABLE,
    [CA_ISSUER_NOT_ACTIVE] = E_UNAVAILABLE,
    [CA_POLICY_CHANGED] = E_UNAVAILABLE,
    [CA_NOT_ALLOWED] = E_DENIED,
    [CA_BLOCKED] = E_DENIED,
    [CA_PARENT_REVOKED] = E_DENIED,
    [CA_QUOTA] = E_EXHAUSTED,
    [CA_NODE_ID_USED] = E_CONFLICT,
    [CA_STALE] = E_STALE,
    [CA_SKIPPED] = E_UNAVAILABLE,
};

static void set_outcome(
    struct ca_result *out, enum ca_outcome o, const char *fmt, va_list ap)
{
	out->outcome = o;
	out->code = outcome_codes[o];
	out->offer_at = 0;
	text_vfit(out->why, sizeof(out->why), fmt, ap);
}

enum code refuse(struct ca_result *out, enum ca_outcome o, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	set_outcome(out, o, fmt, ap);
	va_end(ap);
	return E_OK;
}

bool forbid(struct ca_result *out, enum ca_outcome o, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	set_outcome(out, o, fmt, ap);
	va_end(ap);
	return false;
}
