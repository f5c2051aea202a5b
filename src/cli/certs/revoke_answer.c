#include "cli/certs/revoke_answer.h"

#include <string.h>

#include "base/clock.h"
#include "ca/model/blocks.h"
#include "ca/model/names.h"
#include "ca/model/scopes.h"
#include "ca/model/words.h"
#include "cli/certs/enforcement.h"
#include "cli/change/change.h"
#include "cli/certs/certs.h"
#include "cli/certs/cutoff.h"
#include "cli/certs/revoke_idle.h"
#include "cli/certs/target.h"
#include "cli/change/deliver.h"
#include "cli/session/others.h"
#include "cli/term/output.h"
#include "cli/term/shell_word.h"
#include "cli/term/wait.h"
#include "deny/deny_policy.h"
#include "json/json.h"
#include "verdict/health.h"
#include "cli/answers/block_row.h"
#include "cli/answers/status_merge.h"

/* For so long, the removal of a released rule is awaited. */
#define REMOVAL_MS 3000

/* ---- A name that matches nothing ---- */

static bool log_has_none(const struct revocation *r)
{
	CLEANUP(cutoff_free) struct cutoff known = {0};

	return cutoff_count(&known, r->s, r->commands, r->n, NULL) == E_OK &&
	       known.certs + known.revoked_before == 0 && !known.partial;
}

/* A repeat counts nothing, and a journal only what is newly revoked. */
bool revoke_answer_is_nobody(const struct revocation *r)
{
	const struct change_outcome *did = &r->s->change->outcome;
	const struct ca_revoke *first = &r->commands[0].u.revoke;
	struct ca_select scope = target_scope(first);

	if (scope_is_kind(first->by))
		return certs_none(r->s, &scope);
	if (revocation_is_repeat(r))
		return first->by != CA_REVOKE_SERIAL && log_has_none(r);
	if (r->index != 0)
		return did->revoked + did->revoked_before == 0 &&
		       !did->revoking;
	return deliver_revoked(r->s) == 0 && log_has_none(r);
}

static const struct ca_revoke *block_of(const struct revocation *r)
{
	const struct ca_revoke *last = &r->commands[r->n - 1].u.revoke;

	return revocation_blocks(last) ? last : NULL;
}

static void print_block_command(FILE *f, const struct ca_revoke *block)
{
	CLEANUP(buf_free) struct buf options = {0};

	target_options(&options, block);
	(void)fprintf(f, "quorate revoke %.*s", SPAN_ARG(options));
}

/* ---- Who refuses it ---- */

typedef bool row_test(const struct enforcement_row *row);

#define EACH_ROW(s, row)                                                       \
	for (const struct enforcement_row *row =                               \
		 (s)->change->reach.enforcement;                               \
	     row != NULL && row < (s)->change->reach.enforcement +             \
				      (s)->change->reach.enforcement_n;        \
	     row++)

static bool refuses(const struct enforcement_row *row)
{
	return row->refuses;
}

/* A block that has no deny rule is not meant to end certificates. */
static bool lags(const struct enforcement_row *row)
{
	return !refuses(row) && !crl_is(row, CRL_PENDING) &&
	       (row->by_crl || (row->by_rule && row->rule != DENY_OFF));
}

static bool awaits_crl(const struct enforcement_row *row)
{
	return row->crl_pending;
}

static bool is_partial(const struct enforcement_row *row)
{
	return crl_is(row, CRL_PARTIAL);
}

static bool is_unsure(const struct enforcement_row *row)
{
	return crl_is(row, CRL_UNKNOWN) || is_partial(row) ||
	       rule_is(row, DENY_IN_PRIMARY) ||
	       (!row->by_crl && rule_is(row, DENY_UNKNOWN));
}

static size_t count_rows(const struct session *s, row_test *is)
{
	size_t n = 0;

	EACH_ROW(s, row)
		n += is(row);
	return n;
}

static bool has_row(const struct session *s, struct span cluster)
{
	EACH_ROW(s, row)
		if (span_eq_str(cluster, row->cluster))
			return true;
	return false;
}

static bool surely_accepts(const struct enforcement_row *row)
{
	return lags(row) && !is_unsure(row);
}

static bool may_accept(const struct enforcement_row *row)
{
	return lags(row) && is_unsure(row);
}

/* A deny rule stops only clients. */
static bool accepts_server(const struct enforcement_row *row)
{
	return crl_is(row, CRL_MISSING);
}

