/* YAML inside Kubernetes objects, read as JSON. */
#include "../test.h"
#include "cli/kube/yaml_json.h"

static void reads_as(const char *yaml, const char *json)
{
	json_t *got = yaml_json(span_str(yaml));
	json_t *want = json_loads(json, JSON_DECODE_ANY, NULL);

	if (!json_equal(got, want))
		fail_msg("%s is not read as %s", yaml, json);
	json_decref(got);
	json_decref(want);
}

TEST(plain_scalars_have_the_types_that_kubernetes_gives_them)
{
	reads_as("[1, -2, 0644, 0x10, 1.5, 100m, 1.27.1, 1e, inf, 128Mi]",
	    "[1, -2, 420, 16, 1.5, \"100m\", \"1.27.1\", \"1e\", \"inf\","
	    "\"128Mi\"]");
	reads_as("[true, yes, off, ~, null, nope, y Y]",
	    "[true, true, false, null, null, \"nope\", \"y Y\"]");
	reads_as("a: '1'\nb: \"true\"\nc: |\n  2\nd:\n",
	    "{\"a\":\"1\",\"b\":\"true\",\"c\":\"2\\n\",\"d\":null}");
}

TEST(a_text_without_a_document_is_null)
{
	reads_as("", "null");
	reads_as("# only a comment\n", "null");
}

TEST(what_json_cannot_say_is_refused)
{
	static const char *const texts[] = {"a: !!binary AA==", "[a]: b",
	    "a: 1\n---\nb: 2", "a: [1", "a: \xff"};

	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++)
		if (yaml_json(span_str(texts[i])) != NULL)
			fail_msg("%s is read", texts[i]);
}

TEST(the_size_is_limited)
{
	static char text[YAML_JSON_BYTES_MAX + 1];
	json_t *value;

	memset(text, 'a', sizeof(text));
	assert_null(yaml_json(span_of(text, sizeof(text))));
	value = yaml_json(span_of(text, sizeof(text) - 1));
	assert_non_null(value);
	json_decref(value);
}

static json_t *draw(unsigned *seed, unsigned depth)
{
	static const char *const texts[] = {
	    "", "true", "0644", "a: b", "# c", "\"\\\n\t", "\xc3\xa4", "~"};
	int kind = rand_r(seed) % (depth < 5 ? 6 : 4), n = rand_r(seed);
	json_t *value;

	switch (kind) {
	case 0: return json_string(texts[n % 8]);
	case 1: return json_integer(n - RAND_MAX / 2);
	case 2: return json_boolean(n % 2);
	case 3: return json_null();
	}
	value = kind == 4 ? json_array() : json_object();
	for (int i = 0; i < n % 5; i++)
		if (kind == 4)
			json_array_append_new(value, draw(seed, depth + 1));
		else
			json_object_set_new(
			    value, texts[(n + i) % 8], draw(seed, depth + 1));
	return value;
}

TEST(any_json_is_read_as_itself)
{
	for (unsigned i = 1; i <= 2000; i++) {
		unsigned seed = i;
		json_t *value = draw(&seed, 0);
		char *text = json_dumps(
		    value, JSON_ENCODE_ANY | (i % 2 ? JSON_INDENT(1) : 0));

		reads_as(text, text);
		free(text);
		json_decref(value);
	}
}
