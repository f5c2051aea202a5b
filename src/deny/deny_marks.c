#include "deny/deny_marks.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/sha256.h"
#include "base/text.h"
#include "ca/model/blocks.h"

/* A key is the start of the rule's hash, a dash, and the block's ID. */
#define HASH_LEN 8
#define ID_MAX (2 * BLOCK_ID_LEN + 11) /* a hold adds a dash and a node */
#define PREFIX_LEN (2 * HASH_LEN + 1)
#define KEY_SIZE (PREFIX_LEN + ID_MAX + 1)

static void key_of(char key[KEY_SIZE], const char *rule, const char *id)
{
	uint8_t hash[SHA256_LEN];

	sha256_of(hash, span_str(rule));
	hex_encode(key, hash, HASH_LEN);
	(void)snprintf(
	    key + PREFIX_LEN - 1, KEY_SIZE - PREFIX_LEN + 1, "-%s", id);
}

static bool is_key(const char *key)
{
	size_t len = strspn(key, "0123456789abcdef-");

	return key[len] == '\0' && len > PREFIX_LEN && len < KEY_SIZE;
}

json_t *deny_marks_read(const char *text)
{
	json_t *had = text != NULL ? json_loads(text, 0, NULL) : NULL;
	json_t *marks = json_object(), *value;
	const char *key;

	json_object_foreach(had, key, value)
	{
		if (is_key(key) && json_is_boolean(value) &&
		    json_object_size(marks) < DENY_MARKS_MAX)
			(void)json_object_set(marks, key, value);
	}
	json_decref(had);
	return marks;
}

json_t *deny_marks_text(const json_t *marks)
{
	char *text = json_dumps(marks, JSON_COMPACT | JSON_SORT_KEYS);
	json_t *value = text != NULL ? json_string(text) : NULL;

	free(text);
	return value;
}

bool deny_blocks_set(json_t *blocks, const uint8_t *id, bool stands)
{
	char text[2 * BLOCK_ID_LEN + 1];

	hex_encode(text, id, BLOCK_ID_LEN);
	return json_is_false(json_object_get(blocks, text)) ||
	       json_object_set(blocks, text, json_boolean(stands)) == 0;
}

bool deny_blocks_hold(
    json_t *blocks, const char *id, uint64_t node, bool stands)
{
	char text[ID_MAX + 1];

	(void)snprintf(text, sizeof(text), "%s-%u", id, (unsigned)node);
	return json_object_set(blocks, text, json_boolean(stands)) == 0;
}

static bool any_stands(json_t *marks, const char *rule)
{
	char prefix[KEY_SIZE];
	const char *key;
	json_t *value;

	key_of(prefix, rule, "");
	json_object_foreach(marks, key, value)
	{
		if (json_is_true(value) &&
		    strncmp(key, prefix, PREFIX_LEN) == 0)
			return true;
	}
	return false;
}

bool deny_marks_join(json_t *marks, const char *rule, json_t *blocks)
{
	bool lifts = false, complete = true;
	const char *id;
	json_t *stands;

	json_object_foreach(blocks, id, stands)
	{
		char key[KEY_SIZE];
		const json_t *had;

		key_of(key, rule, id);
		if (json_is_false(had = json_object_get(marks, key)))
			continue;
		if (had != NULL || json_object_size(marks) < DENY_MARKS_MAX)
			complete &= json_object_set(marks, key, stands) == 0;
		lifts |= json_is_false(stands);
	}
	return lifts && complete && json_object_size(marks) < DENY_MARKS_MAX &&
	       !any_stands(marks, rule);
}

bool deny_marks_end(const json_t *marks, const char *rule, json_t *blocks)
{
	const char *id;
	json_t *stands;

	json_object_foreach(blocks, id, stands)
	{
		char key[KEY_SIZE];

		key_of(key, rule, id);
		if (!json_is_false(json_object_get(marks, key)))
			return false;
	}
	return json_object_size(blocks) > 0;
}
