#include "node/observe/probes.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/fs.h"
#include "base/metrics.h"
#include "base/shown.h"
#include "base/thread.h"
#include "mesh/path.h"
#include "node/core/node.h"

#define LOOK_MS 250
#define FIRST_LOOK_MS 20 /* readiness waits for the first attempts */
/* A request has NODE_ANSWER_MS for two syncs, one after the other. */
#define SYNC_SLOW_MS (NODE_ANSWER_MS / 2)
#define SYNC_SUSPECT_MS 200
#define LATE_MS 150    /* a thread that wakes so late is short of CPU */
#define STARVED_MS 500 /* and then requests and heartbeats are late too */
#define SPARE_MIB 8
#define SUSPECT_FOR_MS 15000
#define PATHS_MAX 8
#define PROBE_FILE DATADIR_NODE "/probe"

/* What the loop leaves for the watcher. */
struct errands {
	uint64_t listeners[MESH_PEERS_MAX]; /* peers that take WIRE_STALLED */
	size_t listeners_n;
	struct path {
		uint64_t id;
		char cluster[CA_NAME_MAX + 1], endpoint[MESH_REACHED_ROOM];
	} paths[PATHS_MAX]; /* only during trouble */
	size_t paths_n;
};

struct probes {
	struct node *n;
	atomic_bool stop;
	struct prober {
		pthread_t thread;
		sem_t wake;
		bool runs;
	} disk, watcher;
	int file;            /* the disk thread's, and unlinked; -1: not open */
	unsigned files_seen; /* that thread's too: a bit for each of needed[] */
	atomic_uint_fast64_t starved_ms; /* when the CPU was last short */
	struct errands errands;          /* under n->shared.lock */
	/* The watcher's: */
	uint64_t issued;     /* certificates, at its last probe */
	bool reached_itself; /* at its gRPC port, since the start */
	/* The loop's: */
	uint64_t signer_answers, troubled_ms;
};

/* ---- The disk ---- */

/* A new file shows that the directory is there and has room.  0, or errno; the
 * earlier file then stays. */
static int renew_file(struct probes *p)
{
	char path[PATH_MAX];
	int fd;

	if (fs_join(path, sizeof(path), p->n->dir, PROBE_FILE, NULL) != E_OK)
		return ENAMETOOLONG;
	if ((fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600)) < 0)
		return errno;
	(void)unlink(path);
	if (p->file >= 0)
		(void)close(p->file);
	p->file = fd;
	return 0;
}

/* 0, or errno. */
static int write_block(int fd)
{
	static const uint8_t block[512];

	errno = ENOSPC; /* of a short write */
	return pwrite(fd, block, sizeof(block), 0) == sizeof(block) &&
		       platform_sync_data(fd) == 0
		   ? 0
		   : errno;
}

/* The node goes on with what it has open or in memory, but would not start
 * again without these. */
static const char *const needed[] = {DATADIR_NODE "/raft/data.mdb",
    DATADIR_NODE "/state/data.mdb", DATADIR_MESH_KEY, DATADIR_API_KEY,
    DATADIR_ID, DATADIR_CONFIG, DATADIR_SIGNER "/" SIGNER_KEYS,
    DATADIR_SIGNER "/" SIGNER_SEAL_KEY};

#define NEEDED (sizeof(needed) / sizeof(*needed))

/* The last is the external seal key.  False: there is none. */
static bool needed_path(const struct node *n, size_t i, char out[PATH_MAX])
{
	const char *seal_key = n->datadir.config.seal_key_file;

	if (i < NEEDED)
		return fs_join(out, PATH_MAX, n->dir, needed[i], NULL) == E_OK;
	return seal_key != NULL && seal_key[0] != '\0' &&
	       span_copy(out, PATH_MAX, span_str(seal_key));
}

/* Only a file that was there counts, because not every node has all. */
static bool has_deleted_file(
    struct probes *p, size_t first, size_t last, char path[PATH_MAX])
{
	struct stat st;