static size_t print_clusters(FILE *f, const struct session *s, row_test *is)
{
	size_t n = count_rows(s, is), named = 0;

	(void)fputs(n == 1 ? "cluster " : "clusters ", f);
	EACH_ROW(s, row) {
		if (!is(row))
			continue;
		(void)fputs(named == 0       ? ""
			    : named + 1 == n ? " and "
					     : ", ",
		    f);
		output_text(f, row->cluster);
		named++;
	}
	return n;
}

static void print_lagging(FILE *f, const struct session *s)
{
	bool sure = count_rows(s, surely_accepts) > 0;

	(void)fputs(", but ", f);
	if (sure)
		(void)fputs(print_clusters(f, s, surely_accepts) == 1
				? " still accepts it"
				: " still accept it",
		    f);
	if (count_rows(s, may_accept) == 0)
		return;
	(void)fputs(sure ? ", and " : "", f);
	(void)print_clusters(f, s, may_accept);
	(void)fputs(sure ? " may too" : " may still accept it", f);
}

static bool has_rule(const struct enforcement_row *row)
{
	return rule_is(row, DENY_WRITTEN);
}

static bool awaits_rule(const struct enforcement_row *row)
{
	return rule_is(row, DENY_MISSING) || rule_is(row, DENY_IN_PRIMARY);
}

/* A deny rule also stops a workload that another CA has certified. */
static void print_deny_rule(FILE *f, const struct session *s)
{
	if (count_rows(s, has_rule) > 0) {
		(void)fputs(", and a deny rule refuses its connections in ", f);
		(void)print_clusters(f, s, has_rule);
	}
	if (count_rows(s, awaits_rule) > 0) {
		(void)fputs(", and a deny rule is due in ", f);
		(void)print_clusters(f, s, awaits_rule);
	}
}

/* A registered cluster without a node has no row; NULL: there is none. */
static const struct ca_cluster *unjudged(const struct session *s)
{
	const struct ca_view *v;

	if (s->trust == NULL || ca_replay_view(s->trust, &v, NULL) != E_OK)
		return NULL;
	for (size_t i = 0; i < v->clusters_n; i++)
		if (!v->clusters[i].removed && !has_row(s, v->clusters[i].name))
			return &v->clusters[i];
	return NULL;
}

static void print_as_server(
    FILE *f, struct session *s, const struct revocation *r)
{
	CLEANUP(cutoff_free) struct cutoff known = {0};
	char until[32];

	(void)fputs(" as a client. As a server it is still accepted", f);
	if (cutoff_count(&known, s, r->commands, r->n, NULL) == E_OK &&
	    !known.partial && !known.renewals && known.until_s > 0)
		(void)fprintf(f, " until %s at the latest",
		    time_said(until, known.until_s));
	(void)fputs(", because no CRL lists it", f);
}

/* The command revokes a cluster, and all clusters but that one refuse it. */
static bool lags_alone(const struct session *s, const struct revocation *r)
{
	const struct ca_revoke *block = block_of(r);

	if (block == NULL || block->by != CA_REVOKE_CLUSTER ||
	    count_rows(s, accepts_server) > 0 || unjudged(s) != NULL)
		return false;
	EACH_ROW(s, row) {
		if (span_eq_str(block->what, row->cluster) ? !lags(row)
							   : !refuses(row))
			return false;
	}
	return s->change->reach.enforcement_n > 1 && count_rows(s, lags) == 1;
}

static void print_enforcement(
    FILE *f, struct session *s, const struct revocation *r)
{
	size_t n = s->change->reach.enforcement_n;
	const struct ca_cluster *other = unjudged(s);

	if (n > 0 && count_rows(s, is_partial) == n && other == NULL &&
	    count_rows(s, awaits_crl) == 0 && r->index != 0 && r->n == 1 &&
	    r->commands->u.revoke.by == CA_REVOKE_SERIAL) {
		(void)fputs(", and every cluster refuses it. A renewal of it "
			    "that was issued offline may still be accepted",
		    f);
	} else if (lags_alone(s, r)) {
		(void)fputs(", and every other cluster refuses its new "
			    "connections. Its own pods may still accept each "
			    "other",
		    f);
	} else if (count_rows(s, lags) > 0) {
		print_lagging(f, s);
		(void)fputs(".\n", f);
		return;
	} else if (n > 0 && count_rows(s, refuses) == n) {
		(void)fprintf(f,
		    ", and every cluster%s refuses its new connections",
		    other != NULL ? " that has a node" : "");
		if (count_rows(s, accepts_server) > 0)
			print_as_server(f, s, r);
		if (other != NULL)
			(void)fprintf(f,
			    ". Cluster %.*s has no node, and may accept it",
			    SPAN_ARG(other->name));
	}
	(void)fputs(
	    enforcement_rests_on_crl(s) ? ". " HEALTH_CRL_DELAY "\n" : ".\n",
	    f);
}

