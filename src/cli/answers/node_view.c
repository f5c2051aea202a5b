#include "cli/answers/node_view.h"

#include "base/clock.h"
#include "base/text.h"
#include "base/values.h"
#include "cli/answers/reading.h"
#include "json/json.h"

struct node_view node_view_of(const json_t *answer)
{
	const json_t *lacking = json_object_get(answer, "lacking");
	const json_t *why = json_object_get(lacking, "why");

	return (struct node_view){.json = answer,
	    .applied = number_of(answer, "applied"),
	    .revoking = said_of(answer, "revoking"),
	    .publishes = said_has(answer, "published", JSON_INTEGER),
	    .published = number_of(answer, "published"),
	    .objects_behind = number_of(answer, "objects_behind"),
	    .crls_n = json_array_size(json_object_get(answer, "crls")),
	    .tells_lacking = lacking != NULL,
	    .lacks_roots = value_of(why, "roots", JSON_OBJECT),
	    .lacks_crls = value_of(why, "crls", JSON_OBJECT),
	    .rootless = json_object_get(lacking, "roots")};
}

/* The first row of that list whose member has that value; or NULL. */
static const json_t *find(const struct node_view *v, const char *list,
    const char *name, const json_t *value)
{
	const json_t *rows = json_object_get(v->json, list);

	for (size_t i = 0; i < json_array_size(rows); i++)
		if (json_equal(
			json_object_get(json_array_get(rows, i), name), value))
			return json_array_get(rows, i);
	return NULL;
}

static struct issuer_view issuer_of(
    const struct node_view *v, const json_t *row)
{
	const json_t *node =
	    find(v, "nodes", "id", json_object_get(row, "node"));
	const json_t *copies = json_object_get(row, "recovery_copies");
	json_t *holders = json_object_get(row, "holders");
	size_t holders_n = json_array_size(holders);

	return (struct issuer_view){.key_id = text_of(row, "key_id"),
	    .name = text_of(row, "name"),
	    .not_after = text_of(row, "not_after"),
	    .revoked = has_word(row, "state", "revoked"),
	    .node_removed = said_of(node, "removed").yes,
	    .held = {holders_n > 0, json_is_array(holders) && holders_n == 0},
	    .ready = said_of(row, "ready"),
	    .holders_n = holders_n,
	    .copies_n = json_array_size(copies),
	    .holders_needed = number_of(row, "holders_needed"),
	    .has_current_copy =
		said_of(json_array_get(copies, 0), "current").yes,
	    .holders = holders,
	    .copies = copies};
}

struct issuer_view node_view_issuer(
    const struct node_view *v, const uint8_t key_id[CA_KEY_ID_LEN])
{
	const json_t *rows = json_object_get(v->json, "issuers");
	char hex[2 * CA_KEY_ID_LEN + 1];

	hex_encode(hex, key_id, CA_KEY_ID_LEN);
	for (size_t i = 0; i < json_array_size(rows); i++)
		if (has_word(json_array_get(rows, i), "key_id", hex))
			return issuer_of(v, json_array_get(rows, i));
	return issuer_of(v, NULL);
}

struct crl_view node_view_crl(const struct node_view *v, size_t i)
{
	const json_t *row = json_array_get(json_object_get(v->json, "crls"), i);
	struct crl_view crl = {
	    .issuer = issuer_of(v,
		find(v, "issuers", "key_id", json_object_get(row, "issuer"))),
	    .dirty_index = number_of(row, "dirty_index"),
	    .content_index = number_of(row, "content_index"),
	    .signed_index = number_of(row, "signed_index"),
	    .entries = number_of(row, "entries")};

	crl.issuer.key_id = text_of(row, "issuer");
	return crl;
}

bool node_view_is_flagged(const struct node_view *v, uint64_t index)
{
	const json_t *rows = json_object_get(v->json, "unacknowledged");

	for (size_t i = 0; i < json_array_size(rows); i++)
		if (number_of(json_array_get(rows, i), "index") == index)
			return true;
	return false;
}

bool issuer_view_is_over(const struct issuer_view *is)
{
	char now[32];

	time_text_s(now, clock_unix_ms() / 1000);
	return is->revoked ||
	       (is->not_after[0] != '\0' && strcmp(is->not_after, now) <= 0);
}
