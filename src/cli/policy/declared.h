/* declared.h -- clusters, policy and profiles in a YAML file
 * (docs/how-to/gitops.md).
 */
#ifndef QUORATE_CLI_DECLARED_H
#define QUORATE_CLI_DECLARED_H

#include "cli/policy/settings.h"
#include "yamltree/tree.h"

#define DECLARED_MAX 1024
#define DECLARED_CLIENTS "clients" /* a key of a profile that is no option */
#define DECLARED_HASH "sha256:"

struct declared_item {
	struct ca_admin command;
	size_t line;
	struct jwks *jwks;
	bool says_keys; /* jwks, or from-node */
	bool not_for_istio;
	uint8_t checks[CA_LIST_MAX][SHA256_LEN];
};

struct declared {
	/* The caller's; all else is zero at first. */
	const char *path;
	const struct ca_view *view;
	bool prune;
	bool has_others; /* sections, which the caller reads */
	/* In an order in which they can be applied.  They borrow from the view;
	 * some may change nothing. */
	struct declared_item *items[DECLARED_MAX];
	size_t n;
	struct yaml_tree tree;
	size_t line; /* that is being read */
};

/* Errors name file and line.  declared_free follows either way. */
enum code declared_read(
    struct declared *d, struct span text, struct err *e) MUST_CHECK;
void declared_free(struct declared *d);
/* Has it nothing but comments and empty documents? */
bool declared_is_empty(struct span text);
/* Does it set that cluster or profile? */
bool declared_names(
    const struct declared *d, enum ca_admin_kind kind, struct span name);
/* The record that removes that cluster.  It borrows from c. */
struct ca_cluster declared_removal_of(const struct ca_cluster *c);
/* The path of a file that `file` names, which lies beside it or below ~/. */
enum code declared_beside(const char *file, const char *name,
    char out[PATH_MAX], struct err *e) MUST_CHECK;
/* The options of that family's `set`, and which are keys of the file. */
const struct cli_option *declared_options(const struct cli_command *family);
bool declared_is_key(const struct cli_option *o);

#endif
