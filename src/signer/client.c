/* client.c -- the node's end: start the process, ask, and take the answers.
 *
 * Leaves are asked for and answered later; all else is a call that waits.  As
 * answers come in the order of the requests, such a call meets those of leaves
 * first: they are queued for signer_receive.
 *
 * A signer that has ended, does not answer for SYNC_TIMEOUT_MS or answers what
 * nobody asked is `gone` for good: every call says so, and the node ends. */
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "signer/leaf_request.h"

#define EXIT_MS 2000
#define SYNC_TIMEOUT_MS 10000 /* a synchronous call takes milliseconds */
#define SYNC_STEPS 10
#define HSM_STEPS 60 /* a dozen signatures, each just within its limit */

struct signer {
	int fd;       /* the socket */
	int event_fd; /* readable while queue is not empty */
	int epoll_fd; /* of both: what the node polls */
	pid_t pid;
	bool gone, has_hsm;
	uint64_t until_ms; /* as the last reply had it */
	size_t asked;      /* leaves that have no answer yet */
	/* Answers that a synchronous call came across, oldest first, from
	 * queue_at on.  There is room for as many as were asked for. */
	struct buf queue;
	size_t queue_at;
	struct leaf_packet packet;
};

/* ---- One message ---- */

static enum code gone(struct signer *s, const char *why, struct err *e)
{
	s->gone = true;
	return err_set(e, E_UNAVAILABLE, "the signer process %s", why);
}

/* E_NOTFOUND if nothing waits. */
static enum code receive(struct signer *s, struct msg_reply *r, struct err *e)
{
	ssize_t n;

	if (s->gone)
		return gone(s, "is gone", e);
	do
		n = recv(s->fd, r, sizeof(*r), MSG_DONTWAIT);
	while (n < 0 && errno == EINTR);
	if (n < 0 && errno == EAGAIN)
		return err_set(e, E_NOTFOUND, "the signer has no answer yet");
	if (n <= 0)
		return gone(s, "has exited", e);
	if ((size_t)n < offsetof(struct msg_reply, u.leaf.signature) ||
	    (size_t)n != reply_len(r) ||
	    (r->kind == MSG_LEAF && r->u.leaf.batch_proof_len > CA_PROOF_MAX))
		return gone(s, "sent a malformed reply", e);
	return E_OK;
}

/* E_EXHAUSTED if the socket is full. */
static enum code send_parts(
    struct signer *s, struct iovec *iov, size_t n, struct err *e)
{
	struct msghdr m = {.msg_iov = iov, .msg_iovlen = n};
	ssize_t sent;

	if (s->gone)
		return gone(s, "is gone", e);
	do
		sent = sendmsg(s->fd, &m, MSG_DONTWAIT | MSG_NOSIGNAL);
	while (sent < 0 && errno == EINTR);
	if (sent >= 0)
		return E_OK;
	if (errno == EAGAIN || errno == ENOBUFS || errno == ENOMEM)
		return err_set(e, E_EXHAUSTED, "the signer's socket is full");
	return gone(s, "has exited", e);
}

/* ---- The queue ---- */

static enum code queue_reserve(struct signer *s, size_t more, struct err *e)
{
	if (buf_reserve(
		&s->queue, (s->asked + more) * sizeof(struct signer_answer)))
		return E_OK;
	s->queue.failed = false; /* what is in it is whole */
	return err_nomem(e);
}

static void queue_push(struct signer *s, const struct signer_answer *a)
{
	if (s->queue.len == 0)
		(void)eventfd_write(s->event_fd, 1);
	buf_add(&s->queue, a, sizeof(*a));
}

static bool queue_pop(struct signer *s, struct signer_answer *out)
{
	eventfd_t ignored;

	if (s->queue.len == 0)
		return false;
	memcpy(out, s->queue.p + s->queue_at, sizeof(*out));
	s->queue_at += sizeof(*out);
	if (s->queue_at == s->queue.len) {
		buf_clear(&s->queue);
		s->queue_at = 0;
		(void)eventfd_read(s->event_fd, &ignored);
	}
	return true;
}

