/* A file has the ID of the copy's node, a revision, the SHA-256 of the copy as
 * it was sent and as it is kept, and the latter.  It is named after the first
 * node of the line, so that an heir's copy replaces the lost node's.
 *
 * A node with a damaged or outdated volume sends fewer RSA keys than it has
 * issuers for.  So the holder keeps the earlier copy's keys too.
 *
 * A node sends its copy with one more than the revision that the holder last
 * reported, and the holder takes only that revision.  So a message that comes
 * late never replaces a copy that its sender has seen confirmed. */
#include "node/raft/key_copies.h"

#include <stdio.h>
#include <string.h>

#include <sodium.h>

#include "base/clock.h"
#include "base/fs.h"
#include "base/log_event.h"
#include "ca/apply/restore.h"
#include "ca/model/heirs.h"
#include "node/core/node.h"
#include "node/offline/suspended.h"
#include "signer/key_copy.h"

#define MERGE_PATIENCE_MS 30000
#define NAME_SIZE 48
#define SENT_AT 16
#define KEPT_AT (SENT_AT + SHA256_LEN)
#define HEADER_LEN (KEPT_AT + SHA256_LEN)
#define REREAD_MS 3000
#define UNREADABLE_MS 10000 /* then a copy is given up */

/* ---- The files ---- */

static const char *name_of(
    char out[NAME_SIZE], const struct ca_view *v, uint64_t node)
{
	(void)snprintf(out, NAME_SIZE, DATADIR_KEY_COPY,
	    (unsigned long long)ca_first_of_line(v, node));
	return out;
}

/* *copy borrows from *file, which the caller frees also after an error. */
static enum code read_file(const char *dir, const char *name,
    struct peer_copy *out, struct buf *file, struct span *copy, struct err *e)
{
	uint8_t kept[SHA256_LEN];
	char path[PATH_MAX];
	enum code rc = fs_join(path, sizeof(path), dir, name, e);

	if (rc != E_OK ||
	    (rc = fs_read(path, HEADER_LEN + KEY_COPY_MAX, file, e)) != E_OK)
		return rc;
	if (file->len < HEADER_LEN)
		return err_set(e, E_CORRUPT, "%s is damaged", path);
	*copy = span_of(file->p + HEADER_LEN, file->len - HEADER_LEN);
	sha256_of(kept, *copy);
	if (memcmp(kept, file->p + KEPT_AT, SHA256_LEN) != 0 ||
	    key_copy_read(&out->source, *copy, NULL) != E_OK)
		return err_set(e, E_CORRUPT, "%s is damaged", path);
	memcpy(out->sum, file->p + SENT_AT, SHA256_LEN);
	out->holder = get_u64be(file->p);
	out->revision = get_u64be(file->p + 8);
	return E_OK;
}

static void note_outcome(struct peer *p, enum code rc, const struct err *e)
{
	if (rc != E_OK && !p->copy.failing)
		log_event(EV_key_copy_failed, "id=%llu why=\"%s\"",
		    (unsigned long long)p->id, e->text);
	p->copy.failing = rc != E_OK;
}

/* One that cannot be read counts as none, and its node sends it again. */
static struct peer_copy *held_for(const struct node *n, struct peer *p)
{
	struct buf file = {0};
	char name[NAME_SIZE];
	struct err e = {0};
	struct span copy;
	enum code rc;

	if (clock_mono_ms() < p->copy.reread_ms ||
	    ca_view_node(n->view, p->id) == NULL)
		return &p->copy;
	p->copy.reread_ms = clock_mono_ms() + REREAD_MS;
	rc = read_file(
	    n->dir, name_of(name, n->view, p->id), &p->copy, &file, &copy, &e);
	if (rc != E_OK)
		p->copy.holder = 0;
	if (rc == E_OK || rc == E_NOTFOUND)
		p->copy.unreadable_ms = 0;
	else if (p->copy.unreadable_ms == 0)
		p->copy.unreadable_ms = clock_mono_ms();
	if (rc != E_OK && rc != E_NOTFOUND)
		note_outcome(p, rc, &e);
	buf_free(&file);
	return &p->copy;
}

/* An earlier copy that is only unreadable for a moment must not be overwritten.
 * One that stays so is of no use to an heir. */
