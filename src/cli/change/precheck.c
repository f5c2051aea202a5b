#include "cli/change/precheck.h"

#include <string.h>

#include "base/clock.h"
#include "base/text.h"
#include "ca/apply/rebase.h"
#include "ca/apply/superseded.h"
#include "ca/model/words.h"
#include "cli/cleanup.h"
#include "cli/session/served.h"
#include "json/json.h"
#include "pki/crl_notice.h"
#include "pki/crl_overlay.h"
#include "pki/foreign/upstream_crl.h"
#include "pki/trust_check.h"
#include "pki/mesh_crls.h"
#include "cli/answers/cert_row.h"

#define GUIDE "docs/how-to/corporate-root.md"
/* What Istio's ConfigMap has room for, beside our own CRLs. */
#define CORPORATE_BYTES_MAX ((size_t)CA_UPSTREAM_CRL_MAX * 5 / 2)

struct trial {
	struct session *s;
	bool forced;
	struct served served;
	uint64_t now_s;
	struct crl_overlay before, after;
};

enum code precheck_fetch_crls(
    struct session *s, struct certfile *out, struct err *e)
{
	const struct client_request r = {
	    .method = "GET", .path = "/v1/crl?format=pem"};
	struct client_answer answer;
	enum code rc = client_call(s->client, &r, &answer, e);

	if (rc == E_OK)
		rc = certfile_parse(
		    out, "the node's CRLs", buf_span(&answer.body), e);
	client_answer_free(&answer);
	return rc;
}

static bool takes_force(const struct cli_args *a)
{
	CLI_EACH_OPTION(o, a->command->options)
		if (strcmp(o->name, "--force") == 0)
			return true;
	return false;
}

static enum code object(
    const struct trial *t, const char *harm, const char *way_out, struct err *e)
{
	if (t->forced) {
		fprintf(t->s->err, "Warning: after this change, %s.\n", harm);
		return E_OK;
	}
	err_set(e, E_CONFLICT,
	    "after this change, %s. It was not made: %s (" GUIDE ")", harm,
	    way_out);
	if (takes_force(t->s->args))
		err_append(
		    e, ERR_OFFERS_FORCE, ", or accept that with --force");
	return E_CONFLICT;
}

/* ---- The mesh's verifiers ---- */

static enum code check_chains(const struct trial *t, struct err *e)
{
	struct trust_findings found;
	enum code rc = trust_check_change(&t->before.view, &t->after.view,
	    t->now_s, t->served.istio, &found, e);

	for (size_t i = 0; rc == E_OK && i < found.n; i++) {
		const struct trust_finding *f = &found.list[i];

		if (f->fault != PATH_ZTUNNEL || t->forced || t->served.ztunnels)
			rc = object(t, f->text, f->way_out, e);
		else
			fprintf(t->s->err,
			    "Warning: after this change, %s. No node reports "
			    "ambient mode; if you use it, %s.\n",
			    f->text, f->way_out);
	}
	return rc;
}

static size_t corporate_bytes(const struct ca_view *v, uint64_t now_s)
{
	struct span crls[CA_CRL_LINKS_MAX];
	size_t bytes = 0;

	for (size_t n = pki_corporate_crls(v, now_s, CA_FOR_MESH, crls);
	     n-- > 0;)
		bytes += crls[n].len;
	return bytes;
}

static enum code check_size(const struct trial *t, struct err *e)
{
	size_t bytes = corporate_bytes(&t->after.view, t->now_s);

	if (!t->served.istio || bytes <= CORPORATE_BYTES_MAX ||
	    bytes <= corporate_bytes(&t->before.view, t->now_s))
		return E_OK;
	return object(t,
	    "the corporate CRLs leave no room for revocations in Istio's "
	    "ConfigMap",
	    "ask for CRLs of CA certificates only (ARL)", e);
}

/* ---- Superseded chains ---- */

/* A chain that goes with its root does not count. */
static bool is_dropped(
    const struct ca_view *after, const struct ca_superseded *s)
{
	for (size_t i = 0; i < after->superseded_n; i++)
		if (after->superseded[i].chain.sequence == s->chain.sequence)
			return false;
	return ca_view_upstream_like(after, &s->chain) != NULL;
}

/* Level 9 drops a chain in use only with --force, which the operator may have
 * given for another reason. */
