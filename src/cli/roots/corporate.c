/* corporate.c -- From the chain, CRLs and anchor of a spec to an upstream. */
#include "cli/roots/corporate.h"

#include <string.h>

#include "base/clock.h"
#include "base/text.h"
#include "base/url.h"
#include "base/values.h"
#include "cli/roots/corporate_crls.h"
#include "cli/change/precheck.h"
#include "cli/session/served.h"
#include "cli/term/output.h"
#include "json/json.h"
#include "pki/dn.h"
#include "pki/fit.h"
#include "pki/root.h"
#include "pki/foreign/upstream.h"
#include "pki/foreign/upstream_crl.h"

#define URL_DEFAULT "default"
#define POINTS_MAX 8
/* Long enough for a renewal, as the expiry alarm is. */
#define SHORT_LIFE_S (60 * 86400ULL)

void corporate_free(struct corporate *c)
{
	certfile_free(&c->files);
	certfile_free(&c->published);
}

/* ---- Options ---- */

static bool is_http(struct span url)
{
	return url.len <= CA_UPSTREAM_URL_MAX && text_is_word(url) &&
	       (span_skip(&url, "http://") || span_skip(&url, "https://")) &&
	       url.len > 0;
}

static enum code values_check(const struct root_spec *spec, struct err *e)
{
	const char *anchor = spec->anchor, *term = spec->terms->crl_url;
	struct err why;

	if (anchor != NULL && strcmp(anchor, "corporate") != 0 &&
	    strcmp(anchor, "own") != 0)
		return cli_usage(e, "%s \"%s\": write corporate or own",
		    spec->terms->anchor, anchor);
	for (size_t i = 0; i < spec->crl_urls.n; i++) {
		const char *url = spec->crl_urls.at[i];

		if (url_spelling_check(term, span_str(url), &why) != E_OK)
			return cli_usage(e, "%s", why.text);
		if (strcmp(url, URL_DEFAULT) != 0 && !is_http(span_str(url)))
			return cli_usage(e,
			    "%s \"%s\": write an http:// or https:// URL of at "
			    "most %d characters, or `" URL_DEFAULT "`",
			    term, url, CA_UPSTREAM_URL_MAX);
	}
	return E_OK;
}

enum code corporate_usage(
    const struct root_spec *spec, bool changes, struct err *e)
{
	bool csr = cli_value(spec->a, "--csr") != NULL;
	bool chain = spec->chains.n > 0, crl = spec->crls.n > 0;

	if (csr && (chain || crl))
		return cli_usage(e,
		    "--csr cannot be combined with --chain or --crl: --csr "
		    "writes the request, and a later command takes the answer");
	if (!changes && !csr && !chain &&
	    (crl || spec->anchor != NULL || spec->crl_urls.n > 0))
		return cli_usage(e,
		    "--crl, --anchor and --crl-url are for a root under a "
		    "corporate CA, and need --chain");
	return values_check(spec, e);
}

enum code corporate_settings(
    struct ca_upstream *u, const struct root_spec *spec, struct err *e)
{
	if (spec->anchor != NULL)
		u->anchor = strcmp(spec->anchor, "own") == 0
				? CA_ANCHOR_OWN
				: CA_ANCHOR_CORPORATE;
	for (size_t i = 0; i < spec->crl_urls.n; i++) {
		const char *url = spec->crl_urls.at[i];

		if (i + 1 >= u->certs_n)
			return cli_usage(e,
			    "%s is given more often than there are CAs "
			    "above ours (%zu); give one for each, from our "
			    "issuer to the root",
			    spec->terms->crl_url, i);
		u->urls[i] =
		    strcmp(url, URL_DEFAULT) == 0 ? SPAN_EMPTY : span_str(url);
	}
	return E_OK;
}

bool corporate_same(const struct ca_upstream *a, const struct ca_upstream *b)
{
	bool same = a->certs_n == b->certs_n && a->anchor == b->anchor;

	for (size_t i = 0; same && i < a->certs_n; i++)
		same = span_eq(a->certs[i], b->certs[i]) &&
		       span_eq(a->urls[i], b->urls[i]);
	return same;
}

/* ---- Files ---- */

static enum code add(struct span list[CHAIN_OFFER_MAX], size_t *n,
    struct span der, const char *what, struct err *e)
{
	for (size_t i = 0; i < *n; i++)
		if (span_eq(list[i], der))
			return E_OK;
	if (*n == CHAIN_OFFER_MAX)
		return err_set(e, E_INVAL,
		    "more than %d %s were given; give only those of our chain",
		    CHAIN_OFFER_MAX, what);
	list[(*n)++] = der;
	return E_OK;
}

