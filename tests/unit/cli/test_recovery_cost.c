/* What the signer of a recovery reads about the issuers that it revokes. */
#include "../test.h"
#include "cli/change/recovery.h"

#define ID "00000000000000000000000000000000000000" /* after the first byte */

/* Node 1 stays.  Nodes 2 and 3 are removed, and each has certified a workload.
 */
static void expect_told(bool revokes_2, bool revokes_3, const char *want)
{
	struct ca_node nodes[] = {{.id = 1}, {.id = 2}, {.id = 3}};
	struct ca_issuer had[] = {
	    {.key_id = {2}, .node = 2, .not_after_s = UINT64_MAX},
	    {.key_id = {3}, .node = 3, .not_after_s = UINT64_MAX}};
	struct ca_issuer has[] = {had[0], had[1]};
	const struct ca_view before = {
	    .nodes = nodes, .nodes_n = 3, .issuers = had, .issuers_n = 2};
	const struct ca_view after = {.issuers = has, .issuers_n = 2};
	const struct recovery r = {.node = 1,
	    .view = &before,
	    .certified = json_pack("{s:{s:i, s:{s:b}}, s:{s:i, s:{s:b}}}",
		"02" ID, "certificates", 1, "workloads", "till", true, "03" ID,
		"certificates", 1, "workloads", "safe", true)};
	char *text = NULL;
	size_t len = 0;
	FILE *f = open_memstream(&text, &len);

	assert_non_null(f);
	has[0].state = revokes_2 ? CA_ISSUER_REVOKED : had[0].state;
	has[1].state = revokes_3 ? CA_ISSUER_REVOKED : had[1].state;
	recovery_print_revoked(f, &r, &after);
	assert_int_equal(fclose(f), 0);
	assert_string_equal(text, want);
	free(text);
	json_decref(r.certified);
}

#define REVOKED                                                                \
	" issuers are revoked: proxies will refuse all their certificates, "   \
	"so restart the workloads that have one.\n"

TEST(only_the_issuers_that_the_order_revokes_are_counted)
{
	expect_told(false, false, "");
	expect_told(false, true,
	    "Only 1 of the removed nodes' 2" REVOKED
	    "At least 1 valid certificate would stop working, among them those "
	    "of safe.\n");
	expect_told(true, true,
	    "The removed nodes'" REVOKED
	    "At least 2 valid certificates would stop working, among them "
	    "those of till, safe.\n");
}
