/* What the resolver makes of answers that are partial, late or missing. */
#include "../test.h"

#include <netdb.h>
#include <stdatomic.h>
#include <unistd.h>

#include "base/clock.h"
#include "net/race.h"

#define WAIT_MS 20000 /* an upper bound */

static atomic_int for_both, for_ipv4, for_ipv6; /* getaddrinfo's results */
static atomic_uint delay_ms;
static atomic_bool only_ipv6;
static atomic_int lacking; /* the family that no interface has, or 0 */
static const char *_Atomic in_hosts; /* the address of "tunnel" */

typedef int resolver(const char *name, const char *port,
    const struct addrinfo *hints, struct addrinfo **out);
resolver __wrap_getaddrinfo, __real_getaddrinfo;

int __wrap_getaddrinfo(const char *name, const char *port,
    const struct addrinfo *hints, struct addrinfo **out)
{
	int rc = for_both;

	if (hints->ai_flags == (AI_NUMERICHOST | AI_ADDRCONFIG))
		return hints->ai_family == lacking
			   ? EAI_NONAME
			   : __real_getaddrinfo(
				 name, port, &(struct addrinfo){0}, out);
	if (strcmp(name, "own") == 0) /* as Debian's installer writes it */
		return __real_getaddrinfo((hints->ai_flags & AI_ADDRCONFIG) != 0
					      ? "2001:db8::5"
					      : "127.0.1.1",
		    port, &(struct addrinfo){0}, out);
	if ((strcmp(name, "localhost") == 0 || strcmp(name, "tunnel") == 0) &&
	    (hints->ai_flags & AI_ADDRCONFIG) != 0)
		return EAI_ADDRFAMILY;
	if (strcmp(name, "tunnel") == 0)
		return __real_getaddrinfo(
		    in_hosts, port, &(struct addrinfo){0}, out);
	if (hints->ai_family != AF_UNSPEC)
		rc = hints->ai_family == AF_INET ? for_ipv4 : for_ipv6;
	usleep(delay_ms * 1000);
	return rc != 0
		   ? rc
		   : __real_getaddrinfo(only_ipv6 ? "2001:db8::1" : "192.0.2.1",
			 port, &(struct addrinfo){0}, out);
}

TEST(no_failure_erases_the_last_good_answer)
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
	    {EAI_NONAME, EAI_NONAME, EAI_NONAME, E_NOTFOUND, 1},
	    {EAI_AGAIN, EAI_AGAIN, EAI_AGAIN, E_UNAVAILABLE, 1},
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

TEST(a_family_stays_until_its_own_query_denies_it)
{
	struct addresses at;

	for_both = for_ipv4 = for_ipv6 = 0;
	MUST(lookup(&at, "half", WAIT_MS, &err));
	only_ipv6 = true;
	for_ipv4 = EAI_AGAIN;
	for (int i = 0; i < 2; i++) {
		MUST(lookup(&at, "half", WAIT_MS, &err));
		assert_int_equal(at.n, 2);
		assert_string_equal(at.text[1], "192.0.2.1");
	}
	for_ipv4 = EAI_NODATA;
	MUST(lookup(&at, "half", WAIT_MS, &err));
	assert_int_equal(at.n, 1);
	only_ipv6 = false;
}

TEST(localhost_does_not_depend_on_other_interfaces)
{
	struct addresses at;

	for_both = 0;
	MUST(lookup(&at, "localhost", WAIT_MS, &err));
}

TEST(a_loopback_line_does_not_hide_an_ipv6_address)
{
	struct addresses at;

	lacking = AF_INET;
	MUST(lookup(&at, "own", WAIT_MS, &err));
	assert_string_equal(at.text[0], "2001:db8::5");
	lacking = 0;
}

TEST(an_ipv6_only_machine_takes_only_loopback_of_ipv4)
{
	static const struct {
		int lacking;
		const char *address;
		enum code code;
	} rows[] = {{AF_INET, "127.0.0.1", E_OK}, {AF_INET, "127.0.1.1", E_OK},
	    {AF_INET, "192.0.2.1", E_NOTFOUND}};
	struct addresses at;

	for (size_t i = 0; i < ROWS(rows); i++) {
		lacking = rows[i].lacking;
		in_hosts = rows[i].address;
		assert_int_equal(
		    lookup(&at, "tunnel", WAIT_MS, &err), rows[i].code);
		if (rows[i].code == E_OK)
			assert_string_equal(at.text[0], rows[i].address);
	}
	lacking = 0;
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

/* No packet leaves, because the numeric address does not resolve either. */
TEST(an_unauthenticated_server_is_not_sought_at_its_last_address)
{
	struct addresses at;

	delay_ms = 0;
	for_both = for_ipv4 = for_ipv6 = 0;
	MUST(lookup(&at, "sink", WAIT_MS, &err));
	for_both = for_ipv4 = for_ipv6 = EAI_NONAME;
	for (int fresh = 0; fresh < 2; fresh++) {
		struct race *r = race_new(
		    &(struct race_config){.host = "sink", .fresh_only = fresh});

		assert_int_equal(race_run(r, clock_mono_ms() + WAIT_MS), -1);
		assert_int_equal(race_fault(r, &err), E_NOTFOUND);
		assert_int_equal(
		    strstr(err.text, "TCP connect") == NULL, fresh);
		race_free(r);
	}
}
