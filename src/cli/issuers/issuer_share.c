/* quorate issuer share: the issuer of long-lived certificates
 * (docs/how-to/long-lived-certificates.md). */
#include "cli/issuers/issuer_share.h"

#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "ca/apply/shared.h"
#include "ca/apply/upgrade.h"
#include "ca/model/words.h"
#include "cli/change/change.h"
#include "cli/issuers/custody.h"
#include "cli/session/root_key.h"
#include "cli/issuers/shared_cert.h"
#include "cli/issuers/shared_issuer.h"
#include "cli/term/output.h"
#include "cli/term/wait.h"
#include "json/json.h"

#define WAIT_MS 10000 /* for the key to reach the nodes */

static enum code read_row(struct session *s, const struct ca_issuer *is,
    struct issuer_view *out, struct err *e)
{
	struct node_view node;
	enum code rc = session_node_view(s, &node, e);

	*out = node_view_issuer(&node, is->key_id);
	return rc;
}

/* Is there an active one that will last, and whose key is where it should be?
 */
static enum code is_there(
    struct session *s, uint32_t *kind, bool *there, struct err *e)
{
	uint64_t now_s = clock_unix_ms() / 1000;
	const struct ca_issuer *is;
	const struct ca_view *v;
	struct ca_custody wanted;
	struct issuer_view row;
	enum code rc = session_trust(s, &v, e);

	*there = false;
	if (rc == E_OK)
		rc = ca_level_check(
		    v->level, CA_LEVEL_1_1, "a shared issuer", e);
	if (rc == E_OK)
		rc = custody_wanted(s->args, v, &wanted, e);
	if (rc != E_OK || (is = ca_shared_newest(v, now_s)) == NULL)
		return rc == E_OK ? shared_cert_compare(s, there, e) : rc;
	if (*kind == 0)
		*kind = ca_key_kind(is->spki);
	rc = read_row(s, is, &row, e);
	*there = *kind == ca_key_kind(is->spki) &&
		 custody_is_held(v, is, &row) &&
		 custody_is_same(v, ca_custody_of(v, is), &wanted) &&
		 !ca_shared_runs_out(v, is, now_s, SHARED_ISSUER_EARLY_S);
	return rc == E_OK ? shared_cert_compare(s, there, e) : rc;
}

static enum code report(struct cli_args *a, const struct issuer_view *row,
    bool made, size_t updated, struct err *e)
{
	size_t holders = row->holders_n;

	if (a->form == FORM_JSON)
		return output_pack(a, e, "{s:s, s:s, s:s, s:O, s:b, s:I}",
		    "issuer", CA_SHARED_NAME, "key_id", row->key_id,
		    "not_after", row->not_after, "holders", row->holders,
		    "created", made, "updated", (json_int_t)updated);
	(void)fprintf(a->out,
	    "The shared issuer " CA_SHARED_NAME " %s, and its key is on %zu "
	    "node%s.\n%s",
	    made ? "is signed" : "is already active", holders,
	    holders == 1 ? "" : "s",
	    made ? "Profiles can now allow up to 398 days: quorate profile set "
		   "NAME --ttl-max 90d\n"
	    : updated > 0
		? ""
		: "Nothing was changed. Add --rotate for a new key.\n");
	if (updated > 0)
		(void)fprintf(a->out,
		    "Updated the holders or the recovery copy of %zu shared "
		    "issuer%s. Save a new backup: quorate snapshot save FILE\n",
		    updated, updated == 1 ? "" : "s");
	return E_OK;
}

enum code issuer_share_wait(
    struct session *s, struct issuer_view *row, struct err *e)
{
	const struct ca_issuer *is;
	const struct ca_view *v;
	enum code rc = session_trust(s, &v, e);

