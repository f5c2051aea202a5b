#include "verdict/health.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "verdict/health_facts.h"
#include "verdict/refusals.h"
#include "json/json.h"

#define RUNBOOKS "docs/runbooks/"
#define NO_NEW_PODS                                                            \
	"Running workloads keep their certificates until those expire, but "   \
	"new pods get none"

/* CRITICAL is degraded too, but as urgent as DOWN. */
enum grade { HEALTHY, DEGRADED, CRITICAL, DOWN };

struct verdict {
	const struct health_facts *f;
	json_t *o;
	struct health_told *told;
};

PRINTF_LIKE(3, 4)
static void put(const struct verdict *v, const char *name, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	json_set(v->o, name, json_vsprintf(fmt, ap));
	va_end(ap);
}

/* The summary is the state and its cause. */
PRINTF_LIKE(4, 5)
static void judge(const struct verdict *v, enum grade grade, const char *label,
    const char *cause, ...)
{
	static const char *const states[] = {
	    "healthy", "degraded", "degraded", "down"};
	static const char *const moods[] = {"good", "warn", "bad", "bad"};
	json_t *clause;
	va_list ap;

	va_start(ap, cause);
	clause = json_vsprintf(cause, ap);
	va_end(ap);
	put(v, "state", "%s", states[grade]);
	put(v, "mood", "%s", moods[grade]);
	put(v, "label", "%s", label);
	json_set(v->o, "summary",
	    clause == NULL ? NULL
			   : json_sprintf("%s is %s: %s.", v->f->trust_domain,
				 states[grade], json_string_value(clause)));
	json_decref(clause);
}

static const char *names(const struct health_nodes *nodes)
{
	return (const char *)nodes->names.p;
}

static const char *numbered(const struct health_nodes *nodes)
{
	return (const char *)nodes->numbered.p;
}

static const char *is(size_t n)
{
	return n == 1 ? "is" : "are";
}

/* How much of a node's message the summary quotes: all but its advice, which
 * the next step gives. */
static int quote_len(const struct verdict *v, const char *message)
{
	const char *link = strstr(message, " (" RUNBOOKS),
		   *see = strstr(message, ": see ");
	size_t len = strcspn(message, ";");

	if (link != NULL && (size_t)(link - message) < len)
		len = (size_t)(link - message);
	if (see != NULL && (size_t)(see - message) < len)
		len = (size_t)(see - message);
	if (message[len] == '\0' && message != (const char *)v->f->relayed.p)
		v->told->quote = message;
	return (int)len;
}

/* How many more voters may fail; negative if there are too few. */
static long spare_voters(const struct health_facts *f)
{
	return (long)f->voters - (long)f->away.n - (long)(f->voters / 2 + 1);
}

/* ---- The next step ---- */

static void follow_alarm(const struct verdict *v)
{
	const struct health_alarm *a = &v->f->worst;

	if (a->action[0] == '\0')
		put(v, "next", "See " RUNBOOKS "health-checks.md.");
	else
		put(v, "next", "%s See %s.", a->action, a->runbook);
}

static void end_suspension(const struct verdict *v)
{
	const char *runbook = alarm_advice(ALARM_suspended)->runbook;

	if (v->f->suspended_removed)
		put(v, "next",
		    "That node is removed. Once its cluster has a new node, "
		    "revoke its issuers: see %s.",
		    runbook);
	else
		put(v, "next",
		    "If that node is stolen, remove it and revoke its issuers: "
		    "see %s. If it is not, let it run, and then run: quorate "
		    "issuer suspend %s --lift",
		    runbook, v->f->suspended_cluster);
}

static void start_voters(const struct verdict *v)
{
	if (v->f->away.n == 0 && v->f->not_asked > 0)
		put(v, "next",
		    "Start or restart the node that did not answer, or repair "
		    "the network. If a volume is lost, see " RUNBOOKS
		    "lost-volume.md.");
	else if (v->f->away.n == 0)
		follow_alarm(v);
	else if (v->f->to_start.n == 0)
		end_suspension(v);
	else
		put(v, "next",
		    "Start or restart %s, or repair the network. If a volume "
		    "is lost, see " RUNBOOKS "lost-volume.md.",
		    numbered(&v->f->to_start));
}

