/* Names, strictly. */
#include "../world.h"

#include "ca/model/names.h"

#define A63 "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
#define A253                                                                   \
	A63 "." A63 "." A63 "."                                                \
	    "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
#define A255 A253 ".a"

TEST(workload_ids_are_read_strictly)
{
	static const struct {
		const char *why, *td, *id;
		bool ok;
	} rows[] = {
	    {"plain", "eu.example", "spiffe://eu.example/ns/a/sa/b", true},
	    {"one letter", "eu.example", "spiffe://eu.example/ns/a/sa/b", true},
	    {"all of a domain", "a-b_c.9", "spiffe://a-b_c.9/ns/a-1/sa/b.c-d",
		true},
	    {"another domain", "eu.example", "spiffe://us.example/ns/a/sa/b",
		false},
	    {"a longer domain", "eu.example",
		"spiffe://eu.example.org/ns/a/sa/b", false},
	    {"its end", "eu.example", "spiffe://evileu.example/ns/a/sa/b",
		false},
	    {"a pattern", "eu.example", "spiffe://eu.example/ns/a/sa/*", false},
	    {"longest", A255, "spiffe://" A255 "/ns/" A63 "/sa/" A253, true},
	    {"empty", "eu.example", "", false},
	    {"another scheme", "eu.example", "https://eu.example/ns/a/sa/b",
		false},
	    {"scheme in capitals", "eu.example",
		"SPIFFE://eu.example/ns/a/sa/b", false},
	    {"one slash", "eu.example", "spiffe:/eu.example/ns/a/sa/b", false},
	    {"no domain", "eu.example", "spiffe:///ns/a/sa/b", false},
	    {"domain in capitals", "eu.example",
		"spiffe://Eu.example/ns/a/sa/b", false},
	    {"user", "eu.example", "spiffe://u@eu.example/ns/a/sa/b", false},
	    {"port", "eu.example", "spiffe://eu.example:1/ns/a/sa/b", false},
	    {"escaped domain", "eu.example", "spiffe://eu%2eexample/ns/a/sa/b",
		false},
	    {"domain only", "eu.example", "spiffe://eu.example", false},
	    {"domain and slash", "eu.example", "spiffe://eu.example/", false},
	    {"another path", "eu.example", "spiffe://eu.example/workload/a",
		false},
	    {"ns in capitals", "eu.example", "spiffe://eu.example/NS/a/sa/b",
		false},
	    {"sa first", "eu.example", "spiffe://eu.example/sa/a/ns/b", false},
	    {"no account", "eu.example", "spiffe://eu.example/ns/a/sa", false},
	    {"empty account", "eu.example", "spiffe://eu.example/ns/a/sa/",
		false},
	    {"empty namespace", "eu.example", "spiffe://eu.example/ns//sa/b",
		false},
	    {"double slash", "eu.example", "spiffe://eu.example//ns/a/sa/b",
		false},
	    {"trailing slash", "eu.example", "spiffe://eu.example/ns/a/sa/b/",
		false},
	    {"more path", "eu.example", "spiffe://eu.example/ns/a/sa/b/c",
		false},
	    {"query", "eu.example", "spiffe://eu.example/ns/a/sa/b?c", false},
	    {"fragment", "eu.example", "spiffe://eu.example/ns/a/sa/b#c",
		false},
	    {"escape", "eu.example", "spiffe://eu.example/ns/a/sa/b%41", false},
	    {"dot", "eu.example", "spiffe://eu.example/ns/a/sa/.", false},
	    {"dot dot", "eu.example", "spiffe://eu.example/ns/../sa/b", false},
	    {"namespace with a dot", "eu.example",
		"spiffe://eu.example/ns/a.b/sa/c", false},
	    {"dash first", "eu.example", "spiffe://eu.example/ns/-a/sa/b",
		false},
	    {"dash last", "eu.example", "spiffe://eu.example/ns/a-/sa/b",
		false},
	    {"namespace in capitals", "eu.example",
		"spiffe://eu.example/ns/A/sa/b", false},
	    {"long namespace", "eu.example",
		"spiffe://eu.example/ns/" A63 "a/sa/b", false},
	    {"long label", "eu.example", "spiffe://eu.example/ns/a/sa/" A63 "a",
		true},
	    {"long account", "eu.example",
		"spiffe://eu.example/ns/a/sa/" A253 ".a", false},
	    {"empty label", "eu.example", "spiffe://eu.example/ns/a/sa/b..c",
		false},
	    {"dot last", "eu.example", "spiffe://eu.example/ns/a/sa/b.", false},
	    {"underscore", "eu.example", "spiffe://eu.example/ns/a/sa/b_c",
		false},
	    {"space", "eu.example", "spiffe://eu.example/ns/a/sa/b c", false},
	    {"not ASCII", "eu.example",
		"spiffe://eu.example/ns/a/sa/caf\xc3\xa9", false},
	};
	struct spiffe_id id;

	for (size_t i = 0; i < ROWS(rows); i++) {
		const char *td = rows[i].td != NULL ? rows[i].td : "eu.example";

		if ((spiffe_parse(span_str(rows[i].id), span_str(td), &id,
			 NULL) == E_OK) != rows[i].ok)
			fail_msg("%s", rows[i].why);
	}
	assert_int_equal(spiffe_parse(span_of("spiffe://t/ns/a/sa/b\0", 21),
			     span_str("t"), &id, NULL),
	    E_INVAL);
}

