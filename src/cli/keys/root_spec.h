/* root_spec.h -- What a user says about a new root: its key, its subject and
 * the corporate CA above it.  It comes from the options of `init` and `root`,
 * or from the section root of a quorate.yaml. */
#ifndef QUORATE_CLI_KEYS_ROOT_SPEC_H
#define QUORATE_CLI_KEYS_ROOT_SPEC_H

#include "cli/cli.h"
#include "pki/foreign/chain_check.h"

/* What messages call each setting: an option, or a key of the file. */
struct root_terms {
	const char *subject, *key, *key_uri, *anchor, *chain, *crl, *crl_url;
	/* How to say that no node serves a mesh; NULL if one always does. */
	const char *without_mesh;
	const struct chain_advice *advice;
};

struct root_values {
	const char *at[CLI_VALUES_MAX];
	size_t n;
};

/* Every text is borrowed, and NULL if it was not given. */
struct root_spec {
	/* The running command, for passphrases and for the options that no
	 * file has, such as --csr and --ca-key. */
	const struct cli_args *a;
	FILE *err; /* gets the warnings */
	const struct root_terms *terms;
	const char *subject, *key, *key_uri, *anchor;
	struct root_values chains, crls, crl_urls;
};

/* Fills *spec from a command's options, and returns it. */
struct root_spec *root_spec_of(
    struct root_spec *spec, const struct cli_args *a);
/* The result lasts until the end of the enclosing block. */
#define ROOT_SPEC(a) root_spec_of(&(struct root_spec){0}, a)

#endif
