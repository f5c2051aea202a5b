/* hierarchy.c -- Lists the corporate CAs and the roots below them for the
 * status, and every CA certificate for GET /v1/hierarchy. */
#include "front/api/hierarchy.h"

#include "ca/model/words.h"
#include "front/core/service.h"
#include "pki/pki.h"
#include "pki/foreign/upstream.h"
#include "pki/foreign/upstream_crl.h"

struct rows {
	json_t *list;
	const struct ca_view *v;
	bool detailed;
};

static void add_details(json_t *o, struct span cert)
{
	struct buf spki = {0}, pem = {0};
	struct pki_summary summary;
	char key[WORDS_MAX] = "";

	pki_cert_summary(cert, &summary);
	if (pki_cert_spki(&spki, cert, NULL) == E_OK &&
	    ca_key_kind(buf_span(&spki)) != 0)
		words_text(key_words, ca_key_kind(buf_span(&spki)), key);
	json_set(o, "name", json_string(summary.name));
	json_set(o, "key", json_string(key));
	json_set(o, "not_before", json_time_s(summary.from_s));
	json_set(o, "pem",
	    pki_pem_add(&pem, "CERTIFICATE", cert, NULL) == E_OK
		? json_span(buf_span(&pem))
		: NULL);
	buf_free(&spki);
	buf_free(&pem);
}

static json_t *row_json(const char *role, struct span of, struct span cert,
    bool anchor, bool detailed)
{
	json_t *o = json_object();
	uint8_t sum[SHA256_LEN];
	struct buf subject = {0};

	sha256_of(sum, cert);
	json_set(o, "role", json_string(role));
	json_set(o, "of", json_span(of));
	json_set(o, "anchor", json_boolean(anchor));
	json_set(o, "subject",
	    pki_subject_text(&subject, cert, NULL) == E_OK
		? json_span(buf_span(&subject))
		: json_null());
	json_set(o, "not_after", json_time_s(pki_not_after_s(cert)));
	json_set(o, "sha256", json_hex(sum, sizeof(sum)));
	if (detailed)
		add_details(o, cert);
	buf_free(&subject);
	return o;
}

/* By the newest corporate CRL in the log. */
static bool is_revoked(const struct ca_view *v, struct span cert)
{
	for (size_t i = 0; i < v->links_n; i++) {
		const struct ca_crl_link *l = &v->links[i];

		if (l->facts.revoked &&
		    span_eq(cert, l->facts.root_revoked ? l->ca_cert : l->cert))
			return true;
	}
	return false;
}

static void add_root(const struct rows *rows, const char *of, struct span root,
    const struct ca_upstream *u)
{
	for (size_t i = u->certs_n; i-- > 0;) {
		bool top = i + 1 == u->certs_n;
		json_t *o = row_json(top     ? "corporate root"
				     : i > 0 ? "corporate CA"
					     : "subordinate",
		    span_str(of), u->certs[i], top && ca_upstream_anchors(u),
		    rows->detailed);

		if (rows->detailed)
			json_set(o, "revoked",
			    json_boolean(is_revoked(rows->v, u->certs[i])));
		json_array_append_new(rows->list, o);
	}
	json_array_append_new(
	    rows->list, row_json("self-signed", span_str(of), root,
			    !ca_upstream_anchors(u), rows->detailed));
}

static bool is_rotation(const struct ca_bundle *b)
{
	return b != NULL && b->certs_n > 0 && b->of != CA_BUNDLE_OTHERS;
}

static json_t *roots_json(const struct ca_view *v, bool detailed)
{
	const struct ca_bundle *b = ca_view_bundle(v, v->trust_domain);
	const struct rows rows = {json_array(), v, detailed};

	add_root(&rows, "current", v->root_cert, &v->upstream);
	if (is_rotation(b))
		add_root(&rows, b->of == CA_BUNDLE_NEXT ? "next" : "previous",
		    b->certs[0], &b->upstream);
	return rows.list;
}

json_t *hierarchy_json(const struct ca_view *v)
{
	const struct ca_upstream *all[2];

	return v == NULL || ca_view_upstreams(v, all) == 0
		   ? json_array()
		   : roots_json(v, false);
}

/* ---- GET /v1/hierarchy ---- */

static json_t *issuers_json(const struct ca_view *v)
{
	json_t *list = json_array();

	for (size_t i = 0; i < v->issuers_n; i++) {
		const struct ca_issuer *is = &v->issuers[i];
		const char *of = is->under_last ? "previous"
				 : pki_names_issuer(is->cert, v->root_cert)
				     ? "current"
				     : "earlier";
		json_t *o =
		    row_json("issuer", span_str(of), is->cert, false, true);

		json_set(o, "key_id", json_hex(is->key_id, sizeof(is->key_id)));
		json_array_append_new(list, o);
	}
	return list;
}

static json_t *others_json(const struct ca_view *v)
{
	json_t *list = json_array();

	for (size_t i = 0; i < v->bundles_n; i++) {
		const struct ca_bundle *b = &v->bundles[i];
		const char *role = span_eq(b->trust_domain, v->trust_domain)
				       ? "imported"
				       : "federated";

		/* In a rotation the first is our own other root. */
		for (size_t k = is_rotation(b) ? 1 : 0; k < b->certs_n; k++)
			json_array_append_new(
			    list, row_json(role, b->trust_domain, b->certs[k],
				      pki_names_itself(b->certs[k]), true));
	}
	return list;
}

enum code hierarchy_get(struct exchange *x, struct err *e)
{
	json_t *o = json_object();

	json_set(o, "roots", roots_json(x->view, true));
	json_set(o, "issuers", issuers_json(x->view));
	json_set(o, "others", others_json(x->view));
	return json_finish(x, o, e);
}
