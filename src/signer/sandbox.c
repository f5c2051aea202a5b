/* sandbox.c -- what the signer process may still do: answer, and nothing else.
 */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

#include <seccomp.h>

#include "base/clock.h"
#include "signer/internal.h"

static enum code failed(const char *what, struct err *e)
{
	return err_set(e, E_INTERNAL, "%s: %s", what, strerror(errno));
}

/* stdin and stdout become /dev/null; stderr stays for what must be said. */
static enum code close_all_but(int fd, struct err *e)
{
	int kept = fcntl(fd, F_DUPFD_CLOEXEC, SANDBOX_FD + 1), null;

	if (kept < 0)
		return failed("cannot keep the signer's socket", e);
	null = open("/dev/null", O_RDWR | O_CLOEXEC);
	if (null < 0)
		return failed("cannot open /dev/null", e);
	if (dup2(null, STDIN_FILENO) < 0 || dup2(null, STDOUT_FILENO) < 0 ||
	    dup2(kept, SANDBOX_FD) < 0 ||
	    close_range(SANDBOX_FD + 1, ~0U, 0) != 0)
		return failed(
		    "cannot close the signer's inherited file descriptors", e);
	return E_OK;
}

/* None of the node's handlers; and what ends the node closes the socket, which
 * is the signer's end too. */
static void reset_signals(void)
{
	static const int ignored[] = {SIGINT, SIGTERM, SIGHUP, SIGPIPE};
	sigset_t none;

	for (int i = 1; i < NSIG; i++)
		signal(i, SIG_DFL); /* but SIGKILL, SIGSTOP and glibc's own */
	for (size_t i = 0; i < sizeof(ignored) / sizeof(*ignored); i++)
		signal(ignored[i], SIG_IGN);
	sigemptyset(&none);
	sigprocmask(SIG_SETMASK, &none, NULL);
}

enum code sandbox_isolate(int fd, pid_t parent, struct err *e)
{
	const struct rlimit none = {0, 0};

	reset_signals();
	prctl(PR_SET_NAME, "quorate-signer");
	if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0)
		return failed("cannot set the signer's parent-death signal", e);
	if (getppid() != parent)
		return err_set(
		    e, E_UNAVAILABLE, "the node process has already exited");
	if (prctl(PR_SET_DUMPABLE, 0) != 0 ||
	    setrlimit(RLIMIT_CORE, &none) != 0)
		return failed("cannot forbid core dumps", e);
	return close_all_but(fd, e);
}

/* ---- System calls ---- */

static const int allowed[] = {
    /* memory */
    SCMP_SYS(brk), SCMP_SYS(munmap), SCMP_SYS(mremap), SCMP_SYS(madvise),
    /* time and randomness, where the vDSO does not answer */
    SCMP_SYS(clock_gettime), SCMP_SYS(gettimeofday), SCMP_SYS(getrandom),
    /* OpenSSL's locks, and its look for a fork */
    SCMP_SYS(futex), SCMP_SYS(getpid),
    /* whether standard error takes a line */
    SCMP_SYS(poll), SCMP_SYS(ppoll),
    /* being stopped and continued; the end */
    SCMP_SYS(restart_syscall), SCMP_SYS(rt_sigreturn), SCMP_SYS(exit),
    SCMP_SYS(exit_group)};

/* A call that is allowed with that argument only; with any if `with` is zero.
 */
struct rule {
	int call;
	struct scmp_arg_cmp with;
};

