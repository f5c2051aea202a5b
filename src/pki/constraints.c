#include "pki/constraints.h"

#include <string.h>

#include "base/network.h"
#include "base/shown.h"
#include "ca/model/names.h"
#include "ca/model/subject.h"
#include "pki/dn.h"
#include "pki/internal.h"
#include "pki/issuer_name.h"

#define SHOWN_MAX 100 /* three such texts and a sentence fit an error */

/* ---- Reading a CA certificate ---- */

/* Spans borrow from the certificate. */
struct limits {
	struct span issuer, subject;     /* Names */
	struct span permitted, excluded; /* the contents of GeneralSubtrees */
	struct span purposes;            /* OIDs; empty: any */
};

struct subtree {
	unsigned type;
	struct span base;
	bool bounded; /* it has a minimum or maximum, which §4.2.1.10 forbids */
};

static bool take_subtree(struct span *list, struct subtree *out)
{
	struct span one, minimum;

	if (!der_take(list, DER_SEQUENCE, &one, NULL) || one.len == 0 ||
	    (one.p[0] & 0xc0) != DER_CONTEXT_0)
		return false;
	out->type = one.p[0] & 0x1fU;
	if (!der_take(&one, one.p[0], &out->base, NULL))
		return false;
	out->bounded = (der_take(&one, DER_CONTEXT_0, &minimum, NULL) &&
			   !span_eq(minimum, span_of("\0", 1))) ||
		       one.len > 0;
	return true;
}

static bool are_subtrees(struct span list)
{
	struct subtree t;

	while (list.len > 0)
		if (!take_subtree(&list, &t))
			return false;
	return true;
}

static bool read_extension(struct limits *l, struct span ext)
{
	struct span oid, flag, value, all;

	if (!der_take(&ext, DER_OID, &oid, NULL))
		return false;
	(void)der_take(&ext, DER_BOOLEAN, &flag, NULL);
	if (!der_take(&ext, DER_OCTET_STRING, &value, NULL))
		return false;
	if (span_eq(oid, der_oid_bytes(OID_EXT_KEY_USAGE)))
		return der_take(&value, DER_SEQUENCE, &l->purposes, NULL) &&
		       l->purposes.len > 0;
	if (!span_eq(oid, der_oid_bytes(OID_NAME_CONSTRAINTS)))
		return true;
	if (!der_take(&value, DER_SEQUENCE, &all, NULL))
		return false;
	(void)der_take(&all, DER_CONSTRUCTED_0, &l->permitted, NULL);
	(void)der_take(&all, DER_CONSTRUCTED_0 + 1, &l->excluded, NULL);
	return all.len == 0 && are_subtrees(l->permitted) &&
	       are_subtrees(l->excluded);
}

/* Of any version, key and signature algorithm (§4.1). */
static bool read_limits(struct span cert, struct limits *out)
{
	struct span all, tbs, skip, outer, list, ext;

	*out = (struct limits){0};
	if (!der_take(&cert, DER_SEQUENCE, &all, NULL) ||
	    !der_take(&all, DER_SEQUENCE, &tbs, NULL))
		return false;
	(void)der_take(&tbs, DER_CONSTRUCTED_0, &skip, NULL);
	if (!der_take(&tbs, DER_INTEGER, &skip, NULL) ||
	    !der_take(&tbs, DER_SEQUENCE, &skip, NULL) ||
	    !der_take(&tbs, DER_SEQUENCE, &skip, &out->issuer) ||
	    !der_take(&tbs, DER_SEQUENCE, &skip, NULL) ||
	    !der_take(&tbs, DER_SEQUENCE, &skip, &out->subject) ||
	    !der_take(&tbs, DER_SEQUENCE, &skip, NULL))
		return false;
	(void)der_take(&tbs, DER_CONTEXT_0 + 1, &skip, NULL);
	(void)der_take(&tbs, DER_CONTEXT_0 + 2, &skip, NULL);
	if (tbs.len == 0)
		return true;
	if (!der_take(&tbs, DER_CONSTRUCTED_0 + 3, &outer, NULL) ||
	    !der_take(&outer, DER_SEQUENCE, &list, NULL))
		return false;
	while (list.len > 0)
		if (!der_take(&list, DER_SEQUENCE, &ext, NULL) ||
		    !read_extension(out, ext))
			return false;
	return true;
}

/* The CAs of a path that limit anything.  Most paths have none. */
struct limiters {
	struct limits of[PKI_PATH_MAX];
	size_t n;
};

