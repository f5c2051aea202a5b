#include "cli/keys/kms_program.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <termios.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/platform.h"
#include "base/values.h"
#include "cli/keys/kms_file.h"
#include "cli/term/wait.h"

#define TIMEOUT "2m" /* enough for a login in a browser */
#define POLL_MS 2
#define GRACE_MS 500

struct child {
	pid_t pid; /* 0 once it was waited for */
	bool leads_group;
	const struct kms_call *call;
	int output[2], errors[2]; /* pipes; errors only for call->said */
	int status;
	const char *limit;
	uint64_t limit_ms;
};

static const char *setting(const char *name, const char *otherwise)
{
	const char *value = getenv(name);

	return value != NULL && value[0] != '\0' ? value : otherwise;
}

const char *kms_program(const char *uri)
{
	return strncmp(uri, KMS_TRANSIT, strlen(KMS_TRANSIT)) == 0
		   ? "quorate-transit"
		   : setting("QUORATE_KMS_PROGRAM", "step-kms-plugin");
}

bool kms_program_has_terminal(void)
{
	int tty = open("/dev/tty", O_RDWR | O_CLOEXEC | O_NOCTTY);

	if (tty >= 0)
		close(tty);
	return tty >= 0;
}

/* Returns an errno.  A standard input that is no terminal may be a script, and
 * is not passed on. */
