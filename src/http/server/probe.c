/* probe.c -- Tries a port of this server as a new client would. */
#include <errno.h>
#include <netdb.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <openssl/err.h>

#include "base/clock.h"
#include "http/server/internal.h"
#include "http/server/proxy.h"
#include "net/ready.h"

static enum code system_error(const char *step, int number, struct err *e)
{
	bool short_of = number == EMFILE || number == ENFILE ||
			number == ENOMEM || number == ENOBUFS;

	return err_set(e, short_of ? E_EXHAUSTED : E_DENIED, "%s: %s", step,
	    strerror(number));
}

/* Linux takes a connection to the unspecified address for one to loopback. */
static enum code dial(
    const char *host, uint16_t port, uint64_t until_ms, int *fd, struct err *e)
{
	const struct addrinfo hints = {.ai_socktype = SOCK_STREAM,
	    .ai_flags = AI_NUMERICHOST | AI_NUMERICSERV};
	struct addrinfo *a = NULL;
	socklen_t len = sizeof(int);
	char service[8];
	int fault = 0;

	(void)snprintf(service, sizeof(service), "%u", (unsigned)port);
	if (getaddrinfo(host, service, &hints, &a) != 0)
		return system_error("its own address", ENOMEM, e);
	*fd =
	    socket(a->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (*fd < 0 || (connect(*fd, a->ai_addr, a->ai_addrlen) != 0 &&
			   errno != EINPROGRESS))
		fault = errno;
	freeaddrinfo(a);
	if (fault == 0 && !socket_is_ready(*fd, POLLOUT, until_ms))
		return err_set(e, E_DENIED, "TCP connect: no answer in time");
	if (fault == 0)
		(void)getsockopt(*fd, SOL_SOCKET, SO_ERROR, &fault, &len);
	return fault == 0 ? E_OK : system_error("TCP connect", fault, e);
}

static void greet_as_proxy(const struct http *h, int fd)
{
	struct sockaddr_storage from = {0};
	socklen_t len = sizeof(from);
	uint8_t header[PROXY_START];

	if (getsockname(fd, (struct sockaddr *)&from, &len) != 0)
		return;
	address_unmap(&from);
	proxy_local(header);
	if (http_is_proxy(h, &from))
		(void)send(fd, header, sizeof(header), MSG_NOSIGNAL);
}

static enum code shake(SSL *ssl, int fd, uint64_t until_ms, struct err *e)
{
	int rc;

	while ((rc = SSL_connect(ssl)) != 1) {
		int want = SSL_get_error(ssl, rc);

		if (want != SSL_ERROR_WANT_READ && want != SSL_ERROR_WANT_WRITE)
			return err_set(e, E_UNAVAILABLE,
			    "TLS handshake: the connection was closed");
		if (!socket_is_ready(fd,
			want == SSL_ERROR_WANT_READ ? POLLIN : POLLOUT,
			until_ms))
			return err_set(
			    e, E_TIMEOUT, "TLS handshake: no answer in time");
	}
	return E_OK;
}

/* The server is this process, and nothing is sent, so nothing is verified. */
static enum code speak_tls(
    int fd, const char *alpn, uint64_t until_ms, struct err *e)
{
	SSL_CTX *ctx = SSL_CTX_new(TLS_client_method());
	SSL *ssl = ctx != NULL ? SSL_new(ctx) : NULL;
	enum code rc;

	if (ssl == NULL || SSL_set_fd(ssl, fd) != 1 ||
	    SSL_set_alpn_protos(
		ssl, (const uint8_t *)alpn, (unsigned)strlen(alpn)) != 0)
		rc = system_error("TLS handshake", ENOMEM, e);
	else
		rc = shake(ssl, fd, until_ms, e);
	SSL_free(ssl);
	SSL_CTX_free(ctx);
	ERR_clear_error();
	return rc;
}

enum code http_probe(
    struct http *h, uint16_t port, const char *alpn, unsigned ms, struct err *e)
{
	uint64_t until_ms = clock_mono_ms() + ms;
	int fd = -1, spare;
	enum code rc = dial(h->listen, port, until_ms, &fd, e);

	/* Such a port also takes IPv4, and the machine may have no other. */
	if (rc == E_DENIED && strcmp(h->listen, "::") == 0 &&
	    clock_mono_ms() < until_ms) {
		if (fd >= 0)
			(void)close(fd);
		fd = -1;
		rc = dial("0.0.0.0", port, until_ms, &fd, e);
	}
	if (rc == E_OK)
		greet_as_proxy(h, fd);
	if (rc == E_OK && alpn != NULL)
		rc = speak_tls(fd, alpn, until_ms, e);
	/* The probe may have taken the descriptor that the server needed. */
	if (rc != E_OK && fd >= 0 && (spare = dup(fd)) >= 0)
		(void)close(spare);
	else if (rc != E_OK && fd >= 0)
		rc = system_error("accept", errno, e);
	if (fd >= 0)
		(void)close(fd);
	return rc;
}
