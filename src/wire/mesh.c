/* mesh.c -- what travels between nodes: raft messages, status, snapshots.
 *
 * These are read loosely (WIRE_LOOSE), unlike log entries: nodes of two
 * versions talk to each other during an upgrade, so fields that are not known
 * are passed over.  A member may lie all the same.  Every list that a plain
 * struct has room for is bounded, and what a message may take when it is
 * unpacked follows from its length (docs/internals/adr/0009). */
#include <string.h>

#include "ca/state/db.h"
#include "wire/field.h"

/* ---- Raft ---- */

static void data_field(
    struct fields *f, ProtobufCBinaryData *w, struct raft_span *p)
{
	if (f->reading)
		*p = (struct raft_span){w->data, w->len};
	else
		*w = bytes_of(span_of(p->p, p->len));
}

static void conf_fields(
    struct fields *f, Quorate__RaftConfState **at, struct raft_conf_state *p)
{
	Quorate__RaftConfState *w =
	    field_part(f, at, &quorate__raft_conf_state__descriptor);

	if (w == NULL)
		return;
	field_numbers(f, &w->n_voters, &w->voters, p->voters, &p->voters_n,
	    RAFT_PEERS_MAX, "voter");
	field_numbers(f, &w->n_learners, &w->learners, p->learners,
	    &p->learners_n, RAFT_PEERS_MAX, "learner");
	field_numbers(f, &w->n_voters_outgoing, &w->voters_outgoing,
	    p->voters_outgoing, &p->voters_outgoing_n, RAFT_PEERS_MAX,
	    "outgoing voter");
	field_numbers(f, &w->n_learners_next, &w->learners_next,
	    p->learners_next, &p->learners_next_n, RAFT_PEERS_MAX,
	    "next learner");
	field_bool(f, &w->auto_leave, &p->auto_leave);
}

static void raft_entry_fields(
    struct fields *f, Quorate__RaftEntry **at, struct raft_entry *p)
{
	Quorate__RaftEntry *w =
	    field_part(f, at, &quorate__raft_entry__descriptor);

	if (w == NULL)
		return;
	field_u64(f, &w->term, &p->term);
	field_u64(f, &w->index, &p->index);
	field_enum(f, &w->type, &p->type, RAFT_ENTRY_NORMAL,
	    RAFT_ENTRY_CONF_CHANGE, "an entry of a kind");
	data_field(f, &w->data, &p->data);
}

static void snapshot_fields(
    struct fields *f, Quorate__RaftSnapshot **at, struct raft_snapshot *p)
{
	Quorate__RaftSnapshot *w =
	    field_part(f, at, &quorate__raft_snapshot__descriptor);

	if (w == NULL)
		return;
	field_u64(f, &w->index, &p->index);
	field_u64(f, &w->term, &p->term);
	if (f->reading && w->conf_state == NULL)
		field_fault(f, "a snapshot without members");
	conf_fields(f, &w->conf_state, &p->conf_state);
	data_field(f, &w->data, &p->data);
}

static void message_fields(
    struct fields *f, Quorate__RaftMessage **at, struct raft_message *p)
{
	Quorate__RaftMessage *w =
	    field_part(f, at, &quorate__raft_message__descriptor);
	struct raft_entry *entries;
	size_t n;

	if (w == NULL)
		return;
	field_enum(f, &w->type, &p->type, 0, RAFT_MSG_TYPES - 1,
	    "a raft message of a type");
	field_u64(f, &w->to, &p->to);
	field_u64(f, &w->from, &p->from);
	field_u64(f, &w->term, &p->term);
	field_u64(f, &w->log_term, &p->log_term);
	field_u64(f, &w->index, &p->index);
	field_u64(f, &w->commit, &p->commit);
	field_bool(f, &w->reject, &p->reject);
	field_u64(f, &w->reject_hint, &p->reject_hint);
	field_u64(f, &w->context, &p->context);
	field_u64(f, &w->vote, &p->vote);
	field_u32(f, &w->priority, &p->priority);
	n = field_parts(
	    f, &w->entries, &w->n_entries, &p->entries_n, SIZE_MAX, "entry");
	entries = field_room(f, &p->entries, n, sizeof(*entries));
	for (size_t i = 0; i < n && f->rc == E_OK; i++)
		raft_entry_fields(f, &w->entries[i], &entries[i]);
	if (field_has(f, w->snapshot, p->snapshot))
		snapshot_fields(f, &w->snapshot,
		    field_room(f, &p->snapshot, 1, sizeof(*p->snapshot)));
}

