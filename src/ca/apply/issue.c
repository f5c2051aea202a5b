/* issue.c -- IssueCertificate: what only the log knows.
 *
 * The certificate is signed before its entry is proposed, by a signer that
 * knows who is trusted but not who is revoked, blocked or over a quota.  That
 * is decided here, in the order of the log, and a certificate is given out only
 * afterwards. ca_may_issue asks the same questions before the signer does its
 * work: what is refused late leaves a gap in the signer's numbers, and those
 * are there to show certificates that were kept from the log
 * (docs/internals/adr/0025).
 */
#include <string.h>

#include "base/network.h"
#include "ca/apply/ancestors.h"
#include "ca/apply/gains.h"
#include "ca/apply/offline.h"
#include "ca/apply/shared.h"
#include "ca/apply/subject.h"
#include "ca/apply/suspend.h"
#include "ca/internal.h"
#include "ca/state/upstream_crl.h"
#include "ca/model/endpoint.h"
#include "ca/model/holders.h"
#include "ca/state/long_lived.h"

struct issuing {
	struct ca *ca;
	uint64_t proposer;
	const struct ca_issue *i;
	const struct ca_view *v;
	const struct ca_issuer *issuer; /* check_issuer finds it */
	const struct ca_unlogged *parent; /* NULL: it is in the log */
	struct ca_result *out;
	uint64_t now_ms, token_ms;
	struct span pod; /* the holders, the parent's for a renewal */
	struct record_row lineage; /* only a renewal's parent and descent */
};

/* With its length before it: what is cut elsewhere is not the same. */
static void hash_field(struct sha256 *h, struct span s)
{
	uint8_t len[4];

	put_u32be(len, (uint32_t)s.len);
	sha256_add(h, len, sizeof(len));
	sha256_add(h, s.p, s.len);
}

void ca_serial(const struct ca_issue *i, uint8_t out[CA_SERIAL_LEN])
{
	uint8_t via = (uint8_t)i->via, door = (uint8_t)i->door;
	uint8_t salt[8], hash[SHA256_LEN];
	struct sha256 h;

	put_u64be(salt, i->salt);
	sha256_init(&h);
	sha256_add(&h, salt, sizeof(salt));
	hash_field(&h, span_of(&via, sizeof(via)));
	hash_field(&h, i->cluster);
	hash_field(&h, i->requester);
	hash_field(&h, i->pod_name);
	hash_field(&h, i->pod_uid);
	hash_field(&h, span_of(i->parent, i->has_parent ? CA_SERIAL_LEN : 0));
	if (i->profile == CA_PROFILE_DOOR) {
		hash_field(&h, span_of(&door, sizeof(door)));
		hash_field(&h, i->profile_name);
		hash_field(&h, i->order);
	}
	if (i->machine.len + i->agent_name.len + i->agent_uid.len != 0) {
		hash_field(&h, i->machine);
		hash_field(&h, i->agent_name);
		hash_field(&h, i->agent_uid);
	}
	if (i->offline_ms != 0) {
		put_u64be(salt, i->offline_ms);
		hash_field(&h, span_of(salt, sizeof(salt)));
	}
	sha256_end(&h, hash);
	memcpy(out, hash, CA_SERIAL_LEN);
	out[0] = (uint8_t)((hash[0] & 0x3f) | 0x40);
}

/* The same serial: the same record again, or somebody else's. */
enum code issue_check_serial(const struct ca *ca, const struct ca_issue *i,
    struct span raw, struct ca_result *out, struct err *e)
{
	uint8_t serial[CA_SERIAL_LEN];
	struct ca_record rec;
	enum code rc;

	ca_serial(i, serial);
	if (memcmp(serial, i->serial, sizeof(serial)) != 0)
		return refuse(out, CA_BAD_SIGNATURE,
		    "the serial does not match the certificate and its "
		    "requester");
	rc = ca_record_by_serial(ca, i->serial, &rec, e);
	if (rc == E_NOTFOUND)
		return E_OK;
	if (rc != E_OK)
		return rc;
	/* A late record is stamped anew each time that it is proposed. */
	if (span_eq(rec.raw, raw) || i->offline_ms != 0)
		return refuse(out, CA_REPEATED, "%s", "");
	return refuse(out, CA_SERIAL_USED,
	    "the serial belongs to another certificate; retry");
}

