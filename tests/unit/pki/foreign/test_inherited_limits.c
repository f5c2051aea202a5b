/* What an imported chain passes down to its lowest CA (RFC 5280 §6.1.4), and
 * whether workloads verify below it. */
#include "../tree.h"
#include "pki/foreign/other_ca.h"

#define NAMES(text) WITH("nameConstraints", text)
#define USAGES(text) WITH("extendedKeyUsage", text)
#define PATHLEN(n) WITH("basicConstraints", "CA:TRUE,pathlen:" #n)
/* Name constraints that permit one subtree. */
#define CN_A "DER:3014a0123010a40e300c310a300806035504030c0161"
#define CN_B "DER:3014a0123010a40e300c310a300806035504030c0162"
#define CN_A_OU_B                                                              \
	"DER:3020a01e301ca41a3018310a300806035504030c0161"                     \
	"310a3008060355040b0c0162"
#define ANY_DNS "DER:3006a00430028200"

static struct other_chain c;
static struct other_limits limits;

void after_each(void)
{
	other_limits_free(&limits);
	tree_clear();
}

static const struct other_chain *pair(
    const struct company_ca *own, const struct company_ca *above)
{
	c = (struct other_chain){{tree_x509(own), tree_x509(above)}, 2};
	return &c;
}

static const struct other_chain *chain_of(
    const char *const *own, const char *const *above)
{
	const struct company_ca *root = tree_ca("root", NULL, above);

	return pair(tree_ca("own", root, own), root);
}

static void inherits(const struct other_chain *of, const char *what)
{
	const char *got = other_chain_inherits(of);

	assert_string_equal(got != NULL ? got : "nothing", what);
}

TEST(a_ca_inherits_name_constraints_unless_its_own_lie_within_them)
{
	static const struct {
		const char *own, *above;
		bool within;
	} rows[] = {
	    {"permitted;DNS:a.example", ANY_DNS, true},
	    {"permitted;DNS:example", "permitted;DNS:a.example", false},
	    {"permitted;email:a@example", "permitted;email:example", true},
	    {"permitted;email:an-example", "permitted;email:example", false},
	    {"permitted;URI:a@example", "permitted;URI:example", false},
	    {"permitted;IP:192.0.2.0/255.255.255.0",
		"permitted;IP:192.0.2.0/255.255.255.128", false},
	    {CN_A_OU_B, CN_A, true},
	    {CN_B, CN_A, false},
	    {"permitted;RID:1.2.3", "permitted;RID:1.2.4", false},
	};

	for (size_t i = 0; i < ROWS(rows); i++)
		inherits(chain_of(NAMES(rows[i].own), NAMES(rows[i].above)),
		    rows[i].within ? "nothing" : "name constraints");
}

TEST(a_ca_inherits_usages_policy_rules_path_length_and_expiry)
{
	const struct company_ca *brief =
	    tree_valid(tree_ca("root", NULL, NULL), NULL, 0, 9);
	const char *const *policy = WITH("inhibitAnyPolicy", "0");

	inherits(chain_of(NULL, USAGES("serverAuth")), "extended key usages");
	inherits(chain_of(NULL, policy), "policy constraints");
	inherits(chain_of(policy, NULL), "policy constraints");
	c.n = 1;
	inherits(&c, "nothing");
	inherits(
	    chain_of(NULL, WITH("policyConstraints", "inhibitPolicyMapping:0")),
	    "policy constraints");
	inherits(chain_of(NULL, WITH("policyMappings", "1.2.3:1.2.4")),
	    "policy constraints");
	inherits(chain_of(NULL, PATHLEN(3)), "path length");
	inherits(chain_of(PATHLEN(3), PATHLEN(3)), "path length");
	inherits(chain_of(PATHLEN(1), PATHLEN(3)), "nothing");
	inherits(chain_of(NULL, PATHLEN(0)), "constraints");
	inherits(pair(tree_ca("own", brief, NULL), brief), "expiry date");
	MUST(other_limits_of(&limits, &c, &err));
	assert_ptr_equal(limits.not_before, X509_get0_notBefore(c.certs[1]));
}

TEST(a_subtree_is_inherited_once)
{
	const char *const *same = NAMES("permitted;DNS:example");

	MUST(other_limits_of(&limits, chain_of(same, same), &err));
	assert_int_equal(
	    sk_GENERAL_SUBTREE_num(limits.names->permittedSubtrees), 1);
}

TEST(a_chain_that_allows_nothing_below_it_is_refused)
{
	const struct {
		const char *const *own, *const *above;
		const char *why;
	} rows[] = {
	    {NULL, NAMES("DER:0500"), "constraints of CN=root are malformed"},
	    {NULL, USAGES("DER:0500"), "constraints of CN=root are malformed"},
	    {USAGES("serverAuth"), USAGES("clientAuth"),
		"no extended key usage"},
	    {NULL, PATHLEN(0), "exceeds the path length 0"},
	    {WITH("keyUsage", "cRLSign"), NULL, "lacks keyCertSign"},
	};

	for (size_t i = 0; i < ROWS(rows); i++)
		REFUSED(other_chain_check(
			    chain_of(rows[i].own, rows[i].above), &err),
		    E_INVAL, rows[i].why);
	MUST(other_chain_check(chain_of(NULL, PATHLEN(1)), &err));
	c.certs[1] = tree_x509(tree_ca("root", NULL, NULL));
	REFUSED(other_chain_check(&c, &err), E_INVAL, "does not verify");
}

/* With n of our CAs in between, which has the name a.example. */
static enum code admits(const struct other_chain *above, size_t n)
{
	X509 *below = tree_x509(
	    tree_ca("ours", NULL, WITH("subjectAltName", "DNS:a.example")));

	return other_chain_admits(above, span_str(TD), &below, n, 2, &err);
}

TEST(workloads_need_room_both_tls_usages_and_their_names)
{
	const struct {
		const char *const *own;
		const char *why;
	} rows[] = {
	    {USAGES("DER:0500"), "malformed"},
	    {PATHLEN(1), "too few CAs below it"},
	    {USAGES("serverAuth"), "lacks serverAuth or clientAuth"},
	    {USAGES("clientAuth"), "lacks serverAuth or clientAuth"},
	    {NAMES("permitted;URI:other.example"), "forbid spiffe://" TD},
	    {NAMES("excluded;DNS:a.example"), "forbid CN=ours"},
	};

	for (size_t i = 0; i < ROWS(rows); i++)
		REFUSED(admits(chain_of(rows[i].own, NULL), 1), E_DENIED,
		    rows[i].why);
	MUST(admits(chain_of(NULL, NULL), 1));
	MUST(admits(chain_of(PATHLEN(2), USAGES("serverAuth,clientAuth")), 1));
	MUST(admits(chain_of(NAMES("permitted;URI:" TD), NULL), 1));
	REFUSED(other_chain_admits(&c, span_str(TD ",?"), NULL, 0, 2, &err),
	    E_DENIED, "forbid spiffe://");
}

TEST(only_a_required_policy_below_the_root_keeps_our_cas_out)
{
	const char *const *required =
	    WITH("policyConstraints", "requireExplicitPolicy:0");

	REFUSED(admits(chain_of(required, NULL), 1), E_DENIED, "require a");
	MUST(admits(&c, 0));
	MUST(admits(chain_of(NULL, required), 1));
	MUST(admits(
	    chain_of(WITH("policyConstraints", "inhibitPolicyMapping:0"), NULL),
	    1));
}
