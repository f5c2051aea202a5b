/* lost_steps.c -- What a recovery loses, and what the operator must do next. */
#include "cli/recovery/lost.h"

#include <string.h>

#include "base/clock.h"
#include "ca/apply/offline.h"
#include "cli/domain/contexts.h"
#include "cli/kube/mesh_commands.h"
#include "cli/change/revoked_file.h"
#include "cli/term/output.h"
#include "datadir/recovery/alone.h"
#include "json/json.h"

/* Only the operator can tell a fast clock from old data. */
static void tell_clock(const struct lost *l)
{
	uint64_t now_s = volume_now_ms(&l->volume) / 1000;
	char now[32], last[32];

	(void)time_said(now, now_s);
	time_text_from(last, l->recovery.last_time_ms / 1000, now_s);
	(void)fprintf(output_later(l->a->out),
	    "The node's clock shows %s (last entry: %s). Make sure that it is "
	    "right, because the log's time never goes back.\n",
	    now, last);
}

/* Has the node that stays the key of that shared issuer, or will it have once
 * the entries of lost_order are stored? */
static bool holds(const struct lost *l, const struct ca_issuer *is)
{
	const struct ca_view *after = l->view_after;

	for (size_t i = 0; after != NULL && i < after->custodies_n; i++)
		if (after->custodies[i].first == l->recovery.node &&
		    memcmp(after->custodies[i].issuer, is->key_id,
			CA_KEY_ID_LEN) == 0)
			return true;
	return log_facts_holds(&l->facts, is->key_id);
}

/* The operator directory has its revocation, which this log lacks. */
static bool was_revoked(const struct lost *l, const struct ca_issuer *is)
{
	return revoked_among(l->recovery.undone, is);
}

static bool comes_back(const struct lost *l, const struct ca_issuer *is)
{
	return is->state != CA_ISSUER_REVOKED &&
	       is->not_after_s >= lost_now_ms(l) / 1000 && was_revoked(l, is);
}

bool lost_signs_with_revoked(const struct lost *l)
{
	const struct ca_view *v = l->recovery.view;

	for (size_t i = 0; i < v->issuers_n; i++) {
		const struct ca_issuer *is = &v->issuers[i];

		if (is->state == CA_ISSUER_ACTIVE && comes_back(l, is) &&
		    (is->node == l->recovery.node || holds(l, is)))
			return true;
	}
	return false;
}

const json_t *lost_copies(const struct lost *l, const struct ca_issuer *is)
{
	return recovery_is_shared(is) && !was_revoked(l, is)
		   ? log_facts_copies(&l->facts, is->key_id)
		   : NULL;
}

void lost_tell(const struct lost *l)
{
	const struct ca_view *v = l->recovery.view;
	char key_id[2 * CA_KEY_ID_LEN + 1];
	FILE *f = output_later(l->a->out);

	for (size_t i = 0; i < v->nodes_n; i++) {
		if (!alone_removes(&v->nodes[i], l->recovery.node))
			continue;
		fputs("  ", f);
		recovery_print_node(f, &v->nodes[i]);
		fputc('\n', f);
	}
	fputc('\n', f);
	tell_clock(l);
	recovery_print_lost(f, &l->recovery, l->s);
	for (size_t i = 0; i < v->issuers_n; i++) {
		if (!recovery_is_shared(&v->issuers[i]))
			continue;
		hex_encode(key_id, v->issuers[i].key_id, CA_KEY_ID_LEN);
		if (was_revoked(l, &v->issuers[i]))
			fprintf(f,
			    "Shared issuer %.12s was revoked after this log "
			    "ends. Clients trust it until you revoke it "
			    "again.\n",
			    key_id);
		else if (holds(l, &v->issuers[i]))
			fprintf(f,
			    "Shared issuer %.12s goes on. Long-lived "
			    "certificates that this log lacks stay valid for "
			    "up to 398 days, and can be revoked only with "
			    "it.\n",
			    key_id);
		else if (lost_copies(l, &v->issuers[i]) != NULL)
			fprintf(f,
			    "Shared issuer %.12s has a recovery copy. "
			    "Long-lived "
			    "certificates that this log lacks can be revoked "
			    "only with their issuer.\n",
			    key_id);
		else
			fprintf(f,
			    "The key of shared issuer %.12s is lost: its CRL "
			    "will expire within seven days. Run quorate issuer "
			    "share, and renew every long-lived certificate "
			    "before then.\n",
			    key_id);
	}
}