	for (size_t i = first; i <= last; i++) {
		if (!needed_path(p->n, i, path))
			continue;
		if (stat(path, &st) == 0)
			p->files_seen |= 1U << i;
		else if ((errno == ENOENT || errno == ENOTDIR) &&
			 (p->files_seen & 1U << i) != 0)
			return true;
	}
	return false;
}

static void probe_disk(struct probes *p)
{
	struct evidence *v = &p->n->evidence;
	char why[PROMISE_CAUSE_MAX + 1], deleted[PATH_MAX];
	/* Before the attempt: the seal key is on other storage, which may hang
	 * without harm to clients. */
	bool lacks_file = has_deleted_file(p, NEEDED, NEEDED, deleted);
	uint64_t began_ms = clock_mono_ms(), took_ms;
	int unmade, fault;

	evidence_begin(v, PROBE_DISK);
	lacks_file = lacks_file || has_deleted_file(p, 0, NEEDED - 1, deleted);
	unmade = renew_file(p);
	fault = unmade == EROFS || unmade == EIO ? unmade
		: p->file >= 0                   ? write_block(p->file)
						 : 0;
	took_ms = clock_mono_ms() - began_ms;
	if (fault != 0) {
		evidence_bad(v, PROBE_DISK, ALARM_disk, true,
		    "it cannot write to the disk with %s: %s", p->n->dir,
		    strerror(fault));
	} else if (took_ms >= SYNC_SLOW_MS) {
		evidence_bad(v, PROBE_DISK, ALARM_disk, false,
		    "its disk takes %llu ms for a synced write, and a request "
		    "can fail after %d ms",
		    (unsigned long long)took_ms, NODE_ANSWER_MS);
	} else if (lacks_file) {
		(void)text_fit(why, sizeof(why),
		    "%s is no longer on its disk, so it would not start again",
		    deleted);
		evidence_doubt(v, PROBE_DISK, ALARM_files, why);
	} else if (unmade != 0) {
		/* The log's files are open, so certificates may be issued. */
		(void)text_fit(why, sizeof(why),
		    "it cannot create a file on the disk with %s: %s",
		    p->n->dir, strerror(unmade));
		evidence_doubt(v, PROBE_DISK,
		    unmade == EMFILE || unmade == ENFILE ? ALARM_limits
							 : ALARM_disk,
		    why);
	} else {
		evidence_good(v, PROBE_DISK);
	}
}

static void *disk_main(void *arg)
{
	struct probes *p = arg;

	while (!atomic_load(&p->stop)) {
		if (evidence_is_due(&p->n->evidence, PROBE_DISK))
			probe_disk(p);
		thread_pause(&p->disk.wake, LOOK_MS);
	}
	return NULL;
}

/* ---- Who is to blame ---- */

static bool is_starved(struct probes *p)
{
	uint64_t at_ms = p != NULL ? atomic_load(&p->starved_ms) : 0;

	return at_ms != 0 && clock_mono_ms() - at_ms < SUSPECT_FOR_MS;
}

#define STARVED ", and it is short of CPU"

enum alarm_kind probes_blame(struct node *n, const char **why)
{
	struct finding disk = evidence_of(&n->evidence, PROBE_DISK);

	/* Without CPU, a sync seems slow too. */
	if (is_starved(n->probes)) {
		*why = STARVED;
		return ALARM_cpu;
	}
	if (disk.took_ms >= SYNC_SUSPECT_MS ||
	    (disk.began_ms != 0 &&
		clock_mono_ms() - disk.began_ms >= SYNC_SUSPECT_MS)) {
		*why = ", and its disk is slow or frozen";
		return ALARM_disk;
	}
	*why = "";
	return ALARM_unexplained;
}

/* ---- The ports, and the paths to the peers ---- */

