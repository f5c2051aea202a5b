/* old_rows.c -- Numbers are big-endian, a text has a 16-bit length before it,
 * and a list an 8-bit count.  Log entries are protobuf. */
#include "convert/old_rows.h"

#include <string.h>

static struct reader begin(struct span row)
{
	struct reader r;

	reader_init(&r, row);
	return r;
}

static bool end(const struct reader *r)
{
	return !r->bad && r->left == 0;
}

static struct span text(struct reader *r)
{
	return read_span(r, read_u16be(r));
}

static size_t count(struct reader *r)
{
	size_t n = read_u8(r);

	r->bad = r->bad || n > CA_LIST_MAX;
	return r->bad ? 0 : n;
}

static size_t texts(struct reader *r, struct span v[CA_LIST_MAX])
{
	size_t n = count(r);

	for (size_t i = 0; i < n; i++)
		v[i] = text(r);
	return n;
}

static void skip_numbers(struct reader *r, size_t n)
{
	(void)read_span(r, 8 * n);
}

bool old_scalars_read(struct span row, struct old_scalars *out)
{
	struct reader r = begin(row);

	*out = (struct old_scalars){.format = read_u8(&r)};
	out->applied = read_u64be(&r);
	out->time_ms = read_u64be(&r);
	skip_numbers(&r, 1);
	out->tree_size = read_u64be(&r);
	skip_numbers(&r, 2);
	if (out->format == 1)
		out->digest = read_span(&r, SHA256_LEN);
	return end(&r);
}

bool old_record_read(struct span row, unsigned format, struct old_record *out)
{
	struct reader r = begin(row);

	out->leaf = read_u64be(&r);
	out->time_ms = read_u64be(&r);
	out->outcome = read_u8(&r);
	out->effect = read_span(&r, SHA256_LEN);
	out->issued = text(&r).len != 0;
	if (out->issued) {
		for (int i = 0; i < 4; i++) /* issuer, identity, parent, pod */
			(void)text(&r);
		skip_numbers(&r, 2);
	} else if (format == 3) {
		(void)read_span(&r, 1 + 8);
	}
	out->raw = read_span(&r, read_u32be(&r));
	return end(&r);
}

bool old_operator_read(struct span row, struct ca_operator *out)
{
	struct reader r = begin(row);

	*out = (struct ca_operator){.name = text(&r)};
	out->spki = text(&r);
	out->roles = read_u32be(&r);
	out->removed = read_u8(&r) != 0;
	return end(&r);
}

bool old_cluster_read(struct span row, struct ca_cluster *out)
{
	struct reader r = begin(row);

	*out = (struct ca_cluster){.name = text(&r)};
	out->keys_n = count(&r);
	for (size_t i = 0; i < out->keys_n; i++) {
		out->keys[i].kid = text(&r);
		out->keys[i].alg = text(&r);
		out->keys[i].spki = text(&r);
	}
	out->issuer = text(&r);
	out->audiences_n = texts(&r, out->audiences);
	out->aliases_n = texts(&r, out->aliases);
	out->api_address = text(&r);
	out->namespaces_n = texts(&r, out->namespaces);
	out->removed = read_u8(&r) != 0;
	return end(&r);
}

bool old_node_read(struct span row, unsigned format, struct ca_node *out)
{
	struct reader r = begin(row);

	*out = (struct ca_node){.id = read_u64be(&r)};
	out->cluster = text(&r);
	(void)read_bytes(&r, out->mesh_key, CA_MESH_KEY_LEN);
	out->mesh_address = text(&r);
	out->api_addresses_n = texts(&r, out->api_addresses);
	out->api_spki = text(&r);
	(void)read_bytes(&r, out->log_key, CA_LOG_KEY_LEN);
	out->has_issuer = read_u8(&r) != 0;
	(void)read_span(&r, CA_KEY_ID_LEN);
	out->removed = read_u8(&r) != 0;
	if (format == 3)
		(void)read_u8(&r);
	return end(&r);
}

