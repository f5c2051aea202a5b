#include "http/server/backlog.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#define LONG_MS 1500 /* less than the node's probe of its port waits */
#define MANY 16      /* fewer are served in time, as after a pause */

/* All zero where the system does not tell. */
static struct tcp_info tcp_info_of(int fd)
{
	struct tcp_info info = {0};
	socklen_t len = sizeof(info);

	(void)getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &len);
	return info;
}

struct backlog_entry backlog_take(int listener, int fd, unsigned patience_s)
{
	struct tcp_info info = tcp_info_of(fd);
	struct backlog_entry one = {.wait_ms = info.tcpi_last_data_recv};
	/* For a listener, Linux reports its accept queue in this member. */
	unsigned behind =
	    one.wait_ms >= LONG_MS ? tcp_info_of(listener).tcpi_unacked : 0;

	one.behind = behind >= MANY ? behind : 0;
	one.is_stale = info.tcpi_state == TCP_CLOSE_WAIT ||
		       info.tcpi_state == TCP_CLOSE ||
		       (one.behind > 0 && one.wait_ms >= patience_s * 1000);
	return one;
}
