/* ca.c -- The report's CA hierarchy, and its algorithms. */
#include <string.h>

#include <openssl/x509.h>

#include "ca/apply/custody.h"
#include "cli/cleanup.h"
#include "cli/report/report.h"
#include "pki/pki.h"
#include "pki/foreign/upstream.h"
#include "pki/x509/decode.h"

/* ---- One CA certificate ---- */

static json_t *key_name(uint32_t kind)
{
	const struct ca_algorithm *a = ca_key_algorithm(kind);

	if (a == NULL)
		return json_string("unknown");
	if (a->family == CA_FAMILY_RSA)
		return json_sprintf("RSA-%u", a->rsa_bits);
	return json_sprintf(
	    "%s%s", a->family == CA_FAMILY_ECDSA ? "ECDSA " : "", a->name);
}

/* A corporate CA can have a key of any type. */
static json_t *key_of(struct span cert, X509 *x)
{
	const EVP_PKEY *key = x == NULL ? NULL : X509_get0_pubkey(x);
	CLEANUP(buf_free) struct buf spki = {0};
	uint32_t kind = pki_cert_spki(&spki, cert, NULL) == E_OK
			    ? ca_key_kind(buf_span(&spki))
			    : 0;

	if (kind != 0 || key == NULL || EVP_PKEY_get0_type_name(key) == NULL)
		return key_name(kind);
	return json_sprintf("%s, %d bits", EVP_PKEY_get0_type_name(key),
	    EVP_PKEY_get_bits(key));
}

json_t *report_ca_row(const char *role, struct span cert, const char *holder)
{
	CLEANUP(X509_freep) X509 *x = pki_cert_decode(cert);
	int nid = x == NULL ? NID_undef : X509_get_signature_nid(x);
	CLEANUP(buf_free) struct buf subject = {0};
	uint8_t sum[SHA256_LEN];

	sha256_of(sum, cert);
	if (pki_subject_text(&subject, cert, NULL) != E_OK)
		buf_add_str(&subject, "(unreadable)");
	return json_pack("{s:s, s:o, s:o, s:s, s:o, s:o, s:s}", "role", role,
	    "subject", json_span(buf_span(&subject)), "key", key_of(cert, x),
	    "signature", nid == NID_undef ? "unknown" : OBJ_nid2ln(nid),
	    "not_after", json_time_s(pki_not_after_s(cert)), "sha256",
	    json_hex(sum, sizeof(sum)), "holder", holder);
}

/* ---- Roots ---- */

static void add_root(struct report *r, json_t *rows, const char *role,
    struct span cert, const struct ca_upstream *u)
{
	char text[100];

	for (size_t i = u->certs_n; i-- > 1;) {
		bool top = i + 1 == u->certs_n;

		snprintf(text, sizeof(text), "Corporate %s%s",
		    top ? "root" : "CA",
		    top && ca_upstream_anchors(u) ? " (trust anchor)" : "");
		report_add(r, rows,
		    report_ca_row(text, u->certs[i], "The corporate PKI"));
	}
	if (u->certs_n > 0) {
		snprintf(text, sizeof(text), "%s, as a subordinate CA", role);
		report_add(
		    r, rows, report_ca_row(text, u->certs[0], "Operators"));
	}
	snprintf(text, sizeof(text), "%s%s", role,
	    ca_upstream_anchors(u) ? ", self-signed" : " (trust anchor)");
	report_add(r, rows, report_ca_row(text, cert, "Operators"));
}

static void add_bundle(
    struct report *r, json_t *rows, const struct ca_bundle *b)
{
	char role[CA_TRUST_DOMAIN_MAX + 30] = "Another CA's trusted root";
	size_t i = 0;

	if (b->certs_n > 0 && b->of != CA_BUNDLE_OTHERS)
		add_root(r, rows,
		    b->of == CA_BUNDLE_NEXT ? "Next root" : "Previous root",
		    b->certs[i++], &b->upstream);
	if (!span_eq(b->trust_domain, r->then->trust_domain))
		snprintf(role, sizeof(role), "%s root of %.*s",
		    ca_bundle_is_polled(b) ? "First federated" : "Federated",
		    SPAN_ARG(b->trust_domain));
	for (; i < b->certs_n; i++)
		report_add(
		    r, rows, report_ca_row(role, b->certs[i], "That CA"));
}

/* The report replays what operators signed, which has no fetched roots. */
static void note_endpoints(struct buf *out, const struct ca_view *v)
{
	for (size_t i = 0; i < v->bundles_n; i++)
		if (ca_bundle_is_polled(&v->bundles[i]))
			html_element(out, "p class=\"note\"",
			    "Nodes fetch the current roots of %.*s from %.*s. "
			    "The audit events federated_bundle list them.",
			    SPAN_ARG(v->bundles[i].trust_domain),
			    SPAN_ARG(v->bundles[i].endpoint.url));
}

