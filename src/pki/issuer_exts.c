#include "pki/issuer_exts.h"

#include "base/text.h"
#include "ca/model/issuer_exts.h"
#include "ca/model/oid.h"
#include "pki/internal.h"

void issuer_constraints_put(struct buf *b, const struct issuer_plan *p)
{
	struct ext_subtrees s = {
	    .dns = p->delegated_dns, .no_addresses = p->delegated_dns.len > 0};

	if ((p->flags & PKI_NAME_CONSTRAINTS) != 0)
		s.dns = s.uri_host = p->trust_domain;
	if (p->constraints.len > 0)
		buf_add_span(b, p->constraints);
	else if (s.dns.len > 0)
		ext_subtrees(b, &s);
}

/* key_id may be NULL. */
static void put_url(struct buf *b, struct span base, const uint8_t *root_id,
    const uint8_t *key_id, const char *ending)
{
	char hex[2 * CA_KEY_ID_LEN + 1];
	size_t at = der_begin(b);

	hex_encode(hex, root_id, CA_KEY_ID_LEN);
	buf_printf(b, "%.*s/ca/%s", SPAN_ARG(base), hex);
	if (key_id != NULL) {
		hex_encode(hex, key_id, CA_KEY_ID_LEN);
		buf_printf(b, "/%s", hex);
	}
	buf_add_str(b, ending);
	der_end(b, at, DER_CONTEXT_0 + GEN_URI);
}

void issuer_point_put(struct buf *b, const struct issuer_plan *p,
    const uint8_t root_id[CA_KEY_ID_LEN], const uint8_t key_id[CA_KEY_ID_LEN])
{
	size_t at = der_begin(b);

	put_url(b, p->exts.crl_url, root_id,
	    (p->flags & PKI_OWN_CRL) != 0 ? key_id : NULL, ".crl");
	der_end(b, at, DER_CONSTRUCTED_0); /* fullName */
	der_end(b, at, DER_CONSTRUCTED_0);
}

/* RFC 5280 §4.2.1.13 */
static void put_crl_point(struct buf *b, const struct issuer_plan *p,
    const uint8_t *root_id, const uint8_t *key_id)
{
	struct ext x = ext_begin(b, OID_CRL_POINTS, false);

	issuer_point_put(b, p, root_id, key_id);
	der_end(b, x.value, DER_SEQUENCE);
	der_end(b, x.value, DER_SEQUENCE);
	ext_end(b, x);
}

/* RFC 5280 §4.2.2.1 */
static void put_ca_issuers(
    struct buf *b, struct span base, const uint8_t *root_id)
{
	struct ext x = ext_begin(b, OID_AUTHORITY_INFO, false);

	der_oid(b, OID_CA_ISSUERS);
	put_url(b, base, root_id, NULL, ".cer");
	der_end(b, x.value, DER_SEQUENCE); /* AccessDescription */
	der_end(b, x.value, DER_SEQUENCE);
	ext_end(b, x);
}

/* RFC 5280 §4.2.1.4 */
static void put_policies(struct buf *b, const struct span *oids, size_t n)
{
	struct ext x = ext_begin(b, OID_POLICIES, false);
	char text[CA_OID_TEXT_MAX + 1];

	for (size_t i = 0; i < n; i++) {
		ASN1_OBJECT *oid = span_copy(text, sizeof(text), oids[i])
				       ? oid_from_text(text)
				       : NULL;
		size_t at = der_begin(b);

		b->failed |= oid == NULL;
		der_put(
		    b, DER_OID, span_of(OBJ_get0_data(oid), OBJ_length(oid)));
		der_end(b, at, DER_SEQUENCE); /* PolicyInformation */
		ASN1_OBJECT_free(oid);
	}
	der_end(b, x.value, DER_SEQUENCE);
	ext_end(b, x);
}

enum code issuer_exts_put(struct buf *b, const struct issuer_plan *p,
    const uint8_t root_id[CA_KEY_ID_LEN], const uint8_t key_id[CA_KEY_ID_LEN],
    struct err *e)
{
	const struct ca_issuer_exts *x = &p->exts;
	enum code rc = ca_issuer_exts_check(x, e);

	if (rc != E_OK)
		return rc;
	/* OCSPSigning would make it a responder of the root (RFC 6960
	 * §4.2.2.2).  Its own responders do not need that. */
	if ((p->flags & PKI_SHARED) != 0)
		ext_key_purposes(
		    b, CA_USAGE_SERVER | CA_USAGE_CLIENT | CA_USAGE_EMAIL);
	if (x->crl_url.len > 0)
		put_crl_point(b, p, root_id, key_id);
	if (x->aia_url.len > 0)
		put_ca_issuers(b, x->aia_url, root_id);
	if (x->policies_n > 0)
		put_policies(b, x->policies, x->policies_n);
	return openssl_done(buf_check(b, e));
}
