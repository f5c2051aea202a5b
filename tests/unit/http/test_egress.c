/* Which proxy a server gets, and the messages of CONNECT. */
#include "../test.h"

#include "base/text.h"
#include "http/client/egress.h"
#include "http/client/lockout.h"

static struct egress p;

TEST(a_proxy_is_read_in_each_usual_spelling)
{
	static const struct {
		const char *text, *host;
		uint16_t port;
		const char *authorization;
	} rows[] = {
	    {"http://proxy:3128", "proxy", 3128, ""},
	    {" HTTP://proxy:3128/\r\n", "proxy", 3128, ""},
	    {"socks.example:3128", "socks.example", 3128, ""},
	    {"proxy", "proxy", 80, ""},
	    {"[fd00::1]:8080", "[fd00::1]", 8080, ""},
	    {"u:p@proxy:1", "proxy", 1, "Basic dTpw"},
	    {"http://u@proxy", "proxy", 80, "Basic dTo="},
	    {"http://u:@/#@proxy", "proxy", 80, "Basic dTpALyM="},
	};

	for (size_t i = 0; i < ROWS(rows); i++) {
		egress_parse(&p, "X", span_str(rows[i].text));
		assert_null(p.fault);
		assert_string_equal(p.host, rows[i].host);
		assert_int_equal(p.port, rows[i].port);
		assert_string_equal(p.authorization, rows[i].authorization);
	}
}

TEST(an_unusable_proxy_has_its_reason)
{
	static const char *const rows[][2] = {{"https://proxy", "TLS"},
	    {"socks5h://u:p@proxy", "SOCKS"}, {"ftp://u@proxy", "expected"},
	    {"http://", "expected"}, {"user:password", "expected"},
	    {"proxy:65536", "expected"}, {"a\r\nb", "expected"}};

	for (size_t i = 0; i < ROWS(rows); i++) {
		egress_parse(&p, "X", span_str(rows[i][0]));
		assert_non_null(p.fault);
		assert_non_null(strstr(p.fault, rows[i][1]));
	}
}

TEST(any_percent_encoded_password_arrives_unchanged)
{
	for (unsigned seed = 1; seed <= 500; seed++) {
		struct buf url = {0}, pair = {0}, sent = {0};
		unsigned draw = seed;

		buf_add_str(&url, "http://u:");
		buf_add_str(&pair, "u:");
		for (unsigned i = 0; i < seed; i++) {
			uint8_t c = (uint8_t)(1 + rand_r(&draw) % 255);

			buf_printf(&url, "%%%02x", c);
			buf_add_u8(&pair, c);
		}
		buf_add_str(&url, "@proxy");
		egress_parse(&p, "X", buf_span(&url));
		MUST(base64_decode(
		    &sent, span_str(p.authorization + 6), BASE64_STD, &err));
		assert_true(span_eq(buf_span(&sent), buf_span(&pair)));
		buf_free(&url);
		buf_free(&pair);
		buf_free(&sent);
	}
}

TEST(no_proxy_takes_domains_addresses_networks_and_ports)
{
	static const struct {
		const char *list, *host;
		bool exempt;
	} rows[] = {
	    {"", "a.example", false},
	    {"", "LOCALHOST", true},
	    {"", "127.9.9.9", true},
	    {"", "[::1]", true},
	    {"x, *", "a.example", true},
	    {"example", "a.example.", true},
	    {"ample", "a.example", false},
	    {".A.Example.", "a.example", true},
	    {"*.example", "b.a.example", true},
	    {"x ,,y\ta.example", "a.example", true},
	    {".,..,:,:443,*.", "a.example", false},
	    {"example:443", "a.example", true},
	    {"example:444", "a.example", false},
	    {"10.0.0.0/9", "10.127.0.1", true},
	    {"10.0.0.0/9,0.1,10.0.0.0/33", "10.128.0.1", false},
	    {"10.0.0.1:443", "10.0.0.1", true},
	    {"fd00::/8", "[fd00::1]", true},
	    {"fd00:0::1", "fd00::1", true},
	    {"[fd00::1]", "[fd00::1]", true},
	    {"[fd00::1]:443", "[fd00::1]", true},
	    {"[fd00::1]:444,fd00::1:443", "[fd00::1]", false},
	};

	for (size_t i = 0; i < ROWS(rows); i++)
		if (egress_exempts(span_str(rows[i].list), rows[i].host, 443) !=
		    rows[i].exempt)
			fail_msg("%s in \"%s\"", rows[i].host, rows[i].list);
}