/* Each file has at least one item of that kind. */
static enum code read_all(struct corporate *c, const struct root_spec *spec,
    enum certfile_kind kind, struct err *e)
{
	const struct root_terms *t = spec->terms;
	const struct root_values *paths =
	    kind == CERTFILE_CRL ? &spec->crls : &spec->chains;

	for (size_t i = 0; i < paths->n; i++) {
		const char *path = paths->at[i];
		size_t had = certfile_count(&c->files, kind);
		enum code rc = certfile_read(&c->files, path,
		    kind == CERTFILE_CRL ? CA_UPSTREAM_CRL_FILE_MAX
					 : CERTFILE_SMALL,
		    e);

		if (rc != E_OK)
			return rc;
		if (certfile_count(&c->files, kind) == had)
			return err_set(e, E_INVAL,
			    "%s %s holds no %s; certificates go to %s, and "
			    "CRLs to %s",
			    kind == CERTFILE_CRL ? t->crl : t->chain, path,
			    kind == CERTFILE_CRL ? "CRL" : "certificate",
			    t->chain, t->crl);
	}
	return E_OK;
}

enum code corporate_read(
    struct corporate *c, const struct root_spec *spec, struct err *e)
{
	struct chain_offer *o = &c->offer;
	char unused[CERTFILE_TEXT_MAX];
	enum code rc = read_all(c, spec, CERTFILE_CERT, e);

	if (rc == E_OK)
		rc = read_all(c, spec, CERTFILE_CRL, e);
	for (size_t i = 0; rc == E_OK && i < c->files.n; i++) {
		const struct certfile_item *it = &c->files.items[i];

		if (it->kind == CERTFILE_CERT)
			rc = add(
			    o->certs, &o->certs_n, it->der, "certificates", e);
		else if (it->kind == CERTFILE_CRL)
			rc = add(o->crls, &o->crls_n, it->der, "CRLs", e);
	}
	if (rc == E_OK &&
	    certfile_unused(&c->files, CERTFILE_CERT | CERTFILE_CRL, unused)) {
		fprintf(spec->err, "Warning: %s and %s ignore ",
		    spec->terms->chain, spec->terms->crl);
		output_text(spec->err, unused);
		fputs(".\n", spec->err);
	}
	return rc;
}

static bool is_crl_above(struct span crl, const struct ca_upstream *u)
{
	struct ca_crl_facts f;

	for (size_t i = 1; i < u->certs_n; i++)
		if (pki_upstream_crl_read(
			crl, u->certs[i], u->certs[i - 1], &f, NULL) == E_OK)
			return true;
	return false;
}

enum code corporate_recall(struct corporate *c, struct session *s,
    const struct ca_upstream *u, bool ours, struct err *e)
{
	struct chain_offer *o = &c->offer;
	size_t given = o->certs_n;
	enum code rc =
	    u->certs_n > 0 ? precheck_fetch_crls(s, &c->published, e) : E_OK;

	for (size_t i = ours ? 0 : 1; rc == E_OK && i < u->certs_n; i++)
		rc = add(o->certs, &o->certs_n, u->certs[i], "certificates", e);
	o->known_n = o->certs_n - given;
	for (size_t i = 0; rc == E_OK && i < c->published.n; i++)
		if (is_crl_above(c->published.items[i].der, u))
			rc = add(o->crls, &o->crls_n, c->published.items[i].der,
			    "CRLs", e);
	return rc;
}

/* ---- The check ---- */

/* NUL-terminated printable ASCII; "" if memory is short. */
static const char *subject_text(struct buf *text, struct span cert)
{
	buf_clear(text);
	return pki_subject_text(text, cert, NULL) == E_OK && buf_add_u8(text, 0)
		   ? (const char *)text->p
		   : "";
}

/* Reads the URLs as nodes do. */
static bool any_fetchable(const struct span *points, size_t n)
{
	CLEANUP(buf_free) struct buf url = {0};
	struct url parts;
	bool any = false;

	for (size_t i = 0; i < n && !any; i++) {
		buf_clear(&url);
		url_resolve(&url, NULL, points[i]);
		any = url_parse(buf_span(&url), &parts, NULL) == E_OK;
	}
	return any;
}

bool corporate_is_fetched(const struct ca_upstream *u, size_t i)
{
	struct span points[POINTS_MAX];
	size_t n = pki_crl_urls(u->certs[i], points, POINTS_MAX);

	return u->urls[i].len > 0 || any_fetchable(points, n);
}

