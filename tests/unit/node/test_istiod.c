/* test_istiod.c -- When a node stops writing its certificate to istiod-tls. */
#include "../test.h"
#include "base/clock.h"
#include "node/core/node.h"
#include "node/kube/istiod.h"

static struct ca_node nodes[] = {{.id = 1}, {.id = 2}};
static struct ca_view view = {.nodes = nodes, .nodes_n = ROWS(nodes)};
static struct istiod istiod;
static struct node n = {.id = 2,
    .view = &view,
    .istiod = &istiod,
    .kube = (struct kube *)&view, /* only compared with NULL */
    .peers_n = 1};
static bool withdrawn;

uint64_t __wrap_clock_mono_ms(void);
uint64_t __wrap_clock_mono_ms(void)
{
	return 1000000;
}

void __wrap_kube_serving_withdraw(struct kube *k);
void __wrap_kube_serving_withdraw(struct kube *k)
{
	(void)k;
	withdrawn = true;
}

/* Node 2 has a new certificate, and node 1 of its cluster does not serve. */
void before_each(void)
{
	uint64_t now_s = clock_unix_ms() / 1000;

	nodes[0].cluster = nodes[1].cluster = span_str("east");
	n.peers[0] = (struct peer){.id = 1};
	istiod.renew_s = now_s + 3600;
	istiod.expires_s = now_s + 86400;
	withdrawn = false;
	istiod_check(&n);
	assert_false(withdrawn);
	assert_int_equal(istiod.renew_s, now_s + 3600);
}

/* Otherwise it would replace node 1's newer certificate when it takes over. */
TEST(a_standby_withdraws_its_certificate_and_needs_a_new_one)
{
	n.peers[0].serves_cluster = true;
	n.peers[0].status_ms = clock_mono_ms();
	istiod_check(&n);
	assert_true(withdrawn);
	assert_int_equal(istiod.renew_s, 0);
}

TEST(an_expired_certificate_is_withdrawn)
{
	istiod.expires_s = clock_unix_ms() / 1000;
	istiod_check(&n);
	assert_true(withdrawn);
}
