/* flaw_names.c -- Tests of the strings, alternative names and name constraints
 * in corporate certificates. */
#include "pki/foreign/flaws.h"

#include <string.h>
#include <strings.h>

#include "base/network.h"
#include "base/text.h"
#include "ca/model/names.h"

#define DIGITS "0123456789"
#define HEX DIGITS "abcdefABCDEF"
#define ALNUM DIGITS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define LABEL_MAX 63

static bool has(struct span s, int c)
{
	return s.len > 0 && memchr(s.p, c, s.len) != NULL;
}

static bool has_only(struct span s, const char *allowed)
{
	for (size_t i = 0; i < s.len; i++)
		if (!has(span_str(allowed), s.p[i]))
			return false;
	return true;
}

static bool is_between(struct span s, uint8_t first, uint8_t last)
{
	for (size_t i = 0; i < s.len; i++)
		if (s.p[i] < first || s.p[i] > last)
			return false;
	return true;
}

/* ---- Strings ---- */

/* Without surrogates and noncharacters.  width: of a character; 0 is UTF-8. */
static bool is_unicode(struct span s, size_t width)
{
	while (s.len > 0) {
		uint32_t c = 0;
		size_t len = width > 0 ? width : utf8_read(s, &c);

		if (len == 0 || len > s.len)
			return false;
		for (size_t i = 0; i < width; i++)
			c = c << 8 | s.p[i];
		if ((c & 0xfffe) == 0xfffe || (c >= 0xfdd0 && c <= 0xfdef) ||
		    (c >= 0xd800 && c <= 0xdfff))
			return false;
		s = span_of(s.p + len, s.len - len);
	}
	return true;
}

/* OpenSSL has refused a UTF8String that is not UTF-8. */
bool flaw_string_for_go(const struct part *p)
{
	switch (p->tag) {
	case 0:
	case V_ASN1_T61STRING:
	case V_ASN1_UTF8STRING: return false;
	case V_ASN1_PRINTABLESTRING:
		return !has_only(p->value, ALNUM " '()+,-./:=?*&");
	case V_ASN1_NUMERICSTRING: return !has_only(p->value, DIGITS " ");
	case V_ASN1_IA5STRING: return !is_between(p->value, 0, 0x7f);
	case V_ASN1_BMPSTRING: return !is_unicode(p->value, 2);
	default: return true;
	}
}

bool flaw_string_for_envoy(const struct part *p)
{
	return p->tag == 0 ||
	       (p->tag == V_ASN1_UTF8STRING && !is_unicode(p->value, 0)) ||
	       (p->tag == V_ASN1_BMPSTRING && !is_unicode(p->value, 2));
}

/* ---- The syntax of names ---- */

bool flaw_go_knows(unsigned tag)
{
	return tag == TAG_DNS || tag == TAG_EMAIL || tag == TAG_URI ||
	       tag == TAG_IP;
}

/* What Go takes for a domain: empty, or labels of any visible ASCII. */
static bool is_dotted(struct span s)
{
	return s.len == 0 || (is_between(s, '!', '~') && s.p[0] != '.' &&
				 s.p[s.len - 1] != '.' &&
				 memmem(s.p, s.len, "..", 2) == NULL);
}

/* RFC 1123 §2.1, with underscores. */
static bool is_host(struct span s)
{
	struct span label = SPAN_EMPTY;

	if (!is_dotted(s))
		return false;
	while (s.len > 0) {
		label = name_next_part(&s, '.');
		if (!has_only(label, ALNUM "-_") || label.len > LABEL_MAX ||
		    label.p[0] == '-' || label.p[label.len - 1] == '-')
			return false;
	}
	return !has_only(label, DIGITS);
}

static struct span without(struct span s, const char *prefix)
{
	if (s.len > strlen(prefix))
		(void)span_skip(&s, prefix);
	return s;
}

static bool is_address(struct span s)
{
	uint8_t octets[16];

	return address_octets(s, octets).len > 0;
}

/* RFC 5321 §4.1.2 */
static bool is_mailbox(struct span s)
{
	bool has_at = has(s, '@');
	struct span local = name_next_part(&s, '@');

	if (!has_at || local.len == 0 || !is_dotted(s))
		return false;
	if (local.len > 1 && local.p[0] == '"')
		return local.p[local.len - 1] == '"';
	return is_dotted(local) &&
	       has_only(local, ALNUM ".!#$%&'*+-/=?^_`{|}~");
}

static bool has_whole_escapes(struct span s)
{
	for (size_t i = 0; i < s.len; i++)
		if (s.p[i] == '%' &&
		    (i + 2 >= s.len || !has_only(span_of(s.p + i + 1, 2), HEX)))
			return false;
	return true;
}

/* RFC 3986 §3, as far as Go checks it.  *host is empty for none, or IPv6. */
static bool read_uri(struct span uri, struct span *host)
{
	struct span fragment = uri, query = name_next_part(&fragment, '#');
	struct span path = name_next_part(&query, '?'), start = path, port;

	*host = SPAN_EMPTY;
	if (!is_between(uri, ' ', '~') || !has_whole_escapes(fragment))
		return false;
	if (has(name_next_part(&start, '/'), ':')) {
		struct span scheme = name_next_part(&path, ':');

		if (scheme.len == 0 || scheme.p[0] < 'A' ||
		    !has_only(scheme, ALNUM "+-."))
			return false;
		if (path.len == 0 || path.p[0] != '/')
			return true;
	}
	if (!has_whole_escapes(path))
		return false;
	if (!span_skip(&path, "//"))
		return true;
	port = name_next_part(&path, '/');
	if (!has_only(port, ALNUM "-._~!$&'()*+,;=:[]%@"))
		return false;
	while (has(port, '@'))
		(void)name_next_part(&port, '@');
	if (span_skip(&port, "["))
		return has(port, ']') && is_address(name_next_part(&port, ']'));
	*host = name_next_part(&port, ':');
	return is_dotted(*host) && !has(*host, '%') && has_only(port, DIGITS);
}

