#include "ca/model/policy.h"

#include "ca/model/oid.h"

#define AT(member) offsetof(struct ca_policy, member)

const struct policy_setting policy_settings[POLICY_SETTINGS] = {
#define SETTING(name, member, kind, option, argument, help, ...)               \
	{#name, SETTING_##kind, option, AT(member), __VA_ARGS__},
#include "ca/model/policy.def"
};

/* ---- Released orders ---- */

/* These lists never change.  A setting that a list lacks comes after it. */
static const enum policy_row in_json[] = {POLICY_ttl_default_s,
    POLICY_ttl_max_s, POLICY_renew_max_s, POLICY_vm_renew_max_s,
    POLICY_istiod_ttl_s, POLICY_offline_window_s, POLICY_recovery_cluster,
    POLICY_key_copies, POLICY_issuer_settle_ms, POLICY_quota_identity_per_h,
    POLICY_quota_cluster_per_h, POLICY_admin_signatures, POLICY_node_signatures,
    POLICY_cluster_signatures, POLICY_revoke_signatures,
    POLICY_name_constraints, POLICY_delegated_ttl_s, POLICY_retention_s,
    POLICY_witnesses, POLICY_issuer_crl_url, POLICY_issuer_aia_url,
    POLICY_issuer_policies};
static const enum policy_row in_table[] = {POLICY_ttl_default_s,
    POLICY_ttl_max_s, POLICY_renew_max_s, POLICY_issuer_settle_ms,
    POLICY_quota_identity_per_h, POLICY_quota_cluster_per_h,
    POLICY_admin_signatures, POLICY_node_signatures, POLICY_cluster_signatures,
    POLICY_revoke_signatures, POLICY_name_constraints, POLICY_delegated_ttl_s,
    POLICY_retention_s, POLICY_witnesses, POLICY_vm_renew_max_s,
    POLICY_istiod_ttl_s, POLICY_offline_window_s, POLICY_recovery_cluster,
    POLICY_issuer_crl_url, POLICY_issuer_aia_url, POLICY_issuer_policies,
    POLICY_key_copies};
static const enum policy_row in_trail[] = {POLICY_quota_identity_per_h,
    POLICY_quota_cluster_per_h, POLICY_offline_window_s,
    POLICY_recovery_cluster, POLICY_key_copies, POLICY_vm_renew_max_s,
    POLICY_istiod_ttl_s, POLICY_delegated_ttl_s, POLICY_retention_s,
    POLICY_issuer_crl_url, POLICY_issuer_aia_url, POLICY_issuer_policies,
    POLICY_witnesses};

static const struct released {
	const enum policy_row *rows;
	size_t n;
} released[] = {
    [POLICY_IN_JSON] = {in_json, sizeof(in_json) / sizeof(*in_json)},
    [POLICY_IN_TABLE] = {in_table, sizeof(in_table) / sizeof(*in_table)},
    [POLICY_IN_TRAIL] = {in_trail, sizeof(in_trail) / sizeof(*in_trail)},
};

void policy_settings_in(
    enum policy_order order, const struct policy_setting *out[POLICY_SETTINGS])
{
	const struct released *first = &released[order];
	bool listed[POLICY_SETTINGS] = {false};

	for (size_t i = 0; i < first->n; i++) {
		*out++ = &policy_settings[first->rows[i]];
		listed[first->rows[i]] = true;
	}
	for (size_t row = 0; row < POLICY_SETTINGS; row++)
		if (!listed[row])
			*out++ = &policy_settings[row];
}

/* ---- Values ---- */

struct policy_value policy_value_get(
    const struct ca_policy *p, const struct policy_setting *s)
{
	const void *member = (const char *)p + s->at;
	const void *count = (const char *)p + s->count_at;
	struct policy_value v = {0};

	switch (s->kind) {
	case SETTING_SECONDS:
	case SETTING_MILLISECONDS:
	case SETTING_NUMBER: v.number = *(const uint64_t *)member; break;
	case SETTING_SIGNATURES: v.number = *(const uint32_t *)member; break;
	case SETTING_FLAG: v.number = *(const bool *)member; break;
	case SETTING_CLUSTER:
	case SETTING_URL:
		v.texts = member;
		v.texts_n = v.texts->len > 0;
		break;
	case SETTING_LIST:
		v.texts = member;
		v.texts_n = *(const size_t *)count;
		break;
	}
	return v;
}