/* ---- Heads ---- */

void head_fields(struct fields *f, Quorate__Head **at, struct ca_head *p)
{
	Quorate__Head *w = field_part(f, at, &quorate__head__descriptor);

	if (w == NULL)
		return;
	field_u64(f, &w->index, &p->index);
	field_u64(f, &w->tree_size, &p->tree_size);
	field_exact(f, &w->root, p->root, SHA256_LEN, "tree root");
	field_exact(
	    f, &w->state_digest, p->state_digest, SHA256_LEN, "state digest");
	field_exact(f, &w->chain, p->chain, SHA256_LEN, "trust chain");
	field_u64(f, &w->time_ms, &p->time_ms);
	field_u64(f, &w->mark, &p->mark);
	field_u64(f, &w->term, &p->term);
}

static void head_signature_fields(
    struct fields *f, Quorate__HeadSignature **at, struct ca_head_signature *p)
{
	Quorate__HeadSignature *w =
	    field_part(f, at, &quorate__head_signature__descriptor);

	if (w == NULL)
		return;
	field_u64(f, &w->node, &p->node);
	field_exact(f, &w->sig, p->sig, CA_HEAD_SIG_LEN, "tree head signature");
	field_exact(f, &w->cosig, p->cosig, CA_HEAD_SIG_LEN, "cosignature");
}

static void signed_head_fields(
    struct fields *f, Quorate__SignedHead **at, struct ca_signed_head *p)
{
	Quorate__SignedHead *w =
	    field_part(f, at, &quorate__signed_head__descriptor);
	size_t n;

	if (w == NULL)
		return;
	head_fields(f, &w->head, &p->head);
	n = field_parts(
	    f, &w->by, &w->n_by, &p->by_n, CA_LIST_MAX, "tree head signature");
	for (size_t i = 0; i < n && f->rc == E_OK; i++)
		head_signature_fields(f, &w->by[i], &p->by[i]);
}

static void vouched_fields(
    struct fields *f, Quorate__Vouched **at, struct wire_vouched *p)
{
	Quorate__Vouched *w = field_part(f, at, &quorate__vouched__descriptor);
	size_t n;

	if (w == NULL)
		return;
	signed_head_fields(f, &w->head, &p->newest);
	field_u64(f, &w->past_size, &p->past_size);
	field_exact(f, &w->past_root, p->past_root, SHA256_LEN, "tree root");
	n = field_list(f, &w->proof, sizeof(*w->proof), &w->n_proof,
	    &p->proof.n, TLOG_PROOF_MAX, "hash of a proof");
	for (size_t i = 0; i < n; i++)
		field_exact(
		    f, &w->proof[i], p->proof.hash[i], SHA256_LEN, "proof");
}

/* ---- Status ---- */

static void link_fields(
    struct fields *f, Quorate__MeshLink **at, struct wire_link *p)
{
	Quorate__MeshLink *w =
	    field_part(f, at, &quorate__mesh_link__descriptor);

	if (w == NULL)
		return;
	field_u64(f, &w->node, &p->node);
	field_u64(f, &w->rtt_ms, &p->rtt_ms);
}

#define PROMISES_MAX 32 /* a later release may make more */

static void text_field(struct fields *f, ProtobufCBinaryData *w, char *p,
    size_t max, const char *what)
{
	struct span text = f->reading ? SPAN_EMPTY : span_str(p);

	field_name(f, w, &text, max, what);
	if (f->reading && f->rc == E_OK)
		(void)span_copy(p, max + 1, text);
}

static void promise_fields(
    struct fields *f, Quorate__MeshPromise **at, struct promise *p)
{
	Quorate__MeshPromise *w =
	    field_part(f, at, &quorate__mesh_promise__descriptor);

	if (w == NULL)
		return;
	field_enum(f, &w->kept, &p->kept, KEPT_NOT_MADE, KEPT_UNKNOWN,
	    "a promise in a state");
	field_u64(f, &w->age_ms, &p->age_ms);
	text_field(f, &w->alarm, p->alarm, PROMISE_ALARM_MAX, "alarm");
	text_field(f, &w->cause, p->cause, PROMISE_CAUSE_MAX, "cause");
}

