/* token_keys.c -- Answers the signer in time, whatever the HSM does (ADR 93).
 *
 * A PKCS#11 call cannot be canceled, and a module may crash or never reconnect.
 * So this process loads none.  It passes questions to a worker, tests an idle
 * one, and replaces one that has failed.  From a failure until a test succeeds
 * in time, it answers each question at once with the reason. */
#include "cli/keys/token_keys.h"

#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/platform.h"
#include "cli/cli.h"
#include "cli/keys/token_worker.h"
#include "cli/term/wait.h"

#define TICK_MS 50
#define IDLE_MS 5000      /* between tests; some HSMs log or bill each */
#define SLOW_STEP_MS 5000 /* for a login, or to generate a key */
#define GIVE_UP_MS 30000  /* a module's own failover needs many seconds */
#define PAUSE_MIN_MS 250  /* between workers, doubling */
#define PAUSE_MAX_MS 4000
#define GRACE_MS 500      /* for a worker to close its sessions */
#define KEY_FAULTS_MAX 12 /* in one worker, whose module may be the cause */

enum task { IDLE, OPENING, TESTING, ASKED };

struct supervisor {
	struct token_memory *m;
	pid_t pid;
	int fd; /* -1: there is no worker */
	enum task task;
	uint32_t limit_ms; /* for a step of the task */
	bool late;         /* it was exceeded */
	uint64_t next_ms;  /* of the next worker or test */
	uint32_t pause_ms;
	uint32_t patience_ms;          /* for a signature */
	struct far_answer last, fault; /* fault.code E_OK: the HSM signs */
	struct far_answer key_fault;   /* but not with the watched key */
	unsigned key_faults;           /* in a row */
	uint8_t asked;                 /* the key of the task */
	bool signing;                  /* with it */
	uint64_t kill_ms;              /* of a worker that was ended */
};

/* ---- The worker ---- */

static void set_fault(struct supervisor *s, const char *why)
{
	s->fault.code = E_UNAVAILABLE;
	(void)snprintf(s->fault.why, sizeof(s->fault.why), "%.199s", why);
}

/* It then closes its sessions, of which an HSM may have few, and exits. */
static void end_worker(struct supervisor *s)
{
	if (s->fd >= 0)
		close(s->fd);
	s->kill_ms = clock_mono_ms() + GRACE_MS;
	s->key_faults = 0;
	s->fd = -1;
	s->task = IDLE;
	s->next_ms = clock_mono_ms() + s->pause_ms;
	if (s->pause_ms < PAUSE_MAX_MS)
		s->pause_ms = s->pause_ms == 0 ? PAUSE_MIN_MS : 2 * s->pause_ms;
}

/* After end_worker.  One that is stuck in a driver is reaped later. */
static bool worker_is_gone(struct supervisor *s)
{
	pid_t ended;

	while ((ended = waitpid(-1, NULL, WNOHANG)) > 0)
		if (ended == s->pid)
			s->pid = 0;
	if (s->pid > 0 && clock_mono_ms() >= s->kill_ms) {
		(void)kill(s->pid, SIGKILL);
		s->pid = 0;
	}
	return s->pid <= 0;
}

static void begin(struct supervisor *s, enum task task, uint32_t limit_ms)
{
	s->task = task;
	s->limit_ms = limit_ms;
	s->late = false;
	s->m->step_ms = clock_mono_ms();
}

static void start_worker(struct supervisor *s)
{
	int pair[2];

	s->m->pin.asking = false;
	begin(s, OPENING, SLOW_STEP_MS);
	if (platform_packet_pair(pair) == 0) {
		s->fd = pair[0];
		if ((s->pid = fork()) == 0) {
			close(FAR_KEYS_FD);
			close(pair[0]);
			token_worker_run(s->m, pair[1]);
			exit(0); /* a handler closes the sessions */
		}
		close(pair[1]);
	}
	if (s->pid <= 0) {
		set_fault(s, "cannot start a process for its module: check the "
			     "limits on processes, memory and open files");
		end_worker(s);
	}
}

static void ask(
    struct supervisor *s, enum task task, const struct far_question *q)
{
	bool lookup = q->shared || !s->m->keys[q->number].open;

	s->asked = q->number;
	s->signing = q->sign;
	begin(s, task,
	    q->make ? SLOW_STEP_MS : s->patience_ms * (lookup ? 2 : 1));
	(void)!write(s->fd, q, sizeof(*q)); /* take_answer sees a failure */
}

/* A smart card is always slow, which is no outage.  Patience grows at once, and
 * shrinks slowly. */
static void adapt(struct supervisor *s)
{
	uint64_t ms = 2 * (clock_mono_ms() - s->m->step_ms);

	s->patience_ms -= (s->patience_ms - s->m->start.patience_ms) / 8;
	if (ms > s->patience_ms && ms < 2ULL * FAR_PATIENCE_MAX_MS)
		s->patience_ms = ms < FAR_PATIENCE_MAX_MS ? (uint32_t)ms
							  : FAR_PATIENCE_MAX_MS;
}