/* ---- Without a quorum ---- */

static void judge_removed(const struct verdict *v)
{
	const struct health_facts *f = v->f;
	bool issues = f->offline_since[0] != '\0' && f->issuing_why[0] == '\0';

	judge(v, CRITICAL, "Removed",
	    "node %llu (%s) was removed, but still %s", f->id, f->cluster,
	    issues ? "issues offline" : "runs");
	put(v, "title",
	    issues ? "%s was removed, but is issuing offline"
		   : "%s is not issuing certificates: it was removed",
	    f->cluster);
	put(v, "text", "%s",
	    issues ? "Those certificates never reach the log."
		   : "It does not know how the other nodes are.");
	put(v, "next", "Stop node %llu (%s), and ask another with --server.",
	    f->id, f->cluster);
}

static void judge_offline(const struct verdict *v)
{
	const struct health_facts *f = v->f;
	char since[MINUTE_SIZE], closes[MINUTE_SIZE];

	judge(v, DEGRADED, "Issuing offline",
	    "there has been no quorum since %s%s%s%s%s%s",
	    minute_text(since, f->offline_since),
	    f->away.n > 0 ? ", because " : "", numbered(&f->away),
	    f->away.n > 0 ? " " : "", f->away.n > 0 ? is(f->away.n) : "",
	    f->away.n > 0 ? " unreachable" : "");
	put(v, "title", "%s is issuing offline: no quorum", f->cluster);
	put(v, "text",
	    "Pods that reach node %llu (%s) get certificates until %s. You can "
	    "revoke, but not change policy.%s",
	    f->id, f->cluster, minute_text(closes, f->offline_closes),
	    f->has_unlogged_revocations
		? " Proxies may still accept a certificate that was revoked "
		  "since then; quorate cert show says where."
		: "");
	start_voters(v);
}

static void judge_offline_idle(const struct verdict *v)
{
	const struct health_facts *f = v->f;

	judge(v, DOWN, "Not issuing",
	    "there is no quorum, and node %llu (%s) does not issue offline: %s",
	    f->id, f->cluster, f->issuing_why);
	v->told->quote = f->issuing_why;
	put(v, "title", "%s is offline and is not issuing certificates",
	    f->cluster);
	put(v, "text", NO_NEW_PODS " from this node.");
	start_voters(v);
}

static void judge_leaderless(const struct verdict *v)
{
	const struct health_facts *f = v->f;

	put(v, "text", NO_NEW_PODS " from node %llu (%s).", f->id, f->cluster);
	if (f->away.n == 0) {
		judge(v, DOWN, "No leader", "there is no leader");
		put(v, "title", "Not issuing certificates: there is no leader");
		put(v, "next",
		    "Wait a few seconds for an election. If none succeeds, "
		    "see " RUNBOOKS "no-quorum.md.");
		return;
	}
	/* A voter that is reachable may abstain, as with a damaged log. */
	if (spare_voters(f) >= 0) {
		judge(v, DOWN, "No leader",
		    "there is no leader, and %s %s unreachable",
		    numbered(&f->away), is(f->away.n));
		put(v, "title", "Not issuing certificates: there is no leader");
		start_voters(v);
		return;
	}
	judge(v, DOWN, "No quorum",
	    "there is no quorum, because %s %s unreachable, and a quorum needs "
	    "%zu of %zu voters",
	    numbered(&f->away), is(f->away.n), f->voters / 2 + 1, f->voters);
	put(v, "title", "%s is not issuing certificates: no quorum",
	    f->cluster);
	start_voters(v);
}

/* ---- With a quorum ---- */

