#!/bin/bash
# A node that missed the activation of a new root issues offline with the previous root's chain.
# Those certificates are newer than the activation, and the last step still cuts them off.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/outage.sh
. "$ROOT/tests/outage.sh"
world_new
cd "$T" || exit 1
rotate=(root rotate --passphrase-file passphrase)

must "a trust domain" domain_new east --offline-window 72h
for n in west south; do must "$n joins" node_join $n; done
must "east's tokens are taken" cluster_keys east
must "west may issue offline" windows_open west
cp admin/root.pem previous.pem
must "step 1" q "${rotate[@]}"
must "west stops" node_stop west
must "step 2" wait_for 20 q "${rotate[@]}" --force
for n in east south; do must "$n stops" node_stop $n; done
node_start west
must "west issues offline" wait_for 40 request cart "$(token east shop cart)" --server "$(at west)" --root previous.pem
for n in east south; do node_start $n; done
must "its journal is merged" wait_for 40 is_merged west
expect 0 "the dry run names that workload" 'would stop working: shop/cart' q root rotate --dry-run
must "step 3" q "${rotate[@]}" --force
must "the bundle is saved" eval 'q bundle >roots.pem'
expect 2 "and it was right" 'self-signed certificate in' openssl verify -CAfile roots.pem -untrusted cart/chain.pem cart/chain.pem
finish
