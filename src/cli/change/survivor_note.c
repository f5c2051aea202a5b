#include "cli/change/survivor_note.h"

#include <stdlib.h>

#include "cli/term/output.h"
#include "datadir/datadir.h"
#include "json/json.h"

#define NOTE "survivor.json"
#define CLOCKS_DIFFER_MS (3600 * 1000ULL)

/* *all is an empty list if there is no file, and NULL after an error. */
static enum code read_notes(
    const struct session *s, json_t **all, struct err *e)
{
	CLEANUP(buf_free) struct buf text = {0};
	enum code rc = datadir_get(s->dir, NOTE, &text, e);

	*all = rc == E_OK ? json_loadb((const char *)text.p, text.len, 0, NULL)
	       : rc == E_NOTFOUND ? json_array()
				  : NULL;
	if (json_is_array(*all))
		return E_OK;
	json_decref(*all);
	*all = NULL;
	if (rc == E_NOTFOUND)
		return err_nomem(e);
	return rc != E_OK
		   ? rc
		   : err_set(e, E_INVAL, "%s/" NOTE " is damaged", s->dir);
}

static struct survivor_note note_at(const json_t *all, size_t i)
{
	const json_t *o = json_array_get(all, i);

	return (struct survivor_note){output_number(o, "settled_index"),
	    output_number(o, "survivor"), output_number(o, "expires_ms")};
}

/* If the two voters have committed anything together since the earlier order
 * expired, it was never used. */
enum code survivor_note_other(const struct session *s,
    const struct survivor_note *next, uint64_t log_time_ms, uint64_t *other,
    struct err *e)
{
	json_auto_t *all = NULL;
	enum code rc = read_notes(s, &all, e);

	*other = 0;
	for (size_t i = 0; i < json_array_size(all); i++) {
		const struct survivor_note had = note_at(all, i);

		if (had.settled_index == next->settled_index &&
		    had.survivor != next->survivor &&
		    log_time_ms <= had.expires_ms + CLOCKS_DIFFER_MS)
			*other = had.survivor;
	}
	return rc;
}

/* A forced signature for one survivor leaves the note of the other. */
enum code survivor_note_keep(
    const struct session *s, const struct survivor_note *next, struct err *e)
{
	uint64_t expires_ms = next->expires_ms;
	char *text = NULL;
	json_t *all;
	enum code rc = read_notes(s, &all, e);

	if (rc != E_OK)
		return rc;
	for (size_t i = json_array_size(all); i-- > 0;) {
		const struct survivor_note had = note_at(all, i);

		if (had.settled_index != next->settled_index ||
		    had.survivor != next->survivor)
			continue;
		if (had.expires_ms > expires_ms)
			expires_ms = had.expires_ms;
		(void)json_array_remove(all, i);
	}
	if (json_array_append_new(
		all, json_pack("{s:o, s:o, s:o}", "settled_index",
			 json_u64(next->settled_index), "survivor",
			 json_u64(next->survivor), "expires_ms",
			 json_u64(expires_ms))) == 0)
		text = json_dumps(all, JSON_INDENT(1));
	rc = text != NULL ? datadir_put(s->dir, NOTE, span_str(text), 0644, e)
			  : err_nomem(e);
	free(text);
	json_decref(all);
	return rc;
}
