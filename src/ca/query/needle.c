/* needle.c -- See needle.h. */
#include "ca/query/needle.h"

#include <ctype.h>
#include <string.h>

#include "base/network.h"
#include "base/text.h"
#include "base/text_file.h"
#include "base/unicode.h"
#include "ca/model/dn_text.h"
#include "ca/model/names.h"

#define EACH_BYTE(b) (0x0101010101010101ULL * (b))

/* ---- Bytes ---- */

static uint8_t lower(uint8_t c)
{
	return c >= 'A' && c <= 'Z' ? (uint8_t)(c + 'a' - 'A') : c;
}

static bool begins_with(const uint8_t *text, struct span part)
{
	for (size_t i = 0; i < part.len; i++)
		if (lower(text[i]) != lower(part.p[i]))
			return false;
	return true;
}

/* Zero in each of eight bytes that equals c, apart from the bit of its case. */
static uint64_t differences(const uint8_t *p, uint8_t c)
{
	uint64_t word;

	memcpy(&word, p, sizeof(word));
	return (word ^ EACH_BYTE(c)) & EACH_BYTE(0xdf);
}

/* Could the part begin at any of the next eight bytes? */
static bool may_begin(const uint8_t *p, struct span part)
{
	size_t last = part.len - 1;
	uint64_t d = differences(p, part.p[0]) |
		     differences(p + last / 2, part.p[last / 2]) |
		     differences(p + last, part.p[last]);

	return ((d - EACH_BYTE(1)) & ~d & EACH_BYTE(0x80)) != 0;
}

bool needle_contains(struct span text, struct span part)
{
	size_t starts;

	if (part.len == 0 || part.len > text.len)
		return part.len == 0;
	starts = text.len - part.len + 1;
	for (size_t at = 0; at < starts; at += 8) {
		if (at + 8 <= starts && !may_begin(text.p + at, part))
			continue;
		for (size_t k = at; k < at + 8 && k < starts; k++)
			if (begins_with(text.p + k, part))
				return true;
	}
	return false;
}

/* ---- What was typed ---- */

static bool has_byte(struct span s, uint8_t c)
{
	return s.len > 0 && memchr(s.p, c, s.len) != NULL;
}

static bool take_label(struct span *s, const char *label)
{
	struct span l = span_str(label);

	if (s->len <= l.len || !begins_with(s->p, l))
		return false;
	*s = text_trim(span_of(s->p + l.len, s->len - l.len));
	return true;
}

/* As OpenSSL, keytool and Windows print an alternative name. */
static struct span unlabeled(struct span s)
{
	static const char *const labels[] = {"DNS:", "DNSName:", "DNS Name=",
	    "IP:", "IP Address:", "IPAddress:", "IP Address=", "URI:",
	    "URIName:", "URL=", "email:", "RFC822Name:", "RFC822 Name="};

	for (size_t i = 0; i < sizeof(labels) / sizeof(*labels); i++)
		if (take_label(&s, labels[i]))
			return span_of(
			    s.p, s.len - (s.len > 0 && s.p[s.len - 1] == ','));
	return s;
}

/* The host of a URL or of HOST:PORT.  2001:db8::1 has no port. */
static struct span host_of(struct span s)
{
	bool url = take_label(&s, "https://") || take_label(&s, "http://");
	struct span port, host;
	uint64_t number;

	if (url)
		s = name_next_part(&s, '/');
	port = s;
	if (span_skip(&port, "[")) {
		host = name_next_part(&port, ']');
		return span_skip(&port, ":") ? host : s;
	}
	host = name_next_part(&port, ':');
	return (url || has_byte(host, '.')) && decimal_read(port, &number)
		   ? host
		   : s;
}

/* The name without what was pasted around it.  "web." and "10.0." are the
 * beginnings of names, so they keep their dot. */
static void read_bare(struct needle *n)
{
	struct span name = dn_text_unquoted(n->folded), s = name;

	if (has_byte(name, ':') || has_byte(name, '=')) {
		name = unlabeled(name);
		s = host_of(name);
	}
	if (s.len > 2 && s.p[s.len - 1] == '.' && !isdigit(s.p[s.len - 2]) &&
	    has_byte(span_of(s.p, s.len - 1), '.'))
		s.len--;
	n->ends_host = s.len < name.len;
	if (s.len < n->folded.len)
		n->bare = s;
}

/* Most names need no parsing. */
static void read_address(struct needle *n)
{
	struct span *name = n->bare.len > 0 ? &n->bare : &n->folded, s = *name;

	if (s.len > 2 && s.p[0] == '[' && s.p[s.len - 1] == ']')
		s = span_of(s.p + 1, s.len - 2);
	if (s.len > 0 && (isdigit(s.p[0]) || has_byte(s, ':')))
		n->address = address_octets(s, n->octets);
	if (n->address.len == 16)
		*name = span_str(octets_text(n->address, n->address_text));
}

