/* crl_upload.c -- POST /v1/crl: an operator brings the CRL of a corporate CA
 * that nodes cannot fetch, or one that another node signed without a quorum. */
#include <time.h>

#include "base/clock.h"
#include "ca/apply/offline_crl.h"
#include "ca/state/upstream_crl.h"
#include "front/core/service.h"
#include "pki/certfile.h"
#include "pki/pki.h"
#include "pki/foreign/upstream_crl.h"

#define LOGGED_WITHIN_MS 2000
#define LOOK_NS 10000000

/* Does the log have this CRL, or a newer one? */
static bool is_logged(const struct front_ops *ops, struct span der)
{
	struct ca_view *v = ops->view(ops->ctx);
	const struct ca_crypto crypto = pki_ca_crypto();
	struct ca_crl_verdict got;
	enum code rc = ca_crl_judge(v, &crypto, der, &got, NULL);

	ca_view_unref(v);
	return rc == E_EXISTS || rc == E_CONFLICT;
}

static bool await_logged(const struct front_ops *ops, struct span der)
{
	const struct timespec pause = {.tv_nsec = LOOK_NS};
	uint64_t until_ms = clock_mono_ms() + LOGGED_WITHIN_MS;

	while (!is_logged(ops, der)) {
		if (ops->stale(ops->ctx) || clock_mono_ms() >= until_ms)
			return false;
		nanosleep(&pause, NULL);
	}
	return true;
}

static enum code answer(struct exchange *x, struct span der,
    const char *outcome, const struct ca_crl_facts *facts, struct err *e)
{
	struct pki_summary crl;

	pki_crl_summary(der, &crl);
	return json_finish(x,
	    json_pack("{s:s, s:s, s:o, s:o, s:I, s:b}", "outcome", outcome,
		"ca", crl.name, "this_update", json_time_s(facts->this_s),
		"next_update", json_time_s(facts->next_s), "entries",
		(json_int_t)facts->entries, "revokes_us", facts->revoked),
	    e);
}

/* Those of roots and imported CAs come along in the output of `quorate crl`. */
static bool is_in_trust(const struct ca_view *v, struct span der)
{
	for (size_t i = 0; i < v->bundles_n; i++)
		for (size_t k = 0; k < v->bundles[i].crls_n; k++)
			if (span_eq(der, v->bundles[i].crls[k]))
				return true;
	return span_eq(der, v->root_crl);
}

static enum code answer_repeated(
    struct exchange *x, struct span der, struct err *e)
{
	struct pki_summary crl;

	pki_crl_summary(der, &crl);
	return answer(x, der, "repeated",
	    &(struct ca_crl_facts){.this_s = crl.from_s,
		.next_s = crl.until_s,
		.entries = pki_crl_count(der, SPAN_EMPTY)},
	    e);
}

static enum code offer_corporate(
    struct exchange *x, struct span der, struct err *e)
{
	const struct front_ops *ops = &x->front->ops;
	struct ca_crl_facts facts;
	enum code rc = ops->offer_crl(ops->ctx, der, &facts, e);
	const char *outcome = rc == E_OK ? "ok" : "repeated";

	/* The other codes would say that the node is at fault. */
	if (facts.next_s != 0 && rc == E_UNAVAILABLE)
		return e->code = E_CONFLICT;
	if (rc == E_NOTFOUND && is_in_trust(x->view, der))
		return answer_repeated(x, der, e);
	if (rc == E_NOTFOUND || rc == E_UNSUPPORTED || rc == E_STALE)
		return e->code = E_INVAL;
	if (rc != E_OK && rc != E_EXISTS)
		return rc;
	if (ca_crl_publishable(&facts, e) == E_OK)
		outcome = await_logged(ops, der) ? outcome : "held";
	else if (facts.delta || facts.revoked ||
		 !ca_upstream_anchors(&x->view->upstream))
		outcome = "read";
	else
		return err_wrap(e, E_INVAL,
		    "it was checked for a revocation or a lifted hold, but "
		    "proxies cannot get it");
	return answer(x, der, outcome, &facts, e);
}

static enum code offer_offline(
    struct exchange *x, const struct ca_offline_crl *crl, struct err *e)
{
	const struct front_ops *ops = &x->front->ops;
	const struct ca_crl_facts facts = {.this_s = crl->facts.this_s,
	    .next_s = crl->facts.next_s,
	    .entries = crl->facts.entries};
	enum code rc;

	if (crl->facts.number <=
	    ca_view_crl(x->view, crl->issuer->key_id)->number)
		return answer(x, crl->der, "repeated", &facts, e);
	rc = ops->offer_offline_crl(ops->ctx, crl->der, e);
	if (rc == E_OK || rc == E_EXISTS)
		return answer(x, crl->der, "held", &facts, e);
	/* E_DENIED would say that the operator is refused. */
	return e->code = rc == E_DENIED || rc == E_NOTFOUND ? E_CONFLICT : rc;
}

static enum code offer(struct exchange *x, struct span der, struct err *e)
{
	const struct ca_crypto crypto = pki_ca_crypto();
	struct ca_offline_crl crl;

	return ca_offline_crl_read(&crypto, x->view, der,
		   clock_unix_ms() / 1000, &crl, NULL) == E_OK
		   ? offer_offline(x, &crl, e)
		   : offer_corporate(x, der, e);
}

enum code crl_upload(struct exchange *x, struct err *e)
{
	struct certfile file = {0};
	struct span der;
	enum code rc =
	    certfile_parse(&file, "the body", buf_span(&x->http.body), e);

	if (rc == E_OK)
		rc = certfile_one(&file, CERTFILE_CRL, &der, e);
	if (rc == E_OK)
		rc = offer(x, der, e);
	certfile_free(&file);
	return rc;
}
