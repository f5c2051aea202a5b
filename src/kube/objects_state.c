/* objects_state.c -- which objects there should be, how far they are from it,
 * and what operators are told. */
#include "kube/objects_internal.h"

#include <stdio.h>
#include <string.h>

#include "base/clock.h"

const struct object_kind object_kinds[KINDS] = {
    [ROOT_MAP] = {"istio-ca-root-cert", "root-cert.pem", NULL, CONTENT_ROOTS,
	true},
    [CRL_MAP] = {"istio-ca-crl", "ca-crl.pem", NULL, CONTENT_CRLS, true},
    [BUNDLE] = {"quorate.io:workload:roots", NULL, "quorate.io/workload",
	CONTENT_ROOTS, false},
    [ISTIO_BUNDLE] = {"istio.io:istiod-ca:root-cert", NULL,
	"istio.io/istiod-ca", CONTENT_ROOTS, true}};

/* ---- What the incumbent allows ---- */

#define JUDGE_MS 1000 /* the judge's answer also depends on the log */

bool objects_are_listed(const struct objects *o)
{
	if (!o->version_known || o->protocols_only)
		return o->version_known;
	return o->followers[ROOT_MAP].watch.complete &&
	       o->followers[CRL_MAP].watch.complete &&
	       (o->version == NULL ||
		   o->followers[ISTIO_BUNDLE].watch.complete);
}

static bool keeps_roots(const struct objects *o)
{
	return incumbent_is_there(&o->incumbents[ROOT_MAP]);
}

static const struct copy *roots_of(const struct objects *o, size_t place)
{
	return &o->places[place].copies[place == 0 ? ISTIO_BUNDLE : ROOT_MAP];
}

/* Is the incumbent only this trust domain's own writing, back from a backup? */
static bool is_own_backup(const struct objects *o)
{
	for (size_t i = 0; i < o->n; i++)
		if (roots_of(o, i)->kept && !roots_of(o, i)->restored)
			return false;
	return objects_are_listed(o) && (o->flaws & KUBE_NOT_OURS) == 0;
}

/* Workloads connect across namespaces, so a flaw in one counts for all. */
void objects_judge_roots(struct objects *o, uint64_t now_ms)
{
	const struct buf *last = NULL;

	if (!keeps_roots(o) || now_ms < o->judge_ms)
		return;
	o->judge_ms = now_ms + JUDGE_MS;
	o->flaws = o->judge != NULL ? 0 : KUBE_NOT_OURS | KUBE_NO_CRL;
	for (size_t i = 0; i < o->n && o->judge != NULL; i++) {
		const struct place *p = &o->places[i];

		if (!roots_of(o, i)->kept ||
		    (last != NULL &&
			span_eq(buf_span(last), buf_span(&p->roots))))
			continue;
		last = &p->roots;
		o->flaws |= o->judge(o->judge_ctx, buf_span(last));
	}
	if (is_own_backup(o))
		objects_take(o);
}

static bool roots_have(const struct objects *o, enum kube_flaw flaw)
{
	return keeps_roots(o) && (o->flaws & flaw) != 0;
}

/* Envoy rejects every chain with a CA that has no CRL, once it has any. */
static bool crls_would_harm(const struct objects *o)
{
	return roots_have(o, KUBE_NO_CRL) ||
	       (keeps_roots(o) && o->judge_ms == 0);
}

/* Proxies that know only the other CA's own certificate refuse everybody once
 * there are CRLs, for Istio's CAs may sign none: so CRLs come last.  An istiod
 * that writes a ClusterTrustBundle writes no ConfigMaps to tell it by. */
static bool is_migrating(const struct objects *o)
{
	const struct incumbent *i = &o->incumbents[CRL_MAP];

	return o->moving && !i->gone && (i->n > 0 || o->bundle_inherited);
}

bool objects_withhold_crls(const struct objects *o)
{
	return crls_would_harm(o) || is_migrating(o);
}

/* CRLs of ours that exist are updated in any case: once they expire, proxies
 * reject our certificates, too. */
static bool is_left_alone(
    const struct objects *o, const struct place *p, enum kind kind)
{
	if (!object_kinds[kind].is_istio_s)
		return false;
	if (o->protocols_only)
		return true;
	if (kind == CRL_MAP)
		return objects_withhold_crls(o) && !p->copies[kind].ours;
	return keeps_roots(o);
}

