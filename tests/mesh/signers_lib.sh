# shellcheck shell=bash
# Two clusters and a quorate.yaml with three administrators, of whom two sign each change.
# shellcheck disable=SC2119 # network_new and peers_need get no option
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/mesh/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/mesh/page.sh
. "$(dirname "$0")/page.sh"
# shellcheck source=tests/mesh/file_lib.sh
. "$(dirname "$0")/file_lib.sh"

run() { q apply -f quorate.yaml --passphrase-file "$T/passphrase" "$@" </dev/null; }
bob() { QUORATE_IDENTITY=$T/bob "$@"; }
bob_signs() { bob q sign approval.pem -f quorate.yaml --yes; }
west() { kubectl --context west --namespace quorate-system "$@"; }
approved() { fails_with approval q "$@" && bob q sign order-*.pem --yes && q submit order-*.pem && rm -f order-*.pem; }
said() { grep -Eq -- "$1" "$T/kept"; }
keep() { cp "$T/said" "$T/kept"; }
on_west() { # option of revoke
	q revoke --cluster west "$1" || { bob q sign order-*.pem --yes && q submit order-*.pem && rm -f order-*.pem; }
}
voters() { q member list -o json | jq -r '[.[] | select(.state == "voter") | "\(.id) \(.cluster)"] | join(", ")'; }

signers_new() {
	local c who
	network_new
	peers_need
	world_new
	mkdir "$T/reader" && cd "$T/reader" || exit
	cat >quorate.yaml <<END
trust-domain: $TRUST_DOMAIN
root: {sha256: ""}
operators:
  alice: {role: admin}
  bob: {role: admin}
  carol: {role: admin}
policy: {issuer-settle: 0s, admin-signatures: 2, offline-window: 72h}
install: {values: {config: {stop: {wait_ms: 0}}}}
nodes:
  east: {istiod: yes}
  west: {istiod: no}
END
	must "the image is there" image_new quorate quorated usr/local/bin/quorated="$B/bin/quorated"
	for c in east west; do must "the cluster $c starts" cluster_new $c; done
	cluster_runs east "$NET.101"
	cluster_runs west "$NET.102"
	must "alice makes a key" q operator setup alice -f quorate.yaml
	for who in bob carol; do must "$who makes a key" q operator setup $who -f quorate.yaml --identity "$T/$who"; done
}

# Its node reports them a moment after its admission.
west_keys_logged() {
	q cluster list -o json | holds 'any(.[]; .name == "west" and (.keys | length) > 0)'
}
