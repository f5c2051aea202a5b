#include "base/released_text.h"

#include <string.h>

unsigned released_error_kinds(const char *why)
{
	static const char in_1_0_0[] =
	    "the client certificate's key is not an operator's";
	static const char later[] =
	    "the client certificate's key does not belong to an operator";

	return strcmp(why, in_1_0_0) == 0 || strcmp(why, later) == 0
		   ? ERR_UNKNOWN_OPERATOR
		   : 0;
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
