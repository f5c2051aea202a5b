#include "cli/recovery/lost.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "cli/change/order.h"
#include "cli/change/order_file.h"
#include "cli/change/order_optional.h"
#include "cli/session/servers_file.h"
#include "cli/session/view.h"
#include "cli/term/output.h"
#include "cli/term/shell_word.h"
#include "datadir/datadir.h"
#include "datadir/recovery/alone.h"
#include "json/json.h"
#include "wire/wire.h"

/* ---- The operator directory ---- */

/* Does the line name that node?  Nodes may share a host, and a port may be
 * left out. */
static bool names(const char *line, const struct ca_node *n, bool exactly)
{
	char name[300];

	for (size_t i = 0; i < n->api_addresses_n; i++)
		if (server_name(
			n->api_addresses[i], n->api_port, name, sizeof(name)) &&
		    (exactly ? strcmp(line, name) == 0
			     : server_same_host(line, name)))
			return true;
	return false;
}

static bool names_another(
    const char *line, const struct ca_view *v, const struct ca_node *stays)
{
	for (size_t i = 0; i < v->nodes_n; i++)
		if (v->nodes[i].id != stays->id &&
		    names(line, &v->nodes[i], false))
			return true;
	return false;
}

/* What is no node's address stays: it may be a load balancer's.  A node
 * that joined after the backup is not in v. */
static void keep_servers(const struct session *s, struct buf *kept, char *list,
    const struct ca_view *v, const struct ca_node *stays)
{
	static const char gaps[] = ", \t\r\n";
	CLEANUP(buf_free) struct buf rest = {0};
	bool named = false;
	char name[300], *at;

	for (char *line = strtok_r(list, gaps, &at); line != NULL;
	     line = strtok_r(NULL, gaps, &at)) {
		if (!names(line, stays, true) &&
		    (names_another(line, v, stays) ||
			servers_file_saw_node(s, line)))
			continue;
		named |= names(line, stays, false);
		buf_printf(&rest, "%s\n", line);
	}
	if (!named && stays->api_addresses_n > 0 &&
	    server_name(
		stays->api_addresses[0], stays->api_port, name, sizeof(name)))
		buf_printf(kept, "%s\n", name);
	buf_add_span(kept, buf_span(&rest));
	kept->failed |= rest.failed;
}

static void put_servers(const struct session *s, const struct ca_view *v,
    const struct ca_node *stays)
{
	CLEANUP(buf_free) struct buf text = {0}, kept = {0};
	struct err why = {0};
	enum code rc = datadir_get(s->dir, "servers", &text, &why);

	if (rc == E_OK && !buf_add_u8(&text, 0))
		rc = err_nomem(&why);
	if (rc == E_OK) {
		keep_servers(s, &kept, (char *)text.p, v, stays);
		rc = buf_check(&kept, &why);
	}
	if (rc == E_OK)
		rc = servers_file_write(s, buf_span(&kept), &why);
	if (rc != E_OK && rc != E_NOTFOUND) {
		(void)err_wrap(&why, rc,
		    "warning: the file servers still names removed nodes; "
		    "edit it");
		output_error(s->err, why.text);
	}
}

void lost_follow(const struct session *s, const struct recovery *r,
    const struct ca_node *stays)
{
	struct err why = {0};

	put_servers(s, r->view, stays);
	/* Or the directory would take the log for a lie. */
	if (r->trust_lost == 0 ||
	    !recovery_keep_revoked(r, s) ||
	    datadir_drop(s->dir, SESSION_TRUST, &why) == E_OK)
		return;
	(void)err_wrap(
	    &why, why.code, "warning: delete " SESSION_TRUST " yourself");
	output_error(s->err, why.text);
}

/* ---- Clocks ---- */

uint64_t lost_now_ms(const struct lost *l)
{
	uint64_t own_ms = clock_unix_ms(), node_ms = volume_now_ms(&l->volume);

	/* The log's time never goes back. */
	if (node_ms < l->recovery.last_time_ms)
		node_ms = l->recovery.last_time_ms;
	return own_ms < node_ms ? own_ms : node_ms;
}

static void warn_of_clocks(const struct lost *l)
{
	uint64_t own_s = clock_unix_ms() / 1000;
	uint64_t node_s = volume_now_ms(&l->volume) / 1000;
	uint64_t gap_s = own_s > node_s ? own_s - node_s : node_s - own_s;

	if (l->volume.in_cluster && gap_s > CA_BACKDATE_S)
		(void)fprintf(l->a->err,
		    "Warning: this machine's clock is %llu s %s the recovery "
		    "pod's. The earlier one dates what is signed here, and the "
		    "pod's dates the log. Correct the one that is wrong.\n",
		    (unsigned long long)gap_s,
		    own_s > node_s ? "ahead of" : "behind");
}

/* ---- Orders ---- */

struct ordering {
	struct lost *l;
	struct ca_replay *trust; /* with the orders so far */
	const struct ca_view *view;
	uint64_t index, time_ms; /* of the last of them */
};

