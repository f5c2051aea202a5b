#include "cli/issuers/shared_cert.h"

#include <string.h>

#include "base/clock.h"
#include "base/text.h"
#include "ca/apply/shared.h"
#include "ca/model/subject.h"
#include "cli/term/output.h"
#include "pki/crl_series.h"
#include "pki/fit.h"
#include "pki/shared_limits.h"

/* Of the 1 MiB that an operator's request may have. */
#define ALL_SERIES_MAX ((size_t)800 * 1024)

/* ---- Names ---- */

/* Also a revoked one: its successor must not be wider. */
static struct span last_cert(const struct ca_view *v)
{
	const struct ca_issuer *last = NULL;

	for (size_t i = 0; i < v->issuers_n; i++)
		if (ca_is_shared(&v->issuers[i]) &&
		    (last == NULL || v->issuers[i].added_ms > last->added_ms))
			last = &v->issuers[i];
	return last != NULL ? last->cert : SPAN_EMPTY;
}

/* Of the other options of `issuer share`.  The issuer would permit only a
 * top-level domain of that name, for years. */
static bool is_keyword(struct span name)
{
	return cli_means_all(&name, 1) || span_eq_str(name, "none") ||
	       span_eq_str(name, "names") || span_eq_str(name, "yes");
}

static enum code read_restriction(const struct cli_args *a,
    const struct ca_view *v, struct buf *out, struct err *e)
{
	struct span names[CA_LIST_MAX];
	struct err why = {0};
	size_t n;
	enum code rc = cli_list(a, "--permit", names, CA_LIST_MAX, &n, e);

	if (rc != E_OK || cli_means_all(names, n))
		return rc;
	for (size_t i = 0; i < n; i++)
		if (is_keyword(names[i]))
			return cli_usage(e,
			    "--permit: \"%.*s\" is a keyword, not a domain; "
			    "give domains and networks, or the one word any",
			    SPAN_ARG(names[i]));
	/* It is a country's domain too, so release 1.2.0 was right to take it.
	 */
	if (n == 1 && span_eq_str(names[0], "no"))
		(void)fputs("Warning: --permit no restricts the issuer to the "
			    "top-level domain .no. For no restriction, give "
			    "--permit any.\n",
		    a->err);
	if (cli_nth(a, "--permit", 0) == NULL) {
		buf_add_span(out, shared_restriction_of(last_cert(v)));
		return buf_check(out, e);
	}
	if (n == 0)
		return cli_usage(
		    e, "--permit is empty: give domains and networks, or any");
	return shared_restriction_make(out, v, names, n, &why) == E_OK
		   ? E_OK
		   : cli_usage(e, "--permit: %s", why.text);
}

/* Without the option, a successor excludes no less than its predecessor. */
static enum code read_exclusion(const struct cli_args *a,
    const struct ca_view *v, enum shared_exclusion *out, struct err *e)
{
	const char *word = cli_value(a, "--exclude-nodes");

	*out = SHARED_EXCLUDES_NAMES;
	if (word == NULL
		? shared_exclusion_of(last_cert(v)) == SHARED_EXCLUDES_ALL
		: strcmp(word, "yes") == 0)
		*out = SHARED_EXCLUDES_ALL;
	else if (word != NULL && strcmp(word, "no") == 0)
		*out = SHARED_EXCLUDES_NOTHING;
	else if (word != NULL && strcmp(word, "names") != 0)
		return cli_usage(e,
		    "--exclude-nodes %s: expected yes or no, or names", word);
	return E_OK;
}

enum code shared_cert_compare(struct session *s, bool *same, struct err *e)
{
	enum shared_exclusion exclusion;
	const struct ca_issuer *is;
	const struct ca_view *v;
	CLEANUP(buf_free) struct buf asked = {0};
	enum code rc = session_seen(s, &v, e);

	if (rc != E_OK ||
	    (rc = read_exclusion(s->args, v, &exclusion, e)) != E_OK)
		return rc;
	is = ca_shared_newest(v, clock_unix_ms() / 1000);
	if (cli_flag(s->args, "--exclude-nodes") && is != NULL)
		*same &= shared_exclusion_of(is->cert) == exclusion;
	if (cli_nth(s->args, "--permit", 0) == NULL)
		return E_OK;
	rc = read_restriction(s->args, v, &asked, e);
	*same &= is != NULL &&
		 span_eq(buf_span(&asked), shared_restriction_of(is->cert));
	return rc;
}

static void note_subtree(void *found, struct span base)
{
	(void)base;
	*(bool *)found = true;
}