static void judge_none_issues(const struct verdict *v)
{
	const char *why = v->f->issuing_why;

	if (why[0] == '\0')
		judge(
		    v, DOWN, "Not issuing", "no node is issuing certificates");
	else
		judge(v, DOWN, "Not issuing",
		    "no node is issuing certificates; node %llu (%s) says: "
		    "%.*s",
		    v->f->id, v->f->cluster, quote_len(v, why), why);
	put(v, "title", "No node is issuing certificates");
	put(v, "text",
	    v->f->worst.effect == EFFECT_REJECTS
		? "New pods get no certificate, and proxies may reject those "
		  "of running ones."
		: NO_NEW_PODS ".");
	if (v->f->alarms > 0)
		follow_alarm(v);
	else
		put(v, "next",
		    "Look up that reason in " RUNBOOKS
		    "health-checks.md#issuer.");
}

static void judge_away(const struct verdict *v)
{
	const struct health_facts *f = v->f;
	long spare = spare_voters(f);
	char failures[60] = "One more voter failure";

	if (spare > 0)
		(void)snprintf(failures, sizeof(failures),
		    "%ld more voter failures", spare + 1);
	judge(v, DEGRADED, "Degraded", "%s %s unreachable", numbered(&f->away),
	    is(f->away.n));
	put(v, "title", "%s %s unreachable", names(&f->away), is(f->away.n));
	put(v, "text", "Certificates are still issued. %s would %s.", failures,
	    f->has_window ? "end the quorum, and nodes would issue offline"
			  : "stop issuance");
	start_voters(v);
}

static void judge_idle(const struct verdict *v)
{
	const struct health_facts *f = v->f;
	char says[40] = ": ";

	if (f->idle.n > 1)
		(void)snprintf(
		    says, sizeof(says), "; node %llu says: ", f->idle_why_node);
	judge(v, DEGRADED, "Degraded", "%s %s not issuing certificates%s%.*s",
	    numbered(&f->idle), is(f->idle.n),
	    f->idle_why[0] != '\0' ? says : "", quote_len(v, f->idle_why),
	    f->idle_why);
	put(v, "title", "%s %s not issuing certificates", names(&f->idle),
	    is(f->idle.n));
	put(v, "text", "Other nodes are issuing.");
	if (f->worst.effect == EFFECT_WITHHOLDS)
		follow_alarm(v);
	else
		put(v, "next",
		    "If its issuer is retired, run quorate issuer rotate with "
		    "that cluster's name. If it is revoked, replace the node. "
		    "For any other reason, see " RUNBOOKS
		    "health-checks.md#issuer.");
}

static void judge_alarms(const struct verdict *v)
{
	static const char *const effects[] = {
	    [EFFECT_NONE] = "Certificates are being issued.",
	    [EFFECT_EXPIRES] = "Certificates are being issued, but connections "
			       "can fail later if this is not fixed.",
	    [EFFECT_WITHHOLDS] = "Some requests may get no certificate.",
	    [EFFECT_ACCEPTS] = "Certificates are being issued, but some "
			       "proxies may accept revoked ones.",
	    [EFFECT_REJECTS] = "Proxies may reject valid certificates."};
	const struct health_facts *f = v->f;
	char label[40];

	(void)snprintf(label, sizeof(label), "%zu alarm%s", f->alarms,
	    f->alarms == 1 ? "" : "s");
	judge(v, f->worst.effect == EFFECT_REJECTS ? CRITICAL : DEGRADED, label,
	    "%.*s", quote_len(v, f->worst.message), f->worst.message);
	put(v, "title", "%s need%s attention", label,
	    f->alarms == 1 ? "s" : "");
	put(v, "text", "%s", effects[f->worst.effect]);
	follow_alarm(v);
}

/* ---- By the promises ---- */

static void follow_layer(const struct verdict *v, const struct alarm_advice *a)
{
	put(v, "layer", "%s", a->symbol);
	put(v, "next", "%s See %s.", a->action, a->runbook);
}

