#include "ca/apply/responder.h"

#include <string.h>

#include "ca/apply/standing.h"
#include "ca/internal.h"

/* A certificate outlives the leaves by so much; the next is due when half of
 * that is left. */
#define SPARE_S 86400

static const uint8_t nobody[CA_KEY_ID_LEN];

void ca_vouch_text(
    uint8_t out[CA_VOUCH_LEN], const uint8_t spki[CA_P256_SPKI_LEN])
{
	memcpy(out, CA_VOUCH_CONTEXT, sizeof(CA_VOUCH_CONTEXT));
	memcpy(out + sizeof(CA_VOUCH_CONTEXT), spki, CA_P256_SPKI_LEN);
}

const struct ca_responder *ca_responder_of(
    const struct ca_view *v, uint64_t node, const struct ca_issuer *by)
{
	for (size_t i = 0; i < v->responders_n; i++)
		if (v->responders[i].node == node &&
		    memcmp(v->responders[i].issuer,
			by != NULL ? by->key_id : nobody, CA_KEY_ID_LEN) == 0)
			return &v->responders[i];
	return NULL;
}

uint64_t ca_responder_window_s(
    const struct ca_view *v, const struct ca_issuer *by)
{
	return by != NULL && ca_is_shared(by) && v->level >= CA_LEVEL_1_2
		   ? v->policy.offline_window_s
		   : 0;
}

/* So long after the last leaf that there can be now.  A shared issuer's leaves
 * live longer, but any node renews its certificate by that issuer. */
static uint64_t after_leaves_s(const struct ca_view *v,
    const struct ca_issuer *by, uint64_t now_s, uint64_t spare_s)
{
	uint64_t end_s =
	    now_s + v->policy.ttl_max_s + ca_responder_window_s(v, by);

	if (end_s < v->policy.longer_until_ms / 1000)
		end_s = v->policy.longer_until_ms / 1000;
	return end_s + spare_s < by->not_after_s ? end_s + spare_s
						 : by->not_after_s;
}

static bool lasts(const struct ca_view *v, const struct ca_responder *r,
    const struct ca_issuer *by, uint64_t now_s)
{
	return r != NULL &&
	       (by == NULL ||
		   r->not_after_s >= after_leaves_s(v, by, now_s, SPARE_S / 2));
}

/* Not one whose own keys were stolen, or that the root has not signed for. */
static bool has_issuer(const struct ca_view *v, uint64_t node, uint64_t now_s)
{
	for (size_t i = 0; i < v->issuers_n; i++)
		if (v->issuers[i].node == node &&
		    ca_crl_goes_on(&v->issuers[i], now_s))
			return ca_node_serves(v, node);
	return false;
}

static bool is_wanted(const struct ca_view *v, uint64_t node,
    const struct ca_issuer *by, uint64_t now_s)
{
	return (ca_doors(v) & CA_DOOR_OCSP) != 0 &&
	       has_issuer(v, node, now_s) &&
	       (by == NULL ||
		   (ca_crl_goes_on(by, now_s) &&
		       (ca_is_shared(by) ||
			   ca_node_has_doors(ca_view_node(v, by->node))) &&
		       !ca_issuer_passed_over(v, by)));
}

/* From level 7 on, a certificate has a subject key identifier. */
static uint64_t key_id_of(const struct ca_view *v, const struct ca_issuer *by)
{
	return by != NULL && v->level >= CA_LEVEL_1_1;
}

bool ca_responder_due(const struct ca_view *v, uint64_t node,
    const struct ca_issuer *by, uint64_t now_s, struct ca_responder *out)
{
	const struct ca_responder *shown = ca_responder_of(v, node, NULL);
	const struct ca_responder *had = ca_responder_of(v, node, by);

	if (!is_wanted(v, node, by, now_s) ||
	    (lasts(v, had, by, now_s) && had->key_id >= key_id_of(v, by)))
		return false;
	*out = shown != NULL ? *shown : (struct ca_responder){.node = node};
	if (by == NULL)
		return true;
	memcpy(out->issuer, by->key_id, CA_KEY_ID_LEN);
	out->key_id = key_id_of(v, by);
	out->not_before_s = now_s - CA_BACKDATE_S;
	out->not_after_s = after_leaves_s(v, by, now_s, SPARE_S);
	return shown != NULL;
}