static bool misses_delta(const struct ca_upstream *u, size_t i)
{
	struct span points[POINTS_MAX];
	struct ca_crl_facts f;
	size_t n;

	if (pki_upstream_crl_facts(
		u->crls[i], u->certs[i + 1], u->certs[i], &f, NULL) != E_OK)
		f.delta_points = SPAN_EMPTY;
	n = pki_delta_crl_urls(u->certs[i], f.delta_points, points, POINTS_MAX);
	return n > 0 && !any_fetchable(points, n);
}

static void warn_chain(
    const struct corporate *c, const char *url_term, struct buf *warnings)
{
	const struct ca_upstream *u = &c->upstream;
	CLEANUP(buf_free) struct buf name = {0};
	char when[32];

	for (size_t i = 0; i + 1 < u->certs_n; i++)
		if (!corporate_is_fetched(u, i) && u->crls[i].len == 0)
			buf_printf(warnings,
			    "nodes have no CRL of \"%s\" and cannot fetch one, "
			    "so they will not notice a revocation; %s "
			    "changes that\n",
			    subject_text(&name, u->certs[i + 1]), url_term);
		else if (!corporate_is_fetched(u, i))
			buf_printf(warnings,
			    "nodes cannot fetch the CRL of \"%s\": there is no "
			    "HTTP distribution point. Set %s, or run "
			    "quorate crl upload before each CRL expires\n",
			    subject_text(&name, u->certs[i + 1]), url_term);
		else if (misses_delta(u, i))
			buf_printf(warnings,
			    "the delta CRL of \"%s\" has no HTTP URL, so nodes "
			    "notice a revocation only in the next base CRL\n",
			    subject_text(&name, u->certs[i + 1]));
	time_text_from(when, c->path.end_s, c->offer.now_s);
	if (c->path.end_s < c->offer.now_s + SHORT_LIFE_S)
		buf_printf(warnings,
		    "the chain expires %s, and no certificate outlives it\n",
		    when);
}

/* A URL belongs to its CA, wherever that is in the chain. */
static void inherit(struct ca_upstream *u, const struct ca_upstream *before)
{
	u->anchor = before->certs_n > 0 ? before->anchor : CA_ANCHOR_CORPORATE;
	for (size_t i = 1; i < u->certs_n; i++)
		for (size_t k = 1; k < before->certs_n; k++)
			if (pki_same_ca(u->certs[i], before->certs[k]))
				u->urls[i - 1] = before->urls[k - 1];
}

static void take_path(struct ca_upstream *u, const struct chain_path *p)
{
	*u = (struct ca_upstream){0};
	if (p->n == 1)
		return;
	u->certs_n = p->n;
	u->not_after_s = p->end_s;
	u->cas_below = p->delegates ? 2 : 1;
	for (size_t i = 0; i < p->n; i++) {
		u->certs[i] = p->certs[i];
		u->crls[i] = i + 1 < p->n ? p->crls[i + 1] : SPAN_EMPTY;
	}
}

static enum code check_profiles(
    const struct corporate *c, const struct ca_view *v, struct err *e)
{
	for (size_t i = 0; v != NULL && i < v->profiles_n; i++)
		if (v->profiles[i].usages == CA_USAGE_CA && !c->path.delegates)
			return err_set(e, E_CONFLICT,
			    "profile %.*s issues CA certificates, and the "
			    "chain's path lengths leave no room for them; ask "
			    "for path length 2, or remove the profile",
			    SPAN_ARG(v->profiles[i].name));
	return E_OK;
}

/* A renewal keeps the issuers; a rotation replaces those that do not fit. */
static enum code check_issuers(
    const struct pki_path *path, const struct ca_view *v, struct err *e)
{
	for (size_t i = 0; i < v->issuers_n; i++) {
		const struct ca_issuer *is = &v->issuers[i];
		struct chain_identity id;
		struct err why = {0};

		if (is->state == CA_ISSUER_ACTIVE && !ca_is_delegated(is) &&
		    is->not_after_s >= clock_unix_ms() / 1000 &&
		    chain_identity_of(is->cert, &id) &&
		    pki_path_allows_name(
			path, PKI_NAME_DIRECTORY, id.subject, &why) != E_OK)
			return err_set(e, E_DENIED,
			    "the chain does not permit the subject of issuer "
			    "%.*s; ask for directoryName constraints that do, "
			    "or for none: %s",
			    SPAN_ARG(is->name), why.text);
	}
	return E_OK;
}

