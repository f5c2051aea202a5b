#include "ca/model/names.h"

#include <string.h>

#include "ca/model/types.h"

struct span name_next_part(struct span *s, char separator)
{
	const uint8_t *end =
	    s->len > 0 ? memchr(s->p, separator, s->len) : NULL;
	struct span part = *s;

	if (end == NULL) {
		*s = SPAN_EMPTY;
		return part;
	}
	part.len = (size_t)(end - s->p);
	*s = span_of(end + 1, s->len - part.len - 1);
	return part;
}

static bool is_letter_or_digit(uint8_t c)
{
	return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9');
}

/* A label, but for its length. */
static bool is_word(struct span s)
{
	if (s.len == 0 || s.p[0] == '-' || s.p[s.len - 1] == '-')
		return false;
	for (size_t i = 0; i < s.len; i++)
		if (!is_letter_or_digit(s.p[i]) && s.p[i] != '-')
			return false;
	return true;
}

bool name_is_label(struct span s)
{
	return s.len <= CA_NAME_MAX && is_word(s);
}

static bool is_dotted(struct span s, bool (*is_part)(struct span))
{
	if (s.len == 0 || s.len > CA_DNS_MAX || s.p[s.len - 1] == '.')
		return false;
	while (s.len > 0)
		if (!is_part(name_next_part(&s, '.')))
			return false;
	return true;
}

bool name_is_object(struct span s)
{
	return is_dotted(s, is_word);
}

static struct span last_label(struct span s)
{
	struct span last;

	do
		last = name_next_part(&s, '.');
	while (s.len > 0);
	return last;
}

/* As inet_aton(3) reads a part of an address: decimal, octal or hexadecimal. */
static bool is_number(struct span label)
{
	bool hex = span_skip(&label, "0x");

	for (size_t i = 0; i < label.len; i++) {
		uint8_t c = label.p[i];

		if ((c < '0' || c > '9') && (!hex || c < 'a' || c > 'f'))
			return false;
	}
	return true;
}

bool name_is_host(struct span s)
{
	return is_dotted(s, name_is_label) && !is_number(last_label(s));
}

uint32_t name_account_level(struct span account)
{
	while (account.len > 0)
		if (name_next_part(&account, '.').len > CA_NAME_MAX)
			return CA_LEVEL_1_1;
	return CA_LEVEL_1_0;
}

uint32_t name_host_level(struct span host)
{
	struct span last = last_label(host);

	return last.len > 0 && last.p[0] >= '0' && last.p[0] <= '9'
		   ? CA_LEVEL_1_1
		   : CA_LEVEL_1_0;
}

static bool is_stars(struct span label)
{
	return span_eq_str(label, "*") || span_eq_str(label, "**");
}

bool name_is_pattern(struct span s)
{
	struct span suffix = s;

	return name_is_host(
	    is_stars(name_next_part(&suffix, '.')) ? suffix : s);
}

bool name_covers(struct span pattern, struct span host)
{
	struct span suffix = pattern, stars = name_next_part(&suffix, '.');

	if (!is_stars(stars))
		return span_eq(pattern, host);
	do
		(void)name_next_part(&host, '.');
	while (stars.len == 2 && host.len > suffix.len);
	return span_eq(suffix, host);
}

enum code name_check_domain(struct span td, struct err *e)
{
	bool dot = true; /* before it, and behind the last one */

	if (td.len == 0)
		return err_set(e, E_INVAL, "the trust domain is empty");
	if (td.len > CA_TRUST_DOMAIN_MAX)
		return err_set(e, E_INVAL,
		    "the trust domain has %zu characters, at most %d", td.len,
		    CA_TRUST_DOMAIN_MAX);
	for (size_t i = 0; i < td.len; i++) {
		if (td.p[i] == '.' && (dot || i + 1 == td.len))
			return err_set(e, E_INVAL,
			    "the trust domain has a leading, trailing or "
			    "doubled dot");
		dot = td.p[i] == '.';
		if (!is_letter_or_digit(td.p[i]) && !dot && td.p[i] != '-' &&
		    td.p[i] != '_')
			return err_set(e, E_INVAL,
			    "the trust domain may contain only a-z, 0-9, '.', "
			    "'-' and '_'");
	}
	return E_OK;
}