/* ---- Synchronous calls ---- */

/* In steps: a time in which the whole machine stood still costs only one. */
static enum code wait_for(struct signer *s, short events, struct err *e)
{
	struct pollfd p = {.fd = s->fd, .events = events};
	int n = 0, steps = s->has_hsm ? HSM_STEPS : SYNC_STEPS;

	for (int i = 0; n == 0 && i < steps; i++)
		do
			n = poll(&p, 1, SYNC_TIMEOUT_MS / SYNC_STEPS);
		while (n < 0 && errno == EINTR);
	return n > 0 ? E_OK : gone(s, "does not answer", e);
}

/* The next reply; a leaf's answer is queued.  E_NOTFOUND if nothing waits, or
 * if it was a leaf's. */
static enum code receive_done(
    struct signer *s, struct msg_reply *r, struct err *e)
{
	enum code rc = receive(s, r, e);

	if (rc != E_OK)
		return rc;
	if (r->kind != MSG_LEAF) {
		s->until_ms = r->u.done.until_ms;
		return E_OK;
	}
	if (s->asked == 0)
		return gone(s, "sent an unexpected reply", e);
	s->asked--;
	queue_push(s, &r->u.leaf);
	return err_set(e, E_NOTFOUND, "a leaf's answer came first");
}

/* Answers are taken while the socket is full: neither end waits for the other.
 */
static enum code sync_send(
    struct signer *s, struct iovec *iov, size_t n, struct err *e)
{
	struct msg_reply r;
	enum code rc;

	while ((rc = send_parts(s, iov, n, e)) == E_EXHAUSTED) {
		if ((rc = wait_for(s, POLLIN | POLLOUT, e)) != E_OK)
			return rc;
		rc = receive_done(s, &r, e);
		if (rc == E_OK)
			return gone(s, "sent an unexpected reply", e);
		if (rc != E_NOTFOUND)
			return rc;
	}
	return rc;
}

static enum code sync_receive(
    struct signer *s, enum msg_kind kind, struct msg_reply *r, struct err *e)
{
	enum code rc;

	while ((rc = receive_done(s, r, e)) == E_NOTFOUND)
		if ((rc = wait_for(s, POLLIN, e)) != E_OK)
			return rc;
	if (rc != E_OK)
		return rc;
	if (r->kind != kind)
		return gone(s, "sent an unexpected reply", e);
	return r->u.done.code == E_OK
		   ? E_OK
		   : err_set(e, r->u.done.code, "%.*s",
			 (int)sizeof(r->u.done.why), r->u.done.why);
}

static enum code call(struct signer *s, enum msg_kind kind, void *msg,
    size_t len, struct msg_reply *r, struct err *e)
{
	struct iovec iov = {msg, len};
	enum code rc = sync_send(s, &iov, 1, e);

	return rc == E_OK ? sync_receive(s, kind, r, e) : rc;
}

/* The message is m, len bytes with what is its own. */
static enum code call_in_parts(struct signer *s, struct msg_parts *m,
    size_t len, struct span all, struct msg_reply *r, struct err *e)
{
	size_t at = 0;
	enum code rc;

	m->total = (uint32_t)all.len;
	do {
		size_t left = all.len - at, most = MSG_MAX - len;
		struct iovec iov[2] = {
		    {m, len}, {(void *)(uintptr_t)(all.p + at),
				  left < most ? left : most}};

		m->offset = (uint32_t)at;
		if ((rc = sync_send(s, iov, 2, e)) != E_OK)
			return rc;
		at += iov[1].iov_len;
	} while (at < all.len);
	return sync_receive(s, (enum msg_kind)m->kind, r, e);
}