static size_t others_left(const struct ca_view *v, uint64_t stays)
{
	size_t n = 0;

	for (size_t i = 0; i < v->nodes_n; i++)
		n += v->nodes[i].id != stays && !v->nodes[i].removed;
	return n;
}

/* As many as fit into one envelope. */
static size_t remove_some(
    const struct ca_view *v, uint64_t stays, struct ca_admin *c, size_t n)
{
	size_t max = CA_BATCH_MAX;

	/* These imply level 8, and must not cost a further approval. */
	for (size_t i = 0; i < n; i++)
		max += c[i].kind == CA_ADMIN_SET_CUSTODY;
	for (size_t i = 0; i < v->nodes_n && n < max; i++) {
		if (v->nodes[i].id == stays || v->nodes[i].removed)
			continue;
		/* force: who stays may not vote or issue yet. */
		c[n++] = (struct ca_admin){.kind = CA_ADMIN_SET_NODE,
		    .force = true,
		    .u.set_node = {.id = v->nodes[i].id, .removed = true}};
	}
	return n;
}

/* The replay applies it by the rules that the node will. */
static enum code add_entry(
    struct ordering *o, struct span signed_msg, uint64_t time_ms, struct err *e)
{
	CLEANUP(buf_free) struct buf raw = {0};
	struct ca_trust_entry t = {.index = ++o->index};
	enum code rc = wire_signed_entry(
	    &raw, CA_ADMIN, time_ms, o->l->recovery.node, signed_msg, e);

	if (time_ms > o->time_ms)
		o->time_ms = time_ms;
	t.time_ms = o->time_ms;
	t.raw = buf_span(&raw);
	if (rc == E_OK && (rc = ca_replay_take(o->trust, &t, e)) != E_OK)
		rc = err_wrap(e, rc, "the log would refuse the recovery");
	if (rc == E_OK &&
	    json_array_append_new(o->l->entries, json_entry(&t)) != 0)
		rc = err_nomem(e);
	return rc == E_OK ? ca_replay_view(o->trust, &o->view, e) : rc;
}

static enum code sign(const struct ordering *o, const struct ca_admin *c,
    size_t n, uint64_t life_ms, struct buf *out, struct err *e)
{
	uint8_t nonce[CA_NONCE_LEN];
	CLEANUP(buf_free) struct buf payload = {0}, input = {0};
	enum code rc;

	recovery_nonce(&o->l->recovery, nonce);
	rc = wire_admin_payload(&payload, o->view->trust_domain,
	    span_of(o->view->chain, SHA256_LEN), nonce,
	    lost_now_ms(o->l) + life_ms, c, n, e);
	if (rc == E_OK)
		rc = wire_signature_input(
		    &input, WIRE_CONTEXT_ADMIN, buf_span(&payload), e);
	if (rc == E_OK)
		rc = pki_envelope_add(out, o->l->s->key,
		    &(struct ca_envelope){.signed_bytes = buf_span(&input)}, e);
	return rc;
}

/* Never E_OK. */
static enum code request(const struct ordering *o, struct span signed_msg,
    uint32_t wanted, struct err *e)
{
	char name[ORDER_NAME_MAX];
	CLEANUP(buf_free) struct buf block = {0}, line = {0};
	enum code rc;

	if (!cli_flag(o->l->a, "--yes"))
		return err_set(e, E_DENIED,
		    "approval required: the policy needs the signatures of %u "
		    "administrators. This was a dry run; add --yes to write "
		    "the approval request",
		    wanted);
	order_optional_drop(NULL);
	rc = recovery_block(&block, &o->l->recovery, o->trust, e);
	if (rc == E_OK)
		rc = order_file_create(
		    &(struct order_blocks){
			.order = signed_msg, .recovery = buf_span(&block)},
		    name, e);
	if (rc != E_OK)
		return rc;
	o->l->requested = true;
	if (!o->l->volume.in_cluster && !o->l->recovery.restores)
		(void)fputs("If this node can issue offline, start it until "
			    "the request is signed, and stop it again then.\n",
		    output_later(o->l->a->err));
	order_keep_command(o->l->s, signed_msg);
	if (order_command(&line, o->l->s))
		(void)fprintf(output_later(o->l->a->err),
		    "Once it is signed, run: %.*s --approval %s\n",
		    SPAN_ARG(line), SHELL_WORD(name));
	return err_set(e, E_DENIED,
	    "approval required: the policy needs the signatures of %u "
	    "administrators, and the approval request %s has only yours. The "
	    "others must sign it within 23h, which needs no node (quorate sign "
	    "%s); then run this command again, and add --approval %s",
	    wanted, name, SHELL_WORD(name), SHELL_WORD(name));
}

static enum code add_own(
    struct ordering *o, struct ca_admin *c, size_t n, struct err *e)
{
	CLEANUP(buf_free) struct buf msg = {0};
	uint32_t wanted;
	enum code rc;