static enum code add_earlier(const struct node *n, const struct peer *p,
    const char *name, struct buf *kept, struct err *e)
{
	bool given_up = p->copy.unreadable_ms != 0 &&
			clock_mono_ms() - p->copy.unreadable_ms > UNREADABLE_MS;
	struct peer_copy had = {0};
	struct span copy = SPAN_EMPTY;
	struct buf file = {0};
	enum code rc = read_file(n->dir, name, &had, &file, &copy, e);

	if (rc == E_OK)
		key_copy_keep_files(kept, copy);
	buf_free(&file);
	return given_up || rc == E_NOTFOUND || rc == E_CORRUPT || rc == E_INVAL
		   ? E_OK
		   : rc;
}

static enum code store(const struct node *n, struct peer *p,
    const struct wire_status *s, struct err *e)
{
	struct peer_copy next = p->copy;
	struct buf file = {0}, kept = {0};
	uint8_t kept_sum[SHA256_LEN];
	char name[NAME_SIZE];
	enum code rc = key_copy_read(&next.source, s->copy, e);

	if (rc == E_OK)
		rc = buf_add_span(&kept, s->copy)
			 ? add_earlier(
			       n, p, name_of(name, n->view, p->id), &kept, e)
			 : err_nomem(e);
	next.holder = p->id;
	next.unreadable_ms = 0;
	next.revision = s->copy_revision;
	sha256_of(next.sum, s->copy);
	sha256_of(kept_sum, buf_span(&kept));
	buf_add_u64be(&file, next.holder);
	buf_add_u64be(&file, next.revision);
	buf_add(&file, next.sum, SHA256_LEN);
	buf_add(&file, kept_sum, SHA256_LEN);
	buf_add_span(&file, buf_span(&kept));
	if (rc == E_OK && (rc = buf_check(&kept, e)) == E_OK &&
	    (rc = buf_check(&file, e)) == E_OK)
		rc = datadir_put(n->dir, name, buf_span(&file), 0600, e);
	if (rc == E_OK)
		p->copy = next;
	buf_free(&kept);
	buf_free(&file);
	return rc;
}

/* False if the file is still there. */
static bool drop(struct node *n, uint64_t node)
{
	struct peer *p = peers_find(n, node);
	char name[NAME_SIZE];

	if (p != NULL)
		p->copy.holder = 0;
	return datadir_drop(n->dir, name_of(name, n->view, node), NULL) == E_OK;
}

/* ---- This node's own ---- */

static bool is_on(const struct node *n)
{
	return n->view != NULL && n->view->policy.key_copies;
}

static enum code fetch_own(struct node *n, struct err *e)
{
	struct key_copies *c = &n->key_copies;
	struct buf copy = {0};
	enum code rc = signer_key_copy(n->signer, &copy, e);

	c->fetched = rc == E_OK;
	if (rc != E_OK) {
		buf_free(&copy);
		return rc;
	}
	buf_free(&c->own);
	c->own = copy;
	sha256_of(c->sum, buf_span(&copy));
	return E_OK;
}

static bool has_own(const struct node *n, const struct peer *p)
{
	return p != NULL && n->key_copies.own.len > 0 &&
	       memcmp(p->copy.own_sum, n->key_copies.sum, SHA256_LEN) == 0;
}

/* Whatever the policy has become, an heir has no keys but the copy. */
static bool awaits_copy(const struct ca_node *one)
{
	return one->heir_of != 0 && one->member != CA_MEMBER_VOTER;
}

/* A node that replays the log passes through earlier policies. */
static void tidy(struct node *n)
{
	const struct ca_view *v = n->view;
	bool done = true;

	if (v->trust_index == n->key_copies.tidied_index ||
	    v->level < CA_LEVEL_1_3 || !peers_confirm_current(n))
		return;
	for (size_t i = 0; i < v->nodes_n; i++) {
		const struct ca_node *one = &v->nodes[i];

		if ((one->removed || (!is_on(n) && !awaits_copy(one))) &&
		    ca_last_heir(v, one->id) == one->id)
			done &= drop(n, one->id);
	}
	if (done)
		n->key_copies.tidied_index = v->trust_index;
}

/* A merge that is stuck must not keep the heir out for good. */
static void follow_merge(struct node *n)
{
	struct key_copies *k = &n->key_copies;
	uint64_t now_ms = clock_mono_ms();
	bool unmerged = offline_revocations(n) > 0;

	if (!unmerged || n->offline.since_ms != 0 || k->unmerged_ms == 0)
		k->unmerged_ms = now_ms;
	atomic_store(&k->may_hand_out,
	    !unmerged || now_ms - k->unmerged_ms > MERGE_PATIENCE_MS);
}

