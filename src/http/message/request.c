#include "http/message/request.h"

#include <string.h>

static enum code check_line(const char *name, const char *value, struct err *e)
{
	return strpbrk(value, "\r\n") == NULL
		   ? E_OK
		   : err_set(
			 e, E_INVAL, "the request's %s has a line break", name);
}

static enum code add_headers(
    struct buf *out, const struct request_head *h, struct err *e)
{
	const char *const rows[][2] = {{"Host", h->host},
	    {"User-Agent", h->agent},
	    /* Some web application firewalls refuse a request without it. */
	    {"Accept", strcmp(h->method, "CONNECT") != 0 ? "*/*" : NULL},
	    {"Cache-Control", h->uncached ? "no-cache" : NULL},
	    {"Connection", h->last ? "close" : NULL}, {"Content-Type", h->type},
	    {"Authorization", h->authorization},
	    {"Proxy-Authorization", h->proxy_authorization}};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		if (rows[i][1] == NULL || rows[i][1][0] == '\0')
			continue;
		if (check_line(rows[i][0], rows[i][1], e) != E_OK)
			return E_INVAL;
		buf_printf(out, "%s: %s\r\n", rows[i][0], rows[i][1]);
	}
	return E_OK;
}

enum code request_write(
    struct buf *out, const struct request_head *h, struct err *e)
{
	buf_printf(out, "%s %s%s%s HTTP/1.1\r\n", h->method,
	    h->absolute ? "http://" : "", h->absolute ? h->host : "",
	    h->target);
	if (check_line("path", h->target, e) != E_OK ||
	    add_headers(out, h, e) != E_OK)
		return E_INVAL;
	if (h->body_len > 0 ||
	    strcmp(h->method, "POST") == 0) /* RFC 9110 §8.6 */
		buf_printf(out, "Content-Length: %zu\r\n", h->body_len);
	buf_add_str(out, "\r\n");
	return buf_check(out, e);
}