static json_t *root_rows(struct report *r)
{
	const struct ca_view *v = r->then;
	json_t *rows = json_array(), *row;
	size_t i;

	add_root(r, rows, "Root", v->root_cert, &v->upstream);
	for (i = 0; i < v->bundles_n; i++)
		add_bundle(r, rows, &v->bundles[i]);
	json_array_foreach(r->former_roots, i, row)
	{
		if (output_find(rows, "sha256", output_string(row, "sha256")) ==
		    NULL)
			report_add(r, rows, json_incref(row));
	}
	return rows;
}

/* ---- Issuers ---- */

/* The log has the copies of a shared key only as they are at its end. */
static void add_sharers(
    struct buf *text, const struct ca_view *v, const struct ca_issuer *is)
{
	const struct ca_custody *c = ca_custody_of(v, is);
	const char *before = "; at the checkpoint: node ";

	buf_printf(
	    text, "The %s of every issuing node", c->hsm ? "HSM" : "signer");
	for (size_t i = 0; i < c->clusters_n; i++)
		buf_printf(text, "%s%.*s", i == 0 ? " of " : ", ",
		    SPAN_ARG(c->clusters[i]));
	for (size_t n = 0; n < v->nodes_n; n++)
		for (size_t i = 0; i < v->shares_n; i++) {
			if (v->shares[i].to != v->nodes[n].id ||
			    memcmp(v->shares[i].issuer, is->key_id,
				CA_KEY_ID_LEN) != 0)
				continue;
			buf_printf(text, "%s%llu", before,
			    (unsigned long long)v->nodes[n].id);
			before = ", node ";
			break;
		}
	if (c->recovery.len > 0 && !c->hsm)
		buf_add_str(text, "; the recovery key opens a copy");
}

static void add_holder(
    struct buf *text, const struct report *r, const struct ca_issuer *is)
{
	const struct ca_node *n = ca_view_node(r->then, is->node);

	if (ca_is_former(is))
		buf_add_str(text, "No node: it is from before a conversion");
	else if (ca_is_delegated(is))
		buf_add_str(text, "istiod, in a Kubernetes Secret");
	else if (ca_is_shared(is))
		add_sharers(text, r->last, is);
	else if (n != NULL)
		buf_printf(text, "The signer of node %llu, in cluster %.*s%s",
		    (unsigned long long)n->id, SPAN_ARG(n->cluster),
		    n->removed ? " (removed)" : "");
	buf_add_u8(text, 0);
}

static const char *state_of(const struct report *r, const struct ca_issuer *is)
{
	if (is->state == CA_ISSUER_REVOKED)
		return issuer_state_name(is->state);
	if (is->not_after_s < r->period.until_ms / 1000)
		return "expired";
	return suspensions_find(&tally_counts(r->tally)->suspended, is->node) !=
		       NULL
		   ? "suspended"
		   : issuer_state_name(is->state);
}

static json_t *issuer_row(const struct report *r, const struct ca_issuer *is)
{
	CLEANUP(buf_free) struct buf holder = {0};
	json_t *row = NULL;

	add_holder(&holder, r, is);
	if (!holder.failed)
		row = report_ca_row(
		    state_of(r, is), is->cert, (const char *)holder.p);
	json_set(row, "name", json_span(is->name));
	json_set(row, "key_id", json_hex(is->key_id, CA_KEY_ID_LEN));
	json_set(row, "not_before", json_time_s(is->not_before_s));
	return row;
}

/* Those that were valid in the period.  *ahead: how many begin later. */
static json_t *issuer_rows(struct report *r, size_t *ahead)
{
	json_t *rows = json_array();

	*ahead = 0;
	for (size_t i = 0; i < r->then->issuers_n; i++) {
		const struct ca_issuer *is = &r->then->issuers[i];

		if (is->not_before_s > r->period.until_ms / 1000)
			*ahead += is->state == CA_ISSUER_ACTIVE;
		else if (is->not_after_s >= r->period.since_ms / 1000)
			report_add(r, rows, issuer_row(r, is));
	}
	return rows;
}

static json_t *node_rows(struct report *r)
{
	json_t *rows = json_array();

	for (size_t i = 0; i < r->then->nodes_n; i++) {
		const struct ca_node *n = &r->then->nodes[i];

		report_add(r, rows,
		    json_pack("{s:I, s:o, s:s, s:b, s:o}", "id",
			(json_int_t)n->id, "cluster", json_span(n->cluster),
			"role",
			n->removed                     ? "removed"
			: n->member == CA_MEMBER_VOTER ? "voter"
						       : "not voting",
			"issues", n->has_issuer, "address",
			json_span(n->mesh_address)));
	}
	return rows;
}

static const struct column root_columns[] = {
    {"Role", "role", AS_IS},
    {"Key held by", "holder", AS_IS},
    {"Key", "key", AS_IS},
    {"Expires", "not_after", AS_TIME},
    {"Certificate SHA-256", "sha256", AS_NAME},
    {"Subject", "subject", AS_IS},
    {NULL, NULL, 0},
};

static const struct column issuer_columns[] = {
    {"Issuer", "name", AS_IS},
    {"State", "role", AS_IS},
    {"Key", "key", AS_IS},
    {"Valid from", "not_before", AS_TIME},
    {"Expires", "not_after", AS_TIME},
    {"Key ID", "key_id", AS_NAME},
    {"Key held by", "holder", AS_IS},
    {NULL, NULL, 0},
};

