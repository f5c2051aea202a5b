#!/bin/bash
# Files in subfolders of a module are built, tested and held to the layer table.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
world_new
mkdir -p "$T"/tree/{raft,src/ca/{one,two},tests/unit/ca/one} && cd "$T/tree" || exit
(cd "$ROOT" && cp -r --parents Makefile include tests/lint/layers.sh "$T/tree") || exit

build() { # target
	env -u MAKEFLAGS -u SAN CI= make -s "$1"
}

for name in one two; do
	echo "int $name(void); int $name(void) { return 1; }" >"src/ca/$name/same.c"
done
printf '%s\n' '#include <stdio.h>' 'int one(void), two(void);' \
	'int main(void) { printf("sum %d\n", one() + two()); }' >tests/unit/ca/one/test_sum.c
expect 0 "a test in a subfolder runs, and links two sources of the same name" '^sum 2$' build unit-ca

touch src/ca/internal.h
echo '#include "ca/internal.h"' >src/ca/one/fine.h
check "a subfolder may include its module's private header" tests/lint/layers.sh
echo '#include <openssl/evp.h>' >src/ca/two/bad.h
expect 1 "it has its module's row" 'two/bad.h: may not include openssl/evp.h' tests/lint/layers.sh
echo '#include "base/internal.h"' >src/ca/two/bad.h
expect 1 "another module's private header is refused" 'private to src/base' tests/lint/layers.sh
mkdir -p src/other/deep && mv src/ca/two/bad.h src/other/deep
expect 1 "an unknown module is refused" 'deep/bad.h: folder is not in the layer table' tests/lint/layers.sh
finish