static void judge_layer(const struct verdict *v)
{
	const struct health_facts *f = v->f;
	const struct health_promise *p = &f->failed;
	bool offline = f->offline_since[0] != '\0';

	judge(v, f->any_issues ? DEGRADED : DOWN,
	    f->any_issues ? "Degraded" : "Not issuing", "node %llu (%s) %s: %s",
	    p->node, p->cluster, promise_broken(p->kind), p->cause);
	put(v, "title", "%s %s", p->cluster, promise_broken(p->kind));
	put(v, "text", "%s%s",
	    !f->any_issues ? NO_NEW_PODS "."
	    : p->kind == PROMISE_proxies
		? "Certificates are being issued, but that cluster's proxies "
		  "get no new roots or revocations."
	    : p->alarm->effect == EFFECT_ACCEPTS
		? "Proxies may accept certificates that you cannot revoke."
		: "Some requests may get no certificate.",
	    f->quorum && !offline ? "" : " There is no quorum.");
	follow_layer(v, p->alarm);
}

static void judge_unknown(const struct verdict *v)
{
	const struct health_promise *p = &v->f->unknown;

	judge(v, DEGRADED, "Unknown",
	    "it is not known whether node %llu (%s) works: %s", p->node,
	    p->cluster, p->cause);
	put(v, "title", "It is not known whether %s works", p->cluster);
	put(v, "text", "Requests to that node may fail.");
	if (p->alarm != NULL && p->alarm->is_layer)
		follow_layer(v, p->alarm);
	else if (p->alarm != NULL)
		put(v, "next", "%s See %s.", p->alarm->action,
		    p->alarm->runbook);
	else
		put(v, "next",
		    "If this lasts, ask that node with quorate status "
		    "--server, "
		    "and look at its log.");
}

static void judge_pods_unknown(const struct verdict *v)
{
	judge(v, DEGRADED, "Unknown",
	    "node %llu (%s) does not know whether any pods are cut off: %s",
	    v->f->id, v->f->cluster, v->f->cut_off_why);
	put(v, "title", "It is not known whether any pods are cut off");
	put(v, "text", "Certificates are being issued.");
	put(v, "next",
	    "Wait a minute. If this stays, run `quorate doctor`, which checks "
	    "the pods that run.");
}

static void judge_healthy(const struct verdict *v)
{
	size_t n = v->f->reachable;

	if (v->f->owed > 0) {
		judge(v, HEALTHY, "Healthy",
		    "certificates are being issued, but %zu step%s still owed "
		    "after a theft",
		    v->f->owed, v->f->owed == 1 ? " is" : "s are");
		put(v, "text", "Certificates are being issued.");
	} else if (v->f->not_asked > 0) {
		judge(v, HEALTHY, "Healthy",
		    "certificates are being issued, but %zu of the %zu nodes "
		    "did not answer this command",
		    v->f->not_asked, n);
		put(v, "text", "The nodes reach each other.");
	} else if (n == 1) {
		judge(v, HEALTHY, "Healthy",
		    "its only node is issuing certificates");
		put(v, "text", "The only node is issuing certificates.");
	} else {
		judge(v, HEALTHY, "Healthy",
		    "%zu nodes are reachable, and certificates are being "
		    "issued",
		    n);
		put(v, "text",
		    "%zu nodes are reachable, and certificates are being "
		    "issued.",
		    n);
	}
	put(v, "title",
	    v->f->owed > 0 ? "A theft is not closed yet" : "All is well");
	json_set(v->o, "next", json_null());
}

/* ---- What workloads notice now ---- */

static void judge_split_brain(const struct verdict *v)
{
	judge(v, CRITICAL, "Split brain",
	    "two groups of nodes keep different logs (split brain)");
	put(v, "title", "Split brain: two groups of nodes keep different logs");
	put(v, "text", "A revocation on one side does not reach the other.");
	put(v, "next", "%s See %s.", alarm_advice(ALARM_split_brain)->action,
	    alarm_advice(ALARM_split_brain)->runbook);
}

static void judge_expired(const struct verdict *v)
{
	const struct health_facts *f = v->f;
	const struct alarm_advice *a =
	    alarm_advice(strcmp(f->expired, "root") == 0 ? ALARM_root_expiry
			 : strcmp(f->expired, "corporate CRL") == 0
			     ? ALARM_corporate_crl
			     : ALARM_corporate_expiry);
	char at[MINUTE_SIZE];

	judge(v, DOWN, "Expired", "the %s%s%s expired at %s", f->expired,
	    f->expired_name[0] != '\0' ? " of " : "", f->expired_name,
	    minute_text(at, f->expired_at));
	put(v, "title", "The %s has expired", f->expired);
	put(v, "text",
	    "Envoy proxies reject every new connection with mutual TLS.");
	put(v, "next", "%s See %s.", a->action, a->runbook);
}

