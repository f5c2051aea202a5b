/* The verdict of `quorate status` and the web UI.  Each row changes the status
 * of a healthy trust domain with two nodes. */
#include "../test.h"

#include <stdlib.h>
#include <string.h>

#include "verdict/health.h"

#define SELF                                                                   \
	"{'id':1,'cluster':'east','state':'voter','self':true,"                \
	"'reachable':true,'issuing':true}"
#define PEER(more) "{'id':2,'cluster':'west','state':'voter'," more "}"
#define UP PEER("'reachable':true,'issuing':true")
#define AWAY "'members':[" SELF "," PEER("'reachable':false") "]"
#define STOLEN                                                                 \
	"'members':[" SELF "," PEER("'reachable':false,'suspended':true") "]"
#define OFFLINE                                                                \
	"'quorum':false,'offline':{'window_s':9,'since':"                      \
	"'2027-01-01T06:38:00.000Z','closes':'2027-01-04T06:38:00.000Z'}"
#define ALARM(kind)                                                            \
	"{'kind':'" kind "','message':'of " kind "','action':"                 \
	"'Fix " kind ".','runbook':'r.md'}"
#define EXPIRED_CRL                                                            \
	"'ends':[{'what':'corporate CRL','name':'Corp','soon':true,"           \
	"'ends_in_s':-5,'ends':'2027-01-01T06:00:00Z'}],'alarms':['a'],"       \
	"'advice':[" ALARM("corporate_crl") "]"
#define ANCHOR(is)                                                             \
	"'hierarchy':[{'role':'corporate root','of':'current',"                \
	"'anchor':" is "}]"
#define HELD                                                                   \
	"'deny_rules':{'held':[{'rule':'td/ns/shop/sa/*','why':'w',"           \
	"'removed_issuer':'0123456789abcdef'}]}"
#define UNRENEWED(cause)                                                       \
	"'unrenewed':[{'cluster':'west','workloads':['a/b'],'cause':'" cause   \
	"'}]"
#define TWO_UNRENEWED(first, second)                                           \
	"'unrenewed':[{'cluster':'west','workloads':['a/b'],'cause':'" first   \
	"'},{'cluster':'south','workloads':['c/d'],'cause':'" second "'}]"
#define SUSPENDED                                                              \
	"'suspended':[{'node':2,'cluster':'west'}],'suspended_published':true"
#define PROMISED(promises)                                                     \
	"'members':[" SELF "," PEER(                                           \
	    "'reachable':true,'issuing':true,'promises':{" promises "}") "]"
#define REMOVED_AS_STOLEN                                                      \
	"'members':[" SELF ",{'id':2,'cluster':'west','state':'removed',"      \
	"'suspended':true}]"
#define CUT_OFF(cluster)                                                       \
	"'cut_off':{'workloads':1,'pods':[{'cluster':'" cluster "'}]}"

