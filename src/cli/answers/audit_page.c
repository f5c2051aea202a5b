#include "cli/answers/audit_page.h"

#include "cli/answers/reading.h"

static void read_event(void *out, const json_t *event)
{
	const json_t *data = json_object_get(event, "data");
	const char *type = text_of(event, "type");
	bool pruned = has_word(event, "type", AUDIT_TYPE_OF "pruned");

	if (strncmp(type, AUDIT_TYPE_OF, strlen(AUDIT_TYPE_OF)) == 0)
		type += strlen(AUDIT_TYPE_OF);
	*(struct page_event *)out = (struct page_event){
	    .json = event,
	    .type = type,
	    .time = text_of(event, "time"),
	    .message = text_of(data, "message"),
	    .logged = said_of(data, "logged"),
	    .from_node = strstr(text_of(event, "source"), "/node/") != NULL,
	    .node = number_of(data, "node"),
	    .index = number_of(data, "index"),
	    .leaf = number_of(data, "leaf"),
	    .leaves = pruned ? number_of(data, "count") : 1,
	};
}

static bool is_too_long(const json_t *o, const char *name)
{
	return json_array_size(json_object_get(o, name)) >
	       AUDIT_PAGE_EVENTS_MAX;
}

enum code audit_page_read(
    struct audit_page *out, const json_t *o, struct err *e)
{
	*out = (struct audit_page){
	    .applied = number_of(o, "applied"),
	    .own_after = {number_of(o, "boot"), number_of(o, "seq")},
	    .noted = number_of(o, "noted"),
	};
	if (is_too_long(o, "logged") || is_too_long(o, "own"))
		return err_set(e, E_INVAL,
		    "a node sent more than %d events at once; follow the "
		    "others (--server)",
		    AUDIT_PAGE_EVENTS_MAX);
	out->has_after =
	    audit_cursor_read(span_str(text_of(o, "after")), &out->after);
	out->logged = read_rows(
	    o, "logged", sizeof(*out->logged), read_event, &out->logged_n);
	out->own =
	    read_rows(o, "own", sizeof(*out->own), read_event, &out->own_n);
	return out->logged != NULL && out->own != NULL ? E_OK : err_nomem(e);
}

void audit_page_free(struct audit_page *page)
{
	free(page->logged);
	free(page->own);
	*page = (struct audit_page){0};
}