/* Since the last probe of the gRPC port. */
static bool has_issued(struct probes *p)
{
	uint64_t before = p->issued;

	p->issued = metric_get(M_issue_ok);
	return p->issued != before;
}

static void probe_port(struct probes *p, enum probe which, uint16_t port)
{
	struct evidence *v = &p->n->evidence;
	bool issues = which == PROBE_PORT, starved, kept_out, serves;
	char why[PROMISE_CAUSE_MAX + 1];
	enum alarm_kind layer;
	struct err e = {0};
	enum code rc;

	if (!evidence_is_due(v, which) ||
	    (rc = front_probe(p->n->front, port, NODE_ANSWER_MS, &e)) ==
		E_NOTFOUND)
		return;
	starved = rc != E_EXHAUSTED && is_starved(p);
	kept_out = rc == E_DENIED && !starved;
	serves = issues && has_issued(p);
	p->reached_itself |= issues && rc == E_OK;
	(void)text_fit(why, sizeof(why),
	    "a new connection from the node to its own port %u fails (%s)%s",
	    (unsigned)port, e.text,
	    starved    ? STARVED
	    : kept_out ? "; check the firewall of its machine"
		       : "");
	layer = rc == E_EXHAUSTED ? ALARM_limits
		: starved         ? ALARM_cpu
				  : ALARM_network;
	/* A firewall may admit the load balancer, and never the node's own
	 * address. */
	if (rc == E_OK || (kept_out && serves && !p->reached_itself))
		evidence_good(v, which);
	else if (rc != E_EXHAUSTED && front_queue(p->n->front, port).is_long)
		evidence_doubt(v, which, ALARM_overload, why);
	else if (kept_out || !issues || (starved && serves))
		evidence_doubt(v, which, layer, why);
	else
		evidence_bad(v, which, layer, false, "%s", why);
}

static void probe_paths(struct probes *p, const struct errands *to)
{
	for (size_t i = 0; i < to->paths_n && !atomic_load(&p->stop); i++) {
		const struct path *one = &to->paths[i];

		if (!mesh_path_drops_large(one->endpoint))
			continue;
		evidence_bad(&p->n->evidence, PROBE_PATH, ALARM_packet_size,
		    false,
		    "the path to node %llu (%s) at %s passes small packets and "
		    "drops large packets, as with a wrong MTU",
		    (unsigned long long)one->id, one->cluster, one->endpoint);
		return;
	}
	evidence_good(&p->n->evidence, PROBE_PATH);
}

/* ---- A loop that stands still ---- */

static bool stands_still(struct node *n, struct promise *out)
{
	const char *blamed;
	uint64_t ago_ms;

	pthread_mutex_lock(&n->shared.lock);
	ago_ms = clock_mono_ms() - n->shared.turned_ms;
	pthread_mutex_unlock(&n->shared.lock);
	if (n->probes == NULL || ago_ms < PROBE_PATIENCE_MS)
		return false;
	*out = (struct promise){.kept = KEPT_NO};
	(void)text_fit(out->alarm, sizeof(out->alarm), "%s",
	    alarm_advice(probes_blame(n, &blamed))->symbol);
	(void)text_fit(out->cause, sizeof(out->cause),
	    "its main loop has been stalled for %llu s%s",
	    (unsigned long long)ago_ms / 1000, blamed);
	return true;
}

enum code probes_loop_turns(void *ctx, struct err *e)
{
	struct promise no;

	return stands_still(ctx, &no)
		   ? err_set(e, E_UNAVAILABLE, "this node serves nothing: %s",
			 no.cause)
		   : E_OK;
}