static const struct {
	const char *change, *state, *summary, *next;
} rows[] = {
    {"", "healthy", "2 nodes are reachable", NULL},
    {PROMISED("'recovery':{'kept':'unknown','reason':'files','cause':'"
	      "c'}") ",'alarms':['a'],'advice':[" ALARM("publishing") "]",
	"degraded", "works: c", "Do not restart"},
    {PROMISED("'issuance':{'kept':'unknown','reason':'disk','cause':'d'},"
	      "'recovery':{'kept':'unknown','reason':'files','cause':'c'}"),
	"degraded", "works: c", "Do not restart"},
    {"'cut_off':null,'cut_off_why':'it reads'", "degraded",
	"does not know whether any pods are cut off: it reads", "Wait"},
    {PROMISED("'proxies':{'kept':'no','reason':'permissions','cause':'c'}"),
	"degraded", "cannot give proxies what they need: c", "RBAC"},
    {PROMISED("'proxies':{'kept':'no','reason':'permissions'}") "," OFFLINE,
	"degraded", "there has been no quorum", "health-checks.md"},
    {"'members':[" SELF "," PEER("'reachable':true,'witness':true") "]",
	"healthy", "2 nodes", NULL},
    {"'members':[" SELF ",{'id':2,'state':'removed'}]", "healthy", "only node",
	NULL},
    {AWAY, "degraded", "node 2 (west) is unreachable",
	"Start or restart node 2 (west)"},
    {AWAY "," OFFLINE, "degraded",
	"no quorum since 2027-01-01 06:38 UTC, because node 2 (west) "
	"is "
	"unreachable",
	"Start or restart node 2 (west)"},
    {OFFLINE ",'not_asked':[{'id':2}]", "degraded", "no quorum since",
	"lost-volume.md"},
    {AWAY "," OFFLINE ",'issuing_why':'its window has closed'", "down",
	"its window has closed", "Start or restart node 2"},
    {AWAY ",'quorum':false", "down", "needs 2 of 2 voters",
	"Start or restart node 2"},
    {"'quorum':false", "down", "no leader", "election"},
    {OFFLINE ",'removed_by':[2]", "degraded", "removed, but still issues",
	"Stop node 1"},
    {"'split_brain':true," AWAY, "degraded", "split brain", "log compare"},
    {"'members':[" SELF "," PEER("'reachable':true") "]", "degraded",
	"node 2 (west) is not issuing", "issuer rotate"},
    {"'members':[" PEER("'reachable':true") "]", "down", "no node is issuing",
	"health-checks.md"},
    {"'alarms':['a','b'],'advice':[" ALARM("audit_sink") "," ALARM(
	 "unlisted") "]",
	"degraded", "of unlisted", "Fix unlisted. See r.md."},
    {AWAY ",'alarms':['a'],'advice':[" ALARM("chain_rejected") "]", "degraded",
	"of chain_rejected", "Fix chain_rejected."},
    {"'alarms':['of release 1.0']", "degraded", "of release 1.0",
	"health-checks.md"},
    {EXPIRED_CRL "," ANCHOR("true"), "down",
	"CRL of Corp expired at 2027-01-01 06:00 UTC", "crl upload"},
    {EXPIRED_CRL "," ANCHOR("false"), "degraded", "of corporate_crl", "Fix"},
    {"'ends':[{'what':'corporate CRL','soon':true,'ends_in_s':-5,"
     "'other_chain':true}],'alarms':['a'],'advice':[" ALARM(
	 "corporate_crl") "]," ANCHOR("true"),
	"degraded", "of corporate_crl", "Fix"},
    {PROMISED("'issuance':{'kept':'yes'}") ",'not_asked':[{'id':2}]", "healthy",
	"1 of the 2 nodes did not answer", NULL},
    {"'members':[" SELF
     "," PEER("'reachable':true") "],'cut_off':{'workloads':1}",
	"degraded", "no longer trusted",
	"First wait until node 2 (west) issues"},
    {"'members':[" PEER("'reachable':true") "],'removed_by':[2]", "degraded",
	"was removed", "Stop node 1"},
    {HELD, "degraded", "refuse namespace shop",
	"issuer revoke 0123456789ab --dry-run"},
    {HELD ",'cut_off':{'workloads':3,'first':'shop/api'}", "degraded",
	"pods of shop/api and 2 more workloads", "Restart"},
    {"'cut_off':{'workloads':1,'first':'shop/"
     "api','all_lack_root':true}",
	"degraded", "shop/api may lack the new root", "Restart"},
    {SUSPENDED, "degraded", "node 2 (west) have been suspended",
	"issuer suspend west --lift"},
    {SUSPENDED "," REMOVED_AS_STOLEN, "degraded", "suspended",
	"That node is removed"},
    {SUSPENDED "," CUT_OFF("east"), "degraded", "suspended", "Restart the"},
    {REMOVED_AS_STOLEN "," CUT_OFF("west"), "degraded", "no longer trusted",
	"revoke --cluster west --block"},
    {REMOVED_AS_STOLEN "," CUT_OFF("east"), "degraded", "no longer trusted",
	"Restart the"},
    {"'suspended':[{'node':2}]", "degraded", "suspended", "quorate doctor"},
    {SUSPENDED "," STOLEN "," OFFLINE, "degraded", "suspended",
	"If that node is stolen"},
    {SUSPENDED "," STOLEN ",'quorum':false", "down", "no quorum",
	"If that node is stolen"},
    {UNRENEWED("tokens"), "degraded", "no pod of cluster west has got",
	"Start one more pod"},
    {UNRENEWED("removed"), "degraded", "because that cluster is removed",
	"stolen or gone for good, run: quorate revoke --cluster west."},
    {UNRENEWED("no-keys") "," CUT_OFF("west"), "degraded", "no longer trusted",
	"stolen or gone for good, run: quorate cluster remove west."},
    {UNRENEWED("no-keys") "," CUT_OFF("east"), "degraded", "no longer trusted",
	"Restart the pods"},
    {TWO_UNRENEWED("tokens", "namespaces"), "degraded",
	"c/d in cluster south cannot renew", "cluster set south --namespaces"},
    {TWO_UNRENEWED("no-node", "namespaces") "," CUT_OFF("south"), "degraded",
	"no longer trusted", "cluster set south --namespaces"},
    {CUT_OFF("west") ",'removed_running':[{'id':3,'cluster':'west'}]",
	"degraded", "no longer trusted",
	"First stop the removed node 3 (west)"},
    {UNRENEWED("no-keys"), "degraded", "a/b in cluster west cannot renew",
	"cluster set-jwks west --jwks FILE"},
    {UNRENEWED("namespaces") ",'alarms':['a'],'advice':[" ALARM("unlisted") "]",
	"degraded", "of unlisted", "Fix unlisted."},
    {"'members':[" SELF
     "," PEER("'reachable':true") ",{'id':3,'cluster':'south','state':'"
				  "voter','"
				  "reachable':true,'issuing_why':'w'}]",
	"degraded", "are not issuing certificates; node 3 says: w",
	"issuer rotate"},
    {PROMISED("'issuance':{'kept':'yes'}"), "healthy", "being issued", NULL},
    {PROMISED("'issuance':{'kept':'unknown','cause':'c'}"), "degraded",
	"not known whether node 2 (west) works: c", "ask that node"},
    {PROMISED("'issuance':{'kept':'no','reason':'of_a_later_release'}"),
	"degraded", "not known whether node 2", "ask that node"},
    {PROMISED("'issuance':{'kept':'no','reason':'cpu','cause':'late'},"
	      "'revocation':{'kept':'no','reason':'disk','cause':'frozen'}"),
	"degraded", "node 2 (west) cannot store and sign a revocation: frozen",
	"volume"},
    {PROMISED("'proxies':{'kept':'no','reason':'publishing','cause':'c'}"),
	"degraded", "at node 2 (west), c", "health-checks.md"},
    {"'not_asked':[{'id':2}]", "degraded", "did not answer this command",
	"ask that node"},
};

