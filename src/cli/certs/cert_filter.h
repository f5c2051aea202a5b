/* cert_filter.h -- The filters of `cert list` that apply to issued and imported
 * certificates alike, and that a node of 1.0 does not know. */
#ifndef QUORATE_CLI_CERT_FILTER_H
#define QUORATE_CLI_CERT_FILTER_H

#include "ca/query/search.h"
#include "cli/term/period.h"

#define CERT_FILTER_OPTIONS                                                    \
	{"--until", "WHEN",                                                    \
	    "only certificates issued until then, " UNTIL_HELP, CLI_PLAIN},    \
	    {"--account", "NAME",                                              \
		"only certificates of service accounts with this name",        \
		CLI_PLAIN},                                                    \
	    {"--search", "TEXT",                                               \
		"only certificates with this text in a name or the subject, "  \
		"or with this IP address",                                     \
		CLI_TARGET},                                                   \
	    {"--state", "STATE",                                               \
		"only certificates that are valid, expired or revoked",        \
		CLI_TARGET},                                                   \
	    {"--revoked", NULL, "the same as --state revoked", CLI_PLAIN},     \
	{                                                                      \
		"--expiring", "DURATION",                                      \
		    "only valid certificates that expire within this time, "   \
		    "such as 30d",                                             \
		    CLI_PLAIN                                                  \
	}

struct cert_filter {
	struct span account, name; /* borrow from the arguments */
	struct period period;
	uint64_t expires_after_ms, expires_before_ms; /* 0: any */
	enum cert_state state;
	const char *given; /* one of these options that is used, or NULL */
};

/* E_INVAL (usage). */
enum code cert_filter_read(struct cert_filter *out, const struct cli_args *a,
    struct err *e) MUST_CHECK;
/* Appends "&NAME=VALUE" for each, but not for --since. */
void cert_filter_query(struct buf *path, const struct cert_filter *f);

#endif
