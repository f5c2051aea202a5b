/* member_address.c -- Works out a node's new addresses from the command line or
 * its Helm release, checks them, and signs them. */
#include "cli/members/member_address.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/shown.h"
#include "base/text.h"
#include "ca/apply/address.h"
#include "ca/apply/upgrade.h"
#include "cli/change/change.h"
#include "cli/kube/kube_node.h"
#include "cli/change/address.h"
#include "cli/change/order.h"
#include "cli/change/order_optional.h"
#include "cli/cleanup.h"
#include "cli/session/view.h"
#include "cli/term/output.h"
#include "datadir/address.h"
#include "json/balancer.h"
#include "json/json.h"
#include "wire/wire.h"

struct request {
	const char *node;        /* an ID or a cluster's name */
	struct span host;        /* the operand ADDRESS; or empty */
	struct ca_address given; /* what is empty or 0 stays as it is */
	struct kube_node chart;  /* given may borrow from it */
	struct buf peer;
};

/* ---- What is asked for ---- */

static enum code check_host(struct span host, struct err *e)
{
	char shown[TEXT_SHOWN_MAX];

	return address_is_host(host)
		   ? E_OK
		   : cli_usage(e,
			 "\"%s\" is not a lower-case DNS name or the IP "
			 "address of a host; write it without brackets or a "
			 "port (see --peer-address and --api-port)",
			 text_shown(shown, host));
}

static enum code take_options(
    struct request *r, const struct cli_args *a, struct err *e)
{
	const char *peer = cli_value(a, "--peer-address");
	const char *port = cli_value(a, "--api-port");
	struct ca_address *to = &r->given;
	uint64_t number = 0;
	struct span host;
	uint32_t peer_port;
	enum code rc = cli_list(a, "--api-address", to->api_addresses,
	    CA_LIST_MAX, &to->api_addresses_n, e);

	if (rc != E_OK)
		return rc;
	if (port != NULL && (!decimal_read(span_str(port), &number) ||
				number == 0 || number > UINT16_MAX))
		return cli_usage(e, "--api-port needs a port from 1 to 65535");
	to->api_port = (uint32_t)number;
	if (peer != NULL && !address_split(span_str(peer), &host, &peer_port))
		return cli_usage(e, "--peer-address needs HOST:PORT, with an "
				    "IPv6 address in brackets");
	if (peer != NULL)
		to->mesh_address = span_str(peer);
	if (a->operands_n < 2)
		return E_OK;
	r->host = span_str(a->operands[1]);
	return check_host(r->host, e);
}

static enum code read_service(struct kube_node *k, struct err *e)
{
	const char *name = k->config.kubernetes_load_balancer, *at;
	json_auto_t *service = NULL;
	enum code rc = kubectl_get(&k->kubectl, "service", name, &service, e);

	if (rc != E_OK)
		return rc;
	at = json_balancer_address(service, SPAN_EMPTY);
	if (at == NULL || !address_is_host(span_str(at)))
		rc = err_set(e, E_UNAVAILABLE,
		    "the load balancer of Service %s has no usable address "
		    "yet; wait for one, or set the chart's value `address`",
		    name);
	else
		rc = config_set(&k->config, "advertise", at, e);
	return rc;
}

/* The addresses with which that release's node would join today. */
static enum code take_chart(struct request *r, const struct cli_args *a,
    const struct session *s, struct err *e)
{
	struct config *c = &r->chart.config;
	enum code rc = kube_node_open(&r->chart, a, e);

	if (rc != E_OK)
		return rc;
	if (!span_eq_str(buf_span(&s->trust_domain), c->trust_domain))
		return err_set(e, E_CONFLICT,
		    "the release in that context is for trust domain %s, not "
		    "%.*s; check --kube-context and --identity",
		    c->trust_domain, SPAN_ARG(buf_span(&s->trust_domain)));
	if (c->advertise[0] == '\0' && c->kubernetes_load_balancer[0] != '\0')
		rc = read_service(&r->chart, e);
	if (rc != E_OK || (rc = config_check(c, e)) != E_OK)
		return rc;
	datadir_address(c, &r->given);
	if (r->node == NULL)
		r->node = c->cluster;
	return E_OK;
}

static enum code take_words(
    struct request *r, const struct cli_args *a, struct err *e)
{
	const struct ca_address *to = &r->given;
	enum code rc = take_options(r, a, e);
	bool any = r->host.len > 0 || to->mesh_address.len > 0 ||
		   to->api_addresses_n > 0 || to->api_port != 0;

	r->node = a->operands_n > 0 ? a->operands[0] : NULL;
	if (rc != E_OK)
		return rc;
	if (kube_node_is_meant(a) && any)
		return cli_usage(e, "--kube-context takes the addresses from "
				    "the Helm release; give no others");
	if (!kube_node_is_meant(a) && (r->node == NULL || !any))
		return cli_usage(e, "give the node and its new address, or "
				    "--kube-context CONTEXT");
	return E_OK;
}

/* ---- The command ---- */

static void fill(
    struct ca_address *to, struct request *r, const struct ca_node *node)
{
	const struct ca_address *given = &r->given;
	uint64_t now_ms = clock_unix_ms();

