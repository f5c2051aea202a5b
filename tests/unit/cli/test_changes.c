/* How the changes of a cluster or a profile are printed. */
#include "../test.h"
#include "cli/policy/changes.h"

TEST(the_node_that_reported_the_keys_is_no_change_to_show)
{
	json_t *lines =
	    json_pack("[s, s]", "Cluster west: keys node from 2 to 0",
		"Cluster west: keys by node from yes to no");
	char *text = NULL;
	size_t len = 0;
	FILE *f = open_memstream(&text, &len);

	assert_non_null(f);
	changes_print(f, lines);
	assert_int_equal(fclose(f), 0);
	assert_string_equal(text, "Cluster west: token signing keys reported "
				  "by its node from yes to no.\n");
	free(text);
	json_decref(lines);
}
