/* csr.c -- certificate requests (PKCS #10, RFC 2986): read and made. */
#include "pki/internal.h"

#include <string.h>

#include <openssl/pem.h>

#include "pki/certfile.h"
#include <openssl/rsa.h>

#define CSR_MAX 16384
#define PSS_SALT_MAX 512 /* the length of the longest key */
#define KINDS                                                                  \
	"P-256, P-384 or RSA with 2048, 3072 or 4096 bits (enrollment "        \
	"protocols also accept Ed25519 or ML-DSA)"

/* ---- Read ---- */

static enum code der_of(struct span text, struct buf *der, struct err *e)
{
	if (text.len > CSR_MAX)
		return err_set(e, E_INVAL,
		    "a certificate request of %zu bytes, at most %d", text.len,
		    CSR_MAX);
	return certfile_request_csr(der, text, e);
}

/* CertificationRequest (RFC 2986 §4), its parts borrowed.  OpenSSL's own parser
 * would decode the key on the way, which costs more than all the rest. */
struct request {
	struct signed_parts parts;
	struct span version, subject, spki;
	struct span attributes; /* empty if there are none */
};

static bool split(struct span der, struct request *r)
{
	struct span info, skip;

	*r = (struct request){0};
	if (!signed_split(der, &r->parts))
		return false;
	info = r->parts.content;
	return der_take(&info, DER_INTEGER, &r->version, NULL) &&
	       der_take(&info, DER_SEQUENCE, &skip, &r->subject) &&
	       der_take(&info, DER_SEQUENCE, &skip, &r->spki) &&
	       (info.len == 0 ||
		   (der_take(&info, DER_CONSTRUCTED_0, &r->attributes, NULL) &&
		       info.len == 0));
}

static enum code take_key(
    const struct request *r, struct pki_csr *out, EVP_PKEY **key, struct err *e)
{
	struct spki_parts parts = {0};
	const struct ca_algorithm *pure = spki_pure(r->spki, &parts);
	int bits;

	if (pure == NULL)
		*key = spki_import(r->spki);
	else if (pki_kind_check(ca_key_kind(r->spki), e) == E_OK)
		*key = EVP_PKEY_new_raw_public_key_ex(
		    NULL, pure->name, NULL, parts.bits.p, parts.bits.len);
	else
		return E_INVAL;
	if (*key == NULL)
		return err_set(e, E_INVAL,
		    "unsupported key type (or a compressed point); use " KINDS);
	bits = EVP_PKEY_get_bits(*key);
	out->rsa = EVP_PKEY_is_a(*key, "RSA") == 1;
	if (out->rsa && bits != 2048 && bits != 3072 && bits != 4096)
		return err_set(
		    e, E_INVAL, "an RSA key of %d bits; use " KINDS, bits);
	return E_OK;
}

/* How a request is signed. */
struct scheme {
	const EVP_MD *md;
	const EVP_MD *mask; /* RSASSA-PSS; NULL: another scheme */
	int salt_len;
};

static const EVP_MD *sha2_of(int nid)
{
	return nid == NID_sha256   ? EVP_sha256()
	       : nid == NID_sha384 ? EVP_sha384()
	       : nid == NID_sha512 ? EVP_sha512()
				   : NULL;
}

/* RFC 4055 §3.1.  A hash that is left out is SHA-1. */
static bool take_pss(const X509_ALGOR *a, struct scheme *out)
{
	RSA_PSS_PARAMS *p = ASN1_TYPE_unpack_sequence(
	    ASN1_ITEM_rptr(RSA_PSS_PARAMS), a->parameter);
	X509_ALGOR *mask = NULL;
	long salt_len = 20;

	if (p != NULL && p->maskGenAlgorithm != NULL &&
	    OBJ_obj2nid(p->maskGenAlgorithm->algorithm) == NID_mgf1)
		mask = ASN1_TYPE_unpack_sequence(
		    ASN1_ITEM_rptr(X509_ALGOR), p->maskGenAlgorithm->parameter);
	if (mask != NULL && p->hashAlgorithm != NULL &&
	    (p->trailerField == NULL ||
		ASN1_INTEGER_get(p->trailerField) == 1)) {
		out->md = sha2_of(OBJ_obj2nid(p->hashAlgorithm->algorithm));
		out->mask = sha2_of(OBJ_obj2nid(mask->algorithm));
		if (p->saltLength != NULL)
			salt_len = ASN1_INTEGER_get(p->saltLength);
	}
	X509_ALGOR_free(mask);
	RSA_PSS_PARAMS_free(p);
	out->salt_len = (int)salt_len;
	return out->md != NULL && out->mask != NULL && salt_len >= 0 &&
	       salt_len <= PSS_SALT_MAX;
}