	*row = (struct issuer_view){0};
	if (rc != E_OK)
		return rc;
	if ((is = ca_shared_newest(v, clock_unix_ms() / 1000)) == NULL)
		return err_set(e, E_CONFLICT,
		    "the shared issuer is not active; see quorate issuer list");
	shared_cert_warn(s->err, v, NULL);
	WAIT_LOOP(
	    w, .what = "the key to reach its holders", .limit_ms = WAIT_MS)
		if ((rc = read_row(s, is, row, e)) != E_OK || row->ready.yes)
			return rc;
	if (ca_custody_of(v, is)->hsm)
		return err_set(e, E_UNAVAILABLE,
		    "the shared issuer does not issue, because too few holders "
		    "reach its key in the HSM: start them with that HSM as "
		    "their issuer_key, or run quorate issuer share --hsm no");
	return err_set(e, E_UNAVAILABLE,
	    "the shared issuer is signed, but does not issue yet: its key must "
	    "be on %llu voters, and is on %zu of the nodes. Start the others%s "
	    "(quorate member list), and run quorate issuer share again",
	    (unsigned long long)row->holders_needed, row->holders_n,
	    v->suspended.n > 0 ? ", remove the suspended ones" : "");
}

static enum code await(struct cli_args *a, struct session *s, bool made,
    size_t updated, struct err *e)
{
	struct issuer_view row;
	enum code rc = issuer_share_wait(s, &row, e);

	if (rc == E_OK)
		rc = custody_wait(s, e);
	return rc == E_OK ? report(a, &row, made, updated, e) : rc;
}

/* With the root key.  A repair may bring the active issuer's key back. */
static enum code change(
    struct cli_args *a, struct session *s, uint32_t kind, struct err *e)
{
	size_t updated = 0;
	bool there, makes;
	enum code rc = custody_repair(s, &updated, e);

	if (rc != E_OK || (rc = is_there(s, &kind, &there, e)) != E_OK)
		return rc;
	makes = !there || cli_flag(a, "--rotate");
	if (makes)
		rc = shared_issuer_add(s, kind != 0 ? kind : CA_KEY_P256, e);
	if (rc == E_OK && cli_flag(a, "--holders"))
		rc = custody_move_earlier(s, e);
	if (rc == E_OK)
		rc = session_settle(s, e);
	return rc == E_OK ? await(a, s, makes, updated, e) : rc;
}

enum code issuer_share_run(struct cli_args *a, struct err *e)
{
	const char *word = cli_value(a, "--key");
	uint32_t kind = word == NULL ? 0 : words_bit(key_words, span_str(word));
	EVP_PKEY *key = NULL;
	struct session *s;
	bool there, due;
	enum code rc;

	if (word != NULL && kind != CA_KEY_P256 && kind != CA_KEY_P384)
		return cli_usage(e, "--key %s: expected p256 or p384", word);
	if ((rc = session_open(&s, a, SESSION_OPERATOR, e)) != E_OK ||
	    (rc = is_there(s, &kind, &there, e)) != E_OK ||
	    (rc = custody_is_due(s, &due, e)) != E_OK)
		return rc;
	there = there && !cli_flag(a, "--rotate");
	if (there && !due)
		return await(a, s, false, 0, e);
	rc = root_key_open(a, s,
	    there ? "who may have the shared issuers' keys"
		  : "a shared issuer, whose key the issuing nodes hold",
	    &key, e);
	EVP_PKEY_free(key); /* the session keeps it */
	if (rc != E_NOTFOUND || !there)
		return rc == E_OK ? change(a, s, kind, e) : rc;
	(void)err_wrap(e, rc,
	    "warning: a shared issuer still lacks a holder or a recovery copy");
	output_error(a->err, e->text);
	return await(a, s, false, 0, e);
}

void issuer_share_tell_removed(FILE *f, struct session *s, uint64_t node)
{
	uint64_t now_s = clock_unix_ms() / 1000;
	const struct ca_node *n;
	const struct ca_view *v;

	if (session_seen(s, &v, NULL) != E_OK ||
	    (n = ca_view_node(v, node)) == NULL || !n->has_issuer)
		return;
	for (size_t i = 0; i < v->issuers_n; i++) {
		if (!ca_is_shared(&v->issuers[i]) ||
		    !ca_crl_goes_on(&v->issuers[i], now_s))
			continue;
		(void)fputs(
		    "The node's disk may still give access to the shared "
		    "issuer's key: erase it. If the node was compromised, "
		    "replace that issuer and revoke it. To see whom that cuts "
		    "off: quorate issuer revoke " CA_SHARED_NAME " --dry-run\n",
		    f);
		return;
	}
}
