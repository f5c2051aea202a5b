/* journal_record.c -- A record is: token_ms u64, a length u32 and that many
 * bytes, and the entry.  The bytes are a certificate's holders, or what
 * operators signed.
 */
#include "store/journal_record.h"

#include <stdlib.h>

static void write_record(
    struct buf *out, uint64_t token_ms, struct span extra, struct span entry)
{
	buf_add_u64be(out, token_ms);
	buf_add_u32be(out, (uint32_t)extra.len);
	buf_add_span(out, extra);
	buf_add_span(out, entry);
}

void journaled_write_issue(
    struct buf *out, const struct ca_lineage *lineage, struct span entry)
{
	write_record(out, lineage->token_ms, lineage->holders, entry);
}

void journaled_write_revocation(
    struct buf *out, struct span signed_msg, struct span entry)
{
	write_record(out, 0, signed_msg, entry);
}

static enum code parse(struct journaled *r, struct err *e)
{
	struct reader in;
	struct span extra;
	enum code rc = E_INVAL;

	reader_init(&in, buf_span(&r->bytes));
	r->lineage.token_ms = read_u64be(&in);
	extra = read_span(&in, read_u32be(&in));
	r->raw = read_span(&in, in.left);
	if (!in.bad)
		rc = wire_entry_decode(r->raw, &r->entry, &r->mem, e);
	if (rc == E_OK && r->entry.kind == CA_ISSUE)
		r->lineage.holders = extra;
	else if (rc == E_OK && r->entry.kind == CA_ADMIN)
		r->signed_msg = extra;
	else if (rc != E_NOMEM)
		rc = err_set(e, E_CORRUPT,
		    "a journal record is neither a certificate nor a "
		    "revocation");
	return rc;
}

enum code journaled_read(
    struct journal *j, size_t at, struct journaled **out, struct err *e)
{
	struct journaled *r = calloc(1, sizeof(*r));
	enum code rc;

	*out = NULL;
	if (r == NULL)
		return err_nomem(e);
	if ((rc = journal_get(j, at, NULL, &r->bytes, e)) == E_OK)
		rc = parse(r, e);
	if (rc == E_OK)
		*out = r;
	else
		journaled_free(r);
	return rc;
}

void journaled_free(struct journaled *r)
{
	if (r == NULL)
		return;
	wire_free(r->mem);
	buf_free(&r->bytes);
	free(r);
}

bool journaled_is_logged(const struct journaled *r, const struct ca *ca)
{
	struct ca_record rec;

	if (r->entry.kind == CA_ADMIN)
		return ca_receipt_find(ca, &r->entry, NULL) == E_OK;
	return ca_record_by_serial(ca, r->entry.u.issue.serial, &rec, NULL) ==
	       E_OK;
}

enum code journaled_restamp(const struct journaled *r, uint64_t time_ms,
    uint64_t proposer, struct buf *out, struct err *e)
{
	if (r->entry.kind == CA_ADMIN)
		return wire_late_entry(out, time_ms, proposer, r->signed_msg,
		    r->entry.offline_ms, e);
	return wire_issue_encode(out, time_ms, proposer, &r->entry.u.issue, e);
}
