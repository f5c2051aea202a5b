/* The rules of quorate doctor about federated trust domains. */
#include "doctor_facts.h"

/* ns has proxies that federate; NULL: none has. */
static json_t *federate(const char *ns)
{
	f.federating.read = true;
	if (ns != NULL)
		KUBE_APPEND(&f.mesh.pool, f.federating, ns);
	f.domains = json_array();
	return add(f.domains, "{'trust_domain':'b.test','in_sds':true,"
			      "'not_after':'2040-01-01T00:00:00Z'}");
}

TEST(proxies_that_do_not_federate_are_no_problem)
{
	change(federate(NULL), "{'stale':true}");
	add(ztunnels, ZTUNNEL);
	finds("federation-roots federation-unused federation-ambient");
	assert_int_equal(findings_count(&r, SEVERITY_PROBLEM), 0);
}

TEST(a_federated_domain_needs_usable_roots)
{
	json_t *domain = federate("shop");

	finds("");
	change(domain, "{'sds_error':'Envoy cannot use root 1'}");
	finds("federation-roots");
	change(domain, "{'not_after':'2020-01-01T00:00:00Z'}");
	finds("federation-roots federation-roots");
	assert_int_equal(findings_count(&r, SEVERITY_PROBLEM), 2);
}

TEST(a_federated_domain_must_not_be_an_alias)
{
	federate("shop");
	change(istiod, "{'mesh':'{trustDomain: corp.example, "
		       "trustDomainAliases: [b.test, cluster.local]}'}");
	finds("federation-alias federation-alias");
	assert_int_equal(findings_count(&r, SEVERITY_PROBLEM), 1);
}

#define FROM(source) "{'from':[{'source':{" source "}}]}"

TEST(a_policy_must_name_the_trust_domain_that_it_admits)
{
	static const struct {
		const char *ns, *action, *rule;
		bool loose;
	} rows[] = {
	    {"shop", "ALLOW", FROM("'namespaces':['a']"), true},
	    {"other", "ALLOW", FROM("'namespaces':['a']"), false},
	    {"istio-system", "", FROM("'serviceAccounts':['a/b']"), true},
	    {"shop", "", FROM("'principals':['a/ns/b/*']"), false},
	    {"shop", "", FROM("'principals':['a/ns/b/*','*/sa/c']"), true},
	    {"shop", "", FROM("'namespaces':['a'],'trustDomains':['b']"),
		false},
	    {"shop", "", "{'when':[{'key':'source.namespace','values':['a']}]}",
		true},
	    {"shop", "",
		"{'when':[{'key':'source.namespace','notValues':['ab']},"
		"{'key':'source.namespace','values':['a*']}]}",
		true},
	    {"shop", "DENY", FROM("'namespaces':['a']"), false},
	    {"shop", "DENY", FROM("'notNamespaces':['a']"), true},
	};

	federate("shop");
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		json_decref(raw.policies);
		raw.policies = json_pack("[{s:{s:s}, s:{s:s, s:[o]}}]",
		    "metadata", "namespace", rows[i].ns, "spec", "action",
		    rows[i].action, "rules", parse(rows[i].rule));
		finds(rows[i].loose ? "federation-policy" : "");
	}
}

TEST(a_primarys_policies_apply_to_the_pods_of_its_remotes)
{
	federate(NULL);
	add(raw.envoy_filters, "{'metadata':{'namespace':'istio-system'},"
			       "'spec':{'name':'FEDERATED'}}");
	raw.policies = parse("[{'metadata':{'namespace':'far'},'spec':{'rules':"
			     "[{'from':[{'source':{'namespaces':['a']}}]}]}}]");
	finds("federation-unused");
	KUBE_APPEND(&f.mesh.pool, f.mesh.remote_secrets, "west");
	finds("federation-policy");
}

TEST(a_service_entry_must_name_its_server)
{
	json_t *entry;

	federate("shop");
	raw.service_entries = json_array();
	entry = add(raw.service_entries,
	    "{'spec':{'location':'MESH_INTERNAL','endpoints':"
	    "[{'labels':{'security.istio.io/tlsMode':'istio'}}]}}");
	finds("federation-server");
	change(json_object_get(entry, "spec"), "{'subjectAltNames':['a']}");
	finds("");
}
