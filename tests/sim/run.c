/* run.c -- runs seeds: the rules must hold, and every kind of fault must have
 * happened. */
#include "sim.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

struct options {
	uint64_t seeds, first, one, failures;
	bool replay, trace_only, liar, restore;
	const char *trace;
};

static bool parse(int argc, char **argv, struct options *o)
{
	for (int i = 1; i < argc; i++) {
		const char *value = i + 1 < argc ? argv[i + 1] : NULL;

		if (value == NULL)
			return false;
		if (strcmp(argv[i], "--seeds") == 0)
			o->seeds = strtoull(value, NULL, 10);
		else if (strcmp(argv[i], "--first") == 0)
			o->first = strtoull(value, NULL, 10);
		else if (strcmp(argv[i], "--failures") == 0)
			o->failures = strtoull(value, NULL, 10);
		else if (strcmp(argv[i], "--trace") == 0)
			o->trace = value;
		else if (strcmp(argv[i], "--liar") == 0 &&
			 strcmp(value, "yes") == 0)
			o->liar = true;
		else if (strcmp(argv[i], "--restore") == 0 &&
			 strcmp(value, "yes") == 0)
			o->restore = true;
		else if (strcmp(argv[i], "--judge") == 0 &&
			 strcmp(value, "trace") == 0)
			o->trace_only = true;
		else if (strcmp(argv[i], "--seed") == 0)
			o->one = strtoull(value, NULL, 10), o->replay = true;
		else
			return false;
		i++;
	}
	return (o->trace == NULL || o->replay) &&
	       !(o->restore && (o->liar || sim_store != NULL));
}

/* Tells everything that happens; or writes a trace instead. */
static int replay(const struct options *o)
{
	static struct world w;
	struct wish wish = {.trace_only = o->trace_only,
	    .liar = o->liar,
	    .restore = o->restore};
	bool ok;

	if (o->trace == NULL) {
		wish.verbose = true;
	} else if ((wish.trace = fopen(o->trace, "w")) == NULL) {
		perror(o->trace);
		return 2;
	}
	ok = sim_run(&w, o->one, &wish);
	if (wish.trace != NULL && fclose(wish.trace) != 0) {
		perror(o->trace);
		return 2;
	}
	printf("%s seed %llu: %s\n", ok ? "ok" : "not ok", ULL(o->one),
	    ok ? "every rule held" : w.why);
	sim_free(&w);
	return ok ? 0 : 1;
}

/* Each kind of fault, or of lie, in one seed of twenty at the least; a few
 * seeds need not have them all. */
static int demand(const struct options *o, const uint64_t *total,
    const char *const *text, size_t n)
{
	uint64_t least = o->seeds < 100 ? 0 : o->seeds / 20;
	int rc = 0;

	for (size_t i = 0; i < n; i++) {
		bool ok = total[i] >= least;

		printf("%s %s: %llu (at least %llu)\n", ok ? "ok" : "not ok",
		    text[i], ULL(total[i]), ULL(least));
		rc |= !ok;
	}
	return rc;
}

/* Lies are worth something where the others go on. */
static int demand_beside_liar(const struct options *o, const uint64_t *total)
{
	static const enum sim_counter goes_on[] = {SIM_CRASH, SIM_COMPACTION,
	    SIM_SNAPSHOT, SIM_TRUNCATION, SIM_SIMPLE_CHANGE, SIM_COMMIT};
	const char *text[sizeof(goes_on) / sizeof(goes_on[0])];
	uint64_t counts[sizeof(goes_on) / sizeof(goes_on[0])];
	size_t n = sizeof(goes_on) / sizeof(goes_on[0]);

	for (size_t i = 0; i < n; i++) {
		text[i] = sim_counter_text[goes_on[i]];
		counts[i] = total[goes_on[i]];
	}
	return demand(o, counts, text, n);
}

static void figures(uint64_t seeds, uint64_t events, clock_t began)
{
	double s = (double)(clock() - began) / CLOCKS_PER_SEC;

	printf("# %llu seeds, %llu events in %.1f s of one core: %.0f seeds an "
	       "hour, %.0f events a second\n",
	    ULL(seeds), ULL(events), s, (double)seeds * 3600 / s,
	    (double)events / s);
}

static int run(const struct options *o)
{
	static struct world w;
	uint64_t total[SIM_COUNTER_N] = {0}, lies[SIM_LIE_N] = {0};
	uint64_t restores[SIM_RESTORE_N] = {0};
	uint64_t events = 0, failed = 0, done = 0;
	clock_t began = clock();
	const struct wish wish = {.trace_only = o->trace_only,
	    .liar = o->liar,
	    .restore = o->restore};

	while (done < o->seeds) {
		uint64_t seed = o->first + done++;

		if (!sim_run(&w, seed, &wish)) {
			printf(
			    "not ok seed %llu: %s\n  replay: %s%s SEED=%llu\n",
			    ULL(seed), w.why, sim_replay,
			    o->liar      ? " LIAR=yes"
			    : o->restore ? " RESTORE=yes"
					 : "",
			    ULL(seed));
			failed++;
		}
		for (size_t i = 0; i < SIM_COUNTER_N; i++)
			total[i] += w.count[i];
		for (size_t i = 0; i < SIM_LIE_N; i++)
			lies[i] += w.lies[i];
		for (size_t i = 0; i < SIM_RESTORE_N; i++)
			restores[i] += w.restores[i];
		events += w.events;
		sim_free(&w);
		if (done % 100 == 0 && failed == 0)
			printf("ok seeds %llu to %llu: every rule held\n",
			    ULL(seed - 99), ULL(seed));
		fflush(stdout);
		if (failed == o->failures)
			break;
	}
	figures(done, events, began);
	if (failed > 0 || o->trace_only)
		return failed > 0;
	if (o->restore)
		return demand(o, restores, sim_restore_text, SIM_RESTORE_N);
	if (o->liar)
		return demand(o, lies, sim_lie_text, SIM_LIE_N) |
		       demand_beside_liar(o, total);
	return demand(o, total, sim_counter_text, SIM_COUNTER_N);
}

int sim_main(int argc, char **argv)
{
	struct options o = {.seeds = 2000, .first = 1, .failures = 10};

	if (!parse(argc, argv, &o)) {
		fprintf(stderr, "usage: sim [--seeds N] [--first S] "
				"[--failures N] [--judge trace] "
				"[--liar yes | --restore yes]\n"
				"       sim --seed S [--trace FILE] "
				"[--liar yes | --restore yes]\n");
		return 2;
	}
	return o.replay ? replay(&o) : run(&o);
}