enum code signer_feed(
    struct signer *s, const struct ca_trust_entry *t, struct err *e)
{
	struct msg_feed m = {
	    .parts.kind = MSG_FEED, .index = t->index, .time_ms = t->time_ms};
	struct msg_reply r;

	if (t->raw.len == 0 || t->raw.len > MSG_FEED_MAX)
		return err_set(e, E_INVAL,
		    "an entry of %zu bytes, expected 1 to %d", t->raw.len,
		    MSG_FEED_MAX);
	return call_in_parts(s, &m.parts, sizeof(m), t->raw, &r, e);
}

enum code signer_sign_head(struct signer *s, const struct ca_head *head,
    struct ca_head_signature *out, struct err *e)
{
	struct msg_head m = {.kind = MSG_HEAD, .head = *head};
	struct msg_reply r;
	enum code rc = call(s, MSG_HEAD, &m, sizeof(m), &r, e);

	if (rc == E_OK) {
		r.u.done.by.node = out->node;
		*out = r.u.done.by;
	}
	return rc;
}

enum code signer_sign_tree_head(struct signer *s, const struct tree_head *head,
    uint8_t sig[CA_HEAD_SIG_LEN], struct err *e)
{
	struct msg_tree_head m = {.kind = MSG_TREE_HEAD, .head = *head};
	struct msg_reply r;
	enum code rc = call(s, MSG_TREE_HEAD, &m, sizeof(m), &r, e);

	if (rc == E_OK)
		memcpy(sig, r.u.done.sig, CA_HEAD_SIG_LEN);
	return rc;
}

enum code signer_show_head(
    struct signer *s, const struct ca_signed_head *head, struct err *e)
{
	struct msg_show m = {.kind = MSG_SHOW, .head = *head};
	struct msg_reply r;

	return call(s, MSG_SHOW, &m, sizeof(m), &r, e);
}

enum code signer_next_keys(struct signer *s, uint32_t key_kind,
    struct ca_issuer_keys *out, uint8_t sig[CA_HEAD_SIG_LEN], struct err *e)
{
	struct msg_next_keys m = {MSG_NEXT_KEYS, key_kind};
	struct msg_reply r;
	enum code rc = call(s, MSG_NEXT_KEYS, &m, sizeof(m), &r, e);

	if (rc != E_OK)
		return rc;
	*out = r.u.done.keys;
	memcpy(sig, r.u.done.sig, CA_HEAD_SIG_LEN);
	return E_OK;
}

enum code signer_key_copy(struct signer *s, struct buf *out, struct err *e)
{
	struct msg_key_copy m = {.kind = MSG_KEY_COPY};
	struct msg_reply r;
	enum code rc;

	while ((rc = call(s, MSG_KEY_COPY, &m, sizeof(m), &r, e)) == E_OK) {
		struct span part = span_of(r.u.done.sig, r.u.done.sig_len);

		if (!(m.part++ == 0 ? buf_add_span(out, part)
				    : key_copy_add_file(out, part)))
			return err_nomem(e);
	}
	return rc == E_NOTFOUND ? E_OK : rc;
}

enum code signer_check_hsm(
    struct signer *s, const uint8_t *issuer, struct err *e)
{
	struct msg_check_hsm m = {.kind = MSG_CHECK_HSM};
	struct msg_reply r;

	if (issuer != NULL)
		memcpy(m.issuer, issuer, sizeof(m.issuer));
	return call(s, MSG_CHECK_HSM, &m, sizeof(m), &r, e);
}

enum code signer_open_share(struct signer *s, const struct ca_share *share,
    const uint8_t *kept, struct err *e)
{
	struct msg_share m = {.kind = MSG_OPEN_SHARE, .share = *share};
	struct msg_reply r;

	if (kept != NULL)
		memcpy(m.kept, kept, sizeof(m.kept));
	return call(s, MSG_OPEN_SHARE, &m, sizeof(m), &r, e);
}

