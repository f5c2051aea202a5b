/* address.c -- Changes the addresses of a node, and nothing else of it. */
#include "ca/apply/address.h"

#include <string.h>

#include "base/shown.h"
#include "ca/apply/upgrade.h"
#include "ca/internal.h"

const struct ca_address *ca_address_in(const struct ca_envelope *env)
{
	return env->commands_n == 1 &&
		       env->commands[0].kind == CA_ADMIN_SET_ADDRESS
		   ? &env->commands[0].u.set_address
		   : NULL;
}

struct span ca_address_base(const struct ca_view *v)
{
	for (size_t i = 0; i < v->nodes_n; i++)
		if (v->nodes[i].moved.revision != 0 &&
		    v->nodes[i].moved.index == v->trust_index)
			return span_of(v->nodes[i].moved.base, SHA256_LEN);
	return span_of(v->chain, SHA256_LEN);
}

/* Joining accepts more names than this command, so a node may keep its own. */
static bool had_name(const struct ca_node *n, struct span name)
{
	for (size_t i = 0; i < n->api_addresses_n; i++)
		if (span_eq(n->api_addresses[i], name))
			return true;
	return false;
}

static bool check_syntax(
    const struct ca_node *n, const struct ca_address *a, struct ca_result *out)
{
	char shown[TEXT_SHOWN_MAX];
	struct span host;
	uint32_t port;

	if (!span_eq(a->mesh_address, n->mesh_address) &&
	    (!address_split(a->mesh_address, &host, &port) ||
		!address_is_host(host)))
		return forbid(out, CA_BAD_FORMAT,
		    "peer address \"%s\" is not HOST:PORT with a lower-case "
		    "DNS name or an IP address, and a port from 1 to 65534",
		    text_shown(shown, a->mesh_address));
	if (a->api_addresses_n == 0 || a->api_port == 0 ||
	    a->api_port > UINT16_MAX)
		return forbid(out, CA_BAD_FORMAT,
		    "a node needs at least one API address, and an API port "
		    "from 1 to 65535");
	for (size_t i = 0; i < a->api_addresses_n; i++)
		if (!address_is_host(a->api_addresses[i]) &&
		    !had_name(n, a->api_addresses[i]))
			return forbid(out, CA_BAD_FORMAT,
			    "API address \"%s\" is not a lower-case DNS name "
			    "or an IP address of a host; write it without a "
			    "port",
			    text_shown(shown, a->api_addresses[i]));
	return true;
}

static bool check(const struct ca_view *v, const struct ca_address *a,
    uint64_t now_ms, struct ca_result *out)
{
	const struct ca_node *n = ca_view_node(v, a->node);

	if (!check_level(v->level, CA_LEVEL_1_1, "a change of address",
		CA_BAD_FORMAT, out))
		return false;
	if (n == NULL || n->removed)
		return forbid(out, CA_NOT_FOUND, "there is no node %llu",
		    (unsigned long long)a->node);
	if (a->revision <= n->moved.revision)
		return forbid(out, CA_CONFLICT,
		    "the log already has this or a later change of the "
		    "addresses of node %llu; see `quorate member list`",
		    (unsigned long long)a->node);
	/* Otherwise one command could prevent all later ones. */
	if (a->revision > now_ms + CA_ENVELOPE_LIFE_MAX_MS)
		return forbid(out, CA_BAD_FORMAT,
		    "the command was signed more than a day in the future; "
		    "compare this machine's clock with the nodes'");
	return check_syntax(n, a, out);
}

enum code ca_address_check(const struct ca_view *v, const struct ca_address *a,
    uint64_t now_ms, struct err *e)
{
	struct ca_result r = {0};

	return check(v, a, now_ms, &r) ? E_OK : err_set(e, r.code, "%s", r.why);
}

enum code ca_address_hint_check(const struct ca *ca, const struct ca_view *v,
    const struct ca_envelope *env, uint64_t now_ms, struct err *e)
{
	const struct ca_address *a = ca_address_in(env);
	struct ca_result r = {0};

	if (a == NULL)
		return err_set(
		    e, E_INVAL, "the request is not a change of address");
	if (!span_eq(env->trust_domain, v->trust_domain))
		return err_set(
		    e, E_DENIED, "the command is for another trust domain");
	return check(v, a, now_ms, &r) && check_signatures(ca, v, env, &r)
		   ? E_OK
		   : err_set(e, r.code, "%s", r.why);
}

enum code address_set(struct ca *ca, const struct ca_view *v,
    const struct ca_admin *c, struct ca_result *out, struct err *e)
{
	const struct ca_address *a = &c->u.set_address;
	struct ca_node next;

	if (!check(v, a, ca->meta.time_ms, out))
		return E_OK;
	next = *ca_view_node(v, a->node);
	ca_address_give(&next, a);
	next.moved.revision = a->revision;
	next.moved.index = ca->at;
	memcpy(next.moved.base, ca_address_base(v).p, SHA256_LEN);
	return put_node(ca, &next, e);
}
