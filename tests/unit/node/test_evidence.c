/* What a probe's findings say, and for how long. */
#include "../test.h"

#include "node/core/evidence.h"
#include "node/core/failures.h"

static struct evidence v;
static uint64_t now_ms;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
uint64_t __wrap_clock_mono_ms(void);

uint64_t __wrap_clock_mono_ms(void)
{
	return now_ms;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

void before_each(void)
{
	v = (struct evidence){.lock = PTHREAD_MUTEX_INITIALIZER};
	now_ms = 1000;
}

static struct promise after(uint64_t ms)
{
	now_ms += ms;
	return evidence_judge(&v, PROBE_DISK);
}

TEST(without_recent_evidence_nothing_is_known)
{
	assert_int_equal(after(0).kept, KEPT_UNKNOWN);
	evidence_good(&v, PROBE_DISK);
	assert_int_equal(after(EVIDENCE_OLD_MS - 1).kept, KEPT_YES);
	assert_int_equal(after(0).age_ms, EVIDENCE_OLD_MS - 1);
	assert_int_equal(after(1).kept, KEPT_UNKNOWN);
}

TEST(an_attempt_that_does_not_end_names_what_it_waits_for)
{
	evidence_good(&v, PROBE_DISK);
	evidence_begin(&v, PROBE_DISK);
	assert_int_equal(after(PROBE_PATIENCE_MS - 1).kept, KEPT_YES);
	evidence_begin(&v, PROBE_DISK);
	assert_int_equal(after(1).kept, KEPT_NO);
	assert_string_equal(after(0).alarm, "disk");
	assert_non_null(strstr(after(0).cause, "a synced write"));
}

TEST(slowness_counts_once_it_lasts_and_a_refusal_at_once)
{
	evidence_good(&v, PROBE_DISK);
	evidence_bad(&v, PROBE_DISK, ALARM_disk, false, "slow");
	assert_int_equal(after(PROBE_PATIENCE_MS).kept, KEPT_YES);
	evidence_bad(&v, PROBE_DISK, ALARM_disk, false, "slow");
	assert_string_equal(after(0).cause, "slow");
	for (int i = 0; i < 4; i++)
		evidence_good(&v, PROBE_DISK);
	assert_int_equal(after(0).kept, KEPT_YES);
	evidence_bad(&v, PROBE_DISK, ALARM_disk, true, "read-only");
	assert_int_equal(after(0).kept, KEPT_NO);
}

TEST(a_fault_that_hits_every_second_attempt_is_seen)
{
	for (int i = 0; i < 6; i++) {
		evidence_bad(&v, PROBE_DISK, ALARM_disk, false, "slow");
		now_ms += 2ULL * PROBE_AGAIN_MS;
		evidence_good(&v, PROBE_DISK);
	}
	assert_int_equal(after(0).kept, KEPT_NO);
}

TEST(a_doubt_that_lasts_is_unknown_and_has_its_cause)
{
	evidence_good(&v, PROBE_DISK);
	evidence_doubt(&v, PROBE_DISK, ALARM_network, "no inode");
	assert_int_equal(after(PROBE_PATIENCE_MS).kept, KEPT_YES);
	evidence_doubt(&v, PROBE_DISK, ALARM_network, "no inode");
	assert_int_equal(after(0).kept, KEPT_UNKNOWN);
	assert_string_equal(after(0).cause, "no inode");
}

TEST(failed_requests_count_while_they_outnumber_the_others)
{
	struct failures f = {0};

	for (int i = 0; i < 50; i++)
		failures_add(&f, "an election", now_ms += 50);
	assert_false(failures_last(&f, now_ms));
	failures_add(&f, "no answer", now_ms += 3000);
	assert_true(failures_last(&f, now_ms));
	assert_false(failures_last(&f, now_ms + 15000));
	for (int i = 0; i < 51; i++)
		failures_succeed(&f);
	assert_false(failures_last(&f, now_ms));
}
