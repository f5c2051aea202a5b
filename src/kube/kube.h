/* kube.h -- the Kubernetes cluster that a node stands in: what every namespace
 * needs to trust us is written there, and kept so. */
#ifndef QUORATE_KUBE_KUBE_H
#define QUORATE_KUBE_KUBE_H

#include "base/buf.h"

struct kube;

/* A pod wants a certificate (PodCertificateRequest), and its API server vouches
 * for who it is.  All are borrowed. */
struct kube_pod {
	const char *ns, *account; /* its namespace and service account */
	const char *name, *uid, *machine;
	struct span csr; /* DER; only its key counts */
	const char *dns; /* names that it asks for, with commas between them */
	uint64_t life_s; /* at most, from notBefore to notAfter */
};
struct kube_certificate {
	enum code code;    /* E_UNSUPPORTED: such a key never gets one */
	const char *why;   /* empty when E_OK */
	struct span chain; /* PEM, leaf first, without the root */
	uint64_t not_before_s, not_after_s;
	uint64_t renew_s; /* its kubelet asks anew after so long, or after half
			     of its life; 0: after that */
};
/* On the thread of src/kube, which must not wait.  request is answered once, by
 * kube_signed. */
typedef void kube_sign_fn(void *ctx, const struct kube_pod *pod, void *request);

/* Does who trusts only these roots (PEM) take our chains, by another CA's word?
 * Without any: is there such a CA?  On the thread of src/kube, which must not
 * wait. */
typedef bool kube_vouches_fn(void *ctx, struct span roots);

/* What is wrong with roots that another program distributes. */
enum kube_flaw {
	KUBE_NOT_OURS = 1, /* none is ours */
	KUBE_OUTDATED = 2, /* one is, but the current or the next is missing */
	KUBE_NO_CRL = 4    /* one may have a CA below it that our CRLs omit */
};
/* Returns the flaws of roots (PEM).  On the thread of src/kube, which must not
 * wait. */
typedef unsigned kube_judge_fn(void *ctx, struct span roots);

/* Beside the pod: workloads ask there. */
struct kube_service {
	const char *name; /* "": there is none */
	uint16_t grpc, https,
	    http; /* nodes' ports, the same in every cluster */
};

/* Which namespaces get the ConfigMaps (scope.h).  Borrowed until kube_free. */
struct kube_namespaces {
	char *const *selectors; /* label selectors, of which one must match */
	size_t selectors_n;     /* 0: all namespaces */
	char *const *excluded;  /* NAME, or PREFIX* */
	size_t excluded_n;
};

struct kube_config {
	const char *server; /* HOST:PORT; "pod": where a pod is told to look */
	const char *credentials; /* a folder: token and ca.crt, read again */
	/* The Secret beside the pod by which it became a node, and which is
	 * deleted; "": there was none. */
	const char *identity;
	struct kube_service service;
	struct kube_namespaces namespaces;
	bool protocols_only; /* nothing of Istio's is read or written */
	struct mirror *mirrors; /* borrowed until kube_free; may be NULL */
	kube_judge_fn *judge;
	kube_sign_fn *sign;
	kube_vouches_fn *vouches; /* of the CA that the mesh had before us */
	/* With which keys the API server signs tokens, a JSON Web Key Set:
	 * at each read.  Empty: it serves none.  On the thread of src/kube. */
	void (*token_keys)(void *ctx, struct span jwks);
	uint64_t (*key_misses)(void); /* see struct token_keys_demand */
	void *ctx;
};

/* Starts a thread that keeps in touch with the API server.  E_INVAL: server is
 * none. */
enum code kube_start(
    struct kube **out, const struct kube_config *c, struct err *e) MUST_CHECK;
/* This cluster is another node's from now on: nothing more is written there.
 * Any thread. */
void kube_leave(struct kube *k);
/* Who asks, a pod, may be an agent that asks for another one on its machine. */
struct kube_neighbour {
	const char *agent_ns, *agent_pod, *agent_uid;
	const char *token;     /* that the API server is to take; NULL: none */
	const char *audiences; /* of which it has one; with commas */
	const char *ns, *account; /* of the other one; "": it is for itself */
};
struct kube_found {
	enum code code; /* E_DENIED: there is none; E_UNAUTH; E_UNAVAILABLE */
	const char *why;
	const char *pod_name, *pod_uid; /* of whom it is for */
	const char *machine;            /* the agent's; "": it is for itself */
};
typedef void kube_found_fn(void *arg, const struct kube_found *f);
/* done is called once, unless this fails, and must not block.  Any thread. */
enum code kube_find(struct kube *k, const struct kube_neighbour *n,
    kube_found_fn *done, void *arg, struct err *e) MUST_CHECK;
/* With what this cluster's istiods serve: the Secret istiod-tls, as Istio's
 * chart mounts it.  All PEM, copied.  Any thread. */
struct kube_serving {
	const char *ns;
	struct span chain, key, roots;
	bool needed; /* it was filled before, so its absence is a fault */
};
enum code kube_serving(
    struct kube *k, const struct kube_serving *s, struct err *e) MUST_CHECK;
bool kube_serving_was_written(struct kube *k); /* by this process */
/* The Secret is left alone until the next kube_serving. */
void kube_serving_withdraw(struct kube *k);
/* Does something keep it from being written? */
bool kube_serving_alarm(struct kube *k, char *why, size_t size);
/* From now on nothing is asked of sign; what was asked may still be answered.
 */
void kube_stop(struct kube *k); /* NULL is fine */
void kube_free(struct kube *k); /* once all is answered; NULL is fine */

/* Any thread. */
void kube_signed(
    struct kube *k, void *request, const struct kube_certificate *c);

/* How recent roots and CRLs are. */
struct kube_age {
	uint64_t index;     /* of the log, up to which they are current */
	uint64_t crl_index; /* of the last entry that changed a CRL */
	/* Grows with each change of a CRL that needs no log entry. */
	uint64_t unlogged;
	/* No quorum has confirmed them: another node may have written newer. */
	bool unconfirmed;
};
/* What the cluster is to hold from now on, both PEM, copied (objects.h).  Any
 * thread. */
enum code kube_want(struct kube *k, struct span roots, struct span crls,
    const struct kube_age *age, struct err *e) MUST_CHECK;
/* Up to which index it does, except in the namespaces of kube_lacking.  Any
 * thread. */
uint64_t kube_current(struct kube *k);
/* Does it hold the CRLs of the last kube_want, with the same exceptions?  They
 * can change while the index does not.  Any thread. */
bool kube_has_crls(struct kube *k);
/* Appends the namespaces that those two do not speak for, with reasons
 * (objects_lacking).  Call them first.  Any thread. */
void kube_lacking(struct kube *k, struct buf *roots, struct buf *crls);
/* Is the API server in reach?  Any thread. */
bool kube_is_up(struct kube *k);
/* The other clusters' nodes, one a line: workloads ask them while this
 * cluster's does not serve (others.h).  Any thread. */
void kube_others(struct kube *k, struct span hosts);
/* Whether another node of the cluster does the work: then this one only
 * watches, and is as current as what it was told (kube_want).  So it begins.
 * Any thread. */
void kube_rest(struct kube *k, bool rests);
/* Is something to be told to operators?  Then what.  Any thread. */
bool kube_alarm(struct kube *k, char *why, size_t size);
bool kube_awaits_migration(struct kube *k); /* objects_await_migration */
bool kube_is_denied(struct kube *k); /* it lacks the permission to write */
/* The same for kube_others, on which roots and CRLs do not depend. */
bool kube_others_alarm(struct kube *k, char *why, size_t size);

#endif
