/* heads.c -- the heads of the log: each member signs its own at given leaves
 * and tells the others, so that every node comes to have what a majority
 * signed.  No leader is needed for it.
 *
 * Apply says which entries have a head.  Then this node keeps its own, signs
 * it, and adds what peers sign, who may be ahead of it or behind.  Once a
 * majority of the voters whom that head names has signed, it vouches for all
 * that is under it: who waits for a mark is answered, a snapshot can end, the
 * signer goes on signing leaves, the log may be cut.  If a majority signs
 * another state there, this node is wrong, and stops serving; if it signs
 * another log, fork.c says what that means.
 *
 * Nothing of it is logged.  The newest head is on the disk (fork.c); those that
 * were still short of signatures are gone with the process, and the next mark
 * makes up for them. */
#include "node/core/node.h"
#include "node/core/peers.h"
#include "node/core/self.h"
#include "node/raft/doubt.h"
#include "node/raft/heads.h"
#include "node/raft/proposals.h"
#include "node/raft/snapshot_out.h"

#include <string.h>

#include "base/clock.h"
#include "base/log_event.h"
#include "base/metrics.h"

#define AGAIN_MS 1000
#define SHOW_EVERY_MS 5000 /* the signer writes each one down */

/* ---- The signer ---- */

static void show_signer(struct node *n, const struct ca_signed_head *s)
{
	struct ca_head *shown = &n->heads.shown;
	struct err e = {0};
	enum code rc;

	if (memcmp(shown->chain, s->head.chain, SHA256_LEN) == 0 &&
	    s->head.time_ms < shown->time_ms + SHOW_EVERY_MS)
		return;
	/* E_STALE: trust has changed since, and that entry has its own head. */
	rc = signer_show_head(n->signer, s, &e);
	if (rc == E_OK)
		*shown = s->head;
	else if (rc != E_STALE)
		log_event(EV_signer_refused_head,
		    "index=%llu code=%s why=\"%s\"",
		    (unsigned long long)s->head.index, code_name(rc), e.text);
}

/* ---- What this node and its peers say ---- */

static size_t voters_of(const struct ca_view *v)
{
	size_t voters = 0;

	for (size_t i = 0; i < v->nodes_n; i++)
		voters += v->nodes[i].member == CA_MEMBER_VOTER;
	return voters;
}

bool heads_has_signed(const struct ca_signed_head *s, uint64_t node)
{
	for (size_t i = 0; i < s->by_n; i++)
		if (s->by[i].node == node)
			return true;
	return false;
}

void heads_newest(struct node *n, const struct ca_signed_head *s)
{
	n->heads.newest = *s;
	pthread_mutex_lock(&n->shared.lock);
	n->shared.signed_head = *s;
	pthread_mutex_unlock(&n->shared.lock);
}

/* One more signature, which is good. */
static void add(
    struct node *n, struct own_head *own, const struct ca_head_signature *s)
{
	struct ca_signed_head *is = &own->is;

	is->by[is->by_n++] = *s;
	if (is->by_n <= voters_of(own->view) / 2)
		return;
	proposals_marked(n, is);
	snapshot_out_signed(n, is);
	if (is->head.index < n->heads.newest.head.index)
		return;
	heads_newest(n, is);
	n->heads.unkept = true;
	n->heads.signed_ms = clock_mono_ms();
	n->marks.retry_ms = 0; /* the next one that is due is no retry */
	show_signer(n, is);
}

void heads_signed(void *ctx, struct ca_signed_head *out)
{
	struct node *n = ctx;

	pthread_mutex_lock(&n->shared.lock);
	*out = n->shared.signed_head;
	pthread_mutex_unlock(&n->shared.lock);
}

void heads_said(void *ctx, struct ca_signed_head *out)
{
	struct node *n = ctx;

	pthread_mutex_lock(&n->shared.lock);
	*out = n->shared.own_head.head.index > n->shared.signed_head.head.index
		   ? n->shared.own_head
		   : n->shared.signed_head;
	pthread_mutex_unlock(&n->shared.lock);
}

static void sign(struct node *n, struct own_head *own)
{
	const struct ca_node *self = ca_view_node(own->view, n->id);
	struct err e = {0};

	if (self == NULL || self->member == CA_MEMBER_NONE)
		return;
	if (signer_sign_head(n->signer, &own->is.head, &own->self, &e) !=
	    E_OK) {
		log_event(EV_head_not_signed, "index=%llu why=\"%s\"",
		    (unsigned long long)own->is.head.index, e.text);
		return;
	}
	own->self.node = n->id;
	pthread_mutex_lock(&n->shared.lock);
	n->shared.own_head = (struct ca_signed_head){
	    .head = own->is.head, .by = {own->self}, .by_n = 1};
	pthread_mutex_unlock(&n->shared.lock);
	if (self->member == CA_MEMBER_VOTER)
		add(n, own, &own->self);
	n->next.status_ms = 0; /* the others wait for it */
}

enum code heads_take(struct node *n, raft_term term, struct err *e)
{
	struct heads *h = &n->heads;
	struct own_head *own = &h->own[h->taken % HEADS_KEPT];
	struct ca_head head;
	enum code rc;

