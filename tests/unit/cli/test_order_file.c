/* test_order_file.c -- The blocks of an approval request's file. */
#include "../test.h"
#include "cli/session/order_file.h"
#include "wire/wire.h"

#define ROUNDS 2000

static void add_order(struct buf *out, enum ca_admin_kind kind, size_t n)
{
	static const uint8_t nonce[CA_NONCE_LEN];
	struct ca_admin c[2] = {{.kind = kind}, {.kind = kind}};
	FREED struct buf payload = {0};

	MUST(wire_admin_payload(
	    &payload, span_str("td"), SPAN_EMPTY, nonce, 1, c, n, &err));
	MUST(wire_signed_encode(out, buf_span(&payload), NULL, 0, &err));
}

static enum code parse(enum ca_admin_kind first, size_t first_n,
    enum ca_admin_kind next, size_t next_n)
{
	FREED struct buf one = {0}, two = {0}, text = {0};
	struct order_file f = {0};
	enum code rc;

	add_order(&one, first, first_n);
	add_order(&two, next, next_n);
	MUST(order_file_text(&text,
	    &(struct order_blocks){
		.order = buf_span(&one), .next = buf_span(&two)},
	    &err));
	rc = order_file_parse(&f, buf_span(&text), &err);
	order_file_free(&f);
	return rc;
}

TEST(a_second_part_is_only_the_join_token_of_a_cluster)
{
	const enum ca_admin_kind cluster = CA_ADMIN_SET_CLUSTER,
				 token = CA_ADMIN_CREATE_JOIN_TOKEN;

	MUST(parse(cluster, 1, token, 1));
	REFUSED(parse(cluster, 1, cluster, 1), E_INVAL, "second part");
	REFUSED(parse(token, 1, token, 1), E_INVAL, "second part");
	REFUSED(parse(cluster, 1, token, 2), E_INVAL, "second part");
	REFUSED(parse(cluster, 0, token, 1), E_INVAL, "no command");
}

static uint64_t draw(uint64_t *seed)
{
	*seed = *seed * 6364136223846793005ULL + 1442695040888963407ULL;
	return *seed >> 33;
}

/* Nobody signs the block, and submit prints the name. */
TEST(the_command_to_repeat_is_a_plain_name_or_nothing)
{
	static const char letters[] = "aaabcxyz   ;$`'\n\033-/A0";
	FREED struct buf order = {0};
	uint64_t seed = 1;
	size_t named = 0;

	add_order(&order, CA_ADMIN_SET_CLUSTER, 1);
	for (int round = 0; round < ROUNDS; round++) {
		FREED struct buf block = {0}, text = {0};
		size_t n = draw(&seed) % 48, from = round % 2 ? 11 : 21;
		struct order_file f = {0};
		bool plain = n > 0 && n <= 40;

		buf_add_str(&block, ORDER_REPEATS);
		for (size_t i = 0; i < n; i++) {
			size_t at = draw(&seed) % from;

			plain &= at < 11;
			buf_add_u8(&block, (uint8_t)letters[at]);
		}
		MUST(order_file_text(&text,
		    &(struct order_blocks){.order = buf_span(&order),
			.afterwards = buf_span(&block)},
		    &err));
		MUST(order_file_parse(&f, buf_span(&text), &err));
		assert_int_equal(order_file_repeats(&f).len, plain ? n : 0);
		named += plain;
		order_file_free(&f);
	}
	assert_in_range(named, 1, ROUNDS - 1);
}
