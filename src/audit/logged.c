/* logged.c -- the log's records as events.  Nothing is queued for anybody: the
 * log is the queue, and each reader has a cursor. */
#include <stdlib.h>
#include <string.h>

#include "audit/acts.h"
#include "audit/internal.h"
#include "base/network.h"
#include "base/shown.h"
#include "base/text.h"
#include "ca/apply/custody.h"
#include "ca/model/names.h"
#include "ca/model/subject.h"
#include "ca/model/words.h"
#include "wire/wire.h"
#include "pki/foreign/upstream_crl.h"

#define PART_BYTES (1024 * 1024)

/* ---- One entry ---- */

static void tell_issue(
    struct audit_event *ev, const struct ca_record *r, const struct ca_issue *i)
{
	char serial[2 * CA_SERIAL_LEN + 1], address[48], shown[TEXT_SHOWN_MAX];

	hex_encode(serial, i->serial, CA_SERIAL_LEN);
	ev->type = r->outcome == CA_OK ? AUDIT_ISSUED : AUDIT_NOT_ISSUED;
	json_decref(ev->data);
	ev->data = json_issue(r, i);
	buf_printf(&ev->message, "%.12s for ", serial);
	if (i->uri.len > 0)
		buf_add_span(&ev->message, i->uri);
	else if (i->profile != CA_PROFILE_DOOR)
		buf_add_str(&ev->message, "a node's API");
	else if (i->dns_n > 0)
		buf_add_span(&ev->message, i->dns[0]);
	else if (i->ip_n > 0)
		buf_add_str(&ev->message, octets_text(i->ip[0], address));
	else
		buf_add_str(
		    &ev->message, text_shown(shown, subject_first_name(i)));
}

static void tell_acme(struct audit_event *ev, const struct ca_acme *a)
{
	char id[2 * CA_ACME_ID_LEN + 1];

	hex_encode(id, a->account, CA_ACME_ID_LEN);
	json_set(ev->data, "account", json_string(id));
	buf_printf(&ev->message, "ACME account %s: %s", id,
	    a->step == CA_ACME_ACCOUNT ? "created or updated"
	    : a->step == CA_ACME_ORDER ? "new order"
				       : "challenge result");
}

static void tell_withdraw(struct audit_event *ev, const struct ca_withdraw *w)
{
	char serial[2 * CA_SERIAL_LEN + 1], door[WORDS_MAX];

	hex_encode(serial, w->serial, CA_SERIAL_LEN);
	json_set(ev->data, "serial", json_string(serial));
	json_set(ev->data, "reason", json_string(ca_reason_name(w->reason)));
	json_set(ev->data, "door",
	    json_string(words_text(door_words, w->door, door)));
	json_set(ev->data, "profile_name", json_span(w->profile_name));
	json_set(ev->data, "requester", json_span(w->requester));
	buf_printf(&ev->message, "%.12s revoked by %.*s", serial,
	    SPAN_ARG(w->requester));
}

static void tell_logout(struct audit_event *ev, const struct ca_logout *l)
{
	json_set(ev->data, "profile_name", json_span(l->profile_name));
	json_set(ev->data, "requester", json_span(l->requester));
	buf_printf(&ev->message, "a Vault token of %.*s is revoked",
	    SPAN_ARG(l->requester));
}

static void tell_envelope(
    struct audit_event *ev, bool applied, const struct ca_envelope *env)
{
	ev->type = applied ? AUDIT_ORDERED : AUDIT_NOT_ORDERED;
	for (size_t i = 0; applied && i < env->commands_n; i++)
		if (env->commands[i].kind == CA_ADMIN_REVOKE ||
		    env->commands[i].kind == CA_ADMIN_REVOKE_ISSUER)
			ev->type = AUDIT_REVOKED;
	acts_text(&ev->message, env);
}

