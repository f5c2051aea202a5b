#include "ca/model/covers.h"

#include "ca/model/names.h"
#include "ca/model/scopes.h"

static uint64_t earlier(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

static bool is_ahead(uint64_t claimed_ms, uint64_t logged_ms)
{
	return claimed_ms > logged_ms && claimed_ms - logged_ms > LATE_AHEAD_MS;
}

struct cover_cert cover_cert_of(
    const struct ca_issue *i, struct span holders, uint64_t logged_ms)
{
	uint64_t ms = i->offline_ms != 0 ? i->offline_ms : logged_ms;

	return (struct cover_cert){.serial = span_of(i->serial, CA_SERIAL_LEN),
	    .issuer = span_of(i->issuer, CA_KEY_ID_LEN),
	    .uri = i->uri,
	    .holders = holders,
	    .cluster = i->cluster,
	    .profile = i->profile_name,
	    .requester = i->requester,
	    .kind = i->profile,
	    .by_agent = i->agent_uid.len != 0,
	    .exempt = i->profile == CA_PROFILE_NODE &&
		      i->uri.len + i->common_name.len == 0,
	    /* A time in the future comes from a wrong clock. */
	    .earliest_ms = is_ahead(ms, logged_ms) ? 0 : ms,
	    .latest_ms = earlier(ms, logged_ms)};
}

struct cover_receipt cover_receipt_of(
    const struct ca_entry *en, uint64_t logged_ms)
{
	uint64_t expires_ms = en->u.admin.expires_ms;
	uint64_t ms = en->offline_ms != 0 ? en->offline_ms : logged_ms;

	if (expires_ms > ms && expires_ms - ms > CA_ENVELOPE_LIFE_MAX_MS)
		ms = expires_ms - CA_ENVELOPE_LIFE_MAX_MS;
	if (is_ahead(ms, logged_ms))
		ms = logged_ms + LATE_AHEAD_MS;
	/* The expiry does not limit latest_ms, because the same wrong clock has
	 * dated the node's certificates. */
	return (struct cover_receipt){earlier(ms, expires_ms), ms};
}

struct cover_receipt cover_receipt_join(
    struct cover_receipt a, struct cover_receipt b)
{
	return (struct cover_receipt){earlier(a.earliest_ms, b.earliest_ms),
	    a.latest_ms > b.latest_ms ? a.latest_ms : b.latest_ms};
}

struct cover cover_of(const struct ca_revoke *r, struct cover_receipt at)
{
	return (struct cover){.by = r->by,
	    .reason = r->reason,
	    .what = r->by == CA_REVOKE_SERIAL
			? span_of(r->serial, CA_SERIAL_LEN)
			: r->what,
	    .select = &r->many,
	    .from_ms = at.earliest_ms,
	    .until_ms = r->by == CA_REVOKE_MANY ? at.latest_ms : COVER_NEVER};
}

void cover_widen_to_device(struct cover *c, struct span holders)
{
	if (holders.len == 1 + CA_SERIAL_LEN && holders.p[0] == 0) {
		c->by = CA_REVOKE_POD;
		c->what = holders;
	}
}

bool cover_is_timed(enum ca_revoke_by by)
{
	return by == CA_REVOKE_MANY || by == CA_REVOKE_IDENTITY ||
	       scope_is_kind(by);
}

/* ---- The rule ---- */

static bool selects(const struct ca_select *s, const struct cover_cert *cert)
{
	bool of_issuer = s->issuers_n == 0;

	for (size_t i = 0; i < s->issuers_n && !of_issuer; i++)
		of_issuer = span_eq(
		    span_of(s->issuers[i], CA_KEY_ID_LEN), cert->issuer);
	return of_issuer && cert->latest_ms >= s->since_ms &&
	       (s->cluster.len == 0 || span_eq(s->cluster, cert->cluster)) &&
	       (s->profile.len == 0 || span_eq(s->profile, cert->profile)) &&
	       (s->ns.len == 0 ||
		   span_eq(s->ns, spiffe_namespace_of(cert->uri)));
}

static bool is_among(
    const struct cover *c, const struct blockable *names, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (names[i].by == c->by && span_eq(names[i].what, c->what))
			return true;
	return false;
}

static bool names_holder(const struct cover *c, const struct cover_cert *cert)
{
	struct blockable names[BLOCKABLES];

	holders_blockables(names, cert->uri, cert->holders);
	return is_among(c, names, BLOCKABLES);
}

static bool names_scope(const struct cover *c, const struct cover_cert *cert)
{
	struct scopes s;

	scopes_of(&s, &(struct ca_issue){.profile = cert->kind,
			  .uri = cert->uri,
			  .cluster = cert->cluster,
			  .requester = cert->requester});
	return is_among(c, s.names, s.n);
}

static bool names_requester(
    const struct cover *c, const struct cover_cert *cert)
{
	if (c->by != CA_REVOKE_IDENTITY)
		return false;
	if (cert->by_agent)
		return holders_is_account(cert->requester, c->what);
	return cert->kind == CA_PROFILE_DOOR &&
	       span_eq(cert->requester, c->what);
}

bool covers(const struct cover *c, const struct cover_cert *cert)
{
	if (c->by == CA_REVOKE_SERIAL)
		return span_eq(c->what, cert->serial);
	if (cert->exempt || cert->earliest_ms > c->until_ms)
		return false;
	if (c->by == CA_REVOKE_MANY)
		return selects(c->select, cert);
	if (names_holder(c, cert))
		return true;
	/* Otherwise a block covers only what it would have refused. */
	if (cert->latest_ms < c->from_ms)
		return false;
	return scope_is_kind(c->by) ? names_scope(c, cert)
				    : names_requester(c, cert);
}
