/* A row of format 1 or 3, read as each kind: a record's certificate is rebuilt
 * from whatever the entry holds. */
#include "convert/old_rows.h"
#include "../fuzz.h"
#include "pki/pki.h"

static void read_record(struct span row, unsigned format)
{
	const struct pki_issuer from = {.name = span_of("\x30\x00", 2),
	    .not_after_s = UINT32_MAX,
	    .kind = CA_KEY_P256};
	static struct ca_issue i;
	struct old_record r;
	struct buf der = {0};
	struct span sha256;

	if (!old_record_read(row, format, &r))
		return;
	HOLDS(r.raw.len < row.len && r.effect.len == SHA256_LEN);
	if (old_issue_read(r.raw, &i, &sha256) &&
	    pki_leaf_der(&der, &i, &from, &err) == E_OK)
		HOLDS(der.len > 0 && sha256.len == SHA256_LEN);
	buf_free(&der);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static union {
		struct old_scalars scalars;
		struct ca_operator op;
		struct ca_cluster cluster;
		struct ca_node node;
		struct ca_issuer issuer;
		struct ca_policy policy;
		struct ca_join_token token;
		struct ca_bundle bundle;
		struct ca_block block;
		struct ca_crl crl;
		struct ca_revoked revoked;
	} u;
	struct span row = span_of(data, size);
	uint64_t not_after_s;

	for (unsigned format = 1; format <= 3; format += 2) {
		read_record(row, format);
		HOLDS(!old_node_read(row, format, &u.node) ||
		      u.node.api_addresses_n <= CA_LIST_MAX);
	}
	HOLDS(!old_cluster_read(row, &u.cluster) ||
	      u.cluster.keys_n <= CA_LIST_MAX);
	HOLDS(!old_bundle_read(row, &u.bundle) ||
	      u.bundle.certs_n <= CA_LIST_MAX);
	(void)old_scalars_read(row, &u.scalars);
	(void)old_operator_read(row, &u.op);
	(void)old_issuer_read(row, &u.issuer);
	(void)old_policy_read(row, &u.policy);
	(void)old_token_read(row, &u.token);
	(void)old_block_read(row, &u.block);
	(void)old_crl_read(row, &u.crl);
	(void)old_revoked_read(row, &u.revoked, &not_after_s);
	return 0;
}