/* Does the issuer sign now, and is it the proposer's own? */
static bool check_issuer(struct issuing *s)
{
	const struct ca_issuer *is = ca_view_issuer(s->v, s->i->issuer);
	const struct ca_node *n = ca_view_node(s->v, s->proposer);
	uint64_t from_ms;

	s->issuer = is;
	if (is == NULL)
		return forbid(s->out, CA_ISSUER_NOT_ACTIVE,
		    "the issuer is not registered");
	/* Others issue: the client shall go on to them. */
	if (n != NULL && n->removed)
		return forbid(s->out, CA_ISSUER_NOT_ACTIVE,
		    "node %llu was removed by an operator",
		    (unsigned long long)s->proposer);
	if (n == NULL || (is->node != s->proposer && !ca_is_shared(is)))
		return forbid(s->out, CA_NOT_ALLOWED,
		    "node %llu may not use this issuer",
		    (unsigned long long)s->proposer);
	if (is->state != CA_ISSUER_ACTIVE)
		return forbid(s->out, CA_ISSUER_NOT_ACTIVE,
		    "issuer \"%.*s\" is retired or revoked", (int)is->name.len,
		    (const char *)is->name.p);
	if (!ca_issuer_fits(s->v, is, s->i, s->out) ||
	    (ca_is_shared(is) &&
		!shared_check_holder(s->v, is, s->proposer, s->out)))
		return false;
	from_ms = ca_issuer_from_ms(s->v, is);
	if (s->now_ms < from_ms)
		return forbid(s->out, CA_ISSUER_NOT_ACTIVE,
		    "issuer \"%.*s\" is new and starts issuing in %llu s",
		    (int)is->name.len, (const char *)is->name.p,
		    (unsigned long long)(from_ms - s->now_ms + 999) / 1000);
	return true;
}

/* bound 0: there is none. */
static uint64_t at_most(uint64_t n, uint64_t bound)
{
	return bound != 0 && bound < n ? bound : n;
}

uint64_t ca_life_s(
    const struct ca_view *v, const struct ca_issue *i, uint64_t asked_s)
{
	const struct ca_profile *p = ca_view_profile(v, i->profile_name);
	uint64_t life_s = asked_s;

	if (life_s == 0 && p != NULL)
		life_s = p->ttl_default_s;
	if (life_s == 0)
		life_s = ca_profile_is_long(p) ? CA_LONG_LIFE_DEFAULT_S
					       : v->policy.ttl_default_s;
	if (p != NULL)
		life_s = at_most(life_s, p->ttl_max_s);
	if (ca_profile_is_long(p) && i->profile == CA_PROFILE_DOOR)
		return life_s;
	if (i->usages == CA_USAGE_CA)
		life_s = at_most(life_s, v->policy.delegated_ttl_s);
	if (serving_is(v, i))
		return at_most(life_s, v->policy.istiod_ttl_s);
	return at_most(life_s, i->profile == CA_PROFILE_NODE
				   ? CA_LEAF_LIFE_MAX_S
				   : v->policy.ttl_max_s);
}

/* What it is listed, counted and blocked by. */
static struct span identity_of(const struct ca_issue *i)
{
	if (i->uri.len != 0)
		return i->uri;
	if (i->profile == CA_PROFILE_NODE)
		return i->common_name;
	return subject_first_name(i);
}

static bool check_life(const struct issuing *s)
{
	const struct ca_issuer *is = s->issuer;
	uint64_t max_s = ca_life_s(s->v, s->i, UINT64_MAX);

	if (s->i->not_after_s > is->not_after_s ||
	    s->i->not_before_s < is->not_before_s)
		return forbid(s->out, CA_NOT_ALLOWED,
		    "the certificate would outlive its issuer");
	if (s->i->not_after_s > ca_issuer_end_s(s->v, is))
		return forbid(s->out, CA_NOT_ALLOWED,
		    "the certificate would outlive the corporate chain; run "
		    "quorate root renew");
	if (s->i->not_before_s >= s->i->not_after_s)
		return forbid(s->out, CA_BAD_FORMAT,
		    "notAfter does not come after notBefore");
	if (s->i->not_after_s > s->now_ms / 1000 + max_s + 1)
		return forbid(s->out, CA_NOT_ALLOWED,
		    "the certificate's lifetime would exceed %llu s",
		    (unsigned long long)max_s);
	return true;
}

