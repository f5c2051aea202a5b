/* recover_take.c -- the folder node/ anew, with the log and state that another
 * node has; then the two change places in one step. */
#include "datadir/recovery/recover_internal.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/fs.h"
#include "base/platform.h"
#include "datadir/internal.h"
#include "signer/signer.h"

#define KEPT "node.replaced"
#define FRESH "node.adopting"
#define BATCH_BYTES (4U << 20)

/* ---- The state ---- */

struct copying {
	struct ca_db to;
	struct ca *ca;
};

static enum code copy_row(
    void *arg, enum ca_table t, struct span key, struct span val, struct err *e)
{
	struct copying *c = arg;
	enum code rc = c->to.ops->put(c->to.ctx, t, key, val, e);

	return rc == E_OK ? ca_restore_row(c->ca, t, key, val, e) : rc;
}

/* As a snapshot brings them: what derives from records is made anew. */
static enum code copy_tables(
    struct copying *c, const struct ca_db *from, struct err *e)
{
	static const struct {
		enum ca_table table;
		enum ca_table_class cls;
	} tables[] = {
#define X(sym, n, cls, what) {CA_T_##sym, CA_TABLE_##cls},
	    CA_TABLES(X)
#undef X
	};
	enum code rc = E_OK;

	for (size_t i = 0; i < sizeof(tables) / sizeof(*tables); i++) {
		if (tables[i].cls == CA_TABLE_DERIVED)
			continue;
		rc = from->ops->scan(
		    from->ctx, tables[i].table, SPAN_EMPTY, copy_row, c, e);
		if (rc != E_NOTFOUND)
			return rc;
	}
	return ca_restore_check(c->ca, e);
}

static enum code copy_state(
    struct store *to, const struct ca_db *from, struct err *e)
{
	struct copying c = {0};
	enum code rc = store_install_begin(to, e);

	if (rc == E_OK)
		rc = store_install_db(to, &c.to, e);
	if (rc == E_OK)
		rc = ca_open(&c.ca, c.to, pki_ca_crypto(), e);
	if (rc == E_OK)
		rc = copy_tables(&c, from, e);
	ca_close(c.ca);
	return rc;
}

/* ---- The log ---- */

static enum code raft_failed(const struct store *s, struct err *e)
{
	return err_set(e, E_IO, "reading the log: %s", store_fault(s)->text);
}

/* A term never goes back, and in its term this node has one vote. */
static enum code hard_state(
    const struct recover *r, struct raft_hard_state *out, struct err *e)
{
	struct raft_storage own, other;
	struct raft_hard_state there;
	struct raft_conf_state conf;

	store_raft_storage(r->own.store, &own);
	store_raft_storage(r->other.store, &other);
	if (own.initial_state(own.ctx, out, &conf) != RAFT_OK ||
	    other.initial_state(other.ctx, &there, &conf) != RAFT_OK)
		return raft_failed(r->own.store, e);
	if (there.term > out->term)
		*out = (struct raft_hard_state){.term = there.term};
	return E_OK;
}

/* All that the other had acknowledged, this node has then too. */
static enum code copy_tail(struct store *to, struct store *from, struct err *e)
{
	uint64_t next = store_last_index(to) + 1, last = store_last_index(from);
	struct raft_storage log;
	enum code rc = E_OK;

	store_raft_storage(from, &log);
	while (rc == E_OK && next <= last) {
		struct raft_entry *in = NULL;
		size_t n = 0;

		if (log.entries(log.ctx, next, last + 1, BATCH_BYTES, &in,
			&n) != RAFT_OK)
			return raft_failed(from, e);
		rc = store_append(to, NULL, in, n, e);
		next += n;
		free(in);
	}
	return rc;
}

static enum code fill(const struct recover *r, struct store *to, struct err *e)
{
	struct store *from = r->other.store;
	struct raft_snapshot meta = {.index = store_durable_applied(from)};
	struct raft_hard_state hard;
	struct raft_storage log;
	enum code rc = store_bind(to, &r->own.id, e);

	store_raft_storage(from, &log);
	store_state_conf(from, &meta.conf_state);
	if (log.term(log.ctx, meta.index, &meta.term) != RAFT_OK)
		return raft_failed(from, e);
	if (rc == E_OK)
		rc = hard_state(r, &hard, e);
	if (rc == E_OK)
		rc = copy_state(to, &r->other.db, e);
	if (rc == E_OK)
		rc = store_install_finish(to, &meta, &hard, e);
	if (rc == E_OK)
		rc = store_set_level(to, store_level(from), e);
	return rc == E_OK ? copy_tail(to, from, e) : rc;
}

/* ---- The rest of the folder ---- */

/* Keys, names, certificates: files that are only ever replaced as a whole.
 * What the new folder has already stays, and what is of the old log is left. */
static enum code link_file(void *to, struct fs_entry f, struct err *e)
{
	const char *a = f.path, *name = f.name;
	char b[PATH_MAX];
	struct stat st;
	enum code rc = fs_join(b, sizeof(b), to, name, e);

	if (rc != E_OK || strcmp(name, RECOVER_NAME(DATADIR_APPLYING)) == 0 ||
	    strcmp(name, RECOVER_NAME(DATADIR_HEAD)) == 0)
		return rc;
	if (lstat(a, &st) != 0 ||
	    (S_ISREG(st.st_mode) && link(a, b) != 0 && errno != EEXIST))
		return err_set(e, E_IO, "%s: %s", a, strerror(errno));
	return E_OK;
}

struct again {
	const struct recover *r;
	struct buf entries; /* each with its length before it */
};

