#!/bin/bash
# Prints what programs can rely on in a build, a fact a line: commands, flags, exit
# codes, JSON fields with their types, routes, metrics, node.yaml, chart values and
# quorate.h.  It runs every command against real nodes and judges nothing.
#
# usage: [B=BUILD] [SOURCE=TREE] [QUORATE=PROGRAM] tests/releases/surface.sh [option of init...]
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/releases/declared.sh
. "$ROOT/tests/releases/declared.sh"
# shellcheck source=tests/releases/tour_commands.sh
. "$ROOT/tests/releases/tour_commands.sh"
# shellcheck source=tests/releases/tour_routes.sh
. "$ROOT/tests/releases/tour_routes.sh"
# shellcheck source=tests/releases/tour_7.sh
. "$ROOT/tests/releases/tour_7.sh"
# shellcheck source=tests/releases/tour_8.sh
. "$ROOT/tests/releases/tour_8.sh"
# shellcheck source=tests/releases/tour_9.sh
. "$ROOT/tests/releases/tour_9.sh"
SOURCE=${SOURCE:-$ROOT}
world_new
cd "$T" && mkdir bin answers || exit 1
[ -z "${QUORATE-}" ] || ln -s "$QUORATE" bin/quorate
PATH=$T/bin:$PATH

# Each file of answers/ holds JSON values, and its name says whose they are.
json_fields() {
	jq -rn 'inputs | (input_filename | ltrimstr("answers/") | gsub("%"; "/")) as $of
		| path(..) as $path
		| "json \($of) .\($path | map(strings // "[]") | join(".")) \(getpath($path) | type)"' \
		answers/*
}

{
	declared_commands
	declared_config
	declared_chart "$SOURCE/deploy/helm/quorate"
	declared_header "$SOURCE/include/quorate.h"
	tour_setup "$@"
	tour_configuration
	tour_certificates
	tour_routes
	tour_operators
	tour_roots
	tour_failures
	tour_recovery
	if quorate upgrade status --help >/dev/null 2>&1; then tour_7; fi
	if quorate federate endpoint --help >/dev/null 2>&1; then tour_8; fi
	if quorate help --all 2>/dev/null | grep -q 'member restore'; then tour_9; fi
	find answers -empty -delete
	json_fields
} >facts
LC_ALL=C sort -u facts
