/* shun.c -- members that an operator wants nobody to listen to.
 *
 * A captured member can hold up the log that would remove it.  So each node
 * sees to this by itself: the mesh does not know such a member, which is as if
 * it were dead.  What it sends is dropped unopened, nothing is sent to it, and
 * if it led, the others elect.  The operator's word goes from node to node with
 * their statuses, lies on the disk, and ends within a day; by then the log has
 * removed the member. */
#include "node/core/node.h"
#include "node/core/peers.h"
#include "node/raft/dead_leader.h"
#include "node/raft/shun.h"
#include "node/raft/snapshot_in.h"
#include "node/raft/talk.h"

#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/fs.h"
#include "base/log_event.h"
#include "base/metrics.h"

#define AGAIN_MS 1000

/* ---- Does it hold? ---- */

/* Is a majority of these left?  Of none at all there is. */
static bool majority_left(
    const struct ca_admin *c, const raft_id *voters, size_t n)
{
	size_t left = 0;

	for (size_t i = 0; i < n; i++)
		left += !peers_among(c->u.shun.nodes, c->u.shun.n, voters[i]);
	return n == 0 || left > n / 2;
}

static enum code check(
    const struct node *n, const struct ca_envelope *env, struct err *e)
{
	struct raft_conf_state conf;
	enum code rc;

	/* It comes from the disk then, and was checked before it was
	 * written. */
	if (n->view == NULL)
		return E_OK;
	rc = ca_shun_check(n->ca, n->view, env, clock_unix_ms(), e);
	if (rc != E_OK)
		return rc;
	store_state_conf(n->store, &conf);
	if (!majority_left(&env->commands[0], conf.voters, conf.voters_n) ||
	    !majority_left(&env->commands[0], conf.voters_outgoing,
		conf.voters_outgoing_n))
		return err_set(e, E_CONFLICT,
		    "the isolation would leave no majority of the %zu voters, so "
		    "no node was isolated",
		    conf.voters_n);
	return E_OK;
}

/* ---- Its life ---- */

static void end(struct node *n, const char *why)
{
	char path[PATH_MAX];

	if (n->shun.n > 0)
		log_event(EV_shun_ended, "why=\"%s\"", why);
	buf_free(&n->shun.signed_msg);
	n->shun = (struct shun){0};
	metric_set(M_shunned, 0);
	if (fs_join(path, sizeof(path), n->dir, DATADIR_SHUN, NULL) == E_OK)
		(void)unlink(path);
}

/* A check that could not be made ends no shunning. */
static bool is_refusal(enum code rc)
{
	return rc != E_OK && rc != E_NOMEM && rc != E_IO && rc != E_CORRUPT;
}

void shun_review(struct node *n)
{
	struct wire_memory *mem = NULL;
	struct ca_envelope env;
	struct err why = {0};
	enum code rc;

	if (n->shun.signed_msg.len == 0)
		return;
	rc = wire_envelope_decode(
	    buf_span(&n->shun.signed_msg), &env, &mem, &why);
	if (rc == E_OK)
		rc = check(n, &env, &why);
	wire_free(mem);
	if (is_refusal(rc))
		end(n, why.text);
}

static enum code hold(struct node *n, const struct ca_envelope *env,
    struct span signed_msg, struct err *e)
{
	struct shun *s = &n->shun;

	buf_clear(&s->signed_msg);
	buf_add_span(&s->signed_msg, signed_msg);
	s->until_ms = env->expires_ms;
	s->n = env->commands[0].u.shun.n;
	memcpy(s->nodes, env->commands[0].u.shun.nodes, sizeof(s->nodes));
	metric_set(M_shunned, s->n);
	return buf_check(&s->signed_msg, e);
}

/* What must not wait until somebody is heard again. */
static void turn_away(struct node *n)
{
	if (n->shun.n == 0)
		log_event(EV_shun_ended, "why=\"an operator lifted it\"");
	for (size_t i = 0; i < n->shun.n; i++) {
		uint64_t id = n->shun.nodes[i];

		log_event(EV_shunned, "id=%llu", (unsigned long long)id);
		snapshot_in_distrust(n, id);
		dead_leader_heard(n, id); /* if it leads, it leads no more */
	}
	talk_sync(n);
	talk_status(n); /* pass it on */
}

/* ---- Where it comes from ---- */

static enum code take(struct node *n, struct span signed_msg, struct err *e)
{
	struct wire_memory *mem = NULL;
	struct ca_envelope env;
	struct err disk = {0};
	enum code rc;

	if (span_eq(signed_msg, buf_span(&n->shun.signed_msg)))
		return E_OK;
	rc = wire_envelope_decode(signed_msg, &env, &mem, e);
	if (rc != E_OK)
		return rc;
	if (env.expires_ms <= n->shun.until_ms)
		rc = err_set(e, E_CONFLICT,
		    "this node already has a newer list of isolated nodes; compare this "
		    "machine's clock with the nodes' clocks");
	if (rc == E_OK && n->view == NULL)
		rc = err_set(e, E_UNAVAILABLE,
		    "this node has not loaded the list of operators yet");
	if (rc == E_OK)
		rc = check(n, &env, e);
	if (rc == E_OK)
		rc = hold(n, &env, signed_msg, e);
	wire_free(mem);
	if (rc != E_OK)
		return rc;
	if (datadir_put(n->dir, DATADIR_SHUN, signed_msg, 0644, &disk) != E_OK)
		log_event(EV_shun_not_kept, "why=\"%s\"", disk.text);
	turn_away(n);
	return E_OK;
}

/* What is older, or nobody's, changes nothing; and as it costs a signature to
 * find out, that peer is not believed for a while. */
void shun_hear(struct node *n, struct peer *p, struct span signed_msg)
{
	uint64_t now = clock_mono_ms();
	struct err ignored;

	if (signed_msg.len == 0 ||
	    (p->no_shun_ms != 0 && now - p->no_shun_ms < AGAIN_MS))
		return;
	if (take(n, signed_msg, &ignored) != E_OK)
		p->no_shun_ms = now;
}

static enum code order_run(struct node *n, void *arg, struct err *e)
{
	return n->mesh == NULL
		   ? err_set(e, E_UNAVAILABLE, "this node has not started yet")
		   : take(n, *(const struct span *)arg, e);
}

enum code shun_order(void *ctx, struct span signed_msg, struct err *e)
{
	return inbox_call(ctx, order_run, &signed_msg, e);
}

enum code shun_start(struct node *n, struct err *e)
{
	struct wire_memory *mem = NULL;
	struct ca_envelope env;
	struct err why = {0};
	struct buf kept = {0};
	enum code rc = datadir_get(n->dir, DATADIR_SHUN, &kept, e);

	if (rc != E_OK) {
		buf_free(&kept);
		return rc == E_NOTFOUND ? E_OK : rc;
	}
	rc = wire_envelope_decode(buf_span(&kept), &env, &mem, &why);
	if (rc == E_OK)
		rc = check(n, &env, &why);
	if (rc == E_OK)
		rc = hold(n, &env, buf_span(&kept), &why);
	wire_free(mem);
	buf_free(&kept);
	if (!is_refusal(rc))
		return rc == E_OK
			   ? E_OK
			   : err_set(e, rc, DATADIR_SHUN ": %s", why.text);
	log_event(EV_shun_ended, "why=\"" DATADIR_SHUN ": %s\"", why.text);
	end(n, why.text);
	return E_OK;
}