/* Empties text. */
static void add_step(json_t *steps, struct buf *text)
{
	json_array_append_new(steps, json_span(buf_span(text)));
	buf_clear(text);
}

static void add_revoke_steps(
    const struct lost *l, json_t *steps, struct buf *text)
{
	const struct ca_view *v = l->recovery.view;
	char key_id[2 * CA_KEY_ID_LEN + 1];

	for (size_t i = 0; i < v->issuers_n; i++) {
		if (!recovery_is_shared(&v->issuers[i]) ||
		    !was_revoked(l, &v->issuers[i]))
			continue;
		hex_encode(key_id, v->issuers[i].key_id, CA_KEY_ID_LEN);
		buf_printf(text,
		    "Revoke this shared issuer again, before any quorate "
		    "issuer share: quorate issuer revoke %s",
		    key_id);
		add_step(steps, text);
	}
}

static bool is_suspended(const struct lost *l, const struct ca_node *n)
{
	for (size_t i = 0; i < json_array_size(l->facts.suspended_nodes); i++)
		if (volume_node_at(l->facts.suspended_nodes, i) == n->id)
			return true;
	return false;
}

/* No operator directory knows of a suspension, and only a node with an issuer
 * that is not revoked can get one. */
static void add_suspend_step(const struct lost *l, const struct ca_node *n,
    json_t *steps, struct buf *text)
{
	char name[CA_NAME_MAX + 1];

	if (l->recovery.view->level < CA_LEVEL_1_3 || is_suspended(l, n) ||
	    !alone_removes(n, l->recovery.node) ||
	    !span_copy(name, sizeof(name), n->cluster))
		return;
	buf_printf(text,
	    "This log has no suspension of node %llu. If it was stolen, first "
	    "run: ",
	    (unsigned long long)n->id);
	mesh_command(text, "quorate issuer suspend %q", name);
	buf_printf(text, " --node %llu --yes", (unsigned long long)n->id);
	add_step(steps, text);
}

/* One step for each node, because it has several issuers. */
static void add_node_revoke_steps(
    const struct lost *l, json_t *steps, struct buf *text)
{
	const struct ca_view *v = l->recovery.view;
	char key_id[2 * CA_KEY_ID_LEN + 1];

	for (const struct ca_node *n = v->nodes; n < v->nodes + v->nodes_n;
	     n++) {
		for (size_t i = 0; i < v->issuers_n; i++) {
			if (v->issuers[i].node != n->id ||
			    !comes_back(l, &v->issuers[i]))
				continue;
			if (text->len == 0) {
				add_suspend_step(l, n, steps, text);
				buf_printf(text,
				    "Issuers of node %llu (%.*s) were revoked, "
				    "and are trusted again until you run: ",
				    (unsigned long long)n->id,
				    SPAN_ARG(n->cluster));
			} else {
				buf_add_str(text, "; ");
			}
			hex_encode(key_id, v->issuers[i].key_id, CA_KEY_ID_LEN);
			buf_printf(text, "quorate issuer revoke %s", key_id);
		}
		if (text->len > 0)
			add_step(steps, text);
	}
}

