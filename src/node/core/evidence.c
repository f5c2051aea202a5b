#include "node/core/evidence.h"

#include <stdarg.h>
#include <string.h>

#include "base/clock.h"
#include "base/shown.h"

#define OWED_MAX 5

/* An attempt that does not end is a fault too. */
static const struct {
	const char *awaited;
	enum alarm_kind alarm;
	uint64_t patience_ms;
} hangs[PROBES] = {
    [PROBE_DISK] = {"a synced write to its disk", ALARM_disk,
	PROBE_PATIENCE_MS},
    [PROBE_PORT] = {"a new connection to its gRPC port", ALARM_unexplained,
	EVIDENCE_OLD_MS},
    [PROBE_API] = {"a new connection to its HTTPS port", ALARM_unexplained,
	EVIDENCE_OLD_MS},
    [PROBE_DOWNLOADS] = {"a new connection to its HTTP port", ALARM_unexplained,
	EVIDENCE_OLD_MS},
    [PROBE_MEMORY] = {"an allocation of memory", ALARM_limits, EVIDENCE_OLD_MS},
    [PROBE_CPU] = {"its turn on a CPU", ALARM_cpu, EVIDENCE_OLD_MS},
    [PROBE_SIGNER] = {"an answer of its signer process", ALARM_signer,
	PROBE_PATIENCE_MS},
    [PROBE_PUBLISHER] = {"a write of the roots and CRLs for the proxies",
	ALARM_publishing, 3ULL * PROBE_PATIENCE_MS},
    [PROBE_PATH] = {"a probe of the path to another node", ALARM_unexplained,
	EVIDENCE_OLD_MS},
};

void evidence_begin(struct evidence *v, enum probe p)
{
	pthread_mutex_lock(&v->lock);
	if (v->of[p].began_ms == 0)
		v->of[p].began_ms = clock_mono_ms();
	pthread_mutex_unlock(&v->lock);
}

static void end(struct finding *f)
{
	f->ended_ms = clock_mono_ms();
	f->took_ms = f->began_ms != 0 ? f->ended_ms - f->began_ms : 0;
	f->began_ms = 0;
}

void evidence_good(struct evidence *v, enum probe p)
{
	struct finding *f = &v->of[p];

	pthread_mutex_lock(&v->lock);
	end(f);
	f->good_ms = f->ended_ms;
	f->refused = false;
	f->owed -= f->owed > 0;
	if (f->owed == 0)
		f->bad_ms = 0;
	pthread_mutex_unlock(&v->lock);
}

static void fail(struct evidence *v, enum probe p, const struct finding *how)
{
	struct finding *f = &v->of[p];

	pthread_mutex_lock(&v->lock);
	end(f);
	if (f->bad_ms == 0)
		f->bad_ms = f->ended_ms;
	f->owed += f->owed < OWED_MAX ? 2 : 0;
	f->layer = how->layer;
	f->refused = how->refused;
	f->doubt = how->doubt;
	memcpy(f->why, how->why, sizeof(f->why));
	pthread_mutex_unlock(&v->lock);
}

void evidence_bad(struct evidence *v, enum probe p, enum alarm_kind layer,
    bool refused, const char *fmt, ...)
{
	struct finding how = {.layer = layer, .refused = refused};
	va_list ap;

	va_start(ap, fmt);
	(void)text_vfit(how.why, sizeof(how.why), fmt, ap);
	va_end(ap);
	fail(v, p, &how);
}

void evidence_doubt(
    struct evidence *v, enum probe p, enum alarm_kind layer, const char *why)
{
	struct finding how = {.layer = layer, .doubt = true};

	(void)text_fit(how.why, sizeof(how.why), "%s", why);
	fail(v, p, &how);
}

struct finding evidence_of(struct evidence *v, enum probe p)
{
	struct finding f;

	pthread_mutex_lock(&v->lock);
	f = v->of[p];
	pthread_mutex_unlock(&v->lock);
	return f;
}

bool evidence_is_due(struct evidence *v, enum probe p)
{
	struct finding f = evidence_of(v, p);

	return f.ended_ms == 0 ||
	       clock_mono_ms() - f.ended_ms >=
		   (f.bad_ms != 0 ? PROBE_AGAIN_MS : PROBE_EVERY_MS);
}

static struct promise broken_by(enum alarm_kind alarm, uint64_t age_ms)
{
	struct promise no = {.kept = KEPT_NO, .age_ms = age_ms};

	(void)text_fit(
	    no.alarm, sizeof(no.alarm), "%s", alarm_advice(alarm)->symbol);
	return no;
}

struct promise evidence_judge(struct evidence *v, enum probe p)
{
	struct finding f = evidence_of(v, p);
	uint64_t now_ms = clock_mono_ms();
	struct promise out = {.kept = KEPT_YES, .age_ms = now_ms - f.good_ms};

	if (f.began_ms != 0 && now_ms - f.began_ms >= hangs[p].patience_ms) {
		out = broken_by(hangs[p].alarm, 0);
		(void)text_fit(out.cause, sizeof(out.cause),
		    "it has waited %llu s for %s",
		    (unsigned long long)(now_ms - f.began_ms) / 1000,
		    hangs[p].awaited);
	} else if (f.bad_ms != 0 &&
		   (f.refused || f.ended_ms - f.bad_ms >= PROBE_PATIENCE_MS)) {
		out = broken_by(f.layer, now_ms - f.ended_ms);
		out.kept = f.doubt ? KEPT_UNKNOWN : KEPT_NO;
		(void)text_fit(out.cause, sizeof(out.cause), "%s", f.why);
	} else if (f.good_ms == 0 || out.age_ms >= EVIDENCE_OLD_MS) {
		out = (struct promise){.kept = KEPT_UNKNOWN};
		(void)text_fit(out.cause, sizeof(out.cause),
		    "it has no recent evidence of %s", hangs[p].awaited);
	}
	return out;
}
