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
	"skip a poison log entry that crashes nodes; needs the root key",
	log_skip_run,
	{{"--data", "DIR", "data directory of a stopped node"},
	    KUBE_NODE_OPTIONS, PASSPHRASE_OPTION, {NULL, NULL, NULL}}},
    {0},
};
