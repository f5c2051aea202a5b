#include "base/released_text.h"

#include <string.h>

unsigned released_error_kinds(const char *why)
{
	/* The first of each kind is that of 1.0.0. */
	static const struct {
		enum err_kind kind;
		const char *why;
	} rows[] = {
	    {ERR_UNKNOWN_OPERATOR,
		"the client certificate's key is not an operator's"},
	    {ERR_UNKNOWN_OPERATOR,
		"the client certificate's key does not belong to an operator"},
	    {ERR_RATIONED, "this node has had many heads signed just now: ask "
			   "again in ten seconds"},
	    {ERR_RATIONED,
		"too many tree head requests on this node: retry in 10 s"},
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++)
		if (strcmp(why, rows[i].why) == 0)
			return rows[i].kind;
	return 0;
}

/* What only that node knows follows a semicolon. */
struct span released_alarm_merge_key(const char *message)
{
	return strstr(message, "this node") != NULL
		   ? SPAN_EMPTY
		   : span_of(message, strcspn(message, ";"));
}

bool released_alarm_is_other_ca(const char *message)
{
	return strstr(message, "migrate plan") != NULL;
}
