#!/bin/bash
# Writes tests/vectors/level-7/ anew, from a short history of real nodes.  By hand, until that
# level is released: keys and times are other ones each time.
# usage: [B=build] tests/vectors/make.sh
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
world_new
out=$T/vectors url=http://ca.example:8080
mkdir "$out"

operator() { # path [option of curl...]
	https east "$@" --cert "$T/admin/operator.pem" --key "$T/admin/operator.key"
}
public() { # path
	curl -sSf --noproxy '*' --max-time 5 "http://${ADDR[east]}:8080$1"
}
in_mesh() { # folder account node kind
	request "$T/$1" "$(token east shop "$2")" --server "$(at "$3")" --type "$4"
}
at_door() { # folder profile subject names [option of openssl req...]
	csr "$T/$1" "${@:3}" && vault_sign east "$T/$1" "$(cat "$T/$2.secret")" "sign/$2"
}
by_p384() {
	in_mesh p384 stock west p384 &&
		openssl x509 -in "$T/p384/chain.pem" -noout -text | grep ecdsa-with-SHA384
}
logout() {
	local token
	token=$(https east /v1/auth/approle/login -d "{\"role_id\":\"web\",\"secret_id\":\"$(cat "$T/web.secret")\"}" |
		jq -er .auth.client_token) && https east /v1/auth/token/revoke-self -X PUT -H "X-Vault-Token: $token"
}
# Fails if the log grew meanwhile: all files are of one head.
save() {
	local size
	q snapshot save "$T/saved" && mv "$T/saved" "$out/snapshot.bin" &&
		operator '/v1/log?after=0' -o "$out/log.bin" &&
		q log prove "$(serial_of "$T/door/leaf.pem")" >"$out/door.tlog-proof" &&
		public /log/checkpoint >"$out/checkpoint.txt" &&
		size=$(sed -n 2p "$out/checkpoint.txt") &&
		public /head | holds ".tree_size == $size" &&
		grep -aq "\"tree_size\": *$size," "$out/snapshot.bin" &&
		public /crl.pem >"$out/crl.pem"
}

must "a trust domain" domain_new east --level 6
for n in west south; do must "$n joins" node_join $n; done
QUORATE_SERVER=$(at east) && export QUORATE_SERVER
must "a cluster has keys" cluster_keys east
must "names in the mesh" q profile set gate --account shop/gate --dns shop.example
must "a door with URLs" q profile set web --door vault --dns '*.shop.example' \
	--ip 192.0.2.0/24 --ocsp $url --crl $url
must "one for clients" q profile set devices --door vault --dns '*.plant.example' \
	--key ed25519 --not-for-istio --usage client
for p in web devices; do
	must "$p has a client" q_all profile admit $p robot --new-secret "$T/$p.secret"
done
must "an issuer on P-384" q issuer rotate west --key p384 --passphrase-file "$T/passphrase"

must "a workload" in_mesh workload cart east p256
must "its renewal" renew "$T/renewal" "$T/workload" south
must "an RSA key" in_mesh rsa pay east rsa2048
csr "$T/named" / "URI:$(identity shop gate),DNS:shop.example"
must "a workload with a name" q request --csr "$T/named/csr.pem" \
	--token-file "$(token east shop gate)" --out "$T/named/chain.pem"
must "at the door" at_door door web /CN=a.shop.example DNS:a.shop.example,DNS:b.shop.example,IP:192.0.2.1
must "an Ed25519 key" at_door ed25519 devices / DNS:pump.plant.example -newkey ed25519

must "the level is raised" wait_for 10 q upgrade finalize --level 7
for c in east south; do
	must "$c gets one more name" q member set-address $c --api-address "${ADDR[$c]},$c.example"
done
must "a shared issuer" q issuer share --passphrase-file "$T/passphrase"
must "a long-lived profile" q profile set people --door vault --usage client,email --ttl-max 90d \
	--subject 'O=Acme,C=DE' --allow-subject 'CN=*' --email '*@acme.example' --key-usage digital-signature,non-repudiation \
	--ocsp $url --crl $url
must "people has a client" q_all profile admit people robot --new-secret "$T/people.secret"
must "a certificate with a subject" wait_for 15 at_door strict people /CN=Ann email:ann@acme.example
must "a Vault token is revoked" logout
must "another CA's certificate" foreign_cert "$T/foreign"
must "is imported" q cert import "$T/foreign/cert.pem" --source elsewhere

must "an offline window" q_all policy set --offline-window 1h
for n in west south; do node_kill $n; done
must "a certificate without a quorum" wait_for 30 in_mesh offline till east p256
for n in west south; do node_start $n; done
must "it is merged" wait_for 30 status_of east '.quorum and .offline.journaled == 0'
for n in east west south; do must "$n is ready" node_wait $n; done

expect 4 "a namespace is blocked before its first certificate" "is blocked" q revoke --namespace old --cluster east --block-only --comment INC-1
expect 4 "so is a cluster" "is blocked" q revoke --cluster south --block-only
must "and that is lifted" q revoke --cluster south --lift
must "an operator revokes" q revoke shop/pay --reason keyCompromise
must "a client withdraws" https east /v1/pki/revoke -H "X-Vault-Token: $(cat "$T/devices.secret")" \
	-d "{\"serial_number\":\"$(serial_of "$T/ed25519/leaf.pem")\"}"
for c in rsa ed25519; do must "$c is on the CRL" wait_for 15 is_revoked east "$T/$c"; done
must "a P-384 key, by such an issuer" wait_for 15 by_p384
must "a mark" operator /v1/mark -H 'content-type: application/json' -d '{"number":"42"}'

must "the log is saved" wait_for 15 save
cp "$T/admin/root.pem" "$T/admin/trust.json" "$out"
must "the voters' keys" q trust verify "$out/trust.json" --root "$out/root.pem" --keys "$out/voters.txt"
for c in workload renewal rsa p384 named door ed25519 strict offline; do cp "$T/$c/chain.pem" "$out/cert-$c.pem"; done
must "no secret is among them" no_match -rlF -e 'PRIVATE KEY' -f "$T/web.secret" -f "$T/devices.secret" \
	-f "$T/people.secret" "$out"
must "tests/vectors/level-7 is written" install -D -m 644 -t "$ROOT/tests/vectors/level-7" "$out"/*
finish
