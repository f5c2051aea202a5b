#include "json/join_request.h"

#include "base/text.h"

#define ADDRESS_MAX 253 /* a host's name */

enum code json_need_text(const json_t *o, const char *name, size_t max,
    const char **out, struct err *e)
{
	const json_t *v = json_object_get(o, name);

	*out = json_string_value(v);
	if (*out == NULL || json_string_length(v) > max)
		return err_set(e, E_INVAL,
		    "%s is missing, or longer than %zu bytes", name, max);
	return E_OK;
}

enum code json_need_hex(
    const json_t *o, const char *name, uint8_t *out, size_t len, struct err *e)
{
	const char *text;
	enum code rc = json_need_text(o, name, 2 * len, &text, e);

	if (rc == E_OK)
		rc = hex_decode(out, len, text, e);
	return rc == E_OK ? rc : err_wrap(e, rc, "%s", name);
}

enum code json_need_base64(const json_t *o, const char *name, size_t max,
    struct buf *out, struct err *e)
{
	const char *text;
	enum code rc = json_need_text(o, name, max * 4 / 3 + 8, &text, e);

	if (rc == E_OK)
		rc = base64_decode(out, span_str(text), BASE64_STD, e);
	return rc == E_OK ? rc : err_wrap(e, rc, "%s", name);
}

enum code json_need_object(struct span text, json_t **out, struct err *e)
{
	*out = json_loadb(
	    (const char *)text.p, text.len, JSON_REJECT_DUPLICATES, NULL);
	return json_is_object(*out) ? E_OK
				    : err_set(e, E_INVAL, "not a JSON object");
}

static enum code take_addresses(struct join_request *r, struct err *e)
{
	const json_t *list = json_object_get(r->body, "api_addresses");
	struct ca_node *n = &r->node;

	if (!json_is_array(list) || json_array_size(list) == 0 ||
	    json_array_size(list) > CA_LIST_MAX)
		return err_set(e, E_INVAL,
		    "api_addresses is not a list of 1 to %d", CA_LIST_MAX);
	for (size_t i = 0; i < json_array_size(list); i++) {
		const json_t *v = json_array_get(list, i);

		if (json_string_length(v) == 0 ||
		    json_string_length(v) > ADDRESS_MAX)
			return err_set(
			    e, E_INVAL, "api_addresses has a bad name");
		n->api_addresses[n->api_addresses_n++] =
		    span_of(json_string_value(v), json_string_length(v));
	}
	return E_OK;
}

enum code join_request_parse(
    struct join_request *r, struct span text, struct err *e)
{
	struct ca_node *n = &r->node;
	const char *cluster, *mesh;
	enum code rc;

	*r = (struct join_request){0};
	if ((rc = json_need_object(text, &r->body, e)) != E_OK ||
	    (rc = json_need_text(
		 r->body, "cluster", CA_NAME_MAX, &cluster, e)) != E_OK ||
	    (rc = json_need_hex(r->body, "mesh_key", n->mesh_key,
		 sizeof(n->mesh_key), e)) != E_OK ||
	    (rc = json_need_hex(r->body, "log_key", n->log_key,
		 sizeof(n->log_key), e)) != E_OK ||
	    (rc = json_need_text(r->body, "mesh_address", 299, &mesh, e)) !=
		E_OK ||
	    (rc = json_need_base64(
		 r->body, "api_spki", CA_SPKI_MAX, &r->api_spki, e)) != E_OK ||
	    (rc = json_issuer_keys_take(
		 json_object_get(r->body, "issuers"), &r->issuers, e)) != E_OK)
		return rc;
	for (size_t i = 0; i < r->issuers.n; i++)
		if (ca_key_kind(ca_issuer_spki(&r->issuers, i)) != CA_KEY_P256)
			return err_set(e, E_INVAL,
			    "a new node's issuer keys must be P-256");
	n->api_port =
	    (uint32_t)json_integer_value(json_object_get(r->body, "api_port"));
	n->cluster = span_str(cluster);
	n->mesh_address = span_str(mesh);
	n->api_spki = buf_span(&r->api_spki);
	n->has_issuer = r->issuers.n > 0;
	r->inherits = json_key_source_take(
	    json_object_get(r->body, "restore"), &r->source);
	return take_addresses(r, e);
}

json_t *json_key_source(const struct key_source *s)
{
	return json_pack("{s:o, s:b}", "seal_key_id",
	    json_hex(s->seal_key_id, SEAL_KEY_ID_LEN), "hsm", s->in_hsm);
}

bool json_key_source_take(const json_t *o, struct key_source *out)
{
	out->in_hsm = json_is_true(json_object_get(o, "hsm"));
	return json_need_hex(o, "seal_key_id", out->seal_key_id,
		   SEAL_KEY_ID_LEN, NULL) == E_OK;
}

uint32_t join_post_level(const json_t *post)
{
	json_int_t level = json_integer_value(json_object_get(post, "level"));

	return level > CA_LEVEL_1_0 && level <= CA_LEVEL_LIMIT ? (uint32_t)level
							       : CA_LEVEL_1_0;
}

void join_request_free(struct join_request *r)
{
	json_decref(r->body);
	buf_free(&r->api_spki);
	*r = (struct join_request){0};
}