static enum code read_path(
    const struct pki_path *p, struct limiters *out, struct err *e)
{
	out->n = 0;
	if (p->overflow)
		return err_set(e, E_DENIED, "the chain has more than %d CAs",
		    PKI_PATH_MAX);
	for (size_t i = 0; i < p->n; i++) {
		struct limits *l = &out->of[out->n];

		if (!read_limits(p->certs[i], l))
			return err_set(e, E_DENIED,
			    "a CA certificate of the chain is not valid DER, "
			    "so its constraints cannot be checked");
		if (l->permitted.len + l->excluded.len + l->purposes.len > 0)
			out->n++;
	}
	return E_OK;
}

/* ---- Paths ---- */

void pki_path_add(struct pki_path *p, struct span cert)
{
	for (size_t i = 0; i < p->n; i++)
		if (span_eq(p->certs[i], cert))
			return;
	if (cert.len > 0 && p->n == PKI_PATH_MAX)
		p->overflow = true;
	else if (cert.len > 0)
		p->certs[p->n++] = cert;
}

void pki_path_add_upstream(struct pki_path *p, const struct ca_upstream *u)
{
	for (size_t i = 0; i < u->certs_n; i++)
		pki_path_add(p, u->certs[i]);
}

void pki_path_add_imported(struct pki_path *p, const struct ca_view *v)
{
	const struct ca_bundle *b = ca_view_bundle(v, v->trust_domain);
	size_t at = p->n;
	struct limits below, above;

	pki_path_add(p, ca_view_cross(v));
	for (; b != NULL && at < p->n; at++) {
		if (!read_limits(p->certs[at], &below))
			continue;
		for (size_t i = 0; i < b->certs_n; i++)
			if (read_limits(b->certs[i], &above) &&
			    span_eq(above.subject, below.issuer))
				pki_path_add(p, b->certs[i]);
	}
}

void pki_path_of(
    struct pki_path *out, const struct ca_view *v, const struct ca_issuer *is)
{
	*out = (struct pki_path){0};
	pki_path_add(out, is != NULL ? is->cert : SPAN_EMPTY);
	pki_path_add(out, v->root_cert);
	pki_path_add_upstream(
	    out, is != NULL ? ca_issuer_upstream(v, is) : &v->upstream);
}

/* ---- Matching ---- */

static uint8_t lower(uint8_t c)
{
	return c >= 'A' && c <= 'Z' ? (uint8_t)(c - 'A' + 'a') : c;
}

static bool ends_with(struct span s, struct span end)
{
	if (end.len > s.len)
		return false;
	for (size_t i = 0; i < end.len; i++)
		if (lower(s.p[s.len - end.len + i]) != lower(end.p[i]))
			return false;
	return true;
}

static bool dns_is_in(struct span name, struct span base)
{
	return base.len == 0 ||
	       (ends_with(name, base) &&
		   (name.len == base.len || base.p[0] == '.' ||
		       name.p[name.len - base.len - 1] == '.'));
}

/* Does *.SUFFIX stand for the host base, among others? */
static bool wildcard_has(struct span name, struct span base)
{
	return span_skip(&name, "*.") && name_next_part(&base, '.').len > 0 &&
	       name.len == base.len && ends_with(name, base);
}

/* Of URIs and mailboxes: one host or, after a dot, all below a domain. */
static bool host_is_in(struct span host, struct span base)
{
	bool below = base.len > 0 && base.p[0] == '.';

	return ends_with(host, base) &&
	       (below ? host.len > base.len : host.len == base.len);
}

static bool uri_is_in(struct span uri, struct span base)
{
	struct span authority;

	(void)name_next_part(&uri, ':');
	if (!span_skip(&uri, "//"))
		return false;
	authority = name_next_part(&uri, '/');
	return host_is_in(name_next_part(&authority, ':'), base);
}

static bool email_is_in(struct span address, struct span base)
{
	struct span local = name_next_part(&address, '@'), mailbox;

	if (base.len == 0 || memchr(base.p, '@', base.len) == NULL)
		return host_is_in(address, base);
	mailbox = name_next_part(&base, '@');
	return (mailbox.len == 0 || span_eq(mailbox, local)) &&
	       address.len == base.len && ends_with(address, base);
}

static bool ip_is_in(struct span ip, struct span base)
{
	if (base.len != 2 * ip.len)
		return false;
	for (size_t i = 0; i < ip.len; i++)
		if (((ip.p[i] ^ base.p[i]) & base.p[ip.len + i]) != 0)
			return false;
	return true;
}

static X509_NAME *name_of(struct span der)
{
	return d2i_X509_NAME(NULL, &der.p, (long)der.len);
}

