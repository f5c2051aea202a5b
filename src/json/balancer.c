/* balancer.c -- Reads a load balancer's address from a Kubernetes Service. */
#include "json/balancer.h"

#include "ca/model/address.h"

const char *json_balancer_address(const json_t *service, struct span preferred)
{
	static const char *const fields[] = {"ip", "hostname"};
	const json_t *list = json_object_get(
	    json_object_get(json_object_get(service, "status"), "loadBalancer"),
	    "ingress");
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
