/* install.h -- One run of `quorate apply` for a quorate.yaml (ADR 110).
 *
 * A run keeps no state of its own.  Each step reads the operator directory, the
 * log and the clusters, does what is left, and reports that in the plan.  A
 * step that cannot finish sets `halted`, and the later ones are only named.
 * Once the trust domain exists, a dry pass of the steps that change something
 * comes first, so that an error stops the run before its first change. */
#ifndef QUORATE_CLI_INSTALL_INSTALL_H
#define QUORATE_CLI_INSTALL_INSTALL_H

#include "cli/domain/compare.h"
#include "cli/kube/kube_node.h"
#include "cli/kube/mesh.h"
#include "cli/kube/object.h"

enum step_state {
	STEP_DONE,
	STEP_DO,      /* in a dry run, or after the work has failed */
	STEP_ASK,     /* a person or another program must act */
	STEP_BLOCKED, /* something is wrong that `apply` does not repair */
	STEP_LATER,
	/* A difference, or something unknown, that only --prune does not
	 * accept.
	 */
	STEP_KEPT
};

/* What a step has reported.  It owns `text` and `next`, which are UTF-8. */
struct plan_row {
	const char *step;
	enum step_state state;
	bool changed; /* this run has done it */
	char *text;
	char *next; /* a command to paste; or NULL */
};

/* A node of the file, and its cluster. */
struct site {
	const struct domain_node *n;
	struct kubectl kubectl; /* the node's namespace */
	struct kube_node node;  /* if has_chart */
	bool has_chart;
	struct mesh mesh; /* if has_mesh */
	bool has_mesh;
	bool restarted; /* this run has changed the pod of a node that ran */
	bool held; /* its chart keeps its values, which the file would harm */
	bool unsealed; /* it has no seal key, and may not get one */
};

struct install {
	struct cli_args *a;
	struct domain_file *f;
	const char *dir;      /* the operator directory */
	const char *identity; /* --identity, if that was given */
	bool dry, prune;
	const char *readmit; /* the cluster of --readmit; or NULL */
	bool keeps_block;    /* it still has a signing key that a thief had */
	bool returns;        /* it was blocked or stolen when the run began */
	bool planning;       /* this dry pass precedes the real one */
	/* Of the nodes with the chart, but for clusters that cannot be read. */
	struct site sites[DOMAIN_NODES_MAX];
	size_t sites_n;

	bool founded;
	bool rendered; /* rendered/ was current when the run began */
	/* NULL unless the trust domain exists and has a quorum. */
	struct session *s;
	struct err unreached;      /* why, if it exists */
	struct founding *founding; /* founding.h */

	struct plan_row *plan;
	size_t plan_n, plan_cap;
	json_t *costs;       /* of what --prune removes; sentences, or NULL */
	json_t *announced;   /* those of the planning pass */
	const char *step;    /* the name of the one that runs */
	bool next_is_apply;  /* a row already says how to run this again */
	bool halted, failed; /* failed: memory ran out */
};

#define INSTALL_EACH_SITE(in, s)                                               \
	for (struct site *s = (in)->sites; s < (in)->sites + (in)->sites_n; s++)

/* ---- plan.c ---- */

/* Adds a row.  The text is a clause in lower case, without a period. */
void install_say(struct install *in, enum step_state state, const char *fmt,
    ...) PRINTF_LIKE(3, 4);
/* Adds a STEP_DO, in the imperative.  True: it is to be done now. */
bool install_do(struct install *in, const char *fmt, ...) PRINTF_LIKE(2, 3);
/* The work of the last install_do has failed, and the run still reports. */
void install_not_done(struct install *in);
/* Gives the last row a command to paste. */
void install_next(struct install *in, const char *fmt, ...) PRINTF_LIKE(2, 3);
/* The same for this command again, with more options. */
void install_next_apply(struct install *in, const char *options);
/* Adds a row for each sentence: `before`, a colon and the sentence.  Where
 * --prune would end those differences, the last row gets that command. */
void install_say_prunable(struct install *in, enum step_state state,
    const char *before, const json_t *sentences);
void install_cost(struct install *in, const char *fmt, ...) PRINTF_LIKE(2, 3);
bool install_is_blocked(const struct install *in);
bool install_has_work(const struct install *in);
/* After the planning pass, prints what --prune is about to do. */
void install_announce(const struct install *in);
/* Prints the plan or the result, and sets the exit status. */
enum code install_report(struct install *in, struct err *e) MUST_CHECK;
void install_plan_free(struct install *in);

/* ---- site.c ---- */

void sites_list(struct install *in);
void sites_free(struct install *in);
/* Sets has_chart.  E_CONFLICT: the chart there is for another node. */
enum code site_open(
    struct install *in, struct site *s, struct err *e) MUST_CHECK;
/* As site_open(), for all.  While the log can be read, a cluster that cannot is
 * reported, and leaves in->sites. */
