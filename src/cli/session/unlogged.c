/* unlogged.c -- Requests for a node's unmerged certificates and revocations. */
#include "cli/session/unlogged.h"

#include "cli/term/output.h"
#include "cli/answers/cert_row.h"

#define PAGE 1000

static bool has_journal(const struct session *s)
{
	return s->local != NULL && s->local->has_journal;
}

/* *at becomes 0 after the last page. */
static enum code get_page(struct session *s, struct span filter, uint64_t most,
    uint64_t *at, json_t *all, struct err *e)
{
	CLEANUP(buf_free) struct buf path = {0};
	json_auto_t *o = NULL;
	uint64_t next;
	enum code rc;

	buf_printf(&path, "/v1/offline/certs?after=%llu&limit=%llu%s",
	    (unsigned long long)*at,
	    (unsigned long long)(most < PAGE ? most : PAGE),
	    most <= PAGE ? "&newest=yes" : "");
	buf_add_span(&path, filter);
	buf_add_u8(&path, 0);
	rc = buf_check(&path, e);
	if (rc == E_OK)
		rc = client_get_json(s->client, (const char *)path.p, &o, e);
	if (rc == E_OK && json_array_extend(all, cert_page_of(o).certs) != 0)
		rc = err_set(e, E_INTERNAL,
		    "%s returned no list of certificates",
		    client_answered(s->client));
	next = cert_page_of(o).next;
	*at = next > *at ? next : 0;
	return rc;
}

enum code unlogged_certs(struct session *s, struct span filter, uint64_t most,
    json_t **out, struct err *e)
{
	enum code rc = session_keep(s, *out = json_array(), e);
	uint64_t at = 0;

	if (rc != E_OK || !has_journal(s))
		return rc;
	do {
		rc = get_page(s, filter, most, &at, *out, e);
	} while (rc == E_OK && at != 0);
	return rc;
}

enum code unlogged_revocations(struct session *s, json_t **out, struct err *e)
{
	return has_journal(s)
		   ? session_get(s, "/v1/offline/revocations", out, e)
		   : session_keep(s, *out = json_object(), e);
}