/* For those after the first of n. */
static const char *more_workloads(char out[60], size_t n)
{
	out[0] = '\0';
	if (n > 1)
		(void)snprintf(out, 60, " and %zu more workload%s", n - 1,
		    n == 2 ? "" : "s");
	return out;
}

static bool has_cause(const struct health_facts *f, const char *cause)
{
	return strcmp(f->unrenewed_cause, cause) == 0;
}

/* A cluster that gets no certificates at all may be meant to, so the step that
 * would let a thief back in is never the first. */
static void advise_cluster(const struct verdict *v, const char *intro)
{
	const char *name = v->f->unrenewed_cluster;
	bool has_keys = has_cause(v->f, "no-node");

	if (has_cause(v->f, "removed"))
		put(v, "next",
		    "%sIf that cluster is stolen or gone for good, run: "
		    "quorate "
		    "revoke --cluster %s. If its removal was a mistake, "
		    "register it with its former settings: quorate cluster "
		    "add %s --namespaces '%s' --jwks FILE",
		    intro, name, name, (const char *)v->f->unrenewed_needs.p);
	else
		put(v, "next",
		    "%sIf that cluster is stolen or gone for good, run: "
		    "quorate "
		    "cluster remove %s. If you still trust it, join a node "
		    "there, or run: quorate cluster %s %s %s",
		    intro, name, has_keys ? "set" : "set-jwks", name,
		    has_keys ? "--token-check keys" : "--jwks FILE");
}

static void advise_unrenewed(const struct verdict *v, const char *intro)
{
	if (has_cause(v->f, "namespaces"))
		put(v, "next",
		    "%sIf they are still needed, run: quorate cluster set %s "
		    "--namespaces '%s'",
		    intro, v->f->unrenewed_cluster,
		    (const char *)v->f->unrenewed_needs.p);
	else
		advise_cluster(v, intro);
}

static const char *why_unrenewed(const struct health_facts *f)
{
	if (has_cause(f, "removed"))
		return "is removed";
	if (has_cause(f, "no-node"))
		return "has no node to review their tokens";
	if (has_cause(f, "no-keys"))
		return "has no service-account signing keys";
	return "may no longer use their namespace";
}

static void judge_unproven(const struct verdict *v)
{
	judge(v, DEGRADED, "Degraded",
	    "no pod of cluster %s has got a certificate since the rules for "
	    "its "
	    "service-account tokens were changed",
	    v->f->unrenewed_cluster);
	put(v, "title", "Pods may be unable to renew their certificates");
	put(v, "text",
	    "If their tokens do not fit, new pods get no certificate, and "
	    "running ones fail when theirs expire.");
	put(v, "next",
	    "Start one more pod in that cluster. If it gets no certificate, "
	    "undo the change, which `quorate audit` shows.");
}

static void judge_unrenewed(const struct verdict *v)
{
	const struct health_facts *f = v->f;
	char until[MINUTE_SIZE], more[60];

	judge(v, DEGRADED, "Degraded",
	    "pods of %s%s in cluster %s cannot renew their certificates, "
	    "because that cluster %s",
	    f->unrenewed_first, more_workloads(more, f->unrenewed),
	    f->unrenewed_cluster, why_unrenewed(f));
	put(v, "title", "Pods cannot renew their certificates");
	put(v, "text",
	    "New pods of those workloads get no certificate. Running ones fail "
	    "when theirs expire, the last at %s.",
	    minute_text(until, f->unrenewed_until));
	advise_unrenewed(v, "");
}

static void advise_before_restart(const struct verdict *v)
{
	char intro[200];

	(void)snprintf(intro, sizeof(intro),
	    "Do not restart the pods of cluster %.63s yet, because some would "
	    "get no certificate. ",
	    v->f->unrenewed_cluster);
	advise_unrenewed(v, intro);
}

