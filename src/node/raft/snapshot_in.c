/* snapshot_in.c -- a snapshot that a leader sends: rows go into a fresh
 * environment, are checked as a whole, and only then does raft hear of it.
 *
 *	chunks come	each goes to the putter's thread (snapshot_put.c), and
 *			is acknowledged once it is stored
 *	ends		the last one came, with the head that a majority signed
 *	whole		all is checked; raft has the message, and has it
 *			installed (apply.c), or does not want it
 *
 * Records are the same whoever sends them, and never change.  So if the stream
 * breaks or the leader changes, what came stays, and the next stream goes on
 * behind it.  If a check fails, all is dropped: somebody sent what is not so.
 * What is not installed when the process ends is dropped by the next start. */
#include "node/raft/snapshot_put.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/log_event.h"
#include "ca/tlog/tlog.h"
#include "node/raft/doubt.h"
#include "node/raft/snapshot_in.h"

#define SHORTAGE_MS 3600000

struct snapshot_in {
	uint64_t from, stream;
	uint64_t next;  /* the chunk that is due */
	uint64_t acked; /* chunks that were put */
	uint64_t have;  /* the last record that was put */
	size_t jobs;    /* on their way */
	/* The last entry of this node's log when the last chunk came. */
	uint64_t log_index, log_term;
	struct raft_message *message;
	struct putter *putter;
	struct ca_signed_head head; /* that a majority signed for all of it */
	bool ends;                  /* the last chunk came */
	bool whole;                 /* checked, and given to raft */
};

bool snapshot_in_is_whole(const struct node *n, uint64_t index)
{
	return n->incoming.snapshot != NULL && n->incoming.snapshot->whole &&
	       n->incoming.snapshot->message->snapshot->index == index;
}

void snapshot_in_close_ca(struct node *n)
{
	if (n->incoming.snapshot != NULL)
		putter_close_ca(n->incoming.snapshot->putter);
}

void snapshot_in_drop(struct node *n)
{
	struct snapshot_in *s = n->incoming.snapshot;

	if (s == NULL)
		return;
	putter_stop(s->putter);
	store_install_abort(n->store);
	free(s->message);
	free(s);
	n->incoming.snapshot = NULL;
}

void snapshot_in_distrust(struct node *n, uint64_t from)
{
	/* Once raft has it, it was checked against this node's own past. */
	if (n->incoming.snapshot != NULL &&
	    n->incoming.snapshot->from == from && !n->incoming.snapshot->whole)
		snapshot_in_drop(n);
}

/* Another leader brings the log instead.  The rest may never come, and a liar's
 * index is never reached; nor the end of what he had appended before. */
static bool is_overtaken(const struct node *n, const struct snapshot_in *s)
{
	return n->leader != 0 && n->leader != s->from &&
	       (store_last_index(n->store) != s->log_index ||
		   store_last_term(n->store) != s->log_term);
}

void snapshot_in_settle(struct node *n)
{
	struct snapshot_in *s = n->incoming.snapshot;

	if (s == NULL || s->jobs > 0)
		return;
	/* Installed, or the log brought all that it was to bring.  One that
	 * raft did not want, for its leader is none any more, is as good as a
	 * stream that broke at its end. */
	if (store_applied(n->store) >= s->message->snapshot->index ||
	    is_overtaken(n, s))
		snapshot_in_drop(n);
	else if (s->whole)
		s->whole = s->ends = false;
}

bool snapshot_in_progress(const struct node *n, uint64_t *have, uint64_t *of)
{
	const struct snapshot_in *s = n->incoming.snapshot;

	if (s == NULL)
		return false;
	*have = s->have;
	*of = s->message->snapshot->index;
	return true;
}

static void acknowledge(struct node *n, const struct snapshot_in *s)
{
	struct wire_mesh w = {.kind = WIRE_ACK,
	    .u.ack = {
		.stream = s->stream, .next_seq = s->acked, .have = s->have}};

	peers_tell(n, s->from, MESH_MESSAGES, &w);
}

/* Did this node's disk or memory fail?  If not, what the peer sent is wrong. */
static bool own_fault(enum code rc)
{
	return rc == E_IO || rc == E_NOMEM || rc == E_DENIED;
}

static enum code refuse(struct node *n, uint64_t from, uint64_t stream,
    enum code rc, const struct err *why, struct err *e)
{
	struct wire_mesh w = {
	    .kind = WIRE_ACK, .u.ack = {.stream = stream, .failed = true}};

