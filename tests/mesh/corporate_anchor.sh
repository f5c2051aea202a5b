#!/bin/bash
# The table "Choose the trust anchor" of docs/how-to/corporate-root.md, with a real Envoy
# that gets its roots and CRLs over SDS; and a rotation to a corporate root under it.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/corporate.sh
. "$(dirname "$0")/../corporate.sh"
# shellcheck source=tests/mesh/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/mesh/sds_lib.sh
. "$(dirname "$0")/sds_lib.sh"
# shellcheck disable=SC2119 # the usual peers
peers_need
world_new
MOUNTED=$T/publish/root-cert.pem

company_new() {
	corp_new root "url=http://$NET.8:8000/root/crl.der" &&
		corp_new issuing by=root key=rsa2048 pss=yes "url=http://$NET.8:8000/issuing/crl.der" &&
		corp_new sibling by=root || return
	"${TIED[@]}" python3 -m http.server --bind "$NET.8" --directory "$T/corp" 8000 >"$T/log/company" 2>&1 &
	wait_for 20 port_open "$NET.8" 8000
}

# As Istio's agent, it sends all that the node gave it.
workload_new() { # name
	client "$1" && cp "$T/$1/chain.pem" "$T/$1/client.pem"
}

minted_by() { # ca: a client of that name, with an identity of this trust domain
	csr "$T/$1" /CN=cart '' &&
		corp_sign "$1" "$T/$1/csr.pem" "$T/$1/leaf.pem" ca=FALSE pathlen=none usage=digitalSignature \
			days=1 cdp= "ext=subjectAltName = URI:$(identity shop cart)" &&
		corp_chain "$1" | cat "$T/$1/leaf.pem" - >"$T/$1/client.pem"
}

root() { # subcommand option...
	q root "$@" --passphrase-file "$T/passphrase"
}

listener_updates() {
	envoy_stats listener_manager | sed -n 's/.*listener_modified: //p'
}
listener_is_new() { # updates before
	[ "$(listener_updates)" -gt "$1" ] && envoy_stats listener_manager | grep 'total_listeners_warming: 0$'
}
envoy_takes() { # subscription
	local before
	before=$(listener_updates) && envoy_listens "$1" && wait_for 15 listener_is_new "$before"
}
subscription_anew() { # word
	subscription "${ADDR[east]}" "$MOUNTED" | sed "/quorate.roots_read:/s/{.*}/{string_value: $1}/"
}
# The listener has the roots from a file, and no CRLs.
without_crls() {
	local before
	before=$(listener_updates) &&
		sed "/validation_context_sds_secret_config:/,\$c\\          validation_context: {trusted_ca: {filename: $MOUNTED}}" \
			"$T/envoy/listener.yaml" >"$T/listener.new" && mv "$T/listener.new" "$T/envoy/listener.yaml" &&
		wait_for 15 listener_is_new "$before"
}

restart() {
	node_stop east && node_start east && node_wait east
}
revocation_arrives() { # name of a new client
	workload_new "$1" && wait_for 15 served "$1" && revoke "$1" && wait_for 15 refused "$1"
}
publishes() { # certificate-file...
	cat "$@" | cmp - "$MOUNTED"
}

must "the company has a PKI" company_new
for ca in issuing sibling; do must "the $ca CA signs an identity of the mesh" minted_by $ca; done
must "a trust domain with a self-signed root" domain_new east --set publish.dir="$T/publish" \
	--set outside.crl_interval_s=1
must "its service-account tokens are accepted" cluster_keys east
must "an Envoy starts" envoy_start "$(subscription "${ADDR[east]}" "$MOUNTED")"
must "a workload has a certificate" workload_new first
must "which the Envoy accepts" wait_for 20 served first

# ---- From the self-signed root to the corporate one ----

must "a rotation writes a CSR" root rotate --subject 'CN=Mesh CA,O=Example Corp' --csr "$T/mesh.csr"
must "the issuing CA signs it, with path length 1" corp_answer issuing mesh
must "step 1" root rotate --chain "$T/mesh-chain.pem" --crl "$T/mesh-crls.pem"
check "the bundle has both anchors" wait_for 10 publishes "$T/admin/root.pem" "$T/corp/root/cert.pem"
must "the Envoy reads its root file again" envoy_takes "$(subscription_anew both)"
check "it accepts the workload" served first
must "step 2" root rotate --force
must "a workload gets a certificate under the corporate CA" workload_new second
check "the Envoy accepts it" wait_for 10 served second
check "and still the earlier one" served first
must "step 3" root rotate --force
check "the bundle is the corporate root" wait_for 10 publishes "$T/corp/root/cert.pem"
check "the earlier root is no longer trusted" wait_for 10 fails_with 'unknown ca' served first
check "the workload from step 2 is" served second
must "the node restarts" restart
check "the Envoy subscribes again" revocation_arrives third
must "it reads the corporate root alone" envoy_takes "$(subscription_anew corporate)"
check "and verifies the node with it" revocation_arrives fourth

# ---- The corporate anchor ----

check "corporate anchor: an identity from the CA above is accepted" served issuing
check "one from a sibling CA is refused, for lack of its CRL" fails_with 'unknown ca' served sibling
must "the Envoy stops checking CRLs" without_crls
check "it then accepts the sibling's" served sibling
must "it subscribes again" envoy_takes "$(subscription_anew checks)"

# ---- The own anchor ----

must "the anchor becomes the self-signed root" root renew --anchor own
check "which is then the bundle" wait_for 10 publishes "$T/admin/root.pem"
check "own anchor: an identity from the CA above is refused" wait_for 10 fails_with 'unknown ca' served issuing
check "a workload from before the change is accepted" served second
must "the Envoy stops checking CRLs again" without_crls
check "it refuses the sibling's all the same" fails_with 'unknown ca' served sibling
must "it subscribes, with the self-signed root" envoy_takes "$(subscription_anew own)"

must "the corporate CA revokes the subordinate certificate" corp_revoke issuing "$T/mesh.pem"
check "the node raises an alarm" wait_for 30 alarms east revoked
check "it still issues, and its own revocations arrive" revocation_arrives fifth
check "the Envoy still accepts the mesh" served second
finish