static void add_shared_steps(
    const struct lost *l, json_t *steps, struct buf *text)
{
	const struct ca_view *v = l->recovery.view;
	char key_id[2 * CA_KEY_ID_LEN + 1];
	bool recoverable = false;

	for (size_t i = 0; i < v->issuers_n; i++) {
		hex_encode(key_id, v->issuers[i].key_id, CA_KEY_ID_LEN);
		if (!recovery_is_shared(&v->issuers[i]) ||
		    holds(l, &v->issuers[i]) || was_revoked(l, &v->issuers[i]))
			continue;
		if (lost_copies(l, &v->issuers[i]) != NULL) {
			recoverable = true;
			continue;
		}
		if (text->len == 0)
			buf_add_str(text,
			    "Replace the shared issuer, whose key is lost: "
			    "quorate issuer share. Renew every long-lived "
			    "certificate before its CRL expires, which is "
			    "within seven days of the loss, and then run: ");
		else
			buf_add_str(text, "; ");
		buf_printf(text, "quorate issuer revoke %s", key_id);
	}
	if (text->len > 0)
		add_step(steps, text);
	if (!recoverable)
		return;
	buf_add_str(text,
	    "Recover the shared issuer before its CRL expires, with an issuing "
	    "node, the root key and any recovery-*.key: quorate issuer share");
	add_step(steps, text);
}

/* The journal of a node whose issuers were revoked may be an intruder's. */
static bool may_have_journal(const struct lost *l, uint64_t node)
{
	const struct ca_view *v = l->recovery.view;

	for (size_t i = 0; i < v->issuers_n; i++)
		if (v->issuers[i].node == node &&
		    !was_revoked(l, &v->issuers[i]))
			return offline_was_allowed(&v->policy);
	return false;
}

/* The node that stays merges its own journal when it starts. */
static bool keeps_journal(const struct lost *l)
{
	return !l->recovery.restores && may_have_journal(l, l->recovery.node);
}

static bool may_be_stolen(const struct lost *l, const struct ca_node *n)
{
	const struct ca_view *v = l->recovery.view;

	for (size_t i = 0; i < v->issuers_n; i++)
		if (v->issuers[i].node == n->id &&
		    comes_back(l, &v->issuers[i]))
			return true;
	return is_suspended(l, n) || l->issuers_revoked > 0;
}

static bool removes_any(const struct lost *l, bool stolen)
{
	const struct ca_view *v = l->recovery.view;

	for (const struct ca_node *n = v->nodes; n < v->nodes + v->nodes_n; n++)
		if (alone_removes(n, l->recovery.node) &&
		    may_be_stolen(l, n) == stolen)
			return true;
	return false;
}

/* These come before the steps that replace the nodes and their disks. */
static void add_journal_steps(
    const struct lost *l, json_t *steps, struct buf *text)
{
	const struct ca_view *v = l->recovery.view;

	for (size_t i = 0; i < v->nodes_n; i++) {
		const struct ca_node *n = &v->nodes[i];

		if (!alone_removes(n, l->recovery.node) ||
		    may_be_stolen(l, n) || !may_have_journal(l, n->id))
			continue;
		buf_printf(text,
		    "Node %llu may have issued offline. If its data is still "
		    "there, keep the node stopped, and log its journal before "
		    "you delete the data: quorate journal submit %s",
		    (unsigned long long)n->id,
		    l->volume.in_cluster ? "--kube-context CONTEXT" : "DIR");
		add_step(steps, text);
	}
}

/* What becomes of the removed nodes' data. */
static void add_data_steps(
    const struct lost *l, json_t *steps, struct buf *text)
{
	if (l->issuers_revoked > 0 || removes_any(l, true) ||
	    (!l->facts.suspensions_known && removes_any(l, false))) {
		buf_add_str(text,
		    "If the removed nodes were stolen, never use their data "
		    "or seal keys again, and do not give their clusters a node "
		    "yet. If the log has their suspension, quorate status "
		    "lists "
		    "the remaining steps, which end with a rotation of the "
		    "root "
		    "(docs/runbooks/compromised-node.md).");
		add_step(steps, text);
		if (!removes_any(l, false))
			return;
	}
	if (!l->recovery.restores) {
		buf_printf(text,
		    "When a removed node returns with its data, one command "
		    "submits its journal and replaces it, in place of the "
		    "steps for that below: quorate recover --rejoin %s --yes",
		    l->volume.in_cluster ? "--kube-context CONTEXT"
					 : "--data DIR");
		add_step(steps, text);
	}
	add_journal_steps(l, steps, text);
}

