#include "pki/crl_overlay.h"

#include <string.h>

#include "ca/state/upstream_crl.h"
#include "pki/internal.h"

static void replace(struct crl_overlay *o, const uint8_t *id, struct span der)
{
	for (size_t i = 0; i < o->view.upstream_crls_n; i++)
		if (memcmp(o->rows[i].id, id, SHA256_LEN) == 0)
			o->rows[i].der = der;
}

void crl_overlay_make(
    struct crl_overlay *out, const struct ca_view *base, struct span crls)
{
	const struct ca_crypto crypto = pki_ca_crypto();
	struct ca_crl_verdict got;
	struct span content, der;
	size_t n = 0;

	out->view = *base;
	out->view.held_crls = crls;
	out->newer_n = 0;
	for (size_t i = 0; i < base->links_n; i++) {
		if (base->links[i].repeats)
			continue;
		memcpy(out->rows[n].id, base->links[i].id, SHA256_LEN);
		out->rows[n++].der = base->links[i].crl;
	}
	out->view.upstream_crls = out->rows;
	out->view.upstream_crls_n = n;
	while (der_take(&crls, DER_SEQUENCE, &content, &der)) {
		if (ca_crl_judge(&out->view, &crypto, der, &got, NULL) != E_OK)
			continue;
		replace(out, got.link->id, der);
		ca_view_link_crls(&out->view, &crypto);
	}
	for (size_t i = 0; i < base->links_n; i++)
		if (!base->links[i].repeats &&
		    out->view.links[i].crl.p != base->links[i].crl.p)
			out->newer[out->newer_n++] = out->view.links[i].crl;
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
