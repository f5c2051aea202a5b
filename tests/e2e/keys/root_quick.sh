#!/bin/bash
# "Rotate quickly" of docs/how-to/rotate-root.md: before each forced step, the command says whom it
# would cut off, and pods that were restarted no longer count.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/transcripts.sh
. "$ROOT/tests/transcripts.sh"
TRUST_DOMAIN=corp.example
world_new
cd "$T" || exit 1
rotate=(root rotate --passphrase-file passphrase)

pod() { # account pod
	request "$T/$2" "$(token east shop "$1" --pod "$2" --pod-uid "uid-$2")"
}
accepts() { # pod-that-has-loaded-its-roots peer
	openssl verify -CAfile "$1.roots" -untrusted "$2/chain.pem" "$2/chain.pem"
}
starts() { # account pod
	pod "$1" "$2" && q bundle >"$2.roots"
}

must "a clock" clock_make
must "a trust domain" domain_new east
must "its tokens are taken" cluster_keys east
must "proxies need two minutes for a CRL" q policy set --issuer-settle 2m
clock_set 130
for who in cart till; do must "a pod of $who starts" wait_for 20 starts $who $who-1; done

must "step 1" q "${rotate[@]}"
expect 1 "it is too early to force step 2" 'Do not add --force yet' q "${rotate[@]}"
clock_set 260
transcript rotation-early-2 1 "${rotate[@]}"
must "step 2 is forced" q "${rotate[@]}" --force
clock_set 265

must "the cart's pod is replaced" wait_for 20 starts cart cart-2
check "a pod that has only the previous root accepts it" accepts till-1 cart-2
check "and it accepts that pod" accepts cart-2 till-1
transcript rotation-early-3 1 "${rotate[@]}"
must "the till's pod renews" starts till till-1
expect 1 "then nothing would be cut off" 'No valid certificate that is known would stop working' q "${rotate[@]}"

expect 0 "step 3 says how long proxies trust the previous root" 'Running proxies trust it until they renew, by 20' \
	q "${rotate[@]}" --force
must "the cart's pod is replaced again" starts cart cart-3
check "it accepts the till" accepts cart-3 till-1
check "and refuses the previous root's certificates" not accepts cart-3 cart-1
expect 0 "status lists no pod that was replaced" 'seems to be replaced' eval 'q status | tee status && no_match "POD TO RESTART" status'
finish
