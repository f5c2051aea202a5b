/* objects_internal.h -- what the files of objects.h share. */
#ifndef QUORATE_KUBE_OBJECTS_INTERNAL_H
#define QUORATE_KUBE_OBJECTS_INTERNAL_H

#include "kube/incumbent.h"
#include "kube/objects.h"
#include "kube/scope.h"
#include "kube/watch.h"
#include "kube/write_rate.h"

#define MANAGER "quorate"
#define CRL_INDEX "quorate.io/crl-index" /* an annotation: struct kube_age */
#define CRL_SUM "quorate.io/crl-sum"     /* another: of the CRLs */
#define RESTORED "quorate.io/restored"   /* another: objects_were_restored */
#define ROOTS_SUM "quorate.io/roots-sum" /* another: of the roots we wrote */
#define SUM_ROOM 17
#define OTHER_NODE "another node"
#define CONTEST_MS 600000 /* without another's write: it is over */

enum kind { ROOT_MAP, CRL_MAP, MAPS, BUNDLE = MAPS, ISTIO_BUNDLE, KINDS };

struct object_kind {
	const char *name;
	const char *key;    /* of a ConfigMap, which every namespace has */
	const char *signer; /* of a ClusterTrustBundle */
	enum content content;
	bool is_istio_s; /* another CA may keep it (incumbent.h) */
};
extern const struct object_kind object_kinds[KINDS];

/* One object as it is there. */
struct copy {
	char written[40]; /* its version after our last write; "": none yet */
	char seen[40];    /* as the API server tells it; "": it is not there */
	char doubted[40]; /* written under our name, but not by us; "": none */
	bool found;       /* in the list that is being read */
	bool due, asked;
	bool touched;  /* by somebody, while it is asked */
	bool kept;     /* by the incumbent: never written by us */
	bool ours;     /* we wrote its content last */
	bool foreign;  /* another program did, and we never have */
	bool restored; /* foreign, but with roots that a node had written */
	bool refused;  /* for long enough that nothing waits for it */
	unsigned failures, contests;
	unsigned refusals; /* in a row */
	uint64_t retry_ms, contested_ms;
	uint64_t behind_ms; /* since when it waits for a write; or 0 */
	uint64_t crl_index, unlogged; /* from its annotation; 0: it has none */
	uint64_t crl_sum;             /* from another; 0: it has none */
};

/* A namespace; the first, whose name is empty, is the cluster itself. */
struct place {
	char name[64]; /* a DNS label */
	bool found, ending;
	enum scope scope;
	struct buf roots; /* of a foreign ROOT_MAP or ISTIO_BUNDLE */
	struct buf why;   /* the API server's reason, while a copy is refused */
	struct copy copies[KINDS];
};

struct follower {
	struct objects *o;
	enum kind kind;
	struct watch watch;
};

struct objects {
	struct api *api;
	const char *version; /* of the API with bundles; NULL: there is none */
	char bundles[80];    /* their path */
	bool version_known;
	bool protocols_only;
	struct kube_namespaces rules;
	struct watch namespaces;
	struct follower followers[KINDS];
	struct incumbent incumbents[MAPS];
	kube_judge_fn *judge;
	void *judge_ctx;
	unsigned flaws;     /* of the incumbent's roots: enum kube_flaw */
	uint64_t judge_ms;  /* when that is due again; 0: it is out of date */
	bool restored;      /* objects_were_restored */
	bool marks_restore; /* in the CRL_MAP that it writes */
	/* The start of each pem's SHA-256.  Two nodes without a quorum can
	 * reach one kube_age with different CRLs. */
	uint64_t sums[CONTENTS];
	bool bundle_inherited; /* the incumbent created ISTIO_BUNDLE */
	bool moving;           /* the mesh, from another CA to us */
	struct place *places;  /* by name */
	size_t n, cap;
	struct buf pem[CONTENTS];      /* empty: nothing is wanted yet */
	struct kube_age age;           /* of pem */
	struct buf body[KINDS];        /* as it is sent; empty: not made yet */
	size_t next;                   /* whose turn it is */
	unsigned asked, asked_refused; /* the second are among the first */
	unsigned asked_again;          /* and so are these, after a failure */
	bool rests;
	struct write_rate rate;
	char refused[360]; /* the last new refusal; "": a write worked since */
	char rival[400];   /* who else writes, and what */
	uint64_t rival_ms;
};

/* NULL: there is no such namespace. */
struct place *objects_place(const struct objects *o, const char *name);
/* Another program has overwritten that object. */
void objects_contested(struct objects *o, const struct place *p, struct copy *c,
    enum kind kind, const char *by);
/* Its PEM; NULL: it has none. */
const char *objects_content(const json_t *object, enum kind kind);
/* For the annotations.  The second returns out. */
uint64_t objects_sum(struct span pem);
const char *objects_sum_text(char out[SUM_ROOM], uint64_t sum);

void objects_all_due(struct objects *o, enum kind kind);
void objects_write_due(struct objects *o);

/* Should there be an object of that kind, as we say? */
bool objects_belongs(
    const struct objects *o, const struct place *p, enum kind kind);

/* Could a write replace newer content that another node wrote? */
bool objects_may_be_newer(
    const struct objects *o, const struct place *p, enum kind kind);

/* Is it known whose all of Istio's objects are? */
bool objects_are_listed(const struct objects *o);

/* Sets `flaws`, if that is due. */
void objects_judge_roots(struct objects *o, uint64_t now_ms);

/* Sets behind_ms of every copy. */
void objects_note_delays(struct objects *o, uint64_t now_ms);

/* How many are behind, without those that are refused. */
size_t objects_pending(const struct objects *o);

#endif
