#!/bin/bash
# Compiles the Go programs of this folder into Go's cache, so that a script's own
# build is quick and does not take the CPU from other scripts' nodes.
set -eu
cd "$(dirname "$0")"
export GOTOOLCHAIN=local
go build -mod=readonly -buildvcs=false ./...
go build -C outside -mod=readonly -buildvcs=false ./... tool
