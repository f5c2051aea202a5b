/* certfile.h -- Reads users' files of certificates, CRLs, CSRs and keys.
 *
 * A file is one of these, in any encoding that text_decode() takes:
 *   - PEM blocks in any order, with text around them; indented, joined, on one
 *     line, or with "\n" for the line ends, as in a JSON string
 *   - DER values, one after another
 *   - base64 of either, as in a Kubernetes Secret
 * PKCS #7 is unpacked into its certificates and CRLs.  An item's kind comes
 * from its ASN.1 structure, not from its label or position.  Nothing else is
 * checked: no signature, no date, no extension.
 *
 * Nothing is skipped silently.  A damaged block is an error, and
 * certfile_unused() describes the items that a caller has no use for.
 * Time and memory are linear in the input.  Reentrant. */
#ifndef QUORATE_PKI_CERTFILE_H
#define QUORATE_PKI_CERTFILE_H

#include <openssl/evp.h>

#include "base/buf.h"

/* Size limits for certfile_read(): for keys, chains and bundles, and for a CA's
 * whole inventory. */
#define CERTFILE_SMALL ((size_t)4 << 20)
#define CERTFILE_LARGE ((size_t)1 << 30)
#define CERTFILE_ITEMS_MAX 1000000

/* Bits, so that a set of kinds fits in an unsigned. */
enum certfile_kind {
	CERTFILE_CERT = 1 << 0,
	CERTFILE_CRL = 1 << 1,
	CERTFILE_CSR = 1 << 2,
	CERTFILE_KEY = 1 << 3, /* private: PKCS #8, PKCS #1 or SEC 1 */
	CERTFILE_ENCRYPTED_KEY = 1 << 4,
	CERTFILE_PUBLIC_KEY = 1 << 5, /* SubjectPublicKeyInfo */
	CERTFILE_OTHER = 1 << 6,      /* a PEM block of another type */
};

struct certfile_item {
	enum certfile_kind kind;
	struct span der; /* may be empty for an encrypted key or another type */
	const char *name; /* of its file */
	uint32_t line;    /* of its BEGIN line; 0 if the file is not PEM */
	uint32_t number;  /* among the items of its file, from 1 */
};

/* Starts as {0}.  It owns what its items point to, until certfile_free(). */
struct certfile {
	struct certfile_item *items; /* in the order of the input */
	size_t n;
	/* Private. */
	const char *name; /* of the last file */
	size_t items_cap;
	struct buf *owned;
	size_t owned_n, owned_cap;
};

/* Appends the items of a file of at most `max` bytes; there is at least one.
 * Call it again to collect several files.  After an error, `f` has the items
 * that it had before.  Every message names the file, and the place in it.
 * Errors: E_INVAL, and those of fs_read(). */
enum code certfile_read(
    struct certfile *f, const char *path, size_t max, struct err *e) MUST_CHECK;
/* The same for bytes in memory, which it copies.  Messages call them `name`. */
enum code certfile_parse(struct certfile *f, const char *name, struct span in,
    struct err *e) MUST_CHECK;
/* Wipes the contents too.  `f` is then {0}. */
void certfile_free(struct certfile *f);

size_t certfile_count(const struct certfile *f, unsigned kinds);
/* The item of one of these kinds after `prev`, or the first if that is NULL:
 *	for (it = NULL; (it = certfile_next(f, CERTFILE_CERT, it)) != NULL;) */
const struct certfile_item *certfile_next(
    const struct certfile *f, unsigned kinds, const struct certfile_item *prev);
/* E_INVAL unless there is an item of that kind.  The message says what the file
 * holds instead. */
enum code certfile_need(const struct certfile *f, enum certfile_kind kind,
    struct err *e) MUST_CHECK;
/* The only item of that kind; identical copies count as one.  E_INVAL if there
 * is none, or if there are several. */
enum code certfile_one(const struct certfile *f, enum certfile_kind kind,
    struct span *der, struct err *e) MUST_CHECK;
/* The end-entity certificate of a chain in any order: the only one that is not
 * a CA's, or else the only one that issued no other.  E_INVAL. */
enum code certfile_leaf(
    const struct certfile *f, struct span *der, struct err *e) MUST_CHECK;
/* The only private key, of any algorithm, for EVP_PKEY_free().  E_INVAL. */
enum code certfile_key(
    const struct certfile *f, EVP_PKEY **out, struct err *e) MUST_CHECK;
/* Appends all items of these kinds as plain PEM.  Only certificates, CRLs, CSRs
 * and public keys are written. */
enum code certfile_pem(struct buf *out, const struct certfile *f,
    unsigned kinds, struct err *e) MUST_CHECK;

/* Appends the DER of the one CSR in a request's body or field.  E_INVAL, also
 * if a private key came with it. */
enum code certfile_request_csr(
    struct buf *der, struct span body, struct err *e) MUST_CHECK;

#define CERTFILE_TEXT_MAX 300
/* "chain.pem:12", or "chain.p7b, item 3".  Returns `out`. */
const char *certfile_place(
    const struct certfile_item *item, char out[CERTFILE_TEXT_MAX]);
/* False if every item is of a kind in `used`.  Otherwise `out` describes the
 * others for a warning: "1 private key and 2 CRLs (first at ca.pem:1)". */
bool certfile_unused(
    const struct certfile *f, unsigned used, char out[CERTFILE_TEXT_MAX]);

#endif
