#include "cli/dev_node.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/fs.h"
#include "base/platform.h"
#include "base/text_file.h"
#include "cli/term/wait.h"

#define NO_PROGRAM 127
#define WATCH_MS 100
#define LOG_MAX (64U << 20)

static volatile sig_atomic_t interrupted;
static pid_t node; /* 0: none runs */

static void interrupt(int number)
{
	if (number != SIGPIPE)
		interrupted = 1;
}

void dev_node_catch_signals(void)
{
	static const int numbers[] = {SIGINT, SIGTERM, SIGHUP, SIGPIPE};
	const struct sigaction action = {.sa_handler = interrupt};

	for (size_t i = 0; i < sizeof(numbers) / sizeof(*numbers); i++)
		sigaction(numbers[i], &action, NULL);
}

bool dev_node_interrupted(void)
{
	return interrupted != 0;
}

static void find_program(char path[PATH_MAX])
{
	if (platform_own_program(path, PATH_MAX - sizeof("quorated")) == 0) {
		memcpy(strrchr(path, '/') + 1, "quorated", sizeof("quorated"));
		if (access(path, X_OK) == 0)
			return;
	}
	snprintf(path, PATH_MAX, "quorated");
}

enum code dev_node_start(const char *data, const char *log, struct err *e)
{
	int fd = open(log, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	char program[PATH_MAX];
	pid_t pid;

	if (fd < 0)
		return err_set(
		    e, E_IO, "cannot create %s: %s", log, strerror(errno));
	find_program(program);
	signal(SIGCHLD, SIG_DFL); /* if it is ignored, there is no status */
	if ((pid = fork()) == 0) {
		if (dup2(fd, STDOUT_FILENO) >= 0 &&
		    dup2(fd, STDERR_FILENO) >= 0)
			execlp(program, program, "--data", data, (char *)NULL);
		_exit(NO_PROGRAM);
	}
	if (pid < 0)
		err_set(e, E_IO, "cannot start quorated: %s", strerror(errno));
	close(fd);
	node = pid < 0 ? 0 : pid;
	return pid < 0 ? E_IO : E_OK;
}

static enum code tell_exit(const char *log, struct err *e)
{
	struct span last = span_str("its log is empty");
	CLEANUP(buf_free) struct buf text = {0};

	if (fs_read(log, LOG_MAX, &text, NULL) == E_OK && text.len > 0) {
		struct span all = text_trim(buf_span(&text));
		size_t from = all.len;

		while (from > 0 && all.p[from - 1] != '\n')
			from--;
		last = span_of(all.p + from, all.len - from);
	}
	err_set(e, E_UNAVAILABLE, "quorated has exited: %.*s", SPAN_ARG(last));
	return E_UNAVAILABLE;
}

enum code dev_node_watch(const char *log, struct err *e)
{
	int status = 0;

	wait_pause(WATCH_MS);
	if (waitpid(node, &status, WNOHANG) != node)
		return E_OK;
	node = 0;
	if (dev_node_interrupted()) /* Ctrl-C reaches both */
		return E_OK;
	if (WIFEXITED(status) && WEXITSTATUS(status) == NO_PROGRAM)
		return err_set(e, E_NOTFOUND,
		    "quorate dev needs quorated, which is not in PATH or "
		    "cannot start here; install the package quorated");
	return tell_exit(log, e);
}

void dev_node_stop(void)
{
	if (node == 0)
		return;
	kill(node, SIGTERM);
	while (waitpid(node, NULL, 0) < 0 && errno == EINTR)
		;
	node = 0;
}
