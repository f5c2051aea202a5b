/* Names and their addresses, from a name server that does as the test says. */
#include "../test.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <semaphore.h>

#include "net/lookup.h"

static sem_t go_on; /* the name server answers "slow" */

int __wrap_getaddrinfo(const char *name, const char *port,
    const struct addrinfo *hints, struct addrinfo **out);
int __real_getaddrinfo(const char *name, const char *port,
    const struct addrinfo *hints, struct addrinfo **out);

int __wrap_getaddrinfo(const char *name, const char *port,
    const struct addrinfo *hints, struct addrinfo **out)
{
	struct addrinfo *first, *second;

	if (strcmp(name, "slow") == 0)
		sem_wait(&go_on);
	if (strcmp(name, "two") != 0 || hints->ai_family != AF_UNSPEC)
		return EAI_NONAME;
	assert_int_equal(__real_getaddrinfo("::1", port, hints, &first), 0);
	assert_int_equal(
	    __real_getaddrinfo("127.0.0.1", port, hints, &second), 0);
	first->ai_next = second;
	*out = first;
	return 0;
}

TEST(an_address_is_its_own)
{
	static const char *const rows[][2] = {
	    {"10.0.0.1", "10.0.0.1"}, {"[fd00::1]", "fd00::1"}, {"::1", "::1"}};
	struct addresses a;

	for (size_t i = 0; i < ROWS(rows); i++) {
		MUST(lookup(&a, rows[i][0], 10, &err));
		assert_int_equal(a.n, 1);
		assert_string_equal(a.text[0], rows[i][1]);
	}
}

TEST(a_name_has_all_its_addresses)
{
	struct addresses a;

	MUST(lookup(&a, "two", 5000, &err));
	assert_int_equal(a.n, 2);
	assert_string_equal(a.text[0], "::1");
	assert_string_equal(a.text[1], "127.0.0.1");
	REFUSED(lookup(&a, "none", 5000, &err), E_NOTFOUND, "none: ");
}

TEST(a_silent_name_server_is_not_waited_for)
{
	struct addresses a;

	sem_init(&go_on, 0, 0);
	REFUSED(lookup(&a, "slow", 20, &err), E_UNAVAILABLE,
	    "DNS look-up of slow: no answer in 20 ms");
	sem_post(&go_on); /* its late answer disturbs nobody */
	MUST(lookup(&a, "two", 5000, &err));
}
