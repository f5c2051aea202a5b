#include "cli/recovery/quota.h"

#include <stdlib.h>
#include <string.h>

/* A Kubernetes quantity, such as 50m, 2G or 128Mi. */
static double quantity(const char *text)
{
	static const char powers[] = "KMGTPE";
	char *unit;
	double value = strtod(text, &unit);
	const char *power = strchr(powers, *unit == 'k' ? 'K' : *unit);

	if (power == NULL || *unit == '\0')
		return *unit == 'm' ? value / 1000 : value;
	for (const char *p = powers; p <= power; p++)
		value *= unit[1] == 'i' ? 1024 : 1000;
	return value;
}

bool quota_needs_nodes_share(const struct err *refusal)
{
	const char *used = strstr(refusal->text, ", used: ");
	const char *limit = strstr(refusal->text, ", limited: ");

	if (strstr(refusal->text, "exceeded quota: ") == NULL || used == NULL ||
	    limit == NULL)
		return false;
	while ((used = strchr(used, '=')) != NULL &&
	       (limit = strchr(limit, '=')) != NULL)
		if (quantity(++used) > quantity(++limit))
			return false;
	return true;
}