	if (own_fault(rc))
		return err_set(e, rc, "receiving a snapshot: %s", why->text);
	/* Chunks of a stream that ended may still come: told once. */
	if (stream != n->incoming.refused)
		log_event(EV_snapshot_refused, "peer=%llu why=\"%s\"",
		    (unsigned long long)from, why->text);
	n->incoming.refused = stream;
	if (n->incoming.snapshot != NULL &&
	    n->incoming.snapshot->stream == stream)
		snapshot_in_drop(n);
	peers_tell(n, from, MESH_MESSAGES, &w);
	return E_OK;
}

/* ---- Space ---- */

static void note_shortage(struct node *n, uint64_t from, uint64_t index)
{
	n->incoming.shortage = (struct shortage){.from = from,
	    .index = index,
	    .bytes = store_install_bytes(n->store),
	    .until_ms = clock_mono_ms() + SHORTAGE_MS};
}

/* One sender's oversized snapshot says nothing about another's. */
static bool shortage_holds(const struct node *n, uint64_t from)
{
	const struct shortage *s = &n->incoming.shortage;

	return s->from == from && clock_mono_ms() < s->until_ms &&
	       store_applied(n->store) < s->index;
}

static const char *space_fault(const struct node *n, uint64_t from)
{
	uint64_t bytes = n->incoming.shortage.bytes;

	if (!shortage_holds(n, from))
		return NULL;
	if (store_map_is_short(n->store, bytes))
		return "a snapshot does not fit in the database: raise "
		       "store.map_size (docs/runbooks/disk-full.md)";
	if (n->space.low || store_disk_is_short(n->store, bytes))
		return "a snapshot does not fit on the disk: enlarge the "
		       "volume or free some space (docs/runbooks/disk-full.md)";
	return NULL;
}

const char *snapshot_in_space_fault(const struct node *n)
{
	return space_fault(n, n->leader);
}

/* A damaged state may be the last resort while only one peer has the data: that
 * peer may lie, or find its own state damaged as it sends it. */
static bool two_peers_have(const struct node *n, uint64_t index)
{
	size_t count = 0;

	for (size_t i = 0; i < n->peers_n; i++) {
		const struct peer *p = &n->peers[i];

		count += p->repair == 0 && !p->differs && p->applied >= index &&
			 clock_mono_ms() - p->status_ms < NODE_SILENT_MS;
	}
	return count >= 2;
}

/* A snapshot that did not fit begins again only once it can get further. */
static enum code make_room(
    struct node *n, uint64_t from, uint64_t index, struct err *e)
{
	const struct shortage *s = &n->incoming.shortage;
	const char *fault;

	if (n->space.low && !shortage_holds(n, from))
		note_shortage(n, from, index);
	if ((fault = space_fault(n, from)) == NULL) {
		n->incoming.shortage = (struct shortage){0};
		return E_OK;
	}
	if (from == n->leader && store_disk_is_short(n->store, s->bytes) &&
	    two_peers_have(n, s->index) &&
	    store_delete_damaged_state(n->store, e) != E_OK)
		return err_wrap(e, E_EXHAUSTED, "%s", fault);
	return err_set(e, E_EXHAUSTED, "%s", fault); /* the sender retries */
}

/* ---- Chunks ---- */

static bool message_ok(
    const struct node *n, uint64_t from, const struct raft_message *m)
{
	return m != NULL && m->type == RAFT_MSG_SNAP && m->from == from &&
	       m->to == n->id && m->snapshot != NULL &&
	       m->snapshot->index > 0 && !doubt_term(m->term);
}

static struct snapshot_in *begin_fresh(
    struct node *n, enum code *rc, struct err *e)
{
	struct snapshot_in *s = calloc(1, sizeof(*s));

	*rc = s == NULL ? err_nomem(e) : putter_start(&s->putter, n, e);
	if (*rc != E_OK) {
		free(s);
		return NULL;
	}
	return s;
}

static enum code begin(
    struct node *n, uint64_t from, const struct wire_chunk *c, struct err *e)
{
	struct raft_message *message;
	struct snapshot_in *s;
	enum code rc = E_OK;