	ca_address_of(to, node);
	to->revision = now_ms > to->revision ? now_ms : to->revision + 1;
	if (r->host.len > 0)
		ca_address_move(to, node->api_addresses[0], r->host, &r->peer);
	if (given->mesh_address.len > 0)
		to->mesh_address = given->mesh_address;
	if (given->api_port != 0)
		to->api_port = given->api_port;
	if (given->api_addresses_n > 0) {
		to->api_addresses_n = given->api_addresses_n;
		memcpy(to->api_addresses, given->api_addresses,
		    sizeof(to->api_addresses));
	}
}

static enum code find_node(const struct request *r, const struct ca_view *v,
    const struct ca_node **out, struct err *e)
{
	const char *cluster = r->chart.config.cluster;
	enum code rc = view_member(v, r->node, out, e);

	if (rc != E_OK)
		return rc;
	if (cluster != NULL && !span_eq_str((*out)->cluster, cluster))
		return err_set(e, E_CONFLICT,
		    "node %llu is in cluster %.*s, but the release in that "
		    "context is for cluster %s",
		    (unsigned long long)(*out)->id, SPAN_ARG((*out)->cluster),
		    cluster);
	return E_OK;
}

/* A wrong address can cost the quorum. */
static enum code check(const struct cli_args *a, struct session *s,
    const struct ca_view *v, const struct ca_address *to, struct err *e)
{
	const struct ca_node *node = ca_view_node(v, to->node);
	enum code rc =
	    ca_level_check(v->level, CA_LEVEL_1_1, "a change of address", e);

	if (rc != E_OK ||
	    (rc = ca_address_check(v, to, clock_unix_ms(), e)) != E_OK)
		return rc;
	if ((rc = s->change->steps->review(
		 s, s->change->commands, 1, false, e)) != E_OK ||
	    cli_flag(a, "--force") || address_probe(s, node, to, e) == E_OK)
		return rc;
	return err_wrap(e, E_UNAVAILABLE,
	    "nothing was changed, because node %llu does not answer at that "
	    "address with its own key; if the address is right and the node is "
	    "down or out of your reach, add --force",
	    (unsigned long long)node->id);
}

static bool has_addresses(const struct ca_node *n, const struct ca_address *a)
{
	bool same = span_eq(n->mesh_address, a->mesh_address) &&
		    n->api_port == a->api_port &&
		    n->api_addresses_n == a->api_addresses_n;

	for (size_t i = 0; same && i < a->api_addresses_n; i++)
		same = span_eq(n->api_addresses[i], a->api_addresses[i]);
	return same;
}

/* Without a quorum or with --force, the same addresses take back a change that
 * is not logged. */
static bool is_in_effect(
    const struct cli_args *a, const struct session *s, const struct ca_view *v)
{
	const struct ca_address *to = &s->change->commands[0].u.set_address;

	return s->local == NULL && !cli_flag(a, "--force") &&
	       has_addresses(ca_view_node(v, to->node), to);
}

static enum code sign_and_submit(struct cli_args *a, struct session *s,
    const struct ca_view *v, struct err *e)
{
	uint32_t wanted = ca_signatures_for(&v->policy, s->change->commands, 1);
	CLEANUP(wire_freep) struct wire_memory *mem = NULL;
	CLEANUP(buf_free) struct buf msg = {0};
	struct ca_envelope env;
	enum code rc = pki_envelope_sign(&msg, s->key,
	    buf_span(&s->trust_domain), ca_address_base(v),
	    clock_unix_ms() + ORDER_LIFE_MS, s->change->commands, 1, e);

	if (rc == E_OK)
		rc = wire_envelope_decode(buf_span(&msg), &env, &mem, e);
	if (rc == E_OK && wanted <= 1)
		rc = address_submit(a, s, &env, buf_span(&msg), NULL, e);
	else if (rc == E_OK && !is_in_effect(a, s, v))
		rc = order_put(s, buf_span(&msg), SPAN_EMPTY, wanted, e);
	else if (rc == E_OK &&
		 (rc = address_confirm(a, s, ca_address_in(&env), e)) == E_OK)
		order_optional_keep(s, buf_span(&msg));
	return rc;
}

static enum code run(struct request *r, struct cli_args *a, struct err *e)
{
	const struct ca_node *node = NULL;
	const struct ca_view *v;
	struct ca_address *to;
	struct session *s;
	enum code rc = take_words(r, a, e);

	if (rc != E_OK ||
	    (rc = session_open(&s, a, SESSION_OPERATOR, e)) != E_OK ||
	    (kube_node_is_meant(a) && (rc = take_chart(r, a, s, e)) != E_OK))
		return rc;
	rc = address_connect(s,
	    r->given.api_addresses_n > 0 ? r->given.api_addresses[0] : r->host,
	    r->given.api_port, e);
	if (rc != E_OK || (rc = session_trust(s, &v, e)) != E_OK ||
	    (rc = find_node(r, v, &node, e)) != E_OK)
		return rc;
	s->change->commands[0].kind = CA_ADMIN_SET_ADDRESS;
	s->change->commands[0].force =
	    false; /* --force means nothing to the log */
	to = &s->change->commands[0].u.set_address;
	fill(to, r, node);
	if ((rc = buf_check(&r->peer, e)) != E_OK ||
	    (rc = check(a, s, v, to, e)) != E_OK)
		return rc;
	return sign_and_submit(a, s, v, e);
}

enum code member_set_address(struct cli_args *a, struct err *e)
{
	struct request *r = calloc(1, sizeof(*r));
	enum code rc;

	if (r == NULL)
		return err_nomem(e);
	rc = run(r, a, e);
	kube_node_close(&r->chart);
	buf_free(&r->peer);
	free(r);
	return rc;
}