/* The name begins with the RDNs of base.  OpenSSL compares them, because
 * string types, case and spaces do not count (§7.1). */
static enum code directory_is_in(
    struct span name, struct span base, bool *is, struct err *e)
{
	struct span rdns = SPAN_EMPTY, wanted = SPAN_EMPTY, all = base, skip;
	struct buf start = {0};
	X509_NAME *a, *b = name_of(base);
	enum code rc = E_OK;

	(void)der_take(&name, DER_SEQUENCE, &rdns, NULL);
	(void)der_take(&all, DER_SEQUENCE, &wanted, NULL);
	while (der_take(&wanted, DER_SET, &skip, NULL) &&
	       der_take(&rdns, DER_SET, &skip, &all))
		buf_add_span(&start, all);
	der_end(&start, 0, DER_SEQUENCE);
	a = start.failed ? NULL : name_of(buf_span(&start));
	if (a != NULL && b != NULL)
		*is = X509_NAME_cmp(a, b) == 0;
	else if ((rc = buf_check(&start, e)) == E_OK)
		rc = err_set(e, E_DENIED,
		    "a directoryName constraint of the chain is malformed");
	X509_NAME_free(a);
	X509_NAME_free(b);
	buf_free(&start);
	return openssl_done(rc);
}

struct asked {
	enum pki_name_type type;
	struct span name;
	const char *what; /* in a refusal; NULL: the type's own words */
};

static enum code is_in(const struct asked *a, struct span base, bool excluded,
    bool *is, struct err *e)
{
	*is = false;
	switch (a->type) {
	case PKI_NAME_EMAIL: *is = email_is_in(a->name, base); break;
	case PKI_NAME_URI: *is = uri_is_in(a->name, base); break;
	case PKI_NAME_IP: *is = ip_is_in(a->name, base); break;
	case PKI_NAME_DIRECTORY: return directory_is_in(a->name, base, is, e);
	case PKI_NAME_DNS:
		*is = dns_is_in(a->name, base) ||
		      (excluded && wildcard_has(a->name, base));
		break;
	}
	return E_OK;
}

/* ---- Refusals ---- */

/* An address, or an address and its mask. */
static void add_octets(struct buf *out, struct span s)
{
	size_t len = s.len == 8 || s.len == 32 ? s.len / 2 : s.len;
	unsigned bits = 0;
	char text[48];

	if (len != 4 && len != 16) {
		buf_printf(out, "(%zu octets)", s.len);
		return;
	}
	buf_add_str(out, octets_text(span_of(s.p, len), text));
	for (size_t i = len; i < s.len; i++)
		bits += (unsigned)__builtin_popcount(s.p[i]);
	if (len < s.len)
		buf_printf(out, "/%u", bits);
}

void pki_name_text(struct buf *out, unsigned type, struct span name)
{
	char shown[TEXT_SHOWN_MAX];

	if (type == PKI_NAME_DIRECTORY) {
		buf_add_str(out, "\"");
		if (pki_dn_text(out, name, NULL) != E_OK)
			buf_add_str(out, "(malformed)");
		buf_add_str(out, "\"");
	} else if (type == PKI_NAME_IP) {
		add_octets(out, name);
	} else {
		buf_add_str(
		    out, name.len > 0 ? text_shown(shown, name) : "\"\"");
	}
}

/* Cuts what was added since `from` to SHOWN_MAX characters. */
static void cut(struct buf *out, size_t from)
{
	if (out->len - from <= SHOWN_MAX)
		return;
	out->len = from + SHOWN_MAX - strlen("...");
	buf_add_str(out, "...");
}

static void add_ca(struct buf *out, const struct limits *l)
{
	size_t from = out->len;

	pki_name_text(out, PKI_NAME_DIRECTORY, l->subject);
	cut(out, from);
}

static enum code refuse_with(struct buf *text, struct err *e)
{
	enum code rc = buf_check(text, e);

	if (rc == E_OK)
		rc = err_set(e, E_DENIED, "%.*s", SPAN_ARG(*text));
	buf_free(text);
	return rc;
}

