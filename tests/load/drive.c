/* drive.c -- what each stream asks next, when it tries again, and when all is
 * done.  Connections are dialled from timers only, so nothing here recurses. */
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "load.h"

#define AFTER_FAILURE_MS 50 /* where no --retry-ms says otherwise */
#define TICK_MS 50

/* Istio's clients (pkg/security/retry.go), on grpc-go's connections. */
#define AGENT_ATTEMPTS 5
#define AGENT_RETRY_MS 100 /* doubled each time */
#define AGENT_ROUND_MS 500 /* pkg/backoff: half as long again each time */
#define AGENT_ROUND_MAX_MS 60000
#define AGENT_REDIAL_MS 1000 /* grpc-go: 1.6 times as long each time */
#define AGENT_REDIAL_MAX_MS 120000

static void arm(struct event *timer, uint64_t ms)
{
	const struct timeval tv = {
	    (time_t)(ms / 1000), (suseconds_t)(ms % 1000 * 1000)};

	event_add(timer, &tv);
}

static uint64_t failure_ms(const struct load *l)
{
	return l->o.retry_ms > 0 ? l->o.retry_ms : AFTER_FAILURE_MS;
}

static uint64_t about(uint64_t ms, uint64_t percent)
{
	uint64_t part = ms * percent / 100;

	return ms - part + (uint64_t)random() % (2 * part);
}

/* ---- Requests ---- */

static bool may_begin(const struct load *l)
{
	return !l->stopping &&
	       (l->o.count == 0 || l->books.started < l->o.count);
}

static void begin(struct call *call)
{
	struct load *l = call->conn->load;
	uint64_t n = l->books.started++;

	call->open = true;
	call->attempts = 0;
	call->begun_us = clock_mono_us();
	call->csr = &l->csrs[n % l->o.csrs];
	call->token = l->o.tokens[n % l->o.tokens_n];
	l->open_calls++;
}

static void finish_if_done(struct load *l)
{
	if (l->open_calls == 0 && !may_begin(l))
		event_base_loopbreak(l->base);
}

static void failed(struct call *call, bool passing);

static void end(struct call *call)
{
	call->open = false;
	call->conn->load->open_calls--;
}

/* Take up the call's request, or a new one; what can be sent is submitted, and
 * goes out with the connection's next flush. */
static void want(struct call *call)
{
	struct conn *c = call->conn;

	if (!call->open) {
		bool over = c->load->o.agents && call->csr != NULL;

		if (over || !may_begin(c->load)) {
			call->state = CALL_IDLE;
			finish_if_done(c->load);
			return;
		}
		begin(call);
	}
	call->state = CALL_READY;
	if (c->down) {
		failed(call, true);
	} else if (c->up && !c->leaving && !c->broken) {
		if (!conn_submit(c, call))
			c->leaving = c->failed = true;
	} else if (c->state == CONN_CLOSED &&
		   !evtimer_pending(c->timer, NULL)) {
		arm(c->timer, 0);
	}
}

static void want_after(struct call *call, uint64_t ms)
{
	if (ms == 0) {
		want(call);
		return;
	}
	call->state = CALL_WAITING;
	arm(call->timer, ms);
}

static void on_call_timer(evutil_socket_t fd, short what, void *arg)
{
	struct call *call = arg;

	(void)fd;
	(void)what;
	want(call);
	conn_flush(call->conn);
}

static void give_up(struct call *call)
{
	call->conn->load->books.given_up++;
	end(call);
}

/* The statuses that Istio's clients retry (pkg/security/retry.go). */
static bool is_passing(int status)
{
	return status == 1 || status == 4 || status == 8 || status == 10 ||
	       status == 13 || status == 14;
}

static uint64_t istio_pause_ms(uint64_t attempts)
{
	uint64_t in_round = attempts % AGENT_ATTEMPTS, ms = AGENT_ROUND_MS;

	if (in_round != 0)
		return about(AGENT_RETRY_MS << (in_round - 1), 10);
	for (uint64_t i = 1; i < attempts / AGENT_ATTEMPTS && ms < AGENT_ROUND_MAX_MS; i++)
		ms += ms / 2;
	return about(ms < AGENT_ROUND_MAX_MS ? ms : AGENT_ROUND_MAX_MS, 50);
}

/* After a round has failed, an agent makes a new channel, which dials at once. */
static void renew(struct conn *c)
{
	c->down = false;
	c->redial_ms = AGENT_REDIAL_MS;
	c->renewed = c->state != CONN_CLOSED;
	arm(c->timer, 0);
}

