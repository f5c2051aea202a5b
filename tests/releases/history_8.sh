# shellcheck shell=bash
# The steps of make_fixture.sh that need feature level 8.  holds_8.sh checks what they leave.
# shellcheck disable=SC2154 # phrase and more_files are make_fixture.sh's

# shellcheck source=tests/corporate_crl.sh
. "$ROOT/tests/corporate_crl.sh"
# shellcheck source=tests/federation.sh
. "$ROOT/tests/federation.sh"

# Only an approval request has more than 16 commands, such as five years of issuers for three
# nodes.  A corporate root expires too soon for that.  Two nodes are then removed while they run.
origin_grows_and_shrinks() {
	local n id
	node_join west && node_join south && q operator add bob --new "$T/bob" &&
		q_all policy set --admin-signatures 2 && approved issuer rotate --key p384 "${phrase[@]}" &&
		approved policy set --admin-signatures 1 || return
	for n in west south; do
		id=$(node_id "$n") && wait_for 20 q member remove "$id" --force --server "$(at east)" &&
			node_kill "$n" && rm -r "${T:?}/$n" || return
	done
}

# ---- An origin with three administrators from the start, and its keys in an HSM ----

hsm_new() {
	mkdir "$T/softhsm" && echo "directories.tokendir = $T/softhsm" >"$SOFTHSM2_CONF" &&
		echo 161803 >"$QUORATE_PIN_FILE" &&
		softhsm2-util --init-token --free --label fixture --pin 161803 --so-pin 12345678
}

# The corporate CA gives it no CRL, which only its own anchor allows.
hsm_domain_new() {
	local options=(--root-key 'pkcs11:token=fixture;object=root' --root-key-dir "$T/safe" --anchor own
		--admin-signatures 2 --administrator "bob=$T/bob" --administrator "carol=$T/carol"
		--set "issuer_key=$(hsm_issuer_key east)")
	corp_new root && domain_init east "${options[@]}" --subject CN=Mesh --csr "$T/mesh.csr" &&
		corp_answer root mesh && domain_new east "${options[@]}" --chain "$T/mesh-chain.pem"
}

origin_hsm() {
	hsm_new && hsm_domain_new && approved policy set --admin-signatures 1 && cluster_keys east &&
		q issuer share --permit shop.example "${phrase[@]}" &&
		q profile set long --door vault --dns '*.shop.example' --ttl-max 398d \
			--crl "http://${ADDR[east]}:8080" &&
		q profile admit long script --new-secret "$T/secret" &&
		wait_for 30 hsm_domain_signs east "$T/by-file" &&
		q issuer share --hsm yes "${phrase[@]}" &&
		wait_for 30 hsm_domain_signs east "$T/by-hsm" && not cmp "$T"/by-{file,hsm}/issuer.pem
}

# ---- The last day ----

node_reconfigure() { # node line of node.yaml...
	node_stop "$1" && printf '%s\n' "${@:2}" >>"$1/node.yaml" && node_start "$1" && node_wait "$1"
}

# After the root's renewal, which would give an earlier shared issuer a successor.
history_keys() {
	must "a shared issuer with chosen holders" q issuer share --holders east,west,south "${phrase[@]}"
	mkdir seal && (umask 077 && openssl rand -hex 32 >seal/west.key)
	must "west's seal key leaves its volume, and west relies on its state summary" \
		node_reconfigure west "seal_key: {file: $T/seal/west.key}" 'store: {full_check_max: 0}'
	must "west's peer and API keys are sealed" keys_are_sealed west
	corp_key p256 erin.key && openssl pkey -in erin.key -pubout -out erin.pub
	must "an auditor's key is declared to be in a KMS" \
		q operator add erin --pubkey erin.pub --kept-in kms --role auditor
	must "east is the recovery cluster" q policy set --recovery-cluster east
	more_files+=(seal)
}

