/* datadir.h -- a node's data directory: made whole or not at all, read at
 * start.
 *
 *   DIR (0700)        node.yaml, which only commands write
 *   DIR/signer (0700) the signer's keys, which nobody else opens (src/signer)
 *   DIR/node (0700)   what the node process may write (src/node):
 *                     mesh.key  api.key (0600)  api.pem (chain, once issued)
 *                     join.json (request and servers, of a node that joined)
 *                     id  genesis.bin (entry 1, exact bytes)  root.pem
 *                     peers.json (once it is approved)
 *                     raft/  state/ (src/store)
 *                     skips/  applying  head.json  relog.bin  backup.time
 *                     history.bin  wrap-*.sealed
 *   ADMIN (0700)      root.key (sealed)  root.pem  operator.key  operator.pem
 *                     (each key, or the PKCS#11 URI of it)
 *                     servers  trust-domain  tokens/
 *                     founding.json (until its first node has it)
 *                     init-options (until init has finished)
 *                     root-key-dir (a path, if root.key is kept there) */
#ifndef QUORATE_DATADIR_DATADIR_H
#define QUORATE_DATADIR_DATADIR_H

#include <sys/types.h>

#include "ca/ca.h"
#include "config/config.h"
#include "datadir/operator.h"
#include "json/join_request.h"

#define DATADIR_PASSPHRASE_MIN 8
#define DATADIR_SECRET_LEN 32
#define DATADIR_FOUNDING "founding.json" /* in ADMIN */
#define DATADIR_INIT_OPTIONS "init-options" /* in ADMIN */

/* What the file and folder names are; joined to DIR with fs_join. */
#define DATADIR_CONFIG "node.yaml"
#define DATADIR_SIGNER "signer"
#define DATADIR_NODE "node"
#define DATADIR_ID "node/id"
#define DATADIR_GENESIS "node/genesis.bin"
#define DATADIR_ROOT "node/root.pem"
#define DATADIR_API_CERT "node/api.pem"
#define DATADIR_PEERS "node/peers.json"
#define DATADIR_JOIN "node/join.json"
#define DATADIR_SHUN "node/shun.bin"
#define DATADIR_OFFLINE_CRLS "node/offline-crls.der" /* not logged yet */
#define DATADIR_HELD_CRLS "node/corporate-crls.der" /* not logged yet */
#define DATADIR_HEARD_CRLS "node/crl-notices.der"   /* from other members */
#define DATADIR_MESH_KEY "node/mesh.key"
#define DATADIR_API_KEY "node/api.key"
#define DATADIR_SKIPS "node/skips"       /* a file for each */
#define DATADIR_APPLYING "node/applying" /* which entry is being applied */
#define DATADIR_BACKUP "node/backup.time" /* of the newest: u64, seconds */
#define DATADIR_HISTORY "node/history.bin" /* for the web UI's chart */
#define DATADIR_HEAD "node/head.json"    /* the newest by a majority */
#define DATADIR_RELOG "node/relog.bin"   /* certificates to log again */
#define DATADIR_JOURNAL "node/journal.bin" /* issued without a quorum */
#define DATADIR_ISTIOD_TLS "node/istiod-tls.needed" /* empty: it was filled */
#define DATADIR_RESTORE "node/restore.bin" /* an order under way */
#define DATADIR_KEY_COPY "node/key-copy-%llu.bin" /* another node's */
/* How far audit.file and audit.url have the log. */
#define DATADIR_AUDIT_FILE "node/audit-file.cursor"
#define DATADIR_AUDIT_URL "node/audit-url.cursor"

/* E_UNSUPPORTED, with what to do, if dir has format 1 or 3.  Only reads. */
enum code datadir_check_format(const char *dir, struct err *e) MUST_CHECK;

/* One file of those, or of an operator's folder, as a whole; out is appended
 * to. */
enum code datadir_put(const char *dir, const char *name, struct span data,
    mode_t mode, struct err *e) MUST_CHECK;
enum code datadir_get(const char *dir, const char *name, struct buf *out,
    struct err *e) MUST_CHECK;
/* As fs_find. */
enum code datadir_find(
    const char *dir, const char *name, struct err *e) MUST_CHECK;
/* False only if it is known to be absent.  Use datadir_find where a wrong
 * "true" would do harm. */
bool datadir_has(const char *dir, const char *name);
/* Take one away; it may be gone already. */
enum code datadir_drop(
    const char *dir, const char *name, struct err *e) MUST_CHECK;
