/* The kinds of an error, and messages that do not fit. */
#include "../test.h"

#include <string.h>

#include "base/released_text.h"
#include "base/shown.h"
#include "base/url.h"

TEST(kinds_follow_an_error_until_it_is_set_again)
{
	struct err first, e;

	err_set_kind(&first, E_INVAL, ERR_USAGE | ERR_NO_TERMINAL, "fault");
	err_copy(&e, E_DENIED, &first);
	assert_int_equal(e.code, E_DENIED);
	assert_int_equal(e.kinds, ERR_USAGE | ERR_NO_TERMINAL);
	err_wrap(&e, E_DENIED, "step");
	assert_int_equal(e.kinds, ERR_NO_TERMINAL);
	err_set(&e, E_INVAL, "usage: %s", "is only a word");
	assert_int_equal(e.kinds, 0);
}

TEST(a_tail_is_dropped_whatever_punctuation_comes_before_it)
{
	struct err e;

	err_set(&e, E_DENIED, "\"a; --force\" is refused");
	err_append(&e, ERR_OFFERS_FORCE, "; --force overrides that");
	err_append(&e, 0, " (see the manual)");
	err_wrap(&e, E_DENIED, "line %d", 7);
	assert_true(err_is(&e, ERR_OFFERS_FORCE));
	err_drop_tail(&e);
	assert_string_equal(e.text, "line 7: \"a; --force\" is refused");
}

TEST(a_message_that_does_not_fit_shows_the_gap_and_keeps_words_whole)
{
	static const struct {
		const char *text, *fitted;
	} rows[] = {
	    {"thirty-one bytes fit to the end", NULL},
	    {"no CRL at http://pki.example/a.crl; run it",
		"no CRL at [...] run it"},
	    {"failed to fetch http://pki.example/corporate.crl",
		"failed to [...] "},
	    {"a\u00e4\u00e4\u00e4\u00e4\u00e4\u00e4\u00e4 is not a name of "
	     "ours",
		"a\u00e4\u00e4\u00e4\u00e4\u00e4 [...] name of ours"},
	};
	char out[32];

	for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
		bool whole = text_fit(out, sizeof(out), "%s", rows[i].text);

		assert_int_equal(whole, rows[i].fitted == NULL);
		assert_string_equal(out, whole ? rows[i].text : rows[i].fitted);
	}
	assert_false(text_fit(out, 8, "no room for a gap"));
	assert_string_equal(out, "no r...");
}

TEST(an_error_keeps_the_longest_url_and_always_its_next_step)
{
	char url[URL_MAX + 1] = "";
	struct err e;

	memset(url, 'u', URL_MAX);
	err_set(&e, E_IO, "cannot fetch %s; run quorate crl upload", url);
	assert_non_null(strstr(e.text, url));
	err_wrap(&e, E_IO, "following %s", url);
	assert_non_null(strstr(e.text, "following" TEXT_GAP));
	assert_non_null(strstr(e.text, "; run quorate crl upload"));
}

TEST(the_messages_of_released_nodes_get_their_kinds)
{
	assert_int_equal(
	    released_error_kinds(
		"the client certificate's key is not an operator's"),
	    ERR_UNKNOWN_OPERATOR);
	assert_int_equal(
	    released_error_kinds("the client certificate's key does not belong "
				 "to an operator any more"),
	    0);
	assert_true(released_alarm_is_other_ca("see `quorate migrate plan`"));
	assert_false(released_alarm_is_other_ca("the disk is full"));
}
