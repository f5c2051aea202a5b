/* tree_head.c -- Carries GET /v1/head's request for a signature to the signer,
 * which only the node loop may call. */
#include <string.h>

#include "node/internal.h"

struct signing {
	struct tree_head head;
	uint8_t sig[CA_HEAD_SIG_LEN];
};

static enum code ask_signer(struct node *n, void *arg, struct err *e)
{
	struct signing *s = arg;

	return signer_sign_tree_head(n->signer, &s->head, s->sig, e);
}

enum code node_sign_tree_head(void *ctx, const struct ca_head *head,
    const char *time, uint8_t sig[CA_HEAD_SIG_LEN], struct err *e)
{
	struct signing s = {
	    .head = {.index = head->index, .tree_size = head->tree_size}};
	enum code rc;

	if (strlen(time) != TREE_HEAD_TIME_LEN)
		return err_set(e, E_INVAL, "\"%.40s\" is not a time", time);
	memcpy(s.head.root, head->root, SHA256_LEN);
	memcpy(s.head.time, time, TREE_HEAD_TIME_LEN);
	rc = inbox_call(ctx, ask_signer, &s, e);
	if (rc == E_OK)
		memcpy(sig, s.sig, CA_HEAD_SIG_LEN);
	return rc;
}
