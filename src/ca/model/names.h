/* names.h -- what may be a name: of clusters, operators, Kubernetes' namespaces
 * and accounts, trust domains, and of workloads: spiffe://TD/ns/NS/sa/SA.  The
 * only place that judges them, for the edge, the signer, apply, configuration
 * and the operator's command line.  Pure. */
#ifndef QUORATE_CA_NAMES_H
#define QUORATE_CA_NAMES_H

#include "base/buf.h"

/* RFC 1123 §2.1, lower case: a cluster, an operator, a namespace. */
bool name_is_label(struct span s);
/* A pod or a service account, as Kubernetes validates it (IsDNS1123Subdomain):
 * 253 characters and, unlike in DNS, no limit between the dots. */
bool name_is_object(struct span s);
/* A host in a certificate: labels with dots between them.  The last one is not
 * a number, so that no host is read as an IP address.  It may begin with a
 * digit, as the namespace in SERVICE.NAMESPACE does. */
bool name_is_host(struct span s);
/* The feature level that a valid name needs in the log.  1.0 refuses a service
 * account with more than 63 characters between dots, and a host or pattern
 * whose last label begins with a digit. */
uint32_t name_account_level(struct span account);
uint32_t name_host_level(struct span host);
/* A host, or *.SUFFIX: all that have one label more (RFC 6125 §6.4.3); or
 * **.SUFFIX: one or more. */
bool name_is_pattern(struct span s);
/* Is that host among them? */
bool name_covers(struct span pattern, struct span host);
/* A trust domain: SPIFFE-ID §2.1, and no label is empty.  E_INVAL says what is
 * wrong. */
enum code name_check_domain(struct span trust_domain, struct err *e) MUST_CHECK;

struct spiffe_id {
	struct span ns, sa; /* borrow from the text that was read */
};

/* A workload of that trust domain, strictly (SPIFFE-ID §2, and Kubernetes'
 * rules for names).  E_INVAL with what is wrong with it. */
enum code spiffe_parse(struct span uri, struct span trust_domain,
    struct spiffe_id *out, struct err *e) MUST_CHECK;
/* The namespace of an identity that was checked before; empty if uri is. */
struct span spiffe_namespace_of(struct span uri);
/* NAMESPACE/SERVICE-ACCOUNT, by the same rules.  False: it is none. */
bool account_parse(struct span text, struct spiffe_id *out);
/* The same, with a star in place of either for any. */
bool account_is_pattern(struct span text);
bool account_covers(struct span pattern, const struct spiffe_id *id);
/* Where those run who steer a cluster or its mesh: no star stands for it. */
bool namespace_is_system(struct span ns);
/* Append it; E_INVAL, and then nothing is. */
enum code spiffe_format(struct buf *out, struct span trust_domain,
    struct span ns, struct span sa, struct err *e) MUST_CHECK;

/* Take what stands before the next separator (or all) off the front. */
struct span name_next_part(struct span *s, char separator);

#endif
