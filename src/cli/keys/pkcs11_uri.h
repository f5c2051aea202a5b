/* pkcs11_uri.h -- Reads a PKCS #11 URI (RFC 7512).  Pure.
 *
 * Operator directories hold URIs that p11-kit has accepted, so this reads them
 * as p11-kit does: spaces and line breaks are dropped, the last of two values
 * wins, and the PIN's attributes may also be in the path.  What a new URI must
 * not have is reported in `flaw`. */
#ifndef QUORATE_CLI_PKCS11_URI_H
#define QUORATE_CLI_PKCS11_URI_H

#include <p11-kit/pkcs11.h>

#include "base/buf.h"
#include "pki/far_key.h"

/* Each value is decoded, is followed by a NUL, and points into `decoded`; its
 * p is NULL if the URI lacks it.  Do not copy the struct; wipe it after use. */
struct pkcs11_uri {
	struct span token, manufacturer, model, serial; /* select the HSM */
	struct span object, id;                         /* select the key */
	struct span pin_source, pin_value, module_path;
	/* Releases up to 1.1 ignored these. */
	struct span slot_id, slot_description, slot_manufacturer;
	struct span library_description, library_manufacturer, library_version;
	struct span module_name, type;
	const char *flaw;    /* why it cannot be honored in full; or NULL */
	const char *unknown; /* a query attribute that is ignored; or NULL */
	char decoded[FAR_URI_MAX];
};

/* text has fewer than FAR_URI_MAX bytes, or it is refused.
 * E_INVAL, with a text that quotes no value. */
enum code pkcs11_uri_read(
    const char *text, struct pkcs11_uri *out, struct err *e) MUST_CHECK;

bool pkcs11_uri_matches(const struct pkcs11_uri *u, const CK_TOKEN_INFO *token);
bool pkcs11_uri_matches_slot(const struct pkcs11_uri *u, const CK_INFO *library,
    CK_SLOT_ID id, const CK_SLOT_INFO *slot);

/* A stored URI's slot and library need not match.  If only they select the HSM,
 * this adds its serial number, or else its label, to u's text. */
enum code pkcs11_uri_bind(char text[FAR_URI_MAX], const struct pkcs11_uri *u,
    const CK_TOKEN_INFO *token, struct err *e) MUST_CHECK;
/* Is `stored` that text with such an addition? */
bool pkcs11_uri_is_bound(struct span stored, const char *text);

/* Appends the URI for the keys of that node's successor, and a NUL: the label
 * ends in "-after-NODE".  Check the buffer. */
void pkcs11_uri_successor(struct buf *out, const char *text, uint64_t node);
bool pkcs11_uri_is_successor(const struct pkcs11_uri *u);

#endif