static void judge_cut_off(const struct verdict *v)
{
	const struct health_facts *f = v->f;
	char until[MINUTE_SIZE], more[60];

	judge(v, CRITICAL, "Degraded", "pods of %s%s %s", f->cut_off_first,
	    more_workloads(more, f->cut_off),
	    f->lack_root
		? "may lack the new root, because its rotation was forced"
		: "got certificates from an issuer or root that is no longer "
		  "trusted");
	put(v, "title",
	    f->lack_root ? "Pods may lack the new root"
			 : "Pods hold certificates that are no longer trusted");
	put(v, "text",
	    "%s until they restart or renew. The last of their certificates "
	    "expires at %s.",
	    f->lack_root
		? "Those pods can reject peers that have a newer certificate"
		: "Proxies refuse new connections of those pods",
	    minute_text(until, f->cut_off_until));
	if (f->removed_id != 0)
		put(v, "next",
		    "First stop the removed node %llu (%s), or a restarted pod "
		    "may get its certificate from that node. Then restart the "
		    "pods that are listed below.",
		    f->removed_id, f->removed_cluster);
	else if (f->stolen_cluster[0] != '\0')
		put(v, "next",
		    "Restart no pod of cluster %s yet, because it has no node. "
		    "If that whole cluster is stolen, its tokens may still get "
		    "certificates. To stop that, run: quorate revoke --cluster "
		    "%s --block",
		    f->stolen_cluster, f->stolen_cluster);
	else if (f->away.n > 0)
		put(v, "next",
		    "First start %s, or a restarted pod may get no "
		    "certificate. Then restart the pods that are listed below.",
		    numbered(&f->away));
	else if (f->idle.n > 0)
		put(v, "next",
		    "First wait until %s issues, or a restarted pod may get no "
		    "certificate; if its issuer is revoked, replace the node. "
		    "Then restart the pods that are listed below.",
		    numbered(&f->idle));
	else if (f->restart_fails)
		advise_before_restart(v);
	else
		put(v, "next", "Restart the pods that are listed below.");
}

static void advise_suspended(const struct verdict *v)
{
	const struct health_facts *f = v->f;

	if (!f->suspended_published)
		put(v, "next",
		    "Wait a few seconds. If this stays, quorate doctor says "
		    "which proxies lack the new CRLs.");
	else if (f->cut_off > 0 && f->restart_fails)
		advise_before_restart(v);
	else if (f->cut_off > 0)
		put(v, "next", "Restart the pods that are listed below.");
	else if (f->away.n > 0)
		start_voters(v);
	else
		end_suspension(v);
}

static void judge_suspended(const struct verdict *v)
{
	const struct health_facts *f = v->f;
	char since[MINUTE_SIZE], closes[MINUTE_SIZE], offline[200] = "";

	if (f->offline_since[0] != '\0')
		(void)snprintf(offline, sizeof(offline),
		    " There is no quorum, so pods that reach node %llu (%.63s) "
		    "get certificates only until %s.",
		    f->id, f->cluster, minute_text(closes, f->offline_closes));
	judge(v, CRITICAL, "Suspended",
	    "the issuers of node %llu (%s)%s have been suspended since %s",
	    f->suspended_id, f->suspended_cluster,
	    f->suspended > 1 ? " and of others" : "",
	    minute_text(since, f->suspended_since));
	put(v, "title", "The issuers of %s are suspended",
	    f->suspended_cluster);
	put(v, "text", "%s%s",
	    f->suspended_published
		? "Other clusters refuse their certificates, as clients and as "
		  "servers. " HEALTH_CRL_DELAY
		: "Some proxies may still accept their certificates.",
	    offline);
	advise_suspended(v);
}

