/* routes.c -- what each port answers, and to whom.  docs/reference/http-api.md
 * is the contract. */
#include "front/api/backup.h"
#include "front/api/enforcement.h"
#include "front/core/door.h"
#include "front/public/downloads.h"

#define WRITERS (CA_ROLE_ADMIN | CA_ROLE_REVOKER)
#define GET HTTP1_GET
#define POST HTTP1_POST

#define DOOR(symbol, name, ...) &door_##name,
#define COUNT(table) (sizeof(table) / sizeof((table)[0]))
#define SITE(table, doors)                                                     \
	{                                                                      \
		{sizeof(struct exchange), service_admit, service_run,          \
		    service_closing},                                          \
		    table, COUNT(table), doors                                 \
	}

/* Port 8444, TLS. */
static const struct route https[] = {
    {GET, "/", 0, 0, page_file_get},
    {GET, "/page.css", 0, 0, page_file_get},
    {GET, "/page.js", 0, 0, page_file_get},
    {GET, "/icon.svg", 0, 0, page_file_get},
    {GET, "/ui/", ROUTE_PREFIX, 0, page_file_get},
    {GET, "/runbooks/", ROUTE_PREFIX, 0, page_file_get},
    {POST, "/v1/page", ROUTE_ORDER | ROUTE_JSON, READERS, page_link},
    {POST, "/v1/visit", ROUTE_JSON, 0, page_visit},
    {GET, "/v1/events", ROUTE_PAGE | ROUTE_TURN | ROUTE_BLOCKS, READERS,
	events_get},
    {GET, "/v1/history", ROUTE_PAGE | ROUTE_BLOCKS, READERS, history_get},
    {GET, "/v1/hierarchy", ROUTE_PAGE | ROUTE_BLOCKS, READERS, hierarchy_get},
    {GET, "/v1/keys", ROUTE_PAGE | ROUTE_BLOCKS, READERS, keys_get},
    {GET, "/v1/root", ROUTE_VIEW, 0, bundle_root},
    {GET, "/v1/bundle", ROUTE_VIEW, 0, bundle_get},
    {GET, "/v1/crl", ROUTE_BLOCKS, 0, crl_get},
    {GET, "/v1/blocks", ROUTE_PAGE | ROUTE_BLOCKS, READERS, blocks_list},
    {GET, "/v1/head", ROUTE_VIEW | ROUTE_BLOCKS, 0, head_get},
    {GET, "/v1/status", ROUTE_TURN | ROUTE_BLOCKS, READERS, status_get},
    {GET, "/v1/view", ROUTE_PAGE | ROUTE_BLOCKS, READERS, view_get},
    {GET, "/v1/trust", ROUTE_BLOCKS, READERS, trust_get},
    {GET, "/v1/acts", ROUTE_BLOCKS, READERS, acts_get},
    {GET, "/v1/trail", ROUTE_PAGE | ROUTE_BLOCKS, READERS, trail_get},
    {GET, "/v1/audit", ROUTE_BLOCKS, READERS, audit_get},
    {GET, "/v1/proof", ROUTE_PAGE | ROUTE_BLOCKS, READERS, proof_get},
    {GET, "/v1/past", ROUTE_VIEW | ROUTE_BLOCKS, READERS, past_get},
    {GET, "/v1/log", ROUTE_BLOCKS, READERS, log_get},
    {GET, "/v1/state", ROUTE_BLOCKS, READERS, backup_state_get},
    {POST, "/v1/backup", ROUTE_JSON | ROUTE_BLOCKS, READERS, backup_post},
    {GET, "/v1/issuer-keys", ROUTE_BLOCKS, CA_ROLE_ADMIN, issuer_keys_get},
    {GET, "/v1/certs", ROUTE_PAGE | ROUTE_BLOCKS, READERS, certs_list},
    {GET, "/v1/certs/", ROUTE_PAGE | ROUTE_PREFIX | ROUTE_BLOCKS, READERS,
	certs_show},
    {GET, "/v1/imported", ROUTE_PAGE | ROUTE_VIEW | ROUTE_BLOCKS, READERS,
	imported_list},
    {GET, "/v1/imported/", ROUTE_PAGE | ROUTE_PREFIX | ROUTE_BLOCKS, READERS,
	imported_show},
    {POST, "/v1/imported/known", ROUTE_BLOCKS, READERS, imported_known},
    {POST, "/v1/imported", ROUTE_ORDER | ROUTE_VIEW, CA_ROLE_ADMIN,
	imported_post},
    {GET, "/v1/offline/certs", ROUTE_PAGE | ROUTE_VIEW | ROUTE_BLOCKS, READERS,
	certs_unmerged},
    {GET, "/v1/offline/revocations", ROUTE_PAGE | ROUTE_BLOCKS, READERS,
	revocations_unmerged},
    {POST, "/v1/enforcement", ROUTE_BLOCKS, READERS, enforcement_post},
    {POST, "/v1/admin", ROUTE_ORDER, WRITERS, admin_post},
    {POST, "/v1/offline/revoke", ROUTE_ORDER | ROUTE_BLOCKS, WRITERS,
	admin_revoke_offline},
    {POST, "/v1/offline/certs", ROUTE_ORDER | ROUTE_VIEW, CA_ROLE_ADMIN,
	certs_submit},
    {POST, "/v1/crl", ROUTE_CRL | ROUTE_ORDER | ROUTE_VIEW | ROUTE_BLOCKS,
	WRITERS, crl_upload},
    {POST, "/v1/mark", ROUTE_JSON, CA_ROLE_ADMIN, admin_mark},
    {POST, "/v1/transfer", ROUTE_ORDER | ROUTE_JSON | ROUTE_BLOCKS,
	CA_ROLE_ADMIN, admin_transfer},
    {POST, "/v1/shun", ROUTE_ORDER | ROUTE_BLOCKS, CA_ROLE_ADMIN, admin_shun},
    {POST, "/v1/address", ROUTE_ORDER | ROUTE_BLOCKS, WRITERS, admin_address},
    {POST, "/v1/restore", ROUTE_ORDER | ROUTE_BLOCKS, WRITERS, admin_restore},
    {POST, "/v1/join", ROUTE_VIEW | ROUTE_JSON, 0, join_post},
    {GET, "/v1/join", ROUTE_PAGE, READERS, join_list},
};
/* Each has its own table. */
static const struct door *const doors[] = {PROTOCOLS(DOOR, PROTOCOL_SKIP) NULL};
const struct site site_https = SITE(https, doors);