void key_copies_run(struct node *n)
{
	const struct ca_node *self = node_self(n);

	if (self == NULL)
		return;
	tidy(n);
	follow_merge(n);
	if (is_on(n) && self->has_issuer && !n->key_copies.fetched)
		(void)!fetch_own(
		    n, NULL); /* a signer that is away is reported */
}

void key_copies_close(struct node *n)
{
	buf_free(&n->key_copies.own);
}

/* Every trusted member must have them, because an heir takes the first copy
 * that it gets. */
enum code key_copies_confirm(struct node *n, bool *waits, struct err *e)
{
	enum code rc = is_on(n) ? fetch_own(n, e) : E_OK;

	*waits = false;
	n->key_copies.fetched &= is_on(n);
	if (rc != E_OK || !is_on(n) || n->key_copies.own.len == 0)
		return rc;
	for (size_t i = 0; i < n->view->nodes_n; i++) {
		const struct ca_node *one = &n->view->nodes[i];

		if (!suspended_grants(n, one->id, CA_IS_TRUSTED) ||
		    one->id == n->id || has_own(n, peers_find(n, one->id)))
			continue;
		if (!peers_is_heard(n, one->id))
			return err_set(e, E_UNAVAILABLE,
			    "node %llu (%.*s) is not reachable, and must hold "
			    "a "
			    "copy of the new RSA keys before they get issuers: "
			    "start or remove it, and run the command again",
			    (unsigned long long)one->id,
			    SPAN_ARG(one->cluster));
		*waits = true;
	}
	return E_OK;
}

/* ---- Status messages ---- */

void key_copies_tell(struct node *n, struct peer *p, struct wire_status *s)
{
	const struct key_copies *c = &n->key_copies;

	s->copy_sum = s->held_sum = s->copy = SPAN_EMPTY;
	s->held_revision = s->copy_revision = 0;
	if (!is_on(n))
		return;
	if (held_for(n, p)->holder == p->id) {
		s->held_sum = span_of(p->copy.sum, SHA256_LEN);
		s->held_revision = p->copy.revision;
	}
	if (c->own.len == 0)
		return;
	s->copy_sum = span_of(c->sum, SHA256_LEN);
	if (p->copy.told && !has_own(n, p) && peers_is_heard(n, p->id) &&
	    suspended_grants(n, p->id, CA_IS_TRUSTED)) {
		s->copy = buf_span(&c->own);
		s->copy_revision = p->copy.own_revision + 1;
	}
}

static void take(struct node *n, struct peer *p, const struct wire_status *s)
{
	uint64_t revision = p->copy.holder == p->id ? p->copy.revision : 0;
	struct err e = {0};
	enum code rc;

	if (s->copy.len == 0 || s->copy_revision != revision + 1)
		return;
	rc = store(n, p, s, &e);
	note_outcome(p, rc, &e);
	if (rc == E_OK)
		log_event(EV_key_copy, "id=%llu revision=%llu",
		    (unsigned long long)p->id,
		    (unsigned long long)p->copy.revision);
}

void key_copies_hear(
    struct node *n, struct peer *p, const struct wire_status *s)
{
	const struct ca_node *one =
	    is_on(n) ? ca_view_node(n->view, p->id) : NULL;

	p->copy.told = true;
	p->copy.own_revision = s->held_revision;
	memset(p->copy.own_sum, 0, SHA256_LEN);
	if (s->held_sum.len == SHA256_LEN)
		memcpy(p->copy.own_sum, s->held_sum.p, SHA256_LEN);
	if (one == NULL || one->removed)
		return;
	/* The seal key of that copy is no longer looked after. */
	if (held_for(n, p)->holder == p->id &&
	    s->places.seal_key == PLACE_VOLUME)
		(void)drop(n, p->id);
	take(n, p, s);
	if (s->copy_sum.len > 0)
		p->copy.outdated =
		    !span_eq(s->copy_sum, span_of(p->copy.sum, SHA256_LEN));
}

/* ---- Can a node be restored? ---- */

static enum restorable judge_own(
    struct node *n, struct key_source *source, bool *has_source)
{
	const struct key_copies *c = &n->key_copies;

	if (!n->datadir.seal.external)
		return RESTORABLE_KEY_ON_VOLUME;
	*has_source = key_copy_read(source, buf_span(&c->own), NULL) == E_OK;
	for (size_t i = 0; i < n->peers_n; i++)
		if (has_own(n, &n->peers[i]) &&
		    suspended_grants(n, n->peers[i].id, CA_IS_TRUSTED))
			return RESTORABLE_YES;
	return RESTORABLE_NO_COPY;
}

