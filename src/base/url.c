#include "base/url.h"

#include <string.h>

#include "base/text.h"

#define DIGITS "0123456789"
#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define HOST_MAX 253

static bool take(struct span *s, const char *begin)
{
	size_t n = strlen(begin);

	if (s->len < n || memcmp(s->p, begin, n) != 0)
		return false;
	*s = span_of(s->p + n, s->len - n);
	return true;
}

static struct span take_all(struct span *s, const char *set)
{
	struct span taken = span_of(s->p, 0);

	while (taken.len < s->len && strchr(set, s->p[taken.len]) != NULL)
		taken.len++;
	if (taken.len > 0)
		*s = span_of(s->p + taken.len, s->len - taken.len);
	return taken;
}

static bool take_host(struct span *s)
{
	return take(s, "[") ? take_all(s, DIGITS "abcdefABCDEF:.").len > 0 &&
				  take(s, "]")
			    : take_all(s, LETTERS DIGITS "-._").len > 0;
}

/* 0: it is none. */
static uint16_t take_port(struct span *s)
{
	struct span digits = take_all(s, DIGITS);
	unsigned port = 0;

	for (size_t i = 0; i < digits.len && port <= UINT16_MAX; i++)
		port = port * 10 + (unsigned)(digits.p[i] - '0');
	return port <= UINT16_MAX ? (uint16_t)port : 0;
}

static bool parse(struct span s, struct url *out)
{
	out->tls = take(&s, "https://");
	if (!out->tls && !take(&s, "http://"))
		return false;
	out->host = out->authority = s;
	if (!take_host(&s))
		return false;
	out->host.len -= s.len;
	out->port = take(&s, ":") ? take_port(&s) : out->tls ? 443 : 80;
	out->authority.len -= s.len;
	out->path = s;
	return out->host.len <= HOST_MAX && out->port != 0 &&
	       (s.len == 0 || ((s.p[0] == '/' || s.p[0] == '?') &&
				  memchr(s.p, '#', s.len) == NULL));
}

enum code url_parse(struct span text, struct url *out, struct err *e)
{
	*out = (struct url){0};
	return text.len <= URL_MAX && text_is_word(text) && parse(text, out) &&
		       (out->path.len == 0 || out->path.p[0] == '/')
		   ? E_OK
		   : err_set(e, E_INVAL,
			 "expected https://HOST[:PORT][/PATH], or the same "
			 "with http");
}

enum code url_parse_target(struct span text, struct url *out, struct err *e)
{
	*out = (struct url){0};
	if (text.len > URL_TARGET_MAX)
		return err_set(e, E_UNSUPPORTED,
		    "the URL has %zu bytes, and the limit is %d", text.len,
		    URL_TARGET_MAX);
	if (!text_is_word(text) || !parse(text, out))
		return err_set(e, E_UNSUPPORTED,
		    "only http and https URLs are supported, with a valid host "
		    "and port and without a user name");
	return E_OK;
}

/* Up to the first of those bytes, or all of it. */
static struct span before(struct span s, uint8_t stop)
{
	const uint8_t *at = s.len == 0 ? NULL : memchr(s.p, stop, s.len);

	return at == NULL ? s : span_of(s.p, (size_t)(at - s.p));
}

/* The part of base that a reference without a scheme keeps. */
static void add_base(struct buf *out, const struct url *base, struct span rest)
{
	struct span path = before(base->path, '?');

	buf_add_str(out, base->tls ? "https:" : "http:");
	if (take(&rest, "//"))
		return;
	buf_printf(out, "//%.*s", SPAN_ARG(base->authority));
	if (rest.len == 0) {
		buf_add_span(out, base->path);
	} else if (rest.p[0] != '/') {
		while (rest.p[0] != '?' && path.len > 0 &&
		       path.p[path.len - 1] != '/')
			path.len--;
		buf_add_span(out, path.len > 0 ? path : span_str("/"));
	}
}

/* RFC 3986 §5.2.4, in place, of a path that is empty or begins with a slash.
 * Returns its new length. */
static size_t remove_dots(uint8_t *path, size_t len)
{
	struct span rest = span_of(path, len);
	size_t kept = 0;

	while (take(&rest, "/")) {
		struct span name = before(rest, '/');
		bool up = span_eq_str(name, "..");

		rest = span_of(rest.p + name.len, rest.len - name.len);
		while (up && kept > 0 && path[--kept] != '/')
			continue;
		if (up || span_eq_str(name, ".")) {
			if (rest.len > 0)
				continue;
			name.len = 0;
		}
		path[kept++] = '/';
		memmove(path + kept, name.p, name.len);
		kept += name.len;
	}
	return kept;
}

/* Drops the dot segments and an empty port (§6.2.3) of the URL at `from`. */
static void normalize(struct buf *out, size_t from)
{
	struct span url = span_of(out->p + from, out->len - from);
	struct span rest = before(url, '?');
	size_t query = from + rest.len, path, end;

	if (!take(&rest, "http://") && !take(&rest, "https://"))
		return;
	path = query - rest.len + before(rest, '/').len;
	end = path + remove_dots(out->p + path, query - path);
	memmove(out->p + end, out->p + query, out->len - query);
	out->len -= query - end;
	if (out->p[path - 1] == ':')
		memmove(out->p + path - 1, out->p + path, out->len-- - path);
}

void url_resolve(struct buf *out, const struct url *base, struct span reference)
{
	struct span all = before(reference, '#'), rest = all;
	size_t scheme = take_all(&rest, LETTERS DIGITS "+-.").len;
	size_t from = out->len;

	if (scheme == 0 || !take(&rest, ":")) {
		scheme = 0;
		if (base != NULL)
			add_base(out, base, all);
	}
	for (size_t i = 0; i < all.len; i++) {
		uint8_t c = all.p[i];

		if (i < scheme)
			text_lower(&c, 1);
		if (c > ' ' && c <= '~')
			buf_add_u8(out, c);
		else
			buf_printf(out, "%%%02X", c);
	}
	if (base != NULL && !out->failed)
		normalize(out, from);
}

void url_query_add(struct buf *out, const char *name, struct span value)
{
	buf_printf(out, "&%s=", name);
	for (size_t i = 0; i < value.len; i++)
		if (value.p[i] != '\0' &&
		    strchr(LETTERS DIGITS "-._~", value.p[i]) != NULL)
			buf_add_u8(out, value.p[i]);
		else
			buf_printf(out, "%%%02X", value.p[i]);
}
