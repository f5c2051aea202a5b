/* Only operators write BUNDLE, so a replay of trust still gives that table.
 * Sightings write POLLED, which the view lays over it. */
#include "ca/apply/federation.h"

#include <string.h>

#include "ca/apply/standing.h"
#include "ca/internal.h"

#define HOUR_MS (3600 * 1000ULL)
#define SCHEME "spiffe://"

/* ---- Endpoints ---- */

/* SPIFFE-ID §2.2 */
static bool is_segment(struct span s)
{
	for (size_t i = 0; i < s.len; i++) {
		uint8_t c = s.p[i];

		if ((c < 'a' || c > 'z') && (c < 'A' || c > 'Z') &&
		    (c < '0' || c > '9') && c != '.' && c != '-' && c != '_')
			return false;
	}
	return s.len > 0 && !span_eq_str(s, ".") && !span_eq_str(s, "..");
}

struct span ca_endpoint_domain(const struct ca_endpoint *p)
{
	size_t skip = strlen(SCHEME);
	struct span rest, domain;

	if (p->id.len <= skip || p->id.len > CA_URI_MAX ||
	    memcmp(p->id.p, SCHEME, skip) != 0 || p->id.p[p->id.len - 1] == '/')
		return SPAN_EMPTY;
	rest = span_of(p->id.p + skip, p->id.len - skip);
	domain = name_next_part(&rest, '/');
	do {
		if (!is_segment(name_next_part(&rest, '/')))
			return SPAN_EMPTY;
	} while (rest.len > 0);
	return name_check_domain(domain, NULL) == E_OK ? domain : SPAN_EMPTY;
}

bool ca_endpoint_counts(const struct ca_endpoint *p, const struct ca_node *n)
{
	return n != NULL && !n->removed &&
	       (p->node != 0 ? n->id == p->node : n->member == CA_MEMBER_VOTER);
}

/* SPIFFE Federation §5.2.2.2 */
static enum code check_id(
    const struct ca_view *v, const struct ca_bundle *b, struct err *e)
{
	struct span domain = ca_endpoint_domain(&b->endpoint);

	if (domain.len == 0)
		return err_set(e, E_INVAL,
		    "the endpoint ID is not a SPIFFE ID with a path, such as "
		    "spiffe://spire.example/spire/server");
	if (b->endpoint.cas_n > 0)
		return err_set(
		    e, E_INVAL, "--ca-file is only for the profile https_web");
	if (span_eq(domain, v->trust_domain) ||
	    ca_bundle_exists(ca_view_bundle(v, domain)))
		return E_OK;
	if (!span_eq(domain, b->trust_domain))
		return err_set(e, E_INVAL,
		    "the endpoint ID is in trust domain %.*s; federate with "
		    "that one first",
		    SPAN_ARG(domain));
	return b->certs_n > 0
		   ? E_OK
		   : err_set(e, E_INVAL,
			 "https_spiffe needs that trust domain's current roots "
			 "for the first connection; give them with --bundle");
}

/* Signers read it.  Apply does not depend on url_parse, which may come to
 * accept more; the command and the nodes call that. */
static bool is_https(struct span url)
{
	for (size_t i = 0; i < url.len; i++)
		if (url.p[i] <= ' ' || url.p[i] > '~')
			return false;
	return url.len > 8 && memcmp(url.p, "https://", 8) == 0;
}

enum code ca_endpoint_check(
    const struct ca_view *v, const struct ca_bundle *b, struct err *e)
{
	const struct ca_endpoint *p = &b->endpoint;
	size_t others = 0;

	if (span_eq(b->trust_domain, v->trust_domain))
		return err_set(e, E_INVAL,
		    "this trust domain's own roots cannot come from a URL");
	if (!is_https(p->url))
		return err_set(
		    e, E_INVAL, "a bundle endpoint needs an https URL");
	if (p->node != 0 && !ca_endpoint_counts(p, ca_view_node(v, p->node)))
		return err_set(e, E_INVAL,
		    "there is no node %llu; see `quorate member list`",
		    (unsigned long long)p->node);
	for (size_t i = 0; i < v->bundles_n; i++)
		others += ca_bundle_is_polled(&v->bundles[i]) &&
			  !span_eq(v->bundles[i].trust_domain, b->trust_domain);
	if (others >= CA_ENDPOINTS_MAX)
		return err_set(e, E_INVAL,
		    "at most %d trust domains can be polled; remove one first",
		    CA_ENDPOINTS_MAX);
	return p->id.len > 0 ? check_id(v, b, e) : E_OK;
}