static bool node_is_of(const struct issuing *s, struct span cluster)
{
	const struct ca_node *n = ca_view_node(s->v, s->proposer);

	return n != NULL && span_eq(n->cluster, cluster);
}

/* A pod's request is its own cluster's node's to confirm.  An agent also shows
 * a token, so from level 7 any node may answer it; before that, the client
 * shall go on to the cluster's node. */
static bool check_pod_node(const struct issuing *s)
{
	if (s->i->via != CA_VIA_POD || node_is_of(s, s->i->cluster))
		return true;
	if (s->i->agent_uid.len == 0)
		return forbid(s->out, CA_NOT_ALLOWED,
		    "only a node of the pod's own cluster may request its "
		    "certificate");
	return check_level(s->v->level, CA_LEVEL_1_1,
	    "answering another cluster's ztunnel", CA_ISSUER_NOT_ACTIVE,
	    s->out);
}

/* Other nodes' issuers may be: the client shall go on to them. */
static bool check_for_istio(const struct issuing *s)
{
	const struct ca_issuer *is = ca_view_issuer(s->v, s->i->issuer);

	return is == NULL ||
	       (ca_key_kind(is->spki) & CA_KEYS_NOT_FOR_ISTIO) == 0 ||
	       forbid(s->out, CA_ISSUER_NOT_ACTIVE,
		   "the key type of issuer \"%.*s\" does not work with Istio; "
		   "use another node or an enrollment protocol",
		   SPAN_ARG(is->name));
}

static bool check_workload(const struct issuing *s)
{
	const struct ca_cluster *c = ca_view_cluster(s->v, s->i->cluster);
	struct spiffe_id id;

	if (spiffe_parse(s->i->uri, s->v->trust_domain, &id, NULL) != E_OK)
		return forbid(s->out, CA_NOT_ALLOWED,
		    "the identity is not a workload of this trust domain");
	if ((s->i->profile == CA_PROFILE_NAMED) != (s->i->dns_n != 0) ||
	    s->i->ip_n != 0 || s->i->common_name.len != 0)
		return forbid(s->out, CA_NOT_ALLOWED,
		    "a workload certificate may contain only its SPIFFE ID and "
		    "the DNS names of its profile");
	if (s->i->via != CA_VIA_TOKEN && s->i->via != CA_VIA_CERT &&
	    s->i->via != CA_VIA_POD)
		return forbid(s->out, CA_NOT_ALLOWED,
		    "a workload must authenticate with a service-account token "
		    "or a certificate, or through its API server");
	if (!check_pod_node(s))
		return false;
	if (!cluster_serves(c))
		return forbid(s->out, CA_NOT_ALLOWED,
		    "cluster \"%.*s\" is not registered",
		    (int)s->i->cluster.len, (const char *)s->i->cluster.p);
	if (!ca_namespace_allowed(c, id.ns))
		return forbid(s->out, CA_NOT_ALLOWED,
		    "cluster \"%.*s\" may not request certificates for "
		    "namespace \"%.*s\"",
		    SPAN_ARG(c->name), SPAN_ARG(id.ns));
	return check_account_level(s->v, id.sa, CA_NOT_ALLOWED, s->out) &&
	       profile_check(s->v, s->i, &id, s->out);
}

/* Is ip (4 or 16 octets) among a node's addresses? */
static bool node_has_ip(const struct ca_node *n, struct span ip)
{
	uint8_t octets[16];

	for (size_t i = 0; i < n->api_addresses_n; i++)
		if (span_eq(address_octets(n->api_addresses[i], octets), ip))
			return true;
	return false;
}

static bool node_has_name(const struct ca_node *n, struct span name)
{
	for (size_t i = 0; i < n->api_addresses_n; i++)
		if (span_eq(n->api_addresses[i], name))
			return true;
	return false;
}