	if (!message_ok(n, from, c->message) || c->rows_n > 0)
		return err_set(
		    e, E_INVAL, "the first chunk has no valid snapshot header");
	if ((rc = make_room(n, from, c->message->snapshot->index, e)) != E_OK)
		return rc;
	if (n->incoming.snapshot != NULL &&
	    n->incoming.snapshot->have > c->message->snapshot->index)
		snapshot_in_drop(n);
	if ((message = raft_message_copy(c->message)) == NULL)
		return err_nomem(e);
	s = n->incoming.snapshot != NULL ? n->incoming.snapshot
					 : begin_fresh(n, &rc, e);
	if (s == NULL) {
		free(message);
		return rc;
	}
	n->incoming.snapshot = s;
	n->incoming.refused = s->stream;
	free(s->message);
	s->message = message;
	s->from = from;
	s->stream = c->stream;
	s->next = s->acked = 0;
	return E_OK;
}

static enum code take(
    struct node *n, uint64_t from, const struct wire_chunk *c, struct err *e)
{
	struct snapshot_in *s = n->incoming.snapshot;
	enum code rc;

	/* Any other member could keep the leader's from ever arriving. */
	if (n->leader != 0 && from != n->leader)
		return E_OK;
	/* A whole one waits to be installed, and another would take its place
	 * in the store: whoever sends that will send it again. */
	if (s != NULL && s->ends && s->stream != c->stream)
		return E_OK;
	if (c->seq == 0 && (s == NULL || s->stream != c->stream)) {
		if ((rc = begin(n, from, c, e)) != E_OK)
			return rc;
		s = n->incoming.snapshot;
	}
	if (s == NULL || s->stream != c->stream || s->from != from)
		return err_set(
		    e, E_NOTFOUND, "the first chunk was not received");
	if (c->seq != s->next || s->ends) {
		acknowledge(n, s); /* once more */
		return E_OK;
	}
	if (s->jobs == MESH_SEND_CHUNKS)
		return E_OK; /* of a peer that does not wait for answers */
	if (c->last && c->head == NULL)
		return err_set(
		    e, E_INVAL, "the snapshot has no signed tree head");
	if ((rc = putter_give(s->putter, c, e)) != E_OK)
		return rc;
	if (c->last)
		s->head = *c->head;
	s->log_index = store_last_index(n->store);
	s->log_term = store_last_term(n->store);
	s->jobs++;
	s->next++;
	s->ends = c->last;
	return E_OK;
}

enum code snapshot_in_chunk(
    struct node *n, uint64_t from, const struct wire_chunk *c, struct err *e)
{
	struct err why = {0};
	enum code rc = take(n, from, c, &why);

	return rc == E_OK ? E_OK : refuse(n, from, c->stream, rc, &why, e);
}

/* ---- The whole ---- */

/* The voters whom the snapshot's own trust entries name have signed for every
 * row of it.  That trust goes on from the one known here, or begins where this
 * node was taken in: so nobody could leave out who votes. */
static enum code check_head(struct node *n, const struct ca *fresh,
    const struct ca_view *v, struct err *e)
{
	const struct snapshot_in *s = n->incoming.snapshot;
	const struct ca_node *self = ca_view_node(v, n->id);
	uint8_t chain[SHA256_LEN];
	struct ca_head is;
	enum code rc = ca_head(fresh, &is, e);

	if (rc != E_OK)
		return rc;
	is.term = s->message->snapshot->term;
	if (memcmp(&is, &s->head.head, sizeof(is)) != 0 ||
	    is.index != s->message->snapshot->index)
		return err_set(e, E_CORRUPT,
		    "the snapshot's rows do not match the signed tree "
		    "head");
	if (!peers_are(v, &s->message->snapshot->conf_state))
		return err_set(e, E_CORRUPT,
		    "the snapshot's Raft membership does not match its state");
	if (self == NULL || memcmp(self->mesh_key, n->datadir.mesh_public,
				CA_MESH_KEY_LEN) != 0)
		return err_set(e, E_CORRUPT,
		    "the snapshot does not list this node with its peer key");
	if (n->view != NULL) {
		rc = ca_chain_at(fresh, n->view->trust_index, chain, e);
		if (rc != E_OK)
			return rc;
		if (memcmp(chain, n->view->chain, sizeof(chain)) != 0)
			return err_set(e, E_CORRUPT,
			    "the snapshot's trust history does not extend "
			    "this node's, which is at log index %llu",
			    (unsigned long long)n->view->trust_index);
	}
	return pki_head_check(v, &s->head, e) == E_OK ? E_OK : E_CORRUPT;
}

/* A majority has signed: if this node's own past is not in it, then it is this
 * node that is wrong. */
