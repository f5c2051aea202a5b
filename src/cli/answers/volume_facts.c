#include "cli/answers/volume_facts.h"

#include "cli/answers/reading.h"

/* ---- A log that is to go on ---- */

struct log_facts log_facts_read(json_t *o)
{
	return (struct log_facts){
	    .json = o,
	    .node = number_of(o, "node"),
	    .last_index = number_of(o, "last_index"),
	    .last_time_ms = number_of(o, "last_time_ms"),
	    .trust = value_of(o, "trust", JSON_ARRAY),
	    .suspended = said_of(o, "suspended"),
	    .suspended_nodes = value_of(o, "suspended_nodes", JSON_ARRAY),
	    .suspensions_known = said_of(o, "suspensions_known").yes,
	    .certified = value_of(o, "certified", JSON_OBJECT),
	    .asks_restore = has_word(o, "kind", "restore"),
	};
}

bool log_facts_holds(
    const struct log_facts *f, const uint8_t key_id[CA_KEY_ID_LEN])
{
	const json_t *list = json_object_get(f->json, "holds");
	char hex[2 * CA_KEY_ID_LEN + 1];

	hex_encode(hex, key_id, CA_KEY_ID_LEN);
	for (size_t i = 0; i < json_array_size(list); i++)
		if (strcmp(text_at(list, i), hex) == 0)
			return true;
	return false;
}

const json_t *log_facts_copies(
    const struct log_facts *f, const uint8_t key_id[CA_KEY_ID_LEN])
{
	char hex[2 * CA_KEY_ID_LEN + 1];
	const json_t *list;

	hex_encode(hex, key_id, CA_KEY_ID_LEN);
	list = json_object_get(json_object_get(f->json, "copies"), hex);
	return json_array_size(list) > 0 ? list : NULL;
}

bool certified_row_read(
    struct certified_row *out, const char *name, const json_t *row)
{
	out->len = strlen(name) / 2;
	out->certificates = number_of(row, "certificates");
	out->workloads = value_of(row, "workloads", JSON_OBJECT);
	return out->len >= CA_KEY_ID_LEN && out->len <= sizeof(out->key_ids) &&
	       hex_decode(out->key_ids, out->len, name, NULL) == E_OK;
}

/* ---- A removed node ---- */

struct removed_facts removed_facts_read(json_t *o)
{
	const json_t *has_removed = value_of(o, "has_removed", JSON_ARRAY);
	struct removed_facts f = {
	    .json = o,
	    .node = number_of(o, "node"),
	    .aside = said_of(o, "aside"),
	    .runs = said_of(o, "runs"),
	    .unreadable = text_of(o, "unreadable"),
	    .tree_size = number_of(o, "tree_size"),
	    .has_removed = has_removed,
	    .has_removed_n = json_array_size(has_removed),
	};

	f.has_root =
	    hex_decode(f.root, SHA256_LEN, text_of(o, "root"), NULL) == E_OK;
	return f;
}

/* ---- Two logs ---- */

struct fork_facts fork_facts_read(const json_t *o)
{
	const json_t *signed_both = value_of(o, "signed_both", JSON_ARRAY);

	return (struct fork_facts){
	    .node = number_of(o, "node"),
	    .from = number_of(o, "from"),
	    .applied = number_of(o, "applied"),
	    .other_applied = number_of(o, "other_applied"),
	    .differ_at = number_of(o, "differ_at"),
	    .signed_both = signed_both,
	    .signed_both_n = json_array_size(signed_both),
	    .certificates_again = number_of(o, "certificates_again"),
	    .certificates_lost = value_of(o, "certificates_lost", JSON_OBJECT),
	    .commands_lost = value_of(o, "commands_lost", JSON_ARRAY),
	    .kept = text_of(o, "kept"),
	};
}

uint64_t volume_node_at(const json_t *nodes, size_t i)
{
	json_int_t id = json_integer_value(json_array_get(nodes, i));

	return id > 0 ? (uint64_t)id : 0;
}
