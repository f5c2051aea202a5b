/* http-01 against a web server on loopback that answers as the test says. */
#include "../test.h"

#include <arpa/inet.h>
#include <pthread.h>
#include <unistd.h>

#include "acme_validation/probe.h"

#define FOLDER "/.well-known/acme-challenge/"
#define PROOF "token.key"
#define OK "HTTP/1.1 200 OK\r\n"

static int listener;
static const char *first; /* the first answer; later ones have the proof */
static char asked[2000];  /* the last request */

static void *serve(void *arg)
{
	const char *answer = first;
	int fd;

	while ((fd = accept(listener, NULL, NULL)) >= 0) {
		memset(asked, 0, sizeof(asked));
		if (recv(fd, asked, sizeof(asked) - 1, 0) > 0)
			(void)send(fd, answer, strlen(answer), MSG_NOSIGNAL);
		close(fd);
		answer = OK "\r\n" PROOF;
	}
	return arg;
}

static enum code validate(const char *answer)
{
	struct sockaddr_in at = {
	    .sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	struct probe_config c = {.loopback = true};
	socklen_t len = sizeof(at);
	pthread_t thread;
	enum code rc;

	first = answer;
	listener = socket(AF_INET, SOCK_STREAM, 0);
	assert_int_equal(bind(listener, (struct sockaddr *)&at, len), 0);
	assert_int_equal(listen(listener, 4), 0);
	assert_int_equal(
	    getsockname(listener, (struct sockaddr *)&at, &len), 0);
	c.http_port = c.tls_port = ntohs(at.sin_port);
	assert_int_equal(pthread_create(&thread, NULL, serve, NULL), 0);
	rc = probe_http(&c, "127.0.0.1", PROOF, &err);
	shutdown(listener, SHUT_RDWR);
	pthread_join(thread, NULL);
	close(listener);
	return rc;
}

TEST(the_request_accepts_any_type)
{
	MUST(validate(OK "\r\n" PROOF "\r\n"));
	assert_non_null(strstr(asked, "\r\nAccept: */*\r\n"));
}

TEST(the_proof_may_follow_an_interim_response)
{
	MUST(validate("HTTP/1.1 103 Hints\r\n\r\n" OK "\r\n" PROOF));
}

TEST(the_proof_may_come_in_several_chunks)
{
	MUST(validate(OK "Transfer-Encoding: chunked\r\n\r\n"
			 "5;a\r\ntoken\r\n4\r\n.key\r\n0\r\n\r\n"));
}

TEST(another_body_or_status_proves_nothing)
{
	REFUSED(validate(OK "\r\n" PROOF "s"), E_DENIED, "not the key");
	REFUSED(validate(OK "\r\ntoken"), E_DENIED, "key authorization");
	REFUSED(validate("HTTP/1.1 404\r\n\r\n" PROOF), E_DENIED, "status 404");
}

static enum code redirect(const char *location)
{
	static char answer[200];

	(void)snprintf(answer, sizeof(answer),
	    "HTTP/1.1 302\r\nLocation: %s\r\n\r\n", location);
	return validate(answer);
}

TEST(a_relative_redirect_is_resolved)
{
	static const char *const rows[][2] = {{"next", "GET " FOLDER "next "},
	    {"../acme-challenge/./next#a", "GET " FOLDER "next "},
	    {"?a=1", "GET " FOLDER "token?a=1 "}};

	for (size_t i = 0; i < ROWS(rows); i++) {
		MUST(redirect(rows[i][0]));
		assert_memory_equal(asked, rows[i][1], strlen(rows[i][1]));
	}
}

TEST(no_redirect_leaves_the_folder_or_the_port)
{
	static const char *const rows[] = {"..", "../../admin", "%2e%2e/admin",
	    "/.well-known/acme-challenge/../admin", "a/b", "..\\admin",
	    "//127.0.0.1:1/.well-known/acme-challenge/a"};

	for (size_t i = 0; i < ROWS(rows); i++)
		REFUSED(redirect(rows[i]), E_UNAVAILABLE, "a redirect must");
}
