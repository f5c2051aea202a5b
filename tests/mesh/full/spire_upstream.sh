#!/bin/bash
# SPIRE's upstream authority "vault" gets its CA, by each way to log in.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
need_go spire
world_new
must "SPIRE's plugin builds" go build -C "$ROOT/tests/mesh/spire" -mod=readonly -trimpath \
	-buildvcs=false -o "$B/tests/mesh/" ./upstream
must "a node" domain_new east
must "its cluster has keys" cluster_keys east
foreign_cert "$T/spire"
must "a profile gives CAs" q profile set spire --door vault --usage ca --account spire/spire-server
must "by a secret too" q profile admit spire machine --new-secret "$T/secret"
must "and by a certificate" q profile admit spire other --cert "$T/spire/cert.pem"
must "the root key allows it" q issuer rotate east --passphrase-file "$T/passphrase"

mint() { # how to log in
	"$B/tests/mesh/upstream" "$TRUST_DOMAIN" "vault_addr = \"https://$(at east)\"
		ca_cert_path = \"$T/admin/root.pem\"
		$1" >"$T/spire/chain.pem" && chain_verify "$T/spire" && cmp "$T"/{spire/roots,admin/root}.pem
}
fixed="token_auth { token = \"$(cat "$T/secret")\" }"
expect 1 "SPIRE hears that policy does not" 'policy set --delegated-ttl' mint "$fixed"
must "now it does" q policy set --delegated-ttl 1d
check "token_auth" wait_for 20 mint "$fixed"
check "approle_auth" mint "approle_auth { approle_id = \"spire\", approle_secret_id = \"$(cat "$T/secret")\" }"
check "cert_auth" mint "cert_auth { client_cert_path = \"$T/spire/cert.pem\", client_key_path = \"$T/spire/key.pem\" }"
check "k8s_auth" mint "k8s_auth { k8s_auth_role_name = \"spire\",
	token_path = \"$(token east spire spire-server --aud "spiffe://$TRUST_DOMAIN")\" }"
must "an operator revokes its CAs" q revoke --profile spire
check "as any certificate" wait_for 15 is_revoked east "$T/spire"
finish
