#include "pki/crl_overlay.h"

#include <string.h>

#include "ca/state/upstream_crl.h"
#include "pki/crl_notice.h"
#include "pki/internal.h"

/* Keeps only the rows that links use, so that there is room. */
static void put_row(struct crl_overlay *o, struct ca_upstream_crl row)
{
	struct ca_upstream_crl rows[CA_CRL_LINKS_MAX + 1];
	size_t n = 0;

	rows[n++] = row;
	for (size_t i = 0; i < o->view.links_n; i++) {
		const struct ca_crl_link *l = &o->view.links[i];

		if (l->row != NULL && !l->repeats &&
		    memcmp(l->row->id, row.id, SHA256_LEN) != 0)
			rows[n++] = *l->row;
	}
	memcpy(o->rows, rows, n * sizeof(rows[0]));
	o->view.upstream_crls = o->rows;
	o->view.upstream_crls_n = n;
}

void crl_overlay_signed(
    struct crl_overlay *out, const struct ca_view *base, struct span crls)
{
	const struct ca_crypto crypto = pki_ca_crypto();
	struct ca_crl_verdict got;
	struct span content, der;

	out->view = *base;
	out->view.held_crls = crls;
	out->newer_n = 0;
	for (size_t i = 0; i < base->links_n && base->links[i].current; i++)
		out->view.links[i].chain = &out->view.upstream;
	while (der_take(&crls, DER_SEQUENCE, &content, &der)) {
		if (ca_crl_judge(&out->view, &crypto, der, &got, NULL) != E_OK)
			continue;
		put_row(out, ca_crl_row(base, &got, der));
		ca_view_link_crls(&out->view, &crypto);
	}
	for (size_t i = 0; i < base->links_n; i++)
		if (!out->view.links[i].repeats &&
		    out->view.links[i].crl.len > 0 &&
		    out->view.links[i].crl.p != base->links[i].crl.p)
			out->newer[out->newer_n++] = out->view.links[i].crl;
}

void crl_overlay_make(
    struct crl_overlay *out, const struct ca_view *base, struct span crls)
{
	crl_overlay_signed(out, base, crls);
	crl_notices_apply(&out->view, crls);
}

bool crl_overlay_offline(const struct ca_view *v, struct span crls,
    const uint8_t issuer[CA_KEY_ID_LEN], struct ca_offline_crl *out)
{
	const struct ca_crl *logged = ca_view_crl(v, issuer);
	struct span content;
	struct err why = {0};

	*out = (struct ca_offline_crl){.issuer = ca_view_issuer(v, issuer)};
	while (logged != NULL && out->issuer != NULL &&
	       der_take(&crls, DER_SEQUENCE, &content, &out->der))
		if (pki_ca_crypto().issuer_crl(out->der, out->issuer->cert,
			&out->facts, &out->tbs, &why))
			return out->facts.number > logged->number;
	out->der = SPAN_EMPTY;
	return false;
}

bool crl_overlay_published(const struct ca *ca, const struct ca_view *v,
    struct span crls, const uint8_t issuer[CA_KEY_ID_LEN],
    struct ca_offline_crl *out)
{
	(void)crl_overlay_offline(v, crls, issuer, out);
	return out->der.len > 0 && ca_offline_crl_prevails(ca, v, out);
}
