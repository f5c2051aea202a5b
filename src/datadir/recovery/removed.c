#include "datadir/recovery/removed.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/fs.h"
#include "datadir/internal.h"
#include "datadir/recovery/offline.h"

enum code removed_path(char out[PATH_MAX], const char *dir, struct err *e)
{
	struct stat st;

	if (lstat(dir, &st) == 0 && S_ISLNK(st.st_mode))
		return err_set(e, E_INVAL,
		    "%s is a symbolic link; give the directory itself", dir);
	return stage_name(out, dir, STAGE_REMOVED, e);
}

static enum code journal_size(const char *dir, uint64_t *out, struct err *e)
{
	char path[PATH_MAX];
	struct stat st = {0};
	enum code rc = fs_join(path, sizeof(path), dir, DATADIR_JOURNAL, e);

	if (rc == E_OK && stat(path, &st) != 0)
		rc = fs_error(e, "cannot access", path);
	*out = (uint64_t)st.st_size;
	return rc == E_NOTFOUND ? E_OK : rc;
}

static enum code describe_tree(
    struct offline *node, json_t *facts, struct err *e)
{
	struct ca_head head;
	struct store_read *read = NULL;
	struct ca *ca = NULL;
	struct ca_db db;
	enum code rc = store_read_begin(node->store, &read, &db, e);

	if (rc == E_OK && (rc = ca_open(&ca, db, pki_ca_crypto(), e)) == E_OK &&
	    (rc = ca_head(ca, &head, e)) == E_OK) {
		json_set(facts, "tree_size", json_u64(head.tree_size));
		json_set(facts, "root", json_hex(head.root, SHA256_LEN));
	}
	ca_close(ca);
	store_read_end(read);
	return rc;
}

/* A damaged log may be why the node was removed, so that is no error. */
static void describe_log(const char *dir, json_t *facts)
{
	char folder[PATH_MAX];
	json_t *ids = json_array(), *unused = NULL;
	struct offline node = {0};
	struct ca_view *v = NULL;
	struct err why = {0};

	if (fs_join(folder, sizeof(folder), dir, DATADIR_NODE, &why) != E_OK ||
	    offline_open(&node, folder, &why) != E_OK ||
	    describe_tree(&node, facts, &why) != E_OK ||
	    offline_describe(&node, &v, &unused, &why) != E_OK)
		json_set(facts, "unreadable", json_span(span_str(why.text)));
	for (size_t i = 0; v != NULL && i < v->nodes_n; i++)
		if (v->nodes[i].removed)
			json_array_append_new(ids, json_u64(v->nodes[i].id));
	json_set(facts, "has_removed", ids);
	json_decref(unused);
	ca_view_unref(v);
	offline_close(&node);
}

static bool runs(const char *dir)
{
	int fd = datadir_lock(dir);

	if (fd < 0)
		return errno == EWOULDBLOCK;
	(void)close(fd);
	return false;
}

static enum code describe(const char *dir, json_t *facts, struct err *e)
{
	uint8_t sum[SHA256_LEN];
	struct datadir node = {0};
	bool running = runs(dir);
	uint64_t bytes = 0;
	enum code rc = datadir_id_get(&node, dir, e);

	if (rc == E_OK)
		rc = datadir_get(dir, DATADIR_GENESIS, &node.genesis, e);
	if (rc == E_OK)
		rc = journal_size(dir, &bytes, e);
	if (rc == E_OK) {
		sha256_of(sum, buf_span(&node.genesis));
		json_set(facts, "node", json_u64(node.id));
		json_set(facts, "genesis", json_hex(sum, sizeof(sum)));
		json_set(facts, "runs", json_boolean(running));
		json_set(facts, "journal_bytes", json_u64(bytes));
		if (!running)
			describe_log(dir, facts);
	}
	datadir_close(&node);
	return rc;
}

enum code removed_describe(const char *dir, json_t **facts, struct err *e)
{
	char aside[PATH_MAX];
	enum code rc = removed_path(aside, dir, e);

	*facts = json_object();
	if (rc == E_OK)
		rc = stage_settle(dir, e);
	if (rc == E_OK && datadir_is_approved(dir))
		return describe(dir, *facts, e);
	if (rc != E_OK || !datadir_is_approved(aside))
		return rc;
	json_set(*facts, "aside", json_true());
	return describe(aside, *facts, e);
}

/* It may be the only copy of a log that was given up. */
static enum code keep_earlier(const char *aside, struct err *e)
{
	char path[PATH_MAX + 16];
	unsigned n = 1;
	enum code rc = fs_find(aside, e);

	if (rc != E_OK)
		return rc == E_NOTFOUND ? E_OK : rc;
	do
		(void)snprintf(path, sizeof(path), "%s.%u", aside, n++);
	while ((rc = fs_find(path, e)) == E_OK);
	return rc == E_NOTFOUND ? fs_move(aside, path, e) : rc;
}

static enum code move(const char *dir, struct err *e)
{
	char aside[PATH_MAX];
	enum code rc = removed_path(aside, dir, e);

	if (rc == E_OK)
		rc = keep_earlier(aside, e);
	return rc == E_OK ? stage_set_aside(dir, e) : rc;
}

enum code removed_set_aside(
    const char *dir, uint64_t journal_bytes, struct err *e)
{
	int fd = datadir_lock(dir);
	bool running = fd < 0 && errno == EWOULDBLOCK;
	uint64_t bytes;
	enum code rc = journal_size(dir, &bytes, e);

	if (rc == E_OK &&
	    (running || !datadir_is_approved(dir) || bytes != journal_bytes))
		rc = err_set(e, E_CONFLICT,
		    "%s was used while its journal was submitted; keep "
		    "the node stopped, and run the command again",
		    dir);
	if (rc == E_OK)
		rc = move(dir, e);
	if (fd >= 0)
		(void)close(fd);
	return rc;
}
