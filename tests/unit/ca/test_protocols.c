/* What releases have fixed about the rows of protocols.def. */
#include "../test.h"
#include "ca/internal.h"
#include "ca/model/words.h"

#define RELEASED 31U /* vault, ejbca, est, acme and ocsp */

TEST(released_protocols_keep_their_bits_and_names)
{
	static const struct {
		uint32_t door, bit;
		const char *name;
	} rows[] = {{CA_DOOR_VAULT, 1, "vault"}, {CA_DOOR_EJBCA, 2, "ejbca"},
	    {CA_DOOR_EST, 4, "est"}, {CA_DOOR_ACME, 8, "acme"},
	    {CA_DOOR_OCSP, 16, "ocsp"}};

	for (size_t i = 0; i < ROWS(rows); i++) {
		assert_int_equal(rows[i].door, rows[i].bit);
		assert_int_equal(
		    words_bit(door_words, span_str(rows[i].name)), rows[i].bit);
	}
}

TEST(released_protocols_accept_the_same_credentials)
{
	static const uint32_t accepting[100] = {
	    [CA_VIA_TOKEN] = CA_DOOR_VAULT,
	    [CA_VIA_CERT] = CA_DOOR_EST,
	    [CA_VIA_KEY] = CA_DOOR_VAULT | CA_DOOR_EJBCA | CA_DOOR_EST,
	    [CA_VIA_SECRET] = CA_DOOR_VAULT | CA_DOOR_EST,
	    [CA_VIA_BINDING] = CA_DOOR_ACME,
	};

	/* An entry can carry a number that is no credential. */
	for (unsigned via = 0; via < ROWS(accepting); via++)
		assert_int_equal(
		    doors_taking((enum ca_via)via) & RELEASED, accepting[via]);
}

TEST(no_protocol_is_added_to_a_released_feature_level)
{
	assert_int_equal(doors_known(CA_LEVEL_1_0), RELEASED);
	assert_int_equal(doors_known(CA_LEVEL_1_1), RELEASED);
}
