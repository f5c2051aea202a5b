#!/bin/bash
# The checks of the tree's structure and of the manual that are quick enough for
# `make test`.  They need the objects of a build.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
world_new
cd "$ROOT" || exit

check "includes follow the layer table" tests/lint/layers.sh
check "calls follow the layer table" tests/lint/calls.sh "$B"
check "only the files in the layer table look up JSON members" tests/lint/lookups.sh
check "the command's Linux-only calls are in platform.c" tests/lint/platform.sh "$B"
same "only wait.c sleeps in the command" src/cli/term/wait.c \
	"$(grep -rlE '\b(u|nano)?sleep\(|poll\(NULL' src/cli)"
check "the documented code paths exist" tests/lint/way.sh
check "each failure mode has a test of its alerts" tests/lint/alerts.sh
check "each log field has one type" tests/lint/log_fields.sh
check "no code reads or silently cuts our own messages" tests/lint/own_text.py
check "the manual's links and paths lead somewhere" tests/lint/docs.sh
check "the reference pages are what the tables give" make -s B="${B#"$ROOT"/}" docs-check
finish