static json_t *parse(const char *members)
{
	char text[2000];
	json_t *o;

	(void)snprintf(text, sizeof(text), "{%s}", members);
	for (char *c = text; (c = strchr(c, '\'')) != NULL;)
		*c = '"';
	o = json_loads(text, 0, NULL);
	assert_non_null(o);
	return o;
}

static json_t *status_of(size_t row)
{
	json_t *o = parse("'trust_domain':'td','id':1,'cluster':'east',"
			  "'quorum':true,'members':[" SELF "," UP "]");
	json_t *change = parse(rows[row].change);

	assert_int_equal(json_object_update(o, change), 0);
	json_decref(change);
	return o;
}

static bool says(const json_t *health, const char *member, const char *words)
{
	const char *text = json_string_value(json_object_get(health, member));

	return words == NULL ? text == NULL
			     : text != NULL && strstr(text, words) != NULL;
}

TEST(the_worst_trouble_decides_the_state_the_cause_and_the_next_step)
{
	for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
		json_t *status = status_of(i), *health = health_of(status);

		if (!says(health, "state", rows[i].state) ||
		    !says(health, "summary", rows[i].summary) ||
		    !says(health, "next", rows[i].next))
			fail_msg("row %zu: %s", i, json_dumps(health, 0));
		json_decref(health);
		json_decref(status);
	}
}

static struct health_told told_of(json_t **status, const char *message)
{
	*status = status_of(0);
	json_object_set_new(*status, "alarms", json_pack("[s]", message));
	return health_told(*status);
}

TEST(the_verdict_knows_which_alarm_it_has_quoted_in_full)
{
	json_t *status;

	assert_string_equal(
	    told_of(&status, "a block is lifted").quote, "a block is lifted");
	assert_false(health_told(status).held_rule);
	json_decref(status);
	assert_string_equal(told_of(&status, "it is old; renew it").quote, "");
	json_object_set_new(status, "deny_rules",
	    json_pack("{s:[{s:s}]}", "held", "rule", "r"));
	assert_true(health_told(status).held_rule);
	json_decref(status);
}

/* Gives a value somewhere in o another type. */
static void spoil(json_t *o, unsigned *seed)
{
	size_t n = json_is_array(o) ? json_array_size(o) : json_object_size(o);
	size_t at = (size_t)rand_r(seed) % n;
	void *field = json_object_iter(o);
	json_t *value = json_array_get(o, at);

	for (size_t i = 0; field != NULL && i < at; i++)
		field = json_object_iter_next(o, field);
	if (field != NULL)
		value = json_object_iter_value(field);
	if (json_array_size(value) + json_object_size(value) > 0 &&
	    rand_r(seed) % 4 != 0)
		spoil(value, seed);
	else if (field != NULL)
		json_object_iter_set_new(o, field, json_real(0));
	else
		json_array_set_new(o, at, json_real(0));
}

TEST(a_malformed_status_gets_a_verdict_and_only_a_healthy_one_has_no_next_step)
{
	for (unsigned seed = 0; seed < 5000; seed++) {
		json_t *status =
		    status_of(seed % (sizeof(rows) / sizeof(*rows)));
		unsigned drawn = seed;
		json_t *health;

		spoil(status, &drawn);
		spoil(status, &drawn);
		health = health_of(status);
		if (!says(health, "summary", " is ") ||
		    says(health, "state", "healthy") !=
			says(health, "next", NULL))
			fail_msg("seed %u", seed);
		json_decref(health);
		json_decref(status);
	}
}
