/* quorate.yaml: what it means, what it refuses, and what is rendered from it.
 */
#include "../test.h"

#include "cli/domain/wanted.h"
#include "cli/install/objects.h"
#include "cli/install/stated_values.h"
#include "cli/kube/yaml_json.h"

#define HEAD "trust-domain: corp.example\n"
#define EAST "nodes: {east: {istiod: yes}}\n"

static struct domain_file *f;
static struct wanted *w;
static struct ca_policy policy;
static struct err e;

void after_each(void)
{
	wanted_free(w);
	domain_file_free(f);
	w = NULL;
	f = NULL;
}

static enum code reads(const char *text)
{
	enum code rc;

	after_each();
	rc = domain_file_parse(&f, "dir/q.yaml", span_str(text), &e);
	return rc == E_OK ? wanted_first_policy(&w, f, &policy, &e) : rc;
}

static void has_values(json_t *values, const char *yaml)
{
	json_t *part = yaml_json(span_str(yaml));

	assert_true(json_object_size(part) > 0);
	if (!objects_contain(values, part))
		fail_msg("the values lack %s", yaml);
	json_decref(values);
	json_decref(part);
}

TEST(each_mistake_is_named_with_its_line)
{
	static const char *const rows[][2] = {
	    {HEAD, "q.yaml:1: nodes must name"},
	    {EAST, "trust-domain must name one"},
	    {HEAD EAST "moniotring: {}",
		":3: unknown key moniotring: did you mean monitoring"},
	    {HEAD "nodes:\n  east: {}",
		":3: say whether cluster east runs an istiod"},
	    {HEAD "nodes:\n  east: {istiod: no}", ":3: the first node founds"},
	    {HEAD "nodes: {chart: {istiod: yes}}", "cannot be named chart"},
	    {HEAD "nodes: {../x: {istiod: yes}}", "is not a DNS label"},
	    {HEAD "nodes: {e: {istiod: yes}, s: {witness: yes, istiod: no}}",
		"leave out istiod"},
	    {HEAD EAST "root: {chain: c.p7b, subject: CN=A}",
		":3: choose the root that workloads trust"},
	    {HEAD EAST "root: {chain: c.p7b, anchor: own}", "needs a subject"},
	    {HEAD EAST "root: {anchor: own}", "add chain"},
	    {HEAD EAST "root:\n  sha256: abc", ":4: sha256: expected 64"},
	    {HEAD EAST "root: {key-uri: 'pkcs11:object=a?pin-value=1'}",
		"holds no secret"},
	    {HEAD EAST "operators: {a: {role: revoker}}",
		"no operator has the role admin"},
	    {HEAD EAST "operators:\n  a: {role: 'admin,boss'}",
		":4: role: expected"},
	    {HEAD EAST "install:\n  values:\n    cluster: x",
		":5: leave out the value cluster"},
	    {HEAD EAST "install: {flux: {path: a}}", "flux needs by: gitops"},
	    {HEAD EAST "mesh:\n  strict-mtls: maybe",
		":4: strict-mtls: expected yes or no"},
	    {HEAD EAST "backup: {node: west, size: 1Gi}", "node: expected"},
	    {HEAD EAST "backup: {node: east}", "either size"},
	    {HEAD EAST "backup: {node: east, size: 10GB}", "such as 10Gi"},
	    {HEAD EAST "policy: {admin-signatures: 2}",
		"policy: admin_signatures must be"},
	    {HEAD EAST "policy: {recovery-cluster: west}", "one of the nodes"},
	    {HEAD EAST "policy:\n  offline-window: 72",
		":4: offline-window: give the duration a unit, as in 72h"},
	    {HEAD EAST "profiles:\n  a: {dsn: x}", ":4: unknown key dsn"},
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++)
		if (reads(rows[i][0]) != E_INVAL ||
		    strstr(e.text, rows[i][1]) == NULL)
			fail_msg("%s\ngives: %s", rows[i][0], e.text);
}

TEST(nothing_that_cuts_traffic_is_on_by_default)
{
	assert_int_equal(reads(HEAD EAST), E_OK);
	assert_false(f->mesh.strict_mtls || f->mesh.connection_limit);
	has_values(objects_node_values(f, f->nodes),
	    "{denyRules: {enabled: false}, sealKey: {secretName: "
	    "quorate-seal}}");
}

TEST(a_section_monitoring_without_keys_turns_it_on)
{
	assert_int_equal(reads(HEAD EAST), E_OK);
	assert_false(f->monitoring);
	assert_int_equal(reads(HEAD EAST "monitoring:\n"), E_OK);
	assert_true(f->monitoring);
}