/* Level 8: the X.509-SVID of the bundle endpoint, which has no other name. */
static bool is_endpoint(const struct ca_view *v, const struct ca_issue *i)
{
	struct span rest = i->uri;

	return v->level >= CA_LEVEL_1_2 && span_skip(&rest, "spiffe://") &&
	       span_eq(name_next_part(&rest, '/'), v->trust_domain) &&
	       span_eq_str(rest, &ENDPOINT_ID_PATH[1]) &&
	       i->dns_n + i->ip_n + i->common_name.len == 0;
}

/* A node's API certificate: the key and names its SetNode record gave. */
static bool check_node(const struct issuing *s)
{
	const struct ca_node *n = NULL;

	for (size_t k = 0; k < s->v->nodes_n; k++)
		if (!s->v->nodes[k].removed &&
		    span_eq(s->v->nodes[k].api_spki, s->i->spki))
			n = &s->v->nodes[k];
	if (n != NULL && n->id != s->proposer && s->v->level >= CA_LEVEL_1_4 &&
	    !ca_gain_check(
		s->v, n->id, "get another node's certificate", s->out))
		return false;
	if (n != NULL && s->i->via == CA_VIA_NODE && is_endpoint(s->v, s->i))
		return true;
	if (n == NULL || s->i->via != CA_VIA_NODE || s->i->uri.len != 0)
		return forbid(s->out, CA_NOT_ALLOWED,
		    "no node is registered with this API key");
	if (s->i->dns_n + s->i->ip_n == 0)
		return forbid(s->out, CA_NOT_ALLOWED,
		    "a node's certificate needs at least one DNS name or IP "
		    "address");
	if (s->i->common_name.len != 0 &&
	    !node_has_name(n, s->i->common_name) &&
	    !span_eq(s->i->common_name, n->cluster))
		return forbid(s->out, CA_NOT_ALLOWED,
		    "the subject is not a name of node %llu",
		    (unsigned long long)n->id);
	for (size_t k = 0; k < s->i->dns_n; k++)
		if (!node_has_name(n, s->i->dns[k]))
			return forbid(s->out, CA_NOT_ALLOWED,
			    "\"%.*s\" is not a name of node %llu",
			    (int)s->i->dns[k].len, (const char *)s->i->dns[k].p,
			    (unsigned long long)n->id);
	for (size_t k = 0; k < s->i->ip_n; k++)
		if (!node_has_ip(n, s->i->ip[k]))
			return forbid(s->out, CA_NOT_ALLOWED,
			    "a requested IP address does not belong to node "
			    "%llu",
			    (unsigned long long)n->id);
	return true;
}

static bool check_profile(const struct issuing *s)
{
	if (s->i->profile != CA_PROFILE_DOOR &&
	    (ca_key_kind(s->i->spki) & CA_KEYS_NOT_FOR_ISTIO) != 0)
		return forbid(s->out, CA_NOT_ALLOWED,
		    "Ed25519 and ML-DSA keys do not work with Istio; use P-256 "
		    "or RSA, or an enrollment protocol");
	if (s->i->profile != CA_PROFILE_DOOR &&
	    (s->i->profile_name.len + s->i->status.ocsp.len +
			s->i->status.crl.len !=
		    0 ||
		(s->i->door | s->i->usages) != 0))
		return forbid(s->out, CA_BAD_FORMAT,
		    "only a request through an enrollment protocol may name a "
		    "profile and usages");
	if (s->i->profile != CA_PROFILE_DOOR &&
	    !subject_check_issue(NULL, s->i, s->out))
		return false;
	if (s->i->agent_uid.len != 0 && s->i->via != CA_VIA_POD)
		return forbid(s->out, CA_BAD_FORMAT,
		    "only a request for a pod may name an agent");
	switch (s->i->profile) {
	case CA_PROFILE_DOOR: return door_check(s->v, s->i, s->out);
	case CA_PROFILE_WORKLOAD:
	case CA_PROFILE_NAMED: return check_workload(s) && check_for_istio(s);
	case CA_PROFILE_NODE: return check_node(s);
	}
	return forbid(
	    s->out, CA_NOT_ALLOWED, "this kind of certificate is not issued");
}

void ca_names_check(const struct ca_view *v, uint64_t node,
    const struct ca_issue *i, struct ca_result *out)
{
	const struct issuing s = {.v = v, .proposer = node, .i = i, .out = out};

	(void)check_profile(&s);
}