static enum code put_polled(
    struct ca *ca, const struct ca_polled *p, struct err *e)
{
	uint8_t key[SHA256_LEN];

	sha256_of(key, p->trust_domain);
	return view_put(
	    ca, CA_T_POLLED, span_of(key, sizeof(key)), row_polled, p, e);
}

enum code federation_put_bundle(struct ca *ca, const struct ca_view *v,
    const struct ca_bundle *b, struct err *e)
{
	struct ca_polled p = *ca_view_polled(v, b->trust_domain);
	/* An endpoint without roots keeps those that are in force. */
	bool keeps = ca_bundle_is_polled(b) && b->certs_n == 0;
	bool was_polled =
	    ca_bundle_is_polled(ca_view_bundle(v, b->trust_domain));
	struct ca_bundle row = *b;
	enum code rc = keeps ? state_get_row(ca, CA_T_BUNDLE, b->trust_domain,
				   row_bundle, &row, e)
			     : E_OK;

	if (rc != E_OK && rc != E_NOTFOUND)
		return rc;
	row.endpoint = b->endpoint;
	row.sequence = b->sequence - p.changes;
	row.changed_ms = b->changed_ms;
	if ((rc = put_bundle(ca, &row, e)) != E_OK ||
	    (p.trust_domain.len == 0 && !was_polled))
		return rc;
	p.trust_domain = b->trust_domain;
	p.state = keeps && p.state != CA_POLLED_NONE ? CA_POLLED_KEPT
						     : CA_POLLED_NONE;
	p.served.certs_n = keeps ? p.served.certs_n : 0;
	p.served.sequence = 0;
	/* A new time makes each node forget the roots that it has followed. */
	if (!keeps)
		p.changed_ms = b->changed_ms;
	p.votes_n = 0;
	return put_polled(ca, &p, e);
}

/* ---- Votes ---- */

static void hash_roots(uint8_t out[SHA256_LEN], const struct ca_served *s)
{
	struct sha256 h;

	sha256_init(&h);
	for (size_t i = 0; i < s->certs_n; i++) {
		sha256_of(out, s->certs[i]);
		sha256_add(&h, out, SHA256_LEN);
	}
	sha256_end(&h, out);
}

/* Zeroes if there is none. */
static struct ca_vote last_vote(const struct ca_polled *p, uint64_t node)
{
	for (size_t i = 0; i < p->votes_n; i++)
		if (p->votes[i].node == node)
			return p->votes[i];
	return (struct ca_vote){0};
}

static struct ca_vote vote_of(
    const struct ca_polled *p, const struct ca_sighting *s)
{
	struct ca_vote last = last_vote(p, s->node);
	struct ca_vote vote = {.node = s->node,
	    .time_ms = s->time_ms,
	    .base = s->base,
	    .sequence = s->served.sequence,
	    .in_hour = 1};

	if (last.time_ms / HOUR_MS == s->time_ms / HOUR_MS)
		vote.in_hour += last.in_hour;
	hash_roots(vote.roots, &s->served);
	return vote;
}

static bool stands(const struct ca_vote *vote, uint64_t base, uint64_t now_ms)
{
	return vote->base == base && vote->time_ms <= now_ms &&
	       now_ms - vote->time_ms < CA_SIGHTING_LIFE_MS;
}

/* Does s complete a majority?  *sequence is the lowest of those who agree: with
 * the highest, one node could block every later bundle. */
