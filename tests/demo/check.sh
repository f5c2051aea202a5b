#!/bin/bash
# The demo as a test: its exit status, its length, and what it says.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
world_new
export TMPDIR=$T DEMO_NET=$NET B
unset KEEP

must "the demo succeeds" "$ROOT/tests/demo/demo.sh"
cp "$T/said" "$T/demo"
says() { # claim pattern
	expect 0 "$1" . grep -E -- "$2" "$T/demo"
}
check "it fits 110 lines" test "$(wc -l <"$T/demo")" -le 110
check "it prints no warning" no_match -i warning "$T/demo"
says "west issues for a workload of east" '^    issuer .*CN=west issuer'
says "OpenSSL accepts the certificate" '^    cart\.pem: OK'
says "three nodes have logged it" 'All three nodes have this certificate at index [1-9]'
says "the time without a leader is told" 'Issuance paused for [0-9.]+ s'
says "OpenSSL refuses the certificate after its revocation" 'error [0-9]+ at 0 depth lookup: certificate revoked'
says "the identity gets no new one, with the reason" 'is revoked .keyCompromise'
says "the others log what south issued while cut off" 'all three nodes have it at index [1-9]'
says "each step held" 'All steps passed'
check "nothing is left running" exits 1 pgrep -af "quorated --data $T/"

# ---- The build, as `make demo` shows it ----

cd "$T" || exit 1
# shellcheck disable=SC2016 # make's variables
printf '%s\n' 'a b: ; @echo "  CC    $@"; touch $@' 'c: ; @echo "  CC    $@"; echo no such header >&2; false' >Makefile
builds() { # target...
	env -u MAKEFLAGS "$ROOT/tools/progress.sh" "$T/build.log" make -s "$@"
}
builds a b >shown
same "a build takes one line" 'Building quorate... done' "$(cut -d' ' -f1-3 shown)"
check "and none if there is nothing to build" prints_nothing builds a b
expect 2 "a build that fails shows why" '^no such header' builds c
finish
