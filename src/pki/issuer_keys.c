#include "pki/internal.h"
#include "pki/issuer_keys.h"
#include "pki/short_root.h"

#include <string.h>

/* ---- Whose they are ---- */

void issuer_proof_text(
    uint8_t out[ISSUER_PROOF_LEN], const uint8_t mesh_key[CA_MESH_KEY_LEN])
{
	memcpy(out, ISSUER_PROOF_CONTEXT, sizeof(ISSUER_PROOF_CONTEXT));
	memcpy(out + sizeof(ISSUER_PROOF_CONTEXT), mesh_key, CA_MESH_KEY_LEN);
}

enum code issuer_keys_check(const struct ca_issuer_keys *k,
    const uint8_t mesh_key[CA_MESH_KEY_LEN], struct err *e)
{
	uint8_t text[ISSUER_PROOF_LEN];

	issuer_proof_text(text, mesh_key);
	for (size_t i = 0; i < k->n; i++)
		if (!pki_issuer_verify(ca_issuer_spki(k, i),
			span_of(text, sizeof(text)),
			span_of(k->keys[i].proof, k->keys[i].proof_len)))
			return err_set(e, E_INVAL,
			    "the node did not prove possession of issuer key "
			    "%zu",
			    i + 1);
	return E_OK;
}

bool issuer_keys_text(struct buf *out, const struct ca_issuer_keys *k)
{
	bool ok =
	    buf_add_str(out, "quorate issuer keys v1") && buf_add_u8(out, 0);

	for (size_t i = 0; i < k->n; i++)
		ok = ok && buf_add_span(out, ca_issuer_spki(k, i));
	if (k->wrapped)
		ok = ok && buf_add(out, k->wrapping.key, CA_BOX_KEY_LEN) &&
		     buf_add(out, k->wrapping.sealed, CA_SEALED_LEN);
	return ok;
}

enum code issuer_keys_check_member(const struct ca_issuer_keys *k,
    const struct ca_node *n, struct span sig, struct err *e)
{
	struct buf text = {0};
	bool good = issuer_keys_text(&text, k);
	enum code rc = good ? E_OK : err_nomem(e);

	if (good &&
	    (sig.len != CA_HEAD_SIG_LEN ||
		!log_key_signed(NULL, n->log_key, buf_span(&text), sig.p)))
		rc = err_set(e, E_DENIED,
		    "its signer did not sign these keys: investigate, and "
		    "remove the node if it is compromised");
	buf_free(&text);
	return rc == E_OK ? issuer_keys_check(k, n->mesh_key, e) : rc;
}

/* ---- Their certificates ---- */

static unsigned flags_of(const struct ca_view *v)
{
	unsigned flags = v->policy.name_constraints ? PKI_NAME_CONSTRAINTS : 0;

	if ((v->upstream.certs_n > 0 && v->upstream.cas_below < 2) ||
	    pki_root_is_short(v->root_cert))
		return flags;
	for (size_t i = 0; i < v->profiles_n; i++)
		if (v->profiles[i].usages == CA_USAGE_CA)
			flags |= PKI_DELEGATES;
	return flags;
}

struct issuer_plan issuer_plan_of(
    const struct ca_view *v, struct span cluster, uint64_t now_s)
{
	return (struct issuer_plan){.root_cert = v->root_cert,
	    .trust_domain = v->trust_domain,
	    .cluster = cluster,
	    .flags = flags_of(v),
	    .exts = v->policy.issuer_exts,
	    .above = v->upstream.certs,
	    .above_n = v->upstream.certs_n,
	    .from_s = now_s,
	    .end_s = v->upstream.certs_n > 0 ? v->upstream.not_after_s : 0,
	    .until_s = now_s + CA_ISSUERS_AHEAD_S};
}

uint64_t issuer_plan_life_s(
    const struct issuer_plan *p, uint64_t from_s, uint64_t life_s)
{
	if (p->end_s == 0 || from_s + life_s <= p->end_s)
		return life_s;
	return p->end_s > from_s ? p->end_s - from_s : 0;
}

enum code issuer_plan_check(const struct issuer_plan *p, struct err *e)
{
	return p->end_s == 0 || p->from_s < p->end_s
		   ? E_OK
		   : err_set(e, E_CONFLICT,
			 "the corporate chain has expired, so no issuer can be "
			 "signed; run quorate root renew first");
}

enum code issuer_certs_make(struct issuer_certs *out,
    const struct issuer_plan *p, const struct ca_issuer_keys *keys,
    struct err *e)
{
	uint64_t from_s = p->from_s;
	uint64_t until_s =
	    p->end_s != 0 && p->end_s < p->until_s ? p->end_s : p->until_s;
	struct ca_cert root;
	enum code rc = ca_cert_read(p->root_cert, &root, e);

	*out = (struct issuer_certs){0};
	if (rc == E_OK)
		rc = issuer_plan_check(p, e);
	for (size_t i = 0; rc == E_OK && i < keys->n &&
			   (i == 0 || from_s + CA_ISSUER_OVERLAP_S < until_s) &&
			   from_s + CA_ISSUER_OVERLAP_S < root.not_after_s;
	     i++) {
		rc = issuer_cert_make(&out->der[out->n++], p,
		    ca_issuer_spki(keys, i), from_s,
		    issuer_plan_life_s(p, from_s, CA_ISSUER_LIFE_S), e);
		from_s += CA_ISSUER_LIFE_S - CA_ISSUER_OVERLAP_S;
	}
	return rc;
}

bool issuer_certs_alike(struct span one, struct span other)
{
	struct ca_cert a, b;
	struct ext_read x, y;

	if (ca_cert_read(one, &a, NULL) != E_OK ||
	    ca_cert_read(other, &b, NULL) != E_OK)
		return false;
	while (ext_take(&a.extensions, &x))
		if (!ext_take(&b.extensions, &y) || !span_eq(x.oid, y.oid) ||
		    !(span_eq(x.value, y.value) ||
			span_eq(x.oid, der_oid_bytes(OID_SUBJECT_KEY_ID))))
			return false;
	return b.extensions.len == 0;
}

void issuer_certs_free(struct issuer_certs *c)
{
	for (size_t i = 0; i < c->n; i++)
		buf_free(&c->der[i]);
	*c = (struct issuer_certs){0};
}
