/* backup.c -- Serves the state for a backup, and takes note of a saved one. */
#include "front/api/backup.h"

#include <stdatomic.h>

#include "base/clock.h"

/* Each request logs a mark, and administrators' commands need marks too.  This
 * is half of the node's burst of them, and a third of its rate. */
#define AT_ONCE 15
#define EVERY_MS 30000

static bool within_ration(void)
{
	static _Atomic uint64_t spent_until_ms;
	uint64_t now = clock_mono_ms(), had = atomic_load(&spent_until_ms),
		 next;

	do {
		next = (had > now ? had : now) + EVERY_MS;
		if (next > now + (uint64_t)AT_ONCE * EVERY_MS)
			return false;
	} while (!atomic_compare_exchange_weak(&spent_until_ms, &had, next));
	return true;
}

enum code backup_state_get(struct exchange *x, struct err *e)
{
	const struct ca_operator *op =
	    ca_view_operator(x->view, buf_span(&x->asker));

	if ((op == NULL || (op->roles & CA_ROLE_ADMIN) == 0) &&
	    !within_ration())
		return err_set(e, E_EXHAUSTED,
		    "too many backups without the admin role on this node: "
		    "retry in %d s",
		    EVERY_MS / 1000);
	return log_state_get(x, e);
}

/* The time is the log's, not the client's. */
enum code backup_post(struct exchange *x, struct err *e)
{
	const struct front_ops *ops = &x->front->ops;
	json_t *o = json_loadb((const char *)x->http.body.p, x->http.body.len,
	    JSON_REJECT_DUPLICATES, NULL);
	json_int_t index = json_integer_value(json_object_get(o, "index"));
	struct ca_record last;
	struct read r;
	enum code rc;

	json_decref(o);
	if (index <= 0)
		return err_set(e, E_INVAL,
		    "the body must be {\"index\": N}, with the index of the "
		    "backup's last entry");
	if ((rc = read_open(&r, x, e)) != E_OK)
		return rc;
	rc = ca_record_get(r.ca, (uint64_t)index, &last, e);
	read_close(&r);
	if (rc == E_NOTFOUND)
		return err_set(
		    e, E_INVAL, "the log has no entry %lld", (long long)index);
	if (rc == E_OK)
		rc = ops->backup_saved(ops->ctx, last.time_ms / 1000, e);
	return rc == E_OK ? json_finish(x, json_object(), e) : rc;
}
