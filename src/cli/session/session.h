/* session.h -- who asks and whom: the operator's folder, the servers and the
 * trusted root, as options, environment and ADMIN say. */
#ifndef QUORATE_CLI_SESSION_H
#define QUORATE_CLI_SESSION_H

#include <limits.h>

#include "ca/ca.h"
#include "cli/answers/node_status.h"
#include "cli/answers/node_view.h"
#include "cli/cli.h"
#include "client/client.h"
#include "pki/pki.h"

#define SESSION_SERVERS_MAX 64
#define SESSION_FILE_MAX (1024 * 1024)
#define SESSION_TRUST                                                          \
	"trust.json" /* in the operator's folder: what was verified */

struct session {
	char dir[PATH_MAX]; /* the operator's folder; "" if there is none */
	struct buf trust_domain, root_pem, cert_pem;
	bool pinned; /* --root-sha256 stands for root_pem */
	uint8_t pin[SHA256_LEN];
	struct buf known_keys; /* of the nodes' APIs, as it saw them last */
	bool moved;            /* address_connect: as in client_options */
	struct buf former_names;
	EVP_PKEY *key;
	bool by_root;           /* that is the root's (SESSION_ROOT) */
	EVP_PKEY *root_key;     /* root_key_open did; NULL: nothing needed it */
	char key_dir[PATH_MAX]; /* for root_key_dir; "" until that is called */
	char *servers[SESSION_SERVERS_MAX];
	size_t servers_n;
	bool listed; /* they are those of the file `servers` */
	struct client *client;
	bool answered; /* a client that session_use has replaced was */
	FILE *err;     /* the command's */
	struct ca_replay *trust; /* as far as it was verified; NULL: not yet */
	bool asked;              /* a server for the rest of it */
	bool verified;           /* and what they showed passed every check */
	bool proved;             /* a majority has confirmed its last entry */
	uint64_t confirmed_ms;   /* the log's time at session_confirm, or 0 */
	bool following;          /* session_follow runs */
	bool learned; /* it has saved trust entries that the folder lacked */
	bool unkept;  /* the folder stays as it is: there may be two logs */
	bool unsaved; /* it has warned that trust.json cannot be saved */
	bool urgent;  /* a revocation: it goes on if nothing can be kept */
	json_t *kept; /* what trust.json holds; NULL: nothing */
	const char *shown_by; /* the server that showed the newest of it */
	json_t *answers;      /* what session_get gave */
	struct buf views;     /* pointers to those that it gave out */
	struct node_status *statuses; /* and session_status; a list */
	struct err doubt; /* why trust could not be replayed, though that did
			     not stop the command; text "": it could */
	/* After local_enter: the status of the node without a quorum whose
	 * state the session reads.  Otherwise NULL. */
	const struct node_status *local;
	/* Trust as it would be after the commands that wait for an approval
	 * request.  NULL if none waits.  Borrowed from the draft. */
	struct ca_replay *supposed;
	/* For cli/session/standing.h. */
	struct suspensions suspended;
	struct ca_view standing;
	const struct cli_args *args;
	struct change *change; /* args->change; see cli/change/change.h */
};

enum session_who {
	SESSION_ANYONE,   /* the root is enough: --root, --root-sha256, ADMIN */
	SESSION_OPERATOR, /* key, certificate, root and servers */
	SESSION_ROOT      /* the same, with the root's key and certificate */
};

/* Options of the commands that anybody may use. */
#define SESSION_ROOT_OPTIONS                                                   \
	{"--root", "FILE", "trusted root, PEM (default: the operator's)",      \
	    CLI_PLAIN},                                                        \
	{                                                                      \
		"--root-sha256", "HEX",                                        \
		    "fetch the root; its DER must have this SHA-256",          \
		    CLI_PLAIN                                                  \
	}

/* The command's session: it ends with the command, and with it all that it gave
 * out.  First it reads -o into a->form. */
enum code session_open(struct session **out, struct cli_args *a,
    enum session_who who, struct err *e) MUST_CHECK;
void session_close(struct session *s); /* NULL is fine */
/* One more client of the same operator, for other servers or other patience;
 * answer_ms 0: as always.  The caller closes it. */
enum code session_client(const struct session *s, const char *const *servers,
    size_t n, unsigned answer_ms, struct client **out,
    struct err *e) MUST_CHECK;
/* The same for one node, at its address in the log. */
enum code session_client_at(const struct session *s, const struct ca_node *n,
    unsigned answer_ms, struct client **out, struct err *e) MUST_CHECK;
/* The same for one server, which must have that API key under any name; or, if
 * api_key is empty, a certificate for its own name. */
enum code session_client_of(const struct session *s, const char *server,
    struct span api_key, struct client **out, struct err *e) MUST_CHECK;
/* Replaces s->client with one for these servers. */
enum code session_use(struct session *s, const char *const *servers, size_t n,
    struct err *e) MUST_CHECK;
/* Makes a SESSION_ANYONE an operator's, so that session_follow works: only if
 * it uses the directory's root and servers, and the key is a file. */