/* Is v->nodes[at] the first removed node of a cluster that has none left? */
static bool needs_node(
    const struct ca_view *v, size_t at, const struct ca_node *stays)
{
	const struct ca_node *n = &v->nodes[at];

	for (size_t i = 0; i < at; i++)
		if (!v->nodes[i].removed &&
		    span_eq(v->nodes[i].cluster, n->cluster))
			return false;
	return !n->removed && !span_eq(n->cluster, stays->cluster);
}

static void add_join_steps(const struct lost *l, const struct ca_node *stays,
    json_t *steps, struct buf *text)
{
	const struct ca_view *v = l->recovery.view;
	char name[CA_NAME_MAX + 1];

	for (size_t i = 0; i < v->nodes_n; i++) {
		if (!needs_node(v, i, stays) ||
		    !span_copy(name, sizeof(name), v->nodes[i].cluster))
			continue;
		if (may_be_stolen(l, &v->nodes[i]))
			buf_add_str(text, "If nothing was stolen: ");
		mesh_command(text,
		    l->volume.in_cluster && contexts_are_remembered(l->s->dir)
			? "Give cluster %q a new node: quorate apply -f "
			  "quorate.yaml --prune"
		    : l->volume.in_cluster
			? "Install the chart with an empty volume in cluster "
			  "%q, and run: quorate issuer approve %q "
			  "--kube-context CONTEXT"
			: "Join a new node in cluster %q: quorate token create "
			  "--cluster %q",
		    name, name);
		add_step(steps, text);
	}
}

json_t *lost_steps(const struct lost *l, const struct ca_node *stays)
{
	const struct ca_view *v = l->recovery.view;
	json_t *steps = json_array();
	CLEANUP(buf_free) struct buf text = {0};
	char words[32];

	buf_add_str(&text, "Wait until the node is ready");
	if (l->recovery.restores && v->policy.issuer_settle_ms >= 1000)
		buf_printf(&text, ", which takes %s",
		    duration_text(words, v->policy.issuer_settle_ms / 1000));
	buf_add_str(&text, ": quorate status");
	add_step(steps, &text);
	if (v->upstream.certs_n > 0) {
		buf_add_str(&text,
		    "The corporate CRLs in this log may have expired. If the "
		    "node cannot fetch new ones, run: quorate crl upload FILE");
		add_step(steps, &text);
	}
	add_revoke_steps(l, steps, &text);
	add_node_revoke_steps(l, steps, &text);
	time_text_s(words, l->recovery.last_time_ms / 1000);
	buf_printf(&text,
	    "Repeat the revocations and other operator commands since %s%s.",
	    words, keeps_journal(l) ? ", unless quorate audit shows them" : "");
	add_step(steps, &text);
	add_shared_steps(l, steps, &text);
	add_data_steps(l, steps, &text);
	add_join_steps(l, stays, steps, &text);
	buf_add_str(&text,
	    l->recovery.restores
		? "Give the other operators the file \"servers\" from your "
		  "operator directory, and save a new backup: quorate snapshot "
		  "save FILE"
		: "Save a new backup: quorate snapshot save FILE");
	add_step(steps, &text);
	return steps;
}

void lost_tell_cost(const struct lost *l, const char *are)
{
	size_t n = json_array_size(l->recovery.undone);

	fprintf(l->a->out,
	    "Revocations and other changes from after %s %s lost",
	    time_said((char[32]){0}, l->recovery.last_time_ms / 1000), are);
	if (n > 0)
		fprintf(
		    l->a->out, ", among them the %zu in the table below", n);
	fputs(keeps_journal(l)
		  ? ". Those that this node accepted offline are kept.\n"
		  : ".\n",
	    l->a->out);
}

void lost_tell_steps(const struct lost *l, const json_t *steps)
{
	FILE *f = l->a->out;

	lost_tell_cost(l, "are");
	volume_tell_start(&l->volume, f);
	fputs("\nWhat to do next:\n", f);
	for (size_t i = 0; i < json_array_size(steps); i++) {
		fprintf(f, "%2zu. ", i + 1);
		output_text(f, json_string_value(json_array_get(steps, i)));
		fputc('\n', f);
	}
}
