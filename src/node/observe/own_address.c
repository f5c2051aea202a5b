/* own_address.c -- Raises the alarms about addresses, each with its command. */
#include "node/observe/own_address.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/log_event.h"
#include "base/metrics.h"
#include "datadir/address.h"
#include "json/balancer.h"
#include "kube/balancer.h"
#include "node/core/node.h"
#include "node/raft/moves.h"

#define ALARM_SIZE sizeof(((struct front_status *)NULL)->alarms[0])

struct own_address {
	struct balancer *balancer; /* NULL: node.yaml has the address */
	json_t *service;           /* the last answer; NULL: none yet */
	struct buf command;        /* of the alarm */
	char alarm[ALARM_SIZE];
};

/* ---- The command ---- */

static void add_word(struct buf *out, struct span word)
{
	bool plain = word.len > 0;

	for (size_t i = 0; i < word.len; i++)
		plain &= isalnum(word.p[i]) ||
			 (word.p[i] != '\0' && strchr(".:-_", word.p[i]));
	buf_add_str(out, plain ? " " : " '");
	for (size_t i = 0; i < word.len; i++)
		if (word.p[i] == '\'')
			buf_add_str(out, "'\\''");
		else
			buf_add_u8(out, isprint(word.p[i]) ? word.p[i] : '?');
	buf_add_str(out, plain ? "" : "'");
}

static bool same_api_addresses(
    const struct ca_address *a, const struct ca_address *b)
{
	struct ca_address like_b = *a;

	like_b.mesh_address = b->mesh_address;
	like_b.api_port = b->api_port;
	return ca_address_same(&like_b, b);
}

void own_address_command(
    struct buf *out, const struct ca_address *from, const struct ca_address *to)
{
	struct ca_address moved = *from;
	struct buf peer = {0};

	buf_printf(out, "quorate member set-address %llu",
	    (unsigned long long)from->node);
	ca_address_move(
	    &moved, from->api_addresses[0], to->api_addresses[0], &peer);
	if (same_api_addresses(&moved, to)) {
		add_word(out, to->api_addresses[0]);
	} else {
		moved = *from;
		for (size_t i = 0; i < to->api_addresses_n; i++) {
			buf_add_str(out, " --api-address");
			add_word(out, to->api_addresses[i]);
		}
	}
	if (!span_eq(moved.mesh_address, to->mesh_address)) {
		buf_add_str(out, " --peer-address");
		add_word(out, to->mesh_address);
	}
	if (from->api_port != to->api_port)
		buf_printf(out, " --api-port %u", to->api_port);
	buf_free(&peer);
}

/* A command is given whole or not at all. */
static void write_alarm(char *out, size_t size, const char *what,
    const struct buf *command, const char *otherwise)
{
	if (command->failed || snprintf(out, size, "%s %.*s", what,
				   SPAN_ARG(buf_span(command))) >= (int)size)
		(void)snprintf(out, size, "%s %s", what, otherwise);
}

/* ---- This node ---- */

/* With a load balancer, `advertise` is only the address that it had when the
 * node joined.  Returns the Service's address, or NULL. */
static const char *wanted(const struct node *n, const struct ca_node *self,
    struct ca_address *out, struct buf *peer)
{
	const struct config *c = &n->datadir.config;
	const char *at = json_balancer_address(
	    n->own_address->service, self->api_addresses[0]);

	datadir_address(c, out);
	if (at != NULL && !address_is_host(span_str(at)))
		at = NULL;
	if (n->own_address->balancer != NULL)
		ca_address_move(out, span_str(c->advertise),
		    at != NULL ? span_str(at) : self->api_addresses[0], peer);
	return at;
}

static void raise_alarm(struct node *n, const struct ca_address *logged,
    const struct ca_address *want, const char *balancer)
{
	struct own_address *o = n->own_address;
	bool by_service =
	    balancer != NULL &&
	    !address_same_host(span_str(balancer), logged->api_addresses[0]);
	struct buf command = {0};
	char what[160];

	if (n->view->level < CA_LEVEL_1_1)
		buf_add_str(&command, "quorate upgrade finalize && ");
	own_address_command(&command, logged, want);
	(void)snprintf(what, sizeof(what),
	    "this node's %s has other addresses than the log; %s, run",
	    by_service ? "Service" : "configuration",
	    moves_has(n, n->id) ? "a change waits for a quorum; to repeat it"
				: "if they are right");
	write_alarm(o->alarm, sizeof(o->alarm), what, &command,
	    "the quorate member set-address in the log event address_kept");
	if (!command.failed &&
	    !span_eq(buf_span(&command), buf_span(&o->command)))
		log_event(EV_address_kept,
		    "registered=%.*s configured=%.*s command=\"%.*s\"",
		    SPAN_ARG(logged->mesh_address),
		    SPAN_ARG(want->mesh_address), SPAN_ARG(buf_span(&command)));
	buf_free(&o->command);
	o->command = command;
}

static bool any_stranded(const struct node *n)
{
	for (size_t i = 0; n->view != NULL && i < n->view->nodes_n; i++)
		if (moves_stranded(n, n->view->nodes[i].id) != NULL)
			return true;
	return false;
}

void own_address_check(struct node *n)
{
	struct own_address *o = n->own_address;
	const struct ca_node *self = node_self(n);
	json_t *service = o->balancer ? balancer_take(o->balancer) : NULL;
	struct ca_address logged, want;
	struct buf peer = {0};
	const char *at;

	if (service != NULL) {
		json_decref(o->service);
		o->service = service;
	}
	o->alarm[0] = '\0';
	if (self != NULL && !self->removed) {
		ca_address_of(&logged, self);
		at = wanted(n, self, &want, &peer);
		if (!peer.failed && want.api_addresses_n > 0 &&
		    !ca_address_same(&logged, &want))
			raise_alarm(n, &logged, &want, at);
	}
	if (o->alarm[0] == '\0')
		buf_free(&o->command);
	metric_set(M_address_differs, o->alarm[0] != '\0' || any_stranded(n));
	buf_free(&peer);
}

const char *own_address_alarm(const struct node *n)
{
	return n->own_address == NULL ? "" : n->own_address->alarm;
}

enum code own_address_start(struct node *n, struct err *e)
{
	const struct config *c = &n->datadir.config;

	if ((n->own_address = calloc(1, sizeof(*n->own_address))) == NULL)
		return err_nomem(e);
	if (c->kubernetes_server[0] == '\0' ||
	    c->kubernetes_load_balancer[0] == '\0')
		return E_OK;
	return balancer_start(&n->own_address->balancer, c->kubernetes_server,
	    c->kubernetes_credentials, c->kubernetes_load_balancer, e);
}

void own_address_close(struct node *n)
{
	struct own_address *o = n->own_address;

	if (o == NULL)
		return;
	balancer_stop(o->balancer);
	json_decref(o->service);
	buf_free(&o->command);
	free(o);
	n->own_address = NULL;
}

/* ---- Any node ---- */

bool own_address_stranded(
    const struct node *n, const struct ca_node *one, char *out, size_t size)
{
	const struct ca_address *hint = moves_stranded(n, one->id);
	struct ca_address logged;
	struct buf command = {0};
	char what[160];

	if (hint == NULL)
		return false;
	ca_address_of(&logged, one);
	own_address_command(&command, &logged, hint);
	(void)snprintf(what, sizeof(what),
	    "the new address of node %llu is in use, but its command expired "
	    "or became stale before it was logged: run",
	    (unsigned long long)one->id);
	write_alarm(
	    out, size, what, &command, "quorate member set-address again");
	buf_free(&command);
	return true;
}