history_federation() {
	local url=https://$NET.100:8600
	far_root a && far_root b && far_root c && far_root d && cat far/{a,c,d} >far/web-cas &&
		far_endpoint a && far_serves spiffe 7 a b && far_serves web 7 b
	must "a bundle endpoint" far_start "$NET.100"
	must "west polls it for far.test" q federate add far.test --url "$url/spiffe" --profile https_spiffe \
		--endpoint-id spiffe://far.test/server --bundle far/a --fetched-by "$(node_id west)"
	must "all voters poll it for web.test" \
		q federate add web.test --url "$url/web" --profile https_web --ca-file far/web-cas
	must "the fetched roots are in force" wait_for 30 polled_roots_are east 'a b' b
	must "south serves our own bundle" node_reconfigure south 'federation: {spiffe_port: 8445}'
	must "south has a certificate for that" wait_for 30 serves_bundle south
}

history_rekeyed_ca() {
	local partition=http://${ADDR[east]}:8080/no-corporate-1.crl
	must "the corporate CA has a new key" corp_new rekeyed by=root 'subject=/C=US/O=Example Corp/CN=Example issuing CA'
	corp_crl_extensions rekeyed "issuingDistributionPoint = critical,fullname:URI:$partition"
	must "its CRL has partitions" corp_crl rekeyed days=90
	must "it signs the root again" corp_answer rekeyed next pathlen=2 days=1095 "cdp=$partition"
	must "that chain supersedes ours" q_all root renew --chain next-chain.pem --crl next-crls.pem "${phrase[@]}"
	more_files+=(corp/rekeyed/crl.pem)
}

# After the steps of level 7, whose certificates then have the superseded chain.
last_day_8() {
	history_federation
	history_rekeyed_ca
}

history_approvals() {
	must "a request has both signatures" asks_and_signs overtaken.pem \
		profile set overtaken --account shop/c --dns c.shop.svc
	must "an unrelated change overtakes it" approved cluster add venus
	must "so it is rebased" q submit overtaken.pem
	must "the root key alone adds an operator, which waits for bob's acknowledgment" \
		q_all operator add dave --new dave --role auditor --by-root "${phrase[@]}"
}

# ---- What is left for a later build to finish ----

leave_tokens_waiting() {
	must "a request would register a cluster, with a join token" \
		asks requests/new-cluster.pem token create --cluster waiting
	must "it has three blocks" grep 'ORDER IN 3 BLOCKS' requests/new-cluster.pem
	cp asked requests/new-cluster.txt
	must "another asks only for a join token" asks requests/token.pem token create --cluster venus
	must "it has two" grep 'ORDER IN 2 BLOCKS' requests/token.pem
	cp asked requests/token.txt
}

# Field 30, of a batch of 4 to 16: src/pki/batch_proof.h.
has_batch_proof() { # node
	basenc --base16 -w0 "$1/node/raft/data.mdb" |
		grep -cE 'F201..010.(0[4-9A-F]|10)0[2-4](.{64}){2,4}304[3-6]02'
}

load_makes_batches() {
	quorate-load --server "${ADDR[east]}:8443" --root admin/root.pem --token "$(token east batched cart)" \
		--connections 2 --streams 16 --count 48 --retry-ms 10 && has_batch_proof east
}

# A record does not keep its batch proof, so a later build meets one only in an entry
# that a node has yet to apply.
leave_batches_waiting() {
	must "north stops" node_stop north
	must "east proves certificates in batches" wait_for 30 load_makes_batches
	must "south has the proofs in its Raft log" wait_for 20 has_batch_proof south
	must "north has none" exits 1 has_batch_proof north
	must "the certificates are reported" report batched report_batched east
}

# West runs alone.
leave_files_waiting() {
	must "west lists the revocation on its own CRL" wait_for 20 is_revoked west certs/waiting-till
	must "and keeps that CRL" test -s west/node/offline-crls.der
	must "west keeps far.test's next root" wait_for 20 compgen -G 'west/node/followed-*.bin'
	kill "${PID[far]}"
	echo "$T" >made_in
	more_files+=(far/{a,b,c,d}{,.key} made_in)
}