void session_sign_in(struct session *s);
/* The value of `consistency` for the session's reads. */
const char *session_consistency(const struct session *s);
/* The session drops o when it ends. */
enum code session_keep(struct session *s, json_t *o, struct err *e) MUST_CHECK;
/* A copy as valid UTF-8, which lasts as long.  NULL: out of memory. */
const char *session_keep_text(struct session *s, struct span text);
/* quorum.c: returns rc.  Where that is for want of a quorum, e names who is
 * missing. */
enum code session_why(struct session *s, enum code rc, struct err *e);
/* Adds the next step to e, if the directory may have missed a root rotation
 * or a node has moved. */
void session_suggest_root(const struct session *s, struct err *e);
/* Does that node hear too few voters for an election? */
bool session_lacks_voters(const struct node_status *st);
/* As client_call(), but it waits while the nodes ration such requests. */
enum code session_call(struct session *s, const struct client_request *r,
    struct client_answer *out, struct err *e) MUST_CHECK;
/* GET path, in JSON.  *out is the session's. */
enum code session_get(struct session *s, const char *path, json_t **out,
    struct err *e) MUST_CHECK;
/* The status of the first server that answers.  *out is the session's. */
enum code session_status(struct session *s, const struct node_status **out,
    struct err *e) MUST_CHECK;
/* The same of one that has just heard from a quorum. */
enum code session_status_confirmed(struct session *s,
    const struct node_status **out, struct err *e) MUST_CHECK;
/* That server's own state.  *out borrows from the session. */
enum code session_node_view(
    struct session *s, struct node_view *out, struct err *e) MUST_CHECK;
/* The view of r, which the session keeps, so that commands can borrow from it.
 */
enum code session_keep_view(struct session *s, struct ca_replay *r,
    const struct ca_view **out, struct err *e) MUST_CHECK;
/* The session frees st when it ends.  Returns st, which may be NULL. */
const struct node_status *session_keep_status(
    struct session *s, struct node_status *st);

/* trust_replay.c: who is trusted, everything acknowledged included: computed
 * here from what was signed, not what a server says.  What *out points to
 * lasts as long as the session, but with suspensions the next call overwrites
 * the struct itself.  Those are a node's word at the first call. */
enum code session_trust(
    struct session *s, const struct ca_view **out, struct err *e) MUST_CHECK;
/* The same; but without a quorum, or where trust has two histories, what is
 * known already will do.  The folder stays as it is. */
enum code session_known(
    struct session *s, const struct ca_view **out, struct err *e) MUST_CHECK;
/* After a command: brings the operator directory up to date from what the node
 * that answered has, unless session_trust did.  trust.json and root.pem change
 * only if a majority has signed that state.  A failure is ignored. */
void session_follow(struct session *s);
/* Does the node of s->local end before the newest trust entry that the operator
 * directory has? */
bool session_is_behind(const struct session *s);
/* What the folder has of it, for who has asked nobody yet; nothing if it is
 * damaged, which session_trust says. */
void session_recall(struct session *s);
/* Also replays the newest entry of the folder, which no node has confirmed.
 * The session must have trust, and then serves only for advice. */
void session_take_newest(struct session *s);
/* Clients from now on know those nodes by their keys. */
void session_know_keys(struct session *s, const struct ca_view *v);
/* The same as this session saw it last: what its command was decided on. */
enum code session_seen(
    struct session *s, const struct ca_view **out, struct err *e) MUST_CHECK;
/* Is that the newest?  A majority of the voters signs so now, with a number
 * that is drawn here: no node can leave out what changed, or show what was.
 * E_STALE: it is not, and cli_main begins the command anew.  *head: what they
 * signed, which is the newest of the log as well; the session's. */
enum code session_confirm(
    struct session *s, json_t **head, struct err *e) MUST_CHECK;
/* The same of what a server has shown: o, for that number. */
enum code session_check_mark(struct session *s, const json_t *o,
    uint64_t number, const char *server, struct err *e) MUST_CHECK;
/* Genesis is signed with the key of the root that it names: is it this one?
 * E_DENIED. */
enum code trust_check_root(
    const struct ca_view *v, struct span root_pem, struct err *e) MUST_CHECK;
/* The same for any one of the certificates in a user's file. */
enum code trust_check_root_file(
    const struct ca_view *v, const char *path, struct err *e) MUST_CHECK;

/* proof.c: an entry, and that it is in the log by a head that a majority of the
 * voters signed; witnessed: and that the log's witnesses were shown.  *out and
 * *p borrow from row. */
struct ca_proof;
enum code session_proof(struct session *s, uint64_t index, bool witnessed,
    struct ca_proof *p, struct buf *row, struct ca_record *out,
    struct err *e) MUST_CHECK;
/* Is what was sent (Signed bytes) applied at that index, by a head
 * that a majority of the voters signed?  E_OK, or the reason to doubt it. */
enum code session_prove(struct session *s, uint64_t index, struct span sent,
    struct err *e) MUST_CHECK;

/* ---- The operator's folder ---- */

/* Its key, from operator.key or the token that this names. */
enum code session_key(
    const char *dir, EVP_PKEY **out, struct err *e) MUST_CHECK;
/* Where init puts it: ~/.config/quorate/TD.  E_NOTFOUND: no home. */
enum code session_default_dir(
    char out[PATH_MAX], const char *trust_domain, struct err *e) MUST_CHECK;
#endif
