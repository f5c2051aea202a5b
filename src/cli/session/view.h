/* view.h -- Finds what an operator has named in the trust configuration. */
#ifndef QUORATE_CLI_VIEW_H
#define QUORATE_CLI_VIEW_H

#include "ca/ca.h"

/* Results borrow from the view, and are never ones that were removed.  A name
 * that nothing has is E_NOTFOUND, with what may have been meant. */

/* NULL if there is none. */
const struct ca_cluster *view_cluster(
    const struct ca_view *v, const char *name);
enum code view_need_cluster(const struct ca_view *v, const char *name,
    const struct ca_cluster **out, struct err *e) MUST_CHECK;
enum code view_need_operator(const struct ca_view *v, const char *name,
    const struct ca_operator **out, struct err *e) MUST_CHECK;
enum code view_need_profile(
    const struct ca_view *v, const char *name, struct err *e) MUST_CHECK;
/* The node of that id, or the only one of that cluster.  E_CONFLICT: there are
 * several. */
enum code view_member(const struct ca_view *v, const char *word,
    const struct ca_node **out, struct err *e) MUST_CHECK;

#define VIEW_ISSUERS_MAX 64 /* a signer has no more keys */
struct named_issuers {
	const struct ca_issuer *at[VIEW_ISSUERS_MAX];
	size_t n;
};
/* The issuer with that key id, or its first digits; or all of that name.  With
 * `to` CA_ISSUER_RETIRED or CA_ISSUER_REVOKED, a name means those that can
 * still get that state, and they must be of one node or one istiod.  Unless
 * node is 0, only its own count. */
enum code view_issuers(const struct ca_view *v, const char *word,
    enum ca_issuer_state to, uint64_t node, struct named_issuers *out,
    struct err *e) MUST_CHECK;
/* The error of the function above for that list, such as "clusters". */
enum code view_check_name(const struct ca_view *v, const char *list,
    const char *word, struct err *e) MUST_CHECK;
uint64_t view_next_node(const struct ca_view *v); /* ids are never used twice */

/* HOST:PORT by the first name of its API certificate; false: it has none. */
bool view_node_server(const struct ca_node *n, char *out, size_t size);
/* As a line of the file `servers`.  False: there is no host, or no room. */
bool server_name(struct span host, uint32_t port, char *out, size_t size);
bool server_same_host(const char *a, const char *b);

#endif
