#include "one.h"

struct world w;

__attribute__((weak)) void before_each(void)
{
	world_started(&w);
}

__attribute__((weak)) void after_each(void)
{
	world_close(&w);
}

void expect(enum ca_outcome got, enum ca_outcome want, const char *why)
{
	if (got != want || strstr(w.result.why, why) == NULL)
		fail_msg("outcome %d \"%s\", expected %d \"%s\"", (int)got,
		    w.result.why, (int)want, why);
}

void must(struct ca_admin command)
{
	expect(world_do(&w, command), CA_OK, "");
}

void must_by_force(struct ca_admin command)
{
	command.force = true;
	must(command);
}

void start_at_level_7(void)
{
	struct ca_entry *en;

	world_close(&w);
	world_open(&w);
	en = world_genesis(&w);
	en->format = CA_LEVEL_1_1;
	en->u.genesis.level = (struct ca_level){7, span_str("1.1.0")};
	expect(world_apply(&w, en), CA_OK, "");
}
