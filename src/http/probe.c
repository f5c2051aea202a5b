#include "http/probe.h"

#include <arpa/inet.h>
#include <errno.h>
#include <poll.h>
#include <resolv.h>
#include <string.h>
#include <unistd.h>

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include "base/clock.h"
#include "base/network.h"
#include "base/sha256.h"
#include "base/text.h"

#define CONNECT_MS 2000
#define TALK_MS 4000
#define RECORDS_MAX 64
#define ANSWER_MAX 8192
#define HANDSHAKE_MAX 65536

/* ---- Names ---- */

struct records {
	uint8_t message[ANSWER_MAX];
	struct span data[RECORDS_MAX];
	size_t n;
};

/* Of the name as it is: no search list, and no hosts file. */
static void look_up(const struct probe_config *c, const char *name,
    ns_type type, struct records *out)
{
	struct __res_state s = {0};
	int len;
	ns_msg m;
	ns_rr rr;

	out->n = 0;
	if (res_ninit(&s) != 0)
		return;
	s.retrans = 1;
	s.retry = 2;
	if (inet_pton(AF_INET, c->resolver, &s.nsaddr_list[0].sin_addr) == 1) {
		s.nsaddr_list[0].sin_family = AF_INET;
		s.nsaddr_list[0].sin_port = htons(c->resolver_port);
		s.nscount = 1;
	}
	len =
	    res_nquery(&s, name, ns_c_in, (int)type, out->message, ANSWER_MAX);
	res_nclose(&s);
	if (len <= 0 || len > ANSWER_MAX ||
	    ns_initparse(out->message, len, &m) != 0)
		return;
	for (int i = 0; i < RECORDS_MAX && ns_parserr(&m, ns_s_an, i, &rr) == 0;
	     i++)
		if (ns_rr_type(rr) == type)
			out->data[out->n++] =
			    span_of(ns_rr_rdata(rr), ns_rr_rdlen(rr));
}

enum code probe_dns(const struct probe_config *c, const char *host,
    const char *text, struct err *e)
{
	uint8_t sum[SHA256_LEN];
	struct buf want = {0};
	struct records r;
	bool found = false;
	char name[300];

	snprintf(name, sizeof(name), "_acme-challenge.%s", host);
	look_up(c, name, ns_t_txt, &r);
	sha256_of(sum, span_str(text));
	buf_add_u8(&want, 43); /* characters that follow */
	base64_encode(&want, span_of(sum, sizeof(sum)), BASE64_URL);
	for (size_t i = 0; i < r.n && !want.failed; i++)
		found = found || span_eq(r.data[i], buf_span(&want));
	buf_free(&want);
	return found ? E_OK
		     : err_set(e, E_DENIED,
			   "none of the %zu TXT records of %s is the right one",
			   r.n, name);
}

/* ---- Connections ---- */

static bool await(int fd, short events, uint64_t until_ms)
{
	struct pollfd p = {.fd = fd, .events = events};
	uint64_t now_ms = clock_mono_ms();

	return now_ms < until_ms && poll(&p, 1, (int)(until_ms - now_ms)) == 1;
}

/* A name's owner chooses its address: not this machine, nor a cloud's service
 * on the link. */
static bool is_near(const struct probe_config *c, struct span ip)
{
	static const char *const near[] = {
	    "127.0.0.0/8", "0.0.0.0/8", "169.254.0.0/16", "::/64", "fe80::/10"};
	struct network n;

	for (size_t i = c->loopback ? 1 : 0; i < sizeof(near) / sizeof(near[0]);
	     i++)
		if (network_parse(&n, near[i], NULL) == E_OK &&
		    network_has_octets(&n, ip))
			return true;
	return ip.len != 4 && ip.len != 16;
}

