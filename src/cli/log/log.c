/* quorate log: what it proves (log_proof.c), and skip (log_skip.c). */
#include "cli/log/log_proof.h"
#include "cli/recovery/log_skip.h"
#include "cli/keys/passphrase.h"
#include "cli/kube/kube_node.h"

const struct cli_command cli_log[] = {
    {"log", "prove", "SERIAL", 1, 1,
	"write a proof, verifiable offline, that a certificate is in the "
	"log; the first 8 digits of SERIAL are enough",
	run_log_prove,
	{{"--out", "FILE", "write to FILE instead of stdout", CLI_PLAIN}, {0}},
	.page = "docs/how-to/verify-log.md",
	.examples = {{"Write the proof for one certificate",
	    "66a60bde --out cart.tlog-proof"}}},
    {"log", "verify", "FILE [CHECKPOINT...]", 1, CLI_VALUES_MAX,
	"verify offline an inclusion proof that a majority of the voters "
	"signed; with --all, verify a whole log and its consistency with "
	"saved checkpoints",
	run_log_verify,
	{{"--keys", "FILE", "the voters' log keys, from quorate trust verify",
	     CLI_TARGET},
	    {"--cert", "FILE",
		"require the proof to be for this certificate (PEM)",
		CLI_TARGET},
	    {"--witness", "KEY...",
		"require this log witness's cosignature on the proof, or on "
		"each CHECKPOINT; may be repeated",
		CLI_LIST},
	    {"--all", NULL, "FILE is a whole log, from quorate snapshot save",
		CLI_PLAIN},
	    {"--root", "FILE", "with --all: the trusted root certificate (PEM)",
		CLI_PLAIN},
	    {"--list", "FILE",
		"with --all: list every certificate and refusal in this file",
		CLI_TARGET},
	    {0}},
	.page = "docs/how-to/verify-log.md",
	.examples = {{"Check that a proof is valid, and is for this "
		      "certificate",
			 "cart.tlog-proof --keys keys --cert cart.pem"},
	    {"Check a backup, and list its certificates",
		"--all log.snapshot --root root.pem --list certificates.tsv"}}},
    {"log", "compare", "[FILE...]", 0, CLI_VALUES_MAX,
	"check all nodes and saved checkpoint files for split brain (a "
	"forked log); prints conflicting tree heads and their signers",
	run_log_compare, {{0}},
	.page = "docs/runbooks/divergence-and-split-brain.md",
	.examples = {{"Compare the logs of all nodes, and keep the evidence",
	    "-o json >compare.json"}},
	.exits = {[EXIT_DONE] =
		      "every node answered, and no tree heads conflict",
	    [EXIT_FAILED] = "split brain, a node did not answer, or the check "
			    "failed; the message says which"}},
    {"log", "follow", NULL, 0, 0,
	"stream audit events (issuance, refusals, revocations, operator "
	"actions) from all nodes; -o json prints one CloudEvent per line",
	run_log_follow,
	{{"--after", "ID",
	     "resume after this logged event or log index, and include all "
	     "local events that nodes still hold; 0 is the start of the log "
	     "(default: only new events)",
	     CLI_PLAIN},
	    {"--once", NULL,
		"with --after: exit after printing the existing events",
		CLI_PLAIN},
	    {0}},
	.page = "docs/how-to/monitor.md",
	.examples = {{"Watch new events", ""},
	    {"Export all events so far, one JSON object per line",
		"-o json --after 0 --once >events.jsonl"}}},
    {"log", "skip", "INDEX", 1, 1,
	"skip a poison log entry that crashes nodes; needs the root key",
	log_skip_run,
	{{"--data", "DIR", "data directory of a stopped node", CLI_PLAIN},
	    KUBE_NODE_OPTIONS, ROOT_KEY_OPTIONS, {0}},
	.page = "docs/runbooks/poison-entry.md",
	.examples = {{"Tell the stopped node of primary to skip entry 4711; "
		      "repeat this for each node",
	    "4711 --kube-context primary"}}},
    {0},
};