/* The same as datadir_get of one that others must not read: E_DENIED, with what
 * to do. */
enum code datadir_get_private(const char *dir, const char *name,
    struct buf *out, struct err *e) MUST_CHECK;
/* The same, but its group may read it. */
enum code datadir_get_group_private(const char *dir, const char *name,
    struct buf *out, struct err *e) MUST_CHECK;

/* ---- A new trust domain ---- */

/* A further administrator. */
struct datadir_founder {
	char name[CA_NAME_MAX + 1];
	const char *dir;  /* the operator directory to create, or NULL */
	struct span spki; /* without a directory: their public key */
	uint32_t roles;   /* besides admin */
};

struct datadir_init {
	const char *trust_domain, *cluster, *data_dir, *admin_dir;
	const char *operator_name;
	uint32_t operator_roles; /* besides admin */
	enum key_place root_place, operator_place;
	const struct datadir_founder *founders; /* at most CA_FOUNDERS_MAX */
	size_t founders_n;
	uint32_t admin_signatures; /* 0: one */
	const char *root_key_dir;  /* absolute; NULL: admin_dir */
	struct span options;       /* for DATADIR_INIT_OPTIONS; may be empty */
	const char *const *set; /* "key=value" rows for node.yaml */
	size_t set_n;
	struct operator_token_key root_key, operator_key;
	/* DER: the self-signed certificate of root_key; empty: it is made. */
	struct span root_cert;
	struct ca_upstream upstream; /* checked, with its not_after_s */
	bool adopted;                /* root_key was another CA's before */
	bool pending;                /* admin_dir has root_key (pending.h) */
	struct span passphrase;    /* seals the root key, if no token has it */
	bool cheap;                /* less work to derive the key: tests */
	const uint64_t *settle_ms; /* NULL: policy's default */
	uint64_t offline_window_s;
	struct span recovery_cluster;
	bool key_copies, name_constraints;
	struct ca_issuer_exts issuer_exts;
	/* NULL: datadir_first_policy().  Otherwise it must agree with the fields
	 * above. */
	const struct ca_policy *policy;
	uint32_t level; /* its feature level; 0: the newest */
	uint64_t now_ms;
	/* Where the first node is elsewhere, and data_dir NULL: it is told for
	 * which root it makes its keys, and asks as one that joins.  What it is
	 * to be answered is then in ADMIN/founding.json. */
	enum code (*ask)(void *ctx, const uint8_t root_sha256[SHA256_LEN],
	    struct join_request *out, struct buf *token, struct err *e);
	void *ctx;
};
/* E_INVAL: it is too short to seal a root key. */
enum code datadir_check_passphrase(
    struct span passphrase, struct err *e) MUST_CHECK;
/* The defaults, with what p says. */
struct ca_policy datadir_first_policy(const struct datadir_init *p);
/* A new cluster.  for_istio: it may also ask for istio-system, where gateways
 * and istiods run. */
struct ca_cluster datadir_new_cluster(const char *name, bool for_istio);

struct datadir_made {
	uint8_t root_sha256[SHA256_LEN];
	char server[300]; /* host:port of the HTTPS API */
	char mesh_address[300];
};
/* Everything of a first node: root, issuer, operator, Genesis, raft log.  On an
 * error no new folder is left behind.  E_EXISTS: one of them is there and not
 * empty; E_INVAL names what is wrong. */
enum code datadir_init(const struct datadir_init *p, struct datadir_made *out,
    struct err *e) MUST_CHECK;

/* The first of two steps: stores root_key and marks admin_dir, unless it is
 * pending already.  It checks p as datadir_init does, so that a mistake shows
 * before a corporate CA is asked. */
enum code datadir_init_key(
    const struct datadir_init *p, struct err *e) MUST_CHECK;

/* ---- Joining ---- */

struct datadir_join {
	/* Whom to ask; none: the first node of a trust domain asks its operator
	 * (src/node/identity.c). */
	const char *const *servers;
	size_t servers_n;
	const uint8_t *root_sha256;
	const char *data_dir;
	const uint8_t *secret; /* DATADIR_SECRET_LEN */
	const struct config *config;
	/* For a lost node's heir (heir.h): that node's key_source.hsm_owner.
	 * Otherwise NULL. */
	const uint8_t *restores;
};
/* Keys and join.json of a node that asks to join.  The secret itself is not
 * written: only the MACs made with it. */
