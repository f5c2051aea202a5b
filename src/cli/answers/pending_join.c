#include "cli/answers/pending_join.h"

#include "cli/answers/reading.h"

struct pending_join pending_join_of(const json_t *row)
{
	return (struct pending_join){.cluster = text_of(row, "cluster"),
	    .mesh_key = text_of(row, "mesh_key"),
	    .token = text_of(row, "token"),
	    .mac = text_of(row, "mac"),
	    .body = text_of(row, "body")};
}

static bool has_key(const json_t *rows, const char *mesh_key)
{
	for (size_t i = 0; i < json_array_size(rows); i++)
		if (has_word(json_array_get(rows, i), "mesh_key", mesh_key))
			return true;
	return false;
}

void pending_join_merge(json_t *rows, const json_t *answer)
{
	json_t *row;
	size_t i;

	json_array_foreach(json_object_get(answer, "pending"), i, row)
	{
		if (!has_key(rows, text_of(row, "mesh_key")))
			(void)json_array_append(rows, row);
	}
}