static void tell_crl(struct audit_event *ev, const uint8_t *issuer,
    uint64_t number, const char *what)
{
	char hex[2 * CA_KEY_ID_LEN + 1];

	hex_encode(hex, issuer, CA_KEY_ID_LEN);
	json_set(ev->data, "issuer", json_string(hex));
	json_set(ev->data, "number", json_u64(number));
	buf_printf(&ev->message, "%s of CRL %llu of issuer %.12s", what,
	    (unsigned long long)number, hex);
}

static void tell_member(
    struct audit_event *ev, bool applied, const struct ca_set_member *s)
{
	const char *state = s->to == CA_MEMBER_VOTER     ? "voter"
			    : s->to == CA_MEMBER_LEARNER ? "learner"
							 : "removed";

	ev->type = applied && s->node != 0 ? AUDIT_MEMBER : AUDIT_ENTRY;
	if (s->node == 0) {
		buf_add_str(&ev->message, "the members stay as they are");
		return;
	}
	json_set(ev->data, "member", json_u64(s->node));
	json_set(ev->data, "state", json_string(state));
	buf_printf(
	    &ev->message, "node %llu: %s", (unsigned long long)s->node, state);
}

static void tell_responder(struct audit_event *ev, const struct ca_responder *r)
{
	buf_printf(&ev->message, "the OCSP key of node %llu",
	    (unsigned long long)r->node);
	if (r->not_after_s == 0)
		return;
	buf_add_str(&ev->message, " is certified");
	json_set(ev->data, "issuer", json_hex(r->issuer, CA_KEY_ID_LEN));
	json_set(ev->data, "not_after", json_time_s(r->not_after_s));
}

static void tell_share(struct audit_event *ev, const struct ca_share *s)
{
	json_set(ev->data, "issuer", json_hex(s->issuer, CA_KEY_ID_LEN));
	if (ca_share_is_recovery(s->to)) {
		buf_printf(&ev->message,
		    "the shared issuer's key, encrypted by node %llu for the "
		    "recovery key",
		    (unsigned long long)s->from);
		return;
	}
	json_set(ev->data, "member", json_u64(s->to));
	if (s->from == s->to)
		buf_printf(&ev->message,
		    "node %llu has the shared issuer's key",
		    (unsigned long long)s->to);
	else
		buf_printf(&ev->message,
		    "the shared issuer's key, encrypted by node %llu for node "
		    "%llu",
		    (unsigned long long)s->from, (unsigned long long)s->to);
}

static void tell_whole_crl(
    struct audit_event *ev, struct span der, const char *what)
{
	struct pki_summary crl;
	uint8_t sum[SHA256_LEN];

	pki_crl_summary(der, &crl);
	sha256_of(sum, der);
	json_set(ev->data, "ca", json_string(crl.name));
	json_set(ev->data, "this_update", json_time_s(crl.from_s));
	json_set(ev->data, "next_update", json_time_s(crl.until_s));
	json_set(ev->data, "sha256", json_hex(sum, sizeof(sum)));
	buf_printf(&ev->message, "%s \"%s\"", what, crl.name);
}

static void tell_sighting(
    struct audit_event *ev, bool applied, const struct ca_sighting *s)
{
	json_t *roots = json_array();
	char shown[TEXT_SHOWN_MAX];
	uint8_t sum[SHA256_LEN];

	ev->type = applied ? AUDIT_SIGHTING : AUDIT_ENTRY;
	for (size_t i = 0; i < s->served.certs_n; i++) {
		sha256_of(sum, s->served.certs[i]);
		json_array_append_new(roots, json_hex(sum, sizeof(sum)));
	}
	json_set(ev->data, "domain", json_span(s->trust_domain));
	json_set(ev->data, "member", json_u64(s->node));
	json_set(ev->data, "roots", roots);
	buf_printf(&ev->message, "node %llu fetched %zu %s of %s",
	    (unsigned long long)s->node, s->served.certs_n,
	    s->served.certs_n == 1 ? "root" : "roots",
	    text_shown(shown, s->trust_domain));
}