/* An outdated copy of a silent node is all that there will be.  It has every
 * key with an issuer, perhaps under the previous seal key. */
static enum restorable judge_peer(
    struct node *n, uint64_t id, struct key_source *source, bool *has_source)
{
	struct peer *p = peers_find(n, id);

	if (p == NULL)
		return RESTORABLE_NO_COPY;
	if (held_for(n, p)->holder == 0)
		return p->places.seal_key == PLACE_VOLUME
			   ? RESTORABLE_KEY_ON_VOLUME
			   : RESTORABLE_NO_COPY;
	*source = p->copy.source;
	*has_source = true;
	return p->copy.outdated && peers_is_heard(n, id) ? RESTORABLE_NO_COPY
							 : RESTORABLE_YES;
}

/* right: what the other voter must have. */
static bool is_only_voter(
    const struct node *n, const struct ca_node *one, enum ca_right right)
{
	const struct ca_view *v = n->view;

	for (size_t i = 0; i < v->nodes_n; i++)
		if (v->nodes[i].id != one->id &&
		    v->nodes[i].member == CA_MEMBER_VOTER &&
		    suspended_grants(n, v->nodes[i].id, right))
			return false;
	return true;
}

enum restorable key_copies_judge(struct node *n, const struct ca_node *one,
    struct key_source *source, bool *has_source)
{
	enum restorable r = RESTORABLE_YES;

	*has_source = false;
	if (!is_on(n))
		return RESTORABLE_OFF;
	if (ca_is_suspended(suspended_who(n, one->id)))
		return RESTORABLE_SUSPENDED;
	if (is_only_voter(n, one, CA_IS_MEMBER))
		return RESTORABLE_ONLY_VOTER;
	if (one->has_issuer)
		r = one->id == n->id
			? judge_own(n, source, has_source)
			: judge_peer(n, one->id, source, has_source);
	if (is_only_voter(n, one, CA_COUNTS_AS_VOTER))
		return RESTORABLE_ONLY_VOTER;
	return r == RESTORABLE_YES && n->view->settled_index == 0 &&
		       ca_survivor_of(n->view, one->id) != 0
		   ? RESTORABLE_UNSETTLED
		   : r;
}

static bool lacks_copy(struct node *n, const struct peer *p)
{
	const struct ca_node *one = ca_view_node(n->view, p->id);
	struct key_source source;
	bool has_source;

	if (one == NULL || one->removed || one->member != CA_MEMBER_VOTER ||
	    !peers_is_heard(n, p->id))
		return false;
	return key_copies_judge(n, one, &source, &has_source) ==
	       RESTORABLE_NO_COPY;
}

const struct peer *key_copies_unstored(struct node *n)
{
	const struct peer *found = NULL;
	uint64_t now_ms = clock_mono_ms();

	for (size_t i = 0; i < n->peers_n; i++) {
		struct peer_copy *c = &n->peers[i].copy;

		if (!is_on(n) || !lacks_copy(n, &n->peers[i]))
			c->lacking_ms = 0;
		else if (c->lacking_ms == 0)
			c->lacking_ms = now_ms;
		else if (now_ms - c->lacking_ms > 2ULL * UNREADABLE_MS)
			found = &n->peers[i];
	}
	return found;
}

/* ---- The heir ---- */

/* Anybody can repeat the heir's join request, so only its peer key opens this.
 * A suspended node's copy may be outdated. */
void key_copies_hand_out(void *ctx, const struct ca_view *v,
    const struct ca_node *heir, struct buf *out)
{
	const struct node *n = ctx;
	struct peer_copy held = {0};
	struct span copy = SPAN_EMPTY;
	struct buf file = {0};
	char name[NAME_SIZE];

	if (heir->heir_of != 0 &&
	    ca_has_right(ca_who(v, heir->id), CA_IS_TRUSTED) &&
	    ca_has_right(ca_who(v, n->id), CA_IS_TRUSTED) &&
	    atomic_load(&n->key_copies.may_hand_out) &&
	    read_file(n->dir, name_of(name, v, heir->id), &held, &file, &copy,
		NULL) == E_OK &&
	    held.holder != heir->id &&
	    buf_reserve(out, copy.len + crypto_box_SEALBYTES) &&
	    crypto_box_seal(
		out->p + out->len, copy.p, copy.len, heir->mesh_key) == 0)
		out->len += copy.len + crypto_box_SEALBYTES;
	buf_free(&file);
}
