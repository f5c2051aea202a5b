/* issue.c -- the record of a certificate. */
#include "base/network.h"
#include "ca/model/holders.h"
#include "ca/model/names.h"
#include "ca/model/subject.h"
#include "ca/model/words.h"
#include "json/json.h"

static const char *profile_name(enum ca_leaf_profile p)
{
	switch (p) {
	case CA_PROFILE_WORKLOAD: return "workload";
	case CA_PROFILE_NODE: return "node";
	case CA_PROFILE_NAMED: return "named";
	case CA_PROFILE_DOOR: return "door";
	}
	return "unknown";
}

static json_t *ips_json(const struct ca_issue *i)
{
	json_t *list = json_array();
	char text[48];

	for (size_t k = 0; k < i->ip_n; k++)
		json_array_append_new(
		    list, json_string(octets_text(i->ip[k], text)));
	return list;
}

static void subject_json(json_t *o, const struct ca_issue *i)
{
	json_t *emails = json_array();
	struct buf text = {0};

	subject_add_text(&text, i);
	json_set(o, "subject", text.failed ? NULL : json_span(buf_span(&text)));
	buf_free(&text);
	for (struct span rest = i->emails; rest.len > 0;)
		json_array_append_new(
		    emails, json_span(name_next_part(&rest, ',')));
	json_set(o, "emails", emails);
	json_set(o, "key_usages", json_words(key_usage_words, i->key_usages));
}

static void requester_json(json_t *o, const struct ca_issue *i)
{
	json_set(o, "via", json_string(via_word(i->via)));
	json_set(o, "cluster", json_span(i->cluster));
	json_set(o, "requester", json_span(i->requester));
	json_set(o, "pod_name", json_span(i->pod_name));
	json_set(o, "pod_uid", json_span(i->pod_uid));
	json_set(o, "machine", json_span(i->machine));
	json_set(o, "agent_name", json_span(i->agent_name));
	json_set(o, "agent_uid", json_span(i->agent_uid));
	json_set(o, "shared", json_boolean(holders_share(i)));
	json_set(o, "offline",
	    i->offline_ms != 0 ? json_time_ms(i->offline_ms) : json_null());
	json_set(o, "parent",
	    i->has_parent ? json_hex(i->parent, sizeof(i->parent))
			  : json_null());
}

json_t *json_issue(const struct ca_record *rec, const struct ca_issue *i)
{
	json_t *o = json_object();
	uint8_t boot[8];
	char word[WORDS_MAX];

	put_u64be(boot, i->signer_boot); /* random: more than a JSON number */
	json_set(o, "index", json_u64(rec->index));
	json_set(o, "time", json_time_ms(rec->time_ms));
	json_set(o, "serial", json_hex(i->serial, sizeof(i->serial)));
	json_set(o, "issuer", json_hex(i->issuer, sizeof(i->issuer)));
	json_set(o, "profile", json_string(profile_name(i->profile)));
	json_set(o, "uri", json_span(i->uri));
	json_set(o, "dns", json_spans(i->dns, i->dns_n));
	json_set(o, "ip", ips_json(i));
	json_set(o, "key",
	    json_string(words_text(key_words, ca_key_kind(i->spki), word)));
	if (i->profile == CA_PROFILE_DOOR) {
		json_set(o, "door",
		    json_string(words_text(door_words, i->door, word)));
		json_set(o, "profile_name", json_span(i->profile_name));
		json_set(o, "usages", json_words(usage_words, i->usages));
	}
	if (i->key_usages != 0)
		subject_json(o, i);
	json_set(o, "not_before", json_time_s(i->not_before_s));
	json_set(o, "not_after", json_time_s(i->not_after_s));
	requester_json(o, i);
	json_set(o, "signer_boot", json_hex(boot, sizeof(boot)));
	json_set(o, "signer_seq", json_u64(i->signer_seq));
	return o;
}

const char *outcome_name(enum ca_outcome o)
{
	static const char *const names[CA_OUTCOMES] = {"ok", "repeated",
	    "bad format", "not first", "bad signature", "not an operator",
	    "expired", "replayed", "wrong domain", "conflict", "not found",
	    "serial used", "issuer not active", "policy changed", "not allowed",
	    "blocked", "parent revoked", "quota", "node id used", "?", "stale",
	    "skipped"};

	return o < CA_OUTCOMES ? names[o] : "?";
}
