#include "cli/issuers/custody.h"

#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "ca/apply/shared.h"
#include "ca/apply/standing.h"
#include "ca/apply/upgrade.h"
#include "ca/model/words.h"
#include "cli/session/view.h"
#include "cli/term/near.h"
#include "cli/term/output.h"
#include "json/join_request.h"
#include "json/json.h"
#include "pki/issuer_keys.h"
#include "cli/answers/keys_answer.h"

#define ANSWER_MS 5000

void custody_read(
    struct custody *c, const struct ca_view *v, const struct ca_issuer *is)
{
	c->is = *ca_custody_of(v, is);
	memcpy(c->is.issuer, is->key_id, CA_KEY_ID_LEN);
	if (c->is.wraps.len > 0)
		memcpy(c->wraps, c->is.wraps.p, c->is.wraps.len);
	if (!ca_custody_is_current(v, &c->is))
		c->is.recovery = SPAN_EMPTY;
}

enum code custody_sign(struct custody *c, const struct ca_view *v,
    EVP_PKEY *root_key, struct ca_admin *out, struct err *e)
{
	CLEANUP(buf_free) struct buf input = {0}, sig = {0};
	enum code rc =
	    ca_custody_input(&input, span_of(v->chain, SHA256_LEN), &c->is)
		? pki_issuer_sign(&sig, root_key, buf_span(&input), e)
		: err_nomem(e);

	if (sig.len > 0)
		memcpy(c->sig, sig.p, sig.len);
	c->is.root_sig = span_of(c->sig, sig.len);
	*out = (struct ca_admin){
	    .kind = CA_ADMIN_SET_CUSTODY, .u.set_custody = c->is};
	return rc;
}

/* ---- Options ---- */

static enum code no_holder(
    const struct ca_view *v, struct span cluster, struct err *e)
{
	char typed[CA_NAME_MAX + 1] = "", hint[NEAR_SIZE];
	struct near near = {.word = typed};

	(void)span_copy(typed, sizeof(typed), cluster);
	for (size_t i = 0; i < v->nodes_n; i++)
		if (ca_node_has_doors(&v->nodes[i]))
			near_try_span(&near, v->nodes[i].cluster);
	return err_set(e, E_NOTFOUND,
	    "--holders: cluster %.*s has no issuing node%s", SPAN_ARG(cluster),
	    near.best != NULL ? near_hint(&near, hint)
			      : "; see quorate member list");
}

static enum code take_holders(const struct cli_args *a, const struct ca_view *v,
    struct ca_custody *c, struct err *e)
{
	enum code rc = cli_list(
	    a, "--holders", c->clusters, CA_LIST_MAX, &c->clusters_n, e);

	if (rc == E_OK && c->clusters_n == 0)
		return cli_usage(e, "--holders: expected clusters, or all");
	if (cli_means_all(c->clusters, c->clusters_n) &&
	    !(span_eq_str(c->clusters[0], "any") &&
		ca_cluster_has_issuing_node(v, c->clusters[0])))
		c->clusters_n = 0;
	for (size_t i = 0; rc == E_OK && i < c->clusters_n; i++)
		if (!ca_cluster_has_issuing_node(v, c->clusters[i]))
			rc = no_holder(v, c->clusters[i], e);
	return rc;
}

enum code custody_wanted(const struct cli_args *a, const struct ca_view *v,
    struct ca_custody *out, struct err *e)
{
	const char *hsm = cli_value(a, "--hsm"),
		   *holders = cli_value(a, "--holders");
	const struct ca_issuer *last = NULL;
	const struct ca_custody *was;
	enum code rc = E_OK;

	for (size_t i = 0; i < v->issuers_n; i++)
		if (ca_is_shared(&v->issuers[i]) &&
		    (last == NULL || v->issuers[i].added_ms > last->added_ms))
			last = &v->issuers[i];
	was = ca_custody_of(v, last);
	*out = (struct ca_custody){.clusters_n = was->clusters_n,
	    .hsm = hsm != NULL ? strcmp(hsm, "yes") == 0 : was->hsm};
	memcpy(out->clusters, was->clusters, sizeof(out->clusters));
	if (hsm != NULL && !out->hsm && strcmp(hsm, "no") != 0)
		return cli_usage(e, "--hsm %s: expected yes or no", hsm);
	if (hsm != NULL || holders != NULL)
		rc = ca_level_check(v->level, CA_LEVEL_1_2,
		    hsm != NULL ? "--hsm" : "--holders", e);
	return rc == E_OK && holders != NULL ? take_holders(a, v, out, e) : rc;
}

bool custody_is_same(const struct ca_view *v, const struct ca_custody *a,
    const struct ca_custody *b)
{
	for (size_t i = 0; i < v->nodes_n; i++)
		if (ca_custody_names(a, &v->nodes[i]) !=
		    ca_custody_names(b, &v->nodes[i]))
			return false;
	return a->hsm == b->hsm && a->clusters_n == b->clusters_n;
}

/* ---- Keys from the signers ---- */

/* That node's signer has signed them, and no other process. */
static enum code read_key(const json_t *o, const struct ca_view *v,
    const struct ca_node *n, struct ca_issuer_keys *out, struct err *e)
{
	struct ca_wrapping *w = &out->wrapping;
	CLEANUP(buf_free) struct buf sig = {0};
	enum code rc = keys_answer_read(o, out, &sig, e);

	out->wrapped = v->level >= CA_LEVEL_1_2;
	if (rc == E_OK && out->wrapped &&
	    (rc = json_need_hex(
		 o, "wrapping_key", w->key, sizeof(w->key), e)) == E_OK)
		rc =
		    json_need_hex(o, "sealed", w->sealed, sizeof(w->sealed), e);
	if (rc == E_OK)
		rc = issuer_keys_check_member(out, n, buf_span(&sig), e);
	return rc;
}

