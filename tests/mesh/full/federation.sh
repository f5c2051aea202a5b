#!/bin/bash
# An Istio workload and a workload of a real SPIRE talk mutual TLS in both directions, through
# three of SPIRE's root rotations and one of ours.  Each side only polls the other.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/mesh/lib.sh
. "$ROOT/tests/mesh/lib.sh"
# shellcheck source=tests/mesh/page.sh
. "$ROOT/tests/mesh/page.sh"
# shellcheck source=tests/mesh/full/spire_lib.sh
. "$ROOT/tests/mesh/full/spire_lib.sh"
peers_need spire
# shellcheck disable=SC2119 # no further namespaces
network_new
PARTNER=spire.test SPIRE_AT=$NET.8
# shellcheck source=tests/mesh/federation_lib.sh
. "$ROOT/tests/mesh/federation_lib.sh"
world_new
ISTIO_PLAIN+=(--set meshConfig.defaultConfig.proxyMetadata.SECRET_TTL=90s)
SPIRE_POLL_S=100 # it polls every 75 s

# From the Workload API, as spiffe-helper does.
ledger_fetches() {
	local d=$T/ledger
	mkdir -p "$d" && spire-agent api fetch x509 -socketPath "$T/spire/agent.sock" -write "$d" &&
		mv "$d/svid.0.pem" "$d/chain.pem" && mv "$d/svid.0.key" "$d/key.pem" &&
		mv "$d/federated_bundle.0.0.pem" "$d/trusted.pem"
}
ledger_is_under() { # ID of a root
	[ -n "$1" ] && ledger_fetches &&
		openssl x509 -in "$T/ledger/chain.pem" -noout -ext authorityKeyIdentifier | tr -d : | grep -i "$1"
}
ledger_trusts() { # number of our roots
	ledger_fetches && [ "$(grep -c BEGIN "$T/ledger/trusted.pem")" = "$1" ]
}
till_is_under_our_root() {
	openssl s_client -connect "${ADDR[till]}:8000" -cert "$T/ledger/chain.pem" -key "$T/ledger/key.pem" \
		-verify_return_error -CAfile "$T/admin/root.pem" </dev/null
}
rotation_step() { q root rotate --force --passphrase-file "$T/passphrase"; }
spire_rotates() { # number
	must "SPIRE's rotation $1: it prepares a root" spire_root_prepare
	check "we fetch it" wait_for 30 node_has_spire_roots east
	check "both directions work with the old root" both_ways
	must "SPIRE activates the new one" spire_root_activate
	must "and renews its workload" wait_for 90 ledger_is_under "$(spire_root active)"
	check "both directions work with the new root" both_ways
}

mesh_new "federation.spiffe=true,federation.host=$NET.101,config.outside.bundle_interval_s=2"
must "a SPIRE server runs" spire_server_start https_spiffe
must "and an agent" spire_agent_start
must "we poll SPIRE" quorate_polls_spire https_spiffe
must "SPIRE polls us" spire_polls_quorate east https_spiffe
must "it has a workload" spire_workload ns/shop/sa/ledger
must "with an X.509-SVID and our root" wait_for 30 ledger_trusts 1
must "which serves" ledger_serves
must "the filter is applied" filter_apply federation
must "till opts in" opts_in till
must "and becomes STRICT" objects_apply PeerAuthentication
must "mutual TLS works in both directions" wait_for 60 both_ways

# ---- Both sides rotate at the same time ----

must "step 1 of our rotation" rotation_step
spire_rotates 1
must "SPIRE's workload gets our next root" wait_for $SPIRE_POLL_S ledger_trusts 2
must "step 2" rotation_step
spire_rotates 2
must "till renews under the new root" wait_for 90 till_is_under_our_root
check "both directions work" both_ways
must "step 3" rotation_step
spire_rotates 3
must "SPIRE's workload drops our old root" wait_for $SPIRE_POLL_S ledger_trusts 1
check "both directions work after all rotations" both_ways
expect 0 "doctor shows the last fetch, the expiry and the namespace" "^$PARTNER( +20[0-9-]+ [0-9:]+){2} +shop" \
	q doctor --kube-context east --assume-version 1.31

revoked_client_is_refused
removal_ends_the_trust
finish
