/* custody_upkeep.c -- Gives the shared issuers that exist what they lack: a
 * recovery key, the wrapping key of a holder that was absent, or a first holder
 * after the loss of all others. */
#include "cli/issuers/custody.h"

#include <string.h>

#include "base/clock.h"
#include "base/text.h"
#include "ca/apply/shared.h"
#include "cli/change/change.h"
#include "cli/change/recovery.h"
#include "cli/change/revoked_file.h"
#include "cli/term/output.h"
#include "cli/term/wait.h"

#define WAIT_MS 10000

bool custody_is_held(const struct ca_view *v, const struct ca_issuer *is,
    const struct issuer_view *row)
{
	return row->held.yes ||
	       ca_node_has_doors(ca_view_node(v, ca_custody_of(v, is)->first));
}

/* ---- What is due ---- */

typedef bool test_fn(const struct ca_view *v, const struct ca_issuer *is,
    const struct issuer_view *row);

static bool is_due(const struct ca_view *v, const struct ca_issuer *is,
    const struct issuer_view *row)
{
	const struct ca_custody *c = ca_custody_of(v, is);

	if (!custody_is_held(v, is, row))
		return row->copies_n > 0;
	return ca_custody_missed(v, c) != 0 || !ca_custody_is_current(v, c);
}

static bool is_awaited(const struct ca_view *v, const struct ca_issuer *is,
    const struct issuer_view *row)
{
	/* An earlier key whose HSM is gone must not fail its successor. */
	if (ca_custody_of(v, is)->hsm && !row->held.yes &&
	    is != ca_shared_newest(v, clock_unix_ms() / 1000))
		return false;
	return custody_is_held(v, is, row) &&
	       ca_custody_is_current(v, ca_custody_of(v, is)) &&
	       !(row->held.yes && row->has_current_copy);
}

static bool has_only_earlier_copies(const struct ca_view *v,
    const struct ca_issuer *is, const struct issuer_view *row)
{
	(void)v;
	(void)is;
	return row->copies_n > 0 && !row->has_current_copy;
}

static enum code any(
    struct session *s, test_fn *test, bool *found, struct err *e)
{
	const struct ca_view *v;
	struct node_view node;
	enum code rc = session_trust(s, &v, e);

	*found = false;
	if (rc != E_OK || v->level < CA_LEVEL_1_2 ||
	    (rc = session_node_view(s, &node, e)) != E_OK)
		return rc;
	for (size_t i = 0; i < v->issuers_n; i++) {
		const struct ca_issuer *is = &v->issuers[i];
		struct issuer_view row = node_view_issuer(&node, is->key_id);

		*found |= recovery_is_shared(is) && test(v, is, &row);
	}
	return E_OK;
}

enum code custody_is_due(struct session *s, bool *due, struct err *e)
{
	return any(s, is_due, due, e);
}

enum code custody_wait(struct session *s, struct err *e)
{
	WAIT_LOOP(
	    w, .what = "the holders of a shared issuer", .limit_ms = WAIT_MS) {
		bool waits;
		enum code rc = any(s, is_awaited, &waits, e);

		if (rc != E_OK || !waits)
			return rc;
	}
	return err_set(e, E_UNAVAILABLE,
	    "the change is logged, but a shared issuer has no holder or no "
	    "recovery copy yet: start its holders, and see quorate status");
}

enum code custody_check_last_root(struct session *s, struct err *e)
{
	bool needed;
	enum code rc = any(s, has_only_earlier_copies, &needed, e);

	if (rc == E_OK && needed && custody_wait(s, NULL) == E_OK)
		rc = any(s, has_only_earlier_copies, &needed, e);
	if (rc != E_OK || !needed)
		return rc;
	return err_set(e, E_CONFLICT,
	    "a shared issuer has a recovery copy only for the previous root "
	    "key, which this step deletes. Start or remove its holders and run "
	    "quorate issuer share, or revoke it; quorate status names it");
}

/* ---- Repairs ---- */

static const struct ca_node *first_holder(
    const struct ca_view *v, const struct ca_custody *c)
{
	for (size_t i = 0; i < v->nodes_n; i++)
		if (ca_custody_reaches(c, &v->nodes[i]) &&
		    custody_may_hold(v, v->nodes[i].id))
			return &v->nodes[i];
	return NULL;
}

static enum code stage(struct session *s, const struct ca_view *v,
    struct custody *c, struct err *e)
{
	struct ca_admin command;
	enum code rc = custody_sign(c, v, s->root_key, &command, e);

	return rc == E_OK
		   ? session_stage(s, &command, 1, "quorate status", NULL, e)
		   : rc;
}

/* To --holders, if that is given. */
static enum code move(const struct session *s, const struct ca_view *v,
    struct ca_custody *c, struct err *e)
{
	struct ca_custody wanted;
	enum code rc = custody_wanted(s->args, v, &wanted, e);

	if (cli_value(s->args, "--holders") != NULL) {
		memcpy(c->clusters, wanted.clusters, sizeof(c->clusters));
		c->clusters_n = wanted.clusters_n;
	}
	return rc;
}