/* By itself, or with its issuer?  E_NOTFOUND: no. */
static enum code parent_revoked(
    const struct issuing *s, const struct record_row *parent, struct err *e)
{
	const struct ca_issuer *is;
	struct ca_revoked revoked;

	if (parent->issuer.len != CA_KEY_ID_LEN)
		return err_set(e, E_CORRUPT, "a record without its issuer");
	is = ca_view_issuer(s->v, parent->issuer.p);
	if (is != NULL && is->state == CA_ISSUER_REVOKED)
		return E_OK;
	return ca_revoked_get(
	    s->ca, parent->issuer.p, s->i->parent, &revoked, e);
}

/* Whoever stole the parent's key would get a certificate that passes. */
static bool parent_is_suspended(
    const struct issuing *s, const struct record_row *parent)
{
	const struct ca_issuer *is = ca_view_issuer(s->v, parent->issuer.p);

	return is != NULL && ca_is_suspended_for(s->v, &s->v->suspended,
				 is->node, s->proposer);
}

/* anew: what the client can do instead. */
static enum code check_parent_trust(struct issuing *s,
    const struct record_row *parent, const char *anew, struct err *e)
{
	bool is_ended;
	enum code rc = parent_revoked(s, parent, e);

	if (rc == E_OK)
		return refuse(s->out, CA_PARENT_REVOKED,
		    "the presented certificate is revoked: %s", anew);
	if (rc != E_NOTFOUND)
		return rc;
	if (parent_is_suspended(s, parent))
		return refuse(s->out, CA_PARENT_REVOKED,
		    "the issuer of the presented certificate is suspended: %s",
		    anew);
	s->lineage.issuer = span_of(s->i->issuer, CA_KEY_ID_LEN);
	s->lineage.parent = span_of(s->i->parent, CA_SERIAL_LEN);
	rc = ancestors_note(s->ca, s->v, &s->lineage, &is_ended, e);
	if (rc == E_OK && is_ended)
		return refuse(s->out, CA_PARENT_REVOKED,
		    "the presented certificate descends from a revoked or "
		    "suspended issuer: %s",
		    anew);
	return rc;
}

/* Its first token was bound to no pod, in a namespace that is still for VMs. */
static bool is_vm(const struct issuing *s, const struct record_row *row)
{
	struct spiffe_id id;

	return row->pod.len == 0 &&
	       spiffe_parse(s->i->uri, s->v->trust_domain, &id, NULL) == E_OK &&
	       ca_namespace_has_vms(
		   ca_view_cluster(s->v, s->i->cluster), id.ns);
}

/* row: the parent's, or the renewal's own. */
static bool check_token_age(
    const struct issuing *s, const struct record_row *row)
{
	const struct ca_policy *p = &s->v->policy;
	bool vm = is_vm(s, row);
	uint64_t max_s =
	    vm && p->vm_renew_max_s != 0 ? p->vm_renew_max_s : p->renew_max_s;

	if (s->now_ms <= row->token_ms + max_s * 1000)
		return true;
	if (s->i->agent_uid.len != 0)
		return forbid(s->out, CA_NOT_ALLOWED,
		    "renewal without the cluster's API server is limited to "
		    "%llu s (quorate policy set --renew-max)",
		    (unsigned long long)max_s);
	return forbid(s->out, CA_NOT_ALLOWED,
	    "renewal by certificate alone is limited to %llu s; "
	    "authenticate with a service-account token%s",
	    (unsigned long long)max_s,
	    vm ? ", or raise quorate policy set --vm-renew-max" : "");
}

/* A device stands where a pod does: a NUL, which no UID has, and the serial of
 * its first certificate.  A row's bytes live only until the next write. */
static enum code keep_pod(
    struct issuing *s, struct span of_parent, struct err *e)
{
	struct buf *pod = &s->ca->pod;

	buf_clear(pod);
	if (s->i->has_parent) {
		buf_add_span(pod, of_parent);
	} else if (s->i->door == CA_DOOR_EST) {
		buf_add_u8(pod, 0);
		buf_add(pod, s->i->serial, CA_SERIAL_LEN);
	} else if (serving_is(s->v, s->i)) {
		buf_add_str(pod, SERVING_POD);
	} else {
		holders_write(pod, s->i);
	}
	s->pod = buf_span(pod);
	return buf_check(pod, e);
}