static void promises_fields(
    struct fields *f, Quorate__MeshPromises **at, struct promises *p)
{
	Quorate__MeshPromises *w =
	    field_part(f, at, &quorate__mesh_promises__descriptor);
	size_t n = PROMISE_KINDS;

	if (w == NULL)
		return;
	n = field_parts(f, &w->of, &w->n_of, &n, PROMISES_MAX, "promise");
	for (size_t i = 0; i < n && i < PROMISE_KINDS && f->rc == E_OK; i++)
		promise_fields(f, &w->of[i], &p->of[i]);
}

static void status_lists(
    struct fields *f, Quorate__MeshStatus *w, struct wire_status *p)
{
	struct ca_signed_head *heads;
	struct wire_link *links;
	struct span *crls;
	size_t n;

	n = field_parts(
	    f, &w->heads, &w->n_heads, &p->heads_n, WIRE_HEADS_MAX, "head");
	heads = field_room(f, &p->heads, n, sizeof(*heads));
	for (size_t i = 0; i < n && f->rc == E_OK; i++)
		signed_head_fields(f, &w->heads[i], &heads[i]);
	n = field_parts(
	    f, &w->links, &w->n_links, &p->links_n, WIRE_LINKS_MAX, "link");
	links = field_room(f, &p->links, n, sizeof(*links));
	for (size_t i = 0; i < n && f->rc == E_OK; i++)
		link_fields(f, &w->links[i], &links[i]);
	n = field_list(f, &w->crl_published, sizeof(*w->crl_published),
	    &w->n_crl_published, &p->crl_published_n, RAFT_PEERS_MAX * 4,
	    "published CRL");
	crls = field_room(f, &p->crl_published, n, sizeof(*crls));
	for (size_t i = 0; i < n && f->rc == E_OK; i++) {
		if (f->reading && w->crl_published[i].len != CA_KEY_ID_LEN)
			field_fault(f, "key id: %zu bytes, not %d",
			    w->crl_published[i].len, CA_KEY_ID_LEN);
		field_bytes(
		    f, &w->crl_published[i], &crls[i], CA_KEY_ID_LEN, "key id");
	}
	if (field_has(f, w->promises, p->promises))
		promises_fields(f, &w->promises,
		    field_room(f, &p->promises, 1, sizeof(*p->promises)));
}

static void status_fields(
    struct fields *f, Quorate__MeshStatus **at, struct wire_status *p)
{
	Quorate__MeshStatus *w =
	    field_part(f, at, &quorate__mesh_status__descriptor);

	if (w == NULL)
		return;
	field_u64(f, &w->applied, &p->applied);
	field_u64(f, &w->tree_size, &p->tree_size);
	field_u64(f, &w->time_ms, &p->time_ms);
	field_bool(f, &w->issuing, &p->issuing);
	field_bool(f, &w->doors_only, &p->doors_only);
	field_u64(f, &w->sent_ms, &p->sent_ms);
	field_u64(f, &w->echo_ms, &p->echo_ms);
	field_u64(f, &w->held_ms, &p->held_ms);
	field_u64(f, &w->repair, &p->repair);
	field_u64(f, &w->repair_of, &p->repair_of);
	field_u64(f, &w->repair_term, &p->repair_term);
	field_u64(f, &w->repair_upto, &p->repair_upto);
	field_bytes(f, &w->shun, &p->shun, SIZE_MAX, "shun");
	field_bytes(f, &w->address, &p->address, SIZE_MAX, "address");
	status_lists(f, w, p);
	if (field_has(f, w->vouched, p->vouched))
		vouched_fields(f, &w->vouched,
		    field_room(f, &p->vouched, 1, sizeof(*p->vouched)));
	field_bool(f, &w->full, &p->full);
	field_bool(f, &w->serves_cluster, &p->serves_cluster);
	field_bool(f, &w->fetches_crls, &p->fetches_crls);
	field_bool(f, &w->ambient, &p->ambient);
	field_bool(f, &w->without_istio, &p->without_istio);
	field_bool(f, &w->hsm_failed, &p->hsm_failed);
	field_bool(f, &w->halted, &p->halted);
	field_bool(f, &w->clock_doubted, &p->clock_doubted);
	field_bool(f, &w->crls_lacking, &p->crls_lacking);
	field_u32(f, &w->issuer_key_place, &p->places.issuer_keys);
	field_u32(f, &w->seal_key_place, &p->places.seal_key);
	field_bytes(f, &w->crl_notices, &p->crl_notices, WIRE_NOTICES_MAX,
	    "CRL notices");
	field_bytes(f, &w->copy_sum, &p->copy_sum, SHA256_LEN, "copy's sum");
	field_bytes(f, &w->held_sum, &p->held_sum, SHA256_LEN, "copy's sum");
	field_u64(f, &w->held_revision, &p->held_revision);
	field_bytes(f, &w->copy, &p->copy, SIZE_MAX, "key copy");
	field_u64(f, &w->copy_revision, &p->copy_revision);
	field_u64(f, &w->stop_ask, &p->stop_ask);
	field_u64(f, &w->stays_for, &p->stays_for);
	field_u64(f, &w->issued, &p->issued);
	field_u64(f, &w->refused, &p->refused);
	field_u64(f, &w->published, &p->published);
	field_u64(f, &w->backup_s, &p->backup_s);
	version_field(f, &w->version, &p->version);
	field_u32(f, &w->level_max, &p->level_max);
	field_u32(f, &w->level, &p->level);
	if (field_has(f, w->confirmation, p->confirmation))
		confirmation_fields(f, &w->confirmation,
		    field_room(
			f, &p->confirmation, 1, sizeof(*p->confirmation)));
}