/* Nodes keep to the chain's constraints under either anchor. */
static enum code check_names(const struct corporate *c,
    const struct corporate_for *f, struct buf *warnings, struct err *e)
{
	struct pki_path path = {0};
	enum code rc;

	for (size_t i = 0; i < c->path.n; i++)
		pki_path_add(&path, c->path.certs[i]);
	if (f->view == NULL)
		return pki_fit_domain(
		    &path, f->trust_domain, false, warnings, e);
	rc = pki_fit_view(&path, f->view, false, warnings, e);
	return rc == E_OK && span_eq(f->spki, f->view->root.spki)
		   ? check_issuers(&path, f->view, e)
		   : rc;
}

static enum code refuse_self_signed(const struct root_spec *spec, struct err *e)
{
	if (cli_value(spec->a, "--ca-key") == NULL)
		return err_set(e, E_INVAL,
		    "the only certificate for this CA's key is self-signed; "
		    "give the one that the corporate CA issued");
	if (spec->anchor != NULL || spec->crl_urls.n > 0)
		return cli_usage(e,
		    "the adopted CA is self-signed, so no corporate CA is "
		    "above it: leave out --anchor and --crl-url");
	return E_OK;
}

/* Adds that way out to a refusal, if the same files would pass then. */
static void suggest_own_anchor(
    const struct corporate *c, const struct corporate_for *f, struct err *e)
{
	struct corporate own = {.offer = c->offer};
	struct err why = {0}, refusal = *e;
	CLEANUP(buf_free) struct buf ignored = {0};

	own.offer.anchored = false;
	if (chain_check(&own.offer, &own.path, &ignored, &why) == E_OK)
		take_path(&own.upstream, &own.path);
	if (own.upstream.certs_n > 0 &&
	    pki_upstream_links(own.path.certs[0], &own.upstream, &why) &&
	    check_profiles(&own, f->view, &why) == E_OK &&
	    check_names(&own, f, &ignored, &why) == E_OK)
		err_set(e, refusal.code, "%s. The chain works as it is with %s",
		    refusal.text, chain_advice_of(&c->offer)->own_anchor);
}

/* A node outside Kubernetes may get a mesh later, so init cannot tell. */
static void suggest_protocols_only(
    const struct corporate *c, const char *how, struct err *e)
{
	struct corporate plain = {.offer = c->offer};
	struct err why = {0};
	CLEANUP(buf_free) struct buf ignored = {0};

	plain.offer.without_istio = true;
	if (chain_check(&plain.offer, &plain.path, &ignored, &why) == E_OK)
		err_append(e, 0, ". Without a mesh, add %s", how);
}

/* A path that Istio accepts is preferred also where no node serves Istio. */
static enum code find_path(struct corporate *c, const struct root_spec *spec,
    const struct corporate_for *f, struct buf *warnings, struct err *e)
{
	enum code rc = chain_check(&c->offer, &c->path, warnings, e);

	if (rc == E_INVAL &&
	    (f->view != NULL ? !served_ask(spec->a->session).istio
			     : f->protocols_only)) {
		c->offer.without_istio = true;
		rc = chain_check(&c->offer, &c->path, warnings, e);
	}
	if (rc == E_INVAL && c->offer.anchored)
		suggest_own_anchor(c, f, e);
	if (rc == E_INVAL && f->view == NULL &&
	    spec->terms->without_mesh != NULL &&
	    !cli_flag(spec->a, "--kube-context"))
		suggest_protocols_only(c, spec->terms->without_mesh, e);
	return rc;
}

enum code corporate_check(struct corporate *c, const struct root_spec *spec,
    const struct corporate_for *f, struct err *e)
{
	static const struct ca_upstream none;
	const struct ca_upstream *before =
	    f->before != NULL ? f->before : &none;
	const char *anchor = spec->anchor;
	uint32_t level = f->view != NULL ? f->view->level : ca_level_max();
	CLEANUP(buf_free) struct buf warnings = {0}, of_names = {0};
	enum code rc;

	c->offer.spki = f->spki;
	c->offer.advice = spec->terms->advice;
	c->offer.trust_domain = f->trust_domain;
	c->offer.now_s = clock_unix_ms() / 1000;
	c->offer.anchored = anchor != NULL ? strcmp(anchor, "own") != 0
					   : before->certs_n == 0 ||
						 ca_upstream_anchors(before);
	if ((rc = cli_level(spec->a, &level, e)) != E_OK)
		return rc;
	c->offer.crls_optional = level >= CA_LEVEL_1_2;
	rc = find_path(c, spec, f, &warnings, e);
	if (rc == E_OK && c->path.n == 1)
		rc = refuse_self_signed(spec, e);
	if (rc == E_OK) {
		take_path(&c->upstream, &c->path);
		inherit(&c->upstream, before);
		rc = corporate_settings(&c->upstream, spec, e);
	}
	if (rc == E_OK)
		rc = check_profiles(c, f->view, e);
	if (rc == E_OK)
		rc = check_names(c, f, &of_names, e);
	if (rc == E_OK && !f->quiet) {
		warn_chain(c, spec->terms->crl_url, &warnings);
		corporate_crls_warn(c, before, spec->terms->crl_url, &warnings);
		output_clauses(spec->err, buf_span(&warnings));
		output_warnings(spec->err, buf_span(&of_names));
	}
	return rc;
}

