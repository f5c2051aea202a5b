/* Which algorithms the log accepts for service-account signing keys. */
#include "../one.h"

#define FINALIZE "run `quorate upgrade finalize`"

static struct ca_admin cluster_with(const char *alg)
{
	struct ca_admin c = cmd_cluster(&w, "west");

	c.u.set_cluster.keys[0].alg = span_str(alg);
	return c;
}

/* A new world, whose first cluster has an ES512 key; level 0: none is named. */
static enum ca_outcome genesis_with_es512(uint32_t level)
{
	struct ca_entry *en;

	world_close(&w);
	world_open(&w);
	en = world_genesis(&w);
	en->u.genesis.cluster.keys[0].alg = span_str("ES512");
	if (level != 0) {
		en->format = level;
		en->u.genesis.level =
		    (struct ca_level){level, span_str("1.1.0")};
	}
	return world_apply(&w, en);
}

TEST(level_6_refuses_es512_as_1_0_does)
{
	must(cluster_with("ES384"));
	expect(world_do(&w, cluster_with("ES512")), CA_BAD_FORMAT, FINALIZE);
	expect(genesis_with_es512(0), CA_BAD_FORMAT, FINALIZE);
}

TEST(level_7_accepts_es512_and_no_other_new_algorithm)
{
	expect(genesis_with_es512(CA_LEVEL_1_1), CA_OK, "");
	must(cluster_with("ES512"));
	expect(world_do(&w, cluster_with("EdDSA")), CA_BAD_FORMAT,
	    "not supported");
	expect(world_do(&w, cluster_with("HS512")), CA_BAD_FORMAT,
	    "not supported");
}
