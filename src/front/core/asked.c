#include "front/core/asked.h"

#include <string.h>

#include "base/network.h"
#include "base/shown.h"
#include "base/text.h"
#include "ca/apply/subject.h"
#include "ca/model/names.h"

#define COMMON_NAME_MAX 64 /* RFC 5280, A.1 */

/* ---- Lists ---- */

static bool comes_before(struct span a, struct span b)
{
	size_t len = a.len < b.len ? a.len : b.len;
	int order = a.len == 0 || b.len == 0 ? 0 : memcmp(a.p, b.p, len);

	return order < 0 || (order == 0 && a.len < b.len);
}

/* False: the list is full. */
static bool add_name(struct span list[CA_LIST_MAX], size_t *n, struct span name)
{
	size_t at = 0;

	while (at < *n && comes_before(list[at], name))
		at++;
	if (at < *n && span_eq(list[at], name))
		return true;
	if (*n == CA_LIST_MAX)
		return false;
	memmove(list + at + 1, list + at, (*n - at) * sizeof(*list));
	list[at] = name;
	++*n;
	return true;
}

static enum code too_many(struct err *e)
{
	return err_set(e, E_INVAL,
	    "the request has more than %d names of one type", CA_LIST_MAX);
}

/* *old takes over made, if that is whole. */
static enum code replace(struct buf *old, struct buf *made, struct err *e)
{
	enum code rc = buf_check(made, e);

	buf_free(rc == E_OK ? old : made);
	if (rc == E_OK)
		*old = *made;
	return rc;
}

/* ---- Hosts ---- */

/* Devices often give their name nowhere else. */
static enum code take_host_name(
    struct ca_issue *i, struct pki_csr *csr, struct err *e)
{
	struct span name = buf_span(&csr->common_name), host = name, ip;
	char shown[TEXT_SHOWN_MAX];
	uint8_t octets[16];

	if (name.len == 0 || i->usages == CA_USAGE_CA || span_eq(name, i->uri))
		return E_OK;
	text_shown(shown, name);
	text_lower(csr->common_name.p, name.len);
	if (name.len <= COMMON_NAME_MAX)
		i->common_name = name;
	if ((ip = address_octets(name, octets)).len > 0) {
		pki_csr_add_ip(csr, ip);
		return buf_check(&csr->ip, e);
	}
	(void)span_skip(&host, "*.");
	if (!name_is_host(host))
		return err_set(e, E_INVAL,
		    "the common name is neither a host name nor an IP address: "
		    "\"%s\"; omit it, or allow it with quorate profile set "
		    "--allow-subject",
		    shown);
	i->dns[i->dns_n++] = name;
	return E_OK;
}

static enum code take_hosts(
    struct ca_issue *i, struct pki_csr *csr, struct err *e)
{
	struct span dns = buf_span(&csr->dns);
	enum code rc = take_host_name(i, csr, e);
	struct reader ip;
	bool fit = true;

	text_lower(csr->dns.p, dns.len);
	while (fit && dns.len > 0)
		fit = add_name(i->dns, &i->dns_n, name_next_part(&dns, ','));
	reader_init(&ip, buf_span(&csr->ip));
	while (fit && ip.left > 0 && !ip.bad)
		fit = add_name(i->ip, &i->ip_n, read_span(&ip, read_u8(&ip)));
	return fit ? rc : too_many(e);
}

/* ---- Strict profiles ---- */

/* The common name is a host if the profile gives that host.  Otherwise it is a
 * subject field if the profile gives that, or else whichever it looks like, so
 * that the refusal names the right option. */
static bool is_host(
    const struct ca_view *v, const struct ca_profile *p, struct span name)
{
	uint8_t lower[CA_DNS_MAX], octets[16];
	struct span host = span_of(lower, name.len), ip;
	struct subject_field f;
	struct ca_result r;

	if (name.len == 0 || name.len > sizeof(lower))
		return false;
	for (size_t k = 0; k < p->subject_n; k++)
		if (subject_field_read(p->subject[k], false, &f, NULL) ==
			E_OK &&
		    f.type == SUBJECT_CN)
			return false;
	memcpy(lower, name.p, name.len);
	text_lower(lower, name.len);
	ip = address_octets(host, octets);
	if (ip.len > 0 ? ca_profile_gives_ip(v, p, ip, &r)
		       : ca_profile_gives_dns(v, p, host, &r))
		return true;
	if (ca_profile_gives_field(p, SUBJECT_CN, name))
		return false;
	(void)span_skip(&host, "*.");
	return ip.len > 0 ||
	       (name_is_host(host) && memchr(lower, '.', name.len) != NULL);
}

