/* migrate_mesh.h -- A mesh for `quorate migrate plan`.  Its kubectl prints
 * files of the test's folder: CONTEXT.KIND[.NAME][.FORMAT], or the same without
 * CONTEXT for East_1. */
#ifndef QUORATE_TESTS_MIGRATE_MESH_H
#define QUORATE_TESTS_MIGRATE_MESH_H

#include "desk.h"

#define PLAN "migrate plan --kube-context East_1"
#define BOTH PLAN " --remote-context far"
#define CONTROLLERS "deployments.apps,statefulsets.apps,daemonsets.apps"
#define IN(ns) "kubectl --context East_1 --namespace " ns " "
#define OLD "istiod.istio-system.svc:15012"
#define OURS "quorate.quorate-system.svc:8443"
#define NOON "2026-01-01T12:00:00Z"
#define TILL(ca) "shop\ttill-5d8f-x\tReplicaSet\ttill-5d8f\t5d8f\t" ca "\n"
#define DOOR(ca) "istio-system\tdoor-0\tStatefulSet\tdoor\t\t" ca "\n"
#define VARIABLE(name, value) ",{'name':'" name "','value':'" value "'}"
#define CA_OFF VARIABLE("ENABLE_CA_SERVER", "false")
#define EXTERNAL VARIABLE("EXTERNAL_ISTIOD", "true")
#define NAMES "'aliases':['Kubernetes'],'namespaces':['*','istio-system']"
#define PROFILE                                                                \
	"{'name':'istiod','accounts':['istio-system/istiod'],"                 \
	"'dns':['istiod.istio-system.svc']}"

struct view_parts {
	const char *cluster, *others, *profile, *more;
	bool imported;
};
extern struct view_parts domain;
extern char view[9000];                  /* made of those before each plan */
extern char old_root[1500], cross[1500]; /* base64 */

void put(const char *name, const char *text);
void put_json(const char *name, const char *format, ...) PRINTF_LIKE(2, 3);
void put_istiod(const char *env, int available);
void put_mesh(const char *more);
/* prefix: "" or "CONTEXT." */
void put_chart(const char *prefix, const char *cluster, const char *more);
void put_ztunnel(const char *version, const char *env, int updated);
void put_ztunnel_pod(const char *version, const char *ca, const char *at);
void put_remote(void);
void to_base64(char *out, size_t size, struct span der);
EVP_PKEY *make_ca(struct buf *der);
/* The mesh gets a new CA; with `imported`, that one cross-signs ours. */
void put_old_ca(bool imported);
/* Does every step before that one. */
void reach(int step);
void migrate_mesh_begin(void);
void migrate_mesh_end(void);
void says(const char *line, int status, const char *text);
void lacks(const char *text);
/* That step is next, and its command is exactly this. */
void next_is(const char *line, int step, const char *command);
void is_blocked(int step, const char *why);

#endif
