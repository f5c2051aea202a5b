/* The exporter's text.  Metrics are global, so each test uses its own rows. */
#include "../test.h"

#include <pthread.h>

#include "base/clock.h"
#include "base/request_metrics.h"

static struct buf text;

void after_each(void)
{
	buf_free(&text);
}

static void scrape(void)
{
	buf_clear(&text);
	assert_true(metrics_write(&text));
	assert_true(buf_add_u8(&text, 0));
}

static size_t lines_starting(const char *prefix)
{
	struct span rest = span_str((const char *)text.p), line;
	size_t n = 0;

	while (span_line(&rest, &line))
		n += span_skip(&line, prefix);
	return n;
}

static void has(const char *line)
{
	char whole[300];

	snprintf(whole, sizeof(whole), "\n%s\n", line);
	if (strstr((const char *)text.p, whole) == NULL)
		fail_msg("no line %s", line);
}

TEST(buckets_are_cumulative_and_include_their_bound)
{
	metric_observe_us(M_sync_duration, 1000);
	metric_observe_us(M_sync_duration, 1001);
	metric_observe_us(M_sync_duration, 60000000);
	scrape();
	has("# TYPE quorate_log_sync_duration_seconds histogram");
	has("quorate_log_sync_duration_seconds_bucket{le=\"0.0005\"} 0");
	has("quorate_log_sync_duration_seconds_bucket{le=\"0.001\"} 1");
	has("quorate_log_sync_duration_seconds_bucket{le=\"0.0025\"} 2");
	has("quorate_log_sync_duration_seconds_bucket{le=\"5\"} 2");
	has("quorate_log_sync_duration_seconds_bucket{le=\"+Inf\"} 3");
	has("quorate_log_sync_duration_seconds_sum 60.002001");
	has("quorate_log_sync_duration_seconds_count 3");
}

TEST(a_gauge_in_milliseconds_is_also_shown_in_seconds)
{
	metric_set(M_clock_offset, 2005);
	scrape();
	has("quorate_clock_offset_milliseconds 2005");
	has("quorate_clock_offset_seconds 2.005");
}

TEST(a_label_value_cannot_end_its_label_or_its_line)
{
	const struct metric_series one = {
	    {"imported-ca", "\"} 1\n\\ \xc3\xa9 \xc3"}, 7};

	metric_set_series(M_expiry, &one, 1);
	scrape();
	has("quorate_expiry_timestamp_seconds{kind=\"imported-ca\",name=\""
	    "\\\"} 1\xef\xbf\xbd\\\\ \xc3\xa9 \xef\xbf\xbd\"} 7");
	metric_set_series(M_expiry, NULL, 0);
	scrape();
	assert_int_equal(lines_starting("quorate_expiry_timestamp"), 0);
}

TEST(only_a_request_that_succeeds_is_timed)
{
	request_count(REQUEST_EST, "", E_OK, clock_mono_us() - 3000000);
	request_count(REQUEST_EST, "", E_CONFLICT, 0);
	scrape();
	has("quorate_certificates_issued_total{protocol=\"est\",cluster=\"\"} "
	    "1");
	has("quorate_certificate_refusals_total{protocol=\"est\",cluster=\"\","
	    "reason=\"conflict\"} 1");
	has("quorate_certificate_refusals_total{protocol=\"est\",cluster=\"\","
	    "reason=\"denied\"} 0");
	has("quorate_issuance_duration_seconds_bucket{protocol=\"est\","
	    "le=\"2.5\"} 0");
	has("quorate_issuance_duration_seconds_count{protocol=\"est\"} 1");
}

#define THREADS 4
#define NAMES 100

static void *count_every_cluster(void *unused)
{
	for (int i = 0; i < NAMES; i++) {
		char name[16];

		snprintf(name, sizeof(name), "c%d", i);
		request_count(REQUEST_VAULT, name, E_OK, clock_mono_us());
	}
	return unused;
}

TEST(clusters_beyond_the_limit_share_a_series_and_no_request_is_lost)
{
	pthread_t threads[THREADS];

	for (size_t i = 0; i < THREADS; i++)
		assert_int_equal(pthread_create(&threads[i], NULL,
				     count_every_cluster, NULL),
		    0);
	scrape(); /* while they count */
	for (size_t i = 0; i < THREADS; i++)
		pthread_join(threads[i], NULL);
	scrape();
	assert_int_equal(
	    lines_starting(
		"quorate_certificates_issued_total{protocol=\"vault\""),
	    REQUEST_CLUSTERS_MAX + 1);
	has("quorate_certificates_issued_total{protocol=\"vault\","
	    "cluster=\"c63\"} 4");
	has("quorate_certificates_issued_total{protocol=\"vault\","
	    "cluster=\"(other)\"} 144");
	has("quorate_issuance_duration_seconds_count{protocol=\"vault\"} 400");
}
