/* cert_row.h -- A certificate as a node lists it, from GET /v1/certs and GET
 * /v1/imported.  docs/reference/http-api.md explains the members.
 *
 * It takes any JSON.  Everything borrows from that, and texts are never NULL.
 * Times are RFC 3339 in UTC, which compare as texts. */
#ifndef QUORATE_CLI_ANSWERS_CERT_ROW_H
#define QUORATE_CLI_ANSWERS_CERT_ROW_H

#include <stdint.h>

#include "cli/answers/yes_no.h"
#include "verdict/refusals.h"

struct cert_row {
	const char *serial, *issuer, *issuer_name, *pem, *issuer_pem;
	const char *uri, *cluster, *profile, *door, *via;
	const char *pod_name, *pod_uid, *agent_name, *agent_uid, *machine;
	/* Its SPIFFE ID, or else its first kind of name: a text, or an array of
	 * them.  It may be NULL. */
	json_t *names;
	const char *state; /* a node of 1.0 does not say it */
	const char *time, *not_before, *not_after;
	const char *offline;  /* when it was issued without a quorum */
	bool logged;          /* otherwise it is only in the node's journal */
	uint64_t index;       /* of its log entry */
	struct yes_no shared; /* by the pods of a machine; 1.0 does not say */
	struct yes_no issuer_revoked;

	bool is_revoked;
	struct {
		const char *time, *reason, *what;
		json_t *by; /* to print; it may be NULL */
		uint64_t index;
		struct yes_no logged;
	} revoked;
	/* A renewal's holders, if it has those of the certificate before. */
	bool inherits;
	struct {
		const char *machine, *pod_uid, *agent_uid;
	} inherited;
	/* Of a revoked one: the node that answered, and its log index. */
	uint64_t shown_by, shown_at;

	bool imported, serial_negative;
	json_t *first_name; /* as in the certificate, or its subject; or NULL */
	const char *crl;    /* of its own CA, if one was imported */
	json_t *record; /* to print; NULL unless its CA is a former issuer */
};

struct cert_page {
	json_t *certs; /* an array of rows; or NULL */
	bool filters;  /* a node of 1.0 ignores most filters */
	bool has_next; /* then the next page begins at `next` */
	uint64_t next, pruned;
	struct yes_no has_cursor; /* no: the search is complete */
	const char *cursor;
};

struct cert_page cert_page_of(const json_t *answer);
struct cert_row cert_row_of(const json_t *row);
struct cert_row cert_row_at(const json_t *rows, size_t i);

struct mesh_cert cert_row_in_mesh(const struct cert_row *c);
/* 0 if the node has given no valid time. */
uint64_t cert_row_end_s(const struct cert_row *c);
/* Is it neither expired nor revoked? */
bool cert_row_is_valid(const struct cert_row *c);

#endif