enum code signer_seal_share(
    struct signer *s, struct ca_share *share, struct err *e)
{
	struct msg_share m = {.kind = MSG_SEAL_SHARE, .share = *share};
	struct msg_reply r;
	enum code rc = call(s, MSG_SEAL_SHARE, &m, sizeof(m), &r, e);

	if (rc == E_OK)
		*share = r.u.done.share;
	return rc;
}

enum code signer_sign_crl(struct signer *s, const struct signer_crl *c,
    uint8_t sig[CA_ANY_SIG_MAX], size_t *sig_len,
    uint8_t tbs_sha256[SHA256_LEN], struct err *e)
{
	struct msg_crl m = {.parts.kind = MSG_CRL,
	    .number = c->number,
	    .this_s = c->this_s,
	    .next_s = c->next_s};
	struct msg_reply r;
	enum code rc;

	memcpy(m.issuer, c->issuer, sizeof(m.issuer));
	if (c->n > CA_CRL_ROWS_MAX)
		return err_set(e, E_INVAL, "a CRL of %zu entries, at most %d",
		    c->n, CA_CRL_ROWS_MAX);
	rc = call_in_parts(s, &m.parts, sizeof(m),
	    span_of(c->rows, c->n * sizeof(*c->rows)), &r, e);
	if (rc != E_OK)
		return rc;
	*sig_len = r.u.done.sig_len;
	memcpy(sig, r.u.done.sig, CA_ANY_SIG_MAX);
	memcpy(tbs_sha256, r.u.done.tbs_sha256, SHA256_LEN);
	return E_OK;
}

enum code signer_sign_responder(struct signer *s, struct ca_responder *r,
    uint8_t sig[CA_ANY_SIG_MAX], struct err *e)
{
	struct msg_responder m = {MSG_RESPONDER, *r};
	struct msg_reply reply;
	enum code rc = call(s, MSG_RESPONDER, &m, sizeof(m), &reply, e);

	if (rc != E_OK)
		return rc;
	*r = reply.u.done.responder;
	memcpy(sig, reply.u.done.sig, CA_ANY_SIG_MAX);
	r->signature = span_of(sig, reply.u.done.sig_len);
	return E_OK;
}

enum code signer_sign_ocsp(
    struct signer *s, struct ocsp_answer *a, struct err *e)
{
	struct msg_ocsp m = {MSG_OCSP, a->is};
	struct msg_reply r;
	enum code rc = call(s, MSG_OCSP, &m, sizeof(m), &r, e);

	if (rc == E_OK)
		*a = r.u.done.ocsp;
	return rc;
}

/* ---- Leaves ---- */

enum code signer_ask_batch(struct signer *s, const struct signer_request *list,
    size_t *n, struct err *e)
{
	struct leaf_packet *p = &s->packet;
	size_t fit = 1;
	enum code rc;

	p->len = 0;
	if ((rc = leaf_request_write(p, list->id, list->issue, e)) != E_OK)
		return rc;
	while (fit < *n && leaf_request_write(
			       p, list[fit].id, list[fit].issue, NULL) == E_OK)
		fit++;
	if ((rc = queue_reserve(s, fit, e)) != E_OK)
		return rc;
	rc = send_parts(s, &(struct iovec){p->bytes, p->len}, 1, e);
	if (rc != E_OK)
		return rc == E_EXHAUSTED ? E_UNAVAILABLE : rc;
	s->asked += fit;
	*n = fit;
	return E_OK;
}

enum code signer_ask(
    struct signer *s, uint64_t id, const struct ca_issue *i, struct err *e)
{
	size_t n = 1;

	return signer_ask_batch(s, &(struct signer_request){id, i}, &n, e);
}

enum code signer_receive(
    struct signer *s, struct signer_answer *out, struct err *e)
{
	struct msg_reply r;
	enum code rc;

	if (queue_pop(s, out))
		return E_OK;
	if ((rc = receive(s, &r, e)) != E_OK)
		return rc;
	if (r.kind != MSG_LEAF || s->asked == 0)
		return gone(s, "sent an unexpected reply", e);
	s->asked--;
	*out = r.u.leaf;
	return E_OK;
}

