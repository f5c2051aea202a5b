/* hierarchy.c -- Lists the corporate CAs and the roots below them. */
#include "front/api/hierarchy.h"

#include "pki/pki.h"
#include "pki/upstream.h"

static void add_row(json_t *rows, const char *role, const char *of,
    struct span cert, bool anchor)
{
	json_t *o = json_object();
	uint8_t sum[SHA256_LEN];
	struct buf subject = {0};

	sha256_of(sum, cert);
	json_set(o, "role", json_string(role));
	json_set(o, "of", json_string(of));
	json_set(o, "anchor", json_boolean(anchor));
	json_set(o, "subject",
	    pki_subject_text(&subject, cert, NULL) == E_OK
		? json_span(buf_span(&subject))
		: json_null());
	json_set(o, "not_after", json_time_s(pki_not_after_s(cert)));
	json_set(o, "sha256", json_hex(sum, sizeof(sum)));
	json_array_append_new(rows, o);
	buf_free(&subject);
}

static void add_root(
    json_t *rows, const char *of, struct span root, const struct ca_upstream *u)
{
	for (size_t i = u->certs_n; i-- > 0;) {
		bool top = i + 1 == u->certs_n;

		add_row(rows,
		    top     ? "corporate root"
		    : i > 0 ? "corporate CA"
			    : "subordinate",
		    of, u->certs[i], top && ca_upstream_anchors(u));
	}
	add_row(rows, "self-signed", of, root, !ca_upstream_anchors(u));
}

json_t *hierarchy_json(const struct ca_view *v)
{
	const struct ca_upstream *all[2];
	const struct ca_bundle *b;
	json_t *rows = json_array();

	if (v == NULL || ca_view_upstreams(v, all) == 0)
		return rows;
	add_root(rows, "current", v->root_cert, &v->upstream);
	b = ca_view_bundle(v, v->trust_domain);
	if (b != NULL && b->certs_n > 0 && b->of != CA_BUNDLE_OTHERS)
		add_root(rows, b->of == CA_BUNDLE_NEXT ? "next" : "previous",
		    b->certs[0], &b->upstream);
	return rows;
}
