/* profile.c -- what a profile may say, and which DNS names a workload may have
 * beside its SPIFFE ID.  door.c has the rest.
 *
 * A server is found by its name, and whoever has a certificate for it is
 * believed: so operators sign who may have which.  A node that is captured can
 * say that any workload asks; it gets no name that no profile allows, because
 * the signer asks here as well, about what was signed. */
#include <string.h>

#include "base/network.h"
#include "ca/apply/shared.h"
#include "ca/apply/subject.h"
#include "ca/internal.h"
#include "ca/model/issuer_exts.h"
#include "ca/model/words.h"

/* ---- May it? ---- */

bool ca_profile_is_in(const struct ca_profile *p, struct span cluster)
{
	for (size_t i = 0; i < p->clusters_n; i++)
		if (span_eq(p->clusters[i], cluster))
			return true;
	return p->clusters_n == 0;
}

static bool is_of(const struct ca_profile *p, struct span cluster,
    const struct spiffe_id *who)
{
	struct spiffe_id id;

	if (!ca_profile_is_in(p, cluster))
		return false;
	for (size_t i = 0; i < p->accounts_n; i++)
		if (account_parse(p->accounts[i], &id) &&
		    span_eq(id.ns, who->ns) && span_eq(id.sa, who->sa))
			return true;
	return false;
}

bool ca_profile_has_account(const struct ca_view *v, const struct ca_profile *p,
    struct span cluster, struct span uri)
{
	const struct ca_cluster *c = ca_view_cluster(v, cluster);
	struct spiffe_id id;

	return spiffe_parse(uri, v->trust_domain, &id, NULL) == E_OK &&
	       cluster_serves(c) && ca_namespace_allowed(c, id.ns) &&
	       is_of(p, cluster, &id);
}

const struct ca_client *ca_profile_client(
    const struct ca_profile *p, struct span name)
{
	for (size_t i = 0; i < p->clients_n; i++)
		if (span_eq(p->clients[i].name, name))
			return &p->clients[i];
	return NULL;
}

uint32_t ca_profile_usages(const struct ca_profile *p)
{
	return p->usages != 0 ? p->usages : CA_USAGE_SERVER | CA_USAGE_CLIENT;
}

bool profile_network(struct span text, struct network *out)
{
	char copy[CA_NETWORK_MAX + 1];

	return span_copy(copy, sizeof(copy), text) &&
	       network_parse(out, copy, NULL) == E_OK;
}

static bool allowed(const struct ca_view *v, struct span cluster,
    const struct spiffe_id *who, struct span host)
{
	for (size_t i = 0; i < v->profiles_n; i++) {
		const struct ca_profile *p = &v->profiles[i];

		if (p->doors != 0 || !is_of(p, cluster, who))
			continue;
		for (size_t k = 0; k < p->dns_n; k++)
			if (name_covers(p->dns[k], host))
				return true;
	}
	return false;
}

/* A command that is cut short would allow another name: rather none. */
#define SHOWN_MAX 120

static bool not_allowed(
    const struct spiffe_id *who, struct span host, struct ca_result *out)
{
	if (who->ns.len + who->sa.len + host.len > SHOWN_MAX)
		return forbid(out, CA_NOT_ALLOWED,
		    "no profile allows this service account one of the "
		    "requested DNS names; allow it with quorate profile set");
	return forbid(out, CA_NOT_ALLOWED,
	    "no profile allows that name: quorate profile set NAME --account "
	    "%.*s/%.*s --dns %.*s",
	    (int)who->ns.len, (const char *)who->ns.p, (int)who->sa.len,
	    (const char *)who->sa.p, (int)host.len, (const char *)host.p);
}

bool profile_check(const struct ca_view *v, const struct ca_issue *i,
    const struct spiffe_id *who, struct ca_result *out)
{
	for (size_t k = 0; k < i->dns_n; k++) {
		/* It is not repeated: it may be any bytes. */
		if (!name_is_host(i->dns[k]))
			return forbid(out, CA_NOT_ALLOWED,
			    "DNS name %zu is not valid: upper-case letters, "
			    "wildcards, IP addresses and trailing dots are not "
			    "allowed",
			    k + 1);
		if (!allowed(v, i->cluster, who, i->dns[k]))
			return not_allowed(who, i->dns[k], out);
		if (!check_no_node(v, i->dns[k], SPAN_EMPTY, out))
			return false;
	}
	return true;
}

enum code ca_ask_names(struct ca_issue *i, struct span names, struct err *e)
{
	i->profile = names.len == 0 ? CA_PROFILE_WORKLOAD : CA_PROFILE_NAMED;
	while (names.len > 0) {
		if (i->dns_n == CA_LIST_MAX)
			return err_set(e, E_INVAL,
			    "the request has more than %d DNS names",
			    CA_LIST_MAX);
		i->dns[i->dns_n++] = name_next_part(&names, ',');
	}
	return E_OK;
}

/* ---- The command ---- */

/* The first setting of p that needs an enrollment protocol, as an operator
 * types it; NULL if there is none. */
