/* converted.c -- See converted.h. */
#include "front/api/converted.h"

#include "base/clock.h"
#include "ca/ca.h"

bool converted_may_exist(const struct ca_view *v)
{
	for (size_t i = 0; i < v->issuers_n; i++)
		if (ca_is_former(&v->issuers[i]))
			return true;
	return false;
}

static bool has_record(const struct inventory_item *cert)
{
	return inventory_note(cert, "index").len > 0;
}

bool converted_is_current(const struct inventory_item *cert, uint64_t now_s)
{
	return cert->until_s >= now_s && has_record(cert);
}

static struct span spiffe_id_of(struct span names)
{
	struct span name;

	while (span_line(&names, &name))
		if (span_skip(&(struct span){name.p, name.len}, "spiffe://"))
			return name;
	return SPAN_EMPTY;
}

void converted_add_members(json_t *o, const struct inventory_item *cert)
{
	static const char *const names[] = {
	    "cluster", "requester", "pod_name", "pod_uid"};

	if (!has_record(cert))
		return;
	json_set(o, "uri", json_span(spiffe_id_of(cert->names)));
	for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++)
		json_set(
		    o, names[i], json_span(inventory_note(cert, names[i])));
}

struct showing {
	const struct ca *ca;
	const struct ca_view *view;
	json_t *found;
};

static enum code show(void *arg, const struct imported *cert, struct err *e)
{
	struct showing *s = arg;
	const struct inventory_item *it = &cert->item;
	const struct ca_issuer *is = it->key_id.len == CA_KEY_ID_LEN
					 ? ca_view_issuer(s->view, it->key_id.p)
					 : NULL;
	uint64_t now_s = clock_unix_ms() / 1000;
	struct imported_status status;
	enum code rc;

	if (s->found != NULL || !converted_is_current(it, now_s))
		return E_OK;
	if ((rc = imported_status(s->ca, it, &status, e)) != E_OK)
		return rc;
	s->found = imported_json(cert, &status, now_s);
	/* A client would take its batch's index for one that proves it. */
	json_set(s->found, "index", json_null());
	json_set(s->found, "pem", imported_pem_json(it->der));
	if (is != NULL)
		json_set(s->found, "issuer_pem", imported_pem_json(is->cert));
	return s->found != NULL ? E_OK : err_nomem(e);
}

enum code converted_show(const struct ca *ca, const struct ca_view *v,
    struct span serial, json_t **out, struct err *e)
{
	struct showing s = {.ca = ca, .view = v};
	enum code rc = imported_by_serial(ca, serial, show, &s, e);

	*out = s.found;
	return rc;
}