bool old_issuer_read(struct span row, struct ca_issuer *out)
{
	struct reader r = begin(row);
	uint8_t state;

	*out = (struct ca_issuer){0};
	(void)read_bytes(&r, out->key_id, CA_KEY_ID_LEN);
	out->node = read_u64be(&r);
	out->name = text(&r);
	out->cert = text(&r);
	out->spki = text(&r);
	out->not_before_s = read_u64be(&r);
	out->not_after_s = read_u64be(&r);
	out->added_ms = read_u64be(&r);
	state = read_u8(&r);
	if (state < CA_ISSUER_ACTIVE || state > CA_ISSUER_REVOKED)
		return false;
	out->state = (enum ca_issuer_state)state;
	return end(&r);
}

bool old_policy_read(struct span row, struct ca_policy *out)
{
	struct reader r = begin(row);

	*out = (struct ca_policy){.version = read_u64be(&r)};
	out->ttl_default_s = read_u64be(&r);
	out->ttl_max_s = read_u64be(&r);
	out->renew_max_s = read_u64be(&r);
	out->issuer_settle_ms = read_u64be(&r);
	out->quota_identity_per_h = read_u64be(&r);
	out->quota_cluster_per_h = read_u64be(&r);
	out->admin_signatures = read_u32be(&r);
	out->name_constraints = read_u8(&r) != 0;
	return end(&r);
}

bool old_token_read(struct span row, struct ca_join_token *out)
{
	struct reader r = begin(row);

	(void)read_bytes(&r, out->secret_hash, SHA256_LEN);
	out->cluster = text(&r);
	out->expires_ms = read_u64be(&r);
	return end(&r);
}

bool old_bundle_read(struct span row, struct ca_bundle *out)
{
	struct reader r = begin(row);

	*out = (struct ca_bundle){.trust_domain = text(&r)};
	out->certs_n = texts(&r, out->certs);
	skip_numbers(&r, 1);
	return end(&r);
}

bool old_block_read(struct span row, struct ca_block *out)
{
	struct reader r = begin(row);
	uint8_t by = read_u8(&r);

	*out = (struct ca_block){.what = text(&r)};
	out->by = by == CA_REVOKE_POD ? CA_REVOKE_POD : CA_REVOKE_IDENTITY;
	out->since_ms = read_u64be(&r);
	out->reason = (enum ca_reason)read_u8(&r);
	return end(&r) && by == out->by;
}

bool old_crl_read(struct span row, struct ca_crl *out)
{
	struct reader r = begin(row);

	*out = (struct ca_crl){0};
	(void)read_bytes(&r, out->issuer, CA_KEY_ID_LEN);
	skip_numbers(&r, 7); /* of the frozen CRL, as is the hash */
	(void)read_span(&r, SHA256_LEN);
	out->number = read_u64be(&r);
	out->this_s = read_u64be(&r);
	out->next_s = read_u64be(&r);
	out->entries = read_u64be(&r);
	skip_numbers(&r, 2);
	(void)read_bytes(&r, out->sha256, SHA256_LEN);
	out->signature = text(&r);
	return end(&r);
}

bool old_revoked_read(
    struct span row, struct ca_revoked *out, uint64_t *not_after_s)
{
	struct reader r = begin(row);

	*out = (struct ca_revoked){.revoked_s = read_u64be(&r)};
	out->reason = (enum ca_reason)read_u8(&r);
	*not_after_s = read_u64be(&r);
	return end(&r);
}

/* ---- The Issue message ---- */

enum issue_field {
	ENTRY_ISSUE = 3,
	SERIAL = 1,
	ISSUER = 2,
	PROFILE = 3,
	ENCODER = 4,
	URI = 5,
	DNS = 6,
	IP = 7,
	COMMON_NAME = 8,
	SPKI = 9,
	NOT_BEFORE = 10,
	NOT_AFTER = 11,
	VIA = 12,
	CLUSTER = 13,
	REQUESTER = 14,
	POD_NAME = 15,
	POD_UID = 16,
	PARENT = 17,
	SIGNATURE = 21,
	CERT_SHA256 = 22,
};

