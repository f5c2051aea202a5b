#!/bin/bash
# The lifecycle test's slow lane: every procedure on nodes of the Helm chart, with
# Envoy and rustls-webpki among the verifiers.  About 190 s of CPU time.
# usage: tests/lifecycle/slow.sh [option of tests/lifecycle/run...]
set -u -o pipefail
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
need_go lifecycle
T=$(mktemp -d) || exit 1
trap 'rm -rf "$T"' EXIT
run=(online "$ROOT/tests/lifecycle/run" --build "$B" --coverage "$T/coverage.json")

"${run[@]}" --slow --jobs 1 "$@" "$ROOT"/tests/lifecycle/slow/* | tee "$T/said" || exit 1
if grep -q '^skip lifecycle:' "$T/said"; then exit 0; fi

# A history leaves out a step that does not apply, so its success does not show this.
missing=$("${run[@]}" --missing | sed -n 's/ installation=chart$//p') || exit 1
same "every procedure has run with the chart" "" "$missing"
finish
