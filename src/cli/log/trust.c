/* quorate trust verify: replays a file of trust entries, offline. */
#include "base/fs.h"
#include "base/text_file.h"
#include "cli/answers/log_answers.h"
#include "cli/cleanup.h"
#include "cli/session/audit.h"
#include "json/json.h"

/* The last act on each subject, if it is trusted still. */
static json_t *standing(const json_t *acts)
{
	json_auto_t *last = json_object();
	json_t *out = json_array(), *row;
	size_t i;

	json_array_foreach(acts, i, row)
	{
		char name[800];

		snprintf(name, sizeof(name), "%s %s",
		    output_string(row, "kind"), output_string(row, "name"));
		json_object_del(last, name);
		if (!json_is_true(json_object_get(row, "ended")))
			json_object_set(last, name, row);
	}
	for (void *at = json_object_iter(last); at != NULL;
	     at = json_object_iter_next(last, at))
		json_array_append(out, json_object_iter_value(at));
	return out;
}

/* A head, and what a majority of the voters said by it. */
struct vouched {
	struct ca_signed_head head; /* index 0: there is none */
	size_t signers, voters;
};

/* Up to its index it must be the head of these entries; what came later it says
 * nothing about. */
static enum code replay(struct ca_replay *r, const struct entries_answer *file,
    struct vouched *by, struct err *e)
{
	json_auto_t *under = json_array(), *later = json_array();
	const struct ca_view *v;
	enum code rc;

	for (size_t i = 0; i < file->n; i++) {
		const struct entry_answer row =
		    entry_answer_at(file->entries, i);
		bool is_under = row.index <= by->head.head.index;

		json_array_append(is_under ? under : later, row.json);
	}
	rc = json_trust_take(r, under, e);
	if (rc == E_OK && by->head.head.index > 0)
		rc = ca_replay_view(r, &v, e);
	if (rc == E_OK && by->head.head.index > 0) {
		rc = pki_head_check(v, &by->head, e);
		by->signers = pki_head_signers(v, &by->head, &by->voters);
	}
	if (rc == E_OK)
		rc = json_trust_take(r, later, e);
	return rc == E_STALE ? E_DENIED : rc;
}

/* As GET /v1/trust answers, and an operator's folder keeps it. */
static enum code read_entries(
    const char *file, struct ca_replay *r, struct vouched *by, struct err *e)
{
	struct entries_answer said = {0};
	CLEANUP(buf_free) struct buf text = {0};
	json_auto_t *o = NULL;
	enum code rc;

	rc = text_file_read(file, CLIENT_BODY_MAX, &text, e);
	if (rc == E_OK) {
		o = json_loadb((const char *)text.p, text.len, 0, NULL);
		said = entries_answer_read(o);
		if (said.signed_head != NULL)
			rc = json_signed_head_take(
			    said.signed_head, &by->head, e);
	}
	if (rc == E_OK)
		rc = replay(r, &said, by, e);
	if (rc == E_OK && ca_applied(ca_replay_state(r)) == 0)
		rc = err_set(e, E_INVAL, "it holds no trust entries");
	return rc == E_OK ? rc : err_wrap(e, rc, "%s", file);
}

static void tell_vouched(
    FILE *f, const struct vouched *by, uint64_t newest, const char *file)
{
	const struct ca_head *h = &by->head.head;
	char at[32];

	time_text_s(at, h->time_ms / 1000);
	if (h->index == 0)
		fprintf(f, "The file has no tree head signed by a majority");
	else
		fprintf(f, "Signed by %zu of %zu voters at log index %llu, %s",
		    by->signers, by->voters, (unsigned long long)h->index, at);
	if (newest > h->index)
		fprintf(f, "; the last trust change is at log index %llu",
		    (unsigned long long)newest);
	fprintf(f, ". Later changes are not in %s.\n", file);
}

static enum code write_kind(const struct ca_view *v, enum note_kind kind,
    const char *file, struct err *e)
{
	CLEANUP(buf_free) struct buf keys = {0};
	enum code rc;

	if (file == NULL)
		return E_OK;
	if ((rc = pki_note_keys(&keys, v, kind, e)) == E_OK)
		rc = fs_write(file, buf_span(&keys), 0644, e);
	return rc;
}

/* For whoever verifies heads without the trust entries. */
static enum code write_keys(
    const struct cli_args *a, const struct ca *trust, struct err *e)
{
	const char *at = cli_value(a, "--at");
	struct ca_trust_entry t = {0};
	CLEANUP(ca_replay_closep) struct ca_replay *then = NULL;
	uint64_t index = UINT64_MAX;
	const struct ca_view *v;
	enum code rc = at == NULL ? E_OK : cli_number(at, &index, e);

	if (rc == E_OK)
		rc = ca_replay_open(&then, pki_ca_crypto(), e);
	while (rc == E_OK &&
	       (rc = ca_trust_next(trust, t.index, &t, e)) == E_OK &&
	       t.index <= index)
		rc = ca_replay_take(then, &t, e);
	if (rc == E_OK || rc == E_NOTFOUND)
		rc = ca_replay_view(then, &v, e);
	if (rc == E_OK)
		rc = write_kind(v, NOTE_SIGNER, cli_value(a, "--keys"), e);
	if (rc == E_OK)
		rc = write_kind(
		    v, NOTE_COSIGNER, cli_value(a, "--cosigners"), e);
	return rc;
}

static enum code run_verify(struct cli_args *a, struct err *e)
{
	json_auto_t *acts = NULL, *rows = NULL;
	struct vouched by = {0};
	CLEANUP(ca_replay_closep) struct ca_replay *r = NULL;
	const struct ca_view *v;
	const char *root;
	enum code rc = cli_form(a, false, e);

	if (rc == E_OK)
		rc = cli_need(a, "--root", &root, e);
	if (rc == E_OK)
		rc = ca_replay_open(&r, pki_ca_crypto(), e);
	if (rc == E_OK)
		rc = read_entries(a->operands[0], r, &by, e);
	if (rc == E_OK)
		rc = ca_replay_view(r, &v, e);
	if (rc == E_OK)
		rc = trust_check_root_file(v, root, e);
	if (rc == E_OK)
		rc = write_keys(a, ca_replay_state(r), e);
	if (rc == E_OK)
		rc = list_acts(r, NULL, &(struct period){0}, &acts, e);
	if (rc == E_OK) {
		rows = standing(acts);
		rc = output_list(a, rows, audit_columns, "", e);
		tell_vouched(a->err, &by, v->trust_index, a->operands[0]);
	}
	return rc;
}

const struct cli_command cli_trust[] = {
    {"trust", "verify", "FILE", 1, 1,
	"replay the trust entries in FILE (trust.json of an operator "
	"directory) offline; show who is trusted, since when and by whose "
	"signature, and up to which log index a majority of the voters signed",
	run_verify,
	{{"--root", "FILE",
	     "root certificate to verify the entries against, PEM", CLI_PLAIN},
	    {"--keys", "FILE",
		"write the voters' log keys to FILE, for quorate log verify "
		"and other verifiers of C2SP signed notes",
		CLI_TARGET},
	    {"--at", "INDEX",
		"write the keys of the voters at this log index (default: the "
		"latest)",
		CLI_PLAIN},
	    {"--cosigners", "FILE",
		"write the voters' cosigner keys to FILE, for verifiers that "
		"require a quorum of log witnesses",
		CLI_TARGET},
	    {0}},
	.page = "docs/how-to/verify-log.md",
	.examples = {{"Verify the trust entries, and write the keys that "
		      "quorate log verify needs",
	    "trust.json --root root.pem --keys keys"}}},
    {0},
};