TEST(what_is_read_is_written_again)
{
	static const char text[] = "spiffe://eu.example/ns/shop/sa/cart";
	const struct span td = span_str("eu.example");
	FREED struct buf out = {0};
	struct spiffe_id id;

	MUST(spiffe_parse(span_str(text), td, &id, &err));
	assert_true(span_eq_str(id.ns, "shop"));
	assert_true(span_eq_str(id.sa, "cart"));
	MUST(spiffe_format(&out, td, id.ns, id.sa, &err));
	assert_true(span_eq_str(buf_span(&out), text));
	buf_clear(&out);
	assert_int_equal(
	    spiffe_format(&out, td, span_str("a/sa/b"), id.sa, NULL), E_INVAL);
	assert_int_equal(
	    spiffe_format(&out, td, id.ns, span_str("a/b"), NULL), E_INVAL);
	assert_int_equal(
	    spiffe_format(&out, SPAN_EMPTY, id.ns, id.sa, NULL), E_INVAL);
	assert_int_equal(out.len, 0);
}

TEST(hosts_are_read_strictly)
{
	static const struct {
		const char *name;
		bool host, pattern;
	} rows[] = {
	    {"istiod.istio-system.svc", true, true},
	    {"localhost", true, true},
	    {"xn--mnchen-3ya.example", true, true},
	    {"1.example", true, true},
	    {A63 ".example", true, true},
	    {A253, true, true},
	    {A253 ".a", false, false},
	    {A63 "a.example", false, false},
	    {"", false, false},
	    {".", false, false},
	    {"Istiod.example", false, false},
	    {"istiod.example.", false, false},
	    {".example", false, false},
	    {"a..example", false, false},
	    {"-a.example", false, false},
	    {"a_b.example", false, false},
	    {"m\xc3\xbcnchen.example", false, false},
	    {"10.0.0.1", false, false},
	    {"1", false, false},
	    {"10.0.0.0x1", false, false},
	    {"::1", false, false},
	    {"*.example", false, true},
	    {"*.a.example", false, true},
	    {"*", false, false},
	    {"*.", false, false},
	    {"*.*.example", false, false},
	    {"***.example", false, false},
	    {"a*.example", false, false},
	    {"a.*.example", false, false},
	    {"*.Example", false, false},
	    {"*.1", false, false},
	};

	for (size_t i = 0; i < ROWS(rows); i++)
		if (name_is_host(span_str(rows[i].name)) != rows[i].host ||
		    name_is_pattern(span_str(rows[i].name)) != rows[i].pattern)
			fail_msg("%s", rows[i].name);
	assert_false(name_is_host(span_of("a\0b", 3)));
}

TEST(a_star_is_one_label)
{
	static const struct {
		const char *pattern, *host;
		bool covers;
	} rows[] = {
	    {"a.example", "a.example", true},
	    {"a.example", "b.a.example", false},
	    {"a.example", "example", false},
	    {"*.example", "a.example", true},
	    {"*.example", "example", false},
	    {"*.example", "b.a.example", false},
	    {"*.example", "aexample", false},
	    {"*.example", "a.bexample", false},
	    {"*.svc", "istiod.istio-system.svc", false},
	    {"*.svc", "svc", false},
	};

	for (size_t i = 0; i < ROWS(rows); i++)
		if (name_covers(span_str(rows[i].pattern),
			span_str(rows[i].host)) != rows[i].covers)
			fail_msg("%s, %s", rows[i].pattern, rows[i].host);
}

TEST(trust_domains_have_names)
{
	static const struct {
		const char *name;
		bool ok;
	} rows[] = {{"eu.example", true}, {"a-b_c.9", true}, {A255, true},
	    {A255 "a", false}, {"", false}, {"Eu.example", false},
	    {"eu.example:1", false}, {"u@eu.example", false},
	    {"eu%2eexample", false}, {"...", false}, {".eu", false},
	    {"eu.", false}, {"eu..example", false}};

	for (size_t i = 0; i < ROWS(rows); i++)
		if ((name_check_domain(span_str(rows[i].name), NULL) == E_OK) !=
		    rows[i].ok)
			fail_msg("%s", rows[i].name);
}