bool ca_responder_check(const struct ca_crypto *c, const struct ca_view *v,
    const struct ca_responder *r, uint64_t now_s, struct ca_result *out)
{
	const struct ca_issuer *by = ca_view_issuer(v, r->issuer);
	uint8_t text[CA_VOUCH_LEN];

	if (!is_wanted(v, r->node, by, now_s))
		return forbid(out, CA_NOT_ALLOWED,
		    "no profile uses OCSP, or that node or issuer is no longer "
		    "in use");
	if (r->key_id > key_id_of(v, by))
		return forbid(out, CA_BAD_FORMAT,
		    "that form of an OCSP responder certificate is unknown");
	ca_vouch_text(text, r->spki);
	if (ca_key_kind(span_of(r->spki, sizeof(r->spki))) != CA_KEY_P256 ||
	    !c->verify_log(c->ctx, ca_view_node(v, r->node)->log_key,
		span_of(text, sizeof(text)), r->vouched))
		return forbid(out, CA_BAD_SIGNATURE,
		    "the OCSP responder key does not belong to the signer of "
		    "node %llu",
		    (unsigned long long)r->node);
	if (by == NULL)
		return (memcmp(r->issuer, nobody, sizeof(nobody)) == 0 &&
			   (r->not_before_s | r->not_after_s |
			       r->signature.len) == 0) ||
		       forbid(out, CA_NOT_FOUND, "there is no such issuer");
	return (r->not_before_s <= now_s &&
		   r->not_after_s <= after_leaves_s(v, by, now_s, SPARE_S)) ||
	       forbid(out, CA_NOT_ALLOWED,
		   "an OCSP responder certificate must be valid now and expire "
		   "within a day after the issuer's certificates");
}

/* ---- Apply ---- */

static struct span key_of(
    uint8_t key[RESPONDER_KEY_LEN], const struct ca_responder *r)
{
	put_u64be(key, r->node);
	memcpy(key + 8, r->issuer, CA_KEY_ID_LEN);
	return span_of(key, RESPONDER_KEY_LEN);
}

static enum code check_certified(struct ca *ca, const struct ca_responder *r,
    const struct ca_issuer *by, struct ca_result *out, struct err *e)
{
	const struct ca_crypto *c = &ca->crypto;
	enum code rc = ca_issuer_verifiable(c, by, e);

	if (rc != E_OK)
		return rc;
	buf_clear(&ca->row);
	if (!c->responder_tbs(&ca->row, r, by->cert) ||
	    !c->verify_issuer(
		c->ctx, by->spki, buf_span(&ca->row), r->signature))
		(void)refuse(out, CA_BAD_SIGNATURE,
		    "issuer \"%.*s\" did not sign this OCSP responder "
		    "certificate",
		    SPAN_ARG(by->name));
	return buf_check(&ca->row, e);
}

static enum code drop_ended(
    struct ca *ca, const struct ca_view *v, struct err *e)
{
	uint8_t key[RESPONDER_KEY_LEN];
	enum code rc = E_OK;

	for (size_t i = 0; rc == E_OK && i < v->responders_n; i++) {
		const struct ca_responder *r = &v->responders[i];

		if (!ca_node_serves(v, r->node) ||
		    (r->not_after_s != 0 &&
			r->not_after_s < ca->meta.time_ms / 1000))
			rc = state_del(ca, CA_T_RESPONDER, key_of(key, r), e);
	}
	return rc;
}

enum code apply_responder(struct ca *ca, const struct ca_responder *r,
    struct ca_result *out, struct err *e)
{
	uint64_t now_s = ca->meta.time_ms / 1000;
	uint8_t key[RESPONDER_KEY_LEN];
	const struct ca_issuer *by;
	const struct ca_view *v;
	struct ca_responder due;
	enum code rc = view_current(ca, &v, e);

	if (rc != E_OK || !ca_responder_check(&ca->crypto, v, r, now_s, out))
		return rc;
	by = ca_view_issuer(v, r->issuer);
	/* Each that counts makes every node load a view. */
	if (!ca_responder_due(v, r->node, by, now_s, &due) ||
	    (r->key_id == 0 &&
		lasts(v, ca_responder_of(v, r->node, by), by, now_s)))
		return refuse(out, CA_CONFLICT,
		    "no such OCSP responder certificate is due");
	if (by != NULL && r->not_after_s + CA_BACKDATE_S < due.not_after_s)
		return refuse(out, CA_EXPIRED,
		    "the OCSP responder certificate was signed too long ago");
	if (by != NULL)
		rc = check_certified(ca, r, by, out, e);
	if (rc != E_OK || refused(out) || (rc = drop_ended(ca, v, e)) != E_OK)
		return rc;
	return view_put(
	    ca, CA_T_RESPONDER, key_of(key, r), row_responder, r, e);
}