/* E_DENIED: a recovery has undone its revocation, so its key must stay lost. */
static enum code check_never_revoked(const struct session *s,
    const struct ca_view *v, const struct ca_issuer *is, struct err *e)
{
	char key_id[2 * CA_KEY_ID_LEN + 1];
	json_auto_t *acts = json_array();
	enum code rc = revoked_file_recall(s->dir, v, acts, e);

	hex_encode(key_id, is->key_id, CA_KEY_ID_LEN);
	if (rc == E_OK && revoked_among(acts, is))
		rc = err_set(e, E_DENIED,
		    "the shared issuer was revoked before the recovery, so its "
		    "key is not opened; revoke it again first: quorate issuer "
		    "revoke %s",
		    key_id);
	return rc;
}

static enum code repair(struct session *s, const struct ca_view *v,
    const struct ca_issuer *is, const struct issuer_view *row,
    struct recovery_key *key, size_t *n, struct err *e)
{
	const struct ca_custody *was = ca_custody_of(v, is);
	/* --holders also passes over a first holder that cannot open it. */
	bool lost = cli_value(s->args, "--holders") != NULL
			? !row->held.yes
			: !custody_is_held(v, is, row);
	bool renamed;
	struct custody c;
	enum code rc;

	if (lost && row->copies_n == 0)
		return E_OK;
	if (lost && (rc = check_never_revoked(s, v, is, e)) != E_OK)
		return rc == E_DENIED && cli_flag(s->args, "--rotate") ? E_OK
								       : rc;
	custody_read(&c, v, is);
	if ((lost && (rc = move(s, v, &c.is, e)) != E_OK) ||
	    (rc = custody_ask_wraps(s, v, &c, e)) != E_OK)
		return rc;
	if (lost && !custody_recover(s, s->root_key, key, row->copies, is, &c,
			first_holder(v, &c.is)))
		return E_OK;
	renamed = custody_name_recovery(s, v, &c) &&
		  !(ca_custody_is_current(v, was) &&
		      span_eq(was->recovery, c.is.recovery));
	if (!lost && !renamed && c.is.wraps.len == was->wraps.len)
		return E_OK;
	++*n;
	return stage(s, v, &c, e);
}

enum code custody_repair(struct session *s, size_t *n, struct err *e)
{
	struct recovery_key key = {0};
	const struct ca_view *v;
	struct node_view node;
	enum code rc = session_node_view(s, &node, e);

	if (rc == E_OK)
		rc = session_trust(s, &v, e);
	for (size_t i = 0;
	     rc == E_OK && v->level >= CA_LEVEL_1_2 && i < v->issuers_n; i++) {
		const struct ca_issuer *is = &v->issuers[i];
		struct issuer_view row = node_view_issuer(&node, is->key_id);

		if (recovery_is_shared(is) &&
		    (rc = repair(s, v, is, &row, &key, n, e)) == E_OK)
			rc = session_trust(s, &v, e);
	}
	OPENSSL_cleanse(&key, sizeof(key));
	return rc;
}

enum code custody_move_earlier(struct session *s, struct err *e)
{
	const struct ca_view *v;
	enum code rc = session_trust(s, &v, e);

	for (size_t i = 0; rc == E_OK && i < v->issuers_n; i++) {
		const struct ca_issuer *is = &v->issuers[i];
		struct custody c;

		custody_read(&c, v, is);
		/* No key leaves an HSM, and the new holders may have none. */
		if (!recovery_is_shared(is) || c.is.hsm ||
		    (rc = move(s, v, &c.is, e)) != E_OK ||
		    custody_is_same(v, &c.is, ca_custody_of(v, is)))
			continue;
		if ((rc = custody_ask_wraps(s, v, &c, e)) == E_OK &&
		    (rc = stage(s, v, &c, e)) == E_OK)
			rc = session_trust(s, &v, e);
	}
	return rc;
}

static bool root_has_changed(const struct ca_view *v)
{
	for (size_t i = 0; i < v->issuers_n; i++) {
		const struct ca_custody *c = ca_custody_of(v, &v->issuers[i]);

		if (recovery_is_shared(&v->issuers[i]) && c->recovery.len > 0 &&
		    !ca_custody_is_current(v, c))
			return true;
	}
	return false;
}

void custody_follow(struct session *s)
{
	const struct ca_view *v;
	struct err e = {0};
	size_t n = 0;

	if (s->root_key == NULL || session_trust(s, &v, &e) != E_OK ||
	    !root_has_changed(v))
		return;
	(void)fputs("The previous root key, if it was a file, still opens the "
		    "shared issuers' "
		    "keys in any backup. If it has leaked, run quorate issuer "
		    "share --rotate, and revoke the earlier issuers.\n",
	    s->err);
	if (custody_repair(s, &n, &e) == E_OK &&
	    (s->change->draft != NULL || custody_wait(s, &e) == E_OK))
		return;
	(void)err_wrap(&e, e.code,
	    "warning: run quorate issuer share; a shared issuer has no "
	    "recovery copy for the new root");
	output_error(s->err, e.text);
}
