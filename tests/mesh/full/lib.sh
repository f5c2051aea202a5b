# shellcheck shell=bash
# tests/mesh/full/lib.sh -- what the scripts with go-spiffe share.  They
# source it after tests/lib.sh.

# A workload that knows SPIFFE by go-spiffe alone: the program `spiffe`.
spiffe_build() {
	mkdir -p "$B/tests/mesh" &&
		(cd "$ROOT/tests/mesh/full/spiffe" &&
			go build -mod=readonly -buildvcs=false -o "$B/tests/mesh/spiffe" .) &&
		PATH=$B/tests/mesh:$PATH
}
