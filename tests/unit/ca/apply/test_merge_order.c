/* Random outages, merged in every order of nodes and interleaved, against what
 * the history says.  Node 1 has the quorum, and nodes 2 to 4 are each alone. */
#include "../scene.h"
#include "ca/query/search.h"

#define SEEDS 40
#define STEPS 48
#define BEFORE 6 /* steps before the outage */
#define NODES 4
#define HOUR_MS (HOUR_S * 1000)
#define NEVER UINT64_MAX

enum kind { SERIAL, ACCOUNT, POD, MACHINE, NAMESPACE, CLUSTER, SELECTION };

/* Account a is in namespace a / 2.  The last one is the agent's. */
#define AGENT 4
static const char *const namespaces[] = {"app", "far", "mesh"};

struct cert {
	struct ca_entry *entry;
	const struct cert *parent;
	unsigned node, account, pod, machine;
	bool by_agent, is_ahead, all_know;
	uint64_t ms, covered_by; /* a bit for each order */
};

struct order {
	struct ca_entry *entry;
	enum kind kind;
	unsigned target, issuer; /* of a selection: a namespace, or a node */
	bool blocks_too;
	uint64_t since_ms, got_ms[NODES + 1], lifted_ms;
};

static struct history {
	struct cert certs[STEPS];
	struct order orders[STEPS];
	struct ca_entry *journals[NODES + 1][STEPS];
	unsigned certs_n, orders_n, journaled[NODES + 1], merged[NODES + 1];
	uint64_t random;
} h;

static unsigned below(unsigned n)
{
	h.random = h.random * 6364136223846793005ULL + 1442695040888963407ULL;
	return n == 0 ? 0 : (unsigned)(h.random >> 33) % n;
}

static struct span uri_of(unsigned account)
{
	return world_text(
	    &w, "spiffe://td/ns/%s/sa/a%u", namespaces[account / 2], account);
}

static bool knows(unsigned node, const struct cert *x)
{
	return x->all_know || x->node == node;
}

/* ---- The history ---- */

static void request(struct cert *x)
{
	unsigned asker = x->by_agent ? AGENT : x->account;

	x->entry = x->parent != NULL
		       ? world_renew(&w, x->parent->entry)
		       : world_issue(&w, (const char *)uri_of(x->account).p);
	x->entry->proposer = x->node;
	i = &x->entry->u.issue;
	issuer_id(&w, x->node, i->issuer);
	i->not_after_s = now_s() + (4 + below(20)) * HOUR_S;
	i->requester = world_text(
	    &w, "system:serviceaccount:%s:a%u", namespaces[asker / 2], asker);
	if (x->parent == NULL) {
		i->pod_uid = world_text(&w, "p%u", x->pod);
		i->machine = world_text(&w, "m%u", x->machine);
	}
	if (x->by_agent) {
		i->via = CA_VIA_POD;
		i->agent_uid = S("agent");
	}
	if (x->node != 1)
		i->offline_ms = w.now_ms + (x->is_ahead ? 100 * HOUR_MS : 0);
	world_bind(x->entry);
}

static void issue(unsigned node, bool all_know)
{
	struct cert *x = &h.certs[h.certs_n];
	const struct cert *p = &h.certs[below(h.certs_n)];

	if (p != x && knows(node, p) &&
	    p->entry->u.issue.not_after_s > now_s()) {
		*x = *p;
		x->parent = p;
		x->by_agent = false;
	} else {
		*x = (struct cert){.account = below(AGENT)};
		x->pod = below(6);
		x->machine = below(6);
		x->by_agent = below(3) == 0;
	}
	x->node = node;
	x->all_know = all_know;
	x->ms = w.now_ms;
	x->is_ahead = node != 1 && below(12) == 0;
	request(x);
	if (node != 1)
		h.journals[node][h.journaled[node]++] = x->entry;
	h.certs_n += node != 1 || scene_apply(x->entry) == CA_OK;
}

static struct ca_admin block_of(const struct order *o)
{
	const unsigned t = o->target;

	switch (o->kind) {
	case ACCOUNT:
		return cmd_revoke_all(
		    CA_REVOKE_IDENTITY, (const char *)uri_of(t).p);
	case POD:
		return cmd_revoke_all(
		    CA_REVOKE_POD, (const char *)world_text(&w, "p%u", t).p);
	case MACHINE:
		return cmd_revoke_all(CA_REVOKE_MACHINE,
		    (const char *)world_text(&w, "east/m%u", t).p);
	case CLUSTER: return cmd_revoke_all(CA_REVOKE_CLUSTER, "east");
	default: return cmd_revoke_all(CA_REVOKE_NAMESPACE, namespaces[t]);
	}
}

