/* The scripted node of test_revoking.c and test_authorities.c. */
#ifndef QUORATE_TESTS_REVOKING_NODE_H
#define QUORATE_TESTS_REVOKING_NODE_H

#include "desk.h"

#define ID "spiffe://corp.example/ns/shop/sa/cart"
#define SERIAL "42010203040506070809101112131415"
#define KEY_A "0a0b0c0d0e0f000102030405060708090a0b0c0d"
#define KEY_B "ffffffffffffffffffffffffffffffffffffffff"

/* cert is base64 of a certificate made by the test. */
#define LIVES "\",\"not_after\":\"9000-01-01T00:00:00Z\",\"state\":\""
#define ISSUERS                                                                \
	"\"issuers\":[{\"key_id\":\"" KEY_A                                    \
	"\",\"node\":1,\"name\":\"east" LIVES                                  \
	"active\",\"cert\":\"%s\"},{\"key_id\":\"" KEY_B                       \
	"\",\"node\":1,\"name\":\"twin" LIVES "active\"},{\"key_id\":\"" KEY_C \
	"\",\"node\":2,\"name\":\"twin" LIVES                                  \
	"retired\"},{\"key_id\":\"" KEY_D                                      \
	"\",\"node\":3,\"name\":\"east" LIVES "revoked\"}]"
#define KEY_C "eeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeee"
#define KEY_D "dddddddddddddddddddddddddddddddddddddddd"
#define BLOCKS                                                                 \
	"{\"blocks\":[{\"kind\":\"identity\",\"what\":\"" ID "\",\"since\":"   \
	"\"2026-11-25T21:00:00.000Z\",\"reason\":\"keyCompromise\"},"          \
	"{\"kind\":\"pod\",\"what\":\"p-1\",\"since\":"                        \
	"\"2026-11-25T21:00:01.000Z\",\"reason\":\"unspecified\"}]}"
#define PRESENT "\"reachable\":true,\"shunned\":false,\"doors_only\":false,"
#define PEM "-----BEGIN X509 CRL-----\nAAAA\n-----END X509 CRL-----\n"

static char view[8000], applied[200], status[1000], certs[400];
static struct fake_route routes[] = {
    {"GET /v1/view", 200, view},
    {"POST /v1/admin", 200, applied},
    {"GET /v1/blocks", 200, BLOCKS},
    {"GET /v1/crl?format=pem", 200, PEM},
    {"GET /v1/crl?format=der", 200, "hex:3000"},
    {"GET /v1/crl?issuer=root", 404, "{}"},
    {"GET /v1/status", 200, status},
    {"GET /v1/certs", 200, certs},
    {NULL, 0, NULL},
};
#define ROOT_CRL 5

static inline void set_view(const char *cert, const char *bundles)
{
	(void)snprintf(view, sizeof(view),
	    "{\"trust_domain\":\"corp.example\",\"applied\":9,\"nodes\":[],"
	    "\"bundles\":[%s]," ISSUERS "}",
	    bundles, cert);
}

/* What the nodes say: how many certificates a command revoked, and who else
 * issues. */
static inline void set_answers(unsigned revoked, unsigned before, bool another)
{
	(void)snprintf(applied, sizeof(applied),
	    "{\"index\":12,\"outcome\":\"ok\",\"revoked\":%u,"
	    "\"revoked_before\":%u}",
	    revoked, before);
	(void)snprintf(status, sizeof(status),
	    "{\"members\":[{\"id\":1," PRESENT "\"issuing\":true},"
	    "{\"id\":2," PRESENT "\"issuing\":%s}]}",
	    another ? "true" : "false");
}

/* The pod's one certificate: more of its fields. */
static inline void set_cert(const char *fields)
{
	(void)snprintf(certs, sizeof(certs),
	    "{\"certs\":[{\"uri\":\"" ID "\",\"machine\":\"m1\",%s}]}", fields);
}

void before_each(void)
{
	set_cert("\"shared\":false");
	desk_begin(routes);
	set_view("", "");
	set_answers(1, 0, true);
	routes[ROOT_CRL].status = 404;
	routes[ROOT_CRL].body = "{}";
}

void after_each(void)
{
	desk_end();
}

#endif