	if (!h->due || n->view == NULL)
		return E_OK;
	h->due = false;
	if ((rc = ca_head(n->ca, &head, e)) != E_OK)
		return rc;
	h->taken++;
	ca_view_unref(own->view);
	memset(own, 0, sizeof(*own));
	own->view = ca_view_ref(n->view);
	own->is.head = head;
	own->is.head.term = term;
	if (n->marks.wanted)
		snapshot_out_open(n);
	n->marks.wanted = false;
	if ((rc = proposals_read(n, e)) != E_OK)
		return rc;
	sign(n, own);
	for (size_t i = 0; i < n->peers_n; i++)
		if (n->peers[i].early.head.index == head.index)
			heads_hear(n, &n->peers[i], &n->peers[i].early);
	return E_OK;
}

size_t heads_own(const struct node *n, struct ca_signed_head *out, size_t max)
{
	const struct heads *h = &n->heads;
	size_t count = 0;

	for (size_t i = h->taken; i > 0 && count < max; i--) {
		const struct own_head *own = &h->own[(i - 1) % HEADS_KEPT];

		if (h->taken - i == HEADS_KEPT)
			break;
		if (own->self.node == 0)
			continue;
		out[count].head = own->is.head;
		out[count].by[0] = own->self;
		out[count++].by_n = 1;
	}
	return count;
}

/* By index or by size: a log that lost a leaf, or has one more, has the same
 * number of leaves at another index. */
static struct own_head *find(struct node *n, const struct ca_head *said)
{
	for (size_t i = 0; i < HEADS_KEPT; i++) {
		const struct ca_head *h = &n->heads.own[i].is.head;

		if (h->index != 0 && (h->index == said->index ||
					 h->tree_size == said->tree_size))
			return &n->heads.own[i];
	}
	return NULL;
}

void heads_doubt(struct node *n, struct peer *p, const char *why)
{
	p->no_head_ms = clock_mono_ms();
	doubt_count(n, p, why);
}

bool heads_doubted(const struct peer *p)
{
	return p->no_head_ms != 0 && clock_mono_ms() - p->no_head_ms < AGAIN_MS;
}

bool heads_overrule(size_t signers, size_t voters)
{
	return signers > 1 && signers > voters / 2;
}

static void differs(struct node *n, struct peer *p, struct own_head *own,
    const struct ca_head *said)
{
	size_t voters = voters_of(own->view);
	/* Two logs are fork.c's matter. */
	bool same_log =
	    memcmp(own->is.head.root, said->root, sizeof(said->root)) == 0;

	if (own->against_n == CA_LIST_MAX)
		return;
	own->against[own->against_n++] = p->id;
	metric_inc(M_head_differs);
	if (!p->differs)
		log_event(EV_head_differs, "peer=%llu index=%llu",
		    (unsigned long long)p->id,
		    (unsigned long long)own->is.head.index);
	p->differs = true;
	if (heads_overrule(own->against_n, voters) && same_log &&
	    n->diverged.why[0] == '\0')
		node_diverged(n,
		    "divergence: the state at index %llu differs from that "
		    "of %zu of %zu voters; this node stopped serving: keep "
		    "its data directory and replace it "
		    "(docs/how-to/replace-node.md)",
		    (unsigned long long)own->is.head.index, own->against_n,
		    voters);
}

/* Of the newest head that this node has itself; 0: none. */
static uint64_t last_index(const struct node *n)
{
	const struct heads *h = &n->heads;

	return h->taken == 0
		   ? 0
		   : h->own[(h->taken - 1) % HEADS_KEPT].is.head.index;
}

/* A learner signs to show that it is there, and has no say. */
static bool is_learner(const struct ca_view *v, uint64_t node)
{
	const struct ca_node *is = ca_view_node(v, node);

	return is != NULL && is->member == CA_MEMBER_LEARNER;
}

void heads_hear(
    struct node *n, struct peer *p, const struct ca_signed_head *said)
{
	struct own_head *own = find(n, &said->head);
	const struct ca_head_signature *by = &said->by[0];
	bool same;

	if (said->by_n != 1 || by->node != p->id || heads_doubted(p))
		return;
	/* They come newest first: what stays is the one that this node comes
	 * to next. */
	if (own == NULL && said->head.index > last_index(n))
		p->early = *said;
	if (own == NULL || is_learner(own->view, p->id))
		return;
	same = memcmp(&own->is.head, &said->head, sizeof(said->head)) == 0;
	if (same ? heads_has_signed(&own->is, p->id)
		 : peers_among(own->against, own->against_n, p->id))
		return;
	if (!pki_head_signature(own->view, &said->head, by)) {
		heads_doubt(n, p,
		    "its tree head signature is not a valid signature of a "
		    "voter");
	} else if (same) {
		p->differs = false;
		add(n, own, by);
	} else if (heads_has_signed(&own->is, p->id)) {
		heads_doubt(n, p,
		    "it signed two different tree heads for the same index");
	} else {
		differs(n, p, own, &said->head);
	}
}

void heads_close(struct node *n)
{
	for (size_t i = 0; i < HEADS_KEPT; i++)
		ca_view_unref(n->heads.own[i].view);
}

void report_head(const struct node *n, struct ca_head *out)
{
	if (ca_applied(n->ca) == 0 || ca_head(n->ca, out, NULL) != E_OK)
		*out = (struct ca_head){0};
}
