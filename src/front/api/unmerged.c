/* unmerged.c -- Reads and decodes the journal's entries through front_ops. */
#include "front/api/unmerged.h"

#include <stdlib.h>

static void forget(struct unmerged *u)
{
	wire_free(u->mem);
	u->mem = NULL;
	buf_clear(&u->raw);
}

static enum code decode(struct unmerged *u, struct err *e)
{
	if (u->entry == NULL && (u->entry = malloc(sizeof(*u->entry))) == NULL)
		return err_nomem(e);
	return wire_entry_decode(buf_span(&u->raw), u->entry, &u->mem, e);
}

enum code unmerged_next(
    struct unmerged *u, const struct front *f, enum ca_kind kind, struct err *e)
{
	enum code rc;

	if (f->ops.journal_next == NULL)
		return E_NOTFOUND;
	do {
		forget(u);
		rc = f->ops.journal_next(f->ops.ctx, &u->cursor, &u->raw, e);
		if (rc == E_OK)
			rc = decode(u, e);
	} while (rc == E_OK && u->entry->kind != kind);
	return rc;
}

enum code unmerged_find(struct unmerged *u, const struct front *f,
    const uint8_t serial[CA_SERIAL_LEN], struct err *e)
{
	enum code rc;

	if (f->ops.journal_find == NULL)
		return E_NOTFOUND;
	forget(u);
	rc = f->ops.journal_find(f->ops.ctx, serial, &u->raw, e);
	if (rc == E_OK)
		rc = decode(u, e);
	return rc == E_OK && u->entry->kind != CA_ISSUE ? E_NOTFOUND : rc;
}

void unmerged_end(struct unmerged *u)
{
	wire_free(u->mem);
	buf_free(&u->raw);
	free(u->entry);
}
