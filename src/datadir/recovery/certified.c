#include "datadir/recovery/certified.h"

#include <stdlib.h>
#include <string.h>

#include "base/network.h"
#include "base/text.h"
#include "ca/apply/descent.h"
#include "ca/apply/subject.h"
#include "wire/wire.h"

static bool is_valid(
    const struct ca *ca, const struct ca_issue *i, uint64_t now_ms)
{
	struct ca_revoked revoked;

	return i->profile != CA_PROFILE_NODE &&
	       i->not_after_s >= now_ms / 1000 &&
	       ca_revoked_get(ca, i->issuer, i->serial, &revoked, NULL) != E_OK;
}

static struct span name_of(const struct ca_issue *i, char address[48])
{
	if (i->uri.len > 0)
		return i->uri;
	return i->dns_n == 0 && i->ip_n > 0
		   ? span_str(octets_text(i->ip[0], address))
		   : subject_first_name(i);
}

static bool add(json_t *all, const struct ca_issue *i, const struct descent *d)
{
	char key_id[2 * CA_KEY_ID_LEN * (1 + DESCENT_MAX) + 1];
	char uri[CA_URI_MAX + 1], address[48];
	json_t *of, *count, *workloads;

	hex_encode(key_id, i->issuer, CA_KEY_ID_LEN);
	hex_encode(
	    key_id + strlen(key_id), descent_span(d).p, descent_span(d).len);
	if (json_object_get(all, key_id) == NULL)
		json_set(all, key_id,
		    json_pack("{s:i, s:{}}", "certificates", 0, "workloads"));
	of = json_object_get(all, key_id);
	count = json_object_get(of, "certificates");
	workloads = json_object_get(of, "workloads");
	if (json_object_size(workloads) < CERTIFIED_NAMED_MAX &&
	    span_copy(uri, sizeof(uri), name_of(i, address)))
		json_set(workloads, uri, json_true());
	return json_integer_set(count, json_integer_value(count) + 1) == 0 &&
	       !json_failed(workloads);
}

static enum code note(const struct ca *ca, const struct ca_record *r,
    uint64_t now_ms, json_t *all, struct err *e)
{
	struct ca_entry *en = malloc(sizeof(*en));
	struct wire_memory *mem = NULL;
	struct descent d;
	enum code rc;

	if (en == NULL)
		return err_nomem(e);
	rc = wire_entry_decode(r->raw, en, &mem, e);
	if (rc == E_OK && en->kind == CA_ISSUE &&
	    is_valid(ca, &en->u.issue, now_ms) &&
	    (rc = ca_record_descent(ca, r->index, &d, e)) == E_OK &&
	    !add(all, &en->u.issue, &d))
		rc = err_nomem(e);
	wire_free(mem);
	free(en);
	return rc;
}

enum code certified_json(
    const struct ca *ca, uint64_t now_ms, json_t **out, struct err *e)
{
	struct ca_record r = {.index = UINT64_MAX};
	enum code rc = (*out = json_object()) != NULL ? E_OK : err_nomem(e);

	for (size_t n = 0; rc == E_OK && n < CERTIFIED_READ_MAX; n++)
		if ((rc = ca_record_prev(ca, SPAN_EMPTY, r.index, &r, e)) ==
		    E_OK)
			rc = note(ca, &r, now_ms, *out, e);
	return rc == E_NOTFOUND ? E_OK : rc;
}