static enum code fit(const struct ca_view *v, struct span cert,
    const struct ca_profile *p, struct buf *warnings, struct err *e)
{
	const struct pki_path path = {.certs = {cert}, .n = 1};
	bool limits_ip = false;

	pki_path_each_subtree(&path, PKI_NAME_IP, note_subtree, &limits_ip);
	if (limits_ip && p->networks_n > 0)
		buf_add_str(warnings,
		    "Warning: Envoy will reject long-lived certificates with "
		    "an IP address, because it does not support the shared "
		    "issuer's IP constraints. Give its peers DNS names only, "
		    "or run quorate issuer share --permit any --exclude-nodes "
		    "names.\n");
	return pki_fit_profile(&path, v->trust_domain, p, warnings, e);
}

/* Without a DNS name, Java applies DNS constraints to a common name, also to
 * one of a single label. */
static bool java_rejects(struct span cert, const struct span *fields, size_t n)
{
	const struct pki_path path = {.certs = {cert}, .n = 1};
	struct subject_field f;

	for (size_t i = 0; i < n; i++)
		if (subject_field_read(fields[i], true, &f, NULL) == E_OK &&
		    f.type == SUBJECT_CN &&
		    memchr(f.bytes, ' ', f.len) == NULL &&
		    memchr(f.bytes, '@', f.len) == NULL &&
		    pki_path_allows_name(
			&path, PKI_NAME_DNS, subject_value(&f), NULL) != E_OK)
			return true;
	return false;
}

enum code shared_cert_fits(FILE *f, const struct ca_view *v, struct span cert,
    const struct ca_profile *p, struct err *e)
{
	CLEANUP(buf_free) struct buf warnings = {0};
	struct err why = {0};
	enum code rc = fit(v, cert, p, &warnings, &why);

	if (java_rejects(cert, p->subject, p->subject_n) ||
	    java_rejects(cert, p->allowed_subject, p->allowed_subject_n))
		buf_printf(&warnings,
		    "Warning: Java will reject certificates of profile %.*s "
		    "that have a one-word CN and no DNS name, because the "
		    "shared issuer permits only some domains. Give them a DNS "
		    "name, or an email address as the CN.\n",
		    SPAN_ARG(p->name));
	if (rc == E_OK)
		output_warnings(f, buf_span(&warnings));
	if (rc == E_OK)
		return E_OK;
	return err_set(e, rc,
	    "%s; lower the profile's --ttl-max to 6d, or widen the issuer "
	    "with quorate issuer share --permit or --exclude-nodes %s",
	    why.text,
	    shared_exclusion_of(cert) == SHARED_EXCLUDES_ALL
		? "names"
		: "no, with which a leaked key can pass for istiod");
}

void shared_cert_warn(
    FILE *f, const struct ca_view *v, const struct ca_node *only)
{
	CLEANUP(buf_free) struct buf lines = {0};

	shared_warnings(&lines, v, only, clock_unix_ms() / 1000);
	output_clauses(f, buf_span(&lines));
}

/* ---- Signing ---- */

static struct issuer_plan plan_of(struct session *s, const struct ca_view *v)
{
	struct issuer_plan p =
	    issuer_plan_of(v, span_str(CA_SHARED_NAME), clock_unix_ms() / 1000);

	p.root_key = s->root_key;
	p.flags = PKI_SHARED;
	if (v->level < CA_LEVEL_1_2)
		return p;
	for (size_t i = 0; p.exts.crl_url.len == 0 && i < v->profiles_n; i++)
		if (ca_profile_is_long(&v->profiles[i]))
			p.exts.crl_url = v->profiles[i].status.crl;
	if (p.exts.crl_url.len > 0)
		p.flags |= PKI_OWN_CRL;
	return p;
}

static enum code check_profiles(
    FILE *f, const struct ca_view *v, struct span cert, struct err *e)
{
	enum code rc = E_OK;

	for (size_t i = 0; rc == E_OK && i < v->profiles_n; i++)
		if (ca_profile_is_long(&v->profiles[i]))
			rc = shared_cert_fits(f, v, cert, &v->profiles[i], e);
	return rc;
}

/* A profile that no longer fits must not keep a leaked key in use.  Returns
 * whether there is one. */
static bool warn_of_profiles(FILE *f, const struct ca_view *v, struct span cert)
{
	CLEANUP(buf_free) struct buf lines = {0};
	struct err why;
	bool any = false;

	for (size_t i = 0; i < v->profiles_n; i++) {
		if (!ca_profile_is_long(&v->profiles[i]) ||
		    shared_cert_fits(f, v, cert, &v->profiles[i], &why) == E_OK)
			continue;
		buf_printf(&lines, "quorate: warning: %s\n", why.text);
		any = true;
	}
	output_warnings(f, buf_span(&lines));
	return any;
}

/* A plain successor must serve the profiles that its predecessor served.  The
 * status warns of what it then lacks. */
