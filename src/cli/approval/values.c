#include "cli/approval/values.h"

#include <string.h>

#include "base/text.h"
#include "ca/model/words.h"
#include "cli/cleanup.h"
#include "cli/policy/changes.h"
#include "pki/foreign/upstream_crl.h"

static void add_value(
    json_t *lines, const char *what, const char *was, const char *is)
{
	if (strcmp(was, is) != 0)
		(void)json_array_append_new(lines,
		    json_sprintf("Root: %s from %s to %s", what, was, is));
}

static struct span url_said(struct span url)
{
	return url.len > 0 ? url : span_str("its distribution point");
}

static void add_crl_urls(
    json_t *lines, const struct ca_upstream *was, const struct ca_upstream *is)
{
	struct pki_summary ca;

	for (size_t i = 0; i + 1 < is->certs_n; i++) {
		if (span_eq(was->urls[i], is->urls[i]))
			continue;
		pki_cert_summary(is->certs[i + 1], &ca);
		(void)json_array_append_new(lines,
		    json_sprintf("Root: URL of the CRL of %s from %.*s to %.*s",
			ca.name, SPAN_ARG(url_said(was->urls[i])),
			SPAN_ARG(url_said(is->urls[i]))));
	}
}

static void add_chain(
    json_t *lines, const struct ca_upstream *was, const struct ca_upstream *is)
{
	static const char *const anchors[] = {
	    "own (workloads trust only this CA)",
	    "corporate (workloads trust the corporate root)"};
	struct pki_summary had, has;
	char from[32], to[32];

	if (was->certs_n == 0 || is->certs_n == 0)
		return;
	add_value(lines, "trust anchor", anchors[ca_upstream_anchors(was)],
	    anchors[ca_upstream_anchors(is)]);
	pki_cert_summary(was->certs[was->certs_n - 1], &had);
	pki_cert_summary(is->certs[is->certs_n - 1], &has);
	add_value(lines, "corporate root", had.name, has.name);
	add_value(lines, "expiry of the chain",
	    time_said(from, was->not_after_s), time_said(to, is->not_after_s));
	add_crl_urls(lines, was, is);
}

static void add_addresses(struct buf *out, const struct ca_node *n)
{
	buf_printf(out, "peer %.*s, API port %u at ", SPAN_ARG(n->mesh_address),
	    n->api_port);
	for (size_t i = 0; i < n->api_addresses_n; i++)
		buf_printf(out, "%s%.*s", i > 0 ? "," : "",
		    SPAN_ARG(n->api_addresses[i]));
}

static void add_node(
    json_t *lines, const struct ca_node *was, const struct ca_node *is)
{
	CLEANUP(buf_free) struct buf had = {0}, has = {0};

	if (was == NULL || is->removed)
		return;
	add_addresses(&had, was);
	add_addresses(&has, is);
	if (!span_eq(buf_span(&had), buf_span(&has)))
		(void)json_array_append_new(lines,
		    json_sprintf("Node %llu: addresses from (%.*s) to (%.*s)",
			(unsigned long long)is->id, SPAN_ARG(had),
			SPAN_ARG(has)));
}

static void add_operator(
    json_t *lines, const struct ca_operator *was, const struct ca_operator *is)
{
	char had[WORDS_MAX], has[WORDS_MAX];

	if (is->removed)
		return;
	(void)words_text(role_words, is->roles, has);
	if (was == NULL || was->removed)
		(void)json_array_append_new(
		    lines, json_sprintf("Operator %.*s: role %s",
			       SPAN_ARG(is->name), has));
	else if (was->roles != is->roles)
		(void)json_array_append_new(
		    lines, json_sprintf("Operator %.*s: role from %s to %s",
			       SPAN_ARG(is->name),
			       words_text(role_words, was->roles, had), has));
}

static void add_members(
    json_t *lines, const struct ca_view *was, const struct ca_view *is)
{
	for (size_t i = 0; i < is->nodes_n; i++)
		add_node(
		    lines, ca_view_node(was, is->nodes[i].id), &is->nodes[i]);
	for (size_t i = 0; i < is->operators_n; i++)
		add_operator(lines,
		    ca_view_operator(was, is->operators[i].spki),
		    &is->operators[i]);
}

json_t *values_of(struct session *s, const struct checks *k)
{
	CLEANUP(ca_replay_closep) struct ca_replay *copy = NULL;
	json_t *lines = json_array();
	const struct ca_view *was, *is;
	struct err why;
	enum code rc = session_keep(s, lines, &why);

	if (rc == E_OK)
		rc = checks_copy_trust(&copy, s, k, &why);
	if (rc == E_OK)
		rc = ca_replay_suppose_all(copy, k->commands, k->n, &why);
	if (rc == E_OK && (rc = ca_replay_view(s->trust, &was, &why)) == E_OK &&
	    (rc = ca_replay_view(copy, &is, &why)) == E_OK) {
		rc = changes_add(lines, was, is, &why);
		add_chain(lines, &was->upstream, &is->upstream);
		add_members(lines, was, is);
	}
	return rc == E_OK ? lines : NULL;
}
