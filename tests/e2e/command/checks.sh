#!/bin/bash
# The negative checks of tests/lib.sh hold when they should, and fail when the
# command under test is broken.  No node runs.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new
export LC_ALL=C
echo 'all is well' >"$T/text"
echo '{"quorum": false}' >"$T/json"
: >"$T/empty"

# In a subshell, so that a claim that fails does not count against this script.
verdict() { # helper argument...
	("$@")
}

check "fails_with takes a failure with its reason" fails_with 'No such file' cat "$T/missing"
expect 1 "but no other reason" 'No such file' fails_with revoked cat "$T/missing"
expect 1 "and no success" 'exit status 0' fails_with well cat "$T/text"

check "exits takes that status" exits 1 false
expect 1 "and no other" 'exit status 127, expected 1' exits 1 "$T/missing"

check "no_match takes a file without the text" no_match ALARM "$T/text"
expect 1 "but not one with it" 'exit status 0' no_match well "$T/text"
expect 1 "nor a missing file" 'exit status 2' no_match ALARM "$T/missing"

check "prints_no takes output without the text" prints_no ALARM cat "$T/text"
expect 1 "but not output with it" 'all is well' prints_no well cat "$T/text"
expect 1 "nor with it on standard error" 'a warning' prints_no warning sh -c 'echo done; echo a warning >&2'
expect 1 "nor a command that fails" 'exit status 1' prints_no ALARM cat "$T/text" "$T/missing"
expect 1 "nor one that is silent" 'nothing was printed' prints_no ALARM true

check "prints_nothing takes a silent success" prints_nothing true
expect 1 "but not a silent failure" 'exit status 1' prints_nothing false
expect 1 "nor output" 'all is well' prints_nothing cat "$T/text"

check "file_holds takes what is true" file_holds "$T/json" '.quorum == false'
expect 1 "but not what is false" '^false$' file_holds "$T/json" .quorum
check "nor an empty file" exits 1 file_holds "$T/empty" '.quorum == false'
expect 1 "nor a missing one" 'No such file' file_holds "$T/missing" true

expect 0 "alike takes equal values" '^ok' verdict alike claim 7 7
expect 0 "but not different ones" '^not ok' verdict alike claim 7 8
expect 0 "nor two empty ones" '^not ok' verdict alike claim '' ''
expect 0 "unlike takes different values" '^ok' verdict unlike claim 7 8
expect 0 "but not equal ones" '^not ok' verdict unlike claim 7 7
expect 0 "nor an empty one" '^not ok' verdict unlike claim 7 ''

check "stays takes what holds throughout" stays 1 true
expect 1 "but not what holds only at first" 'File exists' stays 5 mkdir "$T/once"

node_name east
expect 1 "alarm_over does not take a node that cannot be asked" 'not an operator' alarm_over east clock
finish
