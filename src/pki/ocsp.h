/* ocsp.h -- RFC 6960 as RFC 5019 narrows it: one certificate a request, and no
 * nonce, so that one signed answer serves all who ask.  As pki.h; what writes
 * notes memory that was short in its buf. */
#ifndef QUORATE_PKI_OCSP_H
#define QUORATE_PKI_OCSP_H

#include "pki/pki.h"

#define OCSP_LIFE_S 3600

/* A CertID (§4.1.1): the answer has the bytes that the question had.  No
 * padding. */
struct ocsp_id {
	uint8_t issuer[CA_KEY_ID_LEN], serial[CA_SERIAL_LEN];
	uint8_t hash;      /* which one */
	uint8_t with_null; /* as its parameters */
};
/* All of an OCSPRequest but out->issuer, of which it has only hashes; *asked
 * borrows the CertID. E_INVAL: it is none; E_NOTFOUND: not of one certificate
 * that could be ours. */
enum code ocsp_request_read(struct span der, struct ocsp_id *out,
    struct span *asked, struct err *e) MUST_CHECK;
/* Is that what was asked?  issuer: its certificate. */
bool ocsp_id_is(
    const struct ocsp_id *id, struct span issuer, struct span asked);

struct ocsp_status {
	struct ocsp_id id;
	uint64_t
	    produced_s; /* holds for OCSP_LIFE_S, from CA_BACKDATE_S before */
	uint64_t revoked_s; /* 0: it is good */
	enum ca_reason reason;
};
struct ocsp_answer {
	struct ocsp_status is;
	uint8_t sig[CA_SIG_MAX]; /* pki_sign of its ocsp_data */
	size_t sig_len;
	bool alone; /* in a request: "good" is not confirmed by a quorum */
};
/* ResponseData (§4.2.1).  False: there is no such status. */
bool ocsp_data(struct buf *out, const struct ocsp_status *s, struct span issuer,
    struct span responder_spki);
/* OCSPResponse, with the responder's certificate and its chain: some clients
 * verify it by their roots alone.  v has the issuer `by`. */
bool ocsp_response(struct buf *out, const struct ocsp_answer *a,
    const struct ca_responder *r, const struct ca_view *v,
    const struct ca_issuer *by);
/* The same of an error, which nobody signs. */
void ocsp_refusal(struct buf *out, enum code why);

/* As struct ca_crypto's: §4.2.2.2. */
bool ocsp_responder_tbs(
    struct buf *out, const struct ca_responder *r, struct span issuer);

#endif