static void speak_for_loop(struct node *n, const struct errands *to)
{
	struct wire_mesh w = {.kind = WIRE_STALLED};
	struct buf message = {0};
	struct promise no;

	if (!stands_still(n, &no))
		return;
	metric_set(M_healthy, 0);
	metric_set_series(M_promise_kept, NULL, 0);
	w.u.stalled.of[PROMISE_issuance] = no;
	w.u.stalled.of[PROMISE_revocation] = no;
	if (wire_mesh_encode(&message, &w, NULL) == E_OK)
		for (size_t i = 0; i < to->listeners_n; i++)
			(void)!mesh_send(n->mesh, to->listeners[i],
			    MESH_MESSAGES, buf_span(&message));
	buf_free(&message);
}

/* ---- The watcher ---- */

static uint64_t cpu_ms(void)
{
	struct timespec t = {0};

	(void)clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t);
	return (uint64_t)t.tv_sec * 1000 + (uint64_t)t.tv_nsec / 1000000;
}

/* Either the process is kept waiting, or it uses a whole core. */
static void pause_and_measure(struct probes *p, unsigned ms)
{
	uint64_t began_ms = clock_mono_ms(), used_ms = cpu_ms(), now_ms;

	thread_pause(&p->watcher.wake, ms);
	now_ms = clock_mono_ms();
	if (now_ms - began_ms >= ms + LATE_MS ||
	    (ms == LOOK_MS && cpu_ms() - used_ms >= LOOK_MS * 9 / 10))
		atomic_store(&p->starved_ms, now_ms);
	if (now_ms - began_ms >= ms + STARVED_MS)
		evidence_bad(&p->n->evidence, PROBE_CPU, ALARM_cpu, false,
		    "it is short of CPU: its threads wait %llu ms for their "
		    "turn",
		    (unsigned long long)(now_ms - began_ms - ms));
	else
		evidence_good(&p->n->evidence, PROBE_CPU);
}

