#include "cli/change/survivor_note.h"

#include "cli/term/output.h"
#include "datadir/datadir.h"
#include "json/json.h"

#define NOTE "survivor.json"
#define CLOCKS_DIFFER_MS (3600 * 1000ULL)

static enum code read_note(
    const struct session *s, struct survivor_note *out, struct err *e)
{
	struct buf text = {0};
	json_t *o = NULL;
	enum code rc = datadir_get(s->dir, NOTE, &text, e);

	if (rc == E_OK &&
	    (rc = json_need_object(buf_span(&text), &o, e)) != E_OK)
		(void)err_wrap(e, rc, "%s/" NOTE " is damaged", s->dir);
	*out = (struct survivor_note){output_number(o, "settled_index"),
	    output_number(o, "survivor"), output_number(o, "expires_ms")};
	json_decref(o);
	buf_free(&text);
	return rc == E_NOTFOUND ? E_OK : rc;
}

/* If the two voters have committed anything together since the earlier order
 * expired, it was never used. */
enum code survivor_note_other(const struct session *s,
    const struct survivor_note *next, uint64_t log_time_ms, uint64_t *other,
    struct err *e)
{
	struct survivor_note had;
	enum code rc = read_note(s, &had, e);

	*other = had.settled_index == next->settled_index &&
			 had.survivor != next->survivor &&
			 log_time_ms <= had.expires_ms + CLOCKS_DIFFER_MS
		     ? had.survivor
		     : 0;
	return rc;
}

enum code survivor_note_keep(
    const struct session *s, const struct survivor_note *next, struct err *e)
{
	struct survivor_note had;
	struct buf text = {0};
	enum code rc;

	if (read_note(s, &had, NULL) != E_OK ||
	    had.expires_ms < next->expires_ms)
		had.expires_ms = next->expires_ms;
	buf_printf(&text,
	    "{\"settled_index\": %llu, \"survivor\": %llu, \"expires_ms\": "
	    "%llu}\n",
	    (unsigned long long)next->settled_index,
	    (unsigned long long)next->survivor,
	    (unsigned long long)had.expires_ms);
	if ((rc = buf_check(&text, e)) == E_OK)
		rc = datadir_put(s->dir, NOTE, buf_span(&text), 0644, e);
	buf_free(&text);
	return rc;
}
