/* Any JSON is read as each answer about a log, from a node or from its volume.
 * No text is NULL, and nothing is both yes and no. */
#include "../fuzz.h"
#include "cli/answers/audit_page.h"
#include "cli/answers/log_answers.h"
#include "cli/answers/volume_facts.h"

static void check_events(const struct page_event *events, size_t n)
{
	HOLDS(n <= AUDIT_PAGE_EVENTS_MAX);
	for (const struct page_event *ev = events; ev < events + n; ev++) {
		HOLDS(ev->type != NULL && ev->time != NULL &&
		      ev->message != NULL);
		HOLDS(!ev->logged.yes || !ev->logged.no);
	}
}

static void check_node(const json_t *o)
{
	const struct head_answer head = head_answer_read(o);
	const struct entries_answer list = entries_answer_read(o);
	struct past_answer past;
	struct audit_page page;

	HOLDS(head.has_size || head.head.tree_size == 0);
	HOLDS(head.signed_head != NULL || head.signed_index == 0);
	for (size_t i = 0; i <= list.n; i++)
		HOLDS(entry_answer_at(list.entries, i).base64 != NULL);
	if (past_answer_read(&past, o, NULL) == E_OK)
		HOLDS(past.checkpoint != NULL && past.path.n <= TLOG_PROOF_MAX);
	if (audit_page_read(&page, o, NULL) == E_OK) {
		check_events(page.logged, page.logged_n);
		check_events(page.own, page.own_n);
	}
	audit_page_free(&page);
	HOLDS(merge_answer_read(o).revoked.yes ==
	      json_is_true(json_object_get(o, "revoked")));
}

static void check_volume(json_t *o)
{
	static const uint8_t key_id[CA_KEY_ID_LEN];
	const struct log_facts log = log_facts_read(o);
	const struct removed_facts removed = removed_facts_read(o);
	const struct fork_facts fork = fork_facts_read(o);
	const json_t *copies = log_facts_copies(&log, key_id);
	struct certified_row row;
	const char *name;
	json_t *value;

	HOLDS(copies == NULL || json_array_size(copies) > 0);
	HOLDS(!log_facts_holds(&log, key_id) ||
	      json_is_array(json_object_get(o, "holds")));
	json_object_foreach(log.certified, name, value)
	{
		if (certified_row_read(&row, name, value))
			HOLDS(row.len >= CA_KEY_ID_LEN &&
			      row.len <= sizeof(row.key_ids));
	}
	HOLDS(removed.unreadable != NULL && fork.kept != NULL);
	HOLDS(volume_node_at(removed.has_removed, removed.has_removed_n) == 0);
	for (size_t i = 0; i < fork.signed_both_n; i++)
		HOLDS(volume_node_at(fork.signed_both, i) <= INT64_MAX);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	json_auto_t *o = json_loadb((const char *)data, size, 0, NULL);

	check_node(o);
	check_volume(o);
	return 0;
}