TEST(each_variable_overrides_the_one_before)
{
	static const char *const rows[][3] = {{"HTTP_PROXY", "plain", ""},
	    {"all_proxy", "all", "all"}, {"https_proxy", "lower", "lower"},
	    {"HTTPS_PROXY", "", "lower"}, {"HTTPS_PROXY", "upper", "upper"},
	    {"no_proxy", "example", ""}, {"NO_PROXY", "other", "upper"}};

	for (size_t i = 0; i < ROWS(rows); i++) {
		setenv(rows[i][0], rows[i][1], 1);
		egress_from_environment(&p, true, "a.example", 443);
		assert_string_equal(p.host, rows[i][2]);
	}
	egress_from_environment(&p, false, "a.example", 80);
	assert_string_equal(p.host, "plain");
}

TEST(connect_has_an_ipv6_address_in_brackets)
{
	struct buf request = {0};
	struct span text;

	MUST(egress_connect_request(&request, &p, "fd00::1", 443, &err));
	text = buf_span(&request);
	assert_true(span_skip(&text, "CONNECT [fd00::1]:443 HTTP/1.1\r\n"));
	buf_free(&request);
}

TEST(a_tunnel_opens_with_the_last_byte_of_a_2xx_head)
{
	static const char *const rows[] = {"HTTP/1.0 200\n\n",
	    "HTTP/1.1 204 OK\r\nContent-Length: 9\r\n\r\n",
	    "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200 OK\r\n\r\n"};

	for (size_t i = 0; i < ROWS(rows); i++)
		for (size_t n = 0; n <= strlen(rows[i]); n++)
			assert_int_equal(egress_connect_response(
					     &p, span_of(rows[i], n), &err),
			    n < strlen(rows[i]) ? E_STALE : E_OK);
}

TEST(any_other_response_is_refused_with_the_reason)
{
	static const char endless[EGRESS_HEAD_MAX] = "HTTP/1.1 200 OK\r\n";
	static const char *const rows[][2] = {{"SSH-2.0\r\n", "not HTTP"},
	    {"HTTP/1.1 2000\r\n", "not HTTP"}, {"HTTP/1.1 302 x\r\n", "302"},
	    {"HTTP/1.1 407 x\r\n", "authentication"}};

	for (size_t i = 0; i < ROWS(rows); i++)
		REFUSED(egress_connect_response(&p, span_str(rows[i][0]), &err),
		    E_UNAVAILABLE, rows[i][1]);
	REFUSED(egress_connect_response(
		    &p, span_of(endless, sizeof(endless)), &err),
	    E_UNAVAILABLE, "too long");
}

TEST(a_refused_password_is_held_back_for_longer_each_time)
{
	egress_parse(&p, "X", span_str("ann:bad@proxy"));
	lockout_note(&p, "a", 0);
	assert_true(lockout_holds(&p, "b", 59999));
	assert_false(lockout_holds(&p, "a", 60000));
	lockout_note(&p, "a", 60000);
	assert_true(lockout_holds(&p, "a", 179999));
	assert_false(lockout_holds(&p, "b", 60000));
	egress_parse(&p, "X", span_str("ann:good@proxy"));
	assert_false(lockout_holds(&p, "a", 60000));
}
