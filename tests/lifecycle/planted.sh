#!/bin/bash
# Runs each history in planted/ on nodes that have the error which its first
# lines describe, and expects the violation that they name.
# usage: tests/lifecycle/planted.sh [NAME...]
set -u -o pipefail
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
need_go lifecycle
T=$(mktemp -d) || exit 1
trap 'rm -rf "$T"' EXIT
cd "$ROOT" || exit 1

field() { sed -n "s/^# $1: //p" "$history"; }

(($# > 0)) || set -- tests/lifecycle/planted/*
for name in "${@##*/}"; do
	history=tests/lifecycle/planted/$name
	programs=${B#"$ROOT"/}/planted/$name
	mkdir -p "$programs"
	cp "$B"/bin/{quorate,quorate-dev-token} "$programs"
	sed "$(field change)" "$(field in)" >"$programs/error.c"
	must "$name: the source is changed" exits 1 cmp -s "$(field in)" "$programs/error.c"
	must "$name: it builds" make B="${B#"$ROOT"/}" "$programs/quorated"
	expect 1 "$name: the error is found" "violates $(field expect)" tests/lifecycle/run \
		--build "$B" --programs "$programs" --coverage "$T/coverage.json" "$history"
done
finish