enum code sites_open(struct install *in, struct err *e) MUST_CHECK;
/* A thief who deletes a seal key must not keep the rest from being applied. */
void sites_leave_out_unsealed(struct install *in);
/* Sets *may, or says why `what` is not written there: the cluster is blocked
 * or was stolen, and is not readmitted; its node is suspended; or the log
 * cannot be read. */
enum code site_may_get_secret(struct install *in, const struct domain_node *n,
    const char *what, bool *may, struct err *e) MUST_CHECK;
/* Sets *is.  An object that cannot be read is an error. */
enum code site_has(const struct kubectl *k, const char *kind, const char *name,
    bool *is, struct err *e) MUST_CHECK;
/* The same for the kinds of the Prometheus Operator. */
enum code site_has_prometheus(
    const struct site *s, bool *is, struct err *e) MUST_CHECK;
/* Does its Secret have a join request with keys that the log never had?  A
 * former node's may still be there. */
enum code site_asks_to_join(
    struct install *in, struct site *s, bool *asks, struct err *e) MUST_CHECK;
/* Is the node's pod ready, and of the StatefulSet's newest revision? */
enum code site_is_settled(
    const struct site *s, bool *is, struct err *e) MUST_CHECK;
/* Reads s->mesh, once. */
enum code site_read_mesh(struct site *s, struct err *e) MUST_CHECK;
/* Does the chart there have its node write the deny rules of that cluster? */
bool site_writes_deny_rules(const struct site *s, const struct domain_node *of);
/* A standby that runs has changed two values and loaded the primary's objects,
 * and `standby.sh stop` undoes that. */
bool site_serves_standby(const struct site *s);
/* Does an istiod or a proxy there get certificates from another CA? */
bool site_has_old_ca(const struct site *s);

/* ---- restart.c ---- */

/* Sets *may once a change may restart the node, or says why it may not. */
enum code restart_await_turn(
    struct install *in, struct site *s, bool *may, struct err *e) MUST_CHECK;
/* Has someone scaled its node to zero? */
enum code site_is_stopped(
    const struct site *s, bool *is, struct err *e) MUST_CHECK;
/* Names the nodes that someone has stopped. */
void restart_tell_stopped(struct install *in);
/* Waits until the nodes that this run has restarted are back. */
enum code restart_await_all(struct install *in, struct err *e) MUST_CHECK;

/* ---- readmit.c ---- */

bool install_readmits(const struct install *in, struct span cluster);
/* A usage error if --readmit does not fit the file or the other options. */
enum code readmit_check(const struct install *in, struct err *e) MUST_CHECK;
/* Gives the last row this command with that option. */
void readmit_offer(struct install *in, const char *cluster);
/* The cluster's last node, if the log shows that it was removed; or NULL. */
const struct ca_node *readmit_former(struct install *in, const struct site *s);
/* After a theft, notes in the operator directory that this run has created the
 * cluster's seal key. */
enum code readmit_note_seal_key(
    struct install *in, const struct site *s, struct err *e) MUST_CHECK;
/* Sets *is_new, or halts and asks to delete a seal key that a thief may know.
 * requested: a request admits the node, so its author may know the key. */
enum code readmit_check_seal_key(struct install *in, const struct site *s,
    bool requested, bool *is_new, struct err *e) MUST_CHECK;
/* Sets *is if this run is to lift a block, and then *lift. */
enum code readmit_find_lift(struct install *in, struct ca_admin *lift, bool *is,
    struct err *e) MUST_CHECK;
/* Says what is left to do, if the log shows that the cluster is back. */
enum code readmit_tell_back(struct install *in, struct err *e) MUST_CHECK;
/* Warns if the thief may still create tokens.  Without a second signer, nobody
 * would read that in time, so the cluster then stays blocked in this run. */
enum code readmit_review(
    struct install *in, bool *warned, struct err *e) MUST_CHECK;

/* ---- preflight.c ---- */

/* Halts if a cluster runs a mesh under another trust domain's name. */
enum code preflight_mesh(struct install *in, struct err *e) MUST_CHECK;
/* Halts if the cluster's version or the caller's rights rule out the chart. */
void preflight_cluster(struct install *in, const struct site *s);

/* ---- refusals.c ---- */

enum code install_is_administrator(
    struct install *in, bool *is, struct err *e) MUST_CHECK;
/* Errors: why a new request for what the log lacks must not be made. */
enum code install_check_request(
    struct install *in, enum wanted_reading reading, struct err *e) MUST_CHECK;

/* ---- The steps, in their order ---- */

typedef enum code install_step(struct install *in, struct err *e);
install_step step_files;    /* render.c */
install_step step_root;     /* found.c */
install_step step_clusters; /* clusters.c */
install_step step_found;    /* found.c */
install_step step_admit;    /* admit.c */
install_step step_votes;    /* nodes.c */
install_step step_istio;    /* istio.c */
install_step step_enforce;  /* enforce.c */
install_step step_doctor;   /* istio.c */
install_step step_standby;  /* standby.c */

