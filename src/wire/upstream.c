/* upstream.c -- The messages that carry the chain of a corporate CA. */
#include "wire/field.h"

/* It is shown to those who approve the command, and goes into a request. */
static void url_field(struct fields *f, ProtobufCBinaryData *w, struct span *p)
{
	field_bytes(f, w, p, CA_UPSTREAM_URL_MAX, "CRL URL");
	for (size_t i = 0; f->reading && f->rc == E_OK && i < p->len; i++)
		if (p->p[i] <= ' ' || p->p[i] > '~')
			field_fault(
			    f, "CRL URL: it has the byte 0x%02x", p->p[i]);
}

static void cert_fields(struct fields *f, Quorate__UpstreamCert **at,
    struct ca_upstream *p, size_t i)
{
	Quorate__UpstreamCert *w =
	    field_part(f, at, &quorate__upstream_cert__descriptor);

	if (w == NULL)
		return;
	field_bytes(f, &w->cert, &p->certs[i], CERT_MAX, "CA certificate");
	if (f->reading && i + 1 == p->certs_n &&
	    w->crl.len + w->crl_url.len > 0)
		field_fault(
		    f, "a CRL or its URL for the corporate root itself");
	field_bytes(
	    f, &w->crl, &p->crls[i], CA_UPSTREAM_CRL_MAX, "corporate CRL");
	url_field(f, &w->crl_url, &p->urls[i]);
}

void upstream_fields(
    struct fields *f, Quorate__Upstream **at, struct ca_upstream *p)
{
	Quorate__Upstream *w;
	size_t n;

	if (f->reading ? *at == NULL : p->certs_n == 0)
		return;
	w = field_part(f, at, &quorate__upstream__descriptor);
	if (w == NULL)
		return;
	if (f->reading && w->n_certs == 0)
		field_fault(f, "a corporate chain without certificates");
	n = field_parts(f, &w->certs, &w->n_certs, &p->certs_n, CA_UPSTREAM_MAX,
	    "CA certificate");
	for (size_t i = 0; i < n && f->rc == E_OK; i++)
		cert_fields(f, &w->certs[i], p, i);
	field_enum(f, &w->anchor, &p->anchor, CA_ANCHOR_CORPORATE,
	    CA_ANCHOR_OWN, "a trust anchor of a kind");
}

void set_upstream_fields(
    struct fields *f, Quorate__SetUpstream **at, struct ca_admin *p)
{
	Quorate__SetUpstream *w =
	    field_part(f, at, &quorate__set_upstream__descriptor);

	if (w == NULL)
		return;
	upstream_fields(f, &w->upstream, &p->u.set_upstream.to);
	field_bytes(f, &w->root_sig, &p->u.set_upstream.root_sig,
	    CA_ANY_SIG_MAX, "root's signature");
}
