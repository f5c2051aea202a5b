/* balancer.c -- Reads a load balancer's address from a Kubernetes Service. */
#include "json/balancer.h"

#include <string.h>

#include "ca/model/address.h"

static const json_t *ingress_of(const json_t *service)
{
	return json_object_get(
	    json_object_get(json_object_get(service, "status"), "loadBalancer"),
	    "ingress");
}

size_t json_balancer_count(const json_t *service)
{
	const json_t *list = ingress_of(service);
	size_t v4 = 0, v6 = 0;

	for (size_t i = 0; i < json_array_size(list); i++) {
		const char *ip = json_string_value(
		    json_object_get(json_array_get(list, i), "ip"));

		if (ip != NULL)
			*(strchr(ip, ':') != NULL ? &v6 : &v4) += 1;
	}
	return v4 > v6 ? v4 : v6;
}

const char *json_balancer_address(const json_t *service, struct span preferred)
{
	static const char *const fields[] = {"ip", "hostname"};
	const json_t *list = ingress_of(service);
	const char *first = NULL;

	for (size_t i = 0; i < 2 * json_array_size(list); i++) {
		const char *at = json_string_value(json_object_get(
		    json_array_get(list, i / 2), fields[i % 2]));

		if (at == NULL || at[0] == '\0')
			continue;
		if (address_same_host(span_str(at), preferred))
			return at;
		if (first == NULL)
			first = at;
	}
	return first;
}
