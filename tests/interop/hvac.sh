#!/bin/bash
# Vault's API with hvac, the Python client: docs/protocols/vault.md.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
world_new
mounts=(--set vault.pki_mounts=corp/issuing --set vault.approle_mounts=robots --set vault.kubernetes_mounts=k8s/east)
must "a trust domain at level 6" domain_new east --level 6 "${mounts[@]}"
must "of two nodes" node_join west "${mounts[@]}"
must "a cluster has keys" cluster_keys east
must "a profile" q profile set web --door vault --account tools/issuer --dns '*.shop.example' --ip 10.0.0.0/8 --ttl-max 2h
must "and a client" q_all profile admit web script --new-secret "$T/secret"
cp "$(token east tools issuer --aud "spiffe://$TRUST_DOMAIN" --pod '')" "$T/jwt"
csr "$T/c" /CN=a.shop.example ''

# Its lines are this script's.  The package is for Debian's own interpreter.
client() { # phase
	no_proxy='*' timeout 60 /usr/bin/python3 "$ROOT/tests/interop/hvac_client.py" "$T" "$(at east)" "$(at west)" "$1" ||
		not_ok "hvac comes to the end of $1"
}
client level_6
must "the level is raised" q_all upgrade finalize
client tokens
client certificates
finish
