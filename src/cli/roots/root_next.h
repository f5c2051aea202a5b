/* root_next.h -- The next root of a rotation, as root_key_dir() keeps
 * it until step 2: its key, its self-signed certificate, and under a corporate
 * CA a copy of its CSR and the options that came with it. */
#ifndef QUORATE_CLI_ROOT_NEXT_H
#define QUORATE_CLI_ROOT_NEXT_H

#include "cli/roots/corporate.h"
#include "cli/roots/kept_options.h"

/* While it exists, the next key waits for a corporate CA, and is not replaced.
 */
#define NEXT_CSR "next-root.csr"

/* Starts as {0}. */
struct root_next {
	struct buf cert; /* DER; empty: the directory has none */
	EVP_PKEY *key;   /* NULL: not opened yet */
	struct corporate corporate;
	struct buf subject;
	struct kept_options options;
};
void root_next_free(struct root_next *n);

/* Call this first: it also sets s->key_dir. */
enum code root_next_read(struct root_next *n, const struct cli_args *a,
    struct session *s, struct err *e) MUST_CHECK;
/* Deletes the CSR if this trust domain has announced its key. */
enum code root_next_drop_csr(const struct session *s, struct err *e) MUST_CHECK;
/* The next two write there, so root_key_check_dir() comes first.
 * --csr: stores a key, unless one waits already, and writes its request. */
enum code root_next_request(struct root_next *n, const struct cli_args *a,
    struct session *s, struct err *e) MUST_CHECK;
/* For step 1: afterwards n has a certificate, which is stored with its key, and
 * with --chain a checked n->corporate.upstream. */
enum code root_next_prepare(struct root_next *n, const struct cli_args *a,
    struct session *s, struct err *e) MUST_CHECK;
/* For a rotation that has begun.  *newer: --chain, --anchor or --crl-url give
 * the announced root another upstream, which is then in n->corporate.
 * E_CONFLICT: the options describe another rotation. */
enum code root_next_compare(struct root_next *n, const struct cli_args *a,
    struct session *s, bool *newer, struct err *e) MUST_CHECK;
/* For step 2: is the announced root's corporate chain still usable? */
enum code root_next_recheck(
    const struct cli_args *a, struct session *s, struct err *e) MUST_CHECK;
/* Writes a CSR that renews the certificate of a root that waits for step 2. */
enum code root_next_request_again(struct root_next *n, const struct cli_args *a,
    struct session *s, struct span announced, struct err *e) MUST_CHECK;
/* False also if that is unknown.  Step 1 may have been given the former key. */
bool root_has_new_key(struct session *s);

#endif