/* subtrees: those of the asked type are listed after the verb. */
static enum code refuse_name(const struct limits *l, const struct asked *a,
    const char *verb, struct span subtrees, struct err *e)
{
	static const char *const words[] = {[PKI_NAME_EMAIL] = "email address",
	    [PKI_NAME_DNS] = "DNS name",
	    [PKI_NAME_DIRECTORY] = "subject",
	    [PKI_NAME_URI] = "URI",
	    [PKI_NAME_IP] = "IP address"};
	struct buf text = {0};
	struct subtree t;
	size_t from;

	buf_printf(
	    &text, "the %s ", a->what != NULL ? a->what : words[a->type]);
	from = text.len;
	pki_name_text(&text, a->type, a->name);
	cut(&text, from);
	buf_printf(&text, " violates a name constraint (%s ", verb);
	from = text.len;
	while (text.len - from <= SHOWN_MAX && take_subtree(&subtrees, &t)) {
		if (t.type != a->type)
			continue;
		buf_add_str(&text, text.len > from ? ", " : "");
		pki_name_text(&text, t.type, t.base);
	}
	cut(&text, from);
	buf_add_str(&text, ") of the CA ");
	add_ca(&text, l);
	return refuse_with(&text, e);
}

/* ---- Names ---- */

struct search {
	bool any;          /* a subtree has the name's type */
	struct span found; /* the first that has the name, in DER */
};

static enum code search(const struct limits *l, const struct asked *a,
    bool excluded, struct search *out, struct err *e)
{
	struct span list = excluded ? l->excluded : l->permitted, from = list;
	struct subtree t;
	enum code rc = E_OK;

	*out = (struct search){0};
	for (; rc == E_OK && take_subtree(&list, &t); from = list) {
		struct span one = span_of(from.p, from.len - list.len);
		bool is;

		if (t.type != a->type)
			continue;
		if (t.bounded || (t.type == PKI_NAME_IP && t.base.len != 8 &&
				     t.base.len != 32))
			return refuse_name(l, a, "malformed:", one, e);
		out->any = true;
		if (out->found.len == 0 &&
		    (rc = is_in(a, t.base, excluded, &is, e)) == E_OK && is)
			out->found = one;
	}
	return rc;
}

static enum code check_name(
    const struct limiters *all, struct asked a, struct err *e)
{
	for (const struct limits *l = all->of; l < all->of + all->n; l++) {
		struct search s;
		enum code rc = search(l, &a, false, &s, e);

		if (rc == E_OK && s.any && s.found.len == 0)
			return refuse_name(
			    l, &a, "permitted:", l->permitted, e);
		if (rc != E_OK || (rc = search(l, &a, true, &s, e)) != E_OK)
			return rc;
		if (s.found.len > 0)
			return refuse_name(l, &a, "excluded:", s.found, e);
	}
	return E_OK;
}

enum code pki_path_allows_name(const struct pki_path *p,
    enum pki_name_type type, struct span name, struct err *e)
{
	struct limiters all;
	enum code rc = read_path(p, &all, e);

	return rc == E_OK
		   ? check_name(&all, (struct asked){type, name, NULL}, e)
		   : rc;
}

void pki_path_each_subtree(const struct pki_path *p, enum pki_name_type type,
    pki_subtree_fn *fn, void *arg)
{
	struct limits l;
	struct subtree t;

	for (size_t i = 0; i < p->n; i++) {
		if (!read_limits(p->certs[i], &l))
			continue;
		while (take_subtree(&l.permitted, &t) ||
		       take_subtree(&l.excluded, &t))
			if (t.type == type)
				fn(arg, t.base);
	}
}

/* ---- Usages ---- */

static bool has_purpose(struct span purposes, enum der_oid oid)
{
	struct span one;

	while (der_take(&purposes, DER_OID, &one, NULL))
		if (span_eq(one, der_oid_bytes(oid)))
			return true;
	return false;
}

/* A CA's extended key usages limit those below it.  OpenSSL does not take
 * anyExtendedKeyUsage for the others, and asks no CA for OCSPSigning. */
static enum code check_usages(
    const struct limiters *all, uint32_t usages, struct err *e)
{
	static const struct {
		uint32_t usage;
		enum der_oid oid;
		const char *name;
	} nested[] = {
	    {CA_USAGE_SERVER | CA_USAGE_CA, OID_SERVER_AUTH, "serverAuth"},
	    {CA_USAGE_CLIENT | CA_USAGE_CA, OID_CLIENT_AUTH, "clientAuth"},
	    {CA_USAGE_EMAIL, OID_EMAIL_PROTECTION, "emailProtection"},
	};
	struct buf text = {0};

	if (usages == 0)
		usages = CA_USAGE_SERVER | CA_USAGE_CLIENT;
	for (const struct limits *l = all->of; l < all->of + all->n; l++)
		for (size_t i = 0; i < sizeof(nested) / sizeof(*nested); i++) {
			if ((usages & nested[i].usage) == 0 ||
			    l->purposes.len == 0 ||
			    has_purpose(l->purposes, nested[i].oid))
				continue;
			buf_printf(&text,
			    "%s is not among the extended key usages of the "
			    "CA ",
			    nested[i].name);
			add_ca(&text, l);
			return refuse_with(&text, e);
		}
	return E_OK;
}