static void note_watched_key(struct supervisor *s)
{
	s->key_fault = s->last;
	if (s->last.code == E_OK) {
		s->key_faults = 0;
		return;
	}
	s->key_fault.code = E_UNAVAILABLE;
	if (++s->key_faults == 1) {
		s->next_ms = 0; /* it may have been a single failure */
	} else if (s->key_faults == KEY_FAULTS_MAX) {
		set_fault(s, s->last.why);
		end_worker(s);
	}
}

/* A key that is missing or may not sign is no outage of the others. */
static void take_answer(struct supervisor *s)
{
	struct far_answer *a = &s->last;
	bool signing = s->task != OPENING && s->signing, good;

	if (read(s->fd, a, sizeof(*a)) != sizeof(*a))
		*a = (struct far_answer){.code = E_UNAVAILABLE,
		    .why = "the process of its module has exited"};
	if (a->code == E_UNAVAILABLE) {
		set_fault(s, a->why);
		end_worker(s);
		return;
	}
	adapt(s);
	good = (a->code == E_OK || signing) && !s->late && s->task != OPENING;
	if (good) {
		s->fault.code = E_OK;
		s->pause_ms = 0;
	}
	/* Other keys' answers must not put off the watched key's test. */
	if (!good || s->asked == s->m->watched)
		s->next_ms = clock_mono_ms() + (good ? IDLE_MS : 0);
	s->task = IDLE;
	if (signing && s->asked == s->m->watched)
		note_watched_key(s);
}

static void check_time(struct supervisor *s)
{
	uint64_t step_ms = s->m->step_ms, taken_ms = clock_mono_ms() - step_ms;
	char why[80];

	if (s->task == OPENING && s->m->pin.asking) {
		s->m->step_ms = clock_mono_ms();
		return;
	}
	if (s->task == IDLE || taken_ms < s->limit_ms)
		return;
	s->late = true;
	(void)snprintf(
	    why, sizeof(why), "it does not answer within %u ms", s->limit_ms);
	set_fault(s, why);
	if (taken_ms >= GIVE_UP_MS)
		end_worker(s);
}

/* Waits a moment for the worker, and for that descriptor unless it is -1.
 * True: that one is readable. */
static bool wait_tick(struct supervisor *s, int other)
{
	struct pollfd p[] = {
	    {.fd = s->fd, .events = POLLIN}, {.fd = other, .events = POLLIN}};

	if (poll(p, 2, TICK_MS) > 0 && p[0].revents != 0)
		take_answer(s);
	else
		check_time(s);
	return p[1].revents != 0;
}

static void run_due(struct supervisor *s)
{
	struct far_question test = {.number = s->m->watched, .sign = true};

	if ((s->fd < 0 && !worker_is_gone(s)) || s->task != IDLE ||
	    clock_mono_ms() < s->next_ms)
		return;
	random_bytes(test.digest, sizeof(test.digest));
	if (s->fd < 0)
		start_worker(s);
	else
		ask(s, TESTING, &test);
}

/* ---- The signer ---- */

/* False: there is a fault. */
static bool await_worker(struct supervisor *s)
{
	while (s->fault.code == E_OK && s->task != IDLE)
		(void)wait_tick(s, -1);
	return s->fault.code == E_OK;
}

static struct far_answer answer(
    struct supervisor *s, const struct far_question *q)
{
	if (q->watch && s->m->watched != q->number) {
		s->m->watched = q->number;
		s->key_fault.code = E_OK;
	}
	if (q->watch && s->fault.code == E_OK && s->key_fault.code != E_OK)
		return s->key_fault;
	if (s->fault.code == E_OK && !q->sign && !q->shared)
		return token_worker_point(&s->m->keys[q->number]);
	if (await_worker(s))
		ask(s, ASKED, q);
	return await_worker(s) ? s->last : s->fault;
}

static void supervise(struct token_memory *m)
{
	struct supervisor s = {.m = m,
	    .patience_ms = m->start.patience_ms,
	    .fd = -1,
	    .fault = {.code = E_TIMEOUT, .why = "it is being opened"}};
	struct far_question q;
	struct far_answer a;

	(void)signal(SIGPIPE, SIG_IGN);
	for (;;) {
		run_due(&s);
		if (!wait_tick(&s, FAR_KEYS_FD))
			continue;
		if (read(FAR_KEYS_FD, &q, sizeof(q)) != sizeof(q))
			break;
		a = answer(&s, &q);
		if (write(FAR_KEYS_FD, &a, sizeof(a)) != sizeof(a))
			break;
	}
	end_worker(&s);
	while (!worker_is_gone(&s))
		wait_pause(TICK_MS);
}

int token_keys_serve(void)
{
	struct token_memory *m = mmap(NULL, sizeof(*m), PROT_READ | PROT_WRITE,
	    MAP_SHARED | MAP_ANONYMOUS, -1, 0);

	/* The node process runs as the same user. */
	if (m == MAP_FAILED || platform_hide_memory() != 0 ||
	    read(FAR_KEYS_FD, m->uri, sizeof(m->uri) - 1) <= 0 ||
	    read(FAR_KEYS_FD, &m->start, sizeof(m->start)) != sizeof(m->start))
		return EXIT_USAGE;
	if (m->start.patience_ms == 0)
		token_worker_create(m, FAR_KEYS_FD);
	else
		supervise(m);
	return EXIT_DONE;
}