static bool is_in_scope(const struct place *p, enum kind map)
{
	switch (p->scope) {
	case SCOPE_SELECTED: return true;
	case SCOPE_SYSTEM: return p->copies[map].seen[0] != '\0';
	case SCOPE_UNSELECTED: return p->copies[map].ours;
	case SCOPE_EXCLUDED: break;
	}
	return false;
}

bool objects_belongs(
    const struct objects *o, const struct place *p, enum kind kind)
{
	if (is_left_alone(o, p, kind))
		return false;
	if (p->name[0] == '\0')
		return object_kinds[kind].signer != NULL && o->version != NULL;
	/* A terminating namespace takes no new object, but may have pods. */
	return object_kinds[kind].signer == NULL && is_in_scope(p, kind) &&
	       (!p->ending || p->copies[kind].seen[0] != '\0');
}

const char *objects_some_map(const struct objects *o, const char **name)
{
	for (enum kind k = MAPS; !o->rests && k-- > 0;)
		for (size_t i = 1; i < o->n; i++)
			if (objects_belongs(o, &o->places[i], k)) {
				*name = object_kinds[k].name;
				return o->places[i].name;
			}
	return NULL;
}

/* Roots have no order, so only CRLs can be known to be older.  CRLs with our
 * own sum are written again, because a webhook may have emptied the copy. */
bool objects_may_be_newer(
    const struct objects *o, const struct place *p, enum kind kind)
{
	const struct copy *c = &p->copies[kind];

	if (!o->age.unconfirmed)
		return false;
	if (!o->followers[kind].watch.complete)
		return true;
	if (c->seen[0] == '\0' || strcmp(c->seen, c->written) == 0)
		return false;
	if (object_kinds[kind].is_istio_s && !c->ours && !c->restored)
		return false;
	if (c->crl_index == o->age.crl_index && c->crl_index != 0)
		return c->unlogged > o->age.unlogged ||
		       (c->unlogged == o->age.unlogged &&
			   c->crl_sum != o->sums[CONTENT_CRLS]);
	return c->crl_index == 0 || c->crl_index > o->age.crl_index;
}

/* ---- How it is ---- */

static bool is_behind(
    const struct objects *o, const struct place *p, enum kind kind)
{
	return !o->rests && objects_belongs(o, p, kind) &&
	       (p->copies[kind].due || p->copies[kind].asked);
}

static bool refuses(
    const struct objects *o, const struct place *p, enum kind kind)
{
	return p->copies[kind].refused && is_behind(o, p, kind);
}

size_t objects_behind(const struct objects *o)
{
	size_t n = 0;

	for (size_t i = 0; i < o->n; i++)
		for (enum kind k = 0; k < KINDS; k++)
			n += is_behind(o, &o->places[i], k) &&
			     !objects_may_be_newer(o, &o->places[i], k);
	/* Without the lists, their number is unknown. */
	return n == 0 && !o->rests && !objects_are_listed(o) ? 1 : n;
}

size_t objects_pending(const struct objects *o)
{
	size_t n = 0;

	for (size_t i = 0; i < o->n; i++)
		for (enum kind k = 0; k < KINDS; k++)
			n += is_behind(o, &o->places[i], k) &&
			     !o->places[i].copies[k].refused;
	return n;
}

#define DELAY_MAX_S 30

static bool awaits_write(
    const struct objects *o, const struct place *p, enum kind kind)
{
	return is_behind(o, p, kind) && !p->copies[kind].refused &&
	       !objects_may_be_newer(o, p, kind);
}

/* Each object has its own time, because a cluster that keeps up with a stream
 * of revocations always has some that wait. */
void objects_note_delays(struct objects *o, uint64_t now_ms)
{
	for (size_t i = 0; i < o->n; i++)
		for (enum kind k = 0; k < KINDS; k++) {
			struct copy *c = &o->places[i].copies[k];

			if (!awaits_write(o, &o->places[i], k))
				c->behind_ms = 0;
			else if (c->behind_ms == 0)
				c->behind_ms = now_ms;
		}
}