static void tell_kind(struct audit_event *ev, const struct ca_record *r,
    const struct ca_entry *en)
{
	bool applied = r->outcome == CA_OK;

	switch (en->kind) {
	case CA_ISSUE: tell_issue(ev, r, &en->u.issue); break;
	case CA_ADMIN: tell_envelope(ev, applied, &en->u.admin); break;
	case CA_GENESIS:
		ev->type = applied ? AUDIT_ORDERED : AUDIT_NOT_ORDERED;
		buf_add_str(&ev->message, "trust domain created");
		break;
	case CA_SET_MEMBER:
		tell_member(ev, applied, &en->u.set_member);
		break;
	case CA_FREEZE_CRL:
		tell_crl(ev, en->u.freeze_crl.issuer, en->u.freeze_crl.number,
		    "content");
		break;
	case CA_SIGN_CRL:
		ev->type = applied ? AUDIT_CRL : AUDIT_ENTRY;
		tell_crl(ev, en->u.sign_crl.issuer, en->u.sign_crl.number,
		    "signature");
		break;
	case CA_ACME: tell_acme(ev, &en->u.acme); break;
	case CA_WITHDRAW:
		ev->type = applied ? AUDIT_WITHDRAWN : AUDIT_ENTRY;
		tell_withdraw(ev, &en->u.withdraw);
		break;
	case CA_IMPORT:
		buf_add_str(&ev->message, "a batch of imported certificates");
		break;
	case CA_UPSTREAM_CRL:
		ev->type = applied ? AUDIT_CORPORATE_CRL : AUDIT_ENTRY;
		tell_whole_crl(
		    ev, en->u.upstream_crl, "a CRL of the corporate CA");
		break;
	case CA_OFFLINE_CRL:
		tell_whole_crl(ev, en->u.offline_crl,
		    "a CRL that was signed without a quorum by");
		break;
	case CA_RESPONDER: tell_responder(ev, &en->u.responder); break;
	case CA_LOGOUT: tell_logout(ev, &en->u.logout); break;
	case CA_SHARE: tell_share(ev, &en->u.share); break;
	case CA_SIGHTING: tell_sighting(ev, applied, &en->u.sighting); break;
	case CA_MARK: buf_add_str(&ev->message, "a mark"); break;
	}
	/* What was proposed twice was neither done twice, nor refused. */
	if (r->outcome == CA_REPEATED || r->outcome == CA_REPLAYED)
		ev->type = AUDIT_ENTRY;
	if (en->proposer != 0)
		json_set(ev->data, "node", json_u64(en->proposer));
}

/* The record does not say so.  The state does, until the certificate expires.
 */
static bool revoked_at_merge(
    const struct ca *ca, const struct ca_record *r, const struct ca_issue *i)
{
	struct ca_revoked revoked;

	return ca != NULL && r->outcome == CA_OK &&
	       ca_revoked_get(ca, i->issuer, i->serial, &revoked, NULL) ==
		   E_OK &&
	       revoked.revoked_s == r->time_ms / 1000;
}

/* What a node journaled without a quorum, and the merge brought into the log.
 */
static void tell_offline(struct audit_event *ev, const struct ca *ca,
    const struct ca_record *r, const struct ca_entry *en)
{
	bool issue = en->kind == CA_ISSUE;
	uint64_t ms = issue ? en->u.issue.offline_ms : en->offline_ms;
	char time[32];

	if (ms == 0)
		return;
	time_text_s(time, ms / 1000);
	json_set(ev->data, "offline", json_time_ms(ms));
	buf_printf(&ev->message, "; %s offline at %s",
	    issue ? "issued" : "received", time);
	if (!issue || !revoked_at_merge(ca, r, &en->u.issue))
		return;
	json_set(ev->data, "revoked_at_merge", json_true());
	buf_add_str(&ev->message, ", and revoked at the merge");
}

/* Only of what was applied: else anybody could have written those signers. */
static void add_acts(
    struct audit_event *ev, const struct ca_view *v, const struct ca_logged *l)
{
	const struct ca_trust_entry t = {
	    l->record.index, l->record.time_ms, l->record.raw};
	json_t *acts = json_array(), *name;
	size_t i;

