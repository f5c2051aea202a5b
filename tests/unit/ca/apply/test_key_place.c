/* The declared places of root and operator keys. */
#include "ca/apply/key_place.h"
#include "../scene.h"

void before_each(void)
{
	world_started(&w);
	scene_start_offline(1, CA_LEVEL_1_3);
}

static enum key_place place_of(const char *key)
{
	return ca_key_place_declared(view(), fake_key(&w, key));
}

static void declare(const char *name, enum key_place place)
{
	COMMAND(
	    cmd_operator(&w, name), c.u.set_operator.place = place, CA_OK, "");
}

TEST(each_key_has_the_place_that_was_last_declared_for_it)
{
	declare("bob", PLACE_FILE);
	declare("carol", PLACE_KMS);
	assert_int_equal(place_of("bob"), PLACE_FILE);
	declare("bob", PLACE_HSM);
	declare("bob", PLACE_UNKNOWN);
	assert_int_equal(place_of("bob"), PLACE_HSM);
	assert_int_equal(place_of("carol"), PLACE_KMS);
	assert_int_equal(place_of("alice"), PLACE_UNKNOWN);
}

static void in_hsm(void)
{
	c.u.set_trust_bundle.place = PLACE_HSM;
	sign_bundle(&c, "root");
}

TEST(a_bundle_declares_a_place_only_for_the_next_root)
{
	COMMAND(cmd_bundle(&w, "other.example", "root"), in_hsm(), CA_OK, "");
	assert_int_equal(place_of("root"), PLACE_UNKNOWN);
	COMMAND(cmd_announce(), in_hsm(), CA_OK, "");
	assert_int_equal(place_of("next"), PLACE_HSM);
}
