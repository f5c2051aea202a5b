#include "cli/term/headings.h"

#include <string.h>

#include "cli/term/terminal.h"

static const struct {
	const char *released, *plain;
} rows[] = {
    {"asked", "node"},
    {"door", "protocol"},
    {"DOORS", "PROTOCOLS"},
    {"DUE", "PENDING"},
    {"ENDS (UTC)", "EXPIRES (UTC)"},
    {"HEARD", "LAST SEEN"},
    {"HEARD (UTC)", "LAST SEEN (UTC)"},
    {"HELD", "MEMORY"},
    {"MESH KEY", "PEER KEY"},
    {"ROOM", "LIMIT"},
    {"WHAT ENDS", "WHAT EXPIRES"},
};

const char *headings_for(FILE *f, const char *released)
{
	for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++)
		if (strcmp(rows[i].released, released) == 0)
			return terminal_is(f) ? rows[i].plain : released;
	return released;
}