bool revoke_answer_is_bad(const struct session *s)
{
	return count_rows(s, lags) + count_rows(s, accepts_server) > 0;
}

/* ---- The next step ---- */

/* A cluster in which the operator could write the deny rule, or NULL.  If a
 * node that answered has deny rules off, the others probably do too. */
static const char *lacks_rule(const struct session *s)
{
	const char *cluster = NULL;

	EACH_ROW(s, row) {
		if (rule_is(row, DENY_OFF))
			return NULL;
		if (cluster == NULL && lags(row) &&
		    (rule_is(row, DENY_UNKNOWN) || rule_is(row, DENY_MISSING)))
			cluster = row->cluster;
	}
	return cli_flag(s->args, "--kube-context") ? NULL : cluster;
}

static bool can_suspend(const struct session *s)
{
	const struct ca_view *v;

	return s->trust != NULL && ca_replay_view(s->trust, &v, NULL) == E_OK &&
	       v->level >= CA_LEVEL_1_3;
}

/* The first node that was not reached, and that should come back. */
static const struct delivery_row *first_absent(struct session *s)
{
	const struct node_status *status = NULL;

	for (size_t i = 0; i < s->change->reach.nodes_n; i++) {
		const struct delivery_row *row = &s->change->reach.nodes[i];

		if (row->outcome != DELIVERY_UNREACHABLE)
			continue;
		if (status == NULL && can_suspend(s))
			(void)!session_status(s, &status, NULL);
		if (node_status_suspension(status, row->id) == NULL)
			return row;
	}
	return NULL;
}

static bool print_next(FILE *f, struct session *s, const struct revocation *r)
{
	const struct delivery_row *absent =
	    revoke_answer_is_bad(s) ? first_absent(s) : NULL;

	if (lacks_rule(s) != NULL && block_of(r) != NULL) {
		(void)fputs("Next: If cluster ", f);
		output_text(f, lacks_rule(s));
		(void)fputs(" runs istiod, write its deny rule with your own "
			    "access. Its remote clusters get that rule too: ",
		    f);
		if (r->file != NULL) {
			(void)fprintf(
			    f, "quorate submit %s", SHELL_WORD(r->file));
		} else {
			print_block_command(f, block_of(r));
			if (scope_is_kind(block_of(r)->by))
				(void)fputs(" --block-only", f);
		}
		(void)fputs(" --kube-context CONTEXT\n", f);
		return true;
	}
	if (absent != NULL) {
		(void)fprintf(f, "Next: Start node %llu (",
		    (unsigned long long)absent->id);
		output_text(f, absent->cluster);
		(void)fputs("), or repair the network to it.", f);
		if (can_suspend(s)) {
			(void)fputs(" If it is stolen, see whom this would cut "
				    "off: quorate issuer suspend ",
			    f);
			output_text(f, absent->cluster);
		}
		(void)fputc('\n', f);
	}
	return absent != NULL;
}

static void print_nobody(FILE *f, const struct revocation *r)
{
	target_tell_unknown(f, r->s, &r->commands[0].u.revoke);
	if (r->index != 0 && enforcement_is_partial(r->s))
		(void)fputs(
		    "A node may have certified it offline, which the log "
		    "does not show: see quorate status.\n",
		    f);
	if (block_of(r) == NULL)
		return;
	target_print(f, block_of(r));
	(void)fputs(" is blocked from new certificates all the same", f);
	print_deny_rule(f, r->s);
	(void)fputs(". To undo that: ", f);
	print_block_command(f, block_of(r));
	(void)fputs(" --lift\n", f);
}

bool revoke_answer_print(FILE *f, const struct revocation *r)
{
	const struct ca_revoke *first = &r->commands[0].u.revoke;
	struct session *s = r->s;
	bool has_next = false;

	if (r->nobody) {
		print_nobody(f, r);
	} else {
		target_print(f, first);
		(void)fputs(scope_is_kind(first->by)      ? " is blocked"
			    : s->change->outcome.revoking ? " is being revoked"
							  : " is revoked",
		    f);
		if (first->by == CA_REVOKE_MANY)
			(void)fputs(block_of(r) != NULL
					? " and blocked"
					: " as of now, without a block",
			    f);
		print_enforcement(f, s, r);
		has_next = print_next(f, s, r);
	}
	if (r->index == 0)
		(void)fputs("The revocation is journaled, but not logged: only "
			    "the nodes "
			    "that took it have it, until there is a quorum.\n",
		    f);
	return has_next;
}

