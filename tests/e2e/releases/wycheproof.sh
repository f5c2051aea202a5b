#!/bin/bash
# Nodes of 1.0.0 and of this build apply one log, so they must agree on every
# signature.  1.0.0 has a P-256 verifier of its own, with and without a table for
# the key.  Each verifier of both builds judges Project Wycheproof's cases.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new
cases=$ROOT/tests/data/wycheproof-p256.txt

judge_build() { # name, source tree, its build folder, option of the compiler...
	# shellcheck disable=SC2086 # CC may be several words
	${CC:-cc} -std=c11 -D_GNU_SOURCE -O1 -Wall -pthread -I"$2/src" -I"$2/raft" "${@:4}" \
		-o "$T/$1" "$ROOT/tests/e2e/wycheproof.c" \
		-Wl,--start-group "$3"/lib/{pki,wire,ca,base}.a -Wl,--end-group \
		-lprotobuf-c -lcrypto -lsodium
}

# A line that diff names is the case's tcId.
agrees() { # build verifier
	"$T/$1" "$2" <"$cases" >"$T/verdicts" && diff "$T/published" "$T/verdicts"
}

release=$("$ROOT/tests/releases/build.sh" 1.0.0) || exit 1
must "1.0.0's verifiers build" judge_build release "$release" "$release/build" -DRELEASE_1_0
must "this build's verifiers build" judge_build current "$ROOT" "$B" ${SAN:+"-fsanitize=$SAN"}

grep -oE '^(in)?valid' "$cases" >"$T/published"
same "all of the published cases are there" 484 "$(wc -l <"$T/published")"
check "1.0.0 gives the published verdicts with OpenSSL" agrees release issuer
check "1.0.0 gives the same with its own verifier, without a table" agrees release without-table
check "1.0.0 gives the same with its own verifier and a table" agrees release with-table
check "this build gives the same for an issuer's key" agrees current issuer
check "this build gives the same for a request's key" agrees current request
finish
