#include "pki/mesh_crls.h"

#include "pki/foreign/verifiers.h"

/* An imported CA may be under the same corporate root. */
static bool is_needed(
    const struct ca_view *v, const struct ca_crl_link *l, uint64_t now_s)
{
	const struct ca_bundle *b = ca_view_bundle(v, v->trust_domain);

	return (l->anchors && now_s < ca_link_until_s(v, l, CA_FOR_MESH)) ||
	       (b != NULL && b->certs_n > 0 && b->of == CA_BUNDLE_OTHERS);
}

/* Does the CRL add anything to what the verifiers say of its chain? */
static bool is_harmful(const struct ca_crl_link *l)
{
	struct span crls[CA_UPSTREAM_MAX] = {0};
	const struct verifiers_chain chain = {.certs = l->chain->certs,
	    .n = l->chain->certs_n,
	    .crls = crls,
	    .anchored = true};
	struct verifiers_verdict without, with;

	verifiers_judge(&chain, &without);
	crls[l->depth] = l->crl;
	verifiers_judge(&chain, &with);
	return with.limits[VERIFIER_ZTUNNEL].code != E_OK ||
	       with.rejects[VERIFIER_ENVOY].code !=
		   without.rejects[VERIFIER_ENVOY].code;
}

static bool is_for_mesh(
    const struct ca_view *v, struct span crl, uint64_t now_s)
{
	const struct ca_crl_link *user = NULL;

	for (size_t i = 0; i < v->links_n; i++) {
		if (v->links[i].crl.p != crl.p)
			continue;
		user = &v->links[i];
		if (is_needed(v, user, now_s))
			return true;
	}
	return user != NULL && !is_harmful(user);
}

size_t pki_corporate_crls(const struct ca_view *v, uint64_t now_s,
    enum ca_audience who, struct span out[CA_CRL_LINKS_MAX])
{
	size_t all = ca_corporate_crls(v, now_s, who, out), n = 0;

	/* Level 7 does not know which anchor proxies still have. */
	if (who != CA_FOR_MESH || v->level < CA_LEVEL_1_2)
		return all;
	for (size_t i = 0; i < all; i++)
		if (is_for_mesh(v, out[i], now_s))
			out[n++] = out[i];
	return n;
}
