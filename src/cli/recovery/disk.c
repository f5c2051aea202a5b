#include "cli/recovery/disk.h"

#include <string.h>
#include <unistd.h>

#include "base/fs.h"
#include "cli/recovery/disk_adopt.h"
#include "cli/recovery/snapshot_file.h"
#include "cli/term/output.h"
#include "datadir/datadir.h"
#include "datadir/recovery/alone.h"
#include "datadir/recovery/file_copy.h"
#include "datadir/recovery/offline.h"
#include "datadir/recovery/removed.h"
#include "datadir/recovery/restore.h"
#include "datadir/recovery/skip.h"
#include "json/join_request.h"

#define SKIP_PART_MAX 8192

/* ---- recover --alone ---- */

static enum code describe(const char *dir, struct disk_call *c, struct err *e)
{
	return alone_describe(dir, &c->reply, e);
}

/* {last_index, entries} */
static enum code go_alone(const char *dir, struct disk_call *c, struct err *e)
{
	return alone_take(dir, output_number(c->args, "last_index"),
	    json_object_get(c->args, "entries"), e);
}

/* ---- recover --rejoin ---- */

static enum code describe_removed(
    const char *dir, struct disk_call *c, struct err *e)
{
	return removed_describe(dir, &c->reply, e);
}

/* {journal_bytes} */
static enum code set_aside(const char *dir, struct disk_call *c, struct err *e)
{
	return removed_set_aside(
	    dir, output_number(c->args, "journal_bytes"), e);
}

/* ---- snapshot restore ---- */

/* {trust_domain, cluster, set: ["KEY=VALUE"...]}, or {config, advertise} for a
 * node.yaml that is there already. */
static enum code configure(
    struct config *out, const json_t *args, struct err *e)
{
	const json_t *rows = json_object_get(args, "set");
	const char *set[CLI_SETS_MAX], *file = output_string(args, "config");
	size_t n = 0;
	enum code rc;

	if (file[0] == '\0') {
		while (n < CLI_SETS_MAX &&
		       (set[n] = json_string_value(json_array_get(rows, n))) !=
			   NULL)
			n++;
		return config_make(out, output_string(args, "trust_domain"),
		    output_string(args, "cluster"), set, n, e);
	}
	rc = config_read_file(out, file, e);
	if (rc == E_OK && out->advertise[0] == '\0')
		rc = config_set(
		    out, "advertise", output_string(args, "advertise"), e);
	return rc == E_OK ? config_check(out, e) : rc;
}

static enum code read_backup(struct restore *r, struct disk_call *c,
    struct ca_signed_head *head, struct err *e)
{
	struct snapshot_file file;
	uint64_t number = 1, n = 0;
	CLEANUP(buf_free) struct buf part = {0};
	enum code rc = snapshot_file_begin(
	    &file, c->in, output_string(c->args, "name"), e);

	while (rc == E_OK && number != 0 &&
	       (rc = snapshot_file_part(&file, &number, &part, e)) == E_OK) {
		if (number == 0)
			rc = snapshot_file_head(&file, &part, head, e);
		else if (number == SNAPSHOT_STATE)
			rc = restore_state(r, buf_span(&part), e);
		else
			rc = restore_record(r, number, buf_span(&part), e);
		if (c->progress != NULL)
			progress_show(c->progress, ++n);
	}
	return rc;
}

/* As configure, and {name, root_sha256}. */
static enum code stage(const char *dir, struct disk_call *c, struct err *e)
{
	uint8_t root[SHA256_LEN];
	struct ca_signed_head head;
	struct config config = {0};
	struct restore *r = NULL;
	enum code rc = configure(&config, c->args, e);

	if (rc == E_OK)
		rc = json_need_hex(
		    c->args, "root_sha256", root, sizeof(root), e);
	if (rc == E_OK)
		rc = restore_begin(&r, dir, &config, root, e);
	if (rc == E_OK)
		rc = read_backup(r, c, &head, e);
	if (rc == E_OK)
		rc = restore_check(r, &head, &c->reply, e);
	restore_end(r);
	config_free(&config);
	return rc;
}

static enum code resume(const char *dir, struct disk_call *c, struct err *e)
{
	struct config config = {0};
	enum code rc = configure(&config, c->args, e);

	if (rc == E_OK)
		rc = restore_resume(dir, &config, &c->reply, e);
	config_free(&config);
	return rc;
}

static enum code keep(const char *dir, struct disk_call *c, struct err *e)
{
	(void)c;
	return restore_keep(dir, e);
}

static enum code discard(const char *dir, struct disk_call *c, struct err *e)
{
	(void)c;
	(void)e;
	restore_discard(dir, RESTORE_NEW);
	return E_OK;
}

/* {pending, entries} */
static enum code finish(const char *dir, struct disk_call *c, struct err *e)
{
	bool pending = json_is_true(json_object_get(c->args, "pending"));

