/* batch_trailer.c -- A batch proof is the last field of its entry, so that the
 * bytes before it are a whole entry too.  Apply keeps only those (ADR 103). */
#include "wire/field.h"

#define TRAILER_TAG (30 << 3 | 2)

/* The length of the last field, if that is a batch proof; otherwise 0. */
static size_t trailer_len(struct span in)
{
	struct reader r;
	struct span val;
	uint64_t number;
	uint32_t tag = 0;
	size_t last = 0;

	for (reader_init(&r, in); r.left > 0;) {
		last = r.left;
		if (!scan_field(&r, &tag, &number, &val))
			return 0;
	}
	return tag == TRAILER_TAG ? last : 0;
}

void batch_trailer_read(
    struct fields *f, Quorate__Entry *w, struct span in, struct ca_entry *p)
{
	if (f->rc != E_OK || w->batch_proof.len == 0)
		return;
	p->trailer_len = trailer_len(in);
	if (p->kind != CA_ISSUE || p->trailer_len == 0)
		field_fault(f, "a batch proof must end a certificate's entry");
	else
		field_bytes(f, &w->batch_proof, &p->u.issue.batch_proof,
		    CA_PROOF_MAX, "batch proof");
}

enum code batch_trailer_write(
    struct buf *entry, struct span proof, struct err *e)
{
	Quorate__Entry w = QUORATE__ENTRY__INIT;
	struct fields f;

	if (proof.len == 0)
		return E_OK;
	fields_write(&f, e);
	field_bytes(&f, &w.batch_proof, &proof, CA_PROOF_MAX, "batch proof");
	return fields_write_end(&f, &w, entry);
}
