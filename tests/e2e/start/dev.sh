#!/bin/bash
# `quorate dev`: the commands that it prints work, and it leaves nothing behind.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new
mkdir "$T/tmp" "$T/alone"
export TMPDIR=$T/tmp HOME=$T
unset DISPLAY WAYLAND_DISPLAY # so that no browser opens
cd "$T" || exit 1

start() { # name [option...]
	dev_may_start
	"${TIED[@]}" quorate dev "${@:2}" >"$1.out" 2>"$T/log/$1" &
	PID[$1]=$!
	wait_for 30 grep -qE 'Ctrl-C|^}' "$1.out" && dev_started
}

must "it starts" start first
sed -n 's/^  //p' first.out >commands
expect 0 "the printed commands get a certificate, and revoke it" '1 certificate is revoked' bash -e commands
dir=$(sed -n 's/^cd //p' commands)
check "OpenSSL accepts the chain" openssl verify -CAfile "$dir/admin/root.pem" -untrusted "$dir/cart.pem" "$dir/cart.pem"

must "a second one finds other ports" start second -o json
unlike "its address differs" "$(jq -r .server second.out)" "$(sed -n 's/.*QUORATE_SERVER=//p' commands)"
expect 0 "and it answers there" 'quorum +yes' quorate status --identity "$(jq -r .identity second.out)"
pkill -KILL -P "${PID[second]}" -x quorated
wait "${PID[second]}"
same "when its node dies, it fails" 1 $?
check "and says so" grep 'quorated has exited' "$T/log/second"

kill "${PID[first]}"
wait "${PID[first]}"
same "a signal ends it" 0 $?
check "its node has stopped" wait_for 5 not pgrep -f "quorated --data $T/tmp"
cp "$(command -v quorate)" alone
expect 1 "without quorated it says what to install" 'install the package quorated' env PATH=/nonexistent alone/quorate dev
same "no directory is left" '' "$(ls -A tmp)"

expect 1 "a token needs an existing key" 'none.key' quorate dev token shop/cart --key none.key
expect 2 "and a workload's name" 'NAMESPACE/ACCOUNT' quorate dev token cart --key none.key
finish
