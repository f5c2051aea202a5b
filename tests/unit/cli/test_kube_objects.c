/* The objects of Kubernetes, Istio and Helm as typed values. */
#include "../test.h"

#include "cli/kube/mesh_parts.h"
#include "cli/kube/mesh_trust.h"

/* It has what several kinds need for a yes, and nothing else. */
#define SETTLED                                                                \
	"{'metadata':{'generation':2},'info':{'status':'deployed'},"           \
	"'spec':{'mtls':{'mode':'STRICT'}},'status':{'phase':'Running',"       \
	"'observedGeneration':2,'updateRevision':'r',"                         \
	"'conditions':[{'type':'Ready','status':'True'}]}}"

static struct mesh m;

void after_each(void)
{
	mesh_free(&m);
	m = (struct mesh){0};
}

/* JSON in which ' stands for ". */
static json_t *parse(const char *text)
{
	char *copy = strdup(text);
	json_t *value;

	for (char *at = copy; (at = strchr(at, '\'')) != NULL;)
		*at = '"';
	value = kube_pool_hold(&m.pool, json_loads(copy, 0, NULL));
	free(copy);
	assert_non_null(value);
	return value;
}

TEST(a_list_keeps_its_rows_as_it_grows)
{
	struct kube_texts list = {0};

	for (int i = 0; i < 100; i++)
		KUBE_APPEND(&m.pool, list, kube_pool_printf(&m.pool, "%d", i));
	assert_int_equal(list.n, 100);
	for (int i = 0; i < 100; i++)
		assert_int_equal(strtol(list.v[i], NULL, 10), i);
}

TEST(an_istiod_has_its_last_variable_and_the_version_of_its_image)
{
	struct mesh_istiod one = istiod_read(&m.pool,
	    parse("{'metadata':{'labels':{'helm.sh/chart':'istiod-1.30.0'}},"
		  "'spec':{'template':{'spec':{'containers':[{"
		  "'image':'hub:5000/pilot:1.31.2-distroless','env':["
		  "{'name':'ENABLE_CA_SERVER','value':'true'},"
		  "{'name':'ENABLE_CA_SERVER','value':'F'}]}]}}}}"));

	assert_false(one.ca);
	assert_string_equal(one.revision, "default");
	assert_string_equal(one.istio_version, "1.31.2");
	assert_string_equal(one.chart.version, "1.30.0");
	assert_int_equal(one.config.state, MESH_CONFIG_UNSEEN);
	assert_false(one.injector.read);
}

TEST(a_mesh_configuration_says_how_far_it_was_read)
{
	static const struct {
		const char *text;
		enum mesh_config_state state;
		bool limits;
	} rows[] = {
	    {NULL, MESH_CONFIG_UNSEEN, false},
	    {"a: [", MESH_CONFIG_MALFORMED, false},
	    {"# nothing", MESH_CONFIG_EMPTY, false},
	    {"discoverySelectors: [{matchLabels: {a: b}}]", MESH_CONFIG_READ,
		true},
	    {"discoverySelectors: [{matchLabels: {a: b}}, {}]",
		MESH_CONFIG_READ, false},
	};

	for (size_t i = 0; i < ROWS(rows); i++) {
		struct mesh_config c = mesh_config_read(&m.pool, rows[i].text);

		assert_int_equal(c.state, rows[i].state);
		assert_int_equal(c.limits_namespaces, rows[i].limits);
	}
}

TEST(pods_share_a_row_only_if_their_settings_are_equal)
{
	char lines[] = "shop\ta\tReplicaSet\ttill-5d\t5d\tca:1\n"
		       "shop\tb\tReplicaSet\ttill-6e\t6e\tca:2\n"
		       "shop\tc\tReplicaSet\ttill-7f\t7f\tca:1\n"
		       "shop\twithout-a-proxy\n";
	char binary[] = "shop\t\xff\t\t\t\tca:1\n";

	assert_true(mesh_take_pods(&m, lines));
	assert_int_equal(m.workloads.n, 2);
	assert_string_equal(m.workloads.v[0].name, "deployment/till");
	assert_int_equal(m.workloads.v[0].pods.n, 2);
	assert_string_equal(m.workloads.v[0].pods.v[1], "c");
	assert_false(mesh_take_pods(&m, binary));
}

TEST(what_could_not_be_read_is_not_what_is_missing)
{
	struct yes_no unseen =
	    map_copy_in((struct map_copies){NULL}, "a").exists;
	struct map_copies none = {parse("{}")};

	assert_true(!unseen.yes && !unseen.no);
	assert_true(map_copy_in(none, "a").exists.no);
	assert_false(envoy_filters_read(&m.pool, NULL).read);
	assert_true(envoy_filters_read(&m.pool, parse("[]")).read);
}

/* Deletes the member, gives it a type that it never has, or leaves it.  True:
 * it was left. */
static bool spoil(json_t *o, const char *name, unsigned *seed)
{
	switch (rand_r(seed) % 5) {
	case 0: json_object_del(o, name); return false;
	case 1:
		json_object_set_new(o, name, json_real(rand_r(seed)));
		return false;
	default: return true;
	}
}

TEST(a_missing_or_mistyped_member_is_no_yes_and_spoils_no_other)
{
	for (unsigned round = 0; round < 500; round++) {
		unsigned seed = round;
		json_t *items = parse("[" SETTLED "]");
		json_t *o = json_array_get(items, 0);
		json_t *status = json_object_get(o, "status");
		bool running = spoil(status, "phase", &seed);
		bool ready = spoil(status, "conditions", &seed);
		bool seen = spoil(status, "observedGeneration", &seed);
		bool named = spoil(o, "metadata", &seed);
		bool deployed = spoil(o, "info", &seed);
		bool strict = spoil(json_object_get(o, "spec"), "mtls", &seed);
		enum mtls_mode mode =
		    peer_authentications_read(&m.pool, items).v[0].mode;

		assert_int_equal(
		    pod_state_read(o).phase == POD_RUNNING, running);
		assert_int_equal(pod_state_read(o).ready, ready);
		assert_int_equal(
		    stateful_set_read(o).revision != NULL, seen && named);
		assert_int_equal(helm_release_read(o).deployed, deployed);
		assert_int_equal(mode == MTLS_STRICT, strict);
		assert_true(istiod_read(&m.pool, o).ca);
	}
}