static bool tell_delay(const struct objects *o, char *why, size_t size)
{
	uint64_t now_ms = clock_mono_ms();
	size_t n = 0;

	for (size_t i = 0; i < o->n; i++)
		for (enum kind k = 0; k < KINDS; k++) {
			uint64_t ms = o->places[i].copies[k].behind_ms;

			n += ms != 0 && now_ms - ms >= 1000ULL * DELAY_MAX_S &&
			     awaits_write(o, &o->places[i], k);
		}
	if (n > 0)
		(void)snprintf(why, size,
		    "the cluster is falling behind: %zu object%s waited over "
		    "%d s for new roots or CRLs, because the API server %s",
		    n, n == 1 ? " has" : "s have", DELAY_MAX_S,
		    write_rate_limit(&o->rate, now_ms) < WRITE_RATE_MAX
			? "throttles this node; give its service account a "
			  "FlowSchema with a higher priority level"
			: "accepts writes slowly; check its load and its "
			  "admission webhooks");
	return n > 0;
}

/* Then no tenant is at fault but the cluster, by the node's permissions for
 * one, and a rotation that went on would cut off all of its workloads. */
static bool all_refuse(const struct objects *o, enum kind map)
{
	bool any = false;

	for (size_t i = 1; i < o->n; i++) {
		const struct place *p = &o->places[i];

		if (refuses(o, p, map))
			any = true;
		else if (objects_belongs(o, p, map))
			return false;
	}
	return any;
}

bool objects_are_current(const struct objects *o)
{
	return (o->namespaces.complete || o->protocols_only) &&
	       (objects_are_listed(o) || o->rests) && objects_pending(o) == 0 &&
	       !all_refuse(o, ROOT_MAP) && !all_refuse(o, CRL_MAP);
}

bool objects_have_crls(const struct objects *o)
{
	for (size_t i = 1; i < o->n; i++) {
		if (awaits_write(o, &o->places[i], CRL_MAP))
			return false;
	}
	return objects_are_listed(o);
}

static bool selects_none(const struct objects *o)
{
	for (size_t i = 1; i < o->n; i++)
		if (o->places[i].scope == SCOPE_SELECTED)
			return false;
	return o->namespaces.complete && o->n > 1;
}

/* NULL: there is no reason that holds for the whole cluster. */
static const char *cluster_lacks(const struct objects *o, enum kind map)
{
	if (o->protocols_only)
		return "protocols_only";
	if (map == ROOT_MAP && roots_have(o, KUBE_OUTDATED))
		return "outdated";
	if (map == ROOT_MAP ? roots_have(o, KUBE_NOT_OURS) : crls_would_harm(o))
		return "other_ca";
	if (map == CRL_MAP && is_migrating(o))
		return "migrating";
	return selects_none(o) ? "none_selected" : NULL;
}

/* Does the namespace have another node's CRLs, which this node may not replace
 * without a quorum?  They may omit what this node has revoked. */
static bool has_other_crls(const struct objects *o, const struct place *p)
{
	const struct copy *c = &p->copies[CRL_MAP];

	return objects_are_listed(o) && is_behind(o, p, CRL_MAP) &&
	       objects_may_be_newer(o, p, CRL_MAP) &&
	       (c->crl_index != o->age.crl_index ||
		   c->unlogged != o->age.unlogged ||
		   (c->unlogged != 0 && c->crl_sum != o->sums[CONTENT_CRLS]));
}

static const char *namespace_lacks(
    const struct objects *o, const struct place *p, enum kind map)
{
	const struct copy *c = &p->copies[map];

	if (refuses(o, p, map))
		return "refused";
	if (is_behind(o, p, map) && c->contests > 1 && !c->ours)
		return "overwritten";
	if (map == CRL_MAP && has_other_crls(o, p))
		return "other_node";
	return p->scope == SCOPE_EXCLUDED && c->ours && !p->ending ? "excluded"
								   : NULL;
}

void objects_lacking(
    const struct objects *o, enum content content, struct buf *names)
{
	enum kind map = content == CONTENT_ROOTS ? ROOT_MAP : CRL_MAP;
	const char *why = cluster_lacks(o, map);

	if (o->rests)
		return;
	if (why != NULL) {
		buf_printf(names, "* %s\n", why);
		return;
	}
	for (size_t i = 1; i < o->n; i++) {
		why = namespace_lacks(o, &o->places[i], map);
		if (why != NULL)
			buf_printf(names, "%s %s\n", o->places[i].name, why);
	}
}

