#!/bin/bash
# Packs the data directory that `quorate init` of a release before 1.0 makes into
# tests/releases/fixtures/COMMIT.tar.xz.  9f58f83 needs libcyaml-dev to build.
#
# usage: tests/releases/make_fixture_0x.sh 9f58f83|26d4e48
set -u
here=$(cd "$(dirname "$0")" && pwd)
release=$("$here/build.sh" "${1-}") || exit
# shellcheck source=tests/lib.sh
. "$here/../lib.sh"
PATH=$release/build/bin:$PATH
# shellcheck disable=SC2034 # world_new reads it
NET=127.254.2
world_new
must "a trust domain of $1" domain_new east
must "its node stops" node_stop east
must "its directory is packed" tar -cSJf "$here/fixtures/$1.tar.xz" -C "$T" \
	--owner=0 --group=0 --numeric-owner --sort=name east
finish