/* An address, and a mask whose ones come first. */
static bool is_network(struct span s)
{
	bool ended = false;

	for (size_t bit = s.len * 4; bit < s.len * 8; bit++) {
		bool one = (s.p[bit / 8] & 0x80U >> bit % 8) != 0;

		if (one && ended)
			return false;
		ended = !one;
	}
	return s.len == 8 || s.len == 32;
}

/* Go matches the hosts of URIs and mailboxes as it matches DNS names, so a
 * subtree without a leading dot also has the names below it. */
static bool go_excludes(const struct part *subtree, struct span host)
{
	struct span base = subtree->value;
	size_t at = host.len - base.len;

	if (!subtree->excluded || base.len > host.len)
		return false;
	return base.len == 0 ||
	       (strncasecmp((const char *)host.p + at, (const char *)base.p,
		    base.len) == 0 &&
		   (at == 0 || base.p[0] == '.' || host.p[at - 1] == '.'));
}

/* ---- A CA's alternative names ---- */

bool flaw_alt_malformed(const struct part *p)
{
	struct span host;

	if (p->tag == TAG_IP)
		return p->value.len != 4 && p->value.len != 16;
	if (p->tag == TAG_URI)
		return !read_uri(p->value, &host);
	return flaw_go_knows(p->tag) && !is_between(p->value, 0, 0x7f);
}

/* What the name constraints above a CA have for one of its names. */
struct above {
	unsigned tag;
	struct span host;
	bool any, same_type, bounded, excludes;
};

static void note_subtree(void *arg, const struct part *subtree)
{
	struct above *a = arg;

	a->any = true;
	if (subtree->tag != a->tag)
		return;
	a->same_type = true;
	a->bounded |= subtree->bounded;
	a->excludes |= a->host.len > 0 && go_excludes(subtree, a->host);
}

static struct above constraints_above(const struct part *p, struct span host)
{
	struct above a = {.tag = p->tag, .host = host};

	for (const struct flaw_ca *ca = p->ca->above; ca != NULL;
	     ca = ca->above)
		parts_of_constraints(ca, note_subtree, &a);
	return a;
}

bool flaw_alt_unmatched_by_go(const struct part *p)
{
	struct span host = p->value;
	struct above a;
	bool readable;

	if (p->tag == TAG_URI) {
		readable = read_uri(p->value, &host) && host.len > 0 &&
			   !is_address(host);
	} else if (p->tag == TAG_EMAIL) {
		readable = is_mailbox(p->value);
		(void)name_next_part(&host, '@');
	} else if (p->tag == TAG_DNS) {
		readable = is_dotted(host);
	} else {
		return false;
	}
	a = constraints_above(p, host);
	return a.excludes || (a.any && !readable);
}

bool flaw_alt_unmatched_by_envoy(const struct part *p)
{
	struct above a = constraints_above(p, SPAN_EMPTY);

	return a.bounded ||
	       (a.same_type && p->tag != TAG_DNS && p->tag != TAG_EMAIL &&
		   p->tag != TAG_URI && p->tag != TAG_DIRECTORY);
}

bool flaw_alt_unmatched_by_ztunnel(const struct part *p)
{
	return constraints_above(p, SPAN_EMPTY).same_type && p->tag != TAG_IP &&
	       (p->tag != TAG_DNS || !is_host(without(p->value, "*.")));
}

/* ---- Name constraints ---- */

bool flaw_subtree_malformed(const struct part *p)
{
	if (p->tag == TAG_IP)
		return !is_network(p->value);
	if (p->tag == TAG_EMAIL && has(p->value, '@'))
		return !is_mailbox(p->value);
	return flaw_go_knows(p->tag) &&
	       (!is_dotted(without(p->value, ".")) ||
		   (p->tag == TAG_URI && is_address(p->value)));
}

bool flaw_subtree_unknown_to_go(const struct part *p)
{
	return p->critical && !flaw_go_knows(p->tag);
}

bool flaw_subtree_excludes_mesh(const struct part *p)
{
	return p->tag == TAG_URI && go_excludes(p, p->ca->trust_domain);
}

/* Every workload has a URI, and every issuer a subject. */
bool flaw_subtree_for_envoy(const struct part *p)
{
	if (p->tag == TAG_URI)
		return p->bounded || !is_host(without(p->value, ".")) ||
		       has(p->value, '_');
	return p->tag == TAG_DIRECTORY && p->bounded;
}

bool flaw_subtree_over_odd_mesh(const struct part *p)
{
	struct span host = p->ca->trust_domain;

	return p->tag == TAG_URI && host.len > 0 &&
	       (!is_host(host) || has(host, '_'));
}

bool flaw_subtree_of_hosts(const struct part *p)
{
	return p->tag == TAG_IP || (p->tag == TAG_DNS && p->bounded);
}

bool flaw_subtree_uri(const struct part *p)
{
	return p->tag == TAG_URI;
}

bool flaw_subtree_directory(const struct part *p)
{
	return p->tag == TAG_DIRECTORY;
}

/* ztunnel verifies the DNS names of istiod and of the nodes. */
bool flaw_subtree_for_ztunnel(const struct part *p)
{
	return p->bounded || (p->tag == TAG_DNS && p->value.len > 0 &&
				 !is_host(without(p->value, ".")));
}
