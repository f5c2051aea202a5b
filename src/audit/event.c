/* event.c -- the JSON format of CloudEvents 1.0. */
#include "audit/internal.h"

static const char *const types[] = {
#define TYPE(symbol, name, meaning) AUDIT_TYPE_OF name,
#include "audit/types.def"
#undef TYPE
};

json_t *audit_event_end(struct audit_event *ev, struct span trust_domain)
{
	json_t *o = json_object();
	char own[30] = "";
	bool failed;

	if (ev->node != 0)
		snprintf(own, sizeof(own), "/node/%llu",
		    (unsigned long long)ev->node);
	json_set(ev->data, "logged", json_boolean(ev->node == 0));
	json_set(ev->data, "message", json_span(buf_span(&ev->message)));
	failed = ev->message.failed || json_failed(ev->data);
	buf_free(&ev->message);
	json_set(o, "specversion", json_string("1.0"));
	json_set(o, "type", json_string(types[ev->type]));
	json_set(o, "source",
	    json_sprintf("//%.*s/quorate%s", (int)trust_domain.len,
		(const char *)trust_domain.p, own));
	json_set(o, "id", json_string(ev->id));
	if (ev->time_ms != 0)
		json_set(o, "time", json_time_ms(ev->time_ms));
	json_set(o, "data", ev->data);
	if (!failed && !json_failed(o))
		return o;
	json_decref(o);
	return NULL;
}

static int add_text(const char *text, size_t len, void *out)
{
	return buf_add(out, text, len) ? 0 : -1;
}

enum code audit_line(struct buf *out, const json_t *events, struct err *e)
{
	return json_dump_callback(events, add_text, out,
		   JSON_COMPACT | JSON_ENSURE_ASCII) == 0 &&
		       buf_add_str(out, "\n")
		   ? E_OK
		   : err_nomem(e);
}
