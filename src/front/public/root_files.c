/* root_files.c -- What issuer certificates point to: the certificate and the
 * CRL of the root that signed them, in DER (RFC 5280 §4.2.1.13, §4.2.2.1).  The
 * root's key identifier is in the path, so both roots of a rotation are served.
 */
#include <string.h>

#include "base/clock.h"
#include "base/text.h"
#include "ca/model/names.h"
#include "front/core/service.h"
#include "pki/crl_series.h"
#include "pki/foreign/upstream.h"
#include "pki/root.h"

struct root_files {
	struct span root, cert, crl;
};

/* Under a corporate CA, a verifier that builds a path needs the subordinate
 * certificate. */
static struct root_files files_of(
    struct span root, struct span crl, const struct ca_upstream *u)
{
	return (struct root_files){
	    root, u->certs_n > 0 ? u->certs[0] : root, crl};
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

static bool read_id(uint8_t id[CA_KEY_ID_LEN], struct span text)
{
	char hex[2 * CA_KEY_ID_LEN + 1];

	return span_copy(hex, sizeof(hex), text) &&
	       hex_decode(id, CA_KEY_ID_LEN, hex, NULL) == E_OK;
}

/* Without a quorum for so long, this node may have missed a revocation. */
static bool all_crls_expired(const struct ca_view *v, uint64_t now_s)
{
	for (size_t i = 0; i < v->crls_n; i++)
		if (v->crls[i].this_s + (uint64_t)CA_CRL_LIFE_S >= now_s)
			return false;
	return true;
}

/* What that root says about one shared issuer (ADR 92). */
static enum code issuer_crl(struct exchange *x, const struct root_files *of,
    const uint8_t key_id[CA_KEY_ID_LEN], struct err *e)
{
	const struct ca_issuer *is = ca_view_issuer(x->view, key_id);
	uint64_t now_s = clock_unix_ms() / 1000;
	struct pki_crl_facts facts;

	if (is == NULL)
		return err_set(e, E_NOTFOUND, "there is no such issuer");
	if (is->state == CA_ISSUER_REVOKED) {
		if (pki_crl_read(of->crl, of->root, is->cert, &facts, NULL) !=
		    E_OK)
			return err_set(e, E_NOTFOUND,
			    "this issuer is revoked under another root");
		return buf_add_span(&x->out, of->crl) ? E_OK : err_nomem(e);
	}
	if (all_crls_expired(x->view, now_s))
		return err_set(e, E_UNAVAILABLE,
		    "this node has had no quorum for a week; try another node");
	return crl_series_at(&x->out,
	    pki_names_issuer(is->cert, of->root) ? is->crl_series
						 : is->last_crl_series,
	    of->root, now_s, e);
}

/* /ca/KEY-ID.cer, /ca/KEY-ID.crl or /ca/KEY-ID/ISSUER-KEY-ID.crl */
enum code root_file(struct exchange *x, struct err *e)
{
	const char *ending = x->rest + strcspn(x->rest, ".");
	struct span ids = span_of(x->rest, (size_t)(ending - x->rest));
	bool crl = strcmp(ending, ".crl") == 0;
	bool of_issuer = strchr(x->rest, '/') != NULL;
	uint8_t id[CA_KEY_ID_LEN], issuer[CA_KEY_ID_LEN];
	struct root_files files;

	if ((!crl && strcmp(ending, ".cer") != 0) ||
	    !read_id(id, name_next_part(&ids, '/')) ||
	    (of_issuer && (!crl || !read_id(issuer, ids))))
		return err_set(e, E_NOTFOUND,
		    "a root's files are served at /ca/KEY-ID.cer and "
		    "/ca/KEY-ID.crl");
	if (!find(x->view, id, &files))
		return err_set(e, E_NOTFOUND,
		    "neither the root nor the previous one has that key");
	x->keep = HTTP_KEEP_SHORTLY;
	x->applied = x->view->applied;
	x->type = crl ? "application/pkix-crl" : "application/pkix-cert";
	if (of_issuer)
		return issuer_crl(x, &files, issuer, e);
	return buf_add_span(&x->out, crl ? files.crl : files.cert)
		   ? E_OK
		   : err_nomem(e);
}