static void failed(struct call *call, bool passing)
{
	struct load *l = call->conn->load;

	bool last = l->o.istio_retries
			? ++call->attempts >= AGENT_ATTEMPTS * l->o.rounds
			: l->o.retry_ms == 0;

	if (last || !passing || l->stopping)
		give_up(call);
	else if (l->o.agents && call->attempts % AGENT_ATTEMPTS == 0)
		renew(call->conn);
	want_after(call, l->o.istio_retries ? istio_pause_ms(call->attempts)
					    : failure_ms(l));
}

/* ---- What conn.c tells ---- */

void drive_ready(struct conn *c)
{
	c->redial_ms = AGENT_REDIAL_MS;
	c->down = false;
	for (size_t i = 0; i < c->calls_n; i++)
		if (c->calls[i].state == CALL_READY)
			want(&c->calls[i]);
}

static void succeeded(struct call *call)
{
	struct load *l = call->conn->load;
	struct leaf leaf;

	if (!leaf_take(&leaf, buf_span(&call->answer), call->csr)) {
		l->books.wrong++;
		give_up(call);
	} else {
		books_acknowledge(&l->books, &leaf,
		    &l->o.servers[call->conn->server], call->begun_us);
		end(call);
	}
	want_after(call, l->o.pause_ms);
}

void drive_answered(struct call *call, bool refused)
{
	struct conn *c = call->conn;
	struct books *b = &c->load->books;

	if (c->load->o.fresh)
		c->leaving = true;
	if (call->status == 0) {
		succeeded(call);
		return;
	}
	if (call->status > 0)
		books_status(b, call->status);
	else if (refused)
		b->refused++;
	else
		b->unknown++;
	if ((call->status < 0 || call->status == 14) && !c->load->o.agents)
		c->leaving = c->failed = true;
	failed(call, call->status < 0 || is_passing(call->status));
}

/* A stream that is paused needs no fresh connection yet. */
static bool is_wanted(const struct conn *c)
{
	for (size_t i = 0; i < c->calls_n; i++)
		if (c->calls[i].state == CALL_READY ||
		    (c->calls[i].state == CALL_WAITING && !c->load->o.fresh))
			return true;
	return false;
}

/* As grpc-go: what waits for a connection that fails has failed, and so has
 * what is asked until one is open.  One that was open is dialled again only for
 * the next call. */
static void agent_closed(struct conn *c, bool was_open)
{
	struct call *call = &c->calls[0];

	if (c->renewed) {
		c->renewed = false;
		arm(c->timer, 0);
		return;
	}
	c->down = !was_open;
	c->load->books.unreachable += c->down;
	c->load->books.unknown += call->state == CALL_FLYING;
	if (c->down && call->open) {
		arm(c->timer, about(c->redial_ms, 20));
		c->redial_ms += c->redial_ms * 3 / 5;
		if (c->redial_ms > AGENT_REDIAL_MAX_MS)
			c->redial_ms = AGENT_REDIAL_MAX_MS;
	}
	if (call->state == CALL_FLYING || call->state == CALL_READY)
		failed(call, true);
}

void drive_closed(struct conn *c, bool was_open)
{
	struct load *l = c->load;
	bool on = !was_open || c->broken || c->failed;

	if (l->o.agents) {
		agent_closed(c, was_open);
		return;
	}
	if (!was_open)
		l->books.unreachable++;
	for (size_t i = 0; i < c->calls_n; i++)
		if (c->calls[i].state == CALL_FLYING) {
			on = true;
			l->books.unknown++;
			failed(&c->calls[i], true);
		}
	if (on)
		c->server = (c->server + 1) % l->o.servers_n;
	if (is_wanted(c))
		arm(c->timer, on ? failure_ms(l) : 0);
}

/* ---- Timers and the end ---- */

static void on_conn_timer(evutil_socket_t fd, short what, void *arg)
{
	struct conn *c = arg;

	(void)fd;
	(void)what;
	if (c->state == CONN_CLOSED)
		conn_open(c);
	else
		conn_close(c); /* no handshake in time */
}

static bool is_late(const struct conn *c, uint64_t now)
{
	for (size_t i = 0; i < c->calls_n; i++)
		if (c->calls[i].state == CALL_FLYING &&
		    now - c->calls[i].flying_us > c->load->o.answer_ms * 1000)
			return true;
	return false;
}

