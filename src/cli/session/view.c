#include "cli/session/view.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/text.h"
#include "base/values.h"
#include "cli/term/look.h"
#include "cli/term/near.h"
#include "json/json.h"

/* Nothing has that name.  n has tried all that there are. */
static enum code nobody(const struct near *n, const char *what, struct err *e)
{
	char hint[NEAR_SIZE];

	return err_set(e, E_NOTFOUND,
	    "there is no %s %s%s `quorate %s list` shows them", what, n->word,
	    n->best != NULL ? near_hint(n, hint) : ":",
	    strcmp(what, "node") == 0 ? "member" : what);
}

/* ---- Clusters, operators and profiles ---- */

const struct ca_cluster *view_cluster(const struct ca_view *v, const char *name)
{
	const struct ca_cluster *c = ca_view_cluster(v, span_str(name));

	return c != NULL && !c->removed ? c : NULL;
}

enum code view_need_cluster(const struct ca_view *v, const char *name,
    const struct ca_cluster **out, struct err *e)
{
	struct near near = {.word = name};

	if ((*out = view_cluster(v, name)) != NULL)
		return E_OK;
	for (size_t i = 0; i < v->clusters_n; i++)
		if (!v->clusters[i].removed)
			near_try_span(&near, v->clusters[i].name);
	return nobody(&near, "cluster", e);
}

enum code view_need_operator(const struct ca_view *v, const char *name,
    const struct ca_operator **out, struct err *e)
{
	struct near near = {.word = name};

	for (size_t i = 0; i < v->operators_n; i++) {
		*out = &v->operators[i];
		if ((*out)->removed)
			continue;
		if (span_eq_str((*out)->name, name))
			return E_OK;
		near_try_span(&near, (*out)->name);
	}
	return nobody(&near, "operator", e);
}

enum code view_need_profile(
    const struct ca_view *v, const char *name, struct err *e)
{
	struct near near = {.word = name};

	if (ca_view_profile(v, span_str(name)) != NULL)
		return E_OK;
	for (size_t i = 0; i < v->profiles_n; i++)
		near_try_span(&near, v->profiles[i].name);
	return nobody(&near, "profile", e);
}

/* ---- Nodes ---- */

enum code view_member(const struct ca_view *v, const char *word,
    const struct ca_node **out, struct err *e)
{
	struct near near = {.word = word};
	size_t n = 0;
	char *end;
	uint64_t id = strtoull(word, &end, 10);

	*out = end != word && *end == '\0' ? ca_view_node(v, id) : NULL;
	if (*out != NULL && !(*out)->removed)
		return E_OK;
	for (size_t i = 0; i < v->nodes_n; i++) {
		if (v->nodes[i].removed)
			continue;
		near_try_span(&near, v->nodes[i].cluster);
		if (span_eq_str(v->nodes[i].cluster, word)) {
			*out = &v->nodes[i];
			n++;
		}
	}
	if (n > 1)
		return err_set(e, E_CONFLICT,
		    "cluster %s has %zu nodes: give an id (`quorate member "
		    "list` shows them)",
		    word, n);
	return n == 1 ? E_OK : nobody(&near, "node", e);
}

uint64_t view_next_node(const struct ca_view *v)
{
	uint64_t most = 0;

	for (size_t i = 0; i < v->nodes_n; i++)
		if (v->nodes[i].id > most)
			most = v->nodes[i].id;
	return most + 1;
}

/* ---- Issuers ---- */

/* As tables show it, or longer. */
static bool is_key_id(const struct ca_issuer *is, const char *word)
{
	char digits[2 * CA_KEY_ID_LEN + 1], id[2 * CA_KEY_ID_LEN + 1];
	size_t len = hex_spelled(digits, sizeof(digits), span_str(word));

	hex_encode(id, is->key_id, CA_KEY_ID_LEN);
	return len >= LOOK_HASH_LEN && strncmp(id, digits, len) == 0;
}

/* A node has one for each year, and an istiod may still sign with the CA before
 * its last one. */
static bool is_meant(
    const struct ca_issuer *is, const char *word, enum ca_issuer_state to)
{
	if (is_key_id(is, word))
		return true;
	if (!span_eq_str(is->name, word))
		return false;
	/* A selection also takes what others renewed of an ended issuer's. */
	return to == CA_ISSUER_ACTIVE ||
	       (is->state != to && is->state != CA_ISSUER_REVOKED &&
		   is->not_after_s > clock_unix_ms() / 1000);
}

static enum code no_issuer(const struct ca_view *v, const char *word,
    enum ca_issuer_state to, uint64_t node, struct err *e)
{
	struct near near = {.word = word};

	if (node != 0)
		return err_set(e, E_NOTFOUND,
		    "node %llu has no issuer %s that can be %s (see "
		    "`quorate issuer list`)",
		    (unsigned long long)node, word, issuer_state_name(to));
	for (size_t i = 0; i < v->issuers_n; i++) {
		if (span_eq_str(v->issuers[i].name, word))
			return err_set(e, E_NOTFOUND,
			    "there is no issuer %s that can still be %s (see "
			    "`quorate issuer list`)",
			    word, issuer_state_name(to));
		near_try_span(&near, v->issuers[i].name);
	}
	return nobody(&near, "issuer", e);
}

enum code view_issuers(const struct ca_view *v, const char *word,
    enum ca_issuer_state to, uint64_t node, struct named_issuers *out,
    struct err *e)
{
	out->n = 0;
	for (size_t i = 0; i < v->issuers_n; i++) {
		const struct ca_issuer *is = &v->issuers[i];

		if (!is_meant(is, word, to) || (node != 0 && is->node != node))
			continue;
		if (to != CA_ISSUER_ACTIVE && out->n > 0 &&
		    out->at[0]->node != is->node)
			return err_set(e, E_CONFLICT,
			    "issuers of several nodes are named %s: add "
			    "--node ID (`quorate issuer list` shows it)",
			    word);
		if (out->n == VIEW_ISSUERS_MAX)
			return err_set(e, E_INVAL,
			    "more than %d issuers are named %s: give a key ID",
			    VIEW_ISSUERS_MAX, word);
		out->at[out->n++] = is;
	}
	return out->n > 0 ? E_OK : no_issuer(v, word, to, node, e);
}

enum code view_check_name(
    const struct ca_view *v, const char *list, const char *word, struct err *e)
{
	const struct ca_operator *op;
	const struct ca_cluster *cluster;
	const struct ca_node *node;
	struct named_issuers issuers;

	if (strcmp(list, "nodes") == 0)
		return view_member(v, word, &node, e);
	if (strcmp(list, "clusters") == 0)
		return view_need_cluster(v, word, &cluster, e);
	if (strcmp(list, "operators") == 0)
		return view_need_operator(v, word, &op, e);
	if (strcmp(list, "profiles") == 0)
		return view_need_profile(v, word, e);
	return view_issuers(v, word, CA_ISSUER_ACTIVE, 0, &issuers, e);
}

/* ---- Servers ---- */

bool server_name(struct span host, uint32_t port, char *out, size_t size)
{
	return host.len > 0 &&
	       snprintf(out, size,
		   memchr(host.p, ':', host.len) != NULL ? "[%.*s]:%u"
							 : "%.*s:%u",
		   SPAN_ARG(host), port) < (int)size;
}

bool view_node_server(const struct ca_node *n, char *out, size_t size)
{
	return n->api_addresses_n > 0 &&
	       server_name(n->api_addresses[0], n->api_port, out, size);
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
