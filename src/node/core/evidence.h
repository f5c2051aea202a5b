/* evidence.h -- What the node's probes have last found.  Evidence grows old,
 * and old evidence says nothing.  Any thread. */
#ifndef QUORATE_NODE_CORE_EVIDENCE_H
#define QUORATE_NODE_CORE_EVIDENCE_H

#include <pthread.h>

#include "base/alarms.h"
#include "base/err.h"

#define PROBE_EVERY_MS 5000
#define PROBE_AGAIN_MS 500 /* after a failure */
/* A fault counts once it has lasted so long, unless the system has refused. */
#define PROBE_PATIENCE_MS 5000
#define EVIDENCE_OLD_MS 20000

enum probe {
	PROBE_DISK,      /* a synced write in the data directory */
	PROBE_PORT,      /* a new TLS connection to the gRPC port */
	PROBE_API,       /* the same to the HTTPS port */
	PROBE_DOWNLOADS, /* a new connection to the HTTP port */
	PROBE_MEMORY,    /* an allocation */
	PROBE_CPU,       /* a thread that wakes up on time */
	PROBE_SIGNER,    /* an answer of the signer process */
	PROBE_PUBLISHER, /* a round of the thread that publishes */
	PROBE_PATH, /* a large packet to the peers, when they have trouble */
	PROBES
};

/* Times are monotonic, and 0 is never. */
struct finding {
	uint64_t began_ms; /* of the attempt that is under way */
	uint64_t ended_ms, took_ms;
	uint64_t good_ms;
	/* A failure takes two successes to make up for, so that a fault that
	 * comes and goes is seen too. */
	unsigned owed;
	uint64_t bad_ms; /* since then, successes have been owed */
	bool refused;    /* by the system, which leaves no doubt */
	bool doubt;      /* clients may be served all the same */
	enum alarm_kind layer;
	char why[PROMISE_CAUSE_MAX + 1];
};

struct evidence {
	pthread_mutex_t lock;
	struct finding of[PROBES];
};

/* A second call before the attempt has ended changes nothing. */
void evidence_begin(struct evidence *v, enum probe p);
void evidence_good(struct evidence *v, enum probe p);
void evidence_bad(struct evidence *v, enum probe p, enum alarm_kind layer,
    bool refused, const char *fmt, ...) PRINTF_LIKE(5, 6);
/* The attempt has failed, although clients may be served. */
void evidence_doubt(
    struct evidence *v, enum probe p, enum alarm_kind layer, const char *why);

struct finding evidence_of(struct evidence *v, enum probe p);
bool evidence_is_due(struct evidence *v, enum probe p);
/* Yes, no or unknown; a failure names its row of alarms.def. */
struct promise evidence_judge(struct evidence *v, enum probe p);

#endif