static int pass_files(const struct child *c, posix_spawn_file_actions_t *files)
{
	int secret = c->call->secret_fd;
	int failure = posix_spawn_file_actions_adddup2(
	    files, c->output[1], STDOUT_FILENO);

	if (failure == 0 && c->call->said != NULL)
		failure = posix_spawn_file_actions_adddup2(
		    files, c->errors[1], STDERR_FILENO);
	if (failure == 0 && secret != 0) /* this clears FD_CLOEXEC */
		failure =
		    posix_spawn_file_actions_adddup2(files, secret, secret);
	if (failure == 0 && !isatty(STDIN_FILENO))
		failure = posix_spawn_file_actions_addopen(
		    files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
	return failure;
}

/* Returns an errno.  The calling thread may have blocked every signal. */
static int spawn(struct child *c)
{
	const char *const args[] = {kms_program(c->call->uri), c->call->verb,
	    c->call->uri, c->call->operand, NULL};
	posix_spawn_file_actions_t files;
	posix_spawnattr_t attr;
	sigset_t none;
	int failure;

	(void)signal(SIGCHLD, SIG_DFL); /* if ignored, there is no status */
	sigemptyset(&none);
	posix_spawnattr_init(&attr);
	posix_spawnattr_setsigmask(&attr, &none);
	/* In a process group of its own, the program could not prompt. */
	c->leads_group = !kms_program_has_terminal();
	posix_spawnattr_setflags(
	    &attr, POSIX_SPAWN_SETSIGMASK |
		       (c->leads_group ? POSIX_SPAWN_SETPGROUP : 0));
	posix_spawn_file_actions_init(&files);
	failure = pass_files(c, &files);
	if (failure == 0)
		failure = posix_spawnp(&c->pid, args[0], &files, &attr,
		    (char *const *)(uintptr_t)args, environ);
	posix_spawn_file_actions_destroy(&files);
	posix_spawnattr_destroy(&attr);
	return failure;
}

static bool read_some(int fd, int wait_ms, struct buf *out)
{
	struct pollfd wait = {.fd = fd, .events = POLLIN};
	char text[1024];
	ssize_t n =
	    poll(&wait, 1, wait_ms) > 0 ? read(fd, text, sizeof(text)) : 0;

	return n > 0 && buf_add(out, text, (size_t)n);
}

/* Shows what the program has written to its standard error, and keeps the end.
 */
static void relay_errors(const struct child *c)
{
	struct buf *said = c->call->said;

	if (said == NULL)
		return;
	if (said->len > KMS_TEXT_MAX)
		buf_clear(said);
	for (size_t at = said->len;
	     at <= (size_t)2 * KMS_TEXT_MAX && read_some(c->errors[0], 0, said);
	     at = said->len)
		(void)fwrite(said->p + at, 1, said->len - at, stderr);
}

/* Waits for the program itself and not for the end of the pipe, which a browser
 * that it started keeps open. */
static enum code collect(struct child *c, struct buf *out, struct err *e)
{
	uint64_t since_ms = clock_mono_ms();

	while (out->len <= KMS_TEXT_MAX) {
		if (c->pid != 0 && waitpid(c->pid, &c->status, WNOHANG) != 0)
			c->pid = 0;
		relay_errors(c);
		if (c->pid != 0 && clock_mono_ms() - since_ms > c->limit_ms)
			return err_set(e, E_UNAVAILABLE,
			    "it did not finish in %s and was stopped; check "
			    "the connection to the KMS, or raise "
			    "QUORATE_KMS_TIMEOUT",
			    c->limit);
		if (!read_some(c->output[0], c->pid != 0 ? POLL_MS : 0, out) &&
		    c->pid == 0)
			return buf_check(out, e);
	}
	return err_set(e, E_INVAL,
	    "it printed more than %d bytes; only the key or signature belongs "
	    "on its standard output",
	    KMS_TEXT_MAX);
}

/* SIGTERM lets a wrapper stop its children, which hold our standard error. */
static void stop(const struct child *c)
{
	pid_t all = c->leads_group ? -c->pid : c->pid;

	(void)kill(all, SIGTERM);
	wait_pause(GRACE_MS);
	(void)kill(all, SIGKILL);
	(void)waitpid(c->pid, NULL, 0);
}

static enum code outcome(int status, struct err *e)
{
	if (WIFEXITED(status) && WEXITSTATUS(status) == 0)
		return E_OK;
	return err_set(e, E_UNAVAILABLE,
	    "it ended with %s %d; check that the key exists, and that you are "
	    "logged in and may use it",
	    WIFEXITED(status) ? "exit status" : "signal",
	    WIFEXITED(status) ? WEXITSTATUS(status) : WTERMSIG(status));
}

static enum code run(struct child *c, struct buf *out, struct err *e)
{
	struct termios modes;
	bool terminal = tcgetattr(STDIN_FILENO, &modes) == 0;
	int failure = spawn(c);
	enum code rc;

	if (failure != 0)
		return err_set(e, E_UNAVAILABLE,
		    "cannot run the program: %s; docs/how-to/hsm-and-kms.md "
		    "says how to install or choose it",
		    strerror(failure));
	rc = collect(c, out, e);
	if (c->pid != 0) {
		stop(c);
		if (terminal) /* a prompt may have turned the echo off */
			(void)tcsetattr(STDIN_FILENO, TCSAFLUSH, &modes);
	}
	return rc == E_OK ? outcome(c->status, e) : rc;
}

/* The writing end stays open until here, so that poll waits. */
static void close_pipe(const int ends[2])
{
	if (ends[0] < 0)
		return;
	close(ends[0]);
	close(ends[1]);
}

enum code kms_program_run(
    const struct kms_call *call, struct buf *out, struct err *e)
{
	struct child c = {.call = call,
	    .output = {-1, -1},
	    .errors = {-1, -1},
	    .limit = setting("QUORATE_KMS_TIMEOUT", TIMEOUT)};
	enum code rc;

	if (!duration_read(span_str(c.limit), &c.limit_ms) || c.limit_ms == 0)
		return err_set(e, E_INVAL,
		    "QUORATE_KMS_TIMEOUT \"%s\" is not a positive duration; "
		    "write 30s or 5m",
		    c.limit);
	if (platform_pipe(c.output) != 0 ||
	    (call->said != NULL && platform_pipe(c.errors) != 0))
		rc = err_set(e, E_IO, "making a pipe: %s", strerror(errno));
	else
		rc = run(&c, out, e);
	close_pipe(c.output);
	close_pipe(c.errors);
	return rc;
}
