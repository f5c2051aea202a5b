#include "node/observe/recent_changes.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "ca/model/cluster_change.h"
#include "node/core/node.h"
#include "pki/chain.h"

/* ---- Reading the log ---- */

struct decoded {
	struct ca_entry *entry;
	struct wire_memory *mem;
	const struct ca_admin *commands;
	size_t n;                         /* 0 for an entry of another kind */
	const struct ca_genesis *genesis; /* or NULL */
};

/* False: out of memory.  Free *d in either case. */
static bool decode(struct decoded *d, struct span raw)
{
	enum code rc;

	*d = (struct decoded){.entry = malloc(sizeof(*d->entry))};
	if (d->entry == NULL)
		return false;
	rc = wire_entry_decode(raw, d->entry, &d->mem, NULL);
	if (rc == E_OK && d->entry->kind == CA_ADMIN) {
		d->commands = d->entry->u.admin.commands;
		d->n = d->entry->u.admin.commands_n;
	}
	if (rc == E_OK && d->entry->kind == CA_GENESIS)
		d->genesis = &d->entry->u.genesis;
	return rc != E_NOMEM;
}

static void decoded_free(struct decoded *d)
{
	wire_free(d->mem);
	free(d->entry);
}

/* NULL: out of memory. */
static struct cluster_history *history_of(
    struct recent_changes *c, struct span name)
{
	struct cluster_history *h;

	for (size_t i = 0; i < c->clusters_n; i++)
		if (span_eq_str(name, c->clusters[i].name))
			return &c->clusters[i];
	h = reallocarray(c->clusters, c->clusters_n + 1, sizeof(*h));
	if (h == NULL)
		return NULL;
	c->clusters = h;
	h += c->clusters_n++;
	*h = (struct cluster_history){0};
	(void)span_copy(h->name, sizeof(h->name), name);
	return h;
}

/* For an entry that sets that cluster. */
static const struct ca_cluster *cluster_in(
    const struct decoded *d, struct span name)
{
	const struct ca_cluster *last =
	    d->genesis != NULL ? &d->genesis->cluster : NULL;

	for (size_t i = 0; i < d->n; i++)
		if (d->commands[i].kind == CA_ADMIN_SET_CLUSTER &&
		    span_eq(d->commands[i].u.set_cluster.name, name))
			last = &d->commands[i].u.set_cluster;
	return last;
}

static bool note_cluster(struct recent_changes *c, const struct node *n,
    const struct ca_trust_entry *t, const struct ca_cluster *has)
{
	struct cluster_history *h = history_of(c, has->name);
	const struct ca_cluster *had = NULL;
	struct ca_trust_entry earlier;
	struct decoded d = {0};
	bool ok = h != NULL;

	if (ok && h->index != 0 &&
	    ca_trust_next(n->ca, h->index - 1, &earlier, NULL) == E_OK &&
	    (ok = decode(&d, earlier.raw)))
		had = cluster_in(&d, has->name);
	if (had != NULL && had->removed)
		had = NULL;
	if (had != NULL && !cluster_keeps_namespaces(had, has))
		h->narrowed_ms = t->time_ms;
	if (had != NULL && !cluster_keeps_tokens(had, has))
		h->tokens_ms = t->time_ms;
	if (ok)
		h->index = t->index;
	decoded_free(&d);
	return ok;
}

static bool note_removal(
    struct recent_changes *c, const struct node *n, uint64_t id, uint64_t at_ms)
{
	const struct ca_node *gone = ca_view_node(n->view, id);
	struct cluster_history *h =
	    gone != NULL ? history_of(c, gone->cluster) : NULL;

	if (h != NULL)
		h->removal_ms = at_ms;
	return h != NULL || gone == NULL;
}

static void note_ttl(struct recent_changes *c, uint64_t ttl_s, uint64_t at_ms)
{
	if (at_ms >= c->longer_until_ms)
		c->longer_ttl_s = 0;
	if (ttl_s < c->ttl_s && c->ttl_s > c->longer_ttl_s)
		c->longer_ttl_s = c->ttl_s;
	if (ttl_s < c->ttl_s && at_ms + c->ttl_s * 1000 > c->longer_until_ms)
		c->longer_until_ms = at_ms + c->ttl_s * 1000;
	c->ttl_s = ttl_s;
}

