/* test_search.c -- The search's parameters and answers, over HTTPS. */
#include "ask.h"

#include "base/text.h"

#define SEARCH "/v1/certs?cursor=start"

static size_t count(const char *path)
{
	json_t *o = ask(path, NULL, 200);

	assert_true(json_is_false(json_object_get(o, "incomplete")));
	return json_array_size(json_object_get(o, "certs"));
}

static char serials[4][2 * CA_SERIAL_LEN + 1];

void before_all(void)
{
	assert_int_equal(harness_start(&h, true), 0);
	issue(1, "spiffe://" WORLD_TD "/ns/pay/sa/api", serials[0]);
	issue(2, ID, serials[1]);
	issue(3, "spiffe://" WORLD_TD "/ns/pay/sa/cart", serials[2]);
	issue(4, "spiffe://" WORLD_TD "/ns/repay/sa/api", serials[3]);
}

TEST(filters_combine_in_a_search_and_in_a_plain_list)
{
	static const struct {
		const char *filter;
		size_t n;
	} rows[] = {{"", 4}, {"&namespace=pay", 2}, {"&account=cart", 2},
	    {"&namespace=pay&account=cart", 1}, {"&name=PAY", 3},
	    {"&name=pay&account=api&cluster=east", 2}, {"&cluster=west", 0},
	    {"&name=pod-1", 0}, {"&pod=pod-1", 4}, {"&state=expired", 4},
	    {"&state=valid", 0}, {"&state=revoked", 0}, {"&until_ms=1", 0},
	    {"&expires_before_ms=0", 0}, {"&expires_after_ms=1000", 4},
	    {"&namespace=&state=&until_ms=", 4}};

	for (size_t i = 0; i < ROWS(rows); i++) {
		char path[200];

		snprintf(path, sizeof(path), SEARCH "%s", rows[i].filter);
		assert_int_equal(count(path), rows[i].n);
		snprintf(
		    path, sizeof(path), "/v1/certs?after=0%s", rows[i].filter);
		assert_int_equal(count(path), rows[i].n);
	}
}

TEST(a_cursor_goes_on_where_the_page_ended)
{
	json_t *o = ask(SEARCH "&limit=3", NULL, 200);
	char path[100];

	assert_string_equal(
	    text(json_array_get(json_object_get(o, "certs"), 0), "serial"),
	    serials[3]);
	snprintf(path, sizeof(path), "/v1/certs?cursor=%s", text(o, "cursor"));
	assert_int_equal(count(path), 1);
	assert_true(
	    json_is_null(json_object_get(ask(path, NULL, 200), "cursor")));
	snprintf(path, sizeof(path), SEARCH "&before=%lld", number(o, "next"));
	assert_int_equal(count(path), 1);
}

TEST(a_page_comes_as_csv_on_request)
{
	json_t *o = ask(SEARCH "&csv=1&namespace=shop", NULL, 200);

	assert_int_equal(number(o, "count"), 1);
	assert_non_null(strstr(text(o, "csv_header"), "serial,state,names,"));
	assert_ptr_equal(
	    strstr(text(o, "csv"), serials[1]), text(o, "csv") + 2);
	assert_non_null(strstr(text(o, "csv"), ",expired," ID ","));
}

TEST(a_bad_parameter_is_named)
{
	static const char *const rows[][2] = {
	    {"/v1/certs?cursor=x", "cursor must be"},
	    {SEARCH "&state=good", "state must be"},
	    {SEARCH "&origin=ours", "origin must be"},
	    {SEARCH "&limit=0", "limit must be"},
	    {SEARCH "&after=1", "cannot be combined"},
	    {SEARCH "&expires_before_ms=soon", "expires_before_ms"},
	    {"/v1/certs?origin=all", "origin needs"},
	    {"/v1/trail?cursor=-1", "cursor must be"}};

	for (size_t i = 0; i < ROWS(rows); i++) {
		FREED struct buf body = {0};
		struct reply r;

		https(OPERATOR, rows[i][0], NULL, SPAN_EMPTY, &r);
		assert_int_equal(r.http, 400);
		buf_printf(&body, "%.*s%c", SPAN_ARG(r.body), 0);
		assert_non_null(strstr((const char *)body.p, rows[i][1]));
	}
}
