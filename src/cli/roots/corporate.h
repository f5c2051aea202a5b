/* corporate.h -- The options that init, root rotate and root renew share for a
 * root under a corporate CA, and the chain that comes back from it. */
#ifndef QUORATE_CLI_CORPORATE_H
#define QUORATE_CLI_CORPORATE_H

#include "cli/keys/root_spec.h"
#include "cli/session/session.h"
#include "pki/certfile.h"
#include "pki/foreign/chain_check.h"

#define CORPORATE_OPTIONS                                                      \
	{"--csr", "FILE",                                                      \
	    "write a certificate request for a corporate CA, and stop",        \
	    CLI_TARGET},                                                       \
	    {"--chain", "FILE...",                                             \
		"the CA certificate and all above it, as PEM, DER or "         \
		"PKCS #7; may be repeated",                                    \
		CLI_LIST},                                                     \
	    {"--crl", "FILE...",                                               \
		"the current CRL of each CA above, optional with --anchor "    \
		"own; may be repeated",                                        \
		CLI_LIST},                                                     \
	    {"--anchor", "corporate|own",                                      \
		"the root that workloads trust (at first: corporate)",         \
		CLI_PLAIN},                                                    \
	{                                                                      \
		"--crl-url", "URL...",                                         \
		    "where nodes fetch a CA's CRL; repeat it for each CA "     \
		    "from our issuer to the root, with `default` for the "     \
		    "distribution point",                                      \
		    CLI_LIST                                                   \
	}

/* Starts as {0}. */
struct corporate {
	struct certfile files;
	struct chain_offer offer;
	struct chain_path path;
	struct certfile published; /* a node's CRLs */
	/* After corporate_check; it borrows from the files and the arguments.
	 * certs_n is 0 for an adopted CA that is self-signed. */
	struct ca_upstream upstream;
};
void corporate_free(struct corporate *c);

/* Refuses options that contradict each other, before anything is made.
 * changes: --anchor and --crl-url may be given without --csr or --chain. */
enum code corporate_usage(
    const struct root_spec *spec, bool changes, struct err *e) MUST_CHECK;
/* Reads the files of the chain and the CRLs. */
enum code corporate_read(struct corporate *c, const struct root_spec *spec,
    struct err *e) MUST_CHECK;
/* Adds the CAs of u above ours, the CRLs of theirs that a node has now, and if
 * `ours`, u's subordinate certificate.  It borrows from u. */
enum code corporate_recall(struct corporate *c, struct session *s,
    const struct ca_upstream *u, bool ours, struct err *e) MUST_CHECK;

struct corporate_for {
	struct span spki, trust_domain;
	const struct ca_view *view; /* NULL: a new trust domain */
	/* Its anchor and URLs stay unless options change them; may be NULL. */
	const struct ca_upstream *before;
	bool protocols_only; /* without a view: so is its first node */
	bool quiet;          /* the warnings were printed at an earlier step */
};
/* Finds and checks the chain, prints the warnings, and sets c->upstream. */
enum code corporate_check(struct corporate *c, const struct root_spec *spec,
    const struct corporate_for *f, struct err *e) MUST_CHECK;
/* The same for a chain that a signed command carries. */
enum code corporate_check_again(struct session *s, const struct ca_view *v,
    const struct ca_upstream *u, struct err *e) MUST_CHECK;
/* Applies the anchor and the CRL URLs to u. */
enum code corporate_settings(struct ca_upstream *u,
    const struct root_spec *spec, struct err *e) MUST_CHECK;
/* Can nodes fetch the CRL that covers u->certs[i]? */
bool corporate_is_fetched(const struct ca_upstream *u, size_t i);
/* Are the certificates, the anchor and the URLs the same? */
bool corporate_same(const struct ca_upstream *a, const struct ca_upstream *b);
/* Appends the self-signed certificate that stands for the chain's first.
 * asked: the subject that was requested, or empty. */
enum code corporate_root(struct buf *der, struct corporate *c,
    const struct root_spec *spec, EVP_PKEY *key, struct span asked,
    struct err *e) MUST_CHECK;

/* Lines of a summary, and the same for programs; NULL if u is none. */
void corporate_print(FILE *f, const struct ca_upstream *u);
json_t *corporate_json(const struct ca_upstream *u);

#endif
