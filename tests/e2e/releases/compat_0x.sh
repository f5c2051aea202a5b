#!/bin/bash
# What the releases before 1.0 offered and 1.0 had dropped works again, and their
# data directories are named and left alone.
# shellcheck disable=SC2317 # functions that check calls
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new
cd "$T" || exit 1

view() {
	https east /v1/view --cert admin/operator.pem --key admin/operator.key
}

# As those releases documented it, with OpenSSL and the key that the log has.
head_is_signed() { # command that prints a head...
	local key
	"$@" >head.json || return
	key=$(view | holds ".nodes[] | select(.id == $(jq .node head.json)).log_key") || return
	basenc --base16 -d <<<"302A300506032B6570032100${key^^}" >key.der
	jq -r .signature head.json | base64 -d >signature
	jq -r --arg domain "$TRUST_DOMAIN" \
		'"quorate tree head v1", $domain, .index, .tree_size, .root, .time' head.json >text
	openssl pkeyutl -verify -rawin -pubin -keyform DER -inkey key.der -in text -sigfile signature
}

view_names_issuer() { # of the certificate that east issues now
	local issuer
	request leaf "$(token east shop web)" --server "$(at east)" && chain_split leaf &&
		issuer=$(q cert show "$(serial_of leaf/leaf.pem)" -o json | holds .issuer) &&
		view | holds ".nodes[] | select(.id == 1) | .issuer, .issuer == \"$issuer\""
}

start_by_config() { # folder to start in, path
	env -C "$1" "${TIED[@]}" quorated --config "$2" >>log/east 2>&1 &
	PID["east"]=$!
	node_wait east
}

contents() { # folder...
	find "$@" -printf '%p %m %s %T@\n' | sort
	find "$@" -type f -exec sha256sum {} + | sort
}

must "a trust domain" domain_new east
must "east has token keys" cluster_keys east
must "a witness joins" node_join north --witness
cart=$(identity shop cart)
must "a workload has a certificate" request cart "$(token east shop cart)"
must "so has another" request other "$(token east shop other)"
must "there is a join token" q token create --cluster west --out tokens/west

# ---- --identity ID ----

same "cert find --identity ID finds that workload's" "$cart" \
	"$(q cert find --identity "$cart" -o json | jq -r '.[].uri')"
same "also beside an operator's folder" "$cart" "$(QUORATE_IDENTITY=nowhere \
	q --identity "$cart" cert find --identity admin -o json | jq -r '.[].uri')"
expect 0 "revoke --identity ID revokes it" "$cart: 1 certificate is revoked" \
	q revoke --identity admin --identity="$cart" --wait all
check "the CRL lists it" is_revoked east cart
expect 1 "it gets no new one" revoked request cart "$(token east shop cart)"
expect 0 "--lift takes it too" 'may request certificates again' q revoke --identity "$cart" --lift
check "and then it gets one" request cart "$(token east shop cart)"
expect 2 "it does not go with a second target" 'one at a time' q revoke --identity "$cart" --pod p
expect 2 "nor with a command that has no workload" "takes an operator directory" \
	q cert list --identity "$cart"

# ---- The head and the view ----

check "/v1/head has node, time and a signature over them" head_is_signed https east /v1/head
check "so has /head, also a witness's" \
	head_is_signed curl -sSf --noproxy '*' "http://${ADDR[north]}:8080/head"
same "whose node is the one that answers" 2 "$(jq .node head.json)"
must "the log grows" request other "$(token east shop other)"
check "quorate head has the signature of the new head" head_is_signed q head -o json
check "nodes[].issuer is the issuer that signs" view_names_issuer
before=$(view | jq -r '.nodes[] | select(.id == 1).issuer')
must "the issuers rotate" q issuer rotate --key p384 --passphrase-file passphrase
check "it follows" wait_for 20 view_names_issuer
check "to another key" holds ".nodes[] | select(.id == 1).issuer != \"$before\"" <<<"$(view)"
check "a witness has null" holds '.nodes[] | select(.id == 2) | has("issuer") and .issuer == null' \
	<<<"$(view)"

# ---- quorated --config DIR/node.yaml, and node_id ----

same "init writes no node_id, which 1.0 would refuse" 0 "$(grep -c node_id east/node.yaml)"
must "east stops" node_stop east
echo 'node_id: 1 # as its operator wrote it' >>east/node.yaml
cp east/node.yaml written.yaml
check "--config DIR/node.yaml alone runs the node, with its node_id" start_by_config . east/node.yaml
must "it stops" node_stop east
check "so does --config node.yaml in DIR" start_by_config east node.yaml
must "it stops again" node_stop east
check "the file stays as it was" cmp written.yaml east/node.yaml
expect 2 "another file needs --data" 'needs --data DIR' quorated --config written.yaml
sed -i 's/^node_id: 1/node_id: 7/' east/node.yaml
expect 1 "another node's id is refused" 'node_id is 7, but this is the data directory of node 1' \
	timeout 20 quorated --data east

# ---- Their data directories ----

for release in 9f58f83 26d4e48; do
	mkdir $release
	must "$release's directory is unpacked" \
		tar -xpf "$ROOT/tests/releases/fixtures/$release.tar.xz" -C $release --no-same-owner
done
contents 9f58f83 26d4e48 >was
named='9f58f83/east is a data directory of format 1.*nothing was changed.*quorate-convert'
while read -r line; do
	# shellcheck disable=SC2086 # words
	expect 1 "format 1 is named by $line" "$named" timeout 20 $line
done <<'ROWS'
quorated --data 9f58f83/east
quorated --config 9f58f83/east/node.yaml
quorated --data 9f58f83/east --config written.yaml
quorate join --data 9f58f83/east --token-file tokens/west --no-wait
quorate init --data 9f58f83/east --admin new --trust-domain a.test --cluster a --passphrase-file passphrase
quorate recover --data 9f58f83/east --alone --yes
quorate recover --data east --from 9f58f83/east --yes
quorate log skip 3 --data 9f58f83/east --passphrase-file passphrase
ROWS
expect 1 "format 3 is refused too" 'of format 3.*nothing was changed.*quorate-convert' \
	timeout 20 quorated --config 26d4e48/east/node.yaml
check "both are untouched" diff was <(contents 9f58f83 26d4e48)
finish
