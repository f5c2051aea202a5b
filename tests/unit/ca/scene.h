/* scene.h -- For tests of single rules on the world of one.h: one change to a
 * valid command or entry, and made-up corporate CAs and issuers. */
#ifndef QUORATE_TESTS_CA_SCENE_H
#define QUORATE_TESTS_CA_SCENE_H

#include "ca/internal.h"
#include "one.h"

#define HOUR_S 3600ULL
#define DAY_S 86400ULL
#define WEB "spiffe://td/ns/app/sa/web"
#define DB "spiffe://td/ns/app/sa/db"
#define SHARED 99 /* the shared issuer has the key of this node's issuer */
#define S(text) span_str(text)

/* As expect, and a failure names the caller's line. */
#define EXPECT(got, want, why) scene_expect(got, want, why, __FILE__, __LINE__)
void scene_expect(enum ca_outcome got, enum ca_outcome want, const char *why,
    const char *file, int line);
/* A check that reports in w.result says no. */
#define FORBIDS(call, want, why)                                               \
	(w.result = (struct ca_result){0},                                     \
	    EXPECT((call) ? CA_OK : w.result.outcome, want, why))

/* Alice orders `command` as `c`, after the expression `change`. */
#define COMMAND(command, change, want, why)                                    \
	(c = (command), (void)(change), EXPECT(world_do(&w, c), want, why))
/* The same for an entry, as `en`; `i` is its certificate, if it has one. */
#define ENTRY(entry, change, want, why)                                        \
	(en = (entry), i = &en->u.issue, (void)(change),                       \
	    EXPECT(scene_apply(en), want, why))
#define ORDER(command) COMMAND(command, 0, CA_OK, "")
#define APPLY(entry) ENTRY(entry, 0, CA_OK, "")
#define APPLIED(entry) (APPLY(entry), en)
extern struct ca_admin c;
extern struct ca_entry *en;
extern struct ca_issue *i;

/* A world at level 7 that knows the made-up CAs below. */
void scene_start(void);
/* Only the latter, for the world as it is. */
void scene_crypto(void);
/* A quick world whose nodes have all signed a CRL under an offline window. */
void scene_start_offline(uint64_t nodes, uint32_t level);
/* Gives a certificate its serial first. */
enum ca_outcome scene_apply(struct ca_entry *entry);
/* Applies it to copies of the world, in which each read fails in turn: apply
 * must pass that error on.  Then it must be accepted here. */
void apply_with_read_errors(struct ca_entry *entry);
/* The same for any call on a copy. */
void with_read_errors(enum code (*call)(struct ca *ca, void *arg), void *arg);
/* Writes a row past the state's digest, so it also sets w.quick. */
void put_raw(enum ca_table t, struct span key, struct span val);
const struct ca_view *view(void); /* until the next entry */
uint64_t now_s(void);
/* Also moves the log's time. */
void pass_s(uint64_t s);

/* A public key that ca_key_kind takes for P-256, Ed25519 or RSA-2048. */
struct span key_of_kind(uint32_t kind);
/* What the certificate of cmd_issuer(n) says from now on; 0: as usual.  An
 * issuer with a kind can sign nothing. */
void issuer_says(
    uint64_t n, uint32_t kind, uint64_t not_before_s, uint64_t not_after_s);
/* The key of cmd_issuer(n), for that node. */
struct ca_admin cmd_issuer_of(uint64_t n, uint64_t node);
const struct ca_issuer *issuer(uint64_t n);
struct ca_admin cmd_remove_node(uint64_t id);
void add_node(uint64_t id); /* with its issuer, which has settled */
void add_witness(uint64_t id);
void add_voter(uint64_t id);
void sign_crl(uint64_t n);

/* A profile "web" for Vault and EST, with the client "robot". */
struct ca_admin cmd_door(void);
/* That client's certificate for a.example, through Vault. */
struct ca_entry *door_leaf(void);
struct ca_entry *door_renewal(const struct ca_entry *parent); /* by EST */
struct ca_entry *withdrawal(const struct ca_entry *leaf);
bool is_revoked(const struct ca_entry *leaf);

/* Node `from` gives node `to` the key of the shared issuer n. */
struct ca_entry *share_of(uint64_t n, uint64_t from, uint64_t to);
/* Node 1 has it, and it has a CRL. */
void add_shared_issuer(uint64_t n);
/* As door_leaf, of the shared issuer, for that many days. */
struct ca_entry *long_leaf(uint64_t days);

/* A corporate certificate is its name, and one named "broken" does not link
 * up.  A chain expires at corporate_end_s. */
extern uint64_t corporate_end_s;
struct span corporate_crl(const char *ca, uint64_t this_s, bool revokes);
/* Ours, under the CA "mid", under `top`, with their CRLs. */
struct ca_upstream corporate_chain(const char *top, enum ca_anchor anchor);
/* Signed by the root key of that name. */
struct ca_admin cmd_upstream(struct ca_upstream u, const char *root);

/* Signs the command's bundle, as it is now, with that root key. */
void sign_bundle(struct ca_admin *command, const char *root);
/* The first CRL of a root, which lists nobody. */
struct span root_crl_of(const char *root);
/* The root "root" announces the root "next", which takes over. */
struct ca_admin cmd_announce(void);
struct ca_admin cmd_take_over(void);
/* The root "next" certifies the key of cmd_issuer(n). */
struct ca_admin cmd_certify_again(uint64_t n, uint64_t node);

#endif