static struct ca_admin selection_of(struct order *o)
{
	struct ca_admin command = cmd_revoke_all(CA_REVOKE_MANY, "");
	struct ca_select *s = &command.u.revoke.many;

	if (below(3) == 0)
		s->since_ms = o->since_ms = w.now_ms - below(9 * HOUR_MS);
	if (below(2) == 0) {
		o->issuer = 1 + below(2);
		issuer_id(&w, o->issuer, s->issuers[s->issuers_n++]);
	} else {
		s->ns = S(namespaces[o->target]);
		o->blocks_too = below(3) == 0;
	}
	return command;
}

static void sign_order(void)
{
	static const enum kind kinds[] = {SERIAL, SERIAL, ACCOUNT, ACCOUNT, POD,
	    MACHINE, NAMESPACE, NAMESPACE, NAMESPACE, CLUSTER, SELECTION,
	    SELECTION, SELECTION, SELECTION, SELECTION, SELECTION};
	const unsigned targets[] = {h.certs_n, AGENT + 1, 6, 6, 3, 1, 2};
	struct order *o = &h.orders[h.orders_n++];
	static struct ca_admin both[2];

	*o = (struct order){.kind = kinds[below(16)], .lifted_ms = NEVER};
	o->target = below(targets[o->kind]);
	both[0] = o->kind == SERIAL      ? cmd_revoke(h.certs[o->target].entry)
		  : o->kind == SELECTION ? selection_of(o)
					 : block_of(o);
	if (o->blocks_too)
		both[1] = block_of(o);
	both[0].u.revoke.reason = both[1].u.revoke.reason =
	    below(2) == 0 ? CA_REASON_SUPERSEDED : CA_REASON_CESSATION;
	o->entry = world_envelope(&w, both, 1 + o->blocks_too);
	o->entry->u.admin.expires_ms = w.now_ms + 23 * HOUR_MS;
	world_sign(&w, o->entry, "alice");
}

static void deliver(struct order *o, unsigned node)
{
	if (o->got_ms[node] != 0 || o->entry->u.admin.expires_ms < w.now_ms ||
	    (o->kind == SERIAL && !knows(node, &h.certs[o->target])))
		return;
	o->got_ms[node] = w.now_ms;
	if (node == 1) {
		APPLY(o->entry);
		return;
	}
	en = world_entry(&w, CA_ADMIN);
	*en = *o->entry;
	en->proposer = node;
	en->offline_ms = w.now_ms;
	h.journals[node][h.journaled[node]++] = en;
}

static bool stands(const struct order *o)
{
	return o->got_ms[1] != 0 && o->lifted_ms == NEVER &&
	       o->kind != SERIAL && (o->kind != SELECTION || o->blocks_too);
}

static void lift(const struct order *o)
{
	if (!stands(o))
		return;
	COMMAND(block_of(o), c.kind = CA_ADMIN_LIFT_BLOCK, CA_OK, "");
	for (unsigned k = 0; k < h.orders_n; k++)
		if (stands(&h.orders[k]) &&
		    span_eq(
			block_of(&h.orders[k]).u.revoke.what, c.u.revoke.what))
			h.orders[k].lifted_ms = w.now_ms;
}

static void play(uint64_t seed)
{
	h = (struct history){.random = seed};
	scene_start_offline(NODES, CA_LEVEL_1_2);
	for (unsigned step = 0; step < STEPS; step++) {
		unsigned node = 1 + below(NODES), what = below(20);

		w.now_ms += 1 + below(HOUR_MS);
		if (step < BEFORE) {
			issue(1, true);
		} else if (what < 11) {
			issue(node, false);
		} else if (what < 13 || h.orders_n == 0) {
			sign_order();
			deliver(&h.orders[h.orders_n - 1], node);
		} else if (what < 16) {
			deliver(&h.orders[below(h.orders_n)], node);
		} else if (what < 19) {
			lift(&h.orders[below(h.orders_n)]);
		} else {
			sign_crl(1);
		}
	}
}

/* ---- The oracle ---- */

/* A certificate with a wrong date may have been issued at any time. */
static bool is_within(const struct cert *x, uint64_t from, uint64_t until)
{
	return x->is_ahead || (from <= x->ms && x->ms <= until);
}

