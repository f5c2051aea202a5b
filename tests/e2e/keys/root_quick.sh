#!/bin/bash
# "Rotate quickly" of docs/how-to/rotate-root.md: before each forced step, the command says whom it
# would cut off, and pods that were restarted no longer count.
# shellcheck disable=SC2016 # eval expands it
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/transcripts.sh
. "$ROOT/tests/transcripts.sh"
# shellcheck source=tests/kubectl_stub.sh
. "$ROOT/tests/kubectl_stub.sh"
TRUST_DOMAIN=corp.example
world_new
cd "$T" || exit 1
rotate=(root rotate --passphrase-file passphrase)
look=(root rotate --dry-run)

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
must "shop may have VMs" q cluster set east --vm-namespaces shop
must "proxies need two minutes for a CRL" q policy set --issuer-settle 2m
clock_set 130
for who in cart till; do must "a pod of $who starts" wait_for 20 starts $who $who-1; done
for n in 1 2; do must "a holder without a name gets a certificate" request "$T/vm-$n" "$(token east shop vm --pod '')"; done

expect 0 "a dry run begins nothing" '1 of 3, would distribute a new root' q "${look[@]}"
expect 2 "nor does it pretend to check a chain" 'cannot be combined with --chain' q "${look[@]}" --chain none.pem
expect 0 "step 1 says which passphrase the new key has" 'gets the passphrase in --passphrase-file' q "${rotate[@]}"
expect 0 "it is too early to force step 2" 'Do not add --force yet' q "${look[@]}"
check "a script learns that too" holds '.force_ms > 0 and (.delegated | not)' < <(q "${look[@]}" -o json)
clock_set 260
transcript rotation-early-2 0 "${look[@]}"
must "step 2 is forced" q "${rotate[@]}" --force
clock_set 265

must "the cart's pod is replaced" wait_for 20 starts cart cart-2
check "a pod that has only the previous root accepts it" accepts till-1 cart-2
check "and it accepts that pod" accepts cart-2 till-1
transcript rotation-early-3 0 "${look[@]}"
must "a kubectl that notes its use" eval 'mkdir bin && printf "#!/bin/sh\ntouch $T/used\n" >bin/kubectl && chmod +x bin/kubectl'
PATH=$T/bin:$PATH expect 0 "the dry run names the way on, although no cluster confirms a restart" \
	'go on with: quorate root rotate --step 3 --force$' q "${look[@]}"
check "without a quorate.yaml, it runs no kubectl" test ! -e used
check "a script gets the pods" holds '[.pods[].pod] | sort == ["", "", "cart-1", "till-1"]' < <(q "${look[@]}" -o json)
must "the till's pod renews" starts till till-1
must "and one of two holders without a name" request "$T/vm" "$(token east shop vm --pod '')"
expect 0 "which does not clear the other" 'would stop working: shop/vm\.' q "${look[@]}"
must "the other renews too" request "$T/vm" "$(token east shop vm --pod '')"
expect 0 "a guess gives no all-clear" '^3 pods without a newer certificate seem to be replaced' \
	eval 'q "${look[@]}" | tee seen && no_match "would stop working" seen'

expect 0 "step 3 says how long proxies trust the previous root" 'keep their former roots until they renew, by 20' \
	q "${rotate[@]}" --force
expect 0 "so does status" 'still trust it' q status
clock_set 270
must "the till's pod renews again" starts till till-1
check "the dry run lists the others" holds '[.pods[].pod | select(. != "")] | sort == ["cart-1", "cart-2"]' < <(q "${look[@]}" -o json)
must "the cart's pod is replaced again" starts cart cart-3
check "it accepts the till" accepts cart-3 till-1
check "and refuses the previous root's certificates" not accepts cart-3 cart-1
expect 0 "status lists no pod that was replaced" 'seems to be replaced' eval 'q status | tee status && no_match "POD TO RESTART" status'

# ---- A step that is due, and a delegated CA ----

must "a CA may be delegated" q policy set --delegated-ttl 30d --issuer-settle 0
must "a cluster" kubectl_stub_make east
PATH=$T/kubectl:$PATH must "its istiod gets one" q issuer delegate --kube-context east --passphrase-file passphrase
must "another rotation begins" q "${rotate[@]}"
clock_set $((2 * 86400))
expect 0 "the dry run doubts what the log lacks" '2 of 3.*due now.*istiod with a CA from the previous root' eval 'q "${look[@]}" | xargs'
check "also for a script" holds .delegated < <(q "${look[@]}" -o json)
expect 0 "and has not taken the step that was due" 'Step 2 of 3' q "${rotate[@]}"
expect 0 "before step 3 it gives no all-clear" 'istiod with a CA from the previous root' \
	eval 'q "${look[@]}" | tee seen && no_match "No valid certificate" seen'
finish
