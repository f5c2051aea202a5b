/* fork.c -- two logs.  Raft is not Byzantine: one member that lies, or whose
 * disk was restored, has two honest ones commit different entries, and raft
 * itself may never see it.  The heads do.  Each node tells the newest that a
 * majority signed, and proves what the log under it was when it was as long as
 * the hearer's: so whoever is on another one knows at once.  Which of the two
 * goes on is for an operator to say (recover.c). */
#include "node/core/node.h"
#include "node/core/peers.h"
#include "node/core/self.h"
#include "node/raft/fork.h"
#include "node/raft/heads.h"

#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/fs.h"
#include "base/log_event.h"

#define LEAD_FAULT_MS 10000 /* it is told for that long */

/* ---- Over a restart ---- */

/* The newest head is kept, so that two nodes which were both down still
 * notice that their logs differ.  The write waits for the disk: so it is not
 * done for each head. */
void fork_keep(struct node *n)
{
	char path[PATH_MAX];
	struct err e = {0};
	enum code rc = fs_join(path, sizeof(path), n->dir, DATADIR_HEAD, &e);

	n->heads.unkept = false;
	n->heads.kept_ms = clock_mono_ms();
	if (rc == E_OK)
		rc = datadir_head_put(path, &n->heads.newest, &e);
	if (rc != E_OK)
		log_event(EV_head_not_kept, "why=\"%s\"", e.text);
}

/* Of those who vote now, whatever trust the head names. */
static bool by_majority(const struct node *n, const struct ca_signed_head *s)
{
	size_t voters, good = pki_head_signers(n->view, s, &voters);

	return good > voters / 2;
}

void fork_start(struct node *n)
{
	struct ca_signed_head kept;
	uint8_t root[SHA256_LEN];
	char path[PATH_MAX];

	/* A head that is no part of this log, or was signed by voters who
	 * are none any more, is of no use: the next one comes soon. */
	if (n->view != NULL &&
	    fs_join(path, sizeof(path), n->dir, DATADIR_HEAD, NULL) == E_OK &&
	    datadir_head_get(path, &kept, NULL) == E_OK &&
	    tlog_root(n->ca, kept.head.tree_size, root, NULL) == E_OK &&
	    memcmp(root, kept.head.root, sizeof(root)) == 0 &&
	    by_majority(n, &kept))
		heads_newest(n, &kept);
}

/* ---- What is told ---- */

bool fork_tell(
    const struct node *n, const struct peer *p, struct wire_vouched *out)
{
	const struct ca_head *h = &n->heads.newest.head;
	/* Once there are two logs: at the length where somebody signed its own,
	 * for who signed both is to be known. */
	uint64_t size = n->diverged.forked != 0 && p->vouched_size != 0
			    ? p->vouched_size
			    : p->tree_size;

	if (h->index == 0 || size == 0)
		return false;
	out->newest = n->heads.newest;
	out->past_size = size < h->tree_size ? size : h->tree_size;
	return tlog_root(n->ca, out->past_size, out->past_root, NULL) == E_OK &&
	       tlog_consistency(n->ca, out->past_size, h->tree_size,
		   &out->proof, NULL) == E_OK;
}

/* ---- What is heard ---- */

/* Signatures of members that nobody listens to do not count: with those a
 * captured member could stop the others for good. */
static void keep_good(const struct node *n, struct ca_signed_head *s)
{
	size_t kept = 0;

	for (size_t i = 0; i < s->by_n; i++)
		if (!peers_shunned(n, s->by[i].node) &&
		    pki_head_signature(n->view, &s->head, &s->by[i]))
			s->by[kept++] = s->by[i];
	s->by_n = kept;
}

static void name(char *list, size_t size, uint64_t node)
{
	size_t len = strlen(list);

	snprintf(list + len, size - len, "%s%llu", len > 0 ? ", " : "",
	    (unsigned long long)node);
}

/* This log goes on from another past than that one, and so does whatever was
 * signed of it since. */
static bool signed_both(
    const struct node *n, const struct wire_vouched *v, uint64_t node)
{
	const struct ca_signed_head *own = &n->heads.newest;

	return node == n->id || (own->head.tree_size >= v->past_size &&
				    heads_has_signed(own, node));
}

static void found(struct node *n, const struct wire_vouched *v,
    const struct ca_signed_head *other)
{
	char nodes[40] = "", both[40] = "";
	size_t both_n = 0;

	for (size_t i = 0; i < other->by_n; i++) {
		name(nodes, sizeof(nodes), other->by[i].node);
		if (!signed_both(n, v, other->by[i].node))
			continue;
		name(both, sizeof(both), other->by[i].node);
		both_n++;
	}
	/* Who signed both may show only later, and is then told. */
	if (n->diverged.forked > both_n || node_is_halted(n))
		return;
	n->diverged.forked = both_n + 1;
	node_diverged(n,
	    "split brain: this node's log differs from the one that nodes %s "
	    "signed%s%s%s; it serves nothing until an operator chooses a log "
	    "(quorate recover)",
	    nodes, both_n > 0 ? ", and node " : "", both,
	    both_n > 0 ? " signed both" : "");
}

void fork_hear(struct node *n, struct peer *p, const struct wire_vouched *v)
{
	struct ca_signed_head other;
	uint8_t own[SHA256_LEN];
	size_t voters, good;

	if (v != NULL)
		p->vouched_size = v->newest.head.tree_size;
	if (v == NULL || n->view == NULL || heads_doubted(p) ||
	    tlog_root(n->ca, v->past_size, own, NULL) != E_OK ||
	    memcmp(own, v->past_root, sizeof(own)) == 0)
		return;
	if (!tlog_verify_consistency(v->past_size, v->newest.head.tree_size,
		v->past_root, v->newest.head.root, &v->proof)) {
		heads_doubt(n, p,
		    "it sent a tree head that is inconsistent with its "
		    "own log");
		return;
	}
	other = v->newest;
	keep_good(n, &other);
	good = pki_head_signers(n->view, &other, &voters);
	if (heads_overrule(good, voters))
		found(n, v, &other);
	else /* too few of those who vote here now: it may still be honest */
		p->no_head_ms = clock_mono_ms();
}

bool fork_led(const struct node *n, char *why, size_t size)
{
	uint64_t now = clock_mono_ms();

	if (n->diverged.forked != 0)
		return false; /* that is known, and told */
	for (size_t i = 0; i < n->peers_n; i++) {
		const struct peer *p = &n->peers[i];

		if (p->lead_fault == NULL ||
		    now - p->lead_fault_ms > LEAD_FAULT_MS ||
		    (n->leader != 0 && n->leader != p->id))
			continue;
		snprintf(why, size,
		    "node %llu claims to be the leader, but %s: possible "
		    "split brain or compromised node",
		    (unsigned long long)p->id, p->lead_fault);
		return true;
	}
	return false;
}
