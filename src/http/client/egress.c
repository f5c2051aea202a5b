#include "http/client/egress.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/network.h"
#include "base/percent.h"
#include "base/text.h"
#include "base/text_file.h"
#include "http/message/request.h"
#include "http/message/response.h"

#define MALFORMED "expected http://[USER:PASSWORD@]HOST:PORT"
#define LOOPBACK "localhost,127.0.0.0/8,::1,::ffff:127.0.0.0/104,0.0.0.0,::"
#define ENTRY_MAX 300 /* bytes: a host and a port */

/* ---- A proxy's URL ---- */

/* RFC 7617 §2.  False: memory is short. */
static bool take_credentials(struct egress *p, char *userinfo)
{
	bool has_password = strchr(userinfo, ':') != NULL, ok;
	struct buf pair = {0}, header = {0};

	percent_decode_text(userinfo, strlen(userinfo) + 1, span_str(userinfo));
	ok = buf_printf(&pair, "%s%s", userinfo, has_password ? "" : ":") &&
	     buf_add_str(&header, "Basic ") &&
	     base64_encode(&header, buf_span(&pair), BASE64_STD) &&
	     span_copy(
		 p->authorization, sizeof(p->authorization), buf_span(&header));
	buf_free(&pair);
	buf_free(&header);
	return ok;
}

/* Returns the fault, or NULL.  The last @ ends the credentials, because people
 * leave @, / and # in a password unencoded. */
static const char *take_url(struct egress *p, char *text)
{
	char clean[EGRESS_URL_MAX + 8], *at = strrchr(text, '@');
	struct url url;

	if (strncasecmp(text, "https://", 8) == 0)
		return "TLS to a proxy is not supported; use its http:// URL";
	if (strncasecmp(text, "http://", 7) == 0)
		text += 7;
	else if (strstr(text, "://") != NULL)
		return strncasecmp(text, "socks", 5) == 0
			   ? "SOCKS is not supported; use an http:// proxy"
			   : MALFORMED;
	snprintf(clean, sizeof(clean), "http://%s", at != NULL ? at + 1 : text);
	if (url_parse(span_str(clean), &url, NULL) != E_OK ||
	    !span_copy(p->host, sizeof(p->host), url.host))
		return MALFORMED;
	p->port = url.port;
	if (at == NULL || at == text)
		return NULL;
	*at = '\0';
	return take_credentials(p, text) ? NULL : "out of memory";
}

void egress_parse(struct egress *out, const char *setting, struct span text)
{
	char copy[EGRESS_URL_MAX + 1];

	*out = (struct egress){0};
	text = text_trim(text);
	if (text.len == 0)
		return;
	out->setting = setting;
	out->fault = span_copy(copy, sizeof(copy), text) ? take_url(out, copy)
							 : "it is too long";
}

/* ---- NO_PROXY ---- */

/* Without the brackets of an address, or the final dot of a name. */
static struct span bare(struct span host)
{
	if (host.len > 2 && host.p[0] == '[' && host.p[host.len - 1] == ']')
		return span_of(host.p + 1, host.len - 2);
	host.len -= host.len > 0 && host.p[host.len - 1] == '.';
	return host;
}

static bool is_in_domain(struct span host, const char *domain)
{
	size_t len;

	domain += strncmp(domain, "*.", 2) == 0 ? 2 : domain[0] == '.';
	len = strlen(domain);
	return len > 0 && len <= host.len &&
	       text_is(span_of(host.p + host.len - len, len), domain) &&
	       (len == host.len || host.p[host.len - len - 1] == '.');
}

static bool matches(char *entry, struct span host, uint16_t port)
{
	char *colon = strrchr(entry, ':'), pattern[ENTRY_MAX];
	uint8_t octets[16];
	struct span address = address_octets(host, octets);
	struct network network;
	uint64_t only;

	if (strcmp(entry, "*") == 0)
		return true;
	if (colon != NULL &&
	    (colon == strchr(entry, ':') || colon[-1] == ']')) {
		if (!decimal_read(span_str(colon + 1), &only) || only != port)
			return false;
		*colon = '\0';
	}
	span_copy(pattern, sizeof(pattern), bare(span_str(entry)));
	if (address.len == 0)
		return is_in_domain(host, pattern);
	return network_parse(&network, pattern, NULL) == E_OK &&
	       network_has_octets(&network, address);
}

