#include "node/observe/bundle_fetch.h"

#include <stdio.h>
#include <string.h>

#include "ca/apply/federation.h"
#include "client/get.h"
#include "node/core/node.h"
#include "node/observe/bundle_followed.h"

#define ANSWER_MS 10000
#define REPLACE "repeat quorate federate add with --bundle FILE --replace-roots"

static enum code add_pem(
    struct buf *out, const struct span *certs, size_t n, struct err *e)
{
	enum code rc = E_OK;

	for (size_t i = 0; rc == E_OK && i < n; i++)
		rc = pki_pem_add(out, "CERTIFICATE", certs[i], e);
	return rc;
}

static enum code web_roots(struct buf *out, const struct node *n,
    const struct ca_endpoint *p, struct err *e)
{
	if (p->cas_n > 0)
		return add_pem(out, p->cas, p->cas_n, e);
	if (n->outside.roots.len == 0)
		return err_set(e, E_NOTFOUND,
		    "this node has no CAs in outside.roots; give it some, or "
		    "repeat quorate federate add with --ca-file");
	buf_add_span(out, buf_span(&n->outside.roots));
	return buf_check(out, e);
}

static enum code spiffe_roots(struct buf *out, const struct node *n,
    const struct ca_view *v, const struct ca_bundle *b, struct err *e)
{
	struct span domain = ca_endpoint_domain(&b->endpoint);
	const struct ca_bundle *of = ca_view_bundle(v, domain);

	if (span_eq(domain, v->trust_domain))
		return pki_pem_roots(out, v, e);
	if (of == NULL || of->certs_n == 0)
		return err_set(e, E_NOTFOUND,
		    "no root of %.*s is left to authenticate the endpoint; %s",
		    SPAN_ARG(domain), REPLACE);
	if (of == b)
		bundle_followed_add(out, n->dir, v, b);
	return add_pem(out, of->certs, of->certs_n, e);
}

/* Adds the next step to OpenSSL's words for a chain below an unknown root. */
static void advise(struct span domain, struct err *e)
{
	static const char *const reasons[] = {
	    "unable to get local issuer certificate", "self-signed certificate",
	    "certificate signature failure"};

	for (size_t i = 0; i < sizeof(reasons) / sizeof(*reasons); i++)
		if (strstr(e->text, reasons[i]) != NULL)
			err_set(e, e->code,
			    "this node lacks the endpoint's root (%s); get the "
			    "current bundle of %.*s from its operators, and %s",
			    reasons[i], SPAN_ARG(domain), REPLACE);
}

enum code bundle_fetch(struct spiffe_bundle *out, const struct node *n,
    const struct ca_view *v, const struct ca_bundle *b, struct err *e)
{
	const struct ca_endpoint *p = &b->endpoint;
	struct buf roots = {0}, body = {0};
	char id[CA_URI_MAX + 1];
	enum code rc = p->id.len > 0 ? spiffe_roots(&roots, n, v, b, e)
				     : web_roots(&roots, n, p, e);
	const struct get_options get = {.roots = buf_span(&roots),
	    .spiffe_id = p->id.len > 0 ? id : NULL,
	    .https_only = true,
	    .body_max = SPIFFE_BUNDLE_MAX,
	    .answer_ms = ANSWER_MS,
	    .give_up = &n->outside.errands[OUTSIDE_BUNDLES].stop};

	snprintf(id, sizeof(id), "%.*s", SPAN_ARG(p->id));
	if (rc == E_OK)
		rc = get_url(&body, p->url, &get, e);
	if (rc != E_OK && span_eq(ca_endpoint_domain(p), b->trust_domain))
		advise(b->trust_domain, e);
	if (rc == E_OK)
		rc = spiffe_bundle_read(out, buf_span(&body), e);
	buf_free(&roots);
	buf_free(&body);
	return rc;
}
