/* Which alarms of another node `quorate status` adds to the first node's. */
#include "cli/session/others.h"
#include "desk.h"

#define MEMBERS "\"members\":[{\"id\":2,\"reachable\":true}]"
/* As a node of 1.3 or earlier sends it, and as a later one does. */
#define RELEASED(message) "\"alarms\":[\"" message "\"]"
#define KEYED(message, key)                                                    \
	RELEASED(message) ",\"advice\":[{\"merge_key\":" key "}]"

static size_t alarms_after_merging(const char *first, const char *second)
{
	static const char *const asked[] = {"127.0.0.1:1"};
	struct session *s = calloc(1, sizeof(*s));
	char text[200], answer[200];
	struct fake *other;
	json_t *status;
	size_t n;

	assert_non_null(s);
	(void)snprintf(text, sizeof(text), "{" MEMBERS ",%s}", first);
	(void)snprintf(answer, sizeof(answer), "{\"id\":2,%s}", second);
	status = json_loads(text, 0, NULL);
	other = fake_start(FAKE_ANSWERS, 200, answer);
	assert_true(buf_add_span(&s->root_pem, fake_root_pem()));
	s->servers[s->servers_n++] = strdup(fake_name(other));
	MUST(session_client(s, asked, 1, 1000, &s->client, &err));
	MUST(others_add(s, status, "/v1/status", &err));
	assert_int_equal(
	    json_array_size(json_object_get(status, "not_asked")), 0);
	n = json_array_size(json_object_get(status, "alarms"));
	json_decref(status);
	session_close(s);
	fake_stop(other);
	return n;
}

TEST(alarms_are_merged_by_their_keys_and_those_of_released_nodes_by_their_text)
{
	static const struct {
		const char *first, *second;
		size_t alarms;
	} rows[] = {
	    {KEYED("down, refused", "\"down\""),
		KEYED("down, late", "\"down\""), 1},
	    {KEYED("stale; a", "\"stale; a\""),
		KEYED("stale; b", "\"stale; b\""), 2},
	    {KEYED("no HSM", "null"), KEYED("no HSM", "null"), 2},
	    {RELEASED("down; refused"), RELEASED("down; late"), 1},
	    {RELEASED("this node is full"), RELEASED("this node is full"), 2},
	    {RELEASED("old; renew"), KEYED("old; renew", "\"old; renew\""), 1},
	    {KEYED("old; renew", "\"old; renew\""), RELEASED("old; renew"), 1},
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++)
		if (alarms_after_merging(rows[i].first, rows[i].second) !=
		    rows[i].alarms)
			fail_msg("row %zu", i);
}
