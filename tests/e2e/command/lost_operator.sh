#!/bin/bash
# An operator's key is gone.  The others replace it; where too few are left for
# that, the root key lets new ones in.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/transcripts.sh
. "$ROOT/tests/transcripts.sh"
world_new
must "a trust domain" domain_new east
must "with a second administrator" q operator add bob --new "$T/bob"
bob=(--identity "$T/bob") carol=(--identity "$T/carol") phrase=(--passphrase-file "$T/passphrase")

rm -r "$T/bob"
transcript operator-remove 0 operator remove bob
check "and gets a new one" q operator add bob --new "$T/bob"
check "which counts" q status "${bob[@]}"

must "two must sign" q policy set --admin-signatures 2
rm -r "$T/bob"
cd "$T" || exit 1
transcript operator-add-too-few 1 operator add carol --new "$T/carol"
check "then the one that is left cannot help itself" grep 'approval required' "$T/shown"
rm -r "$T/carol" order-*.pem
check "the root key can" q operator add carol --new "$T/carol" --by-root "${phrase[@]}"
expect 0 "that is in the audit" 'the root key +operator +carol' q audit
transcript_soon status-unacknowledged 0 status
q operator remove bob >"$T/said" 2>&1
check "and two sign again" q sign order-*.pem --yes "${carol[@]}"
expect 0 "that the lost one is gone" 'approval request was applied' q submit order-*.pem

rm "$T/admin/operator.key" "$T/admin/operator.pem" "$T/carol/operator.key"
expect 1 "nobody is left" "is not an operator directory" q status
expect 1 "the root key is needed then" 'passphrase|altered' \
	q operator add dave --new "$T/dave" --by-root --passphrase-file <(echo wrong guess)
check "it lets one in" q operator add dave --new "$T/dave" --by-root "${phrase[@]}"
check "and another" q operator add erin --new "$T/erin" --by-root "${phrase[@]}"
rm order-*.pem
q policy set --admin-signatures 1 --identity "$T/dave" >"$T/said" 2>&1
check "who sign together" q sign order-*.pem --yes --identity "$T/erin"
expect 0 "and all goes on" 'approval request was applied' q submit order-*.pem --identity "$T/erin"
finish
