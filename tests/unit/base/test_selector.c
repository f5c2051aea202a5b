/* Label selectors: what they match, and what is none. */
#include "../test.h"
#include "base/selector.h"

#define TEN "aaaaaaaaaa"
#define LONGEST TEN TEN TEN TEN TEN TEN "aaa"

static const char *label(const void *arg, struct span key)
{
	static const char *const labels[][2] = {
	    {"env", "prod"}, {"istio.io/rev", "1-28"}, {"empty", ""}};

	(void)arg;
	for (size_t i = 0; i < ROWS(labels); i++)
		if (span_eq_str(key, labels[i][0]))
			return labels[i][1];
	return NULL;
}

static void all_give(
    const char *const *rows, size_t n, enum code rc, bool matches)
{
	for (size_t i = 0; i < n; i++)
		if (selector_check(rows[i], &err) != rc ||
		    selector_matches(rows[i], label, NULL) != matches)
			fail_msg("\"%s\"", rows[i]);
}

TEST(these_match)
{
	static const char *const rows[] = {"env=prod", "env==prod",
	    " env = prod ", "env!=dev", "other!=x", "env", "!other",
	    "env in (dev, prod)", "env notin (dev)", "other notin (x)",
	    "empty=", "empty in (a,)", "istio.io/rev=1-28,env", "!" LONGEST};

	all_give(rows, ROWS(rows), E_OK, true);
}

TEST(these_do_not)
{
	static const char *const rows[] = {"env=pro", "env=Prod", "env!=prod",
	    "other", "other=", "!env", "!empty", "other in (x,)",
	    "env notin (prod,dev)", "env=prod,other", "other,env=prod",
	    "rev=1-28", "envin"};

	all_give(rows, ROWS(rows), E_OK, false);
}

TEST(these_are_malformed)
{
	static const char *const rows[] = {"", " ", ",", "env,", "=prod",
	    "env=prod dev", "env: prod", "!env=prod", "env in prod",
	    "env in (prod", "env In (prod)", "env=-prod", "a/b/c", "/env",
	    "Istio.io/rev", "istio.io/", "!" LONGEST "a", "env!=" LONGEST "a"};

	all_give(rows, ROWS(rows), E_INVAL, false);
	assert_int_equal(selector_check("env in prod", &err), E_INVAL);
	assert_non_null(strstr(err.text, "expected ( at character 8"));
}

/* ---- Properties, with a fixed seed ---- */

static uint64_t seed = 0x9e3779b97f4a7c15;

static size_t draw(size_t below)
{
	seed ^= seed << 13;
	seed ^= seed >> 7;
	seed ^= seed << 17;
	return (size_t)(seed % below);
}

/* Appends a list of values; is `has` among them? */
static bool draw_values(struct buf *text, size_t n, const char *has)
{
	static const char *const values[] = {
	    "prod", "pro", "1-28", "", LONGEST};
	bool found = false;

	for (size_t i = 0; i < n; i++) {
		const char *value = values[draw(ROWS(values))];

		buf_printf(
		    text, "%s%*s%s", i > 0 ? "," : "", (int)draw(2), "", value);
		found = found || (has != NULL && strcmp(has, value) == 0);
	}
	return found;
}

/* Appends a requirement; does it hold, by Kubernetes' rules? */
static bool draw_requirement(struct buf *text)
{
	static const char *const keys[] = {
	    "env", "istio.io/rev", "empty", "rev", "in", "notin"};
	const char *key = keys[draw(ROWS(keys))];
	const char *has = label(NULL, span_str(key));
	bool negated = draw(2) == 1, holds;

	switch (draw(3)) {
	case 0:
		buf_printf(text, "%s%s", negated ? "!" : "", key);
		holds = has != NULL;
		break;
	case 1:
		buf_printf(text, "%s%*s%s", key, (int)draw(2), "",
		    negated        ? "!="
		    : draw(2) == 1 ? "=="
				   : "=");
		holds = draw_values(text, 1, has);
		break;
	default:
		buf_printf(text, "%s %s (", key, negated ? "notin" : "in");
		holds = draw_values(text, 1 + draw(3), has);
		buf_add_str(text, ")");
	}
	return holds != negated;
}

TEST(a_selector_matches_if_all_of_its_requirements_hold)
{
	unsigned matched = 0;

	for (int round = 0; round < 20000; round++) {
		FREED struct buf text = {0};
		bool all = draw_requirement(&text);
		const char *row;

		for (size_t n = draw(3); n > 0; n--) {
			buf_add_str(&text, draw(2) == 1 ? ", " : ",");
			all = draw_requirement(&text) && all;
		}
		assert_true(buf_add_u8(&text, 0));
		row = (const char *)text.p;
		all_give(&row, 1, E_OK, all);
		matched += all;
	}
	assert_in_range(matched, 2000, 18000);
}

TEST(a_stray_character_anywhere_makes_it_match_nothing)
{
	for (int round = 0; round < 20000; round++) {
		static const char strays[] = "*:;\"\\\n\x80";
		FREED struct buf text = {0};
		const char *row;

		(void)draw_requirement(&text);
		assert_true(buf_add_u8(&text, 0));
		text.p[draw(text.len - 1)] =
		    (uint8_t)strays[draw(sizeof(strays) - 1)];
		row = (const char *)text.p;
		all_give(&row, 1, E_INVAL, false);
	}
}
