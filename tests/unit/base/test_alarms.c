/* test_alarms.c -- Every alarm has an action, and a runbook that exists. */
#include <ctype.h>

#include "../test.h"
#include "base/alarms.h"

/* The anchor that Markdown renderers give a heading. */
static void anchor_of(char *out, const char *heading)
{
	for (const char *c = heading + strspn(heading, "# "); *c != '\0'; c++)
		if (*c == ' ')
			*out++ = '-';
		else if (isalnum((unsigned char)*c) || *c == '-' || *c == '_')
			*out++ = (char)tolower((unsigned char)*c);
	*out = '\0';
}

static bool has_section(const char *path, const char *anchor)
{
	char line[1000], found[1000] = "";
	FILE *f = fopen(path, "r");

	if (f == NULL)
		return false;
	while (
	    strcmp(found, anchor) != 0 && fgets(line, sizeof(line), f) != NULL)
		if (line[0] == '#')
			anchor_of(found, line);
	assert_int_equal(fclose(f), 0);
	return strcmp(found, anchor) == 0;
}

TEST(every_alarm_has_an_action)
{
	for (int kind = 0; kind < ALARM_KINDS; kind++) {
		const struct alarm_advice *a = alarm_advice(kind);
		size_t len = strlen(a->action);

		if (len < 20 || a->action[len - 1] != '.')
			fail_msg("%s: the action is no sentence", a->kind);
	}
}

TEST(every_alarm_names_a_section_of_a_runbook)
{
	for (int kind = 0; kind < ALARM_KINDS; kind++) {
		const struct alarm_advice *a = alarm_advice(kind);
		char path[200], anchor[200];

		if (sscanf(a->runbook, "%199[^#]#%199s", path, anchor) != 2 ||
		    !has_section(path, anchor))
			fail_msg("%s: there is no %s", a->kind, a->runbook);
	}
}
