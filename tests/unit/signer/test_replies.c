/* What the node makes of a signer that answers wrongly, and of its socket. */
#include "one.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

/* The made-up signer sends this right after its hello, if len is not 0. */
static struct msg_reply reply;
static size_t reply_bytes;
static int send_errno, poll_errno; /* for the next call; 0: it works */
static int polls;
static bool no_memory, poll_in_vain;
static int last_words = -1; /* a file that the signer writes as it ends */

_Noreturn void __wrap_child_main(
    int fd, pid_t parent, const struct signer_config *c);
ssize_t __real_sendmsg(int fd, const struct msghdr *m, int flags);
ssize_t __wrap_sendmsg(int fd, const struct msghdr *m, int flags);
int __real_poll(struct pollfd *p, nfds_t n, int timeout_ms);
int __wrap_poll(struct pollfd *p, nfds_t n, int timeout_ms);

_Noreturn void __wrap_child_main(
    int fd, pid_t parent, const struct signer_config *c)
{
	static struct msg_reply hello = {.kind = MSG_HELLO};
	char request;

	(void)c;
	if (last_words >= 0)
		dup2(last_words, STDERR_FILENO);
	if (sandbox_isolate(fd, parent, NULL) != E_OK)
		_exit(1);
	send(SANDBOX_FD, &hello, reply_len(&hello), 0);
	if (reply_bytes != 0)
		send(SANDBOX_FD, &reply, reply_bytes, 0);
	while (recv(SANDBOX_FD, &request, 1, 0) > 0)
		continue;
	if (last_words >= 0) {
		usleep(20000);
		(void)!write(STDERR_FILENO, "x", 1);
	}
	_exit(0);
}

static int fail_once(int *code)
{
	errno = *code;
	*code = 0;
	return -1;
}

ssize_t __wrap_sendmsg(int fd, const struct msghdr *m, int flags)
{
	return send_errno != 0 ? fail_once(&send_errno)
			       : __real_sendmsg(fd, m, flags);
}

int __wrap_poll(struct pollfd *p, nfds_t n, int timeout_ms)
{
	int ready;

	polls++;
	if (poll_errno != 0)
		return fail_once(&poll_errno);
	if (poll_in_vain)
		return 0;
	ready = __real_poll(p, n, timeout_ms);
	if (ready >= 0)
		errno = EINTR; /* as if an earlier call had left it */
	return ready;
}

bool __real_buf_reserve(struct buf *b, size_t more);
bool __wrap_buf_reserve(struct buf *b, size_t more);

bool __wrap_buf_reserve(struct buf *b, size_t more)
{
	return !no_memory && __real_buf_reserve(b, more);
}

static const struct ca_issue leaf;
static struct signer_answer answer;

void after_each(void)
{
	signer_stop(s);
	s = NULL;
	poll_in_vain = false;
}

/* kind 0: it sends nothing.  cut: bytes that are missing. */
static void start(uint32_t kind, size_t cut)
{
	const struct signer_config c = {0};

	signer_stop(s);
	reply.kind = kind;
	reply_bytes = kind != 0 ? reply_len(&reply) - cut : 0;
	MUST(signer_start(&s, &c, &err));
	assert_true(kind == 0 || readable(10000));
}

static enum code call(void)
{
	const struct ca_share share = {0};

	return signer_open_share(s, &share, NULL, &err);
}

#define GONE(call, why) REFUSED(call, E_UNAVAILABLE, why)

TEST(a_reply_that_nobody_asked_for_makes_the_signer_gone_for_good)
{
	start(MSG_LEAF, 0);
	GONE(signer_receive(s, &answer, &err), "unexpected reply");
	GONE(signer_ask(s, 1, &leaf, &err), "is gone");
	start(MSG_LEAF, 0);
	GONE(call(), "unexpected reply");
	start(MSG_HEAD, 0);
	GONE(call(), "unexpected reply");
	start(MSG_HEAD, 0);
	ask(1, &leaf);
	GONE(signer_receive(s, &answer, &err), "unexpected reply");
}

TEST(a_reply_that_is_cut_short_is_malformed)
{
	start(MSG_OPEN_SHARE, 1);
	GONE(call(), "malformed reply");
}

TEST(a_leaf_whose_batch_proof_is_too_long_is_malformed)
{
	reply.u.leaf.batch_proof_len = CA_PROOF_MAX + 1;
	start(MSG_OPEN_SHARE, 0); /* there these bytes mean something else */
	MUST(call());
	start(MSG_LEAF, 0);
	reply.u.leaf.batch_proof_len = 0;
	ask(1, &leaf);
	GONE(signer_receive(s, &answer, &err), "malformed reply");
}

TEST(a_silent_signer_gets_ten_seconds_and_one_with_an_hsm_a_minute)
{
	static const struct {
		struct signer_config config;
		int polls; /* of a second each */
	} rows[] = {{{.token = NULL}, 10}, {{.token = "pkcs11:"}, 60}};

	reply_bytes = 0;
	for (size_t i = 0; i < ROWS(rows); i++) {
		signer_stop(s);
		poll_in_vain = false;
		MUST(signer_start(&s, &rows[i].config, &err));
		poll_in_vain = true;
		polls = 0;
		GONE(call(), "does not answer");
		assert_int_equal(polls, rows[i].polls);
	}
}

