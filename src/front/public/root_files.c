/* root_files.c -- What issuer certificates point to: the certificate and the
 * CRL of the root that signed them, in DER (RFC 5280 §4.2.1.13, §4.2.2.1).  The
 * root's key identifier is in the path, so both roots of a rotation are served.
 */
#include <string.h>

#include "base/text.h"
#include "front/core/service.h"
#include "pki/root.h"

struct root_files {
	struct span cert, crl;
};

/* Under a corporate CA, a verifier that builds a path needs the subordinate
 * certificate. */
static struct root_files files_of(
    struct span root, struct span crl, const struct ca_upstream *u)
{
	return (struct root_files){u->certs_n > 0 ? u->certs[0] : root, crl};
}

static bool find(const struct ca_view *v, const uint8_t id[CA_KEY_ID_LEN],
    struct root_files *out)
{
	const struct ca_bundle *b = ca_view_bundle(v, v->trust_domain);

	*out = files_of(v->root_cert, v->root_crl, &v->upstream);
	if (memcmp(id, v->root.key_id, CA_KEY_ID_LEN) == 0)
		return true;
	if (b == NULL || b->of != CA_BUNDLE_LAST || b->certs_n == 0 ||
	    b->crls_n == 0)
		return false;
	*out = files_of(b->certs[0], b->crls[0], &b->upstream);
	return pki_root_has_key(b->certs[0], id);
}

/* /ca/KEY-ID.cer or /ca/KEY-ID.crl */
enum code root_file(struct exchange *x, struct err *e)
{
	char hex[2 * CA_KEY_ID_LEN + 1];
	const char *ending = x->rest + strcspn(x->rest, ".");
	bool crl = strcmp(ending, ".crl") == 0;
	uint8_t id[CA_KEY_ID_LEN];
	struct root_files files;

	if ((!crl && strcmp(ending, ".cer") != 0) ||
	    !span_copy(hex, sizeof(hex),
		span_of(x->rest, (size_t)(ending - x->rest))) ||
	    hex_decode(id, sizeof(id), hex, NULL) != E_OK)
		return err_set(e, E_NOTFOUND,
		    "a root's files are served at /ca/KEY-ID.cer and "
		    "/ca/KEY-ID.crl");
	if (!find(x->view, id, &files))
		return err_set(e, E_NOTFOUND,
		    "neither the root nor the previous one has that key");
	x->keep = HTTP_KEEP_SHORTLY;
	x->applied = x->view->applied;
	x->type = crl ? "application/pkix-crl" : "application/pkix-cert";
	return buf_add_span(&x->out, crl ? files.crl : files.cert)
		   ? E_OK
		   : err_nomem(e);
}
