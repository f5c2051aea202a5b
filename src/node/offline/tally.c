#include "node/offline/tally.h"

#include <search.h>
#include <stdlib.h>
#include <string.h>

#define HOUR_MS 3600000
#define SHARES 4 /* one identity may fill this part of the journal */

/* A SPIFFE ID is never a cluster's name, so both share one tree. */
struct count {
	uint8_t name[SHA256_LEN];
	uint64_t hour, in_hour, bytes;
};

static int compare(const void *a, const void *b)
{
	return memcmp(a, b, SHA256_LEN);
}

static struct count *find(const struct offline_tally *t, struct span name)
{
	struct count like, *const *found;

	sha256_of(like.name, name);
	found = tfind(&like, &t->counts, compare);
	return found == NULL ? NULL : *found;
}

static enum code add(struct offline_tally *t, struct span name, uint64_t hour,
    size_t bytes, struct err *e)
{
	struct count *c = find(t, name);

	if (c == NULL) {
		if ((c = calloc(1, sizeof(*c))) == NULL)
			return err_nomem(e);
		sha256_of(c->name, name);
		if (tsearch(c, &t->counts, compare) == NULL) {
			free(c);
			return err_nomem(e);
		}
	}
	c->in_hour = c->hour == hour ? c->in_hour + 1 : 1;
	c->hour = hour;
	c->bytes += bytes;
	return E_OK;
}

enum code tally_add(struct offline_tally *t, const struct ca_issue *i,
    size_t bytes, struct err *e)
{
	uint64_t hour = i->offline_ms / HOUR_MS;
	enum code rc;

	if (i->profile == CA_PROFILE_NODE)
		return E_OK;
	rc = add(t, i->uri, hour, bytes, e);
	return rc == E_OK ? add(t, i->cluster, hour, bytes, e) : rc;
}

static enum code check_quota(const struct count *c, uint64_t hour,
    uint64_t limit, const char *who, struct err *e)
{
	if (c == NULL || limit == 0 || c->hour != hour || c->in_hour < limit)
		return E_OK;
	return err_set(e, E_EXHAUSTED,
	    "%s has reached its quota of %llu certificates per hour from this "
	    "issuer",
	    who, (unsigned long long)limit);
}

enum code tally_check(const struct offline_tally *t, const struct ca_issue *i,
    const struct ca_policy *p, uint64_t journal_max, struct err *e)
{
	const struct count *identity = find(t, i->uri);
	uint64_t hour = i->offline_ms / HOUR_MS;
	enum code rc;

	if (identity != NULL && identity->bytes >= journal_max / SHARES)
		return err_set(e, E_EXHAUSTED,
		    "this node is offline, and the identity has filled a "
		    "quarter of its journal: stop the workload's loop, or "
		    "raise store.journal_max");
	rc = check_quota(
	    identity, hour, p->quota_identity_per_h, "the identity", e);
	if (rc != E_OK || i->profile == CA_PROFILE_NODE)
		return rc;
	return check_quota(find(t, i->cluster), hour, p->quota_cluster_per_h,
	    "the cluster", e);
}

void tally_clear(struct offline_tally *t)
{
	tdestroy(t->counts, free);
	t->counts = NULL;
}
