/* init_chart.c -- Talks to the first node through its Secret. */
#include "cli/founding/init_chart.h"

#include <string.h>

#include "base/clock.h"
#include "cli/session/view.h"
#include "json/json.h"

enum code init_chart_ask(void *ctx, const uint8_t root_sha256[SHA256_LEN],
    struct join_request *out, struct buf *token, struct err *e)
{
	struct kube_node *k = ctx;
	CLEANUP(join_token_free) struct join_token t = {0};
	enum code rc;

	(void)snprintf(t.trust_domain, sizeof(t.trust_domain), "%s",
	    k->config.trust_domain);
	(void)snprintf(t.cluster, sizeof(t.cluster), "%s", k->config.cluster);
	memcpy(t.root, root_sha256, sizeof(t.root));
	random_bytes(t.secret, sizeof(t.secret));
	rc = kube_node_invite(k, &t, e);
	if (rc == E_OK)
		rc = kube_node_request(k, &t, out, e);
	return rc == E_OK ? join_token_format(token, &t, e) : rc;
}

/* A colleague may have founded on that node meanwhile.  init needs no route to
 * the node, so only an answer under another root is an error.  Nothing
 * authenticates that answer. */
static enum code check_root(
    struct kube_node *k, struct span answer, struct err *e)
{
	const struct client_request r = {.method = "GET", .path = "/v1/bundle"};
	struct client_answer bundle = {0};
	struct join_token t = {0};
	struct client *c = NULL;
	char host[256], name[300];
	const char *server = name;
	json_auto_t *founding = NULL;
	struct err why = {0};
	bool other =
	    json_need_object(answer, &founding, &why) == E_OK &&
	    join_token_parse(json_text(founding, "token"), &t, &why) == E_OK &&
	    kube_node_host(k, host, &why) == E_OK &&
	    server_name(
		span_str(host), k->config.port_https, name, sizeof(name)) &&
	    client_open(&c,
		&(struct client_options){
		    .servers = &server, .servers_n = 1, .root_sha256 = t.root},
		&why) == E_OK &&
	    client_call_at(c, 0, &r, &bundle, &why) == E_DENIED;

	client_answer_free(&bundle);
	client_close(c);
	join_token_free(&t);
	return other
		   ? err_set(e, E_CONFLICT,
			 "either the node in context %s runs under another "
			 "root, or the connection to %s is intercepted; if a "
			 "colleague has founded the trust domain, ask them to "
			 "add you as an operator, and otherwise add that "
			 "address to NO_PROXY and run this again",
			 k->kubectl.context, host)
		   : E_OK;
}

enum code init_chart_hand_over(
    struct kube_node *k, const char *admin, struct err *e)
{
	CLEANUP(buf_free) struct buf answer = {0};
	enum code rc = datadir_get(admin, DATADIR_FOUNDING, &answer, e);

	/* The node deletes the Secret after a colleague's answer too. */
	if (rc == E_OK &&
	    (rc = kube_node_answer(k, buf_span(&answer), e)) == E_OK)
		rc = check_root(k, buf_span(&answer), e);
	return rc == E_OK ? datadir_drop(admin, DATADIR_FOUNDING, e) : rc;
}
