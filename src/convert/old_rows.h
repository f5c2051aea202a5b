/* old_rows.h -- Decodes the rows of formats 1 and 3, as the manuals of the
 * commits 9f58f83 and 26d4e48 describe them.  Pure.  Results borrow from the
 * row, and false means that it is malformed.  Lists have at most CA_LIST_MAX
 * elements. */
#ifndef QUORATE_CONVERT_OLD_ROWS_H
#define QUORATE_CONVERT_OLD_ROWS_H

#include "ca/model/types.h"

enum old_table {
	OLD_META = 1,
	OLD_RECORD = 2,
	OLD_SERIAL = 3,
	OLD_IDENTITY = 4,
	OLD_TREE = 5,
	OLD_ISSUER = 6,
	OLD_CLUSTER = 7,
	OLD_NODE = 8,
	OLD_OPERATOR = 9,
	OLD_POLICY = 10,
	OLD_TOKEN = 11,
	OLD_REVOKED = 15,
	OLD_BLOCK = 16,
	OLD_CRL = 17,
	OLD_CRL_BYTES = 18,
	OLD_CHILD = 19,
	OLD_POD = 20,
	OLD_BUNDLE = 21,
	OLD_LISTED = 22,
	OLD_ACT = 23,
	OLD_REVOKING = 24,
};

struct old_scalars {
	unsigned format;
	uint64_t applied, time_ms, tree_size;
	struct span digest; /* format 1 has it here */
};
bool old_scalars_read(struct span row, struct old_scalars *out);

struct old_record {
	uint64_t leaf, time_ms;
	uint8_t outcome;
	struct span effect, raw;
	bool issued;
};
bool old_record_read(struct span row, unsigned format, struct old_record *out);
/* The entry of a record that issued a certificate, and that one's SHA-256. */
bool old_issue_read(struct span raw, struct ca_issue *out, struct span *sha256);

bool old_operator_read(struct span row, struct ca_operator *out);
bool old_cluster_read(struct span row, struct ca_cluster *out);
bool old_node_read(struct span row, unsigned format, struct ca_node *out);
bool old_issuer_read(struct span row, struct ca_issuer *out);
bool old_policy_read(struct span row, struct ca_policy *out);
bool old_token_read(struct span row, struct ca_join_token *out);
bool old_bundle_read(struct span row, struct ca_bundle *out);
bool old_block_read(struct span row, struct ca_block *out);
bool old_crl_read(struct span row, struct ca_crl *out);
/* Without the serial, which is in the key. */
bool old_revoked_read(
    struct span row, struct ca_revoked *out, uint64_t *not_after_s);

#endif