/* ---- Snapshots ---- */

static void row_fields(struct fields *f, Quorate__Row **at, struct wire_row *p)
{
	Quorate__Row *w = field_part(f, at, &quorate__row__descriptor);

	if (w == NULL)
		return;
	field_u32(f, &w->table, &p->table);
	field_bytes(f, &w->key, &p->key, CA_DB_KEY_MAX, "row key");
	field_bytes(f, &w->value, &p->value, SIZE_MAX, "row value");
	field_bool(f, &w->more, &p->more);
}

static void chunk_fields(
    struct fields *f, Quorate__SnapshotChunk **at, struct wire_chunk *p)
{
	Quorate__SnapshotChunk *w =
	    field_part(f, at, &quorate__snapshot_chunk__descriptor);
	struct wire_row *rows;
	size_t n;

	if (w == NULL)
		return;
	field_u64(f, &w->stream, &p->stream);
	field_u64(f, &w->seq, &p->seq);
	if (field_has(f, w->message, p->message))
		message_fields(f, &w->message,
		    field_room(f, &p->message, 1, sizeof(*p->message)));
	n = field_parts(f, &w->rows, &w->n_rows, &p->rows_n, SIZE_MAX, "row");
	rows = field_room(f, &p->rows, n, sizeof(*rows));
	for (size_t i = 0; i < n && f->rc == E_OK; i++)
		row_fields(f, &w->rows[i], &rows[i]);
	field_bool(f, &w->last, &p->last);
	if (field_has(f, w->head, p->head))
		signed_head_fields(
		    f, &w->head, field_room(f, &p->head, 1, sizeof(*p->head)));
}

static void ack_fields(
    struct fields *f, Quorate__SnapshotAck **at, struct wire_ack *p)
{
	Quorate__SnapshotAck *w =
	    field_part(f, at, &quorate__snapshot_ack__descriptor);

	if (w == NULL)
		return;
	field_u64(f, &w->stream, &p->stream);
	field_u64(f, &w->next_seq, &p->next_seq);
	field_bool(f, &w->failed, &p->failed);
	field_u64(f, &w->have, &p->have);
}

/* ---- Any message ---- */

static void hello_fields(
    struct fields *f, Quorate__MeshHello **at, struct ca_trust_entry *p)
{
	Quorate__MeshHello *w =
	    field_part(f, at, &quorate__mesh_hello__descriptor);

	if (w == NULL)
		return;
	field_u64(f, &w->index, &p->index);
	field_u64(f, &w->time_ms, &p->time_ms);
	field_bytes(f, &w->entry, &p->raw, SIZE_MAX, "entry");
}

/* 1.0 would count a new kind of message against its sender.  It reads this one
 * as a request for the trust entries after the last index, and sends none. */
static void removal_fields(
    struct fields *f, Quorate__MeshHello **at, struct wire_removal *p)
{
	Quorate__MeshHello *hello =
	    field_part(f, at, &quorate__mesh_hello__descriptor);
	Quorate__MeshRemoval *w;