static enum code ask_key(struct session *s, const struct ca_view *v,
    const struct ca_node *n, uint32_t kind, bool hsm,
    struct ca_issuer_keys *out, struct err *e)
{
	char word[WORDS_MAX], path[WORDS_MAX + 50], name[300] = "";
	const char *server = name;
	struct client *c = NULL;
	json_auto_t *o = NULL;
	enum code rc;

	(void)server_name(n->api_addresses[0], n->api_port, name, sizeof(name));
	(void)snprintf(path, sizeof(path),
	    "/v1/issuer-keys?shared=yes&key=%s%s",
	    words_text(key_words, kind, word), hsm ? "&hsm=yes" : "");
	if ((rc = session_client(s, &server, 1, ANSWER_MS, &c, e)) == E_OK &&
	    (rc = client_get_json(c, path, &o, e)) == E_OK)
		rc = read_key(o, v, n, out, e);
	if (rc == E_OK &&
	    (out->n != 1 || ca_key_kind(ca_issuer_spki(out, 0)) != kind))
		rc =
		    err_set(e, E_DENIED, "it did not return the requested key");
	client_close(c);
	return rc == E_OK
		   ? rc
		   : err_wrap(e, rc, "node %llu (%.*s)",
			 (unsigned long long)n->id, SPAN_ARG(n->cluster));
}

bool custody_may_hold(const struct ca_view *v, uint64_t node)
{
	return ca_has_right(ca_who(v, node), CA_IS_TRUSTED) &&
	       ca_share_may_go_to(v, node, clock_unix_ms() / 1000);
}

/* From the first holder that answers, which becomes c->first. */
static enum code find_key(struct session *s, const struct ca_view *v,
    uint32_t kind, struct ca_custody *c, struct ca_issuer_keys *out,
    struct err *e)
{
	enum code rc = err_set(e, E_CONFLICT, "%s",
	    c->clusters_n > 0
		? "no holder has an active issuer of its own: choose others "
		  "with quorate issuer share --holders"
		: "no node has an active issuer of its own: run quorate issuer "
		  "rotate first");

	if (c->hsm && kind != CA_KEY_P256)
		return err_set(e, E_INVAL,
		    "a shared key in an HSM must be p256: give --key p256 or "
		    "--hsm no");
	for (size_t i = 0; rc != E_OK && rc != E_DENIED && i < v->nodes_n;
	     i++) {
		c->first = v->nodes[i].id;
		if (ca_custody_names(c, &v->nodes[i]) &&
		    custody_may_hold(v, c->first))
			rc = ask_key(s, v, &v->nodes[i], kind, c->hsm, out, e);
	}
	return rc;
}

static void add_wrap(struct custody *c, uint64_t node, const uint8_t *key)
{
	size_t at = c->is.wraps.len;

	put_u64be(c->wraps + at, node);
	memcpy(c->wraps + at + 8, key, CA_BOX_KEY_LEN);
	c->is.wraps = span_of(c->wraps, at + CA_WRAP_LEN);
}

/* A wrapping key comes with the offer of an issuer's key, which is dropped. */
enum code custody_ask_wraps(struct session *s, const struct ca_view *v,
    struct custody *c, struct err *e)
{
	for (size_t i = 0; i < v->nodes_n && c->is.wraps.len < sizeof(c->wraps);
	     i++) {
		const struct ca_node *n = &v->nodes[i];
		struct ca_issuer_keys keys = {0};
		enum code rc;

		if (!ca_custody_names(&c->is, n) ||
		    ca_is_suspended(ca_who(v, n->id)) ||
		    ca_custody_reaches(&c->is, n))
			continue;
		rc = ask_key(s, v, n, CA_KEY_P256, false, &keys, e);
		if (rc == E_DENIED)
			return rc;
		if (rc == E_OK) {
			add_wrap(c, n->id, keys.wrapping.key);
			continue;
		}
		(void)err_wrap(e, rc,
		    "warning: a holder gets the shared issuer's key only if "
		    "you "
		    "run quorate issuer share when it is back");
		output_error(s->err, e->text);
	}
	return E_OK;
}

enum code custody_new_key(struct session *s, const struct ca_view *v,
    uint32_t kind, struct ca_issuer_keys *keys, struct custody *c,
    struct ca_admin *command, size_t *n, struct err *e)
{
	enum code rc = custody_wanted(s->args, v, &c->is, e);

	if (rc == E_OK)
		rc = find_key(s, v, kind, &c->is, keys, e);
	if (rc != E_OK || !keys->wrapped)
		return rc;
	c->is.sealed = span_of(keys->wrapping.sealed, CA_SEALED_LEN);
	add_wrap(c, c->is.first, keys->wrapping.key);
	/* A node that is still joining cannot answer yet. */
	for (size_t i = 0; i < v->nodes_n; i++)
		if (v->nodes[i].member != CA_MEMBER_NONE)
			c->is.last_node = v->nodes[i].id;
	if ((rc = custody_ask_wraps(s, v, c, e)) != E_OK ||
	    (rc = pki_key_id(ca_issuer_spki(keys, 0), c->is.issuer, e)) != E_OK)
		return rc;
	(void)custody_name_recovery(s, v, c);
	++*n;
	return custody_sign(c, v, s->root_key, command, e);
}