static enum code find_parent(
    const struct issuing *s, struct record_row *out, struct err *e)
{
	enum code rc;

	if (s->parent != NULL) {
		*out = (struct record_row){.pod = s->parent->lineage.holders,
		    .token_ms = s->parent->lineage.token_ms};
		issue_fill_row(out, s->parent->issue);
		return E_OK;
	}
	rc = record_row_by_serial(
	    s->ca, span_of(s->i->parent, CA_SERIAL_LEN), out, e);
	return rc == E_OK ? late_token_ms(s->ca, s->v, out, &out->token_ms, e)
			  : rc;
}

/* A renewal: the parent is ours, of the same identity, and goes back to a token
 * not too long ago.  A device at a door has none, and goes on for as long as
 * its profile does. */
static enum code check_parent(struct issuing *s, struct err *e)
{
	const char *anew = s->i->door != 0
			       ? "enroll again"
			       : "authenticate with a service-account token";
	struct record_row parent;
	enum code rc;

	s->token_ms = s->now_ms;
	if (s->i->agent_uid.len == 0 &&
	    s->i->has_parent != (s->i->via == CA_VIA_CERT))
		return refuse(s->out, CA_BAD_FORMAT,
		    "a renewal must name the certificate that it renews, and "
		    "other requests must not name one");
	if (!s->i->has_parent)
		return keep_pod(s, SPAN_EMPTY, e);
	rc = find_parent(s, &parent, e);
	if (rc == E_NOTFOUND)
		return refuse(s->out, CA_NOT_FOUND,
		    "the presented certificate was not issued by this CA");
	if (rc != E_OK)
		return rc;
	if ((rc = check_parent_trust(s, &parent, anew, e)) != E_OK ||
	    refused(s->out))
		return rc;
	/* Then its revocation may have left the state again. */
	if (parent.not_after_s < s->now_ms / 1000)
		return refuse(s->out, CA_NOT_ALLOWED,
		    "the presented certificate has expired: %s", anew);
	if (!span_eq(parent.profile, s->i->profile_name))
		return refuse(s->out, CA_NOT_ALLOWED,
		    "a certificate must be renewed under the profile that "
		    "issued it");
	if ((rc = keep_pod(s, parent.pod, e)) != E_OK)
		return rc;
	if (s->i->profile == CA_PROFILE_DOOR)
		return door_check_parent(s->ca, s->v, s->i, &parent, s->out, e);
	if (!span_eq(parent.identity, s->i->uri))
		return refuse(s->out, CA_NOT_ALLOWED,
		    "the presented certificate belongs to another identity");
	if ((s->i->agent_uid.len == 0 ||
		agent_check_held(s->i, &parent, s->out)) &&
	    check_token_age(s, &parent))
		s->token_ms = parent.token_ms;
	return E_OK;
}

enum code issue_check_signature(struct ca *ca, const struct ca_issue *i,
    const struct ca_issuer *is, struct span raw, struct ca_result *out,
    struct err *e)
{
	const struct ca_crypto *c = &ca->crypto;
	struct buf *work = &ca->row;
	enum code rc = ca_issuer_verifiable(c, is, e);

	if (rc != E_OK)
		return rc;
	if (i->batch_proof.len > 0 && (i->offline_ms != 0 || ca_is_shared(is)))
		return refuse(out, CA_BAD_FORMAT,
		    "an offline or long-lived certificate takes no batch "
		    "proof");
	buf_clear(work);
	if (!c->leaf(c->ctx, raw, i, is, work))
		(void)refuse(out, CA_BAD_SIGNATURE,
		    "issuer \"%.*s\" did not sign this certificate",
		    (int)is->name.len, (const char *)is->name.p);
	return buf_check(work, e);
}

#define HOUR_MS 3600000ULL

enum code quota_count(struct ca *ca, uint64_t now_ms,
    const uint8_t scope[SHA256_LEN], uint64_t more, uint64_t *used,
    struct err *e)
{
	uint8_t key[QUOTA_KEY_LEN], count[8];
	struct span val;
	enum code rc = E_OK;