	if (hello == NULL)
		return;
	hello->index = UINT64_MAX;
	w = field_part(f, &hello->removal, &quorate__mesh_removal__descriptor);
	if (w == NULL)
		return;
	field_bool(f, &w->recipient_removed, &p->recipient_removed);
	field_bool(f, &w->sender_removed, &p->sender_removed);
	field_bool(f, &w->quorum, &p->quorum);
}

static enum wire_mesh_kind kind_of(const Quorate__MeshMessage *w)
{
	if (w->body_case == QUORATE__MESH_MESSAGE__BODY_FENCED_RAFT)
		return WIRE_RAFT;
	if (w->body_case == QUORATE__MESH_MESSAGE__BODY_HELLO &&
	    w->hello != NULL && w->hello->removal != NULL)
		return WIRE_REMOVAL;
	return (enum wire_mesh_kind)w->body_case;
}

static Quorate__MeshMessage__BodyCase body_of(const struct wire_mesh *p)
{
	if (p->kind == WIRE_RAFT && p->fenced)
		return QUORATE__MESH_MESSAGE__BODY_FENCED_RAFT;
	if (p->kind == WIRE_REMOVAL)
		return QUORATE__MESH_MESSAGE__BODY_HELLO;
	return (Quorate__MeshMessage__BodyCase)p->kind;
}

static void mesh_fields(
    struct fields *f, Quorate__MeshMessage **at, struct wire_mesh *p)
{
	Quorate__MeshMessage *w =
	    field_part(f, at, &quorate__mesh_message__descriptor);

	if (w == NULL)
		return;
	if (f->reading) {
		p->fenced =
		    w->body_case == QUORATE__MESH_MESSAGE__BODY_FENCED_RAFT;
		p->kind = kind_of(w);
	} else {
		w->body_case = body_of(p);
	}
	switch (p->kind) {
	case WIRE_RAFT:
		message_fields(
		    f, p->fenced ? &w->fenced_raft : &w->raft, &p->u.raft);
		break;
	case WIRE_STATUS: status_fields(f, &w->status, &p->u.status); break;
	case WIRE_HELLO: hello_fields(f, &w->hello, &p->u.hello); break;
	case WIRE_CHUNK: chunk_fields(f, &w->chunk, &p->u.chunk); break;
	case WIRE_ACK: ack_fields(f, &w->ack, &p->u.ack); break;
	case WIRE_STALLED:
		promises_fields(f, &w->stalled, &p->u.stalled);
		break;
	case WIRE_REMOVAL: removal_fields(f, &w->hello, &p->u.removal); break;
	default: field_fault(f, "unknown peer message kind %d", (int)p->kind);
	}
}

enum code wire_mesh_decode(struct span in, struct wire_mesh *out,
    struct wire_memory **mem, struct err *e)
{
	struct fields f;
	Quorate__MeshMessage *w = fields_read(&f, in,
	    &quorate__mesh_message__descriptor, WIRE_LOOSE, "peer message", e);

	memset(out, 0, sizeof(*out));
	mesh_fields(&f, &w, out);
	return fields_read_end(&f, mem);
}

enum code wire_mesh_encode(
    struct buf *out, const struct wire_mesh *in, struct err *e)
{
	Quorate__MeshMessage *w = NULL;
	struct fields f;

	fields_write(&f, e);
	mesh_fields(&f, &w, (struct wire_mesh *)in);
	return fields_write_end(&f, w, out);
}

enum code wire_conf_state_encode(
    struct buf *out, const struct raft_conf_state *c, struct err *e)
{
	Quorate__RaftConfState *w = NULL;
	struct fields f;

	fields_write(&f, e);
	conf_fields(&f, &w, (struct raft_conf_state *)c);
	return fields_write_end(&f, w, out);
}

enum code wire_conf_state_decode(struct span in, struct raft_conf_state *out,
    struct wire_memory **mem, struct err *e)
{
	struct fields f;
	Quorate__RaftConfState *w =
	    fields_read(&f, in, &quorate__raft_conf_state__descriptor,
		WIRE_LOOSE, "configuration", e);

	memset(out, 0, sizeof(*out));
	conf_fields(&f, &w, out);
	return fields_read_end(&f, mem);
}