TEST(a_signer_that_is_gone_gives_an_error_and_not_an_empty_key_copy)
{
	FREED struct buf copy = {0};

	start(0, 0);
	send_errno = EPIPE;
	GONE(signer_key_copy(s, &copy, &err), "has exited");
}

TEST(a_socket_that_lacks_memory_is_full_and_the_signer_is_still_there)
{
	start(0, 0);
	send_errno = ENOBUFS;
	GONE(signer_ask(s, 1, &leaf, &err), "socket is full");
	send_errno = ENOMEM;
	GONE(signer_ask(s, 1, &leaf, &err), "socket is full");
	errno = EINTR; /* of an earlier call */
	ask(1, &leaf);
}

TEST(a_poll_that_fails_is_not_repeated)
{
	start(0, 0);
	poll_errno = ENOMEM;
	polls = 0;
	GONE(call(), "does not answer");
	assert_int_equal(polls, 1);
}

TEST(a_reply_is_not_read_twice_for_the_errno_of_an_earlier_call)
{
	start(MSG_LEAF, 0);
	ask(1, &leaf);
	errno = EINTR;
	MUST(signer_receive(s, &answer, &err));
}

TEST(a_signer_that_dies_with_a_request_unread_has_exited)
{
	int status;

	start(0, 0);
	kill(signer_pid(s), SIGSTOP);
	assert_true(waitpid(signer_pid(s), &status, WUNTRACED) > 0);
	ask(1, &leaf);
	kill(signer_pid(s), SIGKILL);
	assert_true(readable(10000));
	GONE(signer_receive(s, &answer, &err), "has exited");
}

TEST(a_signer_that_was_reaped_is_not_waited_for)
{
	int status;

	start(0, 0);
	kill(signer_pid(s), SIGKILL);
	assert_true(waitpid(signer_pid(s), &status, 0) > 0);
	signer_stop(s);
	s = NULL;
	assert_int_equal(errno, ECHILD);
}

TEST(a_signer_that_exits_is_told_from_one_that_is_silent)
{
	start(0, 0);
	REFUSED(signer_receive(s, &answer, &err), E_NOTFOUND, "no answer yet");
	kill(signer_pid(s), SIGKILL);
	assert_true(readable(10000));
	errno = EAGAIN; /* of an earlier call */
	GONE(signer_receive(s, &answer, &err), "has exited");
}

TEST(what_does_not_fit_a_message_is_not_sent)
{
	static const uint8_t zeroes[MSG_FEED_MAX + 1];
	const struct ca_trust_entry t = {.raw = {zeroes, sizeof(zeroes)}};
	struct ca_issue i;
	const struct {
		struct span *field;
		size_t max;
	} rows[] = {{&i.cluster, CA_NAME_MAX}, {&i.profile_name, CA_NAME_MAX},
	    {&i.requester, CA_URI_MAX}, {&i.pod_uid, CA_NAME_MAX},
	    {&i.agent_uid, CA_NAME_MAX}, {&i.status.ocsp, CA_STATUS_URL_MAX},
	    {&i.status.crl, CA_STATUS_URL_MAX}, {&i.subject, CA_SUBJECT_MAX},
	    {&i.emails, CA_EMAILS_MAX}};

	start(0, 0);
	for (size_t k = 0; k < ROWS(rows); k++) {
		i = leaf;
		*rows[k].field = span_of(zeroes, rows[k].max + 1);
		REFUSED(signer_ask(s, 1, &i, &err), E_INVAL, "too long");
	}
	i = (struct ca_issue){.ip_n = CA_LIST_MAX + 1};
	REFUSED(signer_ask(s, 1, &i, &err), E_INVAL, "too long");
	REFUSED(signer_feed(s, &t, &err), E_INVAL, "an entry of");
}

TEST(a_call_that_cannot_be_sent_says_why)
{
	const struct ca_trust_entry t = {.raw = span_str("entry")};

	start(0, 0);
	send_errno = EAGAIN;
	poll_errno = ENOMEM;
	GONE(call(), "does not answer");
	start(0, 0);
	send_errno = EPIPE;
	GONE(signer_feed(s, &t, &err), "has exited");
}

TEST(no_leaf_is_asked_for_without_room_for_its_answer)
{
	enum code rc;

	start(0, 0);
	no_memory = true;
	rc = signer_ask(s, 1, &leaf, &err);
	no_memory = false;
	assert_int_equal(rc, E_NOMEM);
	assert_int_equal(signer_asked(s), 0);
}

TEST(a_signer_that_answers_is_left_to_end_by_itself)
{
	last_words = memfd_create("stderr", 0);
	start(0, 0);
	signer_stop(s);
	s = NULL;
	assert_int_equal(lseek(last_words, 0, SEEK_END), 1);
	close(last_words);
	last_words = -1;
}
