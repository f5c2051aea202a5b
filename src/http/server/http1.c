#include "http/server/http1.h"

#include <string.h>

#include "base/text.h"
#include "http/message/field.h"

static enum code refuse(int *status, int with, struct err *e, const char *why)
{
	*status = with;
	return err_set(e, E_INVAL, "%s", why);
}

/* A line without its CRLF; false: it has none, or other control bytes. */
static bool cut_line(struct span *text, struct span *line)
{
	size_t had = text->len;

	*line = field_cut(text, '\n');
	if (line->len == had || line->len == 0 ||
	    line->p[line->len - 1] != '\r')
		return false;
	line->len--;
	for (size_t i = 0; i < line->len; i++)
		if ((line->p[i] < ' ' && line->p[i] != '\t') ||
		    line->p[i] == 0x7f)
			return false;
	return true;
}

/* RFC 9110 §5.6.2 */
static bool is_token(struct span s)
{
	static const char others[] = "!#$%&'*+-.^_`|~";

	for (size_t i = 0; i < s.len; i++) {
		uint8_t b = s.p[i];

		if (!(b >= '0' && b <= '9') && !(b >= 'a' && b <= 'z') &&
		    !(b >= 'A' && b <= 'Z') &&
		    (b == 0 || strchr(others, b) == NULL))
			return false;
	}
	return s.len > 0;
}

/* ---- The request line (§3) ---- */

const char *const http1_methods[] = {"GET", "HEAD", "POST", "PUT"};

/* http://host/path is /path (§3.2.2). */
static struct span without_host(struct span target)
{
	static const char *const schemes[] = {"http://", "https://"};

	for (size_t i = 0; i < 2; i++) {
		size_t n = strlen(schemes[i]);

		if (target.len <= n ||
		    strncasecmp((const char *)target.p, schemes[i], n) != 0)
			continue;
		target = span_of(target.p + n, target.len - n);
		while (target.len > 0 && target.p[0] != '/')
			target = span_of(target.p + 1, target.len - 1);
	}
	return target;
}

static enum code parse_line(
    struct span line, struct http1_request *out, int *status, struct err *e)
{

	struct span method = field_cut(&line, ' ');
	struct span target = field_cut(&line, ' ');

	out->method = HTTP1_OTHER;
	for (int i = HTTP1_GET; i < HTTP1_OTHER; i++)
		if (span_eq_str(method, http1_methods[i]))
			out->method = (enum http1_method)i;
	out->keep = span_eq_str(line, "HTTP/1.1");
	if (!is_token(method) || line.len != 8 ||
	    memcmp(line.p, "HTTP/", 5) != 0)
		return refuse(status, 400, e, "the request line is malformed");
	if (!out->keep && !span_eq_str(line, "HTTP/1.0"))
		return refuse(
		    status, 505, e, "only HTTP/1.0 and HTTP/1.1 are supported");
	out->query = without_host(target);
	out->path = field_cut(&out->query, '?');
	if (out->path.len == 0 || out->path.p[0] != '/')
		return refuse(status, 400, e, "the request names no path");
	return E_OK;
}

/* ---- Headers (§5) ---- */

struct seen {
	bool host, length;
};

static enum code take_length(struct span value, struct http1_request *out,
    struct seen *seen, int *status, struct err *e)
{
	size_t n = 0;

	for (size_t i = 0; i < value.len; i++) {
		if (value.p[i] < '0' || value.p[i] > '9' || i > 14)
			return refuse(status, 400, e,
			    "Content-Length is not a valid number");
		n = n * 10 + (size_t)(value.p[i] - '0');
	}
	if (seen->length || value.len == 0)
		return refuse(
		    status, 400, e, "Content-Length is empty or repeated");
	seen->length = true;
	out->body_len = n;
	return E_OK;
}

static enum code take_header(struct span line, struct http1_request *out,
    struct seen *seen, int *status, struct err *e)
{
	size_t had = line.len;
	struct span name = field_cut(&line, ':'), value = field_trim(line);

	/* No space before the colon, no line that goes on (§5.1, §5.2). */
	if (name.len == had || !is_token(name))
		return refuse(status, 400, e, "a header is malformed");
	if (text_is(name, "content-length"))
		return take_length(value, out, seen, status, e);
	if (text_is(name, "transfer-encoding")) {
		if (out->chunked || !text_is(value, "chunked"))
			return refuse(status, 501, e,
			    "chunked is the only supported Transfer-Encoding");
		out->chunked = true;
	}
	if (text_is(name, "host")) {
		if (seen->host)
			return refuse(
			    status, 400, e, "the Host header is repeated");
		seen->host = true;
		out->host = value;
	} else if (text_is(name, "connection")) {
		out->keep = out->keep && !field_lists(value, "close");
	} else if (text_is(name, "expect")) {
		out->expects = text_is(value, "100-continue");
	} else if (text_is(name, "content-type")) {
		out->content_type = value;
	} else if (text_is(name, "if-none-match")) {
		out->if_none_match = value;
	} else if (text_is(name, "authorization")) {
		out->authorization = value;
	} else if (text_is(name, "x-vault-token")) {
		out->vault_token = value;
	} else if (text_is(name, "x-vault-request")) {
		out->vault_request = true;
	} else if (text_is(name, "user-agent")) {
		out->has_user_agent = true;
	} else if (text_is(name, "origin")) {
		out->origin = value;
	} else if (text_is(name, "sec-fetch-site")) {
		out->fetch_site = value;
	}
	return E_OK;
}

enum code http1_parse(
    struct span text, struct http1_request *out, int *status, struct err *e)
{
	struct seen seen = {0};
	struct span line;
	bool needs_host;
	enum code rc;

	*out = (struct http1_request){0};
	if (!cut_line(&text, &line))
		return refuse(status, 400, e, "the request line is malformed");
	if ((rc = parse_line(line, out, status, e)) != E_OK)
		return rc;
	needs_host = out->keep; /* HTTP/1.1 (§3.2) */
	while (text.len > 0) {
		if (!cut_line(&text, &line))
			return refuse(status, 400, e, "a header is malformed");
		if (line.len == 0)
			break;
		rc = take_header(line, out, &seen, status, e);
		if (rc != E_OK)
			return rc;
	}
	if (text.len > 0 || line.len > 0)
		return refuse(
		    status, 400, e, "the request headers are incomplete");
	if (out->chunked && (seen.length || !needs_host)) /* §6.1 */
		return refuse(status, 400, e,
		    "a chunked body needs HTTP/1.1, and no Content-Length");
	if (!seen.host && needs_host)
		return refuse(status, 400, e, "Host is missing");
	return E_OK;
}
