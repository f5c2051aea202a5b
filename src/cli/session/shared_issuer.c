#include "cli/session/shared_issuer.h"

#include <stdio.h>

#include "base/clock.h"
#include "ca/apply/shared.h"
#include "ca/model/words.h"
#include "cli/session/draft.h"
#include "cli/session/view.h"
#include "cli/term/output.h"
#include "json/json.h"
#include "pki/issuer_keys.h"

#define ANSWER_MS 5000

/* That node's signer has signed them, and no other process. */
static enum code ask_key(struct session *s, const struct ca_node *n,
    uint32_t kind, struct ca_issuer_keys *out, struct err *e)
{
	char word[WORDS_MAX], path[WORDS_MAX + 40], name[300] = "";
	const char *server = name;
	struct client *c = NULL;
	struct buf sig = {0};
	json_t *o = NULL;
	enum code rc;

	(void)server_name(n->api_addresses[0], n->api_port, name, sizeof(name));
	(void)snprintf(path, sizeof(path), "/v1/issuer-keys?shared=yes&key=%s",
	    words_text(key_words, kind, word));
	if ((rc = session_client(s, &server, 1, ANSWER_MS, &c, e)) == E_OK &&
	    (rc = client_get_json(c, path, &o, e)) == E_OK &&
	    (rc = json_issuer_keys_take(
		 json_object_get(o, "issuers"), out, e)) == E_OK &&
	    (rc = json_base64_take(o, "signature", &sig, e)) == E_OK)
		rc = issuer_keys_check_member(out, n, buf_span(&sig), e);
	if (rc == E_OK &&
	    (out->n != 1 || ca_key_kind(ca_issuer_spki(out, 0)) != kind))
		rc =
		    err_set(e, E_DENIED, "it did not return the requested key");
	client_close(c);
	json_decref(o);
	buf_free(&sig);
	return rc == E_OK
		   ? rc
		   : err_wrap(e, rc, "node %llu (%.*s)",
			 (unsigned long long)n->id, SPAN_ARG(n->cluster));
}

/* From the first node that answers. */
static enum code find_key(struct session *s, const struct ca_view *v,
    uint32_t kind, struct ca_issuer_keys *out, struct err *e)
{
	enum code rc = err_set(e, E_CONFLICT,
	    "no node has an active issuer of its own: run quorate issuer "
	    "rotate first");

	for (size_t i = 0; rc != E_OK && rc != E_DENIED && i < v->nodes_n; i++)
		if (ca_share_may_go_to(
			v, v->nodes[i].id, clock_unix_ms() / 1000))
			rc = ask_key(s, &v->nodes[i], kind, out, e);
	return rc;
}

static enum code sign(struct session *s, const struct ca_view *v,
    struct span spki, struct buf *der, struct err *e)
{
	uint64_t now_s = clock_unix_ms() / 1000;
	struct issuer_plan p =
	    issuer_plan_of(v, span_str(CA_SHARED_NAME), now_s);
	enum code rc = issuer_plan_check(&p, e);

	p.root_key = s->root_key;
	p.flags = (p.flags & ~(unsigned)PKI_DELEGATES) | PKI_NO_SPIFFE;
	return rc == E_OK
		   ? issuer_cert_make(der, &p, spki, now_s,
			 issuer_plan_life_s(&p, now_s, CA_SHARED_LIFE_S), e)
		   : rc;
}

enum code shared_issuer_add(struct session *s, uint32_t kind, struct err *e)
{
	struct ca_admin *c = &s->commands[0];
	struct ca_issuer_keys keys = {0};
	const struct ca_view *v;
	struct buf der = {0};
	enum code rc = session_seen(s, &v, e);

	if (rc == E_OK)
		rc = find_key(s, v, kind, &keys, e);
	if (rc == E_OK)
		rc = sign(s, v, ca_issuer_spki(&keys, 0), &der, e);
	*c = (struct ca_admin){.kind = CA_ADMIN_ADD_ISSUER,
	    .u.add_issuer = {buf_span(&der), CA_NODE_SHARED}};
	if (rc == E_OK)
		rc = session_stage(s, c, 1, "quorate issuer list", NULL, e);
	buf_free(&der);
	return rc;
}

void shared_issuer_follow(struct session *s)
{
	uint64_t now_s = clock_unix_ms() / 1000;
	const struct ca_issuer *is;
	const struct ca_view *v;
	struct err e = {0};

	if (s->root_key == NULL || session_trust(s, &v, &e) != E_OK ||
	    draft_room(s, v) == 0)
		return;
	is = ca_shared_newest(v, now_s);
	if (is == NULL ||
	    !ca_shared_runs_out(v, is, now_s, SHARED_ISSUER_EARLY_S))
		return;
	if (shared_issuer_add(s, ca_key_kind(is->spki), &e) == E_OK) {
		(void)fputs(
		    "The root key also signed the next shared issuer.\n",
		    s->err);
		return;
	}
	(void)err_wrap(&e, e.code,
	    "warning: run quorate issuer share; the next shared issuer was not "
	    "signed");
	output_error(s->err, e.text);
}