static bool cuts_off_profiles(
    const struct cli_args *a, const struct ca_view *v, struct span cert)
{
	CLEANUP(buf_free) struct buf warnings = {0};
	bool cuts = false;

	if (cli_flag(a, "--permit") || cli_flag(a, "--exclude-nodes") ||
	    shared_exclusion_of(last_cert(v)) != SHARED_EXCLUDES_NOTHING)
		return false;
	for (size_t i = 0; !cuts && i < v->profiles_n; i++)
		cuts =
		    ca_profile_is_long(&v->profiles[i]) &&
		    (fit(v, cert, &v->profiles[i], &warnings, NULL) != E_OK ||
			warnings.len > 0);
	return cuts;
}

static enum code sign(struct session *s, const struct ca_view *v,
    struct span spki, enum shared_exclusion exclusion, struct buf *der,
    struct err *e)
{
	CLEANUP(buf_free) struct buf restriction = {0};
	CLEANUP(buf_free) struct buf constraints = {0};
	struct issuer_plan p = plan_of(s, v);
	enum code rc = read_restriction(s->args, v, &restriction, e);

	shared_constraints_put(
	    &constraints, v, buf_span(&restriction), exclusion);
	p.constraints = buf_span(&constraints);
	der->len = 0;
	if (rc == E_OK && (rc = buf_check(&constraints, e)) == E_OK &&
	    (rc = issuer_plan_check(&p, e)) == E_OK)
		rc = issuer_cert_make(der, &p, spki, p.from_s,
		    issuer_plan_life_s(&p, p.from_s, CA_SHARED_LIFE_S), e);
	return rc;
}

enum code shared_cert_make(struct session *s, const struct ca_view *v,
    struct span spki, struct buf *der, struct buf *series, bool *force,
    struct err *e)
{
	const struct issuer_plan p = plan_of(s, v);
	enum shared_exclusion exclusion;
	enum code rc = read_exclusion(s->args, v, &exclusion, e);

	if (rc == E_OK)
		rc = sign(s, v, spki, exclusion, der, e);
	if (rc == E_OK && cuts_off_profiles(s->args, v, buf_span(der)))
		rc = sign(s, v, spki, SHARED_EXCLUDES_NOTHING, der, e);
	if (rc == E_OK && cli_flag(s->args, "--rotate") &&
	    !cli_flag(s->args, "--permit"))
		*force = warn_of_profiles(s->err, v, buf_span(der));
	else if (rc == E_OK)
		rc = check_profiles(s->err, v, buf_span(der), e);
	if (rc == E_OK && (p.flags & PKI_OWN_CRL) != 0)
		rc = crl_series_make(series, &p, buf_span(der), e);
	return rc;
}

/* The certificate does not always show which exclusion was asked for. */
static enum code check_limits(struct issuer_plan p, const struct ca_view *v,
    struct span cert, struct err *e)
{
	CLEANUP(buf_free) struct buf constraints = {0};
	enum code rc = E_CONFLICT;

	for (enum shared_exclusion x = SHARED_EXCLUDES_NOTHING;
	     rc == E_CONFLICT && x <= SHARED_EXCLUDES_ALL; x++) {
		buf_clear(&constraints);
		shared_constraints_put(
		    &constraints, v, shared_restriction_of(cert), x);
		p.constraints = buf_span(&constraints);
		if ((rc = buf_check(&constraints, e)) == E_OK)
			rc = issuer_cert_check(
			    &p, cert, ISSUER_END | ISSUER_LIMITS, e);
	}
	return rc;
}

enum code shared_cert_check(struct session *s, const struct ca_view *v,
    struct span cert, bool fresh, struct err *e)
{
	const struct issuer_plan p = plan_of(s, v);

	return fresh ? check_limits(p, v, cert, e)
		     : issuer_cert_check(&p, cert, 0, e);
}

enum code shared_cert_serves(FILE *f, const struct ca_view *v, struct span cert,
    bool force, struct err *e)
{
	if (!force)
		return check_profiles(f, v, cert, e);
	(void)warn_of_profiles(f, v, cert);
	return E_OK;
}

enum code shared_cert_again(struct session *s, const struct ca_view *v,
    const struct ca_issuer *is, struct buf *der, struct buf *series,
    struct err *e)
{
	const struct issuer_plan p = plan_of(s, v);
	size_t active = 0;
	enum code rc = issuer_cert_again(der, &p, is->cert, e);

	if (rc == E_OK && (p.flags & PKI_OWN_CRL) != 0)
		rc = crl_series_make(series, &p, buf_span(der), e);
	for (size_t i = 0; i < v->issuers_n; i++)
		active += ca_is_shared(&v->issuers[i]) &&
			  v->issuers[i].state == CA_ISSUER_ACTIVE &&
			  v->issuers[i].not_after_s >= p.from_s;
	if (rc != E_OK || active * series->len <= ALL_SERIES_MAX)
		return rc;
	return err_set(e, E_CONFLICT,
	    "%zu shared issuers are active, and this root's CRLs for only %zu "
	    "fit a log entry: run quorate issuer retire KEY-ID for the oldest, "
	    "then this command again",
	    active, ALL_SERIES_MAX / series->len);
}