static const char *door_only_option(const struct ca_profile *p)
{
	const struct {
		bool set;
		const char *name;
	} options[] = {
	    {p->clients_n > 0, "a client (quorate profile admit)"},
	    {p->networks_n > 0, "--ip"},
	    {p->identities_n > 0, "--workload"},
	    {p->status.ocsp.len > 0, "--ocsp"},
	    {p->status.crl.len > 0, "--crl"},
	    {p->wildcards, "--wildcards"},
	    {p->keys != 0, "--key"},
	    {p->usages != 0, "--usage"},
	    {p->subject_n > 0, "--subject"},
	    {p->allowed_subject_n > 0, "--allow-subject"},
	    {p->emails_n > 0, "--email"},
	    {p->key_usages != 0, "--key-usage"},
	    {p->strict, "--strict"},
	    {p->ttl_default_s != 0, "--ttl-default"},
	    {p->ttl_max_s != 0, "--ttl-max"},
	};

	for (size_t i = 0; i < sizeof(options) / sizeof(*options); i++)
		if (options[i].set)
			return options[i].name;
	return NULL;
}

static bool check_of_mesh(const struct ca_profile *p, struct ca_result *out)
{
	const char *option = door_only_option(p);

	if (option != NULL)
		return forbid(out, CA_BAD_FORMAT,
		    "%s does not apply to Istio workload certificates; it "
		    "needs a profile with an enrollment protocol (--door)",
		    option);
	if (p->accounts_n == 0 || p->dns_n == 0)
		return forbid(out, CA_BAD_FORMAT,
		    "a profile without --door needs at least one service "
		    "account (--account) and one DNS name (--dns)");
	return true;
}

static bool check_clients(const struct ca_profile *p, struct ca_result *out)
{
	if (p->accounts_n > 0 && (p->doors & doors_taking(CA_VIA_TOKEN)) == 0)
		return forbid(out, CA_BAD_FORMAT,
		    "no enrollment protocol of this profile accepts "
		    "service-account tokens");
	for (size_t i = 0; i < p->clients_n; i++) {
		const struct ca_client *c = &p->clients[i];

		if (!name_is_label(c->name))
			return forbid(out, CA_BAD_FORMAT,
			    "a client name must be a lower-case DNS label");
		if (c->via < CA_VIA_KEY ||
		    (p->doors & doors_taking(c->via)) == 0)
			return forbid(out, CA_BAD_FORMAT,
			    "client %.*s authenticates with a %s, which no "
			    "enrollment protocol of this profile accepts",
			    SPAN_ARG(c->name), via_word(c->via));
		if (c->check.len !=
		    (c->via == CA_VIA_BINDING ? CA_CHECK_MAX : SHA256_LEN))
			return forbid(out, CA_BAD_FORMAT,
			    "client %.*s has no valid credential hash",
			    SPAN_ARG(c->name));
		for (size_t k = 0; k < i; k++)
			if (span_eq(p->clients[k].name, c->name) ||
			    span_eq(p->clients[k].check, c->check))
				return forbid(out, CA_CONFLICT,
				    "clients %.*s and %.*s have the same name "
				    "or credential",
				    SPAN_ARG(p->clients[k].name),
				    SPAN_ARG(c->name));
	}
	return true;
}

/* text is a valid NAMESPACE/SERVICE-ACCOUNT, or such a pattern. */
static bool account_fits_level(
    const struct ca_view *v, struct span text, struct ca_result *out)
{
	(void)name_next_part(&text, '/');
	return check_account_level(v, text, CA_BAD_FORMAT, out);
}

static bool check_names(
    const struct ca_view *v, const struct ca_profile *p, struct ca_result *out)
{
	size_t names = p->dns_n + p->networks_n + p->identities_n;
	struct network network;

	if ((p->usages & CA_USAGE_CA) != 0)
		return (p->usages == CA_USAGE_CA && p->doors == CA_DOOR_VAULT &&
			   names == 0) ||
		       forbid(out, CA_BAD_FORMAT,
			   "a profile with --usage ca needs --door vault, and "
			   "cannot have other protocols, other usages or "
			   "names");
	if (names == 0 && !p->strict)
		return forbid(out, CA_BAD_FORMAT,
		    "the profile allows no name (--dns, --ip, --workload)");
	for (size_t i = 0; i < p->networks_n; i++)
		if (!profile_network(p->networks[i], &network))
			return forbid(out, CA_BAD_FORMAT,
			    "network %zu is neither a CIDR range such as "
			    "10.0.0.0/8 nor an IP address",
			    i + 1);
	for (size_t i = 0; i < p->identities_n; i++) {
		if (!account_is_pattern(p->identities[i]))
			return forbid(out, CA_BAD_FORMAT,
			    "workload %zu is not NAMESPACE/SERVICE-ACCOUNT "
			    "(either part may be *)",
			    i + 1);
		if (!account_fits_level(v, p->identities[i], out))
			return false;
	}
	return true;
}

/* Policy may have been lowered since: what the profile had does not keep a
 * client from being dismissed. */
