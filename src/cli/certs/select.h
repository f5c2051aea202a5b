/* select.h -- which certificates: the options that lists and revocations
 * share, and how an operator calls a workload or a certificate. */
#ifndef QUORATE_CLI_SELECT_H
#define QUORATE_CLI_SELECT_H

#include "cli/session/session.h"

#define SINCE_HELP "2h, 7d, yesterday, 2026-01-31, 2026-01-31T08:00 (UTC)"
#define SELECT_OPTIONS                                                         \
	{"--namespace", "NS",                                                  \
	    "only certificates of workloads in this namespace", CLI_TARGET},   \
	    {"--cluster", "NAME",                                              \
		"only certificates of this cluster's workloads", CLI_TARGET},  \
	    {"--profile", "NAME",                                              \
		"only certificates issued under this profile", CLI_TARGET},    \
	    {"--issuer", "NAME",                                               \
		"only certificates from this issuer (name or key ID)",         \
		CLI_TARGET},                                                   \
	{                                                                      \
		"--since", "WHEN",                                             \
		    "only certificates issued since: " SINCE_HELP, CLI_PLAIN   \
	}

/* What those options say, but for --since (period.h); spans borrow from a.
 * E_NOTFOUND: no such cluster or issuer. */
enum code select_read(struct ca_select *out, const struct cli_args *a,
    struct session *s, struct err *e) MUST_CHECK;
/* Is any of them given? */
bool select_given(const struct cli_args *a);
/* The same for GET /v1/certs: "&cluster=east". */
void select_query(struct buf *path, const struct ca_select *s);

/* NAMESPACE/ACCOUNT, or the SPIFFE ID itself; appended, with a NUL behind it.
 * E_INVAL: it is none of our trust domain. */
enum code select_workload(struct buf *out, const struct session *s,
    const char *text, struct err *e) MUST_CHECK;
/* Could it be a serial, or its first digits?  E_INVAL (usage). */
enum code select_check_serial(const char *text, struct err *e) MUST_CHECK;
/* The serial: of its first digits only the log knows the rest. */
enum code select_serial(uint8_t out[CA_SERIAL_LEN], struct session *s,
    const char *text, struct err *e) MUST_CHECK;

#endif