	return restore_take(dir, pending ? RESTORE_PENDING : RESTORE_NEW,
	    json_object_get(c->args, "entries"), e);
}

/* ---- Copies ---- */

/* dir may also be a copy of node/.  The store's lock keeps a node out. */
static enum code copy_log(const char *dir, struct disk_call *c, struct err *e)
{
	char folder[PATH_MAX];
	struct offline node = {0};
	enum code rc = fs_join(folder, sizeof(folder), dir, DATADIR_NODE, e);
	const char *from = rc == E_OK && !fs_is_absent(folder) ? folder : dir;

	if (rc == E_OK)
		rc = offline_open(&node, from, e);
	if (rc == E_OK)
		rc = file_copy_write(c->out, from, FILE_COPY_LOG, e);
	offline_close(&node);
	return rc;
}

/* {crls}: with the offline CRLs, which the command of 1.1.0 would refuse. */
static enum code copy_journal(
    const char *dir, struct disk_call *c, struct err *e)
{
	bool crls = json_is_true(json_object_get(c->args, "crls"));
	char path[PATH_MAX];
	enum code rc = fs_join(path, sizeof(path), dir, DATADIR_NODE, e);

	if (rc != E_OK)
		return rc;
	if (!datadir_has(dir, DATADIR_JOURNAL) &&
	    !(crls && datadir_has(dir, DATADIR_OFFLINE_CRLS)))
		return err_set(e, E_NOTFOUND,
		    "there is no %s/" DATADIR_JOURNAL
		    ": the node has nothing to submit",
		    dir);
	return file_copy_write(
	    c->out, path, crls ? FILE_COPY_OFFLINE : FILE_COPY_JOURNAL, e);
}

/* ---- log skip ---- */

/* {trust_domain, index} gives {sha256}. */
static enum code hash_entry(const char *dir, struct disk_call *c, struct err *e)
{
	uint8_t sum[SHA256_LEN];
	CLEANUP(buf_free) struct buf raw = {0};
	enum code rc = skip_entry(dir, json_text(c->args, "trust_domain"),
	    output_number(c->args, "index"), &raw, e);

	if (rc == E_OK) {
		sha256_of(sum, buf_span(&raw));
		c->reply = json_object();
		json_set(c->reply, "sha256", json_hex(sum, sizeof(sum)));
	}
	return rc;
}

/* {index, input, signature} gives {file}. */
static enum code put_skip(const char *dir, struct disk_call *c, struct err *e)
{
	char path[PATH_MAX];
	CLEANUP(buf_free) struct buf input = {0}, sig = {0};
	enum code rc =
	    json_need_base64(c->args, "input", SKIP_PART_MAX, &input, e);

	if (rc == E_OK)
		rc = json_need_base64(
		    c->args, "signature", SKIP_PART_MAX, &sig, e);
	if (rc == E_OK)
		rc = skip_put(dir, output_number(c->args, "index"),
		    buf_span(&input), buf_span(&sig), path, e);
	if (rc == E_OK) {
		c->reply = json_object();
		json_set(c->reply, "file", json_span(span_str(path)));
	}
	return rc;
}

/* ---- The table ---- */

static const struct operation {
	const char *name;
	enum code (*run)(const char *dir, struct disk_call *c, struct err *e);
	bool reads; /* it needs disk_call.in */
} operations[] = {
    {"describe", describe, false},
    {"alone", go_alone, false},
    {"removed-describe", describe_removed, false},
    {"removed-set-aside", set_aside, false},
    {"restore-stage", stage, true},
    {"restore-keep", keep, false},
    {"restore-resume", resume, false},
    {"restore-discard", discard, false},
    {"restore-finish", finish, false},
    {"copy-log", copy_log, false},
    {"adopt", disk_adopt, false},
    {"adopt-copy", disk_adopt_copy, true},
    {"copy-journal", copy_journal, false},
    {"hash-entry", hash_entry, false},
    {"skip", put_skip, false},
    {NULL, NULL, false},
};

enum code disk_run(const char *dir, struct disk_call *c, struct err *e)
{
	const struct operation *o = operations;
	enum code rc;

	while (o->name != NULL && strcmp(o->name, c->operation) != 0)
		o++;
	if (o->name == NULL || (o->reads && c->in == NULL))
		return err_set(e, E_UNSUPPORTED,
		    "cannot run the recovery step \"%s\"; use the same "
		    "release of quorate as the node's image",
		    c->operation);
	c->reply = NULL;
	rc = o->run(dir, c, e);
	if (rc == E_OK && c->reply == NULL)
		c->reply = json_object();
	if (rc == E_OK && json_failed(c->reply))
		rc = err_nomem(e);
	if (rc != E_OK) {
		json_decref(c->reply);
		c->reply = NULL;
	}
	return rc;
}