struct field {
	uint64_t number, value;
	struct span bytes;
};

static uint64_t varint(struct reader *r)
{
	uint64_t n = 0;

	for (unsigned shift = 0; shift < 64; shift += 7) {
		uint8_t byte = read_u8(r);

		n |= (uint64_t)(byte & 0x7f) << shift;
		if ((byte & 0x80) == 0)
			return n;
	}
	r->bad = true;
	return 0;
}

static bool next_field(struct reader *r, struct field *out)
{
	uint64_t tag = r->left > 0 ? varint(r) : 0;

	*out = (struct field){.number = tag >> 3};
	if (tag == 0)
		return false;
	if ((tag & 7) == 0)
		out->value = varint(r);
	else if ((tag & 7) == 1)
		(void)read_span(r, 8);
	else if ((tag & 7) == 2)
		out->bytes = read_span(r, (size_t)varint(r));
	else
		r->bad = true;
	return !r->bad;
}

static bool take_exactly(uint8_t *out, size_t len, struct span bytes)
{
	if (bytes.len == len)
		memcpy(out, bytes.p, len);
	return bytes.len == len;
}

static bool take_another(struct span *list, size_t *n, struct span bytes)
{
	if (*n == CA_LIST_MAX)
		return false;
	list[(*n)++] = bytes;
	return true;
}

static bool take_field(struct ca_issue *i, const struct field *f)
{
	switch (f->number) {
	case SERIAL: return take_exactly(i->serial, CA_SERIAL_LEN, f->bytes);
	case ISSUER: return take_exactly(i->issuer, CA_KEY_ID_LEN, f->bytes);
	case DNS: return take_another(i->dns, &i->dns_n, f->bytes);
	case IP: return take_another(i->ip, &i->ip_n, f->bytes);
	case PARENT:
		i->has_parent = true;
		return take_exactly(i->parent, CA_SERIAL_LEN, f->bytes);
	case PROFILE: /* no release issued another */
		i->profile = f->value == CA_PROFILE_NODE ? CA_PROFILE_NODE
							 : CA_PROFILE_WORKLOAD;
		return f->value == i->profile;
	case VIA:
		i->via = f->value == CA_VIA_NODE   ? CA_VIA_NODE
			 : f->value == CA_VIA_CERT ? CA_VIA_CERT
						   : CA_VIA_TOKEN;
		return f->value == i->via;
	case ENCODER: i->encoder = 1; return f->value == 1;
	case URI: i->uri = f->bytes; break;
	case COMMON_NAME: i->common_name = f->bytes; break;
	case SPKI: i->spki = f->bytes; break;
	case NOT_BEFORE: i->not_before_s = f->value; break;
	case NOT_AFTER: i->not_after_s = f->value; break;
	case CLUSTER: i->cluster = f->bytes; break;
	case REQUESTER: i->requester = f->bytes; break;
	case POD_NAME: i->pod_name = f->bytes; break;
	case POD_UID: i->pod_uid = f->bytes; break;
	case SIGNATURE: i->signature = f->bytes; break;
	default: break;
	}
	return true;
}

bool old_issue_read(struct span raw, struct ca_issue *out, struct span *sha256)
{
	struct reader r = begin(raw);
	struct field f;

	*out = (struct ca_issue){0};
	*sha256 = SPAN_EMPTY;
	while (next_field(&r, &f) && f.number != ENTRY_ISSUE)
		;
	if (r.bad || f.number != ENTRY_ISSUE)
		return false;
	r = begin(f.bytes);
	while (next_field(&r, &f)) {
		if (f.number == CERT_SHA256)
			*sha256 = f.bytes;
		if (!take_field(out, &f))
			return false;
	}
	return end(&r) && sha256->len == SHA256_LEN && out->via != 0;
}
