#include "cli/session/view.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/values.h"
#include "cli/term/look.h"
#include "cli/term/near.h"
#include "cli/term/output.h"
#include "json/json.h"

static bool removed(const json_t *row)
{
	return json_is_true(json_object_get(row, "removed"));
}

json_t *view_named(json_t *view, const char *list, const char *name)
{
	return output_find(view_live(view, list), "name", name);
}

json_t *view_node(json_t *view, uint64_t id)
{
	json_t *nodes = view_live(view, "nodes"), *row;
	size_t i;

	json_array_foreach(nodes, i, row)
	{
		if (output_number(row, "id") == id)
			return row;
	}
	return NULL;
}

/* ---- What an operator calls something ---- */

/* Nothing has that name: is there one like it? */
static enum code nobody(const json_t *rows, const char *field, const char *what,
    const char *word, struct err *e)
{
	struct near n = {.word = word};
	char hint[NEAR_SIZE];
	const json_t *row;
	size_t i;

	json_array_foreach(rows, i, row)
	{
		near_try(&n, output_string(row, field));
	}
	return err_set(e, E_NOTFOUND,
	    "there is no %s %s%s `quorate %s list` shows them", what, word,
	    n.best != NULL ? near_hint(&n, hint) : ":",
	    strcmp(what, "node") == 0 ? "member" : what);
}

enum code view_member(
    json_t *view, const char *word, json_t **out, struct err *e)
{
	json_t *nodes = view_live(view, "nodes"), *row;
	size_t i, n = 0;
	char *end;
	uint64_t id = strtoull(word, &end, 10);

	*out = end != word && *end == '\0' ? view_node(view, id) : NULL;
	if (*out != NULL)
		return E_OK;
	json_array_foreach(nodes, i, row)
	{
		if (strcmp(output_string(row, "cluster"), word) != 0)
			continue;
		*out = row;
		n++;
	}
	if (n > 1)
		return err_set(e, E_CONFLICT,
		    "cluster %s has %zu nodes: give an id (`quorate member "
		    "list` shows them)",
		    word, n);
	return n == 1 ? E_OK : nobody(nodes, "cluster", "node", word, e);
}

enum code view_need(json_t *view, const char *list, const char *name,
    json_t **out, struct err *e)
{
	char what[20];

	*out = view_named(view, list, name);
	snprintf(what, sizeof(what), "%.*s", (int)strlen(list) - 1, list);
	return *out != NULL
		   ? E_OK
		   : nobody(view_live(view, list), "name", what, name, e);
}

/* As tables show it, or longer. */
static bool is_key_id(const char *id, const char *word)
{
	char digits[2 * CA_KEY_ID_LEN + 1];
	size_t len = hex_spelled(digits, sizeof(digits), span_str(word));

	return len > 0 && strncmp(id, digits, len) == 0 &&
	       (len >= LOOK_HASH_LEN || id[len] == '\0');
}

bool view_issuer_is_over(const json_t *row)
{
	const char *end = output_string(row, "not_after");
	char now[32];

	time_text_s(now, clock_unix_ms() / 1000);
	return strcmp(output_string(row, "state"), "revoked") == 0 ||
	       (end[0] != '\0' && strcmp(end, now) <= 0);
}

/* A node has one for each year, and an istiod may still sign with the CA before
 * its last one. */
static bool is_meant(const json_t *row, const char *word, const char *state)
{
	if (is_key_id(output_string(row, "key_id"), word))
		return true;
	if (strcmp(output_string(row, "name"), word) != 0)
		return false;
	/* A selection also takes what others renewed of an ended issuer's. */
	return state[0] == '\0' ||
	       (!view_issuer_is_over(row) && strcmp(output_string(row, "state"), state) != 0);
}

enum code view_issuers(json_t *view, const char *word, const char *state,
    uint64_t node, json_t *out, struct err *e)
{
	json_t *row, *issuers = json_object_get(view, "issuers");
	const json_t *of = NULL;
	size_t i;

	json_array_foreach(issuers, i, row)
	{
		if (!is_meant(row, word, state) ||
		    (node != 0 && output_number(row, "node") != node))
			continue;
		if (state[0] != '\0' && of != NULL &&
		    !json_equal(of, json_object_get(row, "node")))
			return err_set(e, E_CONFLICT,
			    "issuers of several nodes are named %s: add "
			    "--node ID (`quorate issuer list` shows it)",
			    word);
		of = json_object_get(row, "node");
		if (json_array_append(out, row) != 0)
			return err_nomem(e);
	}
	if (json_array_size(out) == 0 && node != 0)
		return err_set(e, E_NOTFOUND,
		    "node %llu has no issuer %s that can be %s (see "
		    "`quorate issuer list`)",
		    (unsigned long long)node, word, state);
	if (json_array_size(out) > 0)
		return E_OK;
	return output_find(issuers, "name", word) != NULL
		   ? err_set(e, E_NOTFOUND,
			 "there is no issuer %s that can still be %s (see "
			 "`quorate issuer list`)",
			 word, state)
		   : nobody(issuers, "name", "issuer", word, e);
}

enum code view_check_name(
    json_t *view, const char *list, const char *word, struct err *e)
{
	json_t *row;
	enum code rc;

	if (strcmp(list, "nodes") == 0)
		return view_member(view, word, &row, e);
	if (strcmp(list, "issuers") != 0)
		return view_need(view, list, word, &row, e);
	rc = view_issuers(view, word, "", 0, row = json_array(), e);
	json_decref(row);
	return rc;
}

/* ---- Lists ---- */

uint64_t view_next_node(json_t *view)
{
	json_t *rows = json_object_get(view, "nodes"), *row;
	uint64_t most = 0;
	size_t i;

	json_array_foreach(rows, i, row) if (output_number(row, "id") > most)
	    most = output_number(row, "id");
	return most + 1;
}

json_t *view_live(json_t *view, const char *list)
{
	json_t *rows = json_object_get(view, list), *out = json_array(), *row;
	char name[40];
	size_t i;

	json_array_foreach(rows, i, row) if (!removed(row))
	    json_array_append(out, row);
	snprintf(name, sizeof(name), "live %s", list);
	json_object_set_new(view, name, out);
	return json_object_get(view, name);
}

bool server_name(struct span host, uint32_t port, char *out, size_t size)
{
	return host.len > 0 &&
	       snprintf(out, size,
		   memchr(host.p, ':', host.len) != NULL ? "[%.*s]:%u"
							 : "%.*s:%u",
		   SPAN_ARG(host), port) < (int)size;
}

bool view_node_server(json_t *node, char *out, size_t size)
{
	json_t *names = json_object_get(node, "api_addresses");
	const char *host = json_string_value(json_array_get(names, 0));

	return host != NULL &&
	       server_name(span_str(host),
		   (uint32_t)output_number(node, "api_port"), out, size);
}

static size_t host_len(const char *s)
{
	const char *colon = strrchr(s, ':'), *bracket = strrchr(s, ']');

	if (colon != NULL && (bracket == NULL || colon > bracket))
		return (size_t)(colon - s);
	return strlen(s);
}

bool server_same_host(const char *a, const char *b)
{
	return span_eq(span_of(a, host_len(a)), span_of(b, host_len(b)));
}

size_t view_spans(const json_t *list, struct span *out, size_t max)
{
	size_t n = 0;

	for (size_t i = 0; i < json_array_size(list) && n < max; i++) {
		const json_t *row = json_array_get(list, i);

		if (json_is_string(row))
			out[n++] = span_of(
			    json_string_value(row), json_string_length(row));
	}
	return n;
}