TEST(the_founding_policy_has_the_files_signatures_and_the_other_defaults)
{
	assert_int_equal(
	    reads(HEAD EAST
		"operators: {a: {role: admin}, b: {role: admin}}\n"
		"policy: {admin-signatures: 2, revoke-signatures: 1}"),
	    E_OK);
	assert_int_equal(policy.version, 1);
	assert_int_equal(policy.admin_signatures, 2);
	assert_int_equal(policy.revoke_signatures, 1);
	assert_int_equal(policy.ttl_max_s, 86400);
}

TEST(a_standby_gets_neither_istiods_secret_nor_deny_rules_until_it_starts)
{
	json_t *base;

	assert_int_equal(
	    reads(HEAD "nodes: {e: {istiod: yes}, w: {istiod: standby}}\n"
		       "mesh: {deny-rules: yes}"),
	    E_OK);
	has_values(objects_node_values(f, &f->nodes[0]),
	    "{istiod: true, denyRules: {enabled: true}}");
	has_values(objects_node_values(f, &f->nodes[1]),
	    "{istiod: false, denyRules: {enabled: false}}");
	has_values(objects_istiod_values(f, &f->nodes[0]),
	    "{global: {externalIstiod: true}}");
	has_values(objects_istiod_values(f, &f->nodes[1]),
	    "{configMap: true, meshConfig: {trustDomain: corp.example}}");
	base = objects_base(f, &f->nodes[1]);
	assert_int_equal(json_array_size(base), 1);
	json_decref(base);
}

TEST(a_nodes_values_go_on_top_of_the_common_ones)
{
	assert_int_equal(
	    reads(HEAD "install: {values: {image: {repository: a, tag: b}}}\n"
		       "nodes: {e: {istiod: yes, values: {image: {tag: c}}}}"),
	    E_OK);
	has_values(objects_node_values(f, f->nodes),
	    "{image: {repository: a, tag: c}}");
}

/* Takes `had`. */
static json_t *revised(json_t *had, const char *yaml, const char *drops)
{
	json_t *stated = yaml_json(span_str(yaml));
	struct buf dropped = {0};
	json_t *next = stated_values_next(had, stated, stated, &dropped);

	assert_non_null(next);
	assert_true(span_eq_str(buf_span(&dropped), drops));
	buf_free(&dropped);
	json_decref(stated);
	json_decref(had);
	return next;
}

TEST(a_release_loses_only_the_values_that_the_file_gave_it)
{
	json_t *v = revised(NULL, "{a: {x: 1, y: [2]}, b: {z: 3}, c: 4}", "");

	v = revised(v, "{a: {x: 1, y: [2]}, b: {z: 3}, c: 4}", "");
	(void)json_object_set_new(json_object_get(v, "a"), "hand", json_true());
	(void)json_object_set_new(v, "c", json_integer(5));
	v = revised(v, "{a: {x: 6}}", "a.y, b");
	has_values(v, "{a: {x: 6, y: null, hand: true}, b: null, c: 5}");
}

static unsigned draw(uint64_t *seed, unsigned below)
{
	*seed = *seed * 6364136223846793005ULL + 1442695040888963407ULL;
	return (unsigned)(*seed >> 33) % below;
}

/* Texts that YAML would take for something else. */
static const char *tricky(uint64_t *seed)
{
	static const char *const texts[] = {"a", "no", "y", "On", "null", "~",
	    "1", "010", "1e3", "1.30", "", " a", "a: b", "- a", "#a", "*a",
	    "<<", "a\nb", "\"", "\\", "é", "a.b/c", "---", "{", "_1",
	    "a\xc2\x85z", "a\xe2\x80\xa8 z", "\x7f"};

	return texts[draw(seed, sizeof(texts) / sizeof(*texts))];
}

/* NOLINTNEXTLINE(misc-no-recursion): depth bounds it */
static json_t *random_map(uint64_t *seed, int depth)
{
	json_t *map = json_object();

	for (unsigned n = 1 + draw(seed, 4); n > 0; n--) {
		const char *key = tricky(seed);
		unsigned kind = draw(seed, depth > 0 ? 5 : 4);

		assert_int_equal(
		    json_object_set_new(map, key,
			kind == 0   ? json_string(tricky(seed))
			: kind == 1 ? json_integer(draw(seed, 1000))
			: kind == 2 ? json_boolean(draw(seed, 2))
			: kind == 3 ? json_pack("[s, {}]", tricky(seed))
				    : random_map(seed, depth - 1)),
		    0);
	}
	return map;
}

TEST(rendered_yaml_reads_back_as_it_was)
{
	for (uint64_t i = 0; i < 2000; i++) {
		uint64_t seed = i;
		json_t *map = random_map(&seed, 3), *back;
		struct buf text = {0};

		objects_yaml(&text, map);
		back = yaml_json(buf_span(&text));
		if (!json_equal(map, back))
			fail_msg("seed %d: %.*s", (int)i, SPAN_ARG(text));
		json_decref(map);
		json_decref(back);
		buf_free(&text);
	}
}
