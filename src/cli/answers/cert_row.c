#include "cli/answers/cert_row.h"

#include <string.h>

#include "base/clock.h"
#include "base/values.h"
#include "cli/answers/reading.h"

struct cert_page cert_page_of(const json_t *answer)
{
	struct yes_no incomplete = said_of(answer, "incomplete");

	return (struct cert_page){
	    .certs = value_of(answer, "certs", JSON_ARRAY),
	    .filters = incomplete.yes || incomplete.no,
	    .has_next = said_has(answer, "next", JSON_INTEGER).yes,
	    .next = number_of(answer, "next"),
	    .pruned = number_of(answer, "pruned"),
	    .has_cursor = said_has(answer, "cursor", JSON_STRING),
	    .cursor = text_of(answer, "cursor")};
}

static json_t *names_of(const json_t *row)
{
	static const char *const kinds[] = {
	    "uri", "dns", "ip", "emails", "names"};

	for (size_t i = 0; i < sizeof(kinds) / sizeof(*kinds); i++) {
		json_t *name = json_object_get(row, kinds[i]);

		if (json_string_length(name) + json_array_size(name) > 0)
			return name;
	}
	return json_object_get(row, "subject");
}

struct cert_row cert_row_of(const json_t *row)
{
	const json_t *revoked = value_of(row, "revoked", JSON_OBJECT);
	const json_t *holders = value_of(row, "holders", JSON_OBJECT);
	const json_t *shown = json_object_get(row, "enforcement");
	json_t *first = json_array_get(json_object_get(row, "names"), 0);

	return (struct cert_row){
	    .serial = text_of(row, "serial"),
	    .issuer = text_of(row, "issuer"),
	    .issuer_name = text_of(row, "issuer_name"),
	    .pem = text_of(row, "pem"),
	    .issuer_pem = text_of(row, "issuer_pem"),
	    .uri = text_of(row, "uri"),
	    .cluster = text_of(row, "cluster"),
	    .profile = text_of(row, "profile"),
	    .door = text_of(row, "door"),
	    .via = text_of(row, "via"),
	    .pod_name = text_of(row, "pod_name"),
	    .pod_uid = text_of(row, "pod_uid"),
	    .agent_name = text_of(row, "agent_name"),
	    .agent_uid = text_of(row, "agent_uid"),
	    .machine = text_of(row, "machine"),
	    .state = text_of(row, "state"),
	    .time = text_of(row, "time"),
	    .not_before = text_of(row, "not_before"),
	    .not_after = text_of(row, "not_after"),
	    .offline = text_of(row, "offline"),
	    .crl = text_of(row, "crl"),
	    .names = names_of(row),
	    .logged = said_has(row, "index", JSON_INTEGER).yes,
	    .index = number_of(row, "index"),
	    .shared = said_of(row, "shared"),
	    .issuer_revoked = said_of(row, "issuer_revoked"),
	    .is_revoked = revoked != NULL,
	    .revoked = {.time = text_of(revoked, "time"),
		.reason = text_of(revoked, "reason"),
		.what = text_of(revoked, "what"),
		.by = json_object_get(revoked, "by"),
		.index = number_of(revoked, "index"),
		.logged = said_of(revoked, "logged")},
	    .inherits = holders != NULL,
	    .inherited = {.machine = text_of(holders, "machine"),
		.pod_uid = text_of(holders, "pod_uid"),
		.agent_uid = text_of(holders, "agent_uid")},
	    .shown_by = number_of(shown, "id"),
	    .shown_at = number_of(shown, "applied"),
	    .imported = said_of(row, "imported").yes,
	    .first_name =
		first != NULL ? first : json_object_get(row, "subject"),
	    .serial_negative = said_of(row, "serial_negative").yes,
	    .record = value_of(row, "record", JSON_OBJECT),
	};
}

struct cert_row cert_row_at(const json_t *rows, size_t i)
{
	return cert_row_of(json_array_get(rows, i));
}

uint64_t cert_row_end_s(const struct cert_row *c)
{
	uint64_t ms = 0;

	return time_read(span_str(c->not_after), &ms) ? ms / 1000 : 0;
}

struct mesh_cert cert_row_in_mesh(const struct cert_row *c)
{
	/* One that was issued offline is older than its record. */
	const char *issued = c->offline[0] != '\0' ? c->offline : c->time;
	uint64_t ms;

	return (struct mesh_cert){.cluster = span_str(c->cluster),
	    .uri = span_str(c->uri),
	    .pod = span_str(c->pod_name[0] != '\0' ? c->pod_name : c->machine),
	    .ztunnel = span_str(c->agent_name),
	    .issuer = c->issuer,
	    .issued_ms = time_read(span_str(issued), &ms) ? ms : 0,
	    .until_s = cert_row_end_s(c),
	    .revoked = c->is_revoked,
	    .by_token = strcmp(c->via, "cert") != 0 && c->offline[0] == '\0'};
}

bool cert_row_is_valid(const struct cert_row *c)
{
	return !c->is_revoked && cert_row_end_s(c) >= clock_unix_ms() / 1000;
}
