/* h1_socket.h -- Runs libevent's HTTP/1.1 client on a socket of the dialer.
 *
 * libevent 2.1 has no call for that: the first request closes any socket, and
 * connects anew.  So the connection gets an address that fails without a
 * packet, and that failure is discarded.  It can thus never reconnect by
 * itself. */
#ifndef QUORATE_HTTP_H1_SOCKET_H
#define QUORATE_HTTP_H1_SOCKET_H

#include <event2/bufferevent.h>
#include <event2/http.h>

/* Takes tls, which is from dial_new, or NULL for plain text.  Returns NULL if
 * memory is short. */
struct evhttp_connection *h1_socket_new(
    struct event_base *base, struct bufferevent *tls);
/* The request fails when so many bytes wait to be parsed. */
void h1_socket_limit(struct evhttp_connection *c, size_t bytes);
/* Takes fd.  Call it right after the first evhttp_make_request, from outside
 * the event loop. */
void h1_socket_attach(struct evhttp_connection *c, int fd);

#endif
