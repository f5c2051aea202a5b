#!/bin/bash
# Generated corporate chains: init must agree with Go, Envoy and rustls-webpki.
# About 90 s of CPU time.
# usage: tests/interop/chains.sh [option of tests/interop/chains/run...]
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
need_go chains
online "$ROOT/tests/interop/chains/run" --build "$B" "$@"