/* The pages are not touched, so they cost nothing. */
static void probe_memory(struct probes *p)
{
	const size_t size = (size_t)SPARE_MIB << 20;
	void *spare = mmap(NULL, size, PROT_READ | PROT_WRITE,
	    MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

	if (spare == MAP_FAILED) {
		evidence_bad(&p->n->evidence, PROBE_MEMORY, ALARM_limits, false,
		    "it cannot get %d MiB more of memory (%s)", SPARE_MIB,
		    strerror(errno));
		return;
	}
	(void)munmap(spare, size);
	evidence_good(&p->n->evidence, PROBE_MEMORY);
}

static void *watcher_main(void *arg)
{
	struct probes *p = arg;
	struct node *n = p->n;
	const struct config *c = &n->datadir.config;
	struct errands to;

	while (!atomic_load(&p->stop)) {
		pthread_mutex_lock(&n->shared.lock);
		to = p->errands;
		pthread_mutex_unlock(&n->shared.lock);
		if (evidence_is_due(&n->evidence, PROBE_MEMORY))
			probe_memory(p);
		probe_port(p, PROBE_PORT, c->port_grpc);
		probe_port(p, PROBE_API, c->port_https);
		probe_port(p, PROBE_DOWNLOADS, c->port_http);
		if (evidence_is_due(&n->evidence, PROBE_PATH))
			probe_paths(p, &to);
		speak_for_loop(n, &to);
		pause_and_measure(
		    p, evidence_of(&n->evidence, PROBE_PORT).ended_ms == 0
			   ? FIRST_LOOK_MS
			   : LOOK_MS);
	}
	return NULL;
}

/* ---- On the loop ---- */

/* A request for no issuer takes the queue of the real ones, and is refused. */
static void probe_signer(struct node *n, struct probes *p)
{
	static const struct ca_issue nothing;

	if (p->signer_answers != n->proposals.signer_answers)
		evidence_good(&n->evidence, PROBE_SIGNER);
	p->signer_answers = n->proposals.signer_answers;
	if (signer_asked(n->signer) == 0 &&
	    evidence_is_due(&n->evidence, PROBE_SIGNER))
		(void)!signer_ask(n->signer, 0, &nothing, NULL);
	if (signer_asked(n->signer) > 0)
		evidence_begin(&n->evidence, PROBE_SIGNER);
}

static bool has_trouble(struct node *n, struct probes *p, uint64_t now_ms)
{
	if (now_ms - n->started_ms > NODE_SILENT_MS &&
	    (n->leader == 0 || failures_are_recent(&n->failures, now_ms) ||
		evidence_of(&n->evidence, PROBE_PATH).bad_ms != 0))
		p->troubled_ms = now_ms;
	return p->troubled_ms != 0 && now_ms - p->troubled_ms < SUSPECT_FOR_MS;
}

static void add_path(struct errands *to, struct node *n, uint64_t id)
{
	const struct ca_node *one =
	    n->view != NULL ? ca_view_node(n->view, id) : NULL;
	struct path *path = &to->paths[to->paths_n];
	struct mesh_peer_status link;

	if (to->paths_n == PATHS_MAX || !mesh_peer_status(n->mesh, id, &link) ||
	    link.reached[0] == '\0' || link.heard_ms == 0 ||
	    clock_mono_ms() - link.heard_ms > NODE_IN_TOUCH_MS)
		return;
	path->id = id;
	(void)text_fit(path->cluster, sizeof(path->cluster), "%.*s",
	    SPAN_ARG(one != NULL ? one->cluster : span_str("not known yet")));
	memcpy(path->endpoint, link.reached, sizeof(path->endpoint));
	to->paths_n++;
}

void probes_run(struct node *n)
{
	struct probes *p = n->probes;
	struct errands to = {0};
	bool troubled;

	if (p == NULL)
		return;
	probe_signer(n, p);
	troubled = has_trouble(n, p, clock_mono_ms());
	for (size_t i = 0; i < n->peers_n; i++) {
		if (n->peers[i].promises_ms != 0)
			to.listeners[to.listeners_n++] = n->peers[i].id;
		if (troubled)
			add_path(&to, n, n->peers[i].id);
	}
	pthread_mutex_lock(&n->shared.lock);
	p->errands = to;
	pthread_mutex_unlock(&n->shared.lock);
}

/* ---- Life ---- */

static enum code prober_start(
    struct prober *r, void *(*run)(void *), struct probes *p, struct err *e)
{
	enum code rc = thread_start(&r->thread, run, p, e);

	r->runs = rc == E_OK;
	return rc;
}

static void prober_stop(struct prober *r)
{
	(void)sem_post(&r->wake);
	if (r->runs)
		pthread_join(r->thread, NULL);
	r->runs = false;
}

enum code probes_start(struct node *n, struct err *e)
{
	struct probes *p = calloc(1, sizeof(*p));
	enum code rc;

	if (p == NULL)
		return err_nomem(e);
	p->n = n;
	p->file = -1;
	(void)sem_init(&p->disk.wake, 0, 0);
	(void)sem_init(&p->watcher.wake, 0, 0);
	/* The start may have taken long, and is no stall. */
	pthread_mutex_lock(&n->shared.lock);
	n->shared.turned_ms = clock_mono_ms();
	pthread_mutex_unlock(&n->shared.lock);
	n->probes = p;
	probe_signer(n, p);
	rc = prober_start(&p->disk, disk_main, p, e);
	return rc == E_OK ? prober_start(&p->watcher, watcher_main, p, e) : rc;
}

void probes_stop(struct node *n)
{
	struct probes *p = n->probes;

	if (p == NULL)
		return;
	atomic_store(&p->stop, true);
	prober_stop(&p->disk);
	prober_stop(&p->watcher);
}

void probes_free(struct node *n)
{
	struct probes *p = n->probes;

	if (p == NULL)
		return;
	if (p->file >= 0)
		(void)close(p->file);
	(void)sem_destroy(&p->disk.wake);
	(void)sem_destroy(&p->watcher.wake);
	free(p);
	n->probes = NULL;
}