void signer_complete(struct ca_issue *i, const struct signer_answer *a)
{
	i->encoder = a->encoder;
	i->not_before_s = a->not_before_s;
	i->not_after_s = a->not_after_s;
	i->policy_version = a->policy_version;
	i->signer_boot = a->signer_boot;
	i->signer_seq = a->signer_seq;
	i->signature = span_of(a->signature, a->signature_len);
	i->batch_proof = span_of(a->batch_proof, a->batch_proof_len);
}

/* ---- The process ---- */

static enum code watch(struct signer *s, int fd, struct err *e)
{
	struct epoll_event ev = {.events = EPOLLIN};

	return epoll_ctl(s->epoll_fd, EPOLL_CTL_ADD, fd, &ev) == 0
		   ? E_OK
		   : err_set(e, E_IO, "cannot watch the signer's socket: %s",
			 strerror(errno));
}

static enum code open_polled(struct signer *s, struct err *e)
{
	enum code rc;

	s->event_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	s->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
	if (s->event_fd < 0 || s->epoll_fd < 0)
		return err_set(e, E_IO, "cannot watch the signer's socket: %s",
		    strerror(errno));
	rc = watch(s, s->fd, e);
	return rc == E_OK ? watch(s, s->event_fd, e) : rc;
}

static enum code fork_child(
    struct signer *s, const struct signer_config *c, struct err *e)
{
	pid_t parent = getpid();
	int pair[2];

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair) != 0)
		return err_set(e, E_IO, "cannot make the signer's socket: %s",
		    strerror(errno));
	s->fd = pair[0];
	s->pid = fork();
	if (s->pid == 0)
		child_main(pair[1], parent, c);
	close(pair[1]);
	return s->pid > 0 ? E_OK
			  : err_set(e, E_IO, "cannot fork the signer: %s",
				strerror(errno));
}

enum code signer_start(
    struct signer **out, const struct signer_config *c, struct err *e)
{
	struct signer *s = calloc(1, sizeof(*s));
	struct msg_reply hello;
	enum code rc;

	*out = NULL;
	if (s == NULL)
		return err_nomem(e);
	s->fd = s->event_fd = s->epoll_fd = -1;
	s->has_hsm = is_token(c->token);
	rc = fork_child(s, c, e);
	if (rc == E_OK)
		rc = open_polled(s, e);
	if (rc == E_OK)
		rc = sync_receive(s, MSG_HELLO, &hello, e);
	if (rc == E_OK) {
		*out = s;
	} else {
		rc = err_wrap(e, rc, "starting the signer");
		signer_stop(s);
	}
	return rc;
}

static void close_if(int fd)
{
	if (fd >= 0)
		close(fd);
}

/* It exits when its socket closes, unless it hangs. */
static void reap(pid_t pid, bool gone)
{
	for (int ms = 0; !gone && ms < EXIT_MS; ms++) {
		if (waitpid(pid, NULL, WNOHANG) != 0)
			return;
		(void)poll(NULL, 0, 1);
	}
	kill(pid, SIGKILL);
	while (waitpid(pid, NULL, 0) < 0 && errno == EINTR)
		continue;
}

void signer_stop(struct signer *s)
{
	if (s == NULL)
		return;
	close_if(s->epoll_fd);
	close_if(s->event_fd);
	close_if(s->fd);
	if (s->pid > 0)
		reap(s->pid, s->gone);
	buf_free(&s->queue);
	free(s);
}

int signer_fd(const struct signer *s)
{
	return s->epoll_fd;
}

uint64_t signer_until_ms(const struct signer *s)
{
	return s->until_ms;
}

size_t signer_asked(const struct signer *s)
{
	return s->asked;
}

int signer_pid(const struct signer *s)
{
	return s->pid;
}
