/* desk.h -- an operator's desk: a folder that trusts a fake node, commands run
 * there, and what they print and post. */
#ifndef QUORATE_TESTS_CLI_DESK_H
#define QUORATE_TESTS_CLI_DESK_H

#include <unistd.h>

#include <limits.h>
#include <sodium.h>
#include <sys/stat.h>

#include "../client/fake.h"
#include "../test.h"
#include "base/clock.h"
#include "base/fs.h"
#include "base/text.h"
#include "cli/cli.h"
#include "pki/pki.h"
#include "wire/wire.h"

#define KEY32 "0101010101010101010101010101010101010101010101010101010101010101"

extern char desk_top[SCRATCH_MAX]; /* the folder; QUORATE_IDENTITY says so */

/* A node there gives these answers; NULL: there is none. */
void desk_begin(const struct fake_route *routes);
void desk_end(void);
void desk_put(const char *name, struct span data, mode_t mode);
/* A root of our own beside the fake's, which TLS needs: root.pem, root.key
 * under a passphrase that the file "phrase" has and "wrong" has not.  Its
 * certificate (DER) goes to root. */
EVP_PKEY *desk_root(struct buf *root);

/* What the functions below give is the desk's, until the next of its kind. */
struct said {
	int exit;
	char *out, *err;
};
/* Words are separated by one blank; @ is the folder. */
struct said desk_run(const char *line);
struct said desk_last(void);
/* It is done, and prints and tells just that. */
void desk_says(const char *line, const char *out, const char *told);
/* It prints or, where it fails, complains of just that; or complains whatever
 * its status. */
void desk_expect(const char *line, int status, const char *what);
void desk_expect_told(const char *line, int status, const char *what);

/* What the node answers from now on; QUORATE_SERVER names it. */
void desk_serve(const struct fake_route *r);
const char *desk_server(void);
bool desk_was_posted(void); /* anything */
/* The one envelope that was posted, checked: trust domain and signature. */
struct ca_envelope *desk_posted(void);

#define VIEW                                                                   \
	"{\"trust_domain\":\"corp.example\",\"applied\":9,"                    \
	"\"policy\":{\"version\":3,\"ttl_default_s\":86400,"                   \
	"\"ttl_max_s\":86400,\"renew_max_s\":86400,"                           \
	"\"vm_renew_max_s\":0,\"istiod_ttl_s\":0,\"offline_window_s\":0,"      \
	"\"recovery_cluster\":\"\","                                           \
	"\"issuer_settle_ms\":120000,\"quota_identity_per_h\":0,"              \
	"\"quota_cluster_per_h\":0,\"admin_signatures\":1,"                    \
	"\"node_signatures\":0,\"cluster_signatures\":0,"                      \
	"\"revoke_signatures\":0,"                                             \
	"\"name_constraints\":false,\"delegated_ttl_s\":0,"                    \
	"\"retention_s\":2592000,\"witnesses\":[\"a\",\"b\"],"                 \
	"\"issuer_crl_url\":\"\",\"issuer_aia_url\":\"\","                     \
	"\"issuer_policies\":[]},"                                             \
	"\"clusters\":[{\"name\":\"east\",\"keys\":[{\"kid\":\"k1\","          \
	"\"alg\":\"RS256\",\"spki\":\"AQID\"}],\"issuer\":\"\","               \
	"\"audiences\":[\"istio-ca\"],\"aliases\":[\"e\"],"                    \
	"\"api_address\":\"\",\"namespaces\":[\"a\",\"b\"],"                   \
	"\"removed\":false},{\"name\":\"gone\",\"removed\":true}],"            \
	"\"nodes\":[{\"id\":1,\"cluster\":\"east\",\"mesh_key\":\"" KEY32      \
	"\",\"mesh_address\":\"127.0.7.1:7700\","                              \
	"\"api_addresses\":[\"127.0.7.1\"],\"api_port\":8444,"                 \
	"\"api_spki\":\"\",\"log_key\":"                                       \
	"\"" KEY32 "\",\"has_issuer\":true,\"issuer\":"                        \
	"\"0202020202020202020202020202020202020202\",\"removed\":false},"     \
	"{\"id\":4,\"cluster\":\"old\",\"removed\":true}],"                    \
	"\"issuers\":[{\"key_id\":\"02020202\",\"class\":\"node\","            \
	"\"node\":1,\"name\":\"east\","                                        \
	"\"not_after\":\"2030-01-01T00:00:00Z\",\"state\":\"active\"}],"       \
	"\"operators\":[{\"name\":\"alice\",\"spki\":\"AAAA\","                \
	"\"roles\":[\"admin\"],\"removed\":false}],"                           \
	"\"profiles\":[{\"name\":\"web\",\"clusters\":[\"east\"],"             \
	"\"accounts\":[\"shop/"                                                \
	"web\"],\"dns\":[\"a.example\",\"*.b.example\"]}]}"
#define APPLIED "{\"index\":12,\"outcome\":\"ok\"}"

#endif