static enum code check_past(
    struct node *n, const struct ca *fresh, struct err *e)
{
	struct ca_head old;
	uint8_t root[SHA256_LEN];
	enum code rc;

	if (ca_applied(n->ca) == 0)
		return E_OK;
	if ((rc = ca_head(n->ca, &old, e)) != E_OK ||
	    (rc = tlog_root(fresh, old.tree_size, root, e)) != E_OK)
		return rc;
	if (memcmp(root, old.root, sizeof(root)) == 0)
		return E_OK;
	if (n->diverged.why[0] == '\0')
		node_diverged(n,
		    "divergence: this node's log (%llu leaves) is not part "
		    "of the log that a majority signed; it stopped serving: "
		    "keep its data directory and replace it "
		    "(docs/how-to/replace-node.md)",
		    (unsigned long long)old.tree_size);
	return err_set(e, E_CORRUPT,
	    "the snapshot does not extend this node's log of %llu leaves",
	    (unsigned long long)old.tree_size);
}

static enum code check(struct node *n, const struct ca *fresh, struct err *e)
{
	struct ca_view *v;
	enum code rc = ca_view_load(fresh, &v, e);

	if (rc != E_OK)
		return rc;
	rc = span_eq(v->genesis_raw, buf_span(&n->datadir.genesis))
		 ? check_head(n, fresh, v, e)
		 : err_set(e, E_CORRUPT,
		       "the snapshot has a different genesis entry");
	/* Before it is installed: 1.0 would finish that after a crash. */
	if (rc == E_OK && v->level > store_level(n->store))
		rc = store_set_level(n->store, v->level, e);
	ca_view_unref(v);
	return rc == E_OK ? check_past(n, fresh, e) : rc;
}

static enum code finish(struct node *n, struct snapshot_in *s, struct err *e)
{
	struct err rest = {0};
	enum code rc = check(n, putter_ca(s->putter), e);
	int stepped;

	/* What was read began a transaction, and the putter may go on. */
	if (store_install_rest(n->store, &rest) != E_OK && rc == E_OK)
		rc = err_set(e, E_IO, "%s", rest.text);
	if (rc != E_OK)
		return rc;
	s->whole = true;
	stepped = raft_step(n->raft, s->message);
	if (stepped == RAFT_EINVAL)
		return err_set(
		    e, E_INVAL, "%s", raft_fault(n->raft, s->message));
	if (stepped != RAFT_OK)
		return err_set(e, E_IO, "raft: %s", raft_strerror(stepped));
	return E_OK;
}

/* ---- What was put ---- */

static enum code done(struct node *n, const struct put_job *j, struct err *e)
{
	struct snapshot_in *s = n->incoming.snapshot;
	struct err why = j->why;
	enum code rc = j->rc;

	s->jobs--;
	s->have = j->have;
	if (s->stream != j->stream)
		return E_OK; /* that one is broken off, the next one hears */
	if (rc == E_OK && j->seq == 0)
		log_event(EV_snapshot_arrives, "peer=%llu index=%llu have=%llu",
		    (unsigned long long)s->from,
		    (unsigned long long)s->message->snapshot->index,
		    (unsigned long long)s->have);
	if (rc == E_OK && j->last)
		rc = finish(n, s, &why);
	if (rc == E_EXHAUSTED)
		note_shortage(n, s->from, s->message->snapshot->index);
	if (rc != E_OK)
		return refuse(n, s->from, s->stream, rc, &why, e);
	s->acked = j->seq + 1;
	acknowledge(n, s);
	return E_OK;
}

/* Nobody says how much will come.  What is in reserve is the log's: so a
 * snapshot gives way to it. */
static void give_way(struct node *n)
{
	const struct snapshot_in *s = n->incoming.snapshot;

	if (!n->space.low || s == NULL || s->whole)
		return;
	log_event(EV_snapshot_refused,
	    "peer=%llu why=\"too little free disk space for all of it\"",
	    (unsigned long long)s->from);
	note_shortage(n, s->from, s->message->snapshot->index);
	snapshot_in_drop(n);
}

enum code snapshot_in_run(struct node *n, struct err *e)
{
	struct put_job *j;
	enum code rc = E_OK;

	give_way(n);
	while (rc == E_OK && n->incoming.snapshot != NULL &&
	       (j = putter_done(n->incoming.snapshot->putter)) != NULL) {
		rc = done(n, j, e);
		free(j);
	}
	return rc;
}
