/* test_tree.c -- YAML as a tree: aliases, merge keys, documents and limits. */
#include "../test.h"
#include "yamltree/tree.h"

#define DRAWS 2000

static struct yaml_tree t;
static struct buf text, shown;

void after_each(void)
{
	yaml_tree_free(&t);
	buf_free(&text);
	buf_free(&shown);
}

static enum code read_text(struct span s)
{
	yaml_tree_free(&t);
	return yaml_tree_read(&t, s, &err);
}

/* As flow YAML without aliases. */
/* NOLINTNEXTLINE(misc-no-recursion): the tree's depth bounds it */
static void show(const struct yaml_value *v)
{
	if (v == NULL || v->kind == YAML_NOTHING || v->kind == YAML_TEXT) {
		buf_add_str(&shown, v && v->kind == YAML_TEXT ? v->text : "~");
		return;
	}
	buf_add_str(&shown, v->kind == YAML_MAP ? "{" : "[");
	for (size_t i = 0; i < v->n; i++) {
		buf_add_str(&shown, i > 0 ? "," : "");
		if (v->kind == YAML_MAP)
			buf_printf(&shown, "%s: ", v->items[i].key);
		show(v->items[i].value);
	}
	buf_add_str(&shown, v->kind == YAML_MAP ? "}" : "]");
}

static const char *plainly(struct span s)
{
	MUST(read_text(s));
	buf_clear(&shown);
	show(t.top);
	assert_true(buf_add_u8(&shown, 0));
	return (const char *)shown.p;
}

TEST(aliases_and_merge_keys_are_written_out)
{
	static const char *const rows[][2] = {{"# nothing\n---\n", "~"},
	    {"---\n---\na: 1\n...\n---\n", "{a: 1}"},
	    {"[null, Null, ~, 'null', !!str null]", "[~,~,~,null,null]"},
	    {"[&x a, *x, &x b, *x]", "[a,a,b,b]"},
	    {"[&x {a: 1, b: 2}, {<<: *x, a: 3}]", "[{a: 1,b: 2},{a: 3,b: 2}]"},
	    {"<<: [{a: 1}, {a: 2, b: 2}]", "{a: 1,b: 2}"},
	    {"'<<': {a: 1}", "{<<: {a: 1}}"}};

	for (size_t i = 0; i < ROWS(rows); i++)
		assert_string_equal(plainly(span_str(rows[i][0])), rows[i][1]);
	assert_string_equal(
	    plainly(span_of("\xff\xfe[\0a\0]\0\r\0\n\0", 12)), "[a]");
}

TEST(a_refusal_has_its_line_and_its_cause)
{
	static const struct {
		const char *text, *why;
		size_t line;
	} rows[] = {{"a: 1\nb: 2\na: 3", "a, which line 1 has", 3},
	    {"a: &x\n  b: *x", "no complete anchor", 2},
	    {"a:\n- *.shop.example", "quote a value", 2},
	    {"a:\n\tb: 1", "indent with spaces", 2},
	    {"a: 1\n<<: b", "needs a map", 2}, {"a: !vault x", "the tag", 1},
	    {"a: 1\n---\nb: 2", "more than one", 2}, {"a: \"\\0\"", "NUL", 1},
	    {"[a]: b", "a key", 1}};

	for (size_t i = 0; i < ROWS(rows); i++) {
		REFUSED(
		    read_text(span_str(rows[i].text)), E_INVAL, rows[i].why);
		assert_int_equal(t.line, rows[i].line);
		assert_null(t.top);
	}
}

static void repeat(const char *s, size_t times)
{
	while (times-- > 0)
		buf_add_str(&text, s);
}

TEST(depth_is_limited_also_through_an_alias)
{
	repeat("- &x ", 1);
	repeat("[", YAML_TREE_DEPTH_MAX - 1);
	repeat("]", YAML_TREE_DEPTH_MAX - 1);
	repeat("\n- *x", 1);
	MUST(read_text(buf_span(&text)));
	repeat("\n- [*x]", 1);
	REFUSED(read_text(buf_span(&text)), E_INVAL, "levels of nesting");
	buf_clear(&text);
	repeat("[", 1 << 20);
	REFUSED(read_text(buf_span(&text)), E_INVAL, "levels of nesting");
}

TEST(anchors_and_what_they_expand_to_are_limited)
{
	repeat("- &x a\n", YAML_TREE_ANCHORS_MAX);
	MUST(read_text(buf_span(&text)));
	repeat("- &x a\n", 1);
	REFUSED(read_text(buf_span(&text)), E_INVAL, "1024 anchors");
	buf_clear(&text);
	repeat("- &a0 x\n", 1);
	for (int i = 1; i < 30; i++)
		buf_printf(&text, "- &a%d [*a%d, *a%d]\n", i, i - 1, i - 1);
	REFUSED(read_text(buf_span(&text)), E_INVAL, "aliases written out");
}

/* NOLINTNEXTLINE(misc-no-recursion): depth bounds it */
static void draw(unsigned short seed[3], int depth)
{
	long kind = depth == 0 ? 0 : nrand48(seed) % 3, n = nrand48(seed) % 4;

	if (kind == 0) {
		buf_printf(&text, "v%ld", nrand48(seed) % 100);
		return;
	}
	buf_add_str(&text, kind == 1 ? "{" : "[");
	for (long i = 0; i < n; i++) {
		buf_add_str(&text, i > 0 ? "," : "");
		if (kind == 1)
			buf_printf(&text, "k%ld: ", n - i);
		draw(seed, depth - 1);
	}
	buf_add_str(&text, kind == 1 ? "}" : "]");
}

TEST(a_drawn_document_and_its_alias_are_read_as_written)
{
	unsigned short seed[3] = {29, 11, 1};

	for (int i = 0; i < DRAWS; i++) {
		struct buf aliased = {0}, want = {0};

		buf_clear(&text);
		draw(seed, 5);
		buf_printf(&aliased, "- &x %.*s\n- *x", (int)text.len, text.p);
		buf_printf(&want, "[%.*s,%.*s]", (int)text.len, text.p,
		    (int)text.len, text.p);
		assert_true(
		    span_eq_str(buf_span(&want), plainly(buf_span(&aliased))));
		buf_free(&aliased);
		buf_free(&want);
	}
}