enum code datadir_join(const struct datadir_join *p, struct err *e) MUST_CHECK;
/* Does the node ask, or did it ask, with that secret?  E_STALE if not. */
enum code datadir_asks_with(const char *dir,
    const uint8_t secret[DATADIR_SECRET_LEN], struct err *e) MUST_CHECK;
/* What the node said of itself when it asked: so it is registered once an
 * operator approves it.  E_NOTFOUND: it never asked. */
struct datadir_joined {
	char trust_domain[256], cluster[CA_NAME_MAX + 1];
	char mesh_address[300], host[256];
	uint16_t port_https;
};
enum code datadir_joined(
    const char *dir, struct datadir_joined *out, struct err *e) MUST_CHECK;
/* Has an operator approved it?  It is a member then.  Also true if that cannot
 * be read, because a member's keys must stay. */
bool datadir_is_approved(const char *dir);
/* With all that is in it. */
void datadir_remove(const char *dir);
/* A node runs in it until this descriptor is closed.  -1: it is no data
 * directory, which whoever reads it says, or its file system has no locks. */
int datadir_hold(const char *dir);
/* False: it stays, for a node holds it, or nobody can tell. */
bool datadir_remove_unused(const char *dir);

struct datadir_approved {
	struct span trust;    /* the trust entries: JSON, as json_trust_take */
	struct span api_cert; /* PEM chain; empty: not issued yet */
};
/* Replace the API certificate chain. */
enum code datadir_api_cert(
    const char *dir, struct span pem, struct err *e) MUST_CHECK;
/* Keep peers.json as v says, for a start that finds the state lost. */
enum code datadir_peers(
    const char *dir, const struct ca_view *v, struct err *e) MUST_CHECK;

/* The newest head that a majority signed; path: DATADIR_HEAD, or a copy. */
enum code datadir_head_put(
    const char *path, const struct ca_signed_head *s, struct err *e) MUST_CHECK;
/* E_NOTFOUND: there was none yet.  Nothing is verified. */
enum code datadir_head_get(
    const char *path, struct ca_signed_head *out, struct err *e) MUST_CHECK;

/* ---- Start-up ---- */

struct datadir_peer {
	uint64_t id;
	char cluster[CA_NAME_MAX + 1];
	uint8_t mesh_key[CA_MESH_KEY_LEN];
	char mesh_address[300];
};

/* What the node process learns of the seal key (sealed.h). */
struct datadir_seal {
	bool known, external;
	uint8_t files_key[32]; /* opens mesh.key and api.key, and no more */
};

struct datadir {
	struct config config;
	struct datadir_seal seal;
	uint64_t id; /* raft id; 0: the node still joins */
	uint8_t mesh_secret[32], mesh_public[CA_MESH_KEY_LEN];
	struct buf genesis;           /* entry 1; empty while joining */
	struct buf root_pem;          /* empty while joining */
	struct buf api_key, api_cert; /* PEM; api_cert empty: not issued yet */
	struct datadir_peer *peers;
	size_t peers_n;
	/* join.json, of a node that joins or joined: it shows who the node is
	 * to those who sign its API certificate.  No servers: it is the first
	 * node of all */
	struct config_list servers;
	uint8_t root_sha256[SHA256_LEN];
	struct buf join_request; /* the body of POST /v1/join */
};
/* Reads only p->id. */
enum code datadir_id_get(
    struct datadir *p, const char *dir, struct err *e) MUST_CHECK;
/* Read a data directory.  E_NOTFOUND: no such folder, with what to do;
 * E_DENIED: a key file others may read.  Free with datadir_close. */
enum code datadir_open(
    struct datadir *p, const char *dir, struct err *e) MUST_CHECK;
/* The two halves of it: node.yaml, then all of DIR/node, which a node reads
 * once it is confined, and may read anew.  On an error *p is as before. */
enum code datadir_config(
    struct datadir *p, const char *dir, struct err *e) MUST_CHECK;
enum code datadir_read(
    struct datadir *p, const char *dir, struct err *e) MUST_CHECK;
void datadir_close(struct datadir *p); /* wipes the keys */
/* Keep what the join answered; *p is then an approved node's.  Its id, its
 * peers and Genesis follow from a replay of the trust entries, whose root must
 * be the pinned one, and in which an operator took this node in (E_DENIED). The
 * id is written last: a crash before leaves a node that still joins. */
enum code datadir_approve(struct datadir *p, const char *dir,
    const struct datadir_approved *a, struct err *e) MUST_CHECK;

#endif