void revoke_answer_tell_unblocked(
    FILE *f, const struct ca_admin *commands, size_t n)
{
	const struct ca_revoke *r = &commands[0].u.revoke;

	if (n == 1 && commands[0].kind == CA_ADMIN_REVOKE &&
	    r->by == CA_REVOKE_MANY &&
	    r->many.ns.len + r->many.cluster.len > 0 &&
	    r->many.profile.len + r->many.issuers_n == 0)
		(void)fputs(
		    "This does not block new certificates; --block does.\n", f);
}

/* ---- A lift ---- */

void revoke_answer_tell_outlasting(
    FILE *f, struct session *s, const struct ca_admin *command)
{
	const struct ca_revoke *lift = &command->u.revoke;
	char rule[DENY_RULE_SIZE], until[32];

	if (command->kind != CA_ADMIN_LIFT_BLOCK ||
	    !deny_rule_of(
		rule, buf_span(&s->trust_domain), lift->by, lift->what))
		return;
	if (!command->force && lift->keep_rule_s >= clock_unix_ms() / 1000)
		(void)fprintf(f,
		    "Where it has a deny rule, that stays until %s, or until "
		    "a CRL lists its revoked certificates.\n",
		    time_said(until, lift->keep_rule_s));
	else if (s->local == NULL)
		others_tell_after_lift(f, s, rule);
}

/* A block of a cluster, or of the namespace in one cluster or all. */
static bool tell_wider_block(
    FILE *f, struct block_row row, const struct spiffe_id *id)
{
	bool of_cluster = strcmp(row.kind, revoke_word(CA_REVOKE_CLUSTER)) == 0;
	struct ca_revoke block = {
	    .by = of_cluster ? CA_REVOKE_CLUSTER : CA_REVOKE_NAMESPACE,
	    .what = span_str(row.what)};
	struct ca_select scope = target_scope(&block);

	if (!block_row_is_of(&row, &block) ||
	    (!of_cluster && !span_eq(scope.ns, id->ns)))
		return false;
	(void)fprintf(f,
	    "The block of %.*s/%.*s is lifted, but it gets no certificates",
	    SPAN_ARG(id->ns), SPAN_ARG(id->sa));
	if (scope.cluster.len > 0 && name_is_label(scope.cluster))
		(void)fprintf(f, " in cluster %.*s", SPAN_ARG(scope.cluster));
	(void)fprintf(f, ", because %s is blocked too.\n",
	    of_cluster ? "that cluster" : "its namespace");
	return true;
}

static bool tell_still_blocked(
    FILE *f, struct session *s, const struct ca_revoke *lift)
{
	struct spiffe_id id;
	json_t *answer;
	bool any = false;

	if (lift->by != CA_REVOKE_IDENTITY ||
	    spiffe_parse(lift->what, buf_span(&s->trust_domain), &id, NULL) !=
		E_OK ||
	    session_get(s, "/v1/blocks", &answer, NULL) != E_OK)
		return false;
	for (size_t i = 0; i < json_array_size(blocks_of(answer)); i++)
		any |= tell_wider_block(
		    f, block_row_at(blocks_of(answer), i), &id);
	return any;
}

bool revoke_answer_held(
    FILE *f, struct session *s, const struct ca_revoke *lift)
{
	char rule[DENY_RULE_SIZE];
	json_t *all, *row = NULL, *one;
	struct err why = {0};
	enum code rc = E_OK;

	if (tell_still_blocked(f, s, lift))
		return true;
	if (!deny_rule_of(
		rule, buf_span(&s->trust_domain), lift->by, lift->what))
		return false;
	WAIT_LOOP(w, .limit_ms = REMOVAL_MS, .brief = true) {
		if ((rc = others_held_rules(s, rule, &all, &why)) != E_OK)
			break;
		row = held_rule_find(all, rule);
		if (!held_rule_of(row).released.yes)
			break;
	}
	if (rc != E_OK)
		others_tell_unknown(s->err, &why);
	if (row == NULL || (one = json_pack("[O]", row)) == NULL)
		return false;
	others_print_held(f, one);
	json_decref(one);
	return true;
}