void needle_init(struct needle *n, struct span typed)
{
	*n = (struct needle){.typed = typed, .folded = typed};
	if (!text_is_word(typed))
		unicode_fold(&n->owned, typed);
	unicode_loosen(&n->owned);
	if (n->owned.len > 0 && !n->owned.failed)
		n->folded = buf_span(&n->owned);
	n->spans_fields = has_byte(n->folded, '=') ||
			  has_byte(n->folded, ',') || has_byte(n->folded, '\\');
	read_bare(n);
	read_address(n);
}

void needle_free(struct needle *n)
{
	buf_free(&n->owned);
}

/* ---- Names ---- */

static bool extends_name(const struct needle *n, uint8_t c)
{
	if (n->address.len == 0)
		return isalnum(c) || c == '-' || c == '.';
	return n->address.len == 4 ? isdigit(c) != 0 : isxdigit(c) || c == ':';
}

/* An address is not part of a longer one, but 2001:db8:: is a prefix. */
static bool has_part(const struct needle *n, struct span text, struct span part)
{
	if (n->address.len == 0 && !n->ends_host)
		return needle_contains(text, part);
	for (size_t at = 0, end = part.len; end <= text.len; at++, end++)
		if (begins_with(text.p + at, part) &&
		    (at == 0 || n->address.len == 0 ||
			!extends_name(n, text.p[at - 1])) &&
		    (end == text.len || text.p[end - 1] == ':' ||
			!extends_name(n, text.p[end])))
			return true;
	return false;
}

static bool has_any(const struct needle *n, struct span text)
{
	if (n->bare.len > 0)
		return needle_contains(text, n->typed) ||
		       needle_contains(text, n->folded) ||
		       has_part(n, text, n->bare);
	return has_part(n, text, n->typed) ||
	       (n->folded.p != n->typed.p && has_part(n, text, n->folded));
}

bool needle_has_idn(struct span text)
{
	return needle_contains(text, span_str("xn--"));
}

/* Whether decoding and folding would change only the case of its letters. */
static bool is_plain(struct span s)
{
	for (size_t i = 0; i < s.len; i++)
		if (s.p[i] < ' ' || s.p[i] > '~' || s.p[i] == '\\' ||
		    (i > 0 && s.p[i] == ' ' && s.p[i - 1] == ' '))
			return false;
	return !needle_has_idn(s);
}

static void fold_with(
    struct buf *out, struct span text, void (*fold)(struct buf *, struct span))
{
	struct buf decoded = {0};

	fold(out, text);
	if (needle_has_idn(text)) {
		unicode_decode_labels(&decoded, text);
		buf_add_u8(out, '\n');
		fold(out, buf_span(&decoded));
		out->failed = out->failed || decoded.failed;
		buf_free(&decoded);
	}
	unicode_loosen(out);
}

void needle_fold(struct buf *out, struct span name)
{
	fold_with(out, name, unicode_fold);
}

static bool is_in(const struct needle *n, struct span text,
    void (*fold)(struct buf *, struct span))
{
	struct buf folded = {0};
	bool is;

	if (has_any(n, text))
		return true;
	if (is_plain(text))
		return false;
	fold_with(&folded, text, fold);
	is = has_any(n, buf_span(&folded));
	buf_free(&folded);
	return is;
}

bool needle_in_name(const struct needle *n, struct span name)
{
	return is_in(n, name, unicode_fold);
}

/* ---- Distinguished names ---- */

static bool has_escaped(struct span dn, struct span typed)
{
	struct buf all = {0}, part = {0};
	bool has;

	fold_with(&all, dn, dn_text_fold);
	dn_text_fold(&part, typed);
	unicode_loosen(&part);
	has = part.len > 0 && !part.failed &&
	      needle_contains(buf_span(&all), buf_span(&part));
	buf_free(&all);
	buf_free(&part);
	return has;
}

static bool has_line(struct span lines, struct span wanted, bool prefix)
{
	struct span line;

	while (span_line(&lines, &line))
		if ((prefix ? line.len >= wanted.len
			    : line.len == wanted.len) &&
		    begins_with(line.p, wanted))
			return true;
	return false;
}

/* In any order, because tools disagree about it.  A lone attribute may be
 * incomplete. */
static bool has_attributes(struct span dn, struct span typed)
{
	struct buf all = {0}, wanted = {0};
	struct span rest, line;
	bool has;

	fold_with(&all, dn, dn_text_key);
	dn_text_key(&wanted, dn_text_unlabeled(dn_text_unquoted(typed)));
	unicode_loosen(&wanted);
	has = wanted.len > 0 && !wanted.failed;
	for (rest = buf_span(&wanted); has && span_line(&rest, &line);)
		has =
		    has_line(buf_span(&all), line, line.len + 1 == wanted.len);
	buf_free(&all);
	buf_free(&wanted);
	return has;
}

bool needle_in_dn(const struct needle *n, struct span dn)
{
	return is_in(n, dn, dn_text_fold) ||
	       (has_byte(n->typed, '\\') && has_escaped(dn, n->typed)) ||
	       (has_byte(n->typed, '=') && has_attributes(dn, n->typed));
}