	*used = 0;
	if (more > 0) /* hours that have passed count no more */
		rc = state_prune(ca, CA_T_QUOTA, now_ms / HOUR_MS, e);
	if (rc != E_OK)
		return rc;
	put_u64be(key, now_ms / HOUR_MS);
	memcpy(key + 8, scope, SHA256_LEN);
	rc = state_get(ca, CA_T_QUOTA, span_of(key, sizeof(key)), &val, e);
	if (rc == E_OK && val.len == 8)
		*used = get_u64be(val.p);
	else if (rc != E_NOTFOUND)
		return rc == E_OK ? err_set(e, E_CORRUPT, "a quota row") : rc;
	if (more == 0)
		return E_OK;
	put_u64be(count, *used + more);
	return state_put(ca, CA_T_QUOTA, span_of(key, sizeof(key)),
	    span_of(count, sizeof(count)), e);
}

/* Is one left of this hour's?  take: then it is gone.  Each issuer has a count
 * of its own, a shared one for each node: a node can invent callers, and spends
 * nobody else's. */
static enum code quota(const struct issuing *s, bool take, char scope,
    struct span who, uint64_t limit, struct err *e)
{
	const struct ca_issuer *is = ca_view_issuer(s->v, s->i->issuer);
	uint8_t sum[SHA256_LEN], node[8];
	struct sha256 h;
	uint64_t used;
	enum code rc;

	if (limit == 0 || refused(s->out))
		return E_OK;
	sha256_init(&h);
	sha256_add(&h, &scope, 1);
	sha256_add(&h, s->i->issuer, CA_KEY_ID_LEN);
	if (is != NULL && ca_is_shared(is))
		hash_field(&h, number_key(node, s->proposer));
	sha256_add(&h, who.p, who.len);
	sha256_end(&h, sum);
	rc = quota_count(s->ca, s->now_ms, sum, take ? 1 : 0, &used, e);
	if (rc == E_OK && used >= limit)
		return refuse(s->out, CA_QUOTA,
		    "%s has reached its quota of %llu certificates per hour "
		    "from this issuer; wait, or raise the quota",
		    scope == 'c'   ? "the cluster"
		    : scope == 'p' ? "the profile"
				   : "the identity",
		    (unsigned long long)limit);
	return rc;
}

static enum code quotas(const struct issuing *s, bool take, struct err *e)
{
	const struct ca_policy *p = &s->v->policy;
	enum code rc;

	if (s->i->profile == CA_PROFILE_NODE)
		return E_OK;
	if (s->i->profile == CA_PROFILE_DOOR)
		rc = quota(s, take, 'p', s->i->profile_name,
		    p->quota_cluster_per_h, e);
	else
		rc = quota(
		    s, take, 'c', s->i->cluster, p->quota_cluster_per_h, e);
	return rc == E_OK ? quota(s, take, s->i->door != 0 ? 'n' : 'i',
				identity_of(s->i), p->quota_identity_per_h, e)
			  : rc;
}

static bool check_upstream(const struct issuing *s)
{
	char why[sizeof(s->out->why)];

	return s->i->profile == CA_PROFILE_NODE ||
	       !ca_issuer_cut_off(s->v, s->issuer, why, sizeof(why)) ||
	       forbid(s->out, CA_ISSUER_NOT_ACTIVE, "%s", why);
}

/* What the state has against the request, before it is signed and after. */
static enum code check_request(struct issuing *s, struct err *e)
{
	enum code rc = E_OK;

	if (!check_issuer(s) || !check_upstream(s) || !check_profile(s) ||
	    (rc = check_parent(s, e)) != E_OK || refused(s->out))
		return rc;
	rc = block_check(s->ca, s->i->uri, s->pod, s->out, e);
	if (rc == E_OK && !refused(s->out))
		rc = block_check_scopes(s->ca, s->i, s->out, e);
	if (rc != E_OK || refused(s->out))
		return rc;
	if (s->i->agent_uid.len != 0)
		return agent_check_blocks(s->ca, s->v, s->i, s->out, e);
	if (s->i->profile != CA_PROFILE_DOOR)
		return E_OK;
	return block_check(s->ca, s->i->requester, SPAN_EMPTY, s->out, e);
}