static bool decides(const struct ca_view *v, const struct ca_sighting *s,
    uint64_t now_ms, uint64_t *sequence)
{
	const struct ca_bundle *b = ca_view_bundle(v, s->trust_domain);
	const struct ca_polled *p = ca_view_polled(v, s->trust_domain);
	const struct ca_vote own = vote_of(p, s);
	size_t all = 0, agree = 0;

	*sequence = own.sequence;
	for (size_t i = 0; i < v->nodes_n; i++) {
		uint64_t id = v->nodes[i].id;
		struct ca_vote vote = id == s->node ? own : last_vote(p, id);

		if (!ca_endpoint_counts(&b->endpoint, &v->nodes[i]))
			continue;
		/* A suspension must not lower the majority. */
		all++;
		if (!ca_log_grants(v, id, CA_IS_TRUSTED) ||
		    !stands(&vote, s->base, now_ms) ||
		    memcmp(vote.roots, own.roots, SHA256_LEN) != 0)
			continue;
		agree++;
		if (vote.sequence < *sequence)
			*sequence = vote.sequence;
	}
	return agree > all / 2;
}

/* ---- Sightings ---- */

/* A restored log can reach the same base again, but not at the same time. */
bool ca_sighting_input(
    struct buf *out, const struct ca_bundle *b, const struct ca_sighting *s)
{
	uint8_t roots[SHA256_LEN];

	hash_roots(roots, &s->served);
	return buf_add_str(out, "quorate bundle sighting v1") &&
	       buf_add_u8(out, 0) && buf_add_u64be(out, s->node) &&
	       buf_add_u64be(out, s->time_ms) && buf_add_u64be(out, s->base) &&
	       buf_add_u64be(out, b->changed_ms) &&
	       buf_add_u64be(out, s->served.sequence) &&
	       buf_add(out, roots, sizeof(roots)) &&
	       buf_add_span(out, s->trust_domain);
}

bool ca_sighting_in_force(const struct ca_view *v, const struct ca_sighting *s)
{
	const struct ca_polled *p = ca_view_polled(v, s->trust_domain);
	bool same = p->state == CA_POLLED_AGREED &&
		    p->served.certs_n == s->served.certs_n;

	for (size_t i = 0; same && i < s->served.certs_n; i++)
		same = span_eq(p->served.certs[i], s->served.certs[i]);
	return same;
}

/* A sighting of the roots in force retracts the node's vote for others.  The
 * same vote again is news only if it now decides, because voters have left. */
static bool is_news(
    const struct ca_view *v, const struct ca_sighting *s, uint64_t now_ms)
{
	const struct ca_polled *p = ca_view_polled(v, s->trust_domain);
	struct ca_vote last = last_vote(p, s->node), vote = vote_of(p, s);
	bool in_force = ca_sighting_in_force(v, s);
	uint64_t sequence;

	if (s->time_ms <= last.time_ms)
		return false;
	if (!stands(&last, s->base, now_ms))
		return !in_force;
	return memcmp(last.roots, vote.roots, SHA256_LEN) != 0 ||
	       (!in_force && decides(v, s, now_ms, &sequence));
}

