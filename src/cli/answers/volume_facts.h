/* volume_facts.h -- What the operations of recovery/disk.h say about a stopped
 * node's data, as typed values.  In a pod they run the node's release, which
 * may be earlier than this command's.
 *
 * Any JSON is taken, also NULL.  A number that was not said is 0, a text "" and
 * a list NULL.  Nothing is verified or allocated, so the size of a reply is the
 * only limit.  The results borrow from the JSON.  Any thread. */
#ifndef QUORATE_CLI_ANSWERS_VOLUME_FACTS_H
#define QUORATE_CLI_ANSWERS_VOLUME_FACTS_H

#include "ca/apply/descent.h"
#include "cli/answers/yes_no.h"
#include "json/json.h"

/* ---- A log that is to go on ---- */

/* Of `describe`, `restore-stage` and `restore-resume`.  An approval request
 * repeats them up to `certified`. */
struct log_facts {
	json_t *json;
	uint64_t node, last_index, last_time_ms;
	const json_t *trust; /* for json_trust_take() */
	struct yes_no suspended;
	const json_t *suspended_nodes; /* see volume_node_at() */
	bool suspensions_known;        /* that list is complete */
	json_t *certified;             /* see certified_row_read() */
	bool asks_restore;             /* only in an approval request */
};

struct log_facts log_facts_read(json_t *o);
/* Has the node said that it has the key of that shared issuer? */
bool log_facts_holds(
    const struct log_facts *f, const uint8_t key_id[CA_KEY_ID_LEN]);
/* That key's recovery copies, for custody_recover(); NULL: there are none. */
const json_t *log_facts_copies(
    const struct log_facts *f, const uint8_t key_id[CA_KEY_ID_LEN]);

/* The valid certificates that have one issuer and one descent. */
struct certified_row {
	uint8_t
	    key_ids[(1 + DESCENT_MAX) * CA_KEY_ID_LEN]; /* the issuer's first */
	size_t len;                                     /* bytes */
	uint64_t certificates;
	json_t *workloads; /* an object that has some of them as its names */
};

/* Of one member of `certified`.  False if its name is not such key IDs. */
bool certified_row_read(
    struct certified_row *out, const char *name, const json_t *row) MUST_CHECK;

/* ---- A removed node ---- */

/* Of `removed-describe`; datadir/recovery/removed.h explains them. */
struct removed_facts {
	json_t *json;
	uint64_t node; /* 0: the volume has no node's data */
	struct yes_no aside, runs;
	const char *unreadable;
	uint64_t tree_size;
	bool has_root;
	uint8_t root[SHA256_LEN];
	const json_t *has_removed; /* see volume_node_at() */
	size_t has_removed_n;
};

struct removed_facts removed_facts_read(json_t *o);

/* ---- Two logs ---- */

/* Of `adopt` and `adopt-copy`. */
struct fork_facts {
	uint64_t node, from;
	uint64_t applied, other_applied;
	uint64_t differ_at;        /* 0: the logs have not forked */
	const json_t *signed_both; /* see volume_node_at() */
	size_t signed_both_n;
	uint64_t certificates_again;
	json_t *certificates_lost;   /* a count for each issuer's name */
	const json_t *commands_lost; /* rows of acts_add() */
	const char *kept;            /* where the replaced data is */
};

struct fork_facts fork_facts_read(const json_t *o);

/* The i-th ID of such a list of nodes; 0 if it is none. */
uint64_t volume_node_at(const json_t *nodes, size_t i);

#endif