enum code pki_path_allows_usages(
    const struct pki_path *p, uint32_t usages, struct err *e)
{
	struct limiters all;
	enum code rc = read_path(p, &all, e);

	return rc == E_OK ? check_usages(&all, usages, e) : rc;
}

/* ---- Leaves ---- */

/* What OpenSSL takes for a DNS name in the common name of a certificate that
 * has no other: two or more labels of letters, digits, '_' and inner '-'. */
static bool passes_for_host(struct span name)
{
	size_t labels = 0;

	if (name.len == 0 || name.p[name.len - 1] == '.')
		return false;
	for (; name.len > 0; labels++) {
		struct span label = name_next_part(&name, '.');

		if (label.len == 0 || label.p[0] == '-' ||
		    label.p[label.len - 1] == '-')
			return false;
		for (size_t i = 0; i < label.len; i++) {
			uint8_t c = lower(label.p[i]);

			if ((c < 'a' || c > 'z') && (c < '0' || c > '9') &&
			    c != '-' && c != '_')
				return false;
		}
	}
	return labels > 1;
}

static enum code check_subject(const struct limiters *all,
    const struct ca_issue *i, struct span prefix, struct err *e)
{
	struct span name = i->common_name.len > 0
			       ? i->common_name
			       : subject_find(i->subject, SUBJECT_CN);
	struct buf der = {0};
	enum code rc = leaf_subject(&der, i, prefix, e);

	if (rc == E_OK && der.len > 2) /* an empty subject is no name */
		rc = check_name(all,
		    (struct asked){PKI_NAME_DIRECTORY, buf_span(&der), NULL},
		    e);
	if (rc == E_OK && i->dns_n == 0 && passes_for_host(name))
		rc = check_name(all,
		    (struct asked){
			PKI_NAME_DNS, name, "common name, read as DNS name"},
		    e);
	buf_free(&der);
	return rc;
}

static enum code check_leaf(const struct limiters *all,
    const struct ca_issue *i, struct span prefix, struct err *e)
{
	struct span emails = i->emails;
	enum code rc = check_usages(all, i->usages, e);

	if (rc == E_OK && i->uri.len > 0)
		rc = check_name(
		    all, (struct asked){PKI_NAME_URI, i->uri, NULL}, e);
	for (size_t k = 0; rc == E_OK && k < i->dns_n; k++)
		rc = check_name(
		    all, (struct asked){PKI_NAME_DNS, i->dns[k], NULL}, e);
	for (size_t k = 0; rc == E_OK && k < i->ip_n; k++)
		rc = check_name(
		    all, (struct asked){PKI_NAME_IP, i->ip[k], NULL}, e);
	while (rc == E_OK && emails.len > 0)
		rc = check_name(all,
		    (struct asked){
			PKI_NAME_EMAIL, name_next_part(&emails, ','), NULL},
		    e);
	return rc == E_OK ? check_subject(all, i, prefix, e) : rc;
}

enum code pki_path_allows_leaf(
    const struct pki_path *p, const struct ca_issue *i, struct err *e)
{
	struct limiters all;
	enum code rc = read_path(p, &all, e);

	return rc == E_OK && all.n > 0 ? check_leaf(&all, i, SPAN_EMPTY, e)
				       : rc;
}

enum code pki_leaf_allowed(const struct ca_view *v, const struct ca_issuer *is,
    const struct ca_issue *i, struct err *e)
{
	struct pki_issuer from;
	struct limiters all;
	struct pki_path p;
	enum code rc;

	pki_path_of(&p, v, is);
	/* Operators verify a node under its own root, and must reach it to
	 * withdraw an import. */
	if (i->profile != CA_PROFILE_NODE)
		pki_path_add_imported(&p, v);
	if ((rc = read_path(&p, &all, e)) != E_OK || all.n == 0 ||
	    (rc = pki_issuer_from_cert(is->cert, &from, e)) != E_OK)
		return rc;
	/* Our issuers have no directoryName constraints of their own. */
	rc = check_name(&all,
	    (struct asked){PKI_NAME_DIRECTORY, from.name, "issuer's subject"},
	    e);
	return rc == E_OK ? check_leaf(&all, i, issuer_name_prefix(&from), e)
			  : rc;
}