static void judge_held(const struct verdict *v)
{
	const struct health_facts *f = v->f;
	json_t *target = health_rule_target(f->held_rule);
	const char *who = target != NULL ? json_string_value(target) : "it";
	char until[MINUTE_SIZE];

	judge(v, DEGRADED, "Degraded",
	    "proxies still refuse %s%s by a deny rule, although the block is "
	    "lifted",
	    who, f->held > 1 ? " and others" : "");
	v->told->held_rule = true;
	put(v, "title", "Proxies still refuse %s", who);
	put(v, "text", "The rule stays%s%s, because %s.",
	    f->held_until[0] != '\0' ? " at the latest until " : "",
	    minute_text(until, f->held_until), f->held_why);
	if (f->held_issuer[0] != '\0')
		put(v, "next",
		    "Wait, or revoke that node's issuer. To see whom that "
		    "cuts off: quorate issuer revoke %.12s --dry-run",
		    f->held_issuer);
	else
		put(v, "next",
		    "Wait; the node removes the rule by itself. `quorate "
		    "blocked` lists such rules.");
	json_decref(target);
}

/* ---- The order of gravity ---- */

static bool has_failed_layer(const struct health_facts *f)
{
	return f->failed.alarm != NULL && f->worst.effect != EFFECT_REJECTS;
}

static void choose(const struct verdict *v)
{
	const struct health_facts *f = v->f;
	bool offline = f->offline_since[0] != '\0';

	if (f->split_brain)
		judge_split_brain(v);
	else if (f->removed && (!f->quorum || offline || !f->any_issues))
		judge_removed(v);
	else if (f->expired[0] != '\0')
		judge_expired(v);
	else if (has_failed_layer(f) && f->failed.kind != PROMISE_proxies)
		judge_layer(v);
	else if (offline && f->issuing_why[0] != '\0')
		judge_offline_idle(v);
	else if (offline && f->suspended > 0)
		judge_suspended(v);
	else if (offline)
		judge_offline(v);
	else if (!f->quorum)
		judge_leaderless(v);
	else if (!f->any_issues)
		judge_none_issues(v);
	else if (f->suspended > 0 && f->worst.effect != EFFECT_REJECTS)
		judge_suspended(v);
	else if (f->cut_off > 0 && f->worst.effect != EFFECT_REJECTS)
		judge_cut_off(v);
	else if (f->away.n > 0 && f->worst.effect != EFFECT_REJECTS)
		judge_away(v);
	else if (f->idle.n > 0 && f->worst.effect != EFFECT_REJECTS)
		judge_idle(v);
	/* The next step of an alarm may be a restart. */
	else if (f->unknown.alarm == alarm_advice(ALARM_files) &&
		 f->worst.effect != EFFECT_REJECTS)
		judge_unknown(v);
	else if (has_failed_layer(f))
		judge_layer(v);
	else if (f->held > 0 && f->worst.effect < EFFECT_WITHHOLDS)
		judge_held(v);
	else if (f->unrenewed > 0 && f->worst.effect < EFFECT_WITHHOLDS)
		(has_cause(f, "tokens") ? judge_unproven : judge_unrenewed)(v);
	else if (f->alarms > 0)
		judge_alarms(v);
	else if (f->unknown.node != 0)
		judge_unknown(v);
	else if (f->cut_off_why[0] != '\0')
		judge_pods_unknown(v);
	else
		judge_healthy(v);
}

static json_t *verdict_of(const json_t *status, struct health_told *told)
{
	struct health_facts f;
	const struct verdict v = {&f, json_object(), told};
	bool ok = health_facts_read(&f, status);

	json_set(v.o, "layer", json_null());
	if (ok)
		choose(&v);
	health_facts_free(&f);
	if (ok && !json_failed(v.o))
		return v.o;
	json_decref(v.o);
	return NULL;
}

json_t *health_of(const json_t *status)
{
	struct health_told unused;

	return verdict_of(status, &unused);
}

struct health_told health_told(const json_t *status)
{
	struct health_told told = {.quote = ""};

	json_decref(verdict_of(status, &told));
	return told;
}

json_t *health_rule_target(const char *rule)
{
	const char *ns = strstr(rule, "/ns/");
	const char *sa = ns != NULL ? strstr(ns + 4, "/sa/") : NULL;

	return sa != NULL && strcmp(sa, "/sa/*") == 0
		   ? json_sprintf("namespace %.*s", (int)(sa - ns - 4), ns + 4)
		   : workload_name(rule);
}