void objects_refusals(const struct objects *o, char *why, size_t size)
{
	const struct place *first = NULL;
	char others[40] = "";
	size_t n = 0;

	for (size_t i = 1; i < o->n; i++) {
		const struct place *p = &o->places[i];

		if ((refuses(o, p, ROOT_MAP) || refuses(o, p, CRL_MAP)) &&
		    n++ == 0)
			first = p;
	}
	if (n > 1)
		snprintf(others, sizeof(others), " (and %zu more)", n - 1);
	if (first == NULL)
		why[0] = '\0';
	else if (all_refuse(o, ROOT_MAP) || all_refuse(o, CRL_MAP))
		snprintf(why, size,
		    "every namespace refuses a ConfigMap, so rotations wait; "
		    "namespace %s: %.*s",
		    first->name, SPAN_ARG(buf_span(&first->why)));
	else
		snprintf(why, size,
		    "namespace %s%s refuses a ConfigMap; allow it there, or "
		    "set kubernetes.exclude_namespaces: %.*s",
		    first->name, others, SPAN_ARG(buf_span(&first->why)));
}

static bool has_our_crls(const struct objects *o)
{
	for (size_t i = 1; i < o->n; i++)
		if (o->places[i].scope == SCOPE_SELECTED &&
		    o->places[i].copies[CRL_MAP].ours)
			return true;
	return false;
}

/* A backup from before release 1.4 does not show whose the roots are. */
static bool restore_withholds_roots(const struct objects *o)
{
	if (!objects_were_restored(o) || !keeps_roots(o))
		return false;
	for (size_t i = 1; i < o->n; i++)
		if (o->places[i].scope == SCOPE_SELECTED &&
		    !o->places[i].ending &&
		    o->places[i].copies[ROOT_MAP].seen[0] == '\0')
			return true;
	return false;
}

static const char *incumbent_trouble(const struct objects *o)
{
	if (roots_have(o, KUBE_OUTDATED))
		return "another program distributes this cluster's roots, and "
		       "they lack quorate's current or next root: give it the "
		       "output of `quorate bundle` (for istio-csr, as "
		       "rootCAFile)";
	if (roots_have(o, KUBE_NO_CRL) && has_our_crls(o))
		return "this cluster's mesh also trusts another CA, and "
		       "proxies reject its certificates unless istio-ca-crl "
		       "has its CRLs: remove its root, or delete the ConfigMap "
		       "istio-ca-crl in all namespaces";
	if (roots_have(o, KUBE_NO_CRL) && roots_have(o, KUBE_NOT_OURS))
		return "this cluster's mesh uses another CA, so quorate leaves "
		       "its ConfigMaps alone and revocation is not enforced: "
		       "`quorate migrate plan` shows how to migrate";
	if (roots_have(o, KUBE_NO_CRL))
		return "revocation is not enforced in this cluster, because "
		       "its mesh also trusts another CA: see `quorate migrate "
		       "plan`, or remove its root once no certificate "
		       "needs it (for istio-csr, from rootCAFile)";
	if (is_migrating(o))
		return "revocation is not enforced in this cluster until its "
		       "mesh has migrated: `quorate migrate plan` shows the "
		       "remaining steps";
	return NULL;
}

static const char *trouble(const struct objects *o)
{
	if (!api_is_up(o->api))
		return api_why(o->api);
	if (watch_alarm(&o->namespaces)[0] != '\0')
		return watch_alarm(&o->namespaces);
	for (int k = 0; k < KINDS; k++)
		if (watch_alarm(&o->followers[k].watch)[0] != '\0')
			return watch_alarm(&o->followers[k].watch);
	if (o->refused[0] != '\0')
		return o->refused;
	if (!o->rests && selects_none(o))
		return "no namespace is selected for the ConfigMaps that "
		       "sidecars need: check kubernetes.namespace_selectors "
		       "and kubernetes.exclude_namespaces";
	if (!o->rests && restore_withholds_roots(o))
		return "some namespaces lack the ConfigMap istio-ca-root-cert, "
		       "because " OBJECTS_RESTORED;
	if (!o->rests && incumbent_trouble(o) != NULL)
		return incumbent_trouble(o);
	return o->rival_ms != 0 && clock_mono_ms() - o->rival_ms <= CONTEST_MS
		   ? o->rival
		   : NULL;
}

bool objects_await_migration(const struct objects *o)
{
	return trouble(o) != NULL && trouble(o) == incumbent_trouble(o) &&
	       !roots_have(o, KUBE_OUTDATED) &&
	       !(roots_have(o, KUBE_NO_CRL) && has_our_crls(o));
}

bool objects_alarm(const struct objects *o, char *why, size_t size)
{
	const char *text = trouble(o);

	snprintf(why, size, "%s", text != NULL ? text : "");
	return text != NULL || tell_delay(o, why, size);
}
