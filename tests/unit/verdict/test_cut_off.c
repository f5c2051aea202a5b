/* Which pods are cut off does not depend on the order of their certificates. */
#include "../test.h"

#include <stdlib.h>

#include "verdict/cut_off.h"

#define CERTS 12

static json_t *refusals;

void before_each(void)
{
	json_auto_t *status = json_pack(
	    "{s:[{s:s, s:s}]}", "crls", "key_id", "bad", "state", "revoked");

	refusals = refusals_of(status);
}

void after_each(void)
{
	json_decref(refusals);
}

static struct mesh_cert cert_of(const char *pod, const char *issuer, int at_s)
{
	return (struct mesh_cert){.cluster = span_str("east"),
	    .uri = span_str("spiffe://td/ns/shop/sa/till"),
	    .pod = span_str(pod),
	    .issuer = issuer,
	    .issued_ms = (uint64_t)at_s * 1000,
	    .until_s = (uint64_t)at_s + 100};
}

static json_t *found_in(const struct mesh_cert *certs, size_t n, size_t listed)
{
	CLEANUP(cut_off_freep) struct cut_off *c = cut_off_new(refusals);

	for (size_t i = 0; i < n; i++)
		assert_int_equal(
		    cut_off_note(c, &certs[i], certs[i].pod,
			refused_until_renewed(refusals, &certs[i]), NULL),
		    E_OK);
	return cut_off_json(c, listed);
}

static json_int_t count(const json_t *found, const char *name)
{
	const json_t *value = json_object_get(found, name);

	return json_is_array(value) ? (json_int_t)json_array_size(value)
				    : json_integer_value(value);
}

TEST(only_a_new_pod_can_have_replaced_one_that_is_cut_off)
{
	struct mesh_cert certs[] = {cert_of("a", "good", 1),
	    cert_of("b", "bad", 2), cert_of("a", "good", 3),
	    cert_of("c", "good", 4)};
	json_auto_t *renewed = found_in(certs, 3, 9);
	json_auto_t *replaced = found_in(certs, 4, 9);

	assert_int_equal(count(renewed, "pods"), 1);
	assert_int_equal(count(replaced, "pods"), 0);
	assert_int_equal(count(replaced, "probably_replaced"), 1);
}

TEST(a_short_list_counts_the_rest_and_has_every_cluster)
{
	struct mesh_cert certs[] = {cert_of("a", "bad", 1),
	    cert_of("b", "bad", 2), cert_of("c", "bad", 3)};
	json_auto_t *found = NULL;

	certs[2].cluster = span_str("west");
	found = found_in(certs, 3, 1);
	assert_int_equal(count(found, "pods"), 2);
	assert_int_equal(count(found, "more_pods"), 1);
}

TEST(any_order_and_any_repetition_give_the_same_counts)
{
	static const char *const pods[] = {"a", "b", "c", "d", "e"};

	for (unsigned seed = 0; seed < 500; seed++) {
		struct mesh_cert certs[2 * CERTS];
		json_auto_t *once = NULL, *again = NULL;
		unsigned drawn = seed;

		for (int i = 0; i < CERTS; i++)
			certs[i] = certs[CERTS + i] = cert_of(
			    pods[rand_r(&drawn) % 5],
			    rand_r(&drawn) % 3 == 0 ? "bad" : "good", i + 1);
		once = found_in(certs, CERTS, 0);
		for (int i = 2 * CERTS - 1; i > 0; i--) {
			int k = rand_r(&drawn) % (i + 1);
			struct mesh_cert moved = certs[i];

			certs[i] = certs[k];
			certs[k] = moved;
		}
		again = found_in(certs, 2 * CERTS, 0);
		(void)json_object_del(once, "pods");
		(void)json_object_del(again, "pods");
		if (!json_equal(once, again))
			fail_msg("seed %u", seed);
	}
}
