/* The signer ends, and says why, at a request that no node would send. */
#include "one.h"

#include <errno.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

static int node, said; /* the signer's socket and its stderr */
static pid_t pid;

static int recv_errno; /* of the next signer's first read; 0: it works */

int __real_recvmmsg(
    int fd, struct mmsghdr *m, unsigned n, int flags, struct timespec *wait);
int __wrap_recvmmsg(
    int fd, struct mmsghdr *m, unsigned n, int flags, struct timespec *wait);

int __wrap_recvmmsg(
    int fd, struct mmsghdr *m, unsigned n, int flags, struct timespec *wait)
{
	int got = __real_recvmmsg(fd, m, recv_errno != 0 ? 1 : n,
	    recv_errno != 0 ? flags | MSG_PEEK : flags, wait);

	if (recv_errno == 0)
		return got;
	errno = recv_errno;
	recv_errno = 0;
	return -1;
}

void before_all(void)
{
	world_open(&w);
}

void after_all(void)
{
	world_close(&w);
}

static void start(void)
{
	const struct signer_config c = config();
	const pid_t parent = getpid();
	struct msg_reply hello;
	int pair[2], log[2];

	assert_int_equal(socketpair(AF_UNIX, SOCK_SEQPACKET, 0, pair), 0);
	assert_int_equal(pipe(log), 0);
	if ((pid = fork()) == 0) {
		dup2(log[1], STDERR_FILENO);
		child_main(pair[1], parent, &c);
	}
	close(pair[1]);
	close(log[1]);
	node = pair[0];
	said = log[0];
	assert_true(recv(node, &hello, sizeof(hello), 0) > 0);
	MUST(hello.u.done.code);
}

/* The message, and then that many zeroes. */
static void send_padded(const void *message, size_t len, size_t more)
{
	static uint8_t packet[MSG_MAX + 1];

	memset(packet, 0, sizeof(packet));
	memcpy(packet, message, len);
	assert_int_equal(send(node, packet, len + more, 0), len + more);
}

/* With that status, once it has read all, and that text in its log. */
static void ends(int want, const char *text)
{
	char log[400] = "";
	int status;

	shutdown(node, SHUT_WR);
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_true(read(said, log, sizeof(log) - 1) >= 0);
	close(node);
	close(said);
	if (!WIFEXITED(status) || WEXITSTATUS(status) != want ||
	    strstr(log, text) == NULL)
		fail_msg("status %x, \"%s\"; expected %s", status, log, text);
}

#define FEED(total, offset)                                                    \
	&(struct msg_feed)                                                     \
	{                                                                      \
		.parts = { MSG_FEED, total, offset }                           \
	}
#define LEAF(...)                                                              \
	&(struct msg_leaf)                                                     \
	{                                                                      \
		.kind = MSG_LEAF, __VA_ARGS__                                  \
	}

TEST(a_request_whose_lengths_do_not_add_up_ends_the_signer)
{
	const size_t feed = sizeof(struct msg_feed);
	const size_t leaf = sizeof(struct msg_leaf);
	const struct {
		const void *message;
		size_t len, more;
		const char *what;
	} rows[] = {
	    {"\4\0\0", 3, 0, "what=packet"},
	    {&(uint32_t){MSG_HEAD}, 4, 0, "what=length"},
	    {FEED(0, 0), feed - 1, 0, "what=entry"},
	    {FEED(MSG_FEED_MAX + 1, 0), feed, 1, "what=entry"},
	    {FEED(1, 0), feed, 2, "what=entry"},
	    {FEED(MSG_FEED_MAX, 0), feed, MSG_MAX + 1 - feed, "what=length"},
	    {LEAF(.id = 1), leaf, 1, "what=leaf"},
	    {LEAF(.ip_n = CA_LIST_MAX + 1), leaf, 0, "what=leaf"},
	    {LEAF(.ip_n = 1, .ip_len = {5}), leaf, 5, "what=leaf"},
	    {&(struct msg_crl){.parts = {MSG_CRL, 1, 0}},
		sizeof(struct msg_crl), 1, "what=CRL"},
	    {&(struct msg_show){MSG_SHOW, {.by_n = CA_LIST_MAX + 1}},
		sizeof(struct msg_show), 0, "what=shown"},
	};

	for (size_t i = 0; i < ROWS(rows); i++) {
		start();
		send_padded(rows[i].message, rows[i].len, rows[i].more);
		ends(1, rows[i].what);
	}
}

TEST(a_batch_that_is_too_large_or_mixes_issuers_ends_the_signer)
{
	struct msg_leaf batch[CA_PROOF_LEAVES + 1];

	for (size_t k = 0; k < ROWS(batch); k++)
		batch[k] = *LEAF(.id = k);
	start();
	send_padded(batch, sizeof(batch) - sizeof(*batch), 0);
	ends(0, "");
	start();
	send_padded(batch, sizeof(batch), 0);
	ends(1, "what=leaf");
	batch[1].issuer[0] = 1;
	start();
	send_padded(batch, 2 * sizeof(*batch), 0);
	ends(1, "what=leaf");
}

TEST(a_batch_with_a_message_that_is_no_leaf_ends_the_signer)
{
	const struct msg_leaf batch[] = {{.kind = MSG_LEAF}, {.kind = MSG_CRL}};

	start();
	send_padded(batch, sizeof(batch), 0);
	ends(1, "what=leaf");
}

TEST(a_part_continues_an_entry_within_its_length_or_begins_it_again)
{
	start();
	send_padded(FEED(9, 0), sizeof(struct msg_feed), 5);
	send_padded(FEED(4, 5), sizeof(struct msg_feed), 0);
	ends(1, "what=entry");
	start();
	send_padded(FEED(9, 0), sizeof(struct msg_feed), 5);
	send_padded(FEED(9, 0), sizeof(struct msg_feed), 5);
	ends(0, "");
}

TEST(an_empty_packet_ends_the_signer_before_what_follows_it)
{
	int status;

	start();
	kill(pid, SIGSTOP);
	assert_int_equal(waitpid(pid, &status, WUNTRACED), pid);
	send_padded("", 0, 0);
	send_padded("x", 1, 0);
	kill(pid, SIGCONT);
	ends(0, "");
}

TEST(the_signer_ends_when_it_cannot_answer)
{
	start();
	shutdown(node, SHUT_RD);
	send_padded(LEAF(.id = 1), sizeof(struct msg_leaf), 0);
	ends(0, "");
}

TEST(the_signer_reads_again_after_a_signal_and_after_no_other_error)
{
	for (int interrupted = 0; interrupted < 2; interrupted++) {
		recv_errno = interrupted ? EINTR : EIO;
		start();
		recv_errno = 0;
		send_padded("x", 1, 0);
		ends(interrupted, interrupted ? "what=packet" : "");
	}
}