	ev->message.failed |= acts_add(acts, v, &t, l->revoked, NULL) != E_OK;
	json_array_foreach(
	    json_object_get(json_array_get(acts, 0), "by"), i, name)
	{
		buf_printf(&ev->message, "%s%s", i == 0 ? "; by " : ", ",
		    json_string_value(name));
	}
	json_set(ev->data, "acts", acts);
	if (ev->type == AUDIT_REVOKED)
		json_set(ev->data, "count", json_u64(l->revoked));
}

static void tell_record(struct audit_event *ev, const struct ca *ca,
    const struct ca_view *v, const struct ca_logged *l)
{
	const struct ca_record *r = &l->record;
	struct ca_entry *en = malloc(sizeof(*en));
	struct wire_memory *mem = NULL;
	enum code rc = en == NULL ? E_NOMEM : E_INVAL;

	/* One that was skipped may end whoever looks at it. */
	if (en != NULL && r->outcome != CA_SKIPPED)
		rc = wire_entry_decode(r->raw, en, &mem, NULL);
	if (rc == E_OK) {
		tell_kind(ev, r, en);
		tell_offline(ev, ca, r, en);
	} else {
		buf_printf(&ev->message, "%zu bytes", r->raw.len);
	}
	ev->message.failed |= rc == E_NOMEM;
	wire_free(mem);
	free(en);
	if (ev->type == AUDIT_ORDERED || ev->type == AUDIT_REVOKED)
		add_acts(ev, v, l);
	if (r->outcome != CA_OK)
		buf_printf(&ev->message, " (%s)", outcome_name(r->outcome));
	json_set(ev->data, "outcome", json_string(outcome_name(r->outcome)));
}

/* A log that was restored has other entries at the same indexes. */
static const char *hash_of(
    const struct ca_logged *l, char out[AUDIT_HASH_DIGITS + 1])
{
	uint8_t sum[SHA256_LEN];

	sha256_of(sum, l->row);
	hex_encode(out, sum, AUDIT_HASH_DIGITS / 2);
	return out;
}

/* ca may be NULL. */
static json_t *event_of(
    const struct ca *ca, const struct ca_view *v, const struct ca_logged *l)
{
	struct audit_event ev = {.type = AUDIT_ENTRY,
	    .time_ms = l->record.time_ms,
	    .data = json_object()};
	char hex[AUDIT_HASH_DIGITS + 1];

	hash_of(l, hex);
	snprintf(ev.id, sizeof(ev.id), "%llu-%s",
	    (unsigned long long)l->record.index, hex);
	if (l->pruned == 0) {
		tell_record(&ev, ca, v, l);
	} else {
		ev.type = AUDIT_PRUNED;
		json_set(ev.data, "count", json_u64(l->pruned));
		buf_printf(&ev.message, "%llu entries were pruned",
		    (unsigned long long)l->pruned);
	}
	json_set(ev.data, "index", json_u64(l->record.index));
	json_set(ev.data, "leaf", json_u64(l->record.leaf));
	return audit_event_end(&ev, v->trust_domain);
}

json_t *audit_event_of(const struct ca_view *v, const struct ca_logged *l)
{
	return event_of(NULL, v, l);
}

/* ---- One after the other ---- */

const char *audit_cursor_text(
    const struct audit_cursor *c, char out[AUDIT_CURSOR_MAX])
{
	char root[2 * SHA256_LEN + 1];

	hex_encode(root, c->root, SHA256_LEN);
	if (c->leaves == 0)
		snprintf(out, AUDIT_CURSOR_MAX, "%llu%s%s",
		    (unsigned long long)c->index, c->hash[0] != '\0' ? "-" : "",
		    c->hash);
	else
		snprintf(out, AUDIT_CURSOR_MAX, "%llu.%llu.%s",
		    (unsigned long long)c->index, (unsigned long long)c->leaves,
		    root);
	return out;
}

