#include "client/proxy_warning.h"

#include "http/client/egress.h"

/* A name that no entry of NO_PROXY but "*" is meant for (RFC 6761 §6.4). */
#define ANY_HOST "any.invalid"

void proxy_warning_set(void (*warn)(const char *variable, const char *why))
{
	egress_on_unusable(warn);
}

void proxy_warning_check(void)
{
	struct egress p;

	egress_from_environment(&p, true, ANY_HOST, 443);
	egress_from_environment(&p, false, ANY_HOST, 80);
}
