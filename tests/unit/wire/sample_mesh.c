/* Samples of the messages that nodes send each other. */
#include <string.h>

#include "sample_visit.h"

static void ids(struct sample *s, raft_id *v, size_t *n)
{
	COUNT(*n, RAFT_PEERS_MAX);
	for (size_t i = 0; i < *n; i++)
		U64(v[i]);
}

static void conf(struct sample *s, struct raft_conf_state *c)
{
	ids(s, c->voters, &c->voters_n);
	ids(s, c->learners, &c->learners_n);
	ids(s, c->voters_outgoing, &c->voters_outgoing_n);
	ids(s, c->learners_next, &c->learners_next_n);
	FLAG(c->auto_leave);
}

static void data(struct sample *s, struct raft_span *v, size_t max)
{
	struct span b = span_of(v->p, v->len);

	bytes(s, &b, max);
	*v = (struct raft_span){b.p, b.len};
}

static void message(struct sample *s, struct raft_message *m)
{
	ONE_OF(m->type, 0, RAFT_MSG_TYPES);
	U64(m->to);
	U64(m->from);
	U64(m->term);
	U64(m->log_term);
	U64(m->index);
	U64(m->commit);
	U64(m->vote);
	FLAG(m->reject);
	U64(m->reject_hint);
	U64(m->context);
	U64(m->priority);
	COUNT(m->entries_n, 40);
	m->entries = many(s, m->entries, m->entries_n, sizeof(*m->entries));
	for (size_t i = 0; i < m->entries_n; i++) {
		U64(m->entries[i].term);
		U64(m->entries[i].index);
		NUM(m->entries[i].type, sample_coin(s)
					    ? RAFT_ENTRY_NORMAL
					    : RAFT_ENTRY_CONF_CHANGE);
		data(s, &m->entries[i].data, 600);
	}
	if (!there(s, m->snapshot))
		return;
	m->snapshot = many(s, m->snapshot, 1, sizeof(*m->snapshot));
	U64(m->snapshot->index);
	U64(m->snapshot->term);
	conf(s, &m->snapshot->conf_state);
	data(s, &m->snapshot->data, 1000);
}

static void signed_head(struct sample *s, struct ca_signed_head *h)
{
	head(s, &h->head);
	COUNT(h->by_n, CA_LIST_MAX);
	for (size_t i = 0; i < h->by_n; i++) {
		U64(h->by[i].node);
		raw(s, h->by[i].sig, CA_HEAD_SIG_LEN);
		raw(s, h->by[i].cosig, CA_HEAD_SIG_LEN);
	}
}

static void vouched(struct sample *s, struct wire_vouched *v)
{
	signed_head(s, &v->newest);
	U64(v->past_size);
	raw(s, v->past_root, SHA256_LEN);
	COUNT(v->proof.n, TLOG_PROOF_MAX);
	for (size_t i = 0; i < v->proof.n; i++)
		raw(s, v->proof.hash[i], SHA256_LEN);
}

static void text(struct sample *s, char *v, size_t max)
{
	struct span said = span_str(v);

	name(s, &said, max);
	if (s->told == NULL)
		(void)span_copy(v, max + 1, said);
}

static void promises(struct sample *s, struct promises *all)
{
	for (size_t i = 0; i < PROMISE_KINDS; i++) {
		ONE_OF(all->of[i].kept, 0, KEPT_UNKNOWN + 1);
		U64(all->of[i].age_ms);
		text(s, all->of[i].alarm, PROMISE_ALARM_MAX);
		text(s, all->of[i].cause, PROMISE_CAUSE_MAX);
	}
}

static void status_level(struct sample *s, struct wire_status *t)
{
	struct ca_confirmation *c;

	version(s, &t->version);
	U64(t->level_max);
	FLAG(t->fetches_crls);
	FLAG(t->ambient);
	FLAG(t->without_istio);
	FLAG(t->hsm_failed);
	FLAG(t->halted);
	FLAG(t->clock_doubted);
	FLAG(t->crls_lacking);
	bytes(s, &t->crl_notices, WIRE_NOTICES_MAX);
	bytes(s, &t->copy_sum, SHA256_LEN);
	bytes(s, &t->held_sum, SHA256_LEN);
	U64(t->held_revision);
	bytes(s, &t->copy, 300);
	U64(t->copy_revision);
	U64(t->level);
	if (there(s, t->confirmation)) {
		t->confirmation = c = many(s, t->confirmation, 1, sizeof(*c));
		confirmation(s, c);
	}
}

