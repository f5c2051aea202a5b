/* init_chart.c -- Talks to the first node through its Secret. */
#include "cli/founding/init_chart.h"

#include <string.h>

#include "base/clock.h"
#include "cli/session/view.h"
#include "cli/term/output.h"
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

/* E_DENIED: the answer, which nothing authenticates, has another root. */
static enum code ask_under_root(
    struct kube_node *k, struct span answer, struct err *e)
{
	const struct client_request r = {.method = "GET", .path = "/v1/bundle"};
	CLEANUP(join_token_free) struct join_token t = {0};
	struct client_answer bundle = {0};
	struct client *c = NULL;
	char host[256], name[300];
	const char *server = name;
	json_auto_t *founding = NULL;
	enum code rc = json_need_object(answer, &founding, e);

	if (rc == E_OK)
		rc = join_token_parse(json_text(founding, "token"), &t, e);
	if (rc == E_OK)
		rc = kube_node_host(k, host, e);
	if (rc == E_OK && !server_name(span_str(host), k->config.port_https,
			      name, sizeof(name)))
		rc = err_set(e, E_INVAL, "its address is not valid");
	if (rc == E_OK)
		rc = client_open(&c,
		    &(struct client_options){.servers = &server,
			.servers_n = 1,
			.root_sha256 = t.root},
		    e);
	if (rc != E_OK)
		return err_wrap(e, E_UNAVAILABLE, "it cannot be asked");
	rc = client_call_at(c, 0, &r, &bundle, e);
	client_answer_free(&bundle);
	client_close(c);
	return rc;
}

/* A colleague may have founded on that node meanwhile.  init needs no route to
 * the node, so only an answer under another root is an error. */
static enum code check_root(
    struct kube_node *k, struct span answer, FILE *warnings, struct err *e)
{
	struct err why = {0};
	enum code rc = ask_under_root(k, answer, &why);

	if (rc == E_DENIED)
		return err_set(e, E_CONFLICT,
		    "either the node in context %s runs under another root, or "
		    "the connection to it is intercepted; if a colleague has "
		    "founded the trust domain, ask them to add you as an "
		    "operator, and otherwise run this again over a route that "
		    "does not intercept TLS",
		    k->kubectl.context);
	if (rc != E_OK) {
		(void)err_wrap(&why, rc,
		    "warning: the node has not confirmed that it runs under "
		    "this root, so check that quorate status works");
		output_error(warnings, why.text);
	}
	return E_OK;
}

enum code init_chart_hand_over(
    struct kube_node *k, const char *admin, FILE *warnings, struct err *e)
{
	CLEANUP(buf_free) struct buf answer = {0};
	enum code rc = datadir_get(admin, DATADIR_FOUNDING, &answer, e);

	/* The node deletes the Secret after a colleague's answer too. */
	if (rc == E_OK &&
	    (rc = kube_node_answer(k, buf_span(&answer), e)) == E_OK)
		rc = check_root(k, buf_span(&answer), warnings, e);
	return rc == E_OK ? datadir_drop(admin, DATADIR_FOUNDING, e) : rc;
}