static bool receipt_takes(
    const struct order *o, uint64_t ms, const struct cert *x)
{
	bool held = is_within(x, 0, o->lifted_ms);
	bool refusable = is_within(x, ms, o->lifted_ms);
	bool of_namespace = x->account / 2 == o->target;

	switch (o->kind) {
	case SERIAL: return x == &h.certs[o->target];
	case ACCOUNT:
		return o->target == AGENT ? x->by_agent && refusable
					  : x->account == o->target && held;
	case POD: return x->pod == o->target && held;
	case MACHINE: return x->machine == o->target && held;
	case CLUSTER: return refusable;
	case NAMESPACE:
		return (o->target == AGENT / 2 ? x->by_agent : of_namespace) &&
		       refusable;
	default:
		return (o->issuer != 0 ? x->node == o->issuer : of_namespace) &&
		       (is_within(x, o->since_ms, ms) ||
			   (o->blocks_too && refusable));
	}
}

static bool takes(const struct order *o, const struct cert *x)
{
	if (o->got_ms[1] != 0)
		return receipt_takes(o, o->got_ms[1], x);
	for (unsigned node = 2; node <= NODES; node++)
		if (o->got_ms[node] != 0 &&
		    receipt_takes(o, o->got_ms[node], x))
			return true;
	return false;
}

static bool has_author(const struct cert *x)
{
	const struct ca_issue *leaf = &x->entry->u.issue;
	static struct ca_entry act;
	struct wire_memory *mem;
	struct ca_revoked revoked;
	struct ca_record record;
	struct revoker who;

	MUST(ca_revoked_get(w.ca, leaf->issuer, leaf->serial, &revoked, &err));
	MUST(ca_record_by_serial(w.ca, leaf->serial, &record, &err));
	if (revoker_find(w.ca, record.index, leaf, &revoked, &who, &err) !=
	    E_OK)
		return false;
	MUST(fake_crypto().decode(who.entry.raw, &act, &mem, &err));
	for (unsigned k = 0; k < h.orders_n; k++)
		if (h.orders[k].entry->u.admin.commands == act.u.admin.commands)
			return (x->covered_by >> k & 1) != 0;
	return false;
}

/* NULL: it is as it should be. */
static const char *fault_of(struct cert *x, unsigned seen[2])
{
	x->covered_by = x->parent != NULL ? x->parent->covered_by : 0;
	for (unsigned k = 0; k < h.orders_n; k++)
		x->covered_by |= (uint64_t)takes(&h.orders[k], x) << k;
	if (x->covered_by == 0 && is_revoked(x->entry))
		return "is revoked, but not covered";
	if (x->entry->u.issue.not_after_s < now_s())
		return NULL;
	seen[x->covered_by != 0]++;
	if (x->covered_by == 0)
		return NULL;
	if (!is_revoked(x->entry))
		return "is covered, but not revoked";
	return has_author(x) ? NULL : "has no author, or a wrong one";
}

/* ---- The merge ---- */

static void merge_one(unsigned node)
{
	if (h.merged[node] == h.journaled[node])
		return;
	w.now_ms += 300;
	if (scene_apply(h.journals[node][h.merged[node]++]) != CA_REPLAYED)
		EXPECT(w.result.outcome, CA_OK, "");
}

/* An order that begins with * is interleaved first. */
static void merge(const char *order)
{
	for (unsigned k = 0; *order == '*' && k < STEPS; k++)
		merge_one((unsigned)(order[1 + below(3)] - '0'));
	for (order += *order == '*'; *order != '\0'; order++) {
		for (unsigned k = 0; k < STEPS; k++)
			merge_one((unsigned)(*order - '0'));
		sign_crl((unsigned)(*order - '0'));
	}
}

TEST(every_order_of_merging_revokes_what_is_covered_and_nothing_else)
{
	static const char *const orders[] = {
	    "234", "243", "324", "342", "423", "432", "*234", "*342"};
	unsigned seen[2] = {0};

	for (unsigned run = 0; run < SEEDS * 8; run++) {
		play(run / 8);
		merge(orders[run % 8]);
		for (unsigned k = 0; k < h.certs_n; k++) {
			const char *fault = fault_of(&h.certs[k], seen);

			if (fault != NULL)
				fail_msg("seed %u, order %s: certificate %u %s",
				    run / 8, orders[run % 8], k, fault);
		}
	}
	assert_true(seen[false] > 30 * SEEDS && seen[true] > 30 * SEEDS);
}
