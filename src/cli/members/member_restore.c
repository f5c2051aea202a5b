/* member_restore.c -- Has a new node make its keys on the empty volume, checks
 * that it will open the lost node's, and signs the order. */
#include "cli/members/member_restore.h"

#include <stdlib.h>
#include <string.h>

#include "base/fs.h"
#include "ca/apply/restore.h"
#include "ca/apply/upgrade.h"
#include "cli/change/change.h"
#include "cli/change/order.h"
#include "cli/change/restoring.h"
#include "cli/cleanup.h"
#include "cli/members/heir_request.h"
#include "cli/session/local.h"
#include "cli/session/view.h"
#include "cli/term/output.h"
#include "cli/term/shell_word.h"
#include "json/json.h"
#include "wire/wire.h"

struct restore {
	struct cli_args *a;
	struct session *s;
	const struct ca_view *v; /* until the session next reads trust */
	const struct ca_node *lost;
	struct heir_place place;
	struct join_request request;
	bool has_copy;
	struct key_source copy; /* what the lost node's keys need */
};

/* ---- The lost node ---- */

static enum code take_words(const struct cli_args *a, struct err *e)
{
	bool here = cli_flag(a, "--data"), chart = kube_node_is_meant(a);

	if (chart && (here || cli_flag(a, "--listen") || cli_flag(a, "--set")))
		return cli_usage(e, "--kube-context takes the node's settings "
				    "from the Helm release; give no others");
	if (cli_flag(a, "--dry-run"))
		return E_OK;
	if (chart && cli_flag(a, "--seal-key"))
		return cli_usage(e, "with --kube-context, the pod has its seal "
				    "key; --seal-key is only for --dry-run");
	return here || chart
		   ? E_OK
		   : cli_usage(e, "give --kube-context CONTEXT, or --data DIR "
				  "and --seal-key FILE");
}

static enum code find_lost(struct restore *r, struct err *e)
{
	enum code rc = local_enter_if_needed(r->s, e);

	if (rc == E_OK && r->s->local != NULL)
		local_check(r->s);
	if (rc != E_OK || (rc = session_trust(r->s, &r->v, e)) != E_OK ||
	    (rc = view_member(r->v, r->a->operands[0], &r->lost, e)) != E_OK)
		return rc;
	r->s->change->commands[0] = (struct ca_admin){.kind = CA_ADMIN_RESTORE,
	    .force = cli_flag(r->a, "--force"),
	    .u.restore = {.lost = r->lost->id,
		.heir.id = view_next_node(r->v),
		.survivor = ca_survivor_of(r->v, r->lost->id)}};
	if (r->s->change->commands[0].u.restore.survivor != 0)
		r->s->change->commands[0].u.restore.settled_index =
		    r->v->settled_index;
	return ca_level_check(
	    r->v->level, CA_LEVEL_1_3, "quorate member restore", e);
}

static enum code find_copy(struct restore *r, struct err *e)
{
	const struct member_status *row;
	enum code rc = restoring_find(r->s, r->lost, &row, e);

	if (rc == E_OK)
		r->has_copy = json_key_source_take(row->key_copy, &r->copy);
	return rc;
}

/* ---- Will its keys open? ---- */

static enum code check_seal_key(
    const struct restore *r, const uint8_t id[SEAL_KEY_ID_LEN], struct err *e)
{
	if (memcmp(id, r->copy.seal_key_id, SEAL_KEY_ID_LEN) == 0)
		return E_OK;
	return err_set(e, E_CONFLICT,
	    "this seal key does not open the copy of node %llu's keys: give "
	    "the one that this very node last started with or, just after a "
	    "rotation, the one before",
	    (unsigned long long)r->lost->id);
}

/* *checked stays false if the key is out of this command's reach. */
static enum code check_present_key(
    const struct restore *r, bool *checked, struct err *e)
{
	uint8_t id[SEAL_KEY_ID_LEN];
	enum code rc =
	    r->has_copy ? heir_present_key(&r->place, id, checked, e) : E_OK;

	return rc == E_OK && *checked ? check_seal_key(r, id, e) : rc;
}

/* A new node offers the first keys that it finds in its HSM. */
static bool has_former_keys(const struct restore *r)
{
	const struct ca_issuer_keys *offered = &r->request.issuers;

	for (size_t i = 0; i < r->v->issuers_n; i++)
		for (size_t k = 0; k < offered->n; k++)
			if (r->v->issuers[i].node == r->lost->id &&
			    span_eq(r->v->issuers[i].spki,
				ca_issuer_spki(offered, k)))
				return true;
	return false;
}

static enum code check_request(const struct restore *r, struct err *e)
{
	const struct join_request *q = &r->request;
	unsigned long long id = r->lost->id;

	if (q->node.has_issuer != r->lost->has_issuer)
		return err_set(e, E_CONFLICT,
		    "node %llu was %s node, and the new one is not: give it "
		    "the "
		    "same role",
		    id, r->lost->has_issuer ? "an issuing" : "a witness");
	if (!r->lost->has_issuer)
		return E_OK;
	if (!q->inherits)
		return err_set(e, E_CONFLICT,
		    "the new node was made by another command, or runs a "
		    "release "
		    "before 1.3: give it an empty volume and this release");
	if (q->source.in_hsm && !r->copy.in_hsm)
		return err_set(e, E_CONFLICT,
		    "the issuer keys of node %llu were not in an HSM: leave "
		    "issuer_key unset",
		    id);
	if (r->copy.in_hsm && !(q->source.in_hsm && has_former_keys(r)))
		return err_set(e, E_CONFLICT,
		    "the issuer keys of node %llu are in an HSM, and the new "
		    "node does not find them: set issuer_key as that node had "
		    "it",
		    id);
	return check_seal_key(r, q->source.seal_key_id, e);
}

