/* GET /v1/head has the node's own signature, and anyone may ask for it. */
#include "ask.h"

TEST(a_head_is_served_without_the_signer_and_signed_only_once)
{
	json_t *o;

	h.signer_gone = true;
	o = ask("/v1/head", NULL, 200);
	assert_true(json_is_null(json_object_get(o, "signature")));
	assert_int_equal(json_integer_value(json_object_get(o, "node")), 1);

	h.signer_gone = false;
	h.tree_heads = 0;
	for (int i = 0; i < 3; i++) {
		o = ask("/v1/head", NULL, 200);
		assert_int_equal(
		    json_string_length(json_object_get(o, "signature")), 88);
	}
	assert_int_equal(h.tree_heads, 1);
}