static int allow(scmp_filter_ctx f, const struct rule *rules, size_t n)
{
	const struct scmp_arg_cmp no_code =
				      SCMP_A2(SCMP_CMP_MASKED_EQ, PROT_EXEC, 0),
				  no_file = SCMP_A3(SCMP_CMP_MASKED_EQ,
				      MAP_ANONYMOUS, MAP_ANONYMOUS);

	for (size_t i = 0; i < sizeof(allowed) / sizeof(*allowed); i++)
		if (seccomp_rule_add(f, SCMP_ACT_ALLOW, allowed[i], 0) != 0)
			return -1;
	for (size_t i = 0; i < n; i++)
		if (seccomp_rule_add(f, SCMP_ACT_ALLOW, rules[i].call,
			rules[i].with.op == 0 ? 0 : 1, rules[i].with) != 0)
			return -1;
	if (seccomp_rule_add(
		f, SCMP_ACT_ALLOW, SCMP_SYS(mprotect), 1, no_code) != 0)
		return -1;
	return seccomp_rule_add(
	    f, SCMP_ACT_ALLOW, SCMP_SYS(mmap), 2, no_code, no_file);
}

static enum code lock(const struct rule *rules, size_t n, struct err *e)
{
	scmp_filter_ctx f = seccomp_init(SCMP_ACT_KILL_PROCESS);
	enum code rc = E_OK;
	int failure;

	if (f == NULL)
		return err_set(e, E_INTERNAL,
		    "cannot create a seccomp filter; the signer needs Linux "
		    "4.14 or later with seccomp, which emulators such as "
		    "qemu-user lack: use the build for this processor");
	/* What is prepared the first time, by calls that are then forbidden:
	 * the time zone is a file.  From 2.41 on, glibc blocks all signals
	 * while a thread's first getrandom() maps memory for the vDSO's
	 * generator; the signer has one thread, and later draws need getrandom
	 * alone. */
	tzset();
	(void)random_u64();
	if (seccomp_attr_set(
		f, SCMP_FLTATR_ACT_BADARCH, SCMP_ACT_KILL_PROCESS) != 0 ||
	    allow(f, rules, n) != 0)
		rc = err_set(e, E_INTERNAL, "cannot write the seccomp filter");
	else if ((failure = seccomp_load(f)) != 0)
		rc = err_set(e, E_INTERNAL,
		    "cannot load the seccomp filter: %s", strerror(-failure));
	seccomp_release(f);
	return rc;
}

enum code sandbox_lock(int kept_fd, int helper_fd, struct err *e)
{
	const struct scmp_arg_cmp socket = SCMP_A0(SCMP_CMP_EQ, SANDBOX_FD);
	const struct scmp_arg_cmp helper =
	    SCMP_A0(SCMP_CMP_EQ, (scmp_datum_t)helper_fd);
	const struct rule rules[] = {{SCMP_SYS(recvmmsg), socket},
	    {SCMP_SYS(sendmmsg), socket},
	    {SCMP_SYS(write), SCMP_A0(SCMP_CMP_EQ, STDERR_FILENO)},
	    {SCMP_SYS(pwrite64), SCMP_A0(SCMP_CMP_EQ, (scmp_datum_t)kept_fd)},
	    {SCMP_SYS(write), helper}, {SCMP_SYS(read), helper}};

	return lock(
	    rules, sizeof(rules) / sizeof(*rules) - (helper_fd > 0 ? 0 : 2), e);
}

enum code sandbox_lock_keygen(struct err *e)
{
	const scmp_datum_t fresh = O_CREAT | O_EXCL;
	const struct rule rules[] = {
	    {SCMP_SYS(read), SCMP_A0(SCMP_CMP_EQ, SANDBOX_FD)},
	    {SCMP_SYS(openat), SCMP_A2(SCMP_CMP_MASKED_EQ, fresh, fresh)},
	    {SCMP_SYS(openat),
		SCMP_A2(SCMP_CMP_MASKED_EQ, O_DIRECTORY, O_DIRECTORY)},
	    {.call = SCMP_SYS(write)}, {.call = SCMP_SYS(fsync)},
	    {.call = SCMP_SYS(fchmod)}, {.call = SCMP_SYS(close)},
	    {.call = SCMP_SYS(link)}, {.call = SCMP_SYS(linkat)},
	    {.call = SCMP_SYS(unlink)}, {.call = SCMP_SYS(unlinkat)}};

	return lock(rules, sizeof(rules) / sizeof(*rules), e);
}