static bool check_life(
    const struct ca_view *v, const struct ca_profile *p, struct ca_result *out)
{
	const struct ca_profile *had = ca_view_profile(v, p->name);

	if (had != NULL && had->ttl_max_s == p->ttl_max_s &&
	    had->ttl_default_s == p->ttl_default_s)
		return true;
	if (p->ttl_max_s != 0 && p->ttl_default_s > p->ttl_max_s)
		return forbid(out, CA_BAD_FORMAT,
		    "the profile's default lifetime exceeds its maximum "
		    "lifetime");
	if (ca_profile_is_long(p) && v->level >= CA_LEVEL_1_1)
		return true; /* shared_check_profile decides */
	if (p->ttl_max_s > v->policy.ttl_max_s ||
	    p->ttl_default_s > v->policy.ttl_max_s)
		return forbid(out, CA_CONFLICT,
		    "the policy limits certificate lifetimes to %llu s; raise "
		    "the limit with quorate policy set --ttl-max (up to 6d). A "
		    "profile's --ttl-max above 6d needs quorate issuer share",
		    (unsigned long long)v->policy.ttl_max_s);
	return true;
}

/* Not https: to check that server a verifier would have to ask it (RFC 5280
 * §8). */
static bool check_url(struct span text, struct ca_result *out)
{
	return text.len == 0 || ca_is_base_url(text) ||
	       forbid(out, CA_BAD_FORMAT,
		   "an OCSP or CRL URL must be http://HOST[:PORT][/PATH] with "
		   "no trailing /, and lead verifiers to the nodes' HTTP port "
		   "(default 8080)");
}

static bool check_of_door(
    const struct ca_view *v, const struct ca_profile *p, struct ca_result *out)
{
	if ((p->doors & ~doors_known(v->level)) != 0 ||
	    (p->keys & ~words_all(key_words)) != 0 ||
	    (p->usages & ~words_all(usage_words)) != 0)
		return forbid(out, CA_BAD_FORMAT,
		    "unknown enrollment protocol, key type or usage");
	if ((p->doors & CA_DOOR_OCSP) != 0)
		return forbid(out, CA_BAD_FORMAT,
		    "ocsp is not an enrollment protocol; enable OCSP with "
		    "--ocsp URL");
	return subject_check_profile(v, p, out) &&
	       check_url(p->status.ocsp, out) &&
	       check_url(p->status.crl, out) && check_clients(p, out) &&
	       check_names(v, p, out) && check_life(v, p, out);
}

/* One that was removed since stays: without any it would be all. */
static bool may_name(
    const struct ca_view *v, const struct ca_profile *p, struct span cluster)
{
	const struct ca_profile *had = ca_view_profile(v, p->name);

	return cluster_serves(ca_view_cluster(v, cluster)) ||
	       (had != NULL && had->clusters_n > 0 &&
		   ca_profile_is_in(had, cluster));
}

static bool check(
    const struct ca_view *v, const struct ca_profile *p, struct ca_result *out)
{
	struct spiffe_id id;

	if (!name_is_label(p->name))
		return forbid(out, CA_BAD_FORMAT,
		    "a profile name must be a lower-case DNS label");
	if (!(p->doors == 0 ? check_of_mesh(p, out) : check_of_door(v, p, out)))
		return false;
	for (size_t i = 0; i < p->clusters_n; i++)
		if (!may_name(v, p, p->clusters[i]))
			return forbid(out, CA_NOT_FOUND,
			    "cluster %zu of the profile is not registered",
			    i + 1);
	for (size_t i = 0; i < p->accounts_n; i++) {
		if (!account_parse(p->accounts[i], &id))
			return forbid(out, CA_BAD_FORMAT,
			    "account %zu is not NAMESPACE/SERVICE-ACCOUNT",
			    i + 1);
		if (!account_fits_level(v, p->accounts[i], out))
			return false;
	}
	for (size_t i = 0; i < p->dns_n; i++) {
		if (!name_is_pattern(p->dns[i]))
			return forbid(out, CA_BAD_FORMAT,
			    "DNS name %zu is neither a lower-case name nor "
			    "*.SUFFIX",
			    i + 1);
		/* No certificate has a name that no profile covers, so this is
		 * the only gate for such names. */
		if (!check_level(v->level, name_host_level(p->dns[i]),
			"a DNS name whose last label begins with a digit",
			CA_BAD_FORMAT, out))
			return false;
	}
	return true;
}

enum code profile_set(struct ca *ca, const struct ca_view *v,
    const struct ca_admin *c, struct ca_result *out, struct err *e)
{
	const struct ca_profile *p = &c->u.set_profile;

	if (!p->removed)
		return check(v, p, out) && shared_check_profile(v, p,
					       ca->meta.time_ms / 1000, out)
			   ? view_put(
				 ca, CA_T_PROFILE, p->name, row_profile, p, e)
			   : E_OK;
	if (ca_view_profile(v, p->name) == NULL)
		return refuse(out, CA_NOT_FOUND, "there is no such profile");
	view_changed(ca);
	return state_del(ca, CA_T_PROFILE, p->name, e);
}
