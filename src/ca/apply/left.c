/* left.c -- what must be left.
 *
 * A trust domain that issues nothing, or that nobody can change, may not come
 * back.  So what would take the last of something away is refused, unless the
 * command says that this is meant.  Who is alive the state does not know: the
 * command line asks the nodes for that (src/cli/change/left.c). */
#include <string.h>

#include "ca/apply/standing.h"
#include "ca/internal.h"

size_t admins_of(const struct ca_view *v)
{
	size_t n = 0;

	for (size_t i = 0; i < v->operators_n; i++)
		n += !v->operators[i].removed &&
		     (v->operators[i].roles & CA_ROLE_ADMIN) != 0;
	return n;
}

/* was: the state before the command; v itself for what that had. */
typedef bool has_fn(
    const struct ca_view *v, const struct ca_view *was, uint64_t now_s);

static bool has_admins(
    const struct ca_view *v, const struct ca_view *was, uint64_t now_s)
{
	(void)was;
	(void)now_s;
	return admins_of(v) >= v->policy.admin_signatures;
}

static bool has_voter(
    const struct ca_view *v, const struct ca_view *was, uint64_t now_s)
{
	(void)was;
	(void)now_s;
	for (size_t i = 0; i < v->nodes_n; i++)
		if (!v->nodes[i].removed &&
		    v->nodes[i].member == CA_MEMBER_VOTER)
			return true;
	return false;
}

static bool has_issuer(
    const struct ca_view *v, const struct ca_view *was, uint64_t now_s)
{
	(void)was;
	for (size_t i = 0; i < v->issuers_n; i++)
		if (ca_issuer_signs(v, &v->issuers[i], now_s))
			return true;
	return false;
}

static bool has_trusted_voter(
    const struct ca_view *v, const struct ca_view *was, uint64_t now_s)
{
	(void)was;
	(void)now_s;
	for (size_t i = 0; i < v->nodes_n; i++)
		if (ca_log_grants(v, v->nodes[i].id, CA_COUNTS_AS_VOTER))
			return true;
	return false;
}

static bool has_trusted_issuer(
    const struct ca_view *v, const struct ca_view *was, uint64_t now_s)
{
	(void)was;
	for (size_t i = 0; i < v->issuers_n; i++)
		if (ca_issuer_signs(v, &v->issuers[i], now_s) &&
		    ca_log_grants(v, v->issuers[i].node, CA_IS_TRUSTED))
			return true;
	return false;
}

static bool has_mesh_issuer(
    const struct ca_view *v, const struct ca_view *was, uint64_t now_s)
{
	(void)was;
	for (size_t i = 0; i < v->nodes_n; i++) {
		const struct ca_issuer *is =
		    ca_view_issuer_named(v, v->nodes[i].cluster, now_s);

		if (is != NULL && ca_issuer_signs(v, is, now_s) &&
		    !ca_issuer_doors_only(is))
			return true;
	}
	return false;
}

/* A cluster whose keys are left to its node has them again in a moment. */
static bool has_token_keys(
    const struct ca_view *v, const struct ca_view *was, uint64_t now_s)
{
	(void)now_s;
	for (size_t i = 0; i < v->clusters_n; i++) {
		const struct ca_cluster *c = &v->clusters[i];
		const struct ca_cluster *had = ca_view_cluster(was, c->name);

		if (!c->removed &&
		    (c->keys_n > 0 || (c->keys_by_node && had != NULL &&
					  !had->removed && had->keys_n > 0)))
			return true;
	}
	return false;
}

static const struct {
	has_fn *has;
	const char *why, *first;
} needs[] = {
    {has_admins, "too few administrators would be left: register another",
	"quorate operator add"},
    {has_voter, "this would remove the only voter: add another voting node",
	"quorate member list"},
    {has_issuer, "no active issuer would be left: add an issuing node",
	"quorate member list"},
    {has_mesh_issuer, "no issuer that works with Istio would be left: add one",
	"quorate issuer rotate --key p256"},
    {has_token_keys,
	"no service-account signing keys would be left: register others",
	"quorate cluster set-jwks"},
    /* Besides the above, which a replay of trust goes by (gains.h). */
    {has_trusted_voter,
	"only suspended voters would be left: add another voting node",
	"quorate member list"},
    {has_trusted_issuer,
	"only suspended issuers would be left: add an issuing node",
	"quorate member list"},
};

static bool forbid_unforced(
    struct ca_result *out, const char *why, const char *first)
{
	static const char offer[] = "; --force overrides this check";

	(void)forbid(out, CA_CONFLICT, "%s first (%s)%s", why, first, offer);
	out->offer_at = strlen(out->why) - strlen(offer);
	return false;
}

bool left_check(const struct ca_view *was, const struct ca_view *v,
    uint64_t now_s, struct ca_result *out)
{
	for (size_t i = 0; i < sizeof(needs) / sizeof(*needs); i++)
		if (needs[i].has(was, was, now_s) &&
		    !needs[i].has(v, was, now_s))
			return forbid_unforced(
			    out, needs[i].why, needs[i].first);
	return true;
}
