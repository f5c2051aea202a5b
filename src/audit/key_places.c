#include "audit/key_places.h"

#include <string.h>

#include "ca/apply/custody.h"
#include "ca/apply/key_place.h"
#include "pki/pki.h"

static const char *const words[] = {[PLACE_UNKNOWN] = "unknown",
    [PLACE_FILE] = "file",
    [PLACE_HSM] = "hsm",
    [PLACE_KMS] = "kms",
    [PLACE_VOLUME] = "volume",
    [PLACE_EXTERNAL] = "external"};
#define PLACES (sizeof(words) / sizeof(*words))

const char *key_place_word(unsigned place)
{
	return words[place < PLACES ? place : PLACE_UNKNOWN];
}

/* Takes name. */
static json_t *row(
    const char *kind, json_t *name, struct span spki, unsigned place)
{
	uint8_t id[CA_KEY_ID_LEN];
	bool has_id = spki.len > 0 && pki_key_id(spki, id, NULL) == E_OK;

	return json_pack("{s:s, s:o, s:o, s:s, s:s}", "kind", kind, "name",
	    name, "key_id", has_id ? json_hex(id, sizeof(id)) : json_null(),
	    "place", key_place_word(place), "evidence",
	    place == PLACE_UNKNOWN ? "none" : "declared");
}

/* A list that lacks a key would look complete. */
static void add(json_t **rows, json_t *one)
{
	if (json_array_append_new(*rows, one) == 0)
		return;
	json_decref(*rows);
	*rows = NULL;
}

/* ---- From the log ---- */

json_t *key_places_root(
    const struct ca_view *v, const char *name, struct span cert)
{
	struct buf spki = {0};
	json_t *o = NULL;

	if (pki_cert_spki(&spki, cert, NULL) == E_OK)
		o = row("root", json_string(name), buf_span(&spki),
		    ca_key_place_declared(v, buf_span(&spki)));
	buf_free(&spki);
	return o;
}

static void add_issuer(
    json_t **rows, const struct ca_view *v, const struct ca_issuer *is)
{
	if (ca_is_former(is))
		add(rows, row("former issuer", json_span(is->name), is->spki,
			      PLACE_UNKNOWN));
	else if (ca_is_delegated(is))
		add(rows, row("delegated issuer", json_span(is->name), is->spki,
			      PLACE_FILE));
	else if (ca_is_shared(is))
		add(rows,
		    row("shared issuer", json_span(is->name), is->spki,
			ca_custody_of(v, is)->hsm ? PLACE_HSM : PLACE_FILE));
}

json_t *key_places_logged(const struct ca_view *v, uint64_t since_s)
{
	const struct ca_bundle *b = ca_view_bundle(v, v->trust_domain);
	json_t *rows = json_array();

	add(&rows, key_places_root(v, "current", v->root_cert));
	if (b != NULL && b->certs_n > 0 && b->of != CA_BUNDLE_OTHERS)
		add(&rows, key_places_root(v,
			       b->of == CA_BUNDLE_NEXT ? "next" : "previous",
			       b->certs[0]));
	for (size_t i = 0; i < v->operators_n; i++) {
		const struct ca_operator *o = &v->operators[i];

		add(&rows, row(o->removed ? "removed operator" : "operator",
			       json_span(o->name), o->spki,
			       ca_key_place_declared(v, o->spki)));
	}
	for (size_t i = 0; i < v->issuers_n; i++)
		if (v->issuers[i].not_after_s >= since_s)
			add_issuer(&rows, v, &v->issuers[i]);
	return rows;
}

/* ---- From the nodes ---- */

static unsigned said(const json_t *members, uint64_t node, const char *field)
{
	for (size_t i = 0; i < json_array_size(members); i++) {
		const json_t *m = json_array_get(members, i);
		const char *word = json_string_value(json_object_get(m, field));
		json_int_t id = json_integer_value(json_object_get(m, "id"));

		for (unsigned p = 0; word != NULL && p < PLACES; p++)
			if ((uint64_t)id == node && strcmp(word, words[p]) == 0)
				return p;
	}
	return PLACE_UNKNOWN;
}

static json_t *node_name(const struct ca_node *n)
{
	return json_sprintf("node %llu (%.*s%s)", (unsigned long long)n->id,
	    SPAN_ARG(n->cluster), n->removed ? ", removed" : "");
}

json_t *key_places_of_nodes(const struct ca_view *v, const json_t *members)
{
	json_t *rows = json_array();

	for (size_t i = 0; i < v->nodes_n; i++) {
		const struct ca_node *n = &v->nodes[i];

		if (n->has_issuer)
			add(&rows, row("issuers", node_name(n), SPAN_EMPTY,
				       said(members, n->id, "issuer_keys")));
		if (!n->removed)
			add(&rows, row("seal", node_name(n), SPAN_EMPTY,
				       said(members, n->id, "seal_key")));
	}
	return rows;
}