static bool is_listed(struct span list, struct span host, uint16_t port)
{
	char entry[ENTRY_MAX];

	for (size_t at = 0, end; at < list.len; at = end + 1) {
		end = at;
		while (
		    end < list.len && list.p[end] != ',' && list.p[end] > ' ')
			end++;
		if (span_copy(
			entry, sizeof(entry), span_of(list.p + at, end - at)) &&
		    matches(entry, host, port))
			return true;
	}
	return false;
}

bool egress_exempts(struct span no_proxy, const char *host, uint16_t port)
{
	struct span name = bare(span_str(host));

	return is_listed(span_str(LOOPBACK), name, port) ||
	       is_listed(no_proxy, name, port);
}

/* ---- The environment ---- */

static struct span variable(const char *name)
{
	const char *value = getenv(name);

	return span_str(value != NULL ? value : "");
}

/* Upper case comes first, as in the kubectl that the command runs. */
static struct {
	const char *name;
	bool for_plain, for_tls;
	atomic_bool warned;
} settings[] = {{.name = "HTTPS_PROXY", .for_tls = true},
    {.name = "https_proxy", .for_tls = true},
    {.name = "HTTP_PROXY", .for_plain = true},
    {.name = "http_proxy", .for_plain = true},
    {.name = "ALL_PROXY", .for_plain = true, .for_tls = true},
    {.name = "all_proxy", .for_plain = true, .for_tls = true}};

static void (*on_unusable)(const char *setting, const char *why);

void egress_on_unusable(void (*warn)(const char *setting, const char *why))
{
	on_unusable = warn;
}

void egress_from_environment(
    struct egress *out, bool tls, const char *host, uint16_t port)
{
	const size_t n = sizeof(settings) / sizeof(settings[0]);
	struct span list = variable("NO_PROXY");

	*out = (struct egress){0};
	if (egress_exempts(
		list.len > 0 ? list : variable("no_proxy"), host, port))
		return;
	for (size_t i = 0; i < n && out->setting == NULL; i++) {
		if (!(tls ? settings[i].for_tls : settings[i].for_plain))
			continue;
		egress_parse(out, settings[i].name, variable(settings[i].name));
		if (out->fault != NULL && on_unusable != NULL &&
		    !atomic_exchange(&settings[i].warned, true))
			on_unusable(out->setting, out->fault);
	}
}

/* ---- CONNECT ---- */

enum code egress_connect_request(struct buf *out, const struct egress *p,
    const char *host, uint16_t port, struct err *e)
{
	bool brackets = host[0] != '[' && strchr(host, ':') != NULL;
	char target[ENTRY_MAX];
	const struct request_head head = {.method = "CONNECT",
	    .target = target,
	    .host = target,
	    .agent = REQUEST_AGENT,
	    .proxy_authorization = p->authorization};

	snprintf(
	    target, sizeof(target), brackets ? "[%s]:%u" : "%s:%u", host, port);
	return request_write(out, &head, e);
}

enum code egress_refused(const struct egress *p, int status, struct err *e)
{
	const char *advice = "";

	if (status == 407 && p->authorization[0] == '\0')
		advice = ": it needs authentication; add USER:PASSWORD@ to its "
			 "URL";
	else if (status == 407)
		return err_set_kind(
		    e, E_UNAVAILABLE, ERR_PROXY_PASSWORD, EGRESS_BAD_PASSWORD);
	else if (status == 403)
		advice = ": it must allow this host and port";
	else if (status >= 502 && status <= 504)
		advice = ": it cannot reach the server";
	return err_set(e, E_UNAVAILABLE, "HTTP %d%s", status, advice);
}

enum code egress_connect_response(
    const struct egress *p, struct span got, struct err *e)
{
	struct response r = {.to = RESPONSE_TO_CONNECT};
	/* In TLS the client speaks first, so no byte that follows the head is
	 * the server's. */
	struct span rest = got;
	struct err why;
	enum code rc = response_feed(&r, &rest, &why);

	if (r.status >= 300)
		rc = egress_refused(p, r.status, e);
	else if (rc != E_OK)
		rc = err_set(e, E_UNAVAILABLE, "%s", why.text);
	else if (r.stage != RESPONSE_DONE)
		rc =
		    got.len < EGRESS_HEAD_MAX
			? E_STALE
			: err_set(e, E_UNAVAILABLE, "its response is too long");
	response_free(&r);
	return rc;
}
