/* tree_head.c -- Carries GET /v1/head's request for a signature to the signer,
 * which only the node loop may call. */
#include <string.h>

#include "base/clock.h"
#include "node/core/node.h"
#include "node/raft/tree_head.h"

/* The loop waits behind every leaf that the signer has, and anyone may ask.  So
 * these calls get a tenth of the loop's time, and half a second at once. */
#define PARTS 10
#define AT_ONCE_US (PARTS * 500000ULL)

struct signing {
	struct tree_head head;
	uint8_t sig[CA_HEAD_SIG_LEN];
};

static enum code ask_signer(struct node *n, void *arg, struct err *e)
{
	struct signing *s = arg;
	uint64_t began = clock_mono_us();
	enum code rc;

	if (n->tree_head_spent_us < began)
		n->tree_head_spent_us = began;
	if (n->tree_head_spent_us > began + AT_ONCE_US)
		return err_set(e, E_EXHAUSTED, "the signer is busy");
	rc = signer_sign_tree_head(n->signer, &s->head, s->sig, e);
	n->tree_head_spent_us += PARTS * (clock_mono_us() - began);
	return rc;
}

enum code node_sign_tree_head(void *ctx, const struct ca_head *head,
    const char *time, uint8_t sig[CA_HEAD_SIG_LEN], struct err *e)
{
	struct signing s = {
	    .head = {.index = head->index, .tree_size = head->tree_size}};
	enum code rc;

	if (strlen(time) != TREE_HEAD_TIME_LEN)
		return err_set(e, E_INVAL, "\"%s\" is not a time", time);
	memcpy(s.head.root, head->root, SHA256_LEN);
	memcpy(s.head.time, time, TREE_HEAD_TIME_LEN);
	rc = inbox_call(ctx, ask_signer, &s, e);
	if (rc == E_OK)
		memcpy(sig, s.sig, CA_HEAD_SIG_LEN);
	return rc;
}