	n = remove_some(o->view, o->l->recovery.node, c, n);
	wanted = ca_signatures_for(&o->view->policy, c, n);
	rc = sign(o, c, n,
	    wanted > 1 ? ORDER_LIFE_MS : CA_ENVELOPE_LIFE_MAX_MS / 2, &msg, e);
	if (rc == E_OK && wanted > 1)
		rc = request(o, buf_span(&msg), wanted, e);
	else if (rc == E_OK)
		rc = add_entry(
		    o, buf_span(&msg), volume_now_ms(&o->l->volume), e);
	return rc;
}

/* The next order's signatures cover this entry's time.  So an entry that has a
 * next one gets the time of its request, which is the same in every run. */
static uint64_t time_of(const struct ordering *o, const struct ca_envelope *env)
{
	size_t removed = 0;

	for (size_t i = 0; i < env->commands_n; i++)
		removed += env->commands[i].kind == CA_ADMIN_SET_NODE &&
			   env->commands[i].u.set_node.removed;
	return removed < others_left(o->view, o->l->recovery.node)
		   ? env->expires_ms - ORDER_LIFE_MS
		   : volume_now_ms(&o->l->volume);
}

static enum code add_approved(
    struct ordering *o, const char *path, struct err *e)
{
	struct order_file f = {0};
	enum code rc = order_file_read(&f, path, e);

	if (rc == E_OK)
		rc = order_file_check_time(&f, e);
	if (rc == E_OK)
		rc = recovery_check_order(
		    &o->l->recovery, o->view, &f.parts[0].env, e);
	if (rc == E_OK)
		rc = add_entry(o, buf_span(&f.parts[0].msg),
		    time_of(o, &f.parts[0].env), e);
	order_file_free(&f);
	return rc == E_OK ? rc : err_wrap(e, rc, "%s", path);
}

static enum code add_all(
    struct ordering *o, struct ca_admin *c, size_t n, struct err *e)
{
	const struct lost *l = o->l;
	enum code rc = ca_replay_view(o->trust, &o->view, e);

	for (size_t i = 0;
	     rc == E_OK && others_left(o->view, l->recovery.node) > 0; i++) {
		const char *approval = cli_nth(l->a, "--approval", i);

		rc = approval != NULL ? add_approved(o, approval, e)
				      : add_own(o, c, i == 0 ? n : 0, e);
	}
	return rc;
}

/* A restore that was started again has other keys. */
static enum code check_keys(
    const struct ordering *o, const struct ca_node *stays, struct err *e)
{
	const struct ca_node *n = ca_view_node(o->view, stays->id);

	if (n != NULL &&
	    memcmp(n->mesh_key, stays->mesh_key, CA_MESH_KEY_LEN) == 0)
		return E_OK;
	return err_set(e, E_CONFLICT,
	    "the approval request is for other keys than the pending restore "
	    "has; use the request that the last run with --yes wrote");
}

static size_t count_revoked(const struct ca_view *v)
{
	size_t n = 0;

	for (size_t i = 0; i < v->issuers_n; i++)
		n += v->issuers[i].state == CA_ISSUER_REVOKED;
	return n;
}

enum code lost_order(struct lost *l, const struct ca_node *stays,
    const struct ca_admin *first, size_t n, struct err *e)
{
	struct ca_admin *c = calloc(CA_LONG_BATCH_MAX, sizeof(*c));
	struct ordering o = {.l = l,
	    .index = l->recovery.last_index,
	    .time_ms = l->recovery.last_time_ms};
	enum code rc;

	if (c == NULL)
		return err_nomem(e);
	for (size_t i = 0; i < n; i++)
		c[i] = first[i];
	warn_of_clocks(l);
	l->entries = json_array();
	rc = ca_replay_copy(&o.trust, l->recovery.trust, e);
	if (rc == E_OK)
		rc = add_all(&o, c, n, e);
	if (rc == E_OK)
		rc = check_keys(&o, stays, e);
	if (rc == E_OK)
		l->issuers_revoked =
		    count_revoked(o.view) - count_revoked(l->recovery.view);
	ca_replay_close(l->after);
	l->after = o.trust;
	l->view_after = o.view;
	free(c);
	return rc;
}

/* ---- A command's life ---- */

enum code lost_open(struct lost *l, struct cli_args *a, struct err *e)
{
	enum code rc =
	    volume_find(&l->volume, a, "--data", "--kube-context", e);

	l->a = a;
	if (rc == E_OK)
		rc = session_open(&l->s, a, SESSION_OPERATOR, e);
	return rc == E_OK ? volume_check_domain(
				&l->volume, buf_span(&l->s->trust_domain), e)
			  : rc;
}

enum code lost_close(struct lost *l, enum code rc, struct err *e)
{
	recovery_free(&l->recovery);
	ca_replay_close(l->after);
	json_decref(l->facts.json);
	json_decref(l->entries);
	return volume_close(&l->volume, rc, e);
}
