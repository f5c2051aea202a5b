/* Counts the kinds of entries and commands that fuzz_apply.c has reached. */
#include <stdio.h>

#include "fuzz.h"
#include "play.h"

#define KINDS (CA_LOGOUT + 1)
#define COMMANDS (CA_ADMIN_SET_ADDRESS + 1)
#define MEMBERS (CA_MEMBER_VOTER + 1)
static unsigned long kinds[KINDS][2], commands[COMMANDS][2], members[MEMBERS];
static unsigned long portions; /* of revocations that go on */

void reached_count(const struct ca_entry *en, const struct ca_result *r)
{
	bool refused = r->outcome != CA_OK;

	if (en->kind < KINDS) /* a changed byte can make an import */
		kinds[en->kind][refused]++;
	level_8_count(en, refused);
	level_9_count(en, refused);
	portions += r->revoking;
	if (en->kind == CA_SET_MEMBER && !refused)
		members[en->u.set_member.to]++;
	if (en->kind != CA_ADMIN || r->outcome == CA_BAD_SIGNATURE)
		return;
	/* Which of several was refused, nobody says. */
	for (size_t i = 0; i < en->u.admin.commands_n; i++)
		if ((!refused || en->u.admin.commands_n == 1) &&
		    en->u.admin.commands[i].kind < COMMANDS)
			commands[en->u.admin.commands[i].kind][refused]++;
}

void reached_print(void)
{
	for (int i = CA_GENESIS; i < KINDS; i++)
		(void)fprintf(stderr, "entry %d: %lu applied, %lu refused\n", i,
		    kinds[i][0], kinds[i][1]);
	for (int i = CA_ADMIN_SET_NODE; i < COMMANDS; i++)
		(void)fprintf(stderr, "command %d: %lu applied, %lu refused\n",
		    i, commands[i][0], commands[i][1]);
	(void)fprintf(stderr,
	    "members: %lu removed, %lu learners, %lu voters\n", members[0],
	    members[1], members[2]);
	(void)fprintf(stderr, "revocations that went on: %lu\n", portions);
}

int fuzz_end(void)
{
	int missing = (portions == 0) + level_8_missing() + level_9_missing();

	for (int i = CA_GENESIS; i < KINDS; i++)
		missing += i != 5 && i != 8 && /* there are no such entries */
			   (kinds[i][0] == 0 || kinds[i][1] == 0);
	for (int i = CA_ADMIN_SET_NODE; i < COMMANDS; i++)
		missing += i != CA_ADMIN_SHUN &&     /* no log has it */
			   i != CA_ADMIN_SET_ROOT && /* none is drawn */
			   (commands[i][0] == 0 || commands[i][1] == 0);
	for (int i = 0; i < MEMBERS; i++)
		missing += members[i] == 0;
	return missing;
}
