#include "ca/model/cluster_change.h"

bool cluster_keeps_namespaces(
    const struct ca_cluster *had, const struct ca_cluster *has)
{
	bool same = !has->removed && had->namespaces_n == has->namespaces_n;

	for (size_t i = 0; same && i < had->namespaces_n; i++)
		same = span_eq(had->namespaces[i], has->namespaces[i]);
	return same;
}

static bool has_audience(const struct ca_cluster *c, struct span audience)
{
	for (size_t i = 0; i < c->audiences_n; i++)
		if (span_eq(c->audiences[i], audience))
			return true;
	return false;
}

static bool keeps_a_key(
    const struct ca_cluster *had, const struct ca_cluster *has)
{
	for (size_t i = 0; i < had->keys_n; i++)
		for (size_t k = 0; k < has->keys_n; k++)
			if (span_eq(had->keys[i].spki, has->keys[k].spki))
				return true;
	return had->keys_n == 0 || has->keys_by_node;
}

bool cluster_keeps_tokens(
    const struct ca_cluster *had, const struct ca_cluster *has)
{
	for (size_t i = 0; i < had->audiences_n; i++)
		if (!has_audience(has, had->audiences[i]))
			return false;
	return keeps_a_key(had, has) &&
	       (had->token_review || !has->token_review) &&
	       (has->issuer.len == 0 || span_eq(had->issuer, has->issuer));
}