enum code corporate_check_again(struct session *s, const struct ca_view *v,
    const struct ca_upstream *u, struct err *e)
{
	CLEANUP(corporate_free) struct corporate c = {0};
	struct root_spec *spec = ROOT_SPEC(s->args);
	struct chain_identity ours;
	enum code rc = chain_identity_of(u->certs[0], &ours)
			   ? E_OK
			   : err_set(e, E_INVAL, "the chain is not in DER");

	spec->err = s->err;
	for (size_t i = 0; rc == E_OK && i < u->certs_n; i++)
		if (u->crls[i].len > 0)
			rc = add(c.offer.crls, &c.offer.crls_n, u->crls[i],
			    "CRLs", e);
	if (rc == E_OK)
		rc = corporate_recall(&c, s, u, true, e);
	if (rc == E_OK)
		rc = corporate_check(&c, spec,
		    &(struct corporate_for){.spki = ours.spki,
			.trust_domain = v->trust_domain,
			.view = v,
			.before = u},
		    e);
	return rc;
}

/* ---- The root that stands for it ---- */

static void note_subject(FILE *err, struct span asked, struct span got)
{
	CLEANUP(buf_free) struct buf one = {0}, other = {0};

	if (asked.len > 0 && pki_dn_text(&one, asked, NULL) == E_OK &&
	    pki_dn_text(&other, got, NULL) == E_OK &&
	    !span_eq(buf_span(&one), buf_span(&other)))
		fprintf(err,
		    "Warning: the certificate's subject is %.*s, not %.*s; "
		    "the certificate's is used.\n",
		    SPAN_ARG(buf_span(&other)), SPAN_ARG(buf_span(&one)));
}

enum code corporate_root(struct buf *der, struct corporate *c,
    const struct root_spec *spec, EVP_PKEY *key, struct span asked,
    struct err *e)
{
	struct pki_root_plan plan = {.now_s = c->offer.now_s,
	    .not_after_s = c->path.n == 1 ? c->path.end_s : 0};
	enum code rc = pki_root_plan_like(&plan, key, c->path.certs[0], e);

	if (rc == E_OK)
		rc = pki_root_make_as(der, key, &plan, e);
	if (rc != E_OK)
		return rc;
	note_subject(spec->err, asked, plan.subject);
	/* What the first node would otherwise refuse when it starts. */
	return c->upstream.certs_n == 0 ||
		       pki_upstream_links(buf_span(der), &c->upstream, e)
		   ? E_OK
		   : E_INVAL;
}

/* ---- Output ---- */

void corporate_print(FILE *f, const struct ca_upstream *u)
{
	CLEANUP(buf_free) struct buf name = {0};
	char until[32];

	if (u->certs_n == 0)
		return;
	for (size_t i = 0; i < u->certs_n; i++)
		fprintf(f, "  %-9s %s\n", i == 0 ? "CA" : "under",
		    subject_text(&name, u->certs[i]));
	time_said(until, u->not_after_s);
	fprintf(f, "  expires   %s\n  anchor    %s\n", until,
	    ca_upstream_anchors(u)
		? "corporate: workloads trust the corporate root"
		: "own: workloads trust only this CA");
}

json_t *corporate_json(const struct ca_upstream *u)
{
	CLEANUP(buf_free) struct buf name = {0};
	json_t *subjects;
	char until[32];

	if (u->certs_n == 0)
		return NULL;
	subjects = json_array();
	for (size_t i = 0; i < u->certs_n; i++)
		json_array_append_new(
		    subjects, json_string(subject_text(&name, u->certs[i])));
	time_text_s(until, u->not_after_s);
	return json_pack("{s:o, s:s, s:s}", "subjects", subjects, "not_after",
	    until, "anchor", ca_anchor_word(u->anchor));
}
