/* Another CA's certificate or CRL, and a batch in a record of a snapshot: what
 * is accepted reads back, and can be indexed. */
#include "ca/internal.h"
#include "ca/state/imported.h"
#include "../fuzz.h"
#include "pki/foreign/inventory.h"

static enum code take_row(
    void *arg, enum ca_table t, struct span key, struct span val, struct err *e)
{
	(void)arg;
	(void)val;
	(void)e;
	HOLDS(t == CA_T_IMPORTED && key.len <= CA_DB_KEY_MAX);
	return E_OK;
}

static enum code index_batch(struct span batch)
{
	const struct record_row row = {
	    .record = {.index = 1, .raw = batch}, .listed = CA_T_IMPORT};

	return imported_rows(&row, take_row, NULL, &err);
}

static void imports(struct span items)
{
	struct inventory_chain chain;
	struct buf batch = {0};

	MUST(inventory_chain_make(&chain, items, span_str("fuzz"), &err));
	for (size_t i = 0; i < chain.n; i++) {
		MUST(inventory_chain_batch(&chain, i, &batch, &err));
		HOLDS(batch.len <= INVENTORY_BATCH_MAX);
		MUST(index_batch(buf_span(&batch)));
	}
	inventory_chain_free(&chain);
	buf_free(&batch);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct span in = span_of(data, size);
	struct buf items = {0};
	enum code rc = index_batch(in);

	HOLDS(rc == E_OK || rc == E_CORRUPT);
	if (pki_inventory_cert(&items, in, SPAN_EMPTY, &err) == E_OK)
		imports(buf_span(&items));
	/* Nobody here signed it. */
	HOLDS(pki_inventory_crl(&items, in, &(struct crl_signers){0}, &err) ==
	      E_INVAL);
	buf_free(&items);
	return 0;
}