/* RFC 5758 §3.2 has no parameters and RFC 4055 §5 has NULL, but real tools mix
 * them up, so both are taken with either. */
static bool take_scheme(const X509_ALGOR *a, bool rsa, struct scheme *out)
{
	int nid = OBJ_obj2nid(a->algorithm), md = NID_undef, key = NID_undef;

	if (nid == NID_rsassaPss)
		return rsa && take_pss(a, out);
	(void)OBJ_find_sigid_algs(nid, &md, &key);
	out->md = sha2_of(md);
	return out->md != NULL &&
	       key == (rsa ? NID_rsaEncryption : NID_X9_62_id_ecPublicKey) &&
	       (a->parameter == NULL || a->parameter->type == V_ASN1_NULL);
}

static enum code read_scheme(
    struct span algorithm, bool rsa, struct scheme *out, struct err *e)
{
	char name[64] = "unreadable";
	struct buf der = {0};
	const uint8_t *p;
	X509_ALGOR *a;
	enum code rc;

	der_put(&der, DER_SEQUENCE, algorithm);
	if ((rc = buf_check(&der, e)) != E_OK) {
		buf_free(&der);
		return rc;
	}
	p = der.p;
	if ((a = d2i_X509_ALGOR(NULL, &p, (long)der.len)) != NULL)
		(void)OBJ_obj2txt(name, sizeof(name), a->algorithm, 0);
	if (a == NULL || !take_scheme(a, rsa, out))
		rc = err_set(e, E_INVAL,
		    "its signature (%s) is not ECDSA or RSA (PKCS #1 v1.5 or "
		    "PSS) with SHA-256, SHA-384 or SHA-512, has unknown "
		    "parameters, or does not match its key type",
		    name);
	X509_ALGOR_free(a);
	buf_free(&der);
	return rc;
}

static bool use_pss(EVP_PKEY_CTX *ctx, const struct scheme *s)
{
	return EVP_PKEY_CTX_set_rsa_padding(ctx, RSA_PKCS1_PSS_PADDING) == 1 &&
	       EVP_PKEY_CTX_set_rsa_pss_saltlen(ctx, s->salt_len) == 1 &&
	       EVP_PKEY_CTX_set_rsa_mgf1_md(ctx, s->mask) == 1;
}

/* RFC 8410 §3, RFC 9881 §2: that OID, and no parameters. */
static bool is_only(struct span algorithm, struct span oid)
{
	struct span said;

	return der_take(&algorithm, DER_OID, &said, NULL) &&
	       algorithm.len == 0 && span_eq(said, oid);
}

static enum code check_signature(
    const struct request *r, EVP_PKEY *key, bool rsa, struct err *e)
{
	const struct signed_parts *p = &r->parts;
	struct spki_parts own = {0};
	bool pure = spki_pure(r->spki, &own) != NULL;
	struct scheme s = {0};
	EVP_PKEY_CTX *with;
	EVP_MD_CTX *ctx;
	enum code rc;
	bool ok;

	if (pure && !is_only(p->algorithm, own.algorithm))
		return err_set(e, E_INVAL,
		    "its signature algorithm does not match its key type");
	if (!pure && (rc = read_scheme(p->algorithm, rsa, &s, e)) != E_OK)
		return rc;
	ctx = EVP_MD_CTX_new();
	ok = ctx != NULL &&
	     EVP_DigestVerifyInit(ctx, &with, s.md, NULL, key) == 1 &&
	     (s.mask == NULL || use_pss(with, &s)) &&
	     EVP_DigestVerify(ctx, p->signature.p, p->signature.len, p->whole.p,
		 p->whole.len) == 1;
	EVP_MD_CTX_free(ctx);
	return ok ? E_OK
		  : err_set(e, E_INVAL, "it is not signed with its own key");
}

/* Its key is one that we take, and has signed it. */
static enum code take_own_key(
    const struct request *r, struct pki_csr *out, struct err *e)
{
	const struct signed_parts *p = &r->parts;
	EVP_PKEY *key = NULL;
	enum code rc;

	buf_add_span(&out->spki, r->spki);
	rc = buf_check(&out->spki, e);
	if (rc != E_OK || (span_eq(p->algorithm, algorithm_of(CA_KEY_P256)) &&
			      verify_once(r->spki, p->whole, p->signature)))
		return rc;
	/* Another kind, or a refusal whose reason is still to be found. */
	rc = take_key(r, out, &key, e);
	if (rc == E_OK)
		rc = check_signature(r, key, out->rsa, e);
	EVP_PKEY_free(key);
	return rc;
}

