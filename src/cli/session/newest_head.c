#include "cli/session/newest_head.h"

#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "base/values.h"
#include "cli/answers/log_answers.h"
#include "datadir/datadir.h"
#include "json/json.h"

#define NEWEST_HEAD "newest-head.json"

/* All zeroes if o is no head. */
static struct ca_head head_of(const json_t *o)
{
	const struct head_answer said = head_answer_read(o);

	return said.has_root ? said.head : (struct ca_head){0};
}

static struct ca_head read_file(const struct session *s)
{
	CLEANUP(buf_free) struct buf text = {0};
	json_auto_t *o = NULL;

	if (s->dir[0] != '\0' &&
	    datadir_get(s->dir, NEWEST_HEAD, &text, NULL) == E_OK)
		o = json_loadb((const char *)text.p, text.len, 0, NULL);
	return head_of(o);
}

/* Release 1.3 keeps a head only in trust.json, where any later one that a node
 * shows replaces it. */
struct ca_head newest_head_recall(const struct session *s)
{
	const struct ca_head own = read_file(s);
	const struct ca_head other =
	    head_of(entries_answer_read(s->kept).signed_head);

	return other.time_ms > own.time_ms && other.index > own.index ? other
								      : own;
}

static void keep(const struct session *s, const struct ca_head *head)
{
	json_auto_t *o = json_pack("{s:o, s:o, s:o, s:o}", "index",
	    json_u64(head->index), "tree_size", json_u64(head->tree_size),
	    "time_ms", json_u64(head->time_ms), "root",
	    json_hex(head->root, sizeof(head->root)));
	char *text = o != NULL ? json_dumps(o, JSON_COMPACT) : NULL;

	if (text != NULL)
		(void)!datadir_put(
		    s->dir, NEWEST_HEAD, span_str(text), 0644, NULL);
	free(text);
}

/* E_OK: the server's log had that head.  E_CONFLICT: it had another. */
static enum code compare(struct session *s, const struct ca_head *seen)
{
	struct past_answer past;
	struct err why = {0};
	json_auto_t *o = NULL;
	char path[64];
	enum code rc;

	(void)snprintf(path, sizeof(path), "/v1/past?size=%llu",
	    (unsigned long long)seen->tree_size);
	rc = client_get_json(s->client, path, &o, &why);
	if (rc == E_OK)
		rc = past_answer_read(&past, o, &why);
	if (rc != E_OK)
		return E_UNAVAILABLE;
	return memcmp(past.root, seen->root, SHA256_LEN) == 0 ? E_OK
							      : E_CONFLICT;
}

/* The log's time never goes back, so a smaller head is only stale unless it is
 * later.  A head stays until a comparison has succeeded. */
void newest_head_note(struct session *s, const struct ca_head *head)
{
	const struct ca_head seen = newest_head_recall(s);
	char time[32];
	enum code rc = E_OK;

	if (s->key == NULL || s->unkept ||
	    memcmp(head->root, seen.root, sizeof(seen.root)) == 0)
		return;
	if (head->tree_size < seen.tree_size)
		rc = head->time_ms > seen.time_ms ? E_CONFLICT : E_STALE;
	else if (seen.tree_size != 0)
		rc = compare(s, &seen);
	if (rc == E_CONFLICT)
		(void)fprintf(s->err,
		    "quorate: warning: the log has lost entries that this "
		    "operator directory saw by %s. A volume was rolled back, "
		    "or "
		    "a node went on alone. Check `quorate audit`, and repeat "
		    "the revocations that it lacks.\n",
		    time_said(time, seen.time_ms / 1000));
	if (rc == E_OK || rc == E_CONFLICT)
		keep(s, head);
	else if (read_file(s).index != seen.index)
		keep(s, &seen);
}

enum code newest_head_check(
    const struct session *s, const struct node_status *status, struct err *e)
{
	const struct ca_head seen = newest_head_recall(s);
	uint64_t last = status->last_index;
	char time[32];

	if (read_file(s).tree_size == 0 && datadir_has(s->dir, NEWEST_HEAD))
		return err_set(e, E_CONFLICT,
		    "%s/" NEWEST_HEAD " cannot be read, so it is not known "
		    "whether the volume of node %llu is an earlier copy that "
		    "lacks revocations",
		    s->dir, (unsigned long long)status->id);
	if (last >= seen.index || status->head_time_ms > seen.time_ms)
		return E_OK;
	return err_set(e, E_CONFLICT,
	    "the log of node %llu ends at index %llu, but you have seen index "
	    "%llu, of %s. Its volume is an earlier copy, and the revocations "
	    "since then would be lost",
	    (unsigned long long)status->id, (unsigned long long)last,
	    (unsigned long long)seen.index,
	    time_said(time, seen.time_ms / 1000));
}
