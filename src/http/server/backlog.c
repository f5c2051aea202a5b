#include "http/server/backlog.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <sys/socket.h>

#include "base/clock.h"
#include "base/limits.h"
#include "base/rate.h"

#define BACKLOG_MIN 16
#define NOTICED_MS 1000 /* a wait that no single pause explains */
#define CALM_MS 500     /* without waits, and then the queue is long again */

struct backlog {
	int fd;
	unsigned length;
	struct rate taken;
	struct event *calm;
};

static struct tcp_info tcp_info_of(int fd)
{
	struct tcp_info info = {.tcpi_state = TCP_ESTABLISHED};
	socklen_t len = sizeof(info);

	(void)getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &len);
	return info;
}

/* Linux reports the accept queue of a listening socket in this member. */
static unsigned waiting(const struct backlog *b)
{
	return tcp_info_of(b->fd).tcpi_unacked;
}

static void set_length(struct backlog *b, uint64_t length)
{
	length = length < BACKLOG_MIN   ? BACKLOG_MIN
		 : length > BACKLOG_MAX ? BACKLOG_MAX
					: length;
	if (length != b->length && listen(b->fd, (int)length) == 0)
		b->length = (unsigned)length;
}

/* Without the timer the queue would stay short for good. */
static bool await_calm(struct backlog *b)
{
	static const struct timeval pause = {.tv_usec = CALM_MS * 1000L};

	return evtimer_add(b->calm, &pause) == 0;
}

static void on_calm(evutil_socket_t fd, short what, void *arg)
{
	struct backlog *b = arg;

	(void)fd;
	(void)what;
	if (waiting(b) == 0 || !await_calm(b))
		set_length(b, BACKLOG_MAX);
}

struct backlog_entry backlog_take(struct backlog *b, int fd)
{
	struct tcp_info info = tcp_info_of(fd);
	struct backlog_entry one = {.wait_ms = info.tcpi_last_data_recv};
	uint64_t now_ms = clock_mono_ms();

	one.is_stale = info.tcpi_state != TCP_ESTABLISHED ||
		       one.wait_ms >= LIMIT_QUEUED_S * 1000;
	if (!one.is_stale)
		rate_add(&b->taken, BACKLOG_WAIT_MS, now_ms);
	if (one.wait_ms >= NOTICED_MS)
		one.behind = waiting(b);
	if (one.wait_ms >=
		(b->length < BACKLOG_MAX ? CALM_MS : BACKLOG_WAIT_MS) &&
	    await_calm(b))
		set_length(b, rate_count(&b->taken, BACKLOG_WAIT_MS, now_ms));
	return one;
}

struct backlog *backlog_new(struct event_base *base, int fd)
{
	struct backlog *b = calloc(1, sizeof(*b));

	if (b == NULL)
		return NULL;
	*b = (struct backlog){.fd = fd,
	    .length = BACKLOG_MAX,
	    .calm = evtimer_new(base, on_calm, b)};
	if (b->calm != NULL)
		return b;
	free(b);
	return NULL;
}

void backlog_free(struct backlog *b)
{
	if (b != NULL)
		event_free(b->calm);
	free(b);
}
