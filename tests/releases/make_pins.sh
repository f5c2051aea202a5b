#!/bin/bash
# Prints the pins of a past release: the facts of surface.sh that hold in each of
# three runs of the real thing, so that none depends on timing.
#
# usage: tests/releases/make_pins.sh VERSION >tests/releases/pins/VERSION.txt
set -eu -o pipefail
here=$(cd "$(dirname "$0")" && pwd)
release=$("$here/build.sh" "${1-}")

for _ in 1 2 3; do
	B=$release/build SOURCE=$release "$here/surface.sh"
done | LC_ALL=C sort | uniq -c | sed -n 's/^ *3 //p'
