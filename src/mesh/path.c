/* A node of any release hangs up, and logs nothing, once it has read eight
 * bytes that are no greeting.  So the end of the connection shows that the
 * first segment has arrived. */
#include "mesh/path.h"

#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/clock.h"
#include "net/race.h"
#include "net/ready.h"

#define SMALL 8
#define LARGE 9000 /* a full segment also with jumbo frames */
#define TRY_MS 1500

enum outcome { NOT_TRIED, ARRIVED, LOST };

static int dial(const char *endpoint, uint64_t until_ms)
{
	const char *colon = strrchr(endpoint, ':');
	char host[RACE_ENDPOINT_ROOM] = "";
	struct race_config config = {.host = host, .connect_ms = TRY_MS};
	struct race *race;
	int fd;

	if (colon == NULL || (size_t)(colon - endpoint) >= sizeof(host))
		return -1;
	memcpy(host, endpoint, (size_t)(colon - endpoint));
	config.port = (uint16_t)strtoul(colon + 1, NULL, 10);
	if ((race = race_new(&config)) == NULL)
		return -1;
	fd = race_run(race, until_ms);
	race_free(race);
	return fd;
}

static enum outcome send_zeros(const char *endpoint, size_t len)
{
	static const uint8_t zeros[LARGE];
	const struct linger reset = {.l_onoff = 1};
	uint64_t until_ms = clock_mono_ms() + TRY_MS;
	enum outcome outcome = NOT_TRIED;
	uint8_t greeting[SMALL];
	int fd = dial(endpoint, until_ms);

	if (fd < 0)
		return NOT_TRIED;
	if (socket_is_ready(fd, POLLIN, until_ms) &&
	    recv(fd, greeting, sizeof(greeting), 0) == SMALL &&
	    send(fd, zeros, len, MSG_NOSIGNAL) > 0)
		outcome =
		    socket_is_ready(fd, POLLIN, until_ms) ? ARRIVED : LOST;
	/* Otherwise the kernel would go on sending what is lost. */
	(void)setsockopt(fd, SOL_SOCKET, SO_LINGER, &reset, sizeof(reset));
	(void)close(fd);
	return outcome;
}

bool mesh_path_drops_large(const char *endpoint)
{
	return send_zeros(endpoint, LARGE) == LOST &&
	       send_zeros(endpoint, SMALL) == ARRIVED;
}
