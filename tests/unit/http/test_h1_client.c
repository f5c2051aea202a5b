/* test_h1_client.c -- A server that answers or hangs up at an awkward time. */
#include "../test.h"

#include <signal.h>
#include <sys/socket.h>
#include <unistd.h>

#include <event2/event.h>

#include "http/client/h1_client.h"

#define UPLOAD (8 << 20) /* more than a socket holds */
#define EMPTY "\r\nContent-Length: 0\r\n\r\n"

static struct event_base *base;
static struct h1_client *client;
static struct response response;
static int server;
static bool ended;
static char fault[200];

static void on_done(void *arg, const char *why)
{
	(void)arg;
	ended = true;
	(void)snprintf(fault, sizeof(fault), "%s", why != NULL ? why : "");
}

static void say(const char *text)
{
	assert_int_equal(write(server, text, strlen(text)), strlen(text));
}

static void hang_up(void)
{
	close(server);
	server = -1;
	event_base_loop(base, EVLOOP_NONBLOCK);
}

/* The server answers before it has read anything. */
static void post(size_t len, const char *answer)
{
	static uint8_t zeros[UPLOAD];
	const struct h1_request r = {
	    .head = {.method = "POST", .target = "/", .host = "a"},
	    .body = span_of(zeros, len),
	    .response = &response,
	    .done = on_done};
	int fds[2];

	(void)signal(SIGPIPE, SIG_IGN);
	assert_int_equal(
	    socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, fds), 0);
	base = event_base_new();
	server = fds[0];
	ended = false;
	response = (struct response){.body_max = 100};
	MUST(h1_client_open(
	    &client, &(struct dial){.base = base}, H1_PLAIN, fds[1], &err));
	MUST(h1_client_ask(client, &r, &err));
	say(answer);
	event_base_loop(base, EVLOOP_NONBLOCK);
}

void after_each(void)
{
	h1_client_close(client);
	event_base_free(base);
	response_free(&response);
	if (server >= 0)
		close(server);
}

TEST(a_refusal_ends_the_upload)
{
	post(UPLOAD, "HTTP/1.1 413" EMPTY);
	assert_true(ended);
	assert_string_equal(fault, "");
	assert_false(h1_client_is_ready(client));
}

TEST(a_refusal_is_read_although_the_upload_breaks)
{
	post(UPLOAD, "");
	say("HTTP/1.1 413" EMPTY);
	hang_up();
	assert_true(ended);
	assert_string_equal(fault, "");
	assert_int_equal(response.status, 413);
}

TEST(a_success_waits_for_the_upload)
{
	static char taken[65536];

	post(UPLOAD, "HTTP/1.1 200" EMPTY);
	assert_false(ended);
	while (read(server, taken, sizeof(taken)) > 0)
		event_base_loop(base, EVLOOP_NONBLOCK);
	assert_true(ended);
	assert_string_equal(fault, "");
	assert_true(h1_client_is_ready(client));
}

TEST(a_success_acknowledges_no_broken_upload)
{
	post(UPLOAD, "HTTP/1.1 200" EMPTY);
	hang_up();
	assert_true(ended);
	assert_non_null(strstr(fault, "cut short"));
}

TEST(an_idle_connection_on_which_the_server_speaks_is_not_used)
{
	post(1, "HTTP/1.1 200" EMPTY);
	assert_true(h1_client_is_ready(client));
	say("HTTP/1.1 408" EMPTY);
	assert_false(h1_client_is_ready(client));
}
