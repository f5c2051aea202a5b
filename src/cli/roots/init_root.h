/* init_root.h -- Where the root of a new trust domain comes from: a new key,
 * one that waits for its certificate, or an existing CA's. */
#ifndef QUORATE_CLI_INIT_ROOT_H
#define QUORATE_CLI_INIT_ROOT_H

#include "cli/roots/corporate.h"
#include "datadir/datadir.h"

/* Starts as {0}, and owns what a datadir_init borrows. */
struct init_root {
	struct corporate corporate;
	bool protocols_only; /* in: the first node has that setting */
	struct buf subject, cert, passphrase, stored;
};

/* Sets what p says about the root; the caller frees p->root_key.key.  With
 * --csr, it sets only the key.  Nothing is written. */
enum code init_root_take(struct init_root *r, const struct cli_args *a,
    struct datadir_init *p, struct err *e) MUST_CHECK;
/* Its second half: the certificate and the chain, for p->root_key and
 * r->subject. */
enum code init_root_cert(struct init_root *r, const struct root_spec *spec,
    struct datadir_init *p, struct err *e) MUST_CHECK;
/* The directory that has root.key, or gets it. */
const char *init_root_key_dir(const struct datadir_init *p);
void init_root_free(struct init_root *r);

#endif