bool ca_sighting_check(const struct ca_view *v, const struct ca_sighting *s,
    uint64_t now_ms, struct ca_result *out)
{
	const struct ca_bundle *b = ca_view_bundle(v, s->trust_domain);
	const struct ca_polled *p = ca_view_polled(v, s->trust_domain);
	struct ca_vote vote = vote_of(p, s);
	size_t size = 0;

	if (!ca_bundle_is_polled(b))
		return forbid(
		    out, CA_NOT_FOUND, "that trust domain is not polled");
	if (!ca_endpoint_counts(&b->endpoint, ca_view_node(v, s->node)))
		return forbid(out, CA_NOT_ALLOWED,
		    "node %llu does not fetch that bundle",
		    (unsigned long long)s->node);
	if (!ca_log_grants(v, s->node, CA_IS_TRUSTED))
		return forbid(out, CA_NOT_ALLOWED,
		    "node %llu is suspended, so what it fetches does not count",
		    (unsigned long long)s->node);
	if (s->base < b->sequence && ca_sighting_in_force(v, s))
		return forbid(out, CA_REPEATED, "%s", ""); /* a slower voter */
	if (!stands(&vote, b->sequence, now_ms))
		return forbid(out, CA_STALE,
		    "the sighting is older than the bundle, or not from the "
		    "log's last hour");
	if (vote.sequence != 0 && vote.sequence < p->served.sequence)
		return forbid(out, CA_CONFLICT, CA_SEQUENCE_WENT_BACK,
		    (unsigned long long)p->served.sequence,
		    (unsigned long long)vote.sequence);
	for (size_t i = 0; i < s->served.certs_n; i++)
		size += s->served.certs[i].len;
	if (size > CA_POLLED_ROOTS_MAX)
		return forbid(out, CA_BAD_FORMAT,
		    "its roots take more than %d bytes", CA_POLLED_ROOTS_MAX);
	if (!is_news(v, s, now_ms))
		return forbid(out, CA_REPEATED, "%s", "");
	return vote.in_hour <= CA_SIGHTINGS_PER_H ||
	       forbid(out, CA_QUOTA,
		   "its roots have changed %d times in this hour",
		   CA_SIGHTINGS_PER_H);
}

static enum code check_signed(const struct ca *ca, const struct ca_view *v,
    const struct ca_sighting *s, struct ca_result *out, struct err *e)
{
	const struct ca_crypto *c = &ca->crypto;
	struct buf input = {0};
	struct err why = {0};
	enum code rc = E_OK;

	if (!ca_sighting_input(&input, ca_view_bundle(v, s->trust_domain), s))
		rc = err_nomem(e);
	else if (!c->verify(c->ctx, ca_view_node(v, s->node)->api_spki,
		     buf_span(&input), s->sig))
		rc = refuse(out, CA_BAD_SIGNATURE,
		    "node %llu did not sign this sighting",
		    (unsigned long long)s->node);
	buf_free(&input);
	for (size_t i = 0; rc == E_OK && !refused(out) && i < s->served.certs_n;
	     i++)
		if (!c->anchor(c->ctx, s->served.certs[i], &why))
			rc = refuse(out, CA_BAD_FORMAT, "certificate %zu: %s",
			    i + 1, why.text);
	return rc;
}

/* Also drops the votes of nodes that no longer count. */
static void add_vote(
    struct ca_polled *to, const struct ca_view *v, const struct ca_sighting *s)
{
	const struct ca_bundle *b = ca_view_bundle(v, s->trust_domain);
	const struct ca_polled *p = ca_view_polled(v, s->trust_domain);

	to->votes[0] = vote_of(p, s);
	to->votes_n = 1;
	for (size_t i = 0; i < p->votes_n && to->votes_n < CA_LIST_MAX; i++)
		if (p->votes[i].node != s->node &&
		    ca_endpoint_counts(
			&b->endpoint, ca_view_node(v, p->votes[i].node)))
			to->votes[to->votes_n++] = p->votes[i];
}

enum code apply_sighting(struct ca *ca, const struct ca_sighting *s,
    struct ca_result *out, struct err *e)
{
	uint64_t now_ms = ca->meta.time_ms, sequence;
	const struct ca_view *v;
	struct ca_polled p;
	enum code rc = view_current(ca, &v, e);

	if (rc != E_OK || !ca_sighting_check(v, s, now_ms, out) ||
	    (rc = check_signed(ca, v, s, out, e)) != E_OK || refused(out))
		return rc;
	p = *ca_view_polled(v, s->trust_domain);
	p.trust_domain = s->trust_domain;
	add_vote(&p, v, s);
	if (!ca_sighting_in_force(v, s) && decides(v, s, now_ms, &sequence)) {
		if (sequence == 0)
			sequence = p.served.sequence;
		p.served = s->served;
		p.served.sequence = sequence;
		p.state = CA_POLLED_AGREED;
		p.changes++;
		p.changed_ms = now_ms;
		out->head = true;
	}
	return put_polled(ca, &p, e);
}
