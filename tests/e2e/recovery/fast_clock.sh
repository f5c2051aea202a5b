#!/bin/bash
# An operator's fast clock dates nothing in the recovery of a chart's node.  kubectl is a stub.
# shellcheck disable=SC2317 # functions that check and expect call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new
cd "$T" || exit 1
must "clocks can differ" preload_make skew

# The pod has the true time, and the directory $NODE as its volume.
mkdir bin
cat >bin/kubectl <<'END'
#!/bin/bash
unset LD_PRELOAD
case "$5 $6" in
"get configmap") jq -Rs '{data: {"node.yaml": (. + "kubernetes: {identity: quorate-identity}")}}' node.yaml ;;
"get pod") [ ! -e "$7" ] || echo '{"status": {"phase": "Running"}}' ;;
get*) echo '{"spec": {"template": {"metadata": {"labels": {}}, "spec": {"containers": [{"name": "quorated", "image": "q"}]}}}}' ;;
create*) cat >quorate-recovery ;;
delete*) rm -f "$7" ;;
exec*) exec quorate "${13}" "$PWD/$NODE" "${15}" "${16/\/etc\/quorate/$PWD}" ;;
esac
END
chmod +x bin/kubectl
PATH=$T/bin:$PATH

ahead() { # seconds node command...
	clock_step "$1" &&
		NODE=$2 SKEW_FILE=$T/clock LD_PRELOAD=$B/tests/skew.so \
			quorate "${@:3}" --kube-context east --passphrase-file passphrase
}
serves() { # node
	node_start "$1"
	node_wait "$1" 30 && request "$T/leaf" "$tok" --server "$(at "$1")" &&
		curl -sS --noproxy '*' "http://${ADDR[$1]}:8080/crl.pem" -o crls && chain_current "$T/leaf" crls
}

must "a trust domain in east" domain_new east
must "west joins" node_join west
must "east's tokens are taken" cluster_keys east
tok=$(token east shop cart)
must "there is a backup" q snapshot save saved
for n in west east; do node_kill $n; done
cp east/node.yaml node.yaml

expect 0 "on the node's machine, the dry run shows the clock" "node's clock shows [0-9].*last entry: " \
	q recover --alone --data east
check "clocks that agree get no warning" prints_no 'clock is' ahead 0 east recover --alone
expect 0 "a slow clock gets one" "clock is .* behind the recovery pod's" ahead -3600 east recover --alone
expect 0 "a fast one too, and recovers" "clock is .* ahead of the recovery pod's" \
	ahead 7200 east recover --alone --revoke-issuers --yes
check "the root CRL is valid at once" serves east
node_kill east

ADDR[next]=${ADDR[east]}
expect 0 "a clock that is two days ahead restores" 'The backup is restored' \
	ahead 172800 next snapshot restore saved --yes
check "the issuer and the root CRL are valid at once" serves next
finish