static bool read_hex(struct span text, uint8_t *out, size_t len)
{
	char hex[2 * SHA256_LEN + 1] = "";

	if (text.len != 2 * len)
		return false;
	memcpy(hex, text.p, text.len);
	return hex_decode(out, len, hex, NULL) == E_OK;
}

bool audit_cursor_read(struct span text, struct audit_cursor *out)
{
	uint8_t hash[AUDIT_HASH_DIGITS / 2];
	struct span id = text;

	*out = (struct audit_cursor){0};
	if (decimal_read(text, &out->index))
		return true;
	if (decimal_read(name_next_part(&id, '-'), &out->index) &&
	    read_hex(id, hash, sizeof(hash))) {
		hex_encode(out->hash, hash, sizeof(hash));
		return true;
	}
	return decimal_read(name_next_part(&text, '.'), &out->index) &&
	       decimal_read(name_next_part(&text, '.'), &out->leaves) &&
	       read_hex(text, out->root, SHA256_LEN);
}

/* This log's cursor at that index. */
static enum code cursor_at(const struct ca *ca, uint64_t index,
    struct audit_cursor *out, struct err *e)
{
	struct ca_logged next;
	struct ca_head head;
	enum code rc = ca_logged_next(ca, index, &next, e);

	*out = (struct audit_cursor){.index = index};
	if (rc == E_OK)
		out->leaves = next.record.leaf;
	else if (rc == E_NOTFOUND && (rc = ca_head(ca, &head, e)) == E_OK)
		out->leaves = head.tree_size;
	return rc == E_OK ? tlog_root(ca, out->leaves, out->root, e) : rc;
}

/* Of what was pruned nobody can tell any more. */
static enum code find_event(
    const struct ca *ca, const struct audit_cursor *at, struct err *e)
{
	char hash[AUDIT_HASH_DIGITS + 1];
	struct ca_logged l;
	enum code rc;

	if (at->hash[0] == '\0' || at->index <= ca_pruned(ca))
		return E_OK;
	rc = ca_logged_next(ca, at->index - 1, &l, e);
	return rc == E_OK && strcmp(hash_of(&l, hash), at->hash) != 0
		   ? E_NOTFOUND
		   : rc;
}

/* From now on *at names this log. */
static enum code goes_on_from(
    const struct ca *ca, struct audit_cursor *at, struct err *e)
{
	struct audit_cursor here;
	enum code rc;

	if (ca_applied(ca) < at->index)
		return err_set(e, E_STALE,
		    "its log ends at index %llu, before %llu",
		    (unsigned long long)ca_applied(ca),
		    (unsigned long long)at->index);
	if (at->index == 0 && at->leaves == 0)
		return E_OK;
	if ((rc = cursor_at(ca, at->index, &here, e)) != E_OK)
		return rc;
	if (at->leaves == 0 ? (rc = find_event(ca, at, e)) == E_NOTFOUND
			    : memcmp(here.root, at->root, SHA256_LEN) != 0)
		return err_set(e, E_CONFLICT,
		    "up to index %llu, its log differs from the one that was "
		    "read before",
		    (unsigned long long)at->index);
	if (rc == E_OK)
		*at = here;
	return rc;
}

enum code audit_logged(json_t *events, size_t max, const struct ca *ca,
    const struct ca_view *v, struct audit_cursor *at, struct err *e)
{
	struct ca_logged l;
	size_t bytes = 0;
	enum code rc = goes_on_from(ca, at, e);

	while (rc == E_OK && json_array_size(events) < max &&
	       bytes < PART_BYTES &&
	       (rc = ca_logged_next(ca, at->index, &l, e)) == E_OK) {
		if (json_array_append_new(events, event_of(ca, v, &l)) != 0)
			return err_nomem(e);
		at->index = l.record.index;
		at->leaves = l.record.leaf + (l.pruned > 0 ? l.pruned : 1);
		bytes += l.row.len;
	}
	if (rc != E_OK && rc != E_NOTFOUND)
		return rc;
	return bytes == 0 ? E_OK : tlog_root(ca, at->leaves, at->root, e);
}
