/* health.h -- The verdict on a trust domain: is it healthy, what do users of
 * the mesh notice, and what is the next step?  The web UI and `quorate status`
 * both show it.  A pure function; any thread. */
#ifndef QUORATE_VERDICT_HEALTH_H
#define QUORATE_VERDICT_HEALTH_H

#include <jansson.h>
#include <stdbool.h>

/* Follows a claim that rests on published CRLs: no node sees a proxy load them.
 */
#define HEALTH_CRL_DELAY                                                       \
	"A proxy that mounts the CRLs can lag by a minute or more."

/* The member `health` of GET /v1/status (docs/reference/http-api.md), from the
 * other members.  The status may be of any release.
 * NULL: out of memory. */
json_t *health_of(const json_t *status);

/* What the verdict's summary says in full, so that nobody need repeat it. */
struct health_told {
	const char *quote; /* a node's message, from the status; "" if none */
	bool held_rule;    /* the first deny rule that outlasts its block */
};
struct health_told health_told(const json_t *status);

/* What a deny rule refuses, as a command takes it: NAMESPACE/ACCOUNT, or
 * "namespace NAMESPACE".  NULL: out of memory. */
json_t *health_rule_target(const char *rule);

#endif
