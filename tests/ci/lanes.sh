#!/bin/bash
# Every script is in a lane; tests/run keeps to needs and slots, and with a deadline it
# prefers the lanes that recent commits touch and says what it left out; .ci/run adds up.
# shellcheck disable=SC2317 # functions that check and expect call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
world_new
unset LANES SLOTS

# ---- The real table ----

"$ROOT/tests/run" "$T/build" --list >"$T/jobs"
must "the table lists its jobs" test -s "$T/jobs"
same "each script on real nodes is in exactly one lane" "" "$(
	cd "$ROOT" && grep -l '^#!' tests/{e2e/*,e2e,mesh,mesh/full,interop,ci}/*.sh 2>/dev/null |
		grep -vx -e tests/mesh/peers.sh -e tests/interop/warm.sh |
		while read -r script; do
			[ "$(grep -c " $script\$" "$T/jobs")" = 1 ] || echo "$script"
		done
)"

# ---- A repository with tables of its own ----

mkdir -p "$T"/tree/{tests,.ci,a,b,c,cc} && cd "$T/tree" || exit
cp -r "$ROOT"/tests/{run,runner,skips.txt} tests && cp "$ROOT/.ci/run" .ci || exit

table() { # row...
	printf '%s\n' "$@" >tests/lanes.txt
}

run() { # [argument...]
	env CI= tests/run "$T/build" "$@"
}

script() { # name command
	printf '#!/bin/bash\n%s\n' "$2" >"$1" && chmod +x "$1"
}

script a/1.sh 'echo ok 1' && script a/2.sh 'echo ok 2' && echo 'sourced=yes' >a/lib.sh
table 'lane first |' 'e2e | 1 | | scripts a/2.sh' 'lane second |' 'e2e | 1 | | scripts a/*.sh' \
	'extra third |' 'other | 1 | | run echo ok 3'
same "a script belongs to the first row that names it" \
	$'first e2e a/2.sh\nsecond e2e a/1.sh' "$(run --list)"
expect 0 "a lane runs alone" '^1 passed, 0 failed$' run second
expect 0 "a stage runs in all of its lanes" '^2 passed, 0 failed$' run e2e
expect 0 "an extra runs by name" '^1 passed, 0 failed$' run third
same "a lane can be left out" 'second e2e a/1.sh' "$(run --list --but first)"
chmod -x a/1.sh
expect 1 "a script that is not executable fails" 'a/1.sh exited with 126' run second
table 'lane first |' 'e2e | 1 | | scripts a/gone.sh a/2.sh'
expect 1 "so does one that is gone" 'a/gone.sh exited with 127' run
table 'lane first |' 'e2e | 1 | | scripts b/*.sh a/2.sh'
expect 1 "and a pattern that matches nothing" 'b/\*.sh exited with 127' run
echo 'echo not ok bare' >b/bare.sh && chmod +x b/bare.sh
expect 1 "an executable script without #! runs" 'not ok bare' run
table 'lane first |' "unit | 1 | | programs $T/no-list"
expect 1 "a missing list of programs fails" 'no-list lists no program' run
table 'lane first |' 'a | 1 | | run echo not ok it; sleep 1' 'a | 1 | | run echo not+ok+it >&2; echo ok it' \
	'a | 1 | | run echo "not ok it"; sleep 1'
expect 1 "jobs with similar names keep their own output" '^1 passed, 2 failed$' run
same "each in a file" 3 "$(find "$T/build/test-logs/a" -type f | wc -l)"
table 'lane first |' 'e2e | 1 | | scripts a/2.sh' 'e2e | 1 | | scripts a/2.sh'
expect 1 "a row without a script is refused" 'no script is left for this row' run
table 'lane first |' 'e2e | 1 | | scripts a/2.sh' 'lane first |'
expect 1 "so is a second lane of one name" 'there is such a lane already' run
table 'lane first |' 'e2e | 1 | tools | scripts a/2.sh'
expect 1 "so is an unknown need" 'the need tools is not defined' run

# ---- Needs and slots ----

table 'need one | | sleep 0.3; echo 1 >>built' 'need two | one | echo 2 >>built' 'lane first |' \
	'a | 1 | two | run echo ok a >>built; echo ok a' 'b | 1 | one two | run echo ok b'
expect 0 "stages with needs pass" '^2 passed, 0 failed$' run
same "each need ran once, in order and first" $'1\n2\nok a' "$(cat built)"
table 'need one | | echo no such header; false' 'need two | one | true' 'lane first |' \
	'a | 1 | two | run touch ran' 'lane second |' 'b | 1 | | run echo ok b'
expect 1 "a need that fails is a failure, with its output" 'no such header' run
check "what needs it does not run" test ! -e ran
expect 1 "and is named" '^left out: lane first$' run
expect 1 "other lanes run" '^1 passed, 1 failed$' run

# Each passes only if it can make the folder, which it holds for a moment.
script alone.sh 'mkdir held && sleep 0.3 && rmdir held && echo ok alone'
table 'lane first |' 'a | 1 | | run ./alone.sh 1' 'a | all | | run ./alone.sh 2' 'a | 1 | | run ./alone.sh 3'
expect 0 "a job that takes all slots runs alone" '^3 passed, 0 failed$' run
# Each passes only once the other one runs.
# shellcheck disable=SC2016 # that script's words
script meet.sh 'touch "$1"; for _ in {1..600}; do [ -e "$2" ] && echo ok met && exit; sleep 0.1; done'
table 'lane first |' 'a | 1 | | run ./meet.sh x y' 'a | low | | run ./meet.sh y x'
expect 0 "others run together" '^2 passed, 0 failed$' run
table 'lane first |' "a | low | | run [ \$(nice) -gt $(nice) -o \$(nice) = 19 ] && echo ok low"
expect 0 "a job can have a low priority" '^1 passed, 0 failed$' run

# ---- A deadline ----

commit() { # file
	echo "$RANDOM" >>"$1" && git add "$1" &&
		git -c user.name=test -c user.email=test@example.com -c commit.gpgsign=false commit -qm change
}

order() {
	run --list --until 1 | cut -d' ' -f1 | paste -sd' '
}

must "a history" git init -q
table 'lane a | a' 'a | 1 | | run true' 'lane b | b' 'b | 1 | | run true' 'lane c | c' 'c | 1 | | run true'
commit cc/file
same "untouched lanes rotate" 'b c a' "$(order)"
commit cc/file
same "with each commit" 'c a b' "$(order)"
commit b/file
same "a lane that a recent commit touches is first" 'b c a' "$(order)"
for _ in {1..30}; do commit cc/file; done
same "until that commit is old" 'a b c' "$(order)"

soon() { # [argument...]
	run --until $((EPOCHSECONDS + 8)) "$@"
}

table "need slow | | echo \$\$ >$T/pid; exec sleep 600" \
	'lane a |' 'a | 1 | slow | run echo ok a' \
	'lane b |' 'b | 1 | | run echo ok b' "b | 1 | | run trap 'echo not ok stopped' TERM; sleep 600"
check "a build or a test that outlasts the deadline does not fail the run" soon
cp "$T/said" "$T/soon"
check "the lane that waited for the build is named" grep -x 'left out: lane a' "$T/soon"
check "so is the test that was stopped" grep '^left out: of lane b: trap' "$T/soon"
check "the rest ran" grep -x '1 passed, 0 failed' "$T/soon"
check "the build was stopped" exits 1 pgrep -r R,S -F "$T/pid"
table 'lane a |' 'a | 1 | | run echo not ok early; sleep 600'
expect 1 "a check that failed before the deadline counts" 'not ok early' soon

# The second command makes a process group of its own.
table 'lane a |' "a | 1 | | run echo not ok early; timeout 600 sleep 600 & echo \$! >$T/nested; wait"
CI='' tests/run "$T/build" >"$T/stopped" 2>&1 &
runner=$!
must "a job runs" wait_for 30 test -s "$T/nested"
kill -TERM "$runner"
check "a signal ends the run with status 130" exits 130 wait "$runner"
check "it reports what has failed so far" grep -x '0 passed, 1 failed' "$T/stopped"
check "and leaves nothing running" wait_for 10 exits 1 pgrep -r R,S -F "$T/nested"

# ---- .ci/run ----

# shellcheck disable=SC2016 # make's variables
printf '%s\n' 'test: ; @tests/run build quick' \
	'test-all: ; @tests/run build $(LANE) $(if $(BUT),--but "$(BUT)") $(if $(UNTIL),--until $(UNTIL))' >Makefile

ci() { # minutes [command of the lane lint]
	table 'lane quick |' 'q | 1 | | run echo ok it' 'lane lint |' "l | 1 | | run ${2:-echo ok it}" \
		'lane sanitizers |' 's | 1 | | run echo ok it' 'lane other | cc' 'o | 1 | | run echo other >>ran; echo ok it' \
		'lane pki |' 'p | 1 | | run sleep 1; echo pki >>ran; echo ok it' \
		'lane cluster |' 'c | 1 | | run sleep 1; echo cluster >>ran; echo ok it' \
		'lane releases |' 'pins | 1 | | run echo ok it' \
		'need peers | | touch peers-built' 'lane mesh-full |' 'm | 1 | peers | run echo ok it'
	env -u MAKEFLAGS -u SKIPS MINUTES="$1" .ci/run
}

expect 0 "CI runs each lane once, and adds up" '^7 passed, 0 failed, 0 skipped$' ci 10
same "pki and cluster come before a lane that recent commits touch" other "$(tail -n 1 ran)"
check "it builds nothing for the lane mesh-full" test ! -e peers-built
expect 0 "without time it still runs three, and the pins" '^4 passed, 0 failed, 0 skipped$' ci 0
expect 0 "and names the others" '^left out: lane other$' ci 0
expect 1 "a failure in an early step fails it" '^6 passed, 1 failed, 0 skipped$' ci 10 'echo not ok it'
finish
