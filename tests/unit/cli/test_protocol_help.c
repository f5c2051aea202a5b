/* The command's help against protocols.def. */
#include "../test.h"
#include "base/protocols.def"
#include "cli/cli.h"

static const char *door_help(void)
{
	const struct cli_command *c = cli_profile;
	const struct cli_option *o;

	while (strcmp(c->verb, "set") != 0)
		c++;
	for (o = c->options; strcmp(o->name, "--protocol") != 0; o++)
		continue;
	return o->help;
}

TEST(the_help_of_profile_set_lists_every_enrollment_protocol)
{
	char names[] = PROTOCOL_ENROLLMENT_NAMES;

	names[strlen(names) - strlen(", ")] = '\0';
	if (strstr(door_help(), names) == NULL)
		fail_msg("the help of --protocol does not list %s", names);
}
