/* history.c -- GET /v1/history: issuance in each minute of the last hour. */
#include <stdlib.h>

#include "base/clock.h"
#include "front/core/service.h"

/* The counts are null for a minute of which the node has no record. */
static json_t *step_json(const struct history *h, uint64_t from_s)
{
	const struct history_step *step = history_at(h, from_s);
	json_t *o = json_object();

	json_set(o, "from", json_time_s(from_s));
	json_set(o, "issued",
	    step == NULL ? json_null() : json_u64(step->counts.issued));
	json_set(o, "refused",
	    step == NULL ? json_null() : json_u64(step->counts.refused));
	json_set(o, "no_quorum", json_boolean(step != NULL && step->no_quorum));
	return o;
}

enum code history_get(struct exchange *x, struct err *e)
{
	struct front_status *s = calloc(1, sizeof(*s));
	uint64_t newest = clock_unix_ms() / 1000 / HISTORY_STEP_S;
	json_t *o, *steps;

	if (s == NULL)
		return err_nomem(e);
	x->front->ops.status(x->front->ops.ctx, s);
	/* The node has not come round since the minute began. */
	if (history_at(&s->history, newest * HISTORY_STEP_S) == NULL)
		newest--;
	steps = json_array();
	for (uint64_t ago = HISTORY_STEPS; ago-- > 0;)
		json_array_append_new(steps,
		    step_json(&s->history, (newest - ago) * HISTORY_STEP_S));
	free(s);
	o = json_object();
	json_set(o, "step_s", json_u64(HISTORY_STEP_S));
	json_set(o, "steps", steps);
	return json_finish(x, o, e);
}