static void warn_of_dropped(const struct trial *t)
{
	const struct ca_view *v = &t->before.view;
	char replaced[32], until[32];

	if (v->level < CA_LEVEL_1_3)
		return;
	for (size_t i = 0; i < v->superseded_n; i++) {
		const struct ca_superseded *s = &v->superseded[i];
		uint64_t unused_s = superseded_unused_s(v, s);

		if (unused_s <= t->now_s || !is_dropped(&t->after.view, s))
			continue;
		(void)time_said(replaced, s->changed_ms / 1000);
		(void)time_said(until, unused_s);
		fprintf(t->s->err,
		    "Warning: after this change, nodes no longer see a "
		    "revocation of the corporate chain that was replaced at "
		    "%s. Certificates may use it until %s: renew those that "
		    "were issued before it was replaced.\n",
		    replaced, until);
	}
}

/* ---- Large and delta CRLs ---- */

/* Does the change install the certificate, make it the active root's, or put it
 * under the corporate anchor? */
static bool is_promoted(const struct trial *t, const struct ca_crl_link *l)
{
	const struct ca_view *v = &t->before.view;

	for (const struct ca_crl_link *o = v->links; o < v->links + v->links_n;
	     o++)
		if (o->superseded == NULL && span_eq(o->cert, l->cert) &&
		    (o->current || !l->current) && (o->anchors || !l->anchors))
			return false;
	return l->superseded == NULL;
}

/* Will the mesh begin to depend on a CRL whose successor is too large? */
static bool is_outgrown(const struct trial *t, const struct ca_crl_link *l)
{
	const struct ca_view *v = &t->before.view;
	bool large = false;

	for (const struct ca_crl_link *o = v->links; o < v->links + v->links_n;
	     o++) {
		if (!span_eq(o->crl, l->crl) || !span_eq(o->url, l->url))
			continue;
		if (o->current && o->anchors)
			return false;
		large |= o->large.size > 0;
	}
	return large && l->anchors;
}

/* Notices are not replicated, so every node is asked.  One answer is enough. */
static enum code fetch_notices(struct client *c, struct buf *out, struct err *e)
{
	struct err why = {0};
	bool answered = false;

	for (size_t i = 0; i < client_servers(c); i++) {
		CLEANUP(node_status_freep) struct node_status *status = NULL;

		answered |= node_status_get(&status, c, i, &why) == E_OK &&
			    base64_decode(out, span_str(status->crl_notices),
				BASE64_STD, &why) == E_OK;
	}
	return answered ? buf_check(out, e) : err_copy(e, why.code, &why);
}

static enum code check_promoted(
    const struct trial *t, const struct ca_crl_link *l, struct err *e)
{
	struct pki_summary ca;
	char harm[240];

	pki_cert_summary(l->ca_cert, &ca);
	if (l->facts.revoked) {
		snprintf(harm, sizeof(harm),
		    "the trust domain depends on a certificate that \"%s\" has "
		    "revoked (%s)%s",
		    ca.name, ca_crl_reason_name(l->facts.reason),
		    l->revoked_unpublished ? " in a large or delta CRL" : "");
		return object(
		    t, harm, "ask the corporate CA for a new certificate", e);
	}
	if (!is_outgrown(t, l))
		return E_OK;
	snprintf(harm, sizeof(harm),
	    "the mesh stops when the published CRL of \"%s\" expires, because "
	    "the newest is above the size limit",
	    ca.name);
	return object(t, harm,
	    "ask for a CRL of CA certificates only (ARL), or use --anchor own",
	    e);
}

/* Both views borrow from notices afterward. */
static enum code check_notices(
    struct trial *t, struct buf *notices, struct err *e)
{
	struct ca_view *v = &t->after.view;
	bool any = false;
	enum code rc;

	for (size_t i = 0; i < v->links_n; i++)
		any |= is_promoted(t, &v->links[i]);
	if (!any || t->before.view.links_n == 0)
		return E_OK;
	rc = fetch_notices(t->s->client, notices, e);
	crl_notices_apply(&t->before.view, buf_span(notices));
	crl_notices_apply(v, buf_span(notices));
	for (size_t i = 0; rc == E_OK && i < v->links_n; i++)
		if (is_promoted(t, &v->links[i]))
			rc = check_promoted(t, &v->links[i], e);
	return rc;
}

/* ---- Chains that end at the own root ---- */

/* These APIs return one path, to the anchor of that time. */
#define SINGLE_PATH_DOORS (CA_DOOR_VAULT | CA_DOOR_EJBCA)

/* A search that one page does not finish counts as a find. */
static enum code has_single_path(
    struct session *s, struct span profile, bool *has, struct err *e)
{
	char path[200];
	json_t *answer = NULL;
	struct cert_page page;
	enum code rc;