static enum code check_account(struct span ns, struct span sa, struct err *e)
{
	if (!name_is_label(ns))
		return err_set(e, E_INVAL,
		    "the namespace of a SPIFFE ID must be a DNS label");
	if (!name_is_object(sa))
		return err_set(e, E_INVAL,
		    "the service account of a SPIFFE ID must be a Kubernetes "
		    "name: at most 253 of a-z, 0-9, '-' and '.'");
	return E_OK;
}

bool account_parse(struct span text, struct spiffe_id *out)
{
	out->ns = name_next_part(&text, '/');
	out->sa = text;
	return check_account(out->ns, out->sa, NULL) == E_OK;
}

bool account_is_pattern(struct span text)
{
	struct span ns = name_next_part(&text, '/');

	return (span_eq_str(ns, "*") || name_is_label(ns)) &&
	       (span_eq_str(text, "*") || name_is_object(text));
}

bool namespace_is_system(struct span ns)
{
	return span_eq_str(ns, "kube-system") ||
	       span_eq_str(ns, "istio-system");
}

bool account_covers(struct span pattern, const struct spiffe_id *id)
{
	struct span ns = name_next_part(&pattern, '/');

	return (span_eq_str(ns, "*") ? !namespace_is_system(id->ns)
				     : span_eq(ns, id->ns)) &&
	       (span_eq_str(pattern, "*") || span_eq(pattern, id->sa));
}

enum code spiffe_parse(struct span uri, struct span trust_domain,
    struct spiffe_id *out, struct err *e)
{
	static const char scheme[] = "spiffe://";
	const size_t n = sizeof(scheme) - 1;
	struct span rest, td, ns_word, sa_word;

	if (uri.len < n || memcmp(uri.p, scheme, n) != 0)
		return err_set(
		    e, E_INVAL, "a SPIFFE ID must begin with %s", scheme);
	if (uri.len > CA_URI_MAX)
		return err_set(e, E_INVAL,
		    "the SPIFFE ID has %zu characters, at most %d", uri.len,
		    CA_URI_MAX);
	rest = span_of(uri.p + n, uri.len - n);
	td = name_next_part(&rest, '/');
	ns_word = name_next_part(&rest, '/');
	out->ns = name_next_part(&rest, '/');
	sa_word = name_next_part(&rest, '/');
	out->sa = rest; /* a further slash is no part of a DNS name */
	if (!span_eq(td, trust_domain))
		return err_set(e, E_INVAL,
		    "the SPIFFE ID is not in trust domain %.*s",
		    (int)trust_domain.len, (const char *)trust_domain.p);
	if (!span_eq_str(ns_word, "ns") || !span_eq_str(sa_word, "sa"))
		return err_set(e, E_INVAL,
		    "the SPIFFE ID is not spiffe://TRUST-DOMAIN/ns/NAMESPACE/"
		    "sa/SERVICE-ACCOUNT");
	return check_account(out->ns, out->sa, e);
}

enum code spiffe_format(struct buf *out, struct span td, struct span ns,
    struct span sa, struct err *e)
{
	enum code rc = name_check_domain(td, e);

	if (rc == E_OK)
		rc = check_account(ns, sa, e);
	if (rc != E_OK)
		return rc;
	buf_add_str(out, "spiffe://");
	buf_add_span(out, td);
	buf_add_str(out, "/ns/");
	buf_add_span(out, ns);
	buf_add_str(out, "/sa/");
	buf_add_span(out, sa);
	return buf_check(out, e);
}

struct span spiffe_namespace_of(struct span uri)
{
	for (int part = 0; part < 4; part++)
		(void)name_next_part(&uri, '/');
	return name_next_part(&uri, '/');
}
