/* quorate migrate plan, for a mesh whose CA is istio-csr. */
#include "migrate_mesh.h"

void before_each(void)
{
	migrate_mesh_begin();
}

void after_each(void)
{
	migrate_mesh_end();
}

#define STOP "scale --replicas=0 deployment/csr"
#define DELETE "delete --ignore-not-found certificates.cert-manager.io istiod"
#define PROFILE_IN(cluster) "{'name':'istiod','clusters':['" cluster "']}"
#define TOO_EARLY "the profile istiod covers cluster east-1"

static void reach_with_istio_csr(int step)
{
	if (step > 1)
		reach(step);
	put_istiod(CA_OFF, 1);
	put("deployments.apps", "cert-manager\tcsr\tapp=csr\tistio-system\n");
	put("secret.istiod-tls", "\tistiod");
	put("configmaps.jsonpath", "istio-system shop");
}

static void comes_before(const char *first, const char *second)
{
	says(PLAN, 0, first);
	assert_non_null(strstr(strstr(desk_last().out, first), second));
}

TEST(a_profile_that_covers_istio_csr_withholds_steps_1_to_5)
{
	for (int step = 1; step <= 5; step++) {
		reach_with_istio_csr(step);
		domain.profile = PROFILE;
		is_blocked(step, TOO_EARLY);
		domain.profile = PROFILE_IN("east-1");
		is_blocked(step, TOO_EARLY);
		domain.profile = PROFILE_IN("west");
		says(PLAN, 0, "--cluster west,east-1");
		lacks("not safe yet");
	}
	reach_with_istio_csr(6);
	domain.profile = PROFILE;
	says(PLAN, 0, STOP);
}

TEST(signatures_are_collected_before_anything_stops)
{
	reach_with_istio_csr(6);
	domain.more = ",'policy':{'admin_signatures':2}";
	comes_before("quorate profile set", "quorate sign istiod-east-1.pem |");
	comes_before("quorate sign istiod-east-1.pem |", STOP);
	comes_before(STOP, DELETE);
	comes_before(DELETE, "quorate submit istiod-east-1.pem &&");
	put("deployments.apps", "");
	comes_before("quorate sign istiod-east-1.pem |", DELETE);
	domain.more = ",'policy':{'admin_signatures':2,'cluster_signatures':1}";
	comes_before(DELETE, "quorate profile set");
	lacks("quorate submit");
}

TEST(a_forbidden_list_of_deployments_may_hide_istio_csr)
{
	reach(7);
	put("deployments.apps", "Error: forbidden");
	is_blocked(6, "the permission to list Deployments");
}

TEST(a_forbidden_secret_may_hide_a_certificate)
{
	reach_with_istio_csr(6);
	put("secret.istiod-tls", "Error: forbidden");
	is_blocked(6, "who writes the Secret istiod-tls");
}
