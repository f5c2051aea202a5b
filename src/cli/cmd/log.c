/* quorate log: what it proves (log_proof.c), and skip, the way back from an
 * entry that ends nodes. */
#include "base/text.h"
#include "cli/cmd/log_proof.h"
#include "cli/term/output.h"
#include "cli/session/root_key.h"
#include "datadir/recovery/skip.h"

static enum code sign(const struct cli_args *a, struct session *s,
    const char *what, struct span input, struct buf *sig, struct err *e)
{
	EVP_PKEY *root = NULL;
	enum code rc = root_key_open_alone(a, s, what, &root, e);

	if (rc == E_OK)
		rc = pki_issuer_sign(sig, root, input, e);
	EVP_PKEY_free(root);
	return rc;
}

static enum code tell(struct cli_args *a, uint64_t index,
    const uint8_t sum[SHA256_LEN], const char *path, struct err *e)
{
	char hex[2 * SHA256_LEN + 1];

	hex_encode(hex, sum, SHA256_LEN);
	if (a->form == FORM_JSON)
		return output_pack(a, e, "{s:I, s:s, s:s}", "index",
		    (json_int_t)index, "sha256", hex, "file", path);
	fprintf(a->out,
	    "Log entry %llu (SHA-256 %s) will be skipped and will have no "
	    "effect.\n"
	    "Copy %s to the same place in the data directory of every other "
	    "node, then start the nodes.\n",
	    (unsigned long long)index, hex, path);
	return E_OK;
}

static enum code skip(struct cli_args *a, struct err *e)
{
	char path[PATH_MAX], what[60];
	uint8_t sum[SHA256_LEN];
	struct buf raw, input, sig;
	struct session *s;
	const char *dir;
	uint64_t index;
	enum code rc = cli_need(a, "--data", &dir, e);

	if (rc != E_OK ||
	    (rc = cli_number(a->operands[0], &index, e)) != E_OK ||
	    (rc = session_open(&s, a, SESSION_OPERATOR, e)) != E_OK)
		return rc;
	buf_init(&raw);
	buf_init(&input);
	buf_init(&sig);
	rc = skip_entry(dir, buf_span(&s->trust_domain), index, &raw, e);
	if (rc == E_OK) {
		sha256_of(sum, buf_span(&raw));
		if (!ca_skip_input(
			&input, buf_span(&s->trust_domain), index, sum))
			rc = err_nomem(e);
	}
	snprintf(what, sizeof(what), "the instruction to skip log entry %llu",
	    (unsigned long long)index);
	if (rc == E_OK)
		rc = sign(a, s, what, buf_span(&input), &sig, e);
	if (rc == E_OK)
		rc = skip_put(
		    dir, index, buf_span(&input), buf_span(&sig), path, e);
	if (rc == E_OK)
		rc = tell(a, index, sum, path, e);
	buf_free(&raw);
	buf_free(&input);
	buf_free(&sig);
	return rc;
}

const struct cli_command cli_log[] = {
    {"log", "prove", "SERIAL", 1, 1,
	"write a proof, verifiable offline, that a certificate is in the "
	"log; the first 8 digits of SERIAL are enough",
	run_log_prove,
	{{"--out", "FILE", "write to FILE instead of stdout"},
	    {NULL, NULL, NULL}}},
    {"log", "verify", "FILE [CHECKPOINT...]", 1, CLI_VALUES_MAX,
	"verify offline an inclusion proof that a majority of the voters "
	"signed; with --all, verify a whole log and its consistency with "
	"saved checkpoints",
	run_log_verify,
	{{"--keys", "FILE", "the voters' log keys, from quorate trust verify"},
	    {"--cert", "FILE",
		"require the proof to be for this certificate (PEM)"},
	    {"--witness", "KEY...",
		"require this log witness's cosignature on the proof, or on "
		"each CHECKPOINT; may be repeated"},
	    {"--all", NULL, "FILE is a whole log, from quorate snapshot save"},
	    {"--root", "FILE",
		"with --all: the trusted root certificate (PEM)"},
	    {"--list", "FILE",
		"with --all: list every certificate and refusal in this file"},
	    {NULL, NULL, NULL}}},
    {"log", "compare", "[FILE...]", 0, CLI_VALUES_MAX,
	"check all nodes and saved checkpoint files for split brain (a "
	"forked log); prints conflicting tree heads and their signers",
	run_log_compare, {{NULL, NULL, NULL}}},
    {"log", "follow", NULL, 0, 0,
	"stream audit events (issuance, refusals, revocations, operator "
	"actions) from all nodes; -o json prints one CloudEvent per line",
	run_log_follow,
	{{"--after", "ID",
	     "resume after this logged event or log index, and include all "
	     "local events that nodes still hold; 0 is the start of the log "
	     "(default: only new events)"},
	    {"--once", NULL,
		"with --after: exit after printing the existing events"},
	    {NULL, NULL, NULL}}},
    {"log", "skip", "INDEX", 1, 1,
	"skip a poison log entry that crashes nodes; needs the root key", skip,
	{{"--data", "DIR", "data directory of a stopped node"},
	    PASSPHRASE_OPTION, {NULL, NULL, NULL}}},
    {0},
};