static enum code take_request(
    const struct request *r, struct pki_csr *out, struct err *e)
{
	enum code rc;

	if (!span_eq(r->version, span_of("\0", 1)))
		return err_set(e, E_INVAL, "its version is not 1");
	rc = csr_take_subject(r->subject, out, e);
	if (rc == E_OK)
		rc = take_own_key(r, out, e);
	return rc == E_OK ? csr_take_attributes(r->attributes, out, e) : rc;
}

enum code pki_csr_read(struct span der, struct pki_csr *out, struct err *e)
{
	struct request r;
	enum code rc;

	*out = (struct pki_csr){0};
	if (der.len > CSR_MAX || !split(der, &r))
		return err_set(e, E_INVAL, "not a PKCS #10 request in DER");
	if ((rc = take_request(&r, out, e)) != E_OK)
		pki_csr_free(out);
	return openssl_done(rc);
}

enum code pki_csr_parse(struct span pem, struct pki_csr *out, struct err *e)
{
	struct buf der = {0};
	enum code rc = der_of(pem, &der, e);

	*out = (struct pki_csr){0};
	if (rc == E_OK)
		rc = pki_csr_read(buf_span(&der), out, e);
	buf_free(&der);
	return rc;
}

void pki_csr_free(struct pki_csr *c)
{
	if (c == NULL)
		return;
	buf_free(&c->spki);
	buf_free(&c->uri);
	buf_free(&c->dns);
	buf_free(&c->ip);
	buf_free(&c->emails);
	buf_free(&c->common_name);
	buf_free(&c->subject);
	buf_free(&c->extra_field);
	buf_free(&c->extra);
}

/* ---- Made ---- */

/* attributes [0] (RFC 2986 §4.1), with extensionRequest if names are asked for
 * (RFC 2985 §5.4.2). */
static void put_attributes(struct buf *b, const struct ext_names *names)
{
	size_t attributes = der_begin(b), attribute = attributes, values, list;

	if (names->uri.len > 0 || names->dns_n > 0) {
		der_oid(b, OID_EXTENSION_REQUEST);
		values = list = der_begin(b);
		ext_alt_names(b, names, true);
		der_end(b, list, DER_SEQUENCE);
		der_end(b, values, DER_SET);
		der_end(b, attribute, DER_SEQUENCE);
	}
	der_end(b, attributes, DER_CONSTRUCTED_0);
}

static enum code put_info(struct buf *info, struct span spki,
    const struct ext_names *names, struct err *e)
{
	der_u64(info, DER_INTEGER, 0);
	der_put(info, DER_SEQUENCE, SPAN_EMPTY); /* subject */
	buf_add_span(info, spki);
	put_attributes(info, names);
	der_end(info, 0, DER_SEQUENCE);
	return buf_check(info, e);
}

/* The info in der becomes a CertificationRequest: the signature's algorithm
 * goes by the key. */
static enum code sign_request(
    struct buf *der, EVP_PKEY *key, struct span spki, struct err *e)
{
	struct buf sig = {0};
	enum code rc = pki_issuer_sign(&sig, key, buf_span(der), e);

	put_signature(der, 0, ca_key_kind(spki), buf_span(&sig));
	buf_free(&sig);
	return rc == E_OK ? buf_check(der, e) : rc;
}

enum code pki_csr_make(struct buf *pem, EVP_PKEY *key, struct span uri,
    const struct span *dns, size_t dns_n, struct err *e)
{
	struct ext_names names = {.uri = uri, .dns = dns, .dns_n = dns_n};
	struct buf spki = {0}, der = {0};
	enum code rc = ext_names_check(&names, e);

	if (rc == E_OK)
		rc = pki_key_spki(&spki, key, e);
	if (rc == E_OK)
		rc = put_info(&der, buf_span(&spki), &names, e);
	if (rc == E_OK)
		rc = sign_request(&der, key, buf_span(&spki), e);
	if (rc == E_OK)
		rc = pki_pem_add(pem, "CERTIFICATE REQUEST", buf_span(&der), e);
	buf_free(&spki);
	buf_free(&der);
	return rc;
}
