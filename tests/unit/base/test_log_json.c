/* Events as JSON, read back by a parser that is not ours. */
#include "../test.h"

#include <unistd.h>

#include <jansson.h>

#include "base/log_event.h"
#include "base/log_json.h"

static FILE *written;
static int real_stderr;
static json_t *line;

void before_each(void)
{
	written = tmpfile();
	assert_non_null(written);
	real_stderr = dup(STDERR_FILENO);
	log_set_format(LOG_JSON);
}

void after_each(void)
{
	close(real_stderr);
	fclose(written);
	json_decref(line);
	line = NULL;
}

static void capture(void)
{
	assert_int_equal(ftruncate(fileno(written), 0), 0);
	assert_int_equal(lseek(fileno(written), 0, SEEK_SET), 0);
	dup2(fileno(written), STDERR_FILENO);
}

/* Exactly one line of printable ASCII was written, and is an object. */
static void read_line(void)
{
	char text[2 * LOG_JSON_MAX];
	ssize_t n = pread(fileno(written), text, sizeof(text), 0);

	dup2(real_stderr, STDERR_FILENO);
	assert_in_range(n, 3, LOG_JSON_MAX);
	assert_int_equal(text[n - 1], '\n');
	for (ssize_t i = 0; i < n - 1; i++)
		assert_in_range(text[i], 0x20, 0x7e);
	json_decref(line);
	line = json_loadb(text, (size_t)n, JSON_REJECT_DUPLICATES, NULL);
	assert_true(json_is_object(line));
}

#define LOGGED(...) (capture(), log_event(__VA_ARGS__), read_line())

static const char *text_of(const char *key)
{
	assert_true(json_is_string(json_object_get(line, key)));
	return json_string_value(json_object_get(line, key));
}

static json_int_t number_of(const char *key)
{
	assert_true(json_is_integer(json_object_get(line, key)));
	return json_integer_value(json_object_get(line, key));
}

TEST(the_format_decides_a_type_and_not_the_value)
{
	LOGGED(EV_raft_state, "role=%s term=%llu n=%d hex=%x why=\"%d\" k=a/%s",
	    "7", 9007199254740991ULL, -1, 16U, 5, "");
	assert_string_equal(text_of("event"), "raft_state");
	assert_string_equal(text_of("level"), "info");
	assert_int_equal(strlen(text_of("time")), 24);
	assert_string_equal(text_of("role"), "7");
	assert_int_equal(number_of("term"), 9007199254740991);
	assert_int_equal(number_of("n"), -1);
	assert_string_equal(text_of("hex"), "10");
	assert_string_equal(text_of("why"), "5");
	assert_string_equal(text_of("k"), "a/");
	assert_int_equal(json_object_size(line), 10);
}

TEST(a_value_stays_text)
{
	static const struct {
		const char *given, *read;
	} rows[] = {{"", NULL}, {"\"", NULL}, {"a code=OK", NULL},
	    {"\",\"level\":\"error", NULL}, {"'_\\", NULL},
	    {"\n\r\t\x1b[2J\x7f", NULL},
	    {"\xc3\xa9\xe2\x80\xa8\xf0\x9f\x94\x91", NULL}, {"\xff", "\\xff"},
	    {"a\xc3", "a\\xc3"}, {"\xc0\xa2", "\\xc0\\xa2"},
	    {"\xed\xa0\x80", "\\xed\\xa0\\x80"}};

	for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
		const char *s = rows[i].given;
		const char *want = rows[i].read != NULL ? rows[i].read : s;

		LOGGED(EV_issue_refused, "pod=%s why=\"%s\" n=%d", s, s, 1);
		assert_string_equal(text_of("pod"), want);
		assert_string_equal(text_of("why"), want);
		assert_int_equal(number_of("n"), 1);
		assert_int_equal(json_object_size(line), 7);
	}
}

/* Every length passes the end of the text, and then that of the line, through
 * each part of the fields.  Events take turns so that none is muted. */
TEST(an_event_of_any_length_and_any_bytes_is_whole_or_says_so)
{
	unsigned seed = 81;
	char value[1200];

	log_setup(LOG_DEBUG, "test");
	for (size_t i = 0; i < 3 * sizeof(value); i++) {
		size_t len = i / 3;
		int range = (int[]){1, 31, 255}[i % 3];

		for (size_t k = 0; k < len; k++)
			value[k] =
			    (char)(range == 1 ? 'x'
					      : 1 + rand_r(&seed) % range);
		value[len] = '\0';
		LOGGED((enum event_name)(i % EVENT_COUNT),
		    "why=\"%s\" n=%d last=%s", value, 123456, "end");
		if (json_object_get(line, "n") != NULL)
			assert_int_equal(number_of("n"), 123456);
		if (json_is_true(json_object_get(line, "truncated")))
			assert_true(len > 600);
		else
			assert_string_equal(text_of("last"), "end");
	}
}

TEST(last_words_are_the_event_ended)
{
	capture();
	log_last_words(E_NOMEM, "out of memory");
	read_line();
	assert_string_equal(text_of("event"), "ended");
	assert_string_equal(text_of("why"), "out of memory");
}
