/* A node's answer about a revocation: the verdict is good only if every
 * statement is complete.
 */
#include <string.h>

#include "cli/certs/verdict.h"
#include "../fuzz.h"

static void judge(const struct node_answer *a)
{
	const struct verdict_member m = {
	    .id = a->id, .cluster = "east", .issues = true, .answer = a};
	const struct verdict_facts f = {.members = &m, .members_n = 1};
	struct deny_verdict clusters[VERDICT_CLUSTERS_MAX];
	size_t n = verdict_of_rule(&f, clusters);
	struct crl_verdict v;

	for (size_t i = 0; i < n; i++)
		HOLDS((clusters[i].why == NULL) ==
		      (clusters[i].state == DENY_WRITTEN));
	verdict_of_node(&f, &m, &v);
	for (size_t i = 0; v.state == CRL_PUBLISHED && i < a->issuers_n; i++)
		HOLDS(node_answer_issuer(a, a->issuers[i].key_id)->listing ==
		      LISTING_COMPLETE);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	json_t *o = json_loadb((const char *)data, size, 0, NULL);
	struct node_answer a;
	struct err e = {0};

	if (node_answer_read(&a, o, (struct answer_hints){.index = 9}, &e) ==
	    E_OK)
		judge(&a);
	else
		HOLDS(strstr(e.text, "malformed") != NULL);
	node_answer_free(&a);
	json_decref(o);
	return 0;
}