static enum code add_again(void *arg, const struct ca_trust_entry *t,
    const struct ca_entry *entry, struct err *e)
{
	struct again *a = arg;
	const struct ca_issuer *is =
	    entry->kind != CA_ISSUE
		? NULL
		: ca_view_issuer(a->r->own.view, entry->u.issue.issuer);

	if (is == NULL || (ca_is_shared(is) ? entry->proposer : is->node) !=
			      a->r->own.id.node_id)
		return E_OK;
	buf_add_u32be(&a->entries, (uint32_t)t->raw.len);
	buf_add_span(&a->entries, t->raw);
	return buf_check(&a->entries, e);
}

/* Behind those that still wait since the last time. */
static enum code put_again(struct recover *r, const char *to, struct err *e)
{
	struct again a = {.r = r};
	char path[PATH_MAX];
	enum code rc;

	buf_init(&a.entries);
	rc = fs_join(path, sizeof(path), r->dir, DATADIR_RELOG, e);
	if (rc == E_OK)
		rc = fs_read(path, SIZE_MAX, &a.entries, e);
	if (rc == E_OK || rc == E_NOTFOUND)
		rc = recover_lost(r, add_again, &a, e);
	if (rc == E_OK)
		rc = fs_join(
		    path, sizeof(path), to, RECOVER_NAME(DATADIR_RELOG), e);
	if (rc == E_OK)
		rc = fs_write(path, buf_span(&a.entries), 0600, e);
	buf_free(&a.entries);
	return rc;
}

static enum code make_folder(struct recover *r, const char *to, struct err *e)
{
	const struct store_config config = {.dir = to};
	char skips[PATH_MAX], new_skips[PATH_MAX];
	struct store *s = NULL;
	enum code rc = store_open(&s, &config, e);

	if (rc == E_OK)
		rc = fill(r, s, e);
	store_close(s);
	if (rc == E_OK)
		rc = put_again(r, to, e);
	if (rc == E_OK)
		rc = fs_join(skips, sizeof(skips), r->dir, DATADIR_SKIPS, e);
	if (rc == E_OK)
		rc = fs_join(new_skips, sizeof(new_skips), to,
		    RECOVER_NAME(DATADIR_SKIPS), e);
	if (rc == E_OK)
		rc = fs_list(skips, link_file, new_skips, e);
	if (rc == E_OK)
		rc = fs_list(r->own.folder, link_file, (void *)to, e);
	return rc == E_OK ? fs_sync_parent(new_skips, e) : rc;
}

/* Or quorated could not read what this makes. */
static enum code check_user(const struct recover *r, struct err *e)
{
	struct stat st;

	if (stat(r->own.folder, &st) != 0)
		return err_set(
		    e, E_IO, "%s: %s", r->own.folder, strerror(errno));
	return st.st_uid == geteuid()
		   ? E_OK
		   : err_set(e, E_DENIED,
			 "%s belongs to another user; run this command as the "
			 "user that runs quorated",
			 r->own.folder);
}

/* ---- The exchange of the folders ---- */

/* The signer was shown heads of the log that is given up, and would wait for
 * their trust for ever.  Before the folders change places: if this ends in
 * between, a signer without a head is soon shown a new one. */
static enum code forget_head(const struct recover *r, struct err *e)
{
	return datadir_drop(r->dir, DATADIR_SIGNER "/" SIGNER_HEAD, e);
}

/* The first of node.replaced, node.replaced.2 and so on that is free.  A pod has
 * no shell with which to remove an earlier one. */
static enum code name_kept(
    const struct recover *r, char kept[PATH_MAX], struct err *e)
{
	enum code rc = fs_join(kept, PATH_MAX, r->dir, KEPT, e);

	for (unsigned i = 2; rc == E_OK && (rc = fs_find(kept, e)) == E_OK;
	     i++) {
		char name[40];

		snprintf(name, sizeof(name), KEPT ".%u", i);
		rc = fs_join(kept, PATH_MAX, r->dir, name, e);
	}
	return rc == E_NOTFOUND ? E_OK : rc;
}

/* The old log never has the name FRESH, so the next run may remove that. */
static enum code exchange(const struct recover *r, const char *fresh,
    char kept[PATH_MAX], struct err *e)
{
	enum code rc = name_kept(r, kept, e);

	if (rc == E_OK)
		rc = forget_head(r, e);
	if (rc != E_OK)
		return rc;
	if (rename(fresh, kept) != 0)
		return err_set(e, E_IO, "cannot move %s to %s: %s", fresh, kept,
		    strerror(errno));
	rc = fs_sync_parent(kept, e);
	if (rc == E_OK && platform_exchange(kept, r->own.folder) != 0)
		rc = err_set(e, E_IO, "exchanging %s and %s: %s", kept,
		    r->own.folder, strerror(errno));
	if (rc != E_OK) {
		datadir_remove(kept);
		return rc;
	}
	return fs_sync_parent(kept, e);
}

enum code recover_take(struct recover *r, char *kept, struct err *e)
{
	char fresh[PATH_MAX], skips[PATH_MAX];
	enum code rc = check_user(r, e);

	if (rc == E_OK)
		rc = fs_join(fresh, sizeof(fresh), r->dir, FRESH, e);
	if (rc == E_OK)
		rc = fs_join(skips, sizeof(skips), fresh,
		    RECOVER_NAME(DATADIR_SKIPS), e);
	if (rc != E_OK)
		return rc;
	datadir_remove(fresh);
	rc = fs_mkdirs(skips, 0700, e);
	if (rc == E_OK)
		rc = make_folder(r, fresh, e);
	if (rc == E_OK && kept != NULL)
		rc = exchange(r, fresh, kept, e);
	datadir_remove(fresh);
	return rc;
}