/* Case counts only before the @ (RFC 5280 §7.5). */
static void lower_domains(struct buf *list)
{
	bool domain = false;

	for (size_t k = 0; k < list->len; k++) {
		domain = list->p[k] == '@' || (domain && list->p[k] != ',');
		if (domain)
			text_lower(list->p + k, 1);
	}
}

/* An address in the subject is also an alternative name (RFC 5280 §4.1.2.6). */
static enum code take_emails(struct ca_issue *i, struct pki_csr *csr,
    const struct ca_profile *p, struct err *e)
{
	struct span name = buf_span(&csr->common_name), all[CA_LIST_MAX], rest;
	struct span field =
	    subject_find(buf_span(&csr->subject), SUBJECT_EMAIL);
	struct buf sorted = {0};
	size_t n = 0;

	if (field.len > 0)
		pki_csr_add_email(csr, field);
	if (ca_profile_gives_email(p, name))
		pki_csr_add_email(csr, name);
	lower_domains(&csr->emails);
	for (rest = buf_span(&csr->emails); rest.len > 0;)
		if (!add_name(all, &n, name_next_part(&rest, ',')))
			return too_many(e);
	for (size_t k = 0; k < n; k++) {
		buf_add_str(&sorted, k > 0 ? "," : "");
		buf_add_span(&sorted, all[k]);
	}
	sorted.failed |= csr->emails.failed;
	if (replace(&csr->emails, &sorted, e) != E_OK)
		return E_NOMEM;
	i->emails = buf_span(&csr->emails);
	return i->emails.len <= CA_EMAILS_MAX
		   ? E_OK
		   : err_set(e, E_INVAL,
			 "the email addresses have more than %d characters",
			 CA_EMAILS_MAX);
}

/* The profile's fixed fields, then the others that were asked for.  A common
 * name that is a host stays in csr->common_name. */
static enum code take_subject(struct ca_issue *i, struct pki_csr *csr,
    const struct ca_view *v, const struct ca_profile *p, struct err *e)
{
	struct span name = buf_span(&csr->common_name), value;
	bool host = is_host(v, p, name);
	struct buf lines = {0};
	enum subject_type is;

	for (enum subject_type t = 0; t < SUBJECT_TYPES; t++) {
		struct span asked = buf_span(&csr->subject);

		ca_profile_add_fixed(&lines, p, t);
		while (subject_next_line(&asked, &is, &value)) {
			if (is != t ||
			    subject_has(buf_span(&lines), t, value) ||
			    (host && t == SUBJECT_CN && span_eq(value, name)))
				continue;
			subject_add_line(&lines, t, value);
		}
	}
	if (!host)
		buf_clear(&csr->common_name);
	if (replace(&csr->subject, &lines, e) != E_OK)
		return E_NOMEM;
	i->subject = buf_span(&csr->subject);
	return E_OK;
}

/* cert-manager asks for keyEncipherment whatever the key is, and RFC 8813 §3
 * forbids it for a key that cannot encipher. */
static uint32_t key_usages_for(const struct ca_issue *i,
    const struct pki_csr *csr, const struct ca_profile *p)
{
	uint32_t allowed = ca_profile_key_usages(p);
	uint32_t possible = ca_key_usages_of(ca_key_kind(i->spki));

	if (csr->key_usages == 0)
		return allowed & possible;
	return csr->key_usages &
	       ~(CA_KU_KEY_ENCIPHERMENT & allowed & ~possible);
}

