#include "client/witness.h"

#include "base/text.h"
#include "ca/model/names.h"
#include "pki/pki.h"

enum code witness_request(struct buf *out, uint64_t old_size,
    const struct tlog_proof *path, const struct ca_view *v,
    const struct ca_signed_head *s, struct err *e)
{
	buf_printf(out, "old %llu\n", (unsigned long long)old_size);
	for (size_t i = 0; i < path->n; i++) {
		base64_encode(
		    out, span_of(path->hash[i], SHA256_LEN), BASE64_STD);
		buf_add_str(out, "\n");
	}
	buf_add_str(out, "\n");
	return pki_head_note(out, v, s, e);
}

static const char *refusal(int status)
{
	switch (status) {
	case 200: return "but no cosignature from the key in the policy";
	case 403:
	case 404:
		return "the log witness does not know this log or its keys, "
		       "which "
		       "change with the members: give it the keys from quorate "
		       "trust verify --keys";
	case 409:
	case 422:
		return "the log witness has seen a different log under this "
		       "name: "
		       "see docs/how-to/verify-log.md";
	default: return "contact the operator of the log witness";
	}
}

enum code witness_answer(const struct post_answer *a, const struct note_key *k,
    struct span trust_domain, const struct ca_head *h, struct span *line,
    uint64_t *size, struct err *e)
{
	struct span body = a->body;
	uint64_t has;

	*line = a->status == 200 ? pki_note_line(body, k, trust_domain, h)
				 : SPAN_EMPTY;
	if (line->len > 0)
		return E_OK;
	/* The same size, and a conflict all the same: another root. */
	if (a->status == 409 &&
	    decimal_read(name_next_part(&body, '\n'), &has) && has != *size) {
		*size = has;
		return err_set(e, E_STALE,
		    "the log witness has seen %llu entries, but this node's "
		    "tree head has %llu: the node is behind, or the log was "
		    "restored",
		    (unsigned long long)has, (unsigned long long)h->tree_size);
	}
	return err_set(
	    e, E_DENIED, "HTTP %d, %s", a->status, refusal(a->status));
}
