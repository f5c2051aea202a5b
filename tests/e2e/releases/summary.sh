#!/bin/bash
# Every past release opens a state that this build left in a crash, and this build
# does not use checksums that the release has outdated.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/releases/lib.sh
. "$ROOT/tests/releases/lib.sh"

crash_into() { # old|new
	must "east issues" request "$T/cert" "$tok"
	# A read waits for the commit of the state.
	must "it has the certificate" q cert show "$(serial_of "$T/cert/chain.pem")"
	node_kill east
	: >"$T/log/east"
	cp "$T/$1.yaml" "$T/east/node.yaml"
	node_start_as east "$1"
	must "the $1 build starts after a kill" node_wait east
	check "it has the last certificate" q cert show "$(serial_of "$T/cert/chain.pem")"
	check "it finds no damage" no_match damaged "$T/log/east"
}

release_need
world_new
must "a trust domain of 1.0.0" domain_of_old east
must "its tokens are taken" cluster_keys east
tok=$(token east shop cart)
cp "$T/east/node.yaml" "$T/old.yaml"
printf 'store:\n  full_check_max: 0\n' | cat "$T/old.yaml" - >"$T/new.yaml"
crash_into new

for version in $(releases); do
	release_need "$version"
	# Only 1.0.0 lacks the setting.
	[ "$version" = 1.0.0 ] || cp "$T/new.yaml" "$T/old.yaml"
	crash_into old
	crash_into new
	check "after $version the state passes its check" wait_for 20 status_of east '.data_check.state == "done"'
	crash_into new
	check "the next crash is followed by a background check" wait_for 20 grep data_checked "$T/log/east"
done
finish