	snprintf(path, sizeof(path),
	    "/v1/certs?cursor=start&limit=1000&state=valid&profile=%.*s",
	    SPAN_ARG(profile));
	rc = session_get(s, path, &answer, e);
	page = cert_page_of(answer);
	*has = !page.has_cursor.no;
	for (size_t i = 0; i < json_array_size(page.certs); i++) {
		struct span door = span_str(cert_row_at(page.certs, i).door);

		*has |= (words_bit(door_words, door) & SINGLE_PATH_DOORS) != 0;
	}
	return rc;
}

static enum code check_single_paths(const struct trial *t, struct err *e)
{
	const struct ca_view *v = &t->before.view, *next = &t->after.view;
	char harm[240];
	bool has = false;
	enum code rc = E_OK;

	if (ca_upstream_anchors(&v->upstream) ||
	    !ca_upstream_anchors(&next->upstream) ||
	    !span_eq(v->root_cert, next->root_cert))
		return E_OK;
	for (size_t i = 0; rc == E_OK && i < v->profiles_n; i++) {
		const struct ca_profile *p = &v->profiles[i];

		if ((p->doors & SINGLE_PATH_DOORS) == 0 ||
		    (rc = has_single_path(t->s, p->name, &has, e)) != E_OK ||
		    !has)
			continue;
		snprintf(harm, sizeof(harm),
		    "every verifier with the new bundle rejects the chains "
		    "that the Vault or EJBCA API gave for profile %.*s, until "
		    "they are renewed",
		    SPAN_ARG(p->name));
		rc = object(
		    t, harm, "keep the anchor until they have expired", e);
	}
	return rc;
}

/* ---- The commands ---- */

static enum code compare(struct trial *t, struct ca_replay *next, struct err *e)
{
	const struct ca_view *before, *after;
	CLEANUP(certfile_free) struct certfile published = {0};
	CLEANUP(buf_free) struct buf crls = {0}, notices = {0};
	enum code rc;

	if ((rc = ca_replay_view(t->s->trust, &before, e)) != E_OK ||
	    (rc = ca_replay_view(next, &after, e)) != E_OK)
		return rc;
	t->served = served_ask(t->s);
	if (before->links_n > 0)
		rc = precheck_fetch_crls(t->s, &published, e);
	for (size_t i = 0; i < published.n; i++)
		buf_add_span(&crls, published.items[i].der);
	crl_overlay_signed(&t->before, before, buf_span(&crls));
	crl_overlay_signed(&t->after, after, buf_span(&crls));
	warn_of_dropped(t);
	if (rc == E_OK && (rc = buf_check(&crls, e)) == E_OK &&
	    (rc = check_chains(t, e)) == E_OK &&
	    (rc = check_size(t, e)) == E_OK &&
	    (rc = check_notices(t, &notices, e)) == E_OK)
		rc = check_single_paths(t, e);
	return rc;
}

static bool changes_chains(enum ca_admin_kind kind)
{
	return kind == CA_ADMIN_SET_UPSTREAM || kind == CA_ADMIN_SET_ROOT ||
	       kind == CA_ADMIN_SET_TRUST_BUNDLE || kind == CA_ADMIN_DELEGATE ||
	       kind == CA_ADMIN_ADD_ISSUER || kind == CA_ADMIN_REVOKE_ISSUER;
}

enum code precheck(struct session *s, const struct ca_admin *commands, size_t n,
    struct span decided_on, struct err *e)
{
	struct trial t = {.s = s, .now_s = clock_unix_ms() / 1000};
	CLEANUP(ca_replay_closep) struct ca_replay *next = NULL;
	struct err refusal = {0};
	bool wanted = false;
	size_t applied = 0;
	enum code rc;

	for (size_t i = 0; i < n; i++) {
		wanted |= changes_chains(commands[i].kind);
		/* Nothing stands in the way of a revocation. */
		t.forced |= commands[i].kind == CA_ADMIN_REVOKE_ISSUER;
		t.forced |=
		    commands[i].force && changes_chains(commands[i].kind);
	}
	if (!wanted)
		return E_OK;
	if ((rc = ca_replay_copy(&next, s->trust, e)) == E_OK) {
		ca_replay_advance(next, clock_unix_ms());
		ca_replay_rebase(next, decided_on);
	}
	while (rc == E_OK && applied < n &&
	       ca_replay_suppose(next, &commands[applied], &refusal) == E_OK)
		applied++;
	if (applied == n)
		rc = compare(&t, next, e);
	if (rc == E_OK || !t.forced)
		return rc;
	fputs("Warning: the chains in use could not be checked.\n", s->err);
	return E_OK;
}