/* ---- Between the steps ---- */

#define INSTALL_PATIENCE_MS 60000ULL

/* connect.c: sets in->s, or in->unreached. */
enum code install_connect(struct install *in, struct err *e) MUST_CHECK;
/* connect.c: sets in->s for a file without a pin, or refuses that file. */
enum code install_connect_unpinned(
    struct install *in, struct err *e) MUST_CHECK;
/* connect.c: writes the root's hash into the file, or asks for that. */
enum code install_pin(struct install *in, struct err *e) MUST_CHECK;
/* founding.c: gives the session the root key, if this run has opened it. */
void founding_lend_key(struct install *in);
void founding_free(struct founding *g); /* NULL is fine */
/* render.c: a file of deploy/DIRECTORY, which ends with a slash. */
struct span install_deployed(const char *directory, const char *name);
/* render.c: the path of rendered/DIRECTORY/NAME. */
enum code install_rendered(const struct install *in, const char *directory,
    const char *name, char out[PATH_MAX], struct err *e) MUST_CHECK;
/* render.c: the i-th file of a cluster's enforce/ that the file asks for, and
 * what it costs.  NULL past the last. */
struct enforcement_file {
	const char *name, *cost, *cost_if_off;
	struct span text;
	const char *key; /* of the section mesh, for the first of its files */
	bool omitted;    /* the file lacks the key that asks for it */
};
bool install_enforces(
    const struct domain_file *f, size_t i, struct enforcement_file *out);
/* render.c: the i-th file that enforce/ can have.  False past the last. */
bool install_enforcement_at(const struct domain_file *f, size_t i,
    struct enforcement_file *out, bool *wanted);
/* omitted.c.  rendered: the node's values as rendered/ has them, or NULL.
 * The first sets the node's keeps_deny_rules, and the second s->held; it also
 * alters `rendered`. */
void omitted_keep_deny_rules(
    struct install *in, struct site *s, const json_t *rendered);
void omitted_keep_values(struct install *in, struct site *s, json_t *rendered);
/* omitted.c: must rendered/NODE/NAME, which the file does not ask for, stay? */
bool omitted_keeps_file(struct install *in, const struct domain_node *n,
    const struct enforcement_file *file, const char *name);
/* omitted.c: may the chart lose the values `dropped` of those that it `had`?
 * If not, it asks. */
bool omitted_may_drop(
    struct install *in, const struct site *s, json_t *had, struct span dropped);
/* helm.c: brings the release to those values of the file. */
enum code install_chart(struct install *in, struct site *s, json_t *values,
    struct err *e) MUST_CHECK;
/* helm.c: all values that install_chart() would give the release.  The caller
 * frees them. */
enum code install_next_values(struct install *in, struct site *s,
    json_t *values, json_t **next, struct err *e) MUST_CHECK;
/* helm.c: is Helm changing that release, or was it killed while it did? */
enum code install_helm_is_busy(const struct install *in, struct site *s,
    bool *is, struct err *e) MUST_CHECK;
/* synced.c: compares the objects that a GitOps controller has synced. */
enum code install_synced_chart(struct install *in, struct site *s,
    json_t *values, struct err *e) MUST_CHECK;
/* departed.c: the charts and files of nodes that have left the file. */
enum code install_departed(struct install *in, struct err *e) MUST_CHECK;
/* departed.c: waits until a removed node is not needed: the others may need its
 * vote to agree on the members without it, and its journal may have what the
 * log lacks. */
enum leaving { LEAVING_MAY_VOTE, LEAVING_MAY_HAVE_JOURNAL, LEAVING_DONE };
enum code install_await_gone(struct install *in, uint64_t id, enum leaving *is,
    struct err *e) MUST_CHECK;
/* successor.c: is this run to admit a node for that cluster? */
bool install_admits(const struct install *in, const struct ca_view *v,
    const struct domain_node *n);
/* successor.c: sets *waits if a blank node asks to follow removed node id, or
 * says what is missing.  It may write a join token. */
enum code install_await_successor(struct install *in, struct site *s,
    uint64_t id, bool *waits, struct err *e) MUST_CHECK;
/* backup.c: deletes the Secrets of jobs whose auditor has been removed. */
enum code install_backup_prune(struct install *in, struct err *e) MUST_CHECK;
/* known_values.c: E_INVAL if the file has a value that this command's chart
 * does not know. */
enum code install_check_values(
    const struct install *in, struct err *e) MUST_CHECK;
/* backup.c: sets the key of the backup job's auditor, which it creates, and
 * keeps that auditor's root current.  requested: an approval request waits. */
enum code install_backup_key(
    struct install *in, bool requested, struct err *e) MUST_CHECK;

#endif