/* A socket that does not block, or -1. */
static int dial(
    const struct probe_config *c, struct span ip, uint16_t port, struct err *e)
{
	struct sockaddr_in6 v6 = {
	    .sin6_family = AF_INET6, .sin6_port = htons(port)};
	struct sockaddr_in v4 = {
	    .sin_family = AF_INET, .sin_port = htons(port)};
	const struct sockaddr *to = ip.len == 4 ? (void *)&v4 : (void *)&v6;
	int fd, fault = ETIMEDOUT;
	socklen_t len = sizeof(fault);
	char text[48];

	if (is_near(c, ip)) {
		err_set(e, E_DENIED, "%s is the CA's own machine, or link",
		    octets_text(ip, text));
		return -1;
	}
	if (ip.len == 4)
		memcpy(&v4.sin_addr, ip.p, 4);
	else
		memcpy(&v6.sin6_addr, ip.p, 16);
	fd = socket(ip.len == 4 ? AF_INET : AF_INET6,
	    SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (fd < 0 ||
	    (connect(fd, to, ip.len == 4 ? sizeof(v4) : sizeof(v6)) != 0 &&
		errno != EINPROGRESS))
		fault = errno;
	else if (await(fd, POLLOUT, clock_mono_ms() + CONNECT_MS))
		getsockopt(fd, SOL_SOCKET, SO_ERROR, &fault, &len);
	if (fault == 0)
		return fd;
	if (fd >= 0)
		close(fd);
	err_set(e, E_DENIED, "%s, port %u: %s", octets_text(ip, text), port,
	    strerror(fault));
	return -1;
}

/* The first address of either kind. */
static int reach(const struct probe_config *c, const char *host, uint16_t port,
    struct err *e)
{
	static const ns_type types[] = {ns_t_a, ns_t_aaaa};
	uint8_t octets[16];
	struct span ip = address_octets(span_str(host), octets);
	struct records r;
	int fd = -1;

	if (ip.len > 0)
		return dial(c, ip, port, e);
	err_set(e, E_DENIED, "the name server gives no address of %s", host);
	for (size_t i = 0; i < 2 && fd < 0; i++) {
		look_up(c, host, types[i], &r);
		if (r.n > 0)
			fd = dial(c, r.data[0], port, e);
	}
	return fd;
}

/* ---- http-01 ---- */

static bool line_ends(struct span s)
{
	for (size_t i = 0; i < s.len && s.p[i] != '\n'; i++)
		if (s.p[i] > ' ')
			return false;
	return true;
}

/* The body is one line, which may come as one chunk. */
enum code probe_http_judge(struct span answer, const char *text, struct err *e)
{
	bool chunked = false;
	struct span line;
	uint64_t status;

	if (!span_line(&answer, &line))
		return E_STALE;
	if (!span_skip(&line, "HTTP/1.") || line.len < 5 ||
	    !decimal_read(span_of(line.p + 2, 3), &status))
		return err_set(e, E_DENIED, "the answer is not HTTP");
	if (status != 200)
		return err_set(e, E_DENIED, "the answer has status %u%s",
		    (unsigned)status,
		    status / 100 == 3 ? ", and no redirect is followed" : "");
	do {
		if (!span_line(&answer, &line))
			return E_STALE;
		chunked = chunked ||
			  (line.len > 18 && strncasecmp((const char *)line.p,
						"transfer-encoding:", 18) == 0);
	} while (line.len > 1);
	if ((chunked && !span_line(&answer, &line)) ||
	    answer.len < strlen(text))
		return E_STALE;
	return span_skip(&answer, text) && line_ends(answer)
		   ? E_OK
		   : err_set(e, E_DENIED,
			 "the answer is not the key authorization");
}

enum code probe_http(const struct probe_config *c, const char *host,
    const char *text, struct err *e)
{
	int fd = reach(c, host, c->http_port, e);
	uint64_t until_ms = clock_mono_ms() + TALK_MS;
	bool v6 = strchr(host, ':') != NULL;
	uint8_t answer[ANSWER_MAX];
	enum code rc = E_STALE;
	size_t len = 0;
	ssize_t got;

	if (fd < 0)
		return E_DENIED;
	dprintf(fd,
	    "GET /.well-known/acme-challenge/%.*s HTTP/1.1\r\nHost: "
	    "%s%s%s\r\nUser-Agent: quorate\r\nConnection: close\r\n\r\n",
	    (int)strcspn(text, "."), text, v6 ? "[" : "", host, v6 ? "]" : "");
	while (rc == E_STALE && await(fd, POLLIN, until_ms) &&
	       (got = read(fd, answer + len, sizeof(answer) - len)) > 0) {
		len += (size_t)got;
		rc = probe_http_judge(span_of(answer, len), text, e);
	}
	close(fd);
	return rc == E_STALE ? err_set(e, E_DENIED,
				   "no answer with the key authorization came")
			     : rc;
}

/* ---- tls-alpn-01 ---- */

static const uint8_t protocol[] = "\12acme-tls/1"; /* after its length */

static struct span span_asn1(const ASN1_STRING *s)
{
	return span_of(ASN1_STRING_get0_data(s), (size_t)ASN1_STRING_length(s));
}

/* RFC 8737 §3: that name alone, and the hash in a critical acmeIdentifier. */
static bool proves(
    X509 *cert, const char *host, struct span ip, const char *text)
{
	GENERAL_NAMES *names =
	    X509_get_ext_d2i(cert, NID_subject_alt_name, NULL, NULL);
	ASN1_OBJECT *oid = OBJ_txt2obj("1.3.6.1.5.5.7.1.31", 1);
	X509_EXTENSION *ext =
	    X509_get_ext(cert, X509_get_ext_by_OBJ(cert, oid, -1));
	uint8_t want[2 + SHA256_LEN] = {V_ASN1_OCTET_STRING, SHA256_LEN};
	bool named = sk_GENERAL_NAME_num(names) == 1 &&
		     (ip.len > 0 ? X509_check_ip(cert, ip.p, ip.len, 0)
				 : X509_check_host(cert, host, 0,
				       X509_CHECK_FLAG_NO_WILDCARDS |
					   X509_CHECK_FLAG_NEVER_CHECK_SUBJECT,
				       NULL)) == 1;

	sha256_of(want + 2, span_str(text));
	ASN1_OBJECT_free(oid);
	GENERAL_NAMES_free(names);
	return named && ext != NULL && X509_EXTENSION_get_critical(ext) == 1 &&
	       span_eq(span_asn1(X509_EXTENSION_get_data(ext)),
		   span_of(want, sizeof(want)));
}

/* RFC 8738 §6: an address goes by its reverse name. */
static bool name_server(SSL *ssl, const char *host, struct span ip)
{
	struct buf name = {0};
	bool ok;

	for (size_t i = ip.len; i-- > 0;)
		if (ip.len == 4)
			buf_printf(&name, "%d.", ip.p[i]);
		else
			buf_printf(
			    &name, "%x.%x.", ip.p[i] & 15U, ip.p[i] / 16U);
	buf_add_str(&name, ip.len == 0   ? host
			   : ip.len == 4 ? "in-addr.arpa"
					 : "ip6.arpa");
	ok = buf_add_u8(&name, 0) && !name.failed &&
	     SSL_set_tlsext_host_name(ssl, name.p) == 1;
	buf_free(&name);
	return ok;
}

/* A server can send HelloRequests without end, and OpenSSL reads on. */
static long read_little(BIO *b, int call, const char *data, size_t len, int i,
    long l, int result, size_t *done)
{
	(void)data;
	(void)len;
	(void)i;
	(void)l;
	(void)done;
	return call == BIO_CB_READ && BIO_number_read(b) > HANDSHAKE_MAX
		   ? -1
		   : result;
}

static bool shake_hands(SSL *ssl, int fd)
{
	uint64_t until_ms = clock_mono_ms() + TALK_MS;
	const uint8_t *chosen;
	unsigned len;
	int done;

	if (SSL_set_fd(ssl, fd) != 1 ||
	    SSL_set_min_proto_version(ssl, TLS1_2_VERSION) != 1 ||
	    SSL_set_alpn_protos(ssl, protocol, sizeof(protocol) - 1) != 0)
		return false;
	BIO_set_callback_ex(SSL_get_rbio(ssl), read_little);
	while ((done = SSL_connect(ssl)) != 1)
		if (SSL_get_error(ssl, done) != SSL_ERROR_WANT_READ ||
		    !await(fd, POLLIN, until_ms))
			return false;
	SSL_get0_alpn_selected(ssl, &chosen, &len);
	return span_eq(
		   span_of(chosen, len), span_of(protocol + 1, protocol[0])) &&
	       SSL_get0_peer_certificate(ssl) != NULL;
}

enum code probe_alpn(const struct probe_config *c, const char *host,
    const char *text, struct err *e)
{
	int fd = reach(c, host, c->tls_port, e);
	uint8_t octets[16];
	struct span ip = address_octets(span_str(host), octets);
	enum code rc = E_OK;
	SSL_CTX *ctx;
	SSL *ssl;

	if (fd < 0)
		return E_DENIED;
	ctx = SSL_CTX_new(TLS_client_method());
	ssl = SSL_new(ctx);
	if (ssl == NULL || !name_server(ssl, host, ip) || !shake_hands(ssl, fd))
		rc = err_set(
		    e, E_DENIED, "no TLS handshake with acme-tls/1 came about");
	else if (!proves(SSL_get0_peer_certificate(ssl), host, ip, text))
		rc = err_set(e, E_DENIED,
		    "the certificate shown is not that of this challenge");
	SSL_free(ssl);
	SSL_CTX_free(ctx);
	ERR_clear_error();
	close(fd);
	return rc;
}