static enum code take_strictly(struct ca_issue *i, struct pki_csr *csr,
    const struct ca_view *v, const struct ca_profile *p, struct err *e)
{
	enum code rc;

	if (csr->extra_field.len + csr->extra.len > 0)
		return err_set(e, E_INVAL, "%.*s",
		    SPAN_ARG(
			csr->extra.len > 0 ? csr->extra : csr->extra_field));
	i->key_usages = key_usages_for(i, csr, p);
	rc = take_emails(i, csr, p, e);
	return rc == E_OK ? take_subject(i, csr, v, p, e) : rc;
}

/* ---- Requests ---- */

/* What cannot be given is refused, and not left out (ADR 35). */
static enum code check_kinds(
    const struct pki_csr *csr, bool strict, struct err *e)
{
	struct span emails = buf_span(&csr->emails);
	char shown[TEXT_SHOWN_MAX];

	if (csr->many_uris || csr->other_names)
		return err_set(e, E_INVAL,
		    "a certificate may contain only DNS names, IP addresses, "
		    "email addresses and at most one SPIFFE ID, and the "
		    "request "
		    "has %s",
		    csr->many_uris ? "several URIs" : csr->other_name);
	if (csr->other_usages)
		return err_set(e, E_INVAL,
		    "the only supported extended key usages are serverAuth, "
		    "clientAuth, emailProtection and OCSPSigning, and the "
		    "request has %s",
		    csr->other_usage);
	if (!strict && emails.len > 0)
		return err_set(e, E_INVAL,
		    "a certificate of this profile may contain only DNS names, "
		    "IP addresses and a SPIFFE ID; allow %s with quorate "
		    "profile set --email",
		    text_shown(shown, name_next_part(&emails, ',')));
	if (!strict && (csr->usages & CA_USAGES_STRICT) != 0)
		return err_set(e, E_INVAL,
		    "this profile does not allow the extended key usage %s "
		    "(quorate profile set --usage)",
		    (csr->usages & CA_USAGE_EMAIL) != 0 ? "emailProtection"
							: "OCSPSigning");
	return E_OK;
}

enum code asked_take(struct ca_issue *i, struct pki_csr *csr,
    const struct ca_view *v, const struct ca_profile *p, struct err *e)
{
	bool strict = p != NULL && p->strict;
	enum code rc = check_kinds(csr, strict, e);

	i->uri = buf_span(&csr->uri);
	i->spki = buf_span(&csr->spki);
	i->usages = csr->usages;
	if (i->usages == 0 && p != NULL) /* a CA is asked for as such */
		i->usages = ca_profile_usages(p) & ~(uint32_t)CA_USAGE_CA;
	if (rc == E_OK && strict)
		rc = take_strictly(i, csr, v, p, e);
	return rc == E_OK ? take_hosts(i, csr, e) : rc;
}

enum code asked_add_field(
    struct pki_csr *csr, enum subject_type t, struct span value, struct err *e)
{
	enum code rc = subject_value_check(t, value, e);

	if (rc != E_OK)
		return rc;
	if (csr->subject.len > CA_SUBJECT_MAX)
		return err_set(e, E_INVAL, "the subject has more than %d bytes",
		    CA_SUBJECT_MAX);
	if (t == SUBJECT_CN) {
		buf_clear(&csr->common_name);
		buf_add_span(&csr->common_name, value);
	}
	subject_add_line(&csr->subject, t, value);
	rc = buf_check(&csr->common_name, e);
	return rc == E_OK ? buf_check(&csr->subject, e) : rc;
}

enum code asked_set_subject(struct pki_csr *csr, const struct ca_profile *p,
    struct span name, struct err *e)
{
	struct subject_reader r = subject_reader_of(name);
	char shown[TEXT_SHOWN_MAX];
	struct subject_field f;
	struct span text;
	enum code rc = E_OK;

	pki_csr_clear_subject(csr);
	while (rc == E_OK && subject_reader_next(&r, &text) &&
	       (rc = subject_field_read(text, false, &f, e)) == E_OK) {
		if ((p == NULL || !p->strict) &&
		    (f.type != SUBJECT_CN || csr->common_name.len > 0))
			return err_set(e, E_DENIED,
			    "this profile allows only one common name in the "
			    "subject, and not \"%s\" (quorate profile set "
			    "--allow-subject)",
			    text_shown(shown, text));
		rc = asked_add_field(csr, f.type, subject_value(&f), e);
	}
	return rc;
}
