/* The addresses at which no ACME challenge is validated.  The guard is a pure
 * function here: nothing in this file opens a socket. */
#include "../test.h"

#include "base/network.h"
#include "acme_validation/probe.h"

enum verdict { DIALLED, REFUSED_ALWAYS, DIALLED_FROM_LOOPBACK };

static const struct {
	const char *what, *address;
	enum verdict verdict;
} rows[] = {
    {"loopback", "127.0.0.1", DIALLED_FROM_LOOPBACK},
    {"the end of loopback", "127.255.255.255", DIALLED_FROM_LOOPBACK},
    {"below loopback", "126.255.255.255", DIALLED},
    {"above loopback", "128.0.0.0", DIALLED},
    {"unspecified, which reaches this host", "0.0.0.0", REFUSED_ALWAYS},
    {"the end of this network", "0.255.255.255", REFUSED_ALWAYS},
    {"above this network", "1.0.0.0", DIALLED},
    {"the start of link-local", "169.254.0.0", REFUSED_ALWAYS},
    {"cloud metadata on the link", "169.254.169.254", REFUSED_ALWAYS},
    {"the end of link-local", "169.254.255.255", REFUSED_ALWAYS},
    {"below link-local", "169.253.255.255", DIALLED},
    {"above link-local", "169.255.0.0", DIALLED},
    {"cloud metadata off the link", "100.100.100.200", REFUSED_ALWAYS},
    {"its neighbour", "100.100.100.201", DIALLED},
    {"a private network", "10.0.0.7", DIALLED},
    {"IPv6 unspecified", "::", REFUSED_ALWAYS},
    {"IPv6 loopback", "::1", REFUSED_ALWAYS},
    {"loopback mapped to IPv6", "::ffff:127.0.0.1", REFUSED_ALWAYS},
    {"link-local mapped to IPv6", "::ffff:169.254.0.9", REFUSED_ALWAYS},
    {"IPv6 link-local", "fe80::1", REFUSED_ALWAYS},
    {"the end of IPv6 link-local", "febf:ffff::1", REFUSED_ALWAYS},
    {"above IPv6 link-local", "fec0::1", DIALLED},
    {"cloud metadata over IPv6", "fd00:ec2::254", REFUSED_ALWAYS},
    {"Azure's host services", "168.63.129.16", REFUSED_ALWAYS},
    {"Google's metadata", "fd20:ce::254", REFUSED_ALWAYS},
    {"Oracle's metadata", "fd00:c1::a9fe:a9fe", REFUSED_ALWAYS},
    {"a unique local address", "fd00::1", DIALLED},
    {"a global IPv6 address", "2001:db8::1", DIALLED},
};

static void check_rows(bool loopback)
{
	const struct probe_config c = {.loopback = loopback};

	for (size_t i = 0; i < ROWS(rows); i++) {
		uint8_t octets[16];
		struct span ip =
		    address_octets(span_str(rows[i].address), octets);
		bool refused =
		    rows[i].verdict == REFUSED_ALWAYS ||
		    (rows[i].verdict == DIALLED_FROM_LOOPBACK && !loopback);

		assert_int_not_equal(ip.len, 0);
		if (probe_is_near(&c, ip) != refused)
			fail_msg("%s (%s) must be %s", rows[i].what,
			    rows[i].address, refused ? "refused" : "dialled");
	}
}

TEST(a_node_refuses_its_own_machine_and_link)
{
	check_rows(false);
}

TEST(a_node_on_loopback_adds_only_ipv4_loopback)
{
	check_rows(true);
}

/* A name server chooses the length of an A or AAAA record. */
TEST(a_record_of_another_length_is_refused)
{
	const struct probe_config c = {0};
	uint8_t octets[32];

	memset(octets, 10, sizeof(octets));
	for (size_t len = 0; len <= sizeof(octets); len++)
		assert_int_equal(probe_is_near(&c, span_of(octets, len)),
		    len != 4 && len != 16);
}
