/* A file that a corporate CA returned, whose first certificate has our key.
 * A path that is accepted is complete, and the order of the file decides
 * nothing. */
#include <stdlib.h>

#include "../fuzz.h"
#include "pki/certfile.h"
#include "pki/foreign/chain_check.h"
#include "pki/confine.h"
#include "pki/foreign/go_spiffe.h"
#include "pki/foreign/verifiers.h"
#include "pki/pki.h"

#define NOW_S 1798400000ULL /* the corpus is valid then */

static enum code check(const struct certfile *f, struct span spki, bool reverse,
    struct chain_path *out)
{
	struct chain_offer o = {.spki = spki, .now_s = NOW_S, .anchored = true};
	struct buf warnings = {0};
	struct err e = {0};
	enum code rc;

	for (size_t i = 0; i < f->n; i++) {
		const struct certfile_item *it =
		    &f->items[reverse ? f->n - 1 - i : i];

		if (it->kind == CERTFILE_CERT)
			o.certs[o.certs_n++] = it->der;
		else if (it->kind == CERTFILE_CRL)
			o.crls[o.crls_n++] = it->der;
	}
	rc = chain_check(&o, out, &warnings, &e);
	if (rc != E_OK && e.text[0] == '\0')
		abort();
	buf_free(&warnings);
	return rc;
}

static void compare(const struct chain_path *a, const struct chain_path *b)
{
	if (a->n == 0 || a->n != b->n || a->end_s <= NOW_S)
		abort();
	for (size_t i = 0; i < a->n; i++)
		if (!span_eq(a->certs[i], b->certs[i]) ||
		    (i > 0 && a->crls[i].len == 0))
			abort();
}

/* Without signatures in the way.  The own anchor adds no rejection. */
static void judge(const struct certfile *f)
{
	struct span certs[CA_UPSTREAM_MAX], crls[CA_UPSTREAM_MAX] = {0};
	struct verifiers_chain c = {
	    .certs = certs, .crls = crls, .trust_domain = span_str("a.b")};
	struct verifiers_verdict own, corporate;

	for (size_t i = 0, k = 0; i < f->n; i++)
		if (f->items[i].kind == CERTFILE_CERT && c.n < CA_UPSTREAM_MAX)
			certs[c.n++] = f->items[i].der;
		else if (k < CA_UPSTREAM_MAX)
			crls[k++] = f->items[i].der;
	verifiers_judge(&c, &own);
	c.anchored = true;
	verifiers_judge(&c, &corporate);
	for (size_t i = 0; i < VERIFIERS; i++)
		if (own.rejects[i].code != E_OK &&
		    corporate.rejects[i].code == E_OK)
			abort();
}

/* As a federated root, it gets either a readable anchor or a reason. */
static void confine(struct span der)
{
	const struct ca_bundle b = {
	    .trust_domain = span_str("a.b"), .certs = {der}, .certs_n = 1};
	struct certfile f = {0};
	struct buf pem = {0};
	struct err why;

	(void)go_spiffe_reads(der);
	confine_bundle(&pem, &(struct ca_view){0}, &b, 0, &why);
	if (why.code != E_OK
		? pem.len > 0
		: certfile_parse(&f, "anchor", buf_span(&pem), NULL) != E_OK)
		abort();
	certfile_free(&f);
	buf_free(&pem);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct certfile_item *ours = NULL;
	struct chain_path forward, backward;
	struct certfile f = {0};
	struct buf spki = {0};

	if (certfile_parse(&f, "input", span_of(data, size), NULL) == E_OK &&
	    f.n <= CHAIN_OFFER_MAX)
		ours = certfile_next(&f, CERTFILE_CERT, NULL);
	if (ours != NULL && pki_cert_spki(&spki, ours->der, NULL) == E_OK &&
	    check(&f, buf_span(&spki), false, &forward) == E_OK &&
	    check(&f, buf_span(&spki), true, &backward) == E_OK)
		compare(&forward, &backward);
	judge(&f);
	for (size_t i = 0; i < f.n; i++)
		confine(f.items[i].der);
	buf_free(&spki);
	certfile_free(&f);
	return 0;
}
