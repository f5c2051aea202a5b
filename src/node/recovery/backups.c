/* backups.c -- Keeps the time of the newest backup. */
#include "node/core/node.h"
#include "node/recovery/backups.h"

#include "base/clock.h"
#include "base/fs.h"
#include "base/log_event.h"
#include "base/metrics.h"

#define AHEAD_MAX_S 600
#define HEAR_EVERY_MS 2000

/* Such a time comes from a wrong clock, and would hide that backups stopped. */
static bool is_ahead(uint64_t time_s)
{
	return time_s > clock_unix_ms() / 1000 + AHEAD_MAX_S;
}

static bool is_newer(const struct node *n, uint64_t time_s)
{
	return time_s != 0 && !is_ahead(time_s) &&
	       (time_s > n->backups.last_s || is_ahead(n->backups.last_s));
}

static void set(struct node *n, uint64_t time_s)
{
	n->backups.last_s = time_s;
	metric_set(M_backup_time, time_s);
}

static enum code keep(struct node *n, uint64_t time_s, struct err *e)
{
	uint8_t bytes[8];

	set(n, time_s);
	put_u64be(bytes, time_s);
	return datadir_put(
	    n->dir, DATADIR_BACKUP, span_of(bytes, sizeof(bytes)), 0600, e);
}

/* If the file is lost or damaged, the peers know. */
void backups_load(struct node *n)
{
	struct buf file = {0};
	struct err e = {0};
	enum code rc = datadir_get(n->dir, DATADIR_BACKUP, &file, &e);

	if (rc != E_OK && rc != E_NOTFOUND)
		log_event(EV_backup_time_not_kept, "why=\"%s\"", e.text);
	if (rc == E_OK && file.len == 8 && is_newer(n, get_u64be(file.p)))
		set(n, get_u64be(file.p));
	buf_free(&file);
}

void backups_hear(struct node *n, uint64_t last_s)
{
	struct err e = {0};

	if (!is_newer(n, last_s) || clock_mono_ms() < n->backups.next_ms)
		return;
	n->backups.next_ms = clock_mono_ms() + HEAR_EVERY_MS;
	if (keep(n, last_s, &e) != E_OK)
		log_event(EV_backup_time_not_kept, "why=\"%s\"", e.text);
}

static enum code note_saved(struct node *n, void *arg, struct err *e)
{
	uint64_t time_s = *(const uint64_t *)arg;

	if (is_ahead(time_s))
		return err_set(e, E_UNAVAILABLE,
		    "the backup's time is ahead of this node's clock: correct "
		    "the clock");
	return is_newer(n, time_s) ? keep(n, time_s, e) : E_OK;
}

enum code backups_saved(void *ctx, uint64_t time_s, struct err *e)
{
	return inbox_call(ctx, note_saved, &time_s, e);
}
