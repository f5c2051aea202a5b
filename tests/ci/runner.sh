#!/bin/bash
# tests/run fails where CI must fail: on a skip that is not listed, a program
# that reports nothing, a sanitizer's report and an unknown stage.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
world_new
program=$T/build/tests/x/test_x
mkdir -p "${program%/*}"
echo '# stages | skip | reason' >"$T/skips"
printf '%s\n' 'lane one |' "unit | 1 | | programs $T/programs" >"$T/lanes"
export LANES=$T/lanes

run() { # [variable=value...]: the unit stage, which has $program alone
	printf '%s\n' "$program"* >"$T/programs"
	env CI= SKIPS="$T/skips" "$@" "$ROOT/tests/run" "$T/build" unit
}

prints() { # line...
	printf '%s\n' '#!/bin/cat' "$@" >"$program" && chmod +x "$program"
}

listing() { # row: the same in CI, with this list
	echo "$1" >"$T/row"
	run CI=true SKIPS="$T/row"
}

compiled() { # [option of cc...]; the source is standard input
	cc -o "$program" -x c - "$@"
}

# ---- Skips ----

unlisted='not ok a skip that .* does not list: '
prints 'ok one' 'skip proxy: no haproxy'
expect 0 "outside CI a skip is counted and passes" '^1 passed, 0 failed, 1 skipped$' run
expect 1 "in CI it fails, by name" "${unlisted}proxy: no haproxy" run CI=true
expect 0 "a listed skip passes" '^1 passed, 0 failed, 1 skipped$' \
	listing 'mesh unit | proxy: * | it is optional'
expect 1 "a row for another stage does not count" "$unlisted" listing 'mesh | proxy: * | it is optional'
expect 1 "nor a row for another skip" "$unlisted" listing 'unit | page: * | it is optional'
expect 1 "nor a row without a reason" "$unlisted" listing 'unit | proxy: * | '
expect 1 "nor a row that is commented out" "$unlisted" listing '# unit | proxy: * | it is optional'
prints 'skip mesh: needs Go'
expect 1 "a stage that skips as a whole fails CI" "${unlisted}mesh: needs Go" run CI=true

must "a cmocka program that skips" compiled -I"$ROOT/tests/unit" -I"$ROOT/src" -I"$ROOT/raft" \
	-D_GNU_SOURCE "$ROOT/tests/unit/test.c" -lcmocka <<'END'
#include "test.h"
TEST(passes) {}
TEST(p256_is_skipped) { skip(); }
END
expect 0 "cmocka's skip is counted once" '^1 passed, 0 failed, 1 skipped$' run
expect 1 "it fails CI" "${unlisted}x/test_x p256_is_skipped" run CI=true
expect 0 "unless it is listed" '1 skipped$' listing 'unit | x/test_x p256_is_skipped | it is optional'

# ---- Nothing tested ----

prints 'ok one'
cp "$program" "$program"2
prints 'nothing to do'
expect 1 "a silent program fails, although another passes" 'test_x reported no result' run
rm "$program"2
expect 1 "an unknown stage fails" 'no stage "units"' "$ROOT/tests/run" "$T/build" units
prints 'ok one' '[  FAILED  ] p256_signs'
expect 1 "a failed cmocka test counts, whatever the exit status" '^1 passed, 1 failed$' run
printf '%s\n' '#!/bin/bash' 'chekc it false' 'echo ok one' >"$program"
expect 1 "a misspelled check fails the script" 'runs a command that does not exist: .*chekc' run
printf '%s\n' '#!/bin/sh' 'echo ok one' 'exit 3' >"$program"
expect 1 "so does an exit status without a failed check" 'test_x exited with 3' run
printf '%s\n' '#!/bin/sh' 'echo ok one' "sleep 600 & echo \$! >$T/pid" >"$program"
expect 1 "a process that is left running fails" 'test_x leaves running: [0-9]+ sleep 600' run
check "and is killed" wait_for 10 exits 1 pgrep -r R,S -F "$T/pid"

# ---- Sanitizers, with the Makefile's own flags ----

sanitized() { # sanitizers; the source is standard input
	local flags
	# shellcheck disable=SC2016 # make's variable
	read -ra flags < <(make -s --no-print-directory -C "$ROOT" SAN="$1" \
		--eval 'flags: ; @echo $(SANITIZE)' flags) && compiled -pthread "${flags[@]}"
}

must "a program with a signed overflow" sanitized address,undefined <<'END'
#include <limits.h>
#include <stdio.h>
int main(int argc, char **argv) { int n = INT_MAX; n += argc; printf("ok %d\n", n); }
END
expect 1 "UBSan ends it" 'signed integer overflow' "$program"
expect 1 "and the run fails" 'sanitizer report: .*signed integer overflow' run

must "a program whose child uses freed memory" sanitized address,undefined <<'END'
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>
int main(void)
{
	if (fork() == 0) { char *p = malloc(1); free(p); return *p; }
	wait(NULL);
	puts("ok the parent");
}
END
expect 1 "the child's report fails the run" 'sanitizer report: .*heap-use-after-free' run

must "a program with a data race" sanitized thread <<'END'
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
static int shared;
static atomic_int written; /* relaxed: orders the writes without synchronising them */
static void *other(void *arg)
{
	shared++;
	atomic_store_explicit(&written, 1, memory_order_relaxed);
	return arg;
}
int main(void)
{
	pthread_t t;
	pthread_create(&t, NULL, other, NULL);
	while (!atomic_load_explicit(&written, memory_order_relaxed)) {}
	shared++;
	pthread_join(t, NULL);
	puts("ok both");
}
END
expect 1 "TSan's report fails the run" 'sanitizer report: .*data race' run
finish