/* ---- Output ---- */

static enum code dry_run(const struct restore *r, struct err *e)
{
	bool checked = false;
	enum code rc = restoring_check_log(r->s, r->s->change->commands, e);

	if (rc != E_OK || (rc = check_present_key(r, &checked, e)) != E_OK)
		return rc;
	restoring_tell_log(r->s, r->s->change->commands);
	if (r->a->form == FORM_JSON)
		return output_pack(r->a, e, "{s:b, s:I, s:b}", "dry_run", true,
		    "node", (json_int_t)r->lost->id, "seal_key_checked",
		    checked);
	(void)fprintf(r->a->out,
	    "Node %llu (%.*s) can be restored. %sNothing was changed.\n",
	    (unsigned long long)r->lost->id, SPAN_ARG(r->lost->cluster),
	    checked       ? "This seal key opens the copy of its keys. "
	    : r->has_copy ? "To check its seal key too, add --seal-key FILE. "
			  : "");
	return E_OK;
}

static enum code print_restored(
    const struct restore *r, uint64_t index, struct err *e)
{
	const struct ca_restore *c = &r->s->change->commands[0].u.restore;
	const char *data = cli_value(r->a, "--data");
	FILE *f = r->a->out;

	if (r->a->form == FORM_JSON)
		return output_pack(r->a, e, "{s:I, s:I, s:o, s:o}", "id",
		    (json_int_t)c->heir.id, "restored_from",
		    (json_int_t)c->lost, "cluster", json_span(c->heir.cluster),
		    "index", index != 0 ? json_u64(index) : json_null());
	(void)fprintf(f,
	    "Node %llu (%.*s) has %staken the place of node %llu%s.\n",
	    (unsigned long long)c->heir.id, SPAN_ARG(c->heir.cluster),
	    index == 0 ? "already " : "", (unsigned long long)c->lost,
	    c->heir.has_issuer ? ", with its issuers" : "");
	restoring_tell_gap(f, r->s, c);
	if (data != NULL)
		(void)fprintf(
		    f, "Next: quorated --data %s\n", SHELL_WORD(data));
	else
		(void)fputs(
		    "It votes once it has caught up: quorate status\n", f);
	return E_OK;
}

/* ---- The order ---- */

static enum code sign_and_send(struct restore *r, struct err *e)
{
	struct session *s = r->s;
	const struct ca_admin *c = s->change->commands;
	uint64_t expires_ms, index = 0;
	uint32_t wanted = ca_signatures_for(&r->v->policy, c, 1);
	CLEANUP(wire_freep) struct wire_memory *mem = NULL;
	uint8_t chain[SHA256_LEN];
	CLEANUP(buf_free) struct buf msg = {0};
	struct ca_envelope env;
	enum code rc;

	memcpy(chain, r->v->chain, sizeof(chain));
	if ((rc = order_expiry(s, c, 1, &expires_ms, e)) == E_OK &&
	    (rc = s->change->steps->review(s, c, 1, wanted > 1, e)) == E_OK)
		rc = restoring_note_signature(s, c, 1, expires_ms, e);
	if (rc == E_OK)
		rc = pki_envelope_sign(&msg, s->key, buf_span(&s->trust_domain),
		    span_of(chain, sizeof(chain)), expires_ms, c, 1, e);
	if (rc == E_OK && wanted > 1)
		rc = order_put(s, buf_span(&msg), SPAN_EMPTY, wanted, e);
	if (rc == E_OK)
		rc = wire_envelope_decode(buf_span(&msg), &env, &mem, e);
	if (rc == E_OK)
		rc = restoring_send(s, &env, buf_span(&msg), &index, e);
	return rc == E_OK ? print_restored(r, index, e) : rc;
}

/* The command was repeated before the heir had caught up. */
static bool is_repeat(const struct restore *r)
{
	return r->lost->heir_of != 0 &&
	       memcmp(r->lost->mesh_key, r->request.node.mesh_key,
		   CA_MESH_KEY_LEN) == 0;
}

static enum code restore(struct restore *r, struct err *e)
{
	struct ca_restore *c = &r->s->change->commands[0].u.restore;
	uint64_t id = c->heir.id;
	bool checked = false;
	enum code rc;

	if ((rc = restoring_check(r->s, r->v, r->s->change->commands, e)) !=
		E_OK ||
	    (rc = check_present_key(r, &checked, e)) != E_OK ||
	    (rc = heir_request(&r->place, r->lost, &r->request, e)) != E_OK)
		return err_wrap(e, rc, "nothing is restored");
	c->heir = r->request.node;
	c->heir.id = id;
	if (is_repeat(r)) {
		c->heir.id = r->lost->id;
		c->lost = r->lost->heir_of;
		return print_restored(r, 0, e);
	}
	if ((rc = check_request(r, e)) == E_OK)
		return sign_and_send(r, e);
	heir_withdraw(&r->place);
	return err_wrap(e, rc, "nothing is restored");
}

enum code member_restore(struct cli_args *a, struct err *e)
{
	struct restore *r = calloc(1, sizeof(*r));
	enum code rc;

	if (r == NULL)
		return err_nomem(e);
	r->a = a;
	if ((rc = take_words(a, e)) == E_OK &&
	    (rc = session_open(&r->s, a, SESSION_OPERATOR, e)) == E_OK &&
	    (rc = find_lost(r, e)) == E_OK &&
	    (rc = heir_place_open(&r->place, r->s, r->lost, e)) == E_OK &&
	    (rc = find_copy(r, e)) == E_OK)
		rc = cli_flag(a, "--dry-run") ? dry_run(r, e) : restore(r, e);
	join_request_free(&r->request);
	heir_place_close(&r->place);
	free(r);
	return rc;
}