static const struct column node_columns[] = {
    {"Node", "id", AS_IS},
    {"Cluster", "cluster", AS_IS},
    {"Role", "role", AS_IS},
    {"Holds issuer keys", "issues", AS_IS},
    {"Peer address", "address", AS_IS},
    {NULL, NULL, 0},
};

void report_hierarchy(struct report *r)
{
	struct buf *out = &r->html;
	size_t ahead;

	html_element(out, "p",
	    "As at the end of the period. The root signs the issuers, and the "
	    "issuers sign the certificates.");
	html_element(out, "h3", "Roots");
	report_table(r, root_rows(r), root_columns, "");
	html_element(out, "p class=\"note\"", "No node needs the root key.");
	note_endpoints(out, r->then);
	html_element(out, "h3", "Issuers");
	report_table(r, issuer_rows(r, &ahead), issuer_columns,
	    "No issuer was valid in this period.");
	html_element(out, "p class=\"note\"",
	    "Issuers signed in advance, which become valid after this period: "
	    "%zu. Their keys have the same holders.",
	    ahead);
	html_element(out, "h3", "Nodes");
	report_table(r, node_rows(r), node_columns, "");
	report_keys(r);
}

/* ---- Algorithms ---- */

/* Adds n to the row of that use and algorithm.  Takes the latter. */
static void count_use(struct report *r, json_t *rows, const char *use,
    json_t *algorithm, uint64_t n)
{
	json_t *row;
	size_t i;

	json_array_foreach(rows, i, row)
	{
		if (strcmp(output_string(row, "use"), use) != 0 ||
		    !json_equal(json_object_get(row, "algorithm"), algorithm))
			continue;
		json_set(row, "n", json_u64(output_number(row, "n") + n));
		n = 0;
	}
	if (n > 0)
		report_add(r, rows,
		    json_pack("{s:s, s:O, s:I}", "use", use, "algorithm",
			algorithm, "n", (json_int_t)n));
	json_decref(algorithm);
}

static void count_member(struct report *r, json_t *rows, const char *use,
    const json_t *cas, const char *member)
{
	for (size_t i = 0; i < json_array_size(cas); i++)
		count_use(r, rows, use,
		    json_incref(
			json_object_get(json_array_get(cas, i), member)),
		    1);
}

static json_t *signature_name(uint32_t kind)
{
	const struct ca_algorithm *a = ca_key_algorithm(kind);

	if (a->family == CA_FAMILY_PURE)
		return json_string(a->name);
	return json_string(a->family == CA_FAMILY_RSA
			       ? LN_sha256WithRSAEncryption
			   : kind == CA_KEY_P384 ? SN_ecdsa_with_SHA384
						 : SN_ecdsa_with_SHA256);
}

static void count_others(struct report *r, json_t *rows)
{
	const struct ca_view *v = r->then;

	for (size_t i = 0; i < v->operators_n; i++)
		count_use(r, rows, "Operators' keys",
		    key_name(ca_key_kind(v->operators[i].spki)),
		    !v->operators[i].removed);
	for (size_t i = 0; i < v->nodes_n; i++)
		count_use(r, rows, "Nodes' keys that sign checkpoints",
		    key_name(CA_KEY_ED25519), !v->nodes[i].removed);
	for (size_t i = 0; i < v->clusters_n; i++)
		for (size_t k = 0; k < v->clusters[i].keys_n; k++)
			count_use(r, rows,
			    "Clusters' keys for service-account tokens",
			    json_span(v->clusters[i].keys[k].alg),
			    !v->clusters[i].removed);
}

void report_algorithms(struct report *r)
{
	static const struct column columns[] = {
	    {"Use", "use", AS_IS},
	    {"Algorithm", "algorithm", AS_IS},
	    {"Count", "n", AS_IS},
	    {NULL, NULL, 0},
	};
	const struct tally_counts *c = tally_counts(r->tally);
	size_t ahead;
	json_auto_t *roots = root_rows(r);
	json_auto_t *issuers = issuer_rows(r, &ahead);
	json_t *rows = json_array();

	count_member(r, rows, "Keys of the roots above", roots, "key");
	count_member(r, rows, "Signatures on the roots", roots, "signature");
	count_member(r, rows, "Keys of the issuers", issuers, "key");
	count_member(
	    r, rows, "Signatures on the issuers", issuers, "signature");
	for (size_t bit = 0; bit < CA_KEY_KINDS; bit++)
		count_use(r, rows, "Keys of certificates issued in the period",
		    key_name(1U << bit), c->leaf_keys[bit]);
	for (size_t bit = 0; bit < CA_KEY_KINDS; bit++)
		count_use(r, rows, "Signatures on those certificates",
		    signature_name(1U << bit), c->issuer_keys[bit]);
	count_others(r, rows);
	report_table(r, rows, columns, "");
	html_element(&r->html, "p class=\"note\"",
	    "The log is a Merkle tree of SHA-256 hashes (RFC 9162).");
}
