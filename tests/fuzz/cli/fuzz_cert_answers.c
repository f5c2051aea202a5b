/* Any JSON is read as each answer about certificates, blocks and a node's own
 * state, and is merged with itself as a status.  No text is NULL. */
#include "../fuzz.h"
#include "cli/answers/block_row.h"
#include "cli/answers/cert_row.h"
#include "cli/answers/node_view.h"
#include "cli/answers/pending_join.h"
#include "cli/answers/receipts.h"
#include "cli/answers/status_merge.h"
#include "cli/answers/keys_answer.h"

static void check_certs(const json_t *o)
{
	const struct cert_page page = cert_page_of(o);

	HOLDS(page.cursor != NULL);
	for (size_t i = 0; i <= json_array_size(page.certs); i++) {
		const struct cert_row c = cert_row_at(page.certs, i);

		HOLDS(c.serial != NULL && c.revoked.what != NULL);
		HOLDS(!cert_row_is_valid(&c) ||
		      (!c.is_revoked && c.not_after[0] != '\0'));
	}
	for (size_t i = 0; i <= json_array_size(blocks_of(o)); i++)
		HOLDS(block_row_at(blocks_of(o), i).what != NULL);
}

static void check_view(const json_t *o)
{
	const struct node_view v = node_view_of(o);

	for (size_t i = 0; i < v.crls_n; i++) {
		const struct crl_view crl = node_view_crl(&v, i);

		HOLDS(crl.issuer.key_id != NULL && crl.issuer.name != NULL);
		HOLDS(!crl.issuer.held.yes || !crl.issuer.held.no);
		HOLDS(!crl.issuer.revoked || issuer_view_is_over(&crl.issuer));
	}
}

static void check_keys(const json_t *o)
{
	static struct ca_issuer_keys keys;
	struct buf sig = {0};

	if (keys_answer_read(o, &keys, &sig, NULL) == E_OK)
		HOLDS(json_is_string(json_object_get(o, "signature")));
	buf_free(&sig);
}

static void check_merges(json_t *o)
{
	json_auto_t *status = json_deep_copy(o), *rows = json_array();
	size_t n;

	pending_join_merge(rows, o);
	n = json_array_size(rows);
	pending_join_merge(rows, o);
	HOLDS(json_array_size(rows) == n);
	status_merge(status, &o, 1);
	HOLDS(held_rule_of(json_array_get(status_held_rules(status), 0)).why !=
	      NULL);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	json_auto_t *o = json_loadb((const char *)data, size, 0, NULL);

	check_certs(o);
	check_view(o);
	HOLDS(journaled_answer_of(o).counts ||
	      journaled_answer_of(o).revoked == 0);
	HOLDS(upload_answer_of(o).outcome != NULL);
	check_keys(o);
	check_merges(o);
	return 0;
}