static void on_tick(evutil_socket_t fd, short what, void *arg)
{
	struct load *l = arg;
	uint64_t now = clock_mono_us();

	(void)fd;
	(void)what;
	if (now - l->ticked_us > TICK_MS * 1000 + l->books.late_us)
		l->books.late_us = now - l->ticked_us - TICK_MS * 1000;
	l->ticked_us = now;
	for (size_t i = 0; i < l->conns_n && !l->o.agents; i++)
		if (l->conns[i].state == CONN_OPEN &&
		    is_late(&l->conns[i], now))
			conn_close(&l->conns[i]);
	if (l->o.seconds > 0 && !l->stopping &&
	    now - l->books.begin_us >= l->o.seconds * 1000000)
		drive_stop(l);
}

void drive_stop(struct load *l)
{
	l->stopping = true;
	l->books.end_us = clock_mono_us();
	for (size_t i = 0; i < l->conns_n; i++) {
		struct conn *c = &l->conns[i];

		for (size_t j = 0; j < c->calls_n; j++) {
			struct call *call = &c->calls[j];

			if (call->state == CALL_FLYING)
				continue;
			event_del(call->timer);
			call->state = CALL_IDLE;
			if (call->open)
				give_up(call);
		}
	}
	finish_if_done(l);
}

static void on_signal(evutil_socket_t fd, short what, void *arg)
{
	(void)fd;
	(void)what;
	drive_stop(arg);
}

/* ---- Making and freeing ---- */

static bool make_conn(struct load *l, struct conn *c, size_t calls, size_t i)
{
	c->load = l;
	c->fd = -1;
	c->redial_ms = AGENT_REDIAL_MS;
	c->server = i % l->o.servers_n;
	c->timer = evtimer_new(l->base, on_conn_timer, c);
	c->calls = calloc(calls, sizeof(*c->calls));
	if (c->timer == NULL || c->calls == NULL)
		return false;
	c->calls_n = calls;
	for (size_t j = 0; j < calls; j++) {
		c->calls[j].conn = c;
		c->calls[j].timer =
		    evtimer_new(l->base, on_call_timer, &c->calls[j]);
		if (c->calls[j].timer == NULL)
			return false;
	}
	return true;
}

bool drive_prepare(struct load *l)
{
	size_t n =
	    l->o.fresh ? l->o.connections * l->o.streams : l->o.connections;

	l->callbacks = conn_callbacks();
	l->conns = calloc(n, sizeof(*l->conns));
	l->tick = event_new(l->base, -1, EV_PERSIST, on_tick, l);
	l->interrupt = evsignal_new(l->base, SIGINT, on_signal, l);
	l->terminate = evsignal_new(l->base, SIGTERM, on_signal, l);
	if (l->callbacks == NULL || l->conns == NULL || l->tick == NULL ||
	    l->interrupt == NULL || l->terminate == NULL)
		return false;
	l->conns_n = n;
	for (size_t i = 0; i < n; i++)
		if (!make_conn(
			l, &l->conns[i], l->o.fresh ? 1 : l->o.streams, i))
			return false;
	return true;
}

void drive_start(struct load *l)
{
	l->books.begin_us = l->ticked_us = clock_mono_us();
	arm(l->tick, TICK_MS);
	event_add(l->interrupt, NULL);
	event_add(l->terminate, NULL);
	for (size_t i = 0; i < l->conns_n; i++)
		for (size_t j = 0; j < l->conns[i].calls_n; j++)
			want_after(&l->conns[i].calls[j],
			    l->o.rate > 0 ? i * 1000 / l->o.rate : 0);
}

static void free_conn(struct conn *c)
{
	if (c->timer == NULL)
		return;
	if (c->state != CONN_CLOSED)
		conn_close(c);
	for (size_t i = 0; i < c->calls_n; i++) {
		if (c->calls[i].timer != NULL)
			event_free(c->calls[i].timer);
		buf_free(&c->calls[i].answer);
	}
	event_free(c->timer);
	buf_free(&c->out);
	free(c->calls);
}

void drive_free(struct load *l)
{
	for (size_t i = 0; i < l->conns_n; i++)
		free_conn(&l->conns[i]);
	free(l->conns);
	nghttp2_session_callbacks_del(l->callbacks);
	if (l->tick != NULL)
		event_free(l->tick);
	if (l->interrupt != NULL)
		event_free(l->interrupt);
	if (l->terminate != NULL)
		event_free(l->terminate);
}
