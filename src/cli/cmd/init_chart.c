/* init_chart.c -- Talks to the first node through its Secret. */
#include "cli/cmd/init_chart.h"

#include <string.h>

#include "base/clock.h"

enum code init_chart_ask(void *ctx, const uint8_t root_sha256[SHA256_LEN],
    struct join_request *out, struct buf *token, struct err *e)
{
	struct kube_node *k = ctx;
	struct join_token t = {0};
	enum code rc;

	(void)snprintf(t.trust_domain, sizeof(t.trust_domain), "%s",
	    k->config.trust_domain);
	(void)snprintf(t.cluster, sizeof(t.cluster), "%s", k->config.cluster);
	memcpy(t.root, root_sha256, sizeof(t.root));
	random_bytes(t.secret, sizeof(t.secret));
	rc = kube_node_invite(k, &t, e);
	if (rc == E_OK)
		rc = kube_node_request(k, &t, out, e);
	if (rc == E_OK)
		rc = join_token_format(token, &t, e);
	join_token_free(&t);
	return rc;
}

enum code init_chart_hand_over(
    struct kube_node *k, const char *admin, struct err *e)
{
	struct buf answer = {0};
	enum code rc = datadir_get(admin, DATADIR_FOUNDING, &answer, e);

	if (rc == E_OK)
		rc = kube_node_answer(k, buf_span(&answer), e);
	if (rc == E_OK)
		rc = datadir_drop(admin, DATADIR_FOUNDING, e);
	buf_free(&answer);
	return rc;
}
