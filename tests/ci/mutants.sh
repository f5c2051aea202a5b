#!/bin/bash
# The generator of `make trust-mutants` finds the mutants that tests/mutants/README.md describes.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
world_new
TOOL=$ROOT/tests/mutants/trust
cd "$T" || exit

verdict() { # killed of 20, rows of the list
	printf '%s\n' '[src/auth/x.c]' "${@:2}" $'\tequivalent: a sample' >list
	PYTHONPATH=$TOOL python3 -B - "$1" <<'END'
import pathlib, sys, report
mutants = [dict(file="src/auth/x.c", function="f", change=f"c{i} -> true", line=i, id=i, tests=0,
                killed=i < int(sys.argv[1])) for i in range(20)]
sys.exit(not report.show(mutants, report.read_rows(pathlib.Path("list")), whole=True))
END
}
expect 0 "95% with a listed survivor passes" '19 of +20 killed +95.0%' verdict 19 'f: c19 -> true'
expect 1 "an unlisted survivor fails" 'FAIL survivor .* c19' verdict 19
expect 1 "a stale row fails" 'FAIL stale row.* c19' verdict 20 'f: c19 -> true'
expect 1 "listed survivors count against the score" 'FAIL fewer than 95%' verdict 18 'f: c1'{8,9}' -> true'

if [[ $(PYTHONPATH=$TOOL python3 -B -c 'import syntax; syntax.Clang()' 2>&1) == *OSError:* ]]; then
	echo "skip the generator of mutants: libclang is missing"
	finish
fi

cat >sample.c <<'END'
#include <assert.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
enum code { E_OK, E_NOMEM, E_NOTFOUND };
struct ca_result { int outcome; };
static bool forbid(struct ca_result *out) { out->outcome = 1; return false; }
static bool check(int n, struct ca_result *out) { return n < 9 || forbid(out); }
struct asking { struct ca_result *out; };
static bool asks(const struct asking *a) { return forbid(a->out); }
static enum code verify(int n) { return n; }
static enum code admit(enum code rc, struct asking *a)
{
	if ((rc = verify(1)) != E_OK || !asks(a))
		return rc;
	return E_OK;
}
static bool is_one(int n) { return n == 1; }
enum code rules(enum code rc, int n, char **p)
{
	assert(n > 0 && n < 100);
	if (rc != E_OK && rc != E_NOTFOUND)
		return rc;
	if (n > 4 && (*p = malloc(1)) == NULL)
		return E_NOMEM;
	for (int i = 0; i < n && p[i] != NULL; i++)
		puts(i == 0 ? "first" : "next");
	return rc == E_OK && calloc(1, 1) != NULL;
}
int main(int argc, char **argv)
{
	struct ca_result out = {0};
	int n = atoi(argv[argc - 1]);

	if (n < 0 || /* a comment */ (n > 3 &&
	    !is_one(n % 2)))
		return puts("odd or small, please") < 0;
	if (!check(n, &out))
		return puts("too large") < 0;
	return printf("taken %d %d\n", out.outcome, n > 2 ? 1 : 0) < 0;
}
END
cat >expected <<'END'
check: n < 9 -> true
admit: (rc = verify(1)) != E_OK -> false
admit: !asks(a) -> false
is_one: n == 1 -> true
rules: rc != E_OK && rc != E_NOTFOUND -> false [propagation]
rules: rc != E_OK -> true [propagation]
rules: rc != E_NOTFOUND -> true [propagation]
rules: n > 4 && (*p = malloc(1)) == NULL -> false [system fault]
rules: n > 4 -> true
rules: (*p = malloc(1)) == NULL -> true [system fault]
rules: i < n -> true [loop bound]
rules: p[i] != NULL -> true
rules: i == 0 -> false [wording]
rules: i == 0 -> true [wording]
rules: rc == E_OK -> true [propagation]
rules: calloc(1, 1) != NULL -> true [allocation]
main: n < 0 -> false
main: n > 3 && !is_one(n % 2) -> false
main: n > 3 -> true
main: !is_one(n % 2) -> true
main: !check(n, &out) -> false
main: n > 2 -> false
main: n > 2 -> true
END

listed() {
	jq -r '.[] | "\(.function): \(.change)\(if .excluded then " [\(.excluded)]" else "" end)"' copy.c.json
}
id_of() { # change
	jq -r --arg change "$1" '.[] | select(.change == $change) | .id' copy.c.json
}
with() { # change, input
	MUTANT=$(id_of "$1") ./sample "$2"
}
traced() { # input
	rm -f trace && MUTANT_TRACE=trace ./sample "$1" >/dev/null && od -An -tx8 trace
}

must "the generator reads the sample" python3 -B "$TOOL/generate.py" sample.c copy.c
check "it finds each guard and operand, and names the rule that excludes one" diff expected <(listed)
check "a check is switched off though it gets its result in a struct" grep -q 'MUTANT_SKIP([^(]*(!asks' copy.c
must "the copy compiles" gcc -D_GNU_SOURCE -I"$TOOL" -o sample copy.c "$TOOL/switch.c"
expect 0 "without a mutant the copy refuses as the sample does" 'odd or small' ./sample 4
expect 0 "a mutant switches its guard off" 'taken' with 'n > 3 && !is_one(n % 2) -> false' 4
expect 0 "it leaves the other guards on" 'odd or small' with 'n > 3 && !is_one(n % 2) -> false' -1
expect 0 "a check that is switched off records no refusal" 'taken 0' with '!check(n, &out) -> false' 11
expect 0 "the trace has a mutant that would change a value" "$(id_of 'n < 0 -> false')" traced -1
check "the trace lacks one that would not" prints_no "$(id_of 'n < 0 -> false')" traced 1

before=$(id_of 'n < 0 -> false')
sed -i '1i /* Another line. */' sample.c
must "the generator reads the edited sample" python3 -B "$TOOL/generate.py" sample.c copy.c
check "an unrelated edit keeps a mutant's ID" test "$before" = "$(id_of 'n < 0 -> false')"
echo 'int broken(void) { return missing; }' >>sample.c
expect 1 "a file that does not compile is refused" 'undeclared' python3 -B "$TOOL/generate.py" sample.c copy.c
finish