static bool note(struct recent_changes *c, const struct node *n,
    const struct ca_trust_entry *t, const struct ca_admin *command)
{
	switch (command->kind) {
	case CA_ADMIN_SET_ROOT: c->root_ms = t->time_ms; return true;
	case CA_ADMIN_SET_TRUST_BUNDLE:
		if (command->u.set_trust_bundle.of == CA_BUNDLE_NEXT)
			c->announced_ms = t->time_ms;
		return true;
	case CA_ADMIN_SET_POLICY:
		note_ttl(c, command->u.set_policy.ttl_max_s, t->time_ms);
		return true;
	case CA_ADMIN_SET_CLUSTER:
		return note_cluster(c, n, t, &command->u.set_cluster);
	case CA_ADMIN_SET_NODE:
		return !command->u.set_node.removed ||
		       note_removal(c, n, command->u.set_node.id, t->time_ms);
	default: return true;
	}
}

/* Without memory it stops, and reads that entry again the next time. */
static void follow(struct recent_changes *c, const struct node *n)
{
	struct ca_trust_entry t;
	bool ok = true;

	while (ok && ca_trust_next(n->ca, c->read, &t, NULL) == E_OK) {
		struct decoded d;

		ok = decode(&d, t.raw) &&
		     (d.genesis == NULL ||
			 note_cluster(c, n, &t, &d.genesis->cluster));
		if (d.genesis != NULL)
			c->ttl_s = d.genesis->policy.ttl_max_s;
		for (size_t i = 0; ok && i < d.n; i++)
			ok = note(c, n, &t, &d.commands[i]);
		decoded_free(&d);
		if (ok)
			c->read = t.index;
	}
}

/* ---- The report ---- */

/* Can a workload's certificate from before that time still be valid? */
static bool is_recent(const struct recent_changes *c, uint64_t at_ms)
{
	uint64_t now_ms = clock_unix_ms();

	return at_ms != 0 && (now_ms < at_ms + c->ttl_s * 1000 ||
				 (now_ms < c->longer_until_ms &&
				     now_ms < at_ms + c->longer_ttl_s * 1000));
}

/* Only --force takes a step of a rotation that soon. */
static void report_roots(const struct recent_changes *c,
    const struct ca_view *v, struct front_status *out)
{
	const struct ca_bundle *other = ca_view_bundle(v, v->trust_domain);
	uint64_t lacks_ms = pki_lacks_new_root_before_ms(v, c->announced_ms);

	if (other == NULL || !is_recent(c, c->root_ms))
		return;
	if (other->certs_n == 0 || other->of != CA_BUNDLE_LAST)
		out->untrusted_before_ms = c->root_ms;
	else if (is_recent(c, lacks_ms))
		out->lacks_root_before_ms = lacks_ms;
}

static void report_clusters(
    const struct recent_changes *c, struct front_status *out)
{
	for (size_t i = 0;
	     i < c->clusters_n && out->changed_n < FRONT_CHANGED_MAX; i++) {
		const struct cluster_history *h = &c->clusters[i];
		struct front_changed *r = &out->changed[out->changed_n];

		if (!is_recent(c, h->narrowed_ms) &&
		    !is_recent(c, h->removal_ms) && !is_recent(c, h->tokens_ms))
			continue;
		memcpy(r->cluster, h->name, sizeof(r->cluster));
		r->tokens_ms = is_recent(c, h->tokens_ms) ? h->tokens_ms : 0;
		r->narrowed = is_recent(c, h->narrowed_ms);
		out->changed_n++;
	}
}

void recent_changes_report(struct node *n, struct front_status *out)
{
	struct recent_changes *c = &n->recent_changes;

	if (n->view == NULL || n->ca == NULL)
		return;
	follow(c, n);
	out->backup_outdated =
	    n->backups.last_s != 0 && c->root_ms / 1000 > n->backups.last_s;
	report_roots(c, n->view, out);
	report_clusters(c, out);
}

void recent_changes_free(struct recent_changes *c)
{
	free(c->clusters);
	*c = (struct recent_changes){0};
}
