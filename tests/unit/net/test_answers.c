/* What the resolver makes of answers that are partial, late or missing. */
#include "../test.h"

#include <netdb.h>
#include <stdatomic.h>
#include <unistd.h>

#include "net/lookup.h"

#define WAIT_MS 20000 /* an upper bound */

static atomic_int for_both, for_ipv4, for_ipv6; /* getaddrinfo's results */
static atomic_uint delay_ms;

typedef int resolver(const char *name, const char *port,
    const struct addrinfo *hints, struct addrinfo **out);
resolver __wrap_getaddrinfo, __real_getaddrinfo;

int __wrap_getaddrinfo(const char *name, const char *port,
    const struct addrinfo *hints, struct addrinfo **out)
{
	int rc = for_both;

	(void)name;
	if (hints->ai_family != AF_UNSPEC)
		rc = hints->ai_family == AF_INET ? for_ipv4 : for_ipv6;
	usleep(delay_ms * 1000);
	return rc != 0 ? rc
		       : __real_getaddrinfo(
			     "192.0.2.1", port, &(struct addrinfo){0}, out);
}

TEST(only_a_name_that_every_query_denies_loses_its_addresses)
{
	static const struct {
		int both, ipv4, ipv6;
		enum code code;
		unsigned kept;
	} rows[] = {
	    {0, 0, 0, E_OK, 1},
	    {EAI_AGAIN, EAI_AGAIN, EAI_AGAIN, E_UNAVAILABLE, 1},
	    {EAI_NODATA, EAI_AGAIN, EAI_NODATA, E_UNAVAILABLE, 1},
	    {EAI_AGAIN, EAI_NONAME, EAI_NONAME, E_UNAVAILABLE, 1},
	    {EAI_NONAME, EAI_NONAME, EAI_NONAME, E_NOTFOUND, 0},
	    {EAI_AGAIN, EAI_AGAIN, EAI_AGAIN, E_UNAVAILABLE, 0},
	    {EAI_AGAIN, 0, EAI_AGAIN, E_OK, 1},
	};

	for (size_t i = 0; i < ROWS(rows); i++) {
		struct lookup l = {0};
		struct addresses at;

		for_both = rows[i].both;
		for_ipv4 = rows[i].ipv4;
		for_ipv6 = rows[i].ipv6;
		assert_int_equal(lookup(&at, "a", WAIT_MS, &err), rows[i].code);
		for (; !l.done; usleep(1000))
			lookup_poll(&l, "a");
		assert_int_equal(l.at.n, rows[i].kept);
	}
}

TEST(an_answer_that_is_always_late_serves_the_next_call)
{
	struct addresses at;
	int tries = 0;

	for_both = for_ipv4 = for_ipv6 = 0;
	delay_ms = 100;
	while (lookup(&at, "late", 0, &err) != E_OK) {
		assert_in_range(++tries, 1, 10);
		usleep(400 * 1000);
	}
	assert_string_equal(at.text[0], "192.0.2.1");
	delay_ms = 0;
}
