#include "node/observe/trust_watch.h"

#include "base/clock.h"
#include "node/core/node.h"
#include "node/core/self.h"
#include "pki/trust_check.h"

#define LOOK_MS 1000

/* Revocation and expiry have alarms of their own. */
static bool is_alarm(const struct node *n, const struct trust_finding *f)
{
	return f->fault != PATH_ENDED &&
	       (f->fault != PATH_ZTUNNEL || node_serves_ztunnels(n));
}

static enum code check(struct node *n, const struct ca_view *v, struct err *e)
{
	struct trust_findings found;
	struct crl_overlay newest;
	struct buf held = {0};
	enum code rc;

	held_crls_copy(n, &held);
	crl_overlay_signed(&newest, v, buf_span(&held));
	rc = trust_check_view(&newest.view, clock_unix_ms() / 1000,
	    node_serves_istio(n, v), &found, e);
	buf_free(&held);
	for (size_t i = 0; rc == E_OK && i < found.n; i++)
		if (is_alarm(n, &found.list[i]))
			rc = err_set(e, E_CONFLICT,
			    "%s; %s (docs/runbooks/corporate-ca.md)",
			    found.list[i].text, found.list[i].way_out);
	return rc;
}

/* Changes with the corporate CRLs. */
static uint64_t crl_stamp(struct node *n, const struct ca_view *v)
{
	uint64_t stamp = atomic_load(&n->held_crls.edition);

	for (size_t i = 0; i < v->links_n; i++)
		stamp += v->links[i].facts.this_s + v->links[i].crl.len;
	return stamp;
}

static enum code run(void *arg, unsigned *pause_ms, struct err *e)
{
	struct node *n = arg;
	struct trust_watch now = {0}, *last = &n->outside.trust_watch;
	struct ca_view *v = node_view(n);

	*pause_ms = LOOK_MS;
	if (v == NULL)
		return E_OK;
	now.trust_index = v->trust_index;
	now.crls = crl_stamp(n, v);
	now.minute = clock_unix_ms() / 60000;
	if (now.trust_index != last->trust_index || now.crls != last->crls ||
	    now.minute != last->minute) {
		now.verdict.code = check(n, v, &now.verdict);
		*last = now;
	}
	ca_view_unref(v);
	*e = last->verdict;
	return e->code;
}

enum code trust_watch_start(struct node *n, struct err *e)
{
	struct errand *r = &n->outside.errands[OUTSIDE_TRUST];

	*r = (struct errand){.run = run, .arg = n, .failing = M_chain_rejected};
	return errand_start(r, e);
}