/* Port 8080: what carries its own proof needs no TLS. */
static const struct route plain[] = {
    {GET, "/bundle.pem", ROUTE_VIEW, 0, bundle_pem},
    {GET, "/bundle.json", ROUTE_VIEW, 0, bundle_json},
    {GET, "/federated.json", ROUTE_VIEW, 0, bundle_federated},
    {GET, "/root.crl", ROUTE_BLOCKS, 0, crl_root},
    {GET, "/crl.pem", ROUTE_BLOCKS, 0, crl_all},
    {GET, "/crl/", ROUTE_PREFIX | ROUTE_BLOCKS, 0, crl_file},
    {GET, "/ca/", ROUTE_PREFIX | ROUTE_VIEW, 0, root_file},
    {GET, "/head", ROUTE_VIEW | ROUTE_BLOCKS, 0, head_get},
    {GET, "/log/checkpoint", ROUTE_VIEW, 0, checkpoint_get},
    {GET, "/log/tile/", ROUTE_PREFIX | ROUTE_BLOCKS | ROUTE_BULK, 0,
	tile_serve},
};
static const struct door *const plain_doors[] = {
    PROTOCOLS(PROTOCOL_SKIP, DOOR) NULL};
const struct site site_plain = SITE(plain, plain_doors);

/* The federation ports: all that another trust domain needs to reach. */
static const struct route endpoint[] = {
    {GET, "/bundle.json", ROUTE_VIEW, 0, bundle_confirmed},
};
const struct site site_endpoint = SITE(endpoint, NULL);

/* Port 9090, from the first moment on, on a thread that nothing else can keep
 * busy. */
static const struct route metrics[] = {
    {GET, "/healthz", 0, 0, health_live},
    {GET, "/readyz", 0, 0, health_ready},
    {GET, "/metrics", 0, 0, health_metrics},
};
const struct site site_metrics = SITE(metrics, NULL);

/* Port 8443: gRPC. */
static const struct grpc_method grpc[] = {
    {"/istio.v1.auth.IstioCertificateService/CreateCertificate",
	istio_create_certificate, false},
    {"/envoy.service.secret.v3.SecretDiscoveryService/StreamSecrets",
	sds_stream, true},
    {"/grpc.health.v1.Health/Check", health_check, false},
};
const struct grpc_service site_grpc = {grpc, COUNT(grpc)};
