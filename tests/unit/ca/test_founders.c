/* test_founders.c -- The further administrators of Genesis. */
#include "one.h"

void before_each(void)
{
	world_open(&w);
}

/* alice, bob and carol, of whom that many sign. */
static struct ca_entry *genesis_of_three(uint32_t signatures)
{
	struct ca_entry *en = world_genesis(&w);
	struct ca_genesis *g = &en->u.genesis;

	en->format = CA_LEVEL_1_2;
	g->level = (struct ca_level){CA_LEVEL_1_2, span_str("1.2.0")};
	fill_operator(&w, &g->founders[g->founders_n++], "bob");
	fill_operator(&w, &g->founders[g->founders_n++], "carol");
	g->policy.admin_signatures = signatures;
	return en;
}

TEST(the_first_command_needs_every_signature_that_genesis_asks_for)
{
	struct ca_admin c = cmd_cluster(&w, "west");
	struct ca_entry *en;

	expect(world_apply(&w, genesis_of_three(3)), CA_OK, "");
	en = world_admin(&w, &c);
	world_sign(&w, en, "bob");
	expect(world_apply(&w, en), CA_NOT_OPERATOR, "2 of the 3 signatures");
	world_sign(&w, en, "carol");
	expect(world_apply(&w, en), CA_OK, "");
}

#define REFUSES(change, why)                                                   \
	do {                                                                   \
		struct ca_entry *en = genesis_of_three(2);                     \
		struct ca_genesis *g = &en->u.genesis;                         \
                                                                               \
		change;                                                        \
		expect(world_apply(&w, en), CA_BAD_FORMAT, why);               \
	} while (0)

TEST(each_founder_is_a_distinct_administrator)
{
	REFUSES(g->policy.admin_signatures = 4, "administrators, 3");
	REFUSES(g->founders[1].name = span_str("Carol"), "DNS label");
	REFUSES(g->founders[1].roles = CA_ROLE_AUDITOR, "an administrator");
	REFUSES(((uint8_t *)g->founders[1].spki.p)[26] = 6, "uncompressed");
	REFUSES(((uint8_t *)g->op.spki.p)[26] = 6, "uncompressed");
	REFUSES(g->founders[1].removed = true, "an administrator");
	REFUSES(g->founders[0].name = g->op.name, "same name or key");
	REFUSES(g->founders[1].spki = g->op.spki, "same name or key");
	REFUSES(g->founders[1].name = g->founders[0].name, "same name or key");
	REFUSES(g->founders[1].spki = g->founders[0].spki, "same name or key");
}

TEST(level_7_has_no_founders)
{
	REFUSES(g->level.level = CA_LEVEL_1_1, "needs feature level 8");
}