static void status(struct sample *s, struct wire_status *t)
{
	struct ca_signed_head *heads;
	struct wire_vouched *v;
	struct span *crls;
	struct wire_link *links;
	struct promises *made;

	U64(t->applied);
	U64(t->tree_size);
	U64(t->time_ms);
	U64(t->sent_ms);
	U64(t->echo_ms);
	U64(t->held_ms);
	U64(t->stop_ask);
	U64(t->stays_for);
	U64(t->issued);
	U64(t->refused);
	U64(t->published);
	FLAG(t->issuing);
	FLAG(t->full);
	if (s->told != NULL || s->level_7)
		status_level(s, t);
	if (s->told != NULL || s->level_7)
		U64(t->backup_s);
	bytes(s, &t->shun, 400);
	if (s->told != NULL || s->level_7)
		bytes(s, &t->address, 400);
	COUNT(t->heads_n, WIRE_HEADS_MAX);
	t->heads = heads = many(s, t->heads, t->heads_n, sizeof(*heads));
	for (size_t i = 0; i < t->heads_n; i++)
		signed_head(s, &heads[i]);
	COUNT(t->links_n, WIRE_LINKS_MAX);
	t->links = links = many(s, t->links, t->links_n, sizeof(*links));
	for (size_t i = 0; i < t->links_n; i++) {
		U64(links[i].node);
		U64(links[i].rtt_ms);
	}
	if (there(s, t->vouched)) {
		t->vouched = v = many(s, t->vouched, 1, sizeof(*v));
		vouched(s, v);
	}
	COUNT(t->crl_published_n, 64);
	t->crl_published = crls =
	    many(s, t->crl_published, t->crl_published_n, sizeof(*crls));
	for (size_t i = 0; i < t->crl_published_n; i++)
		fixed(s, &crls[i], CA_KEY_ID_LEN);
	if ((s->told != NULL || s->promises) && there(s, t->promises)) {
		t->promises = made = many(s, t->promises, 1, sizeof(*made));
		promises(s, made);
	}
}

static void chunk(struct sample *s, struct wire_chunk *c)
{
	struct ca_signed_head *h;
	struct raft_message *m;
	struct wire_row *rows;

	U64(c->stream);
	U64(c->seq);
	if (there(s, c->message)) {
		c->message = m = many(s, c->message, 1, sizeof(*m));
		message(s, m);
	}
	COUNT(c->rows_n, 100);
	c->rows = rows = many(s, c->rows, c->rows_n, sizeof(*rows));
	for (size_t i = 0; i < c->rows_n; i++) {
		U64(rows[i].table);
		bytes(s, &rows[i].key, 500);
		bytes(s, &rows[i].value, 2000);
		FLAG(rows[i].more);
	}
	FLAG(c->last);
	if (s->told == NULL ? c->last : c->head != NULL) {
		c->head = h = many(s, c->head, 1, sizeof(*h));
		signed_head(s, h);
	}
}

static void mesh(struct sample *s, struct wire_mesh *m)
{
	switch (m->kind) {
	case WIRE_RAFT:
		if (s->told != NULL || s->level_7)
			FLAG(m->fenced);
		message(s, &m->u.raft);
		break;
	case WIRE_STATUS: status(s, &m->u.status); break;
	case WIRE_HELLO:
		U64(m->u.hello.index);
		U64(m->u.hello.time_ms);
		bytes(s, &m->u.hello.raw, 900);
		break;
	case WIRE_CHUNK: chunk(s, &m->u.chunk); break;
	case WIRE_ACK:
		U64(m->u.ack.stream);
		U64(m->u.ack.next_seq);
		FLAG(m->u.ack.failed);
		U64(m->u.ack.have);
		break;
	case WIRE_STALLED: promises(s, &m->u.stalled); break;
	case WIRE_REMOVAL:
		FLAG(m->u.removal.recipient_removed);
		FLAG(m->u.removal.sender_removed);
		FLAG(m->u.removal.quorum);
		break;
	}
}

BOTH(conf, raft_conf_state)

void sample_mesh(
    struct sample *s, enum wire_mesh_kind kind, struct wire_mesh *out)
{
	memset(out, 0, sizeof(*out));
	out->kind = kind;
	mesh(s, out);
}

void tell_mesh(struct buf *b, const struct wire_mesh *m)
{
	buf_printf(b, "%d\n", (int)m->kind);
	mesh(&(struct sample){.told = b}, (struct wire_mesh *)(uintptr_t)m);
}
