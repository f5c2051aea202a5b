/* peers.c -- peers.json: whom a node without a state can ask. */
#include "datadir/internal.h"

#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include "base/text.h"
#include "datadir/address.h"

void datadir_address(const struct config *c, struct ca_address *out)
{
	*out = (struct ca_address){.mesh_address = span_str(c->mesh_address),
	    .api_port = c->port_https};
	for (size_t i = 0; i < c->api_addresses.n && i < CA_LIST_MAX; i++)
		out->api_addresses[out->api_addresses_n++] =
		    span_str(c->api_addresses.v[i]);
}

/* *list is NULL if there is no such file, or it is damaged.  text: its bytes.
 */
static enum code read_peers(
    const char *dir, struct buf *text, json_t **list, struct err *e)
{
	enum code rc = datadir_get(dir, DATADIR_PEERS, text, e);

	*list = rc == E_OK
		    ? json_loadb((const char *)text->p, text->len, 0, NULL)
		    : NULL;
	return rc == E_NOTFOUND ? E_OK : rc;
}

static uint64_t number_of(const json_t *row, const char *name)
{
	json_int_t n = json_integer_value(json_object_get(row, name));

	return n > 0 ? (uint64_t)n : 0;
}

static json_t *row_of(const json_t *list, uint64_t id)
{
	for (size_t i = 0; i < json_array_size(list); i++)
		if (number_of(json_array_get(list, i), "id") == id)
			return json_array_get(list, i);
	return NULL;
}

uint64_t datadir_peer_revision(const char *dir, uint64_t id)
{
	struct buf text = {0};
	json_t *list;
	uint64_t revision = read_peers(dir, &text, &list, NULL) == E_OK
				? number_of(row_of(list, id), "revision")
				: 0;

	json_decref(list);
	buf_free(&text);
	return revision;
}

/* A state that is replaying old entries does not displace a newer address. */
static json_t *peer_to_json(const struct ca_node *one, json_t *had)
{
	char key[2 * CA_MESH_KEY_LEN + 1];
	uint64_t revision = one->moved.revision;
	json_t *o;

	hex_encode(key, one->mesh_key, CA_MESH_KEY_LEN);
	o = json_pack("{s:I, s:s%, s:s, s:s%, s:o*}", "id", (json_int_t)one->id,
	    "cluster", (const char *)one->cluster.p, one->cluster.len,
	    "mesh_key", key, "mesh_address", (const char *)one->mesh_address.p,
	    one->mesh_address.len, "revision",
	    revision != 0 ? json_integer((json_int_t)revision) : NULL);
	if (number_of(had, "revision") <= revision ||
	    !json_equal(json_object_get(had, "mesh_key"),
		json_object_get(o, "mesh_key")))
		return o;
	json_decref(o);
	return json_incref(had);
}

enum code datadir_peers(const char *dir, const struct ca_view *v, struct err *e)
{
	struct buf had = {0};
	json_t *list = json_array(), *old;
	char *text;
	enum code rc = read_peers(dir, &had, &old, e);

	for (size_t i = 0; list != NULL && i < v->nodes_n; i++)
		if (!v->nodes[i].removed)
			json_array_append_new(
			    list, peer_to_json(&v->nodes[i],
				      row_of(old, v->nodes[i].id)));
	text = list == NULL ? NULL : json_dumps(list, 0);
	if (text == NULL)
		rc = err_nomem(e);
	else if (rc == E_OK && !span_eq_str(buf_span(&had), text))
		rc = datadir_put(dir, DATADIR_PEERS, span_str(text), 0644, e);
	free(text);
	json_decref(list);
	json_decref(old);
	buf_free(&had);
	return rc;
}