enum code ca_may_issue(struct ca *ca, uint64_t proposer, uint64_t time_ms,
    const struct ca_issue *i, struct ca_result *out, struct err *e)
{
	struct ca_lineage unused;

	return ca_may_issue_after(
	    ca, proposer, time_ms, i, NULL, NULL, &unused, out, e);
}

enum code ca_may_issue_after(struct ca *ca, uint64_t proposer, uint64_t time_ms,
    const struct ca_issue *i, const struct ca_unlogged *parent,
    const struct ca_lifts *lifts, struct ca_lineage *lineage,
    struct ca_result *out, struct err *e)
{
	struct issuing s = {.ca = ca,
	    .proposer = proposer,
	    .i = i,
	    .parent = parent,
	    .out = out,
	    .now_ms = time_ms > ca->meta.time_ms ? time_ms : ca->meta.time_ms};
	enum code rc;

	memset(out, 0, sizeof(*out));
	ca->lifts = lifts;
	if ((rc = view_current(ca, &s.v, e)) == E_OK)
		rc = check_request(&s, e);
	ca->lifts = NULL;
	if (rc != E_OK || refused(out) ||
	    (rc = acme_spend(ca, i, false, out, e)) != E_OK)
		return rc;
	*lineage =
	    (struct ca_lineage){.holders = s.pod, .token_ms = s.token_ms};
	return quotas(&s, false, e);
}

enum code issue_again(struct ca *ca, const struct ca_entry *en,
    const struct record_row *row, struct ca_verdict *out, struct err *e)
{
	const struct ca_profile *p;
	struct ca_issue i = en->u.issue;
	struct issuing s = {.ca = ca,
	    .proposer = en->proposer,
	    .i = &i,
	    .out = &out->result,
	    .now_ms = row->record.time_ms};
	uint64_t now_s = s.now_ms / 1000;
	enum code rc = view_current(ca, &s.v, e);

	if (rc == E_OK && (p = ca_view_profile(s.v, i.profile_name)) != NULL)
		i.status = p->status; /* nobody asks for them */
	if (rc != E_OK || !check_profile(&s) || !check_token_age(&s, row))
		return rc;
	if (s.i->not_after_s > now_s)
		out->life_s = ca_life_s(s.v, s.i, s.i->not_after_s - now_s);
	return quotas(&s, true, e);
}

void issue_fill_row(struct record_row *row, const struct ca_issue *i)
{
	row->serial = span_of(i->serial, CA_SERIAL_LEN);
	row->identity = identity_of(i);
	row->profile = i->profile_name;
	row->issuer = span_of(i->issuer, CA_KEY_ID_LEN);
	row->not_after_s = i->not_after_s;
}

enum code apply_issue(struct ca *ca, const struct ca_entry *en, struct span raw,
    struct record_row *row, struct ca_result *out, struct err *e)
{
	struct issuing s = {.ca = ca,
	    .proposer = en->proposer,
	    .i = &en->u.issue,
	    .out = out,
	    .now_ms = ca->meta.time_ms};
	struct span kept = span_of(raw.p, raw.len - en->trailer_len);
	enum code rc;

	if ((rc = view_current(ca, &s.v, e)) != E_OK ||
	    (rc = issue_check_serial(ca, s.i, kept, out, e)) != E_OK ||
	    refused(out))
		return rc;
	if (s.i->policy_version != s.v->policy.version)
		return refuse(out, CA_POLICY_CHANGED,
		    "the policy has changed to version %llu; retry",
		    (unsigned long long)s.v->policy.version);
	if ((rc = check_request(&s, e)) != E_OK || refused(out) ||
	    !check_life(&s) ||
	    (rc = issue_check_signature(ca, s.i, s.issuer, raw, out, e)) !=
		E_OK ||
	    refused(out) || (rc = quotas(&s, true, e)) != E_OK ||
	    refused(out) || (rc = acme_spend(ca, s.i, true, out, e)) != E_OK ||
	    refused(out))
		return rc;
	issue_fill_row(row, s.i);
	row->token_ms = s.token_ms;
	row->pod = s.pod;
	row->parent = s.lineage.parent;
	row->descent = s.lineage.descent;
	row->has_descent = s.lineage.has_descent;
	row->long_lived = ca_is_shared(s.issuer);
	return row->long_lived ? long_lived_count(ca, e) : E_OK;
}
