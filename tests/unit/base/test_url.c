/* test_url.c -- addresses of others' servers. */
#include "../test.h"
#include "base/url.h"

TEST(an_address_has_its_parts)
{
	static const struct {
		const char *text, *authority, *host, *path;
		unsigned port;
	} rows[] = {
	    {"http://a.example", "a.example", "a.example", "", 80},
	    {"https://a.example/", "a.example", "a.example", "/", 443},
	    {"https://[::1]:65535/a:b?c=d", "[::1]:65535", "[::1]", "/a:b?c=d",
		65535},
	};
	struct url u;

	for (size_t i = 0; i < ROWS(rows); i++) {
		MUST(url_parse(span_str(rows[i].text), &u, &err));
		assert_true(span_eq_str(u.authority, rows[i].authority));
		assert_true(span_eq_str(u.host, rows[i].host));
		assert_true(span_eq_str(u.path, rows[i].path));
		assert_int_equal(u.port, rows[i].port);
		assert_int_equal(u.tls, rows[i].text[4] == 's');
	}
}

TEST(what_is_no_address_is_refused)
{
	static const char *const rows[] = {"", "a.example", "ftp://a",
	    "http://", "http://a:", "http://a:0", "http://a:65536",
	    "http://a:4294967376", "http://u@a", "http://[::1", "http://::1",
	    "http://a/#b", "http://a/b c", "http://a/\r\nHost:b"};
	struct url u;

	for (size_t i = 0; i < ROWS(rows); i++)
		if (url_parse(span_str(rows[i]), &u, NULL) != E_INVAL)
			fail_msg("%s is taken", rows[i]);
}

TEST(only_a_url_to_fetch_may_be_long_or_have_a_query_without_a_path)
{
	char text[URL_TARGET_MAX + 2];
	struct url u;

	snprintf(
	    text, sizeof(text), "https://a:1?%0*d", URL_TARGET_MAX - 11, 0);
	REFUSED(url_parse(span_of(text, 13), &u, &err), E_INVAL, "expected");
	MUST(url_parse_target(span_of(text, URL_TARGET_MAX), &u, &err));
	assert_true(span_eq_str(u.authority, "a:1"));
	REFUSED(url_parse_target(span_str(text), &u, &err), E_UNSUPPORTED,
	    "8001 bytes");
}

TEST(a_query_value_keeps_only_unreserved_characters)
{
	static const char value[] = "aZ9-._~ &=+/%\0\xff";
	FREED struct buf query = {0};

	url_query_add(&query, "v", span_of(value, sizeof(value) - 1));
	assert_true(span_eq_str(
	    buf_span(&query), "&v=aZ9-._~%20%26%3D%2B%2F%25%00%FF"));
}

/* The base and most rows are those of RFC 3986 §5.4. */
TEST(a_redirect_loses_its_dot_segments)
{
	static const char *const rows[][2] = {{"./g", "http://a/b/c/g"},
	    {".", "http://a/b/c/"}, {"./", "http://a/b/c/"},
	    {"..", "http://a/b/"}, {"../g", "http://a/b/g"},
	    {"../..", "http://a/"}, {"../../../../g", "http://a/g"},
	    {"/./g", "http://a/g"}, {"/../g", "http://a/g"},
	    {"g.", "http://a/b/c/g."}, {"..g", "http://a/b/c/..g"},
	    {"./../g", "http://a/b/g"}, {"./g/.", "http://a/b/c/g/"},
	    {"g;x=1/../y", "http://a/b/c/y"}, {"//g", "http://g"},
	    {"g?y/../x", "http://a/b/c/g?y/../x"}, {"?y", "http://a/b/c/d;p?y"},
	    {"g#s/../x", "http://a/b/c/g"}, {"#s", "http://a/b/c/d;p?q"},
	    {"g:h", "g:h"}, {"..?y", "http://a/b/?y"},
	    {"g//../h", "http://a/b/c/g/h"}, {"//g/../h", "http://g/h"},
	    {"https://g?/../h", "https://g?/../h"}, {"//g:/h", "http://g/h"},
	    {"https://g/h/../i", "https://g/i"}};
	struct url base;

	MUST(url_parse(span_str("http://a/b/c/d;p?q"), &base, &err));
	for (size_t i = 0; i < ROWS(rows); i++) {
		FREED struct buf out = {0};

		url_resolve(&out, &base, span_str(rows[i][0]));
		if (!span_eq_str(buf_span(&out), rows[i][1]))
			fail_msg("%s is not %s", rows[i][0], rows[i][1]);
	}
}

TEST(no_relative_path_leaves_the_host_or_keeps_a_dot_segment)
{
	static const char *const parts[] = {"/", "/.", "/..", "/x", "."};
	unsigned short seed[3] = {39, 86, 5};
	struct url base;

	MUST(url_parse(span_str("http://a/b/c"), &base, &err));
	for (int i = 0; i < 5000; i++) {
		FREED struct buf reference = {0}, out = {0};

		buf_add_str(&reference, ".");
		for (long n = nrand48(seed) % 10; n > 0; n--)
			buf_add_str(&reference, parts[nrand48(seed) % 5]);
		url_resolve(&out, &base, buf_span(&reference));
		buf_add(&out, "/", 2);
		assert_memory_equal(out.p, "http://a/", 9);
		assert_null(strstr((char *)out.p, "/./"));
		assert_null(strstr((char *)out.p, "/../"));
	}
}

/* The check of a URL's spelling compares it with this. */
TEST(a_url_without_a_base_keeps_its_path)
{
	FREED struct buf out = {0};

	url_resolve(&out, NULL, span_str("http://a/b/../c"));
	assert_true(span_eq_str(buf_span(&out), "http://a/b/../c"));
}

TEST(a_reference_is_resolved_and_made_printable)
{
	static const char *const rows[][2] = {{"HTTPS://b/c", "https://b/c"},
	    {"//b/c", "http://b/c"}, {"/c#top", "http://a:81/c"},
	    {"c.crl", "http://a:81/dir/c.crl"},
	    {"?k=2", "http://a:81/dir/x?k=2"}, {"", "http://a:81/dir/x?k=/1"},
	    {"/Corp CA(1).crl", "http://a:81/Corp%20CA(1).crl"},
	    {"/\r\n\xc3\xbc", "http://a:81/%0D%0A%C3%BC"},
	    {"ldap:///CN=A", "ldap:///CN=A"}};
	struct url base;

	MUST(url_parse(span_str("http://a:81/dir/x?k=/1"), &base, &err));
	for (size_t i = 0; i < ROWS(rows); i++) {
		FREED struct buf out = {0};

		url_resolve(&out, &base, span_str(rows[i][0]));
		if (!span_eq_str(buf_span(&out), rows[i][1]))
			fail_msg("%s is not %s", rows[i][0], rows[i][1]);
	}
}
