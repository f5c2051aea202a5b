/* init_admins.h -- The options of init that say who controls the trust domain:
 * its administrators, how many of them sign, and where the root key is kept. */
#ifndef QUORATE_CLI_INIT_ADMINS_H
#define QUORATE_CLI_INIT_ADMINS_H

#include <jansson.h>

#include "cli/roots/kept_options.h"
#include "datadir/datadir.h"

#define INIT_ADMINS_OPTIONS                                                    \
	{"--admin-signatures", "N",                                            \
	    "how many administrators must sign each change (default: 1)",      \
	    CLI_TARGET},                                                       \
	    {"--administrator", "NAME=DIR",                                    \
		"create a further administrator's operator directory; may be " \
		"repeated",                                                    \
		CLI_LIST},                                                     \
	{                                                                      \
		"--administrator-pubkey", "NAME=FILE",                         \
		    "register a further administrator's P-256 public key; "    \
		    "may be repeated",                                         \
		    CLI_LIST                                                   \
	}

/* Starts with only its options, and owns what a datadir_init borrows. */
struct init_admins {
	const struct kept_options *options;
	struct datadir_founder founders[CA_FOUNDERS_MAX];
	struct buf spki[CA_FOUNDERS_MAX];
};

/* Fills in those parts of p.  Call it once p has its directories and level. */
enum code init_admins_take(struct init_admins *m, const struct cli_args *a,
    struct datadir_init *p, struct err *e) MUST_CHECK;
/* The same for a Genesis that is signed already, and only has to reach its
 * node; it reads no public key. */
enum code init_admins_recall(struct init_admins *m, const struct cli_args *a,
    struct datadir_init *p, struct err *e) MUST_CHECK;
/* Rows for init's summary, and the same as JSON. */
void init_admins_print(FILE *f, const struct datadir_init *p);
json_t *init_admins_json(const struct datadir_init *p);
/* Warns if one administrator could undo the rule of several signatures, or
 * if none is spare. */
void init_admins_warn(FILE *f, const struct datadir_init *p);
void init_admins_free(struct init_admins *m);

#endif
