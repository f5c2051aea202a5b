# shellcheck shell=bash
# The steps of make_fixture.sh that need feature level 9.  holds_9.sh checks what they leave.
# shellcheck disable=SC2154 # phrase is make_fixture.sh's, and restore is tests/restoring.sh's

# ---- An origin with ten earlier corporate chains, where level 8 keeps eight ----

partition_signed() { # number
	corp_partition issuing "$(partition_url "$1")" && cp "$T/corp/$1.crl" "$T/partitions"
}

partition_url() { # number
	echo "http://${ADDR[east]}:8080/no-corporate/$1.crl"
}

# After a burst, a node takes one tree head request in ten seconds.
origin_renewed() {
	local n
	mkdir "$T/partitions" && corp_new root && corp_new issuing by=root && partition_signed 0 &&
		corp_domain_new east issuing days=800 "cdp=$(partition_url 0)" && cluster_keys east &&
		q root renew --csr "$T/again.csr" "${phrase[@]}" || return
	for n in {1..10}; do
		partition_signed "$n" && corp_answer issuing again days=$((800 + n)) "cdp=$(partition_url "$n")" &&
			wait_for 30 q root renew --chain "$T/again-chain.pem" --crl "$T/again-crls.pem" "${phrase[@]}" ||
			return
	done
	all_partitions_published
}

# ---- What both incidents do ----

incident_joins() { # node [option of join...]
	node_join "$1" "$(sealed "$1")" "$(publishes "$1")" "${@:2}"
}

incident_needs_two_signatures() {
	must "a second administrator" q operator add bob --new bob
	must "both must sign" q_all policy set --admin-signatures 2
	must "the second administrator knows the nodes" as_bob audit
}

incident_reported() { # node,node...
	must "a snapshot" q snapshot save snapshot
	must "all nodes have one log" wait_for 20 heads_equal "$1"
	must "the head is reported" report head q head -o json
	must "and the history" report domain report_domain "$(jq .index reported/head.json)"
	must "and the snapshot" report snapshot q log verify --all snapshot --root admin/root.pem -o json
}

# The release opens a copy, so that the directory stays as the crash left it.
disk_reported() { # node
	cp -a --sparse=always "$1" packed && node_start "$1" && wait_for 20 report "$1" report_node "$1" &&
		node_kill "$1" && rm -r "$1" && mv packed "$1"
}

runs_alone() { # node
	all_stop && node_start "$1" && wait_for 30 is_offline "$1"
}

# ---- The incident "stolen": suspensions, lifts, and a restore with a quorum ----

stolen_founded() {
	local n
	must "an HSM" hsm_new
	must "a trust domain with key copies" domain_new east --offline-window 72h --key-copies yes \
		"$(sealed east)" "$(publishes east)"
	must "west joins" incident_joins west
	must "south joins, with its issuer keys in the HSM" incident_joins south --set "issuer_key=$(hsm_issuer_key south)"
	must "a witness node joins" node_join north --witness
	for n in east west north; do must "$n has signing keys" cluster_keys "$n"; done
	must "a shared issuer" q issuer share "${phrase[@]}"
	must "east certifies a workload" wait_for 20 certifies east safe east
	must "and one of the witness node's cluster" certifies east of-witness north
}

# Level 9 leaves a renewal valid when it ends the issuer of its parent.
stolen_issuer_ended() {
	must "a fifth node joins" node_join away
	must "it certifies a workload" wait_for 20 certifies away ended east
	must "east renews that certificate" renew ended-renewed ended east
	must "the fifth node is suspended" q issuer suspend away --force --yes
	must "and removed" q member remove away --force
	must "it stops" node_kill away
	must "its issuers are revoked" q issuer revoke away "${phrase[@]}"
	rm -r away
}

stolen_restored_with_quorum() {
	must "south certifies a workload" wait_for 20 certifies south inherited east
	must "and a second" certifies south revoked-by-lost east
	must "and a third" certifies south revoked-by-heir east
	must "the second is revoked" q revoke "$(serial revoked-by-lost)" --wait all
	must "every node can be restored" wait_for 30 all_restorable east
	must "south loses its volume" loses_volume south east
	restore_words south
	must "it is restored" wait_for 20 q "${restore[@]}" "$(publishes south)" --set "issuer_key=$(hsm_issuer_key south)"
	node_start south
	must "the heir votes" is_back south
	must "the third is revoked" q revoke "$(serial revoked-by-heir)" --wait all
	rm -r south.old
}

stolen_outage() {
	must "south certifies a workload" wait_for 20 certifies south revoked-offline east
	must "every issuing node may issue offline" wait_for 20 status_of east \
		'[.members[] | select(.state == "voter" and .may_issue_until != null)] | length >= 3'
	must "east runs alone" runs_alone east
	must "it suspends south" fails_with 'is in force, but' q issuer suspend south --yes
	must "it blocks the workload, whose certificate no CRL can list yet" q revoke shop/revoked-offline
	must "it lifts that block, and would keep a deny rule" q revoke shop/revoked-offline --lift
	must "it blocks a namespace" q revoke --namespace twice --block-only --comment first
	must "and blocks it again" q revoke --namespace twice --block-only --comment second
	must "east stops" node_stop east
	must "the quorum returns" all_start
	must "east merges its journal" wait_for 30 is_merged east
	must "south's suspension is lifted" wait_for 30 q issuer suspend south --lift
}

# Level 9 neither suspends these renewals nor keeps a new shared key from the suspended node.
stolen_west_suspended() {
	must "west certifies a workload" wait_for 20 certifies west stolen west
	must "east renews that certificate" renew renewed-once stolen east
	must "south renews east's" wait_for 20 renew renewed-twice renewed-once south
	must "west is suspended" q issuer suspend west --force --yes
	must "the shared issuer gets a new key" q issuer share --rotate "${phrase[@]}"
	must "west holds that key too" wait_for 30 holds_shared_keys west
}

# The log gets the lift of a block that only south's journal has.
stolen_lift_overtakes_block() {
	must "south runs alone" runs_alone south
	must "it blocks a namespace" approved revoke --namespace waiting-early --block-only
	must "the lift of that block is signed" asks_and_signs early.pem revoke --namespace waiting-early --lift
	must "east runs alone" runs_alone east
	must "it takes the lift" q submit early.pem
	node_start west
	node_start north
	must "and merges it without south" wait_for 30 is_merged east
}

stolen_leaves_journal() {
	must "east runs alone" runs_alone east
	must "it suspends south again" fails_with 'is in force, but' approved issuer suspend south --yes
	must "it lifts a block that the log has" approved revoke --namespace waiting-logged --lift
	must "east loses power" node_kill east
	must "east reports its disk" disk_reported east
	must "which has both" file_holds reported/east.json '.journal_revocations | (.entries | length) == 2'
}

incident_stolen() {
	stolen_founded
	stolen_issuer_ended
	stolen_restored_with_quorum
	stolen_outage
	stolen_west_suspended
	must "a namespace is blocked" exits 4 q revoke --namespace waiting-logged --block-only
	incident_needs_two_signatures
	must "the lift of west's suspension has one of two signatures" asks lift.pem issuer suspend west --lift
	stolen_lift_overtakes_block
	incident_reported east,west,north
	stolen_leaves_journal
}

# ---- The incident "lost": two voters, each of which is restored by the other alone ----

lost_founded() {
	must "partitions" outages_make
	must "a corporate root" corp_new root
	must "a trust domain with key copies" corp_domain_new east root --offline-window 72h --key-copies yes \
		"$(sealed east)" "$(publishes east)"
	must "west joins" incident_joins west
	must "east has signing keys" cluster_keys east
	must "both can be restored" wait_for 30 all_restorable east
	must "east's issuers become RSA" q issuer rotate east --key rsa2048 "${phrase[@]}"
	must "east signs with one" wait_for 30 certifies_with_rsa east of-east
	must "west certifies a workload" wait_for 20 certifies west of-west east
	must "and a second" certifies west revoked-by-heir east
	must "both may issue offline" windows_open west
}

certifies_with_rsa() { # node folder
	certifies "$1" "$2" east && chain_split "$2" && openssl x509 -in "$2/issuer.pem" -noout -text | grep rsaEncryption
}

# At level 9, the heir's later CRLs omit an entry whose certificate has no record.
lost_west_restored() {
	must "the link is cut" cut_off east west
	must "west certifies a workload offline" certifies west unlogged east
	must "that certificate is revoked" q revoke "$(serial unlogged)"
	must "east publishes west's CRL" wait_for 20 proxies_find_revoked east unlogged
	must "west loses its volume" loses_volume west east
	rm ./*.cut
	restore_words west
	must "east restores it alone" q "${restore[@]}" "$(publishes west)"
	node_start west
	must "the heir votes" is_back west
	must "an earlier certificate is revoked" q revoke "$(serial revoked-by-heir)"
	must "the heir's CRL lists it" wait_for 20 proxies_find_revoked east revoked-by-heir
	mv west.old/node/journal.bin lost-journal.bin && rm -r west.old
}

# West dies as soon as it has saved the approval, on copies of the directories.
restore_interrupted() {
	local command
	cp -a --sparse=always west packed && cp -a admin admin.halfway && node_start west &&
		wait_for 30 is_offline west || return
	quorate submit restore.pem --identity admin.halfway >log/interrupted 2>&1 &
	command=$!
	until [ -e west/node/restore.bin ] || ! kill -0 "$command"; do :; done
	node_kill west
	kill "$command"
	mv west west.halfway && mv packed west && test -e west.halfway/node/restore.bin
}

lost_leaves_restore_waiting() {
	must "east loses its volume" loses_volume east west
	restore_words east
	must "its restore has both signatures" asks_and_signs restore.pem "${restore[@]}" "$(publishes east)"
	must "the heir waits for its keys" test -e east/signer/awaits-keys
	must "west loses power" node_kill west
	must "west reports its disk" disk_reported west
	must "a copy of west dies during that restore" restore_interrupted
	rm -r east.old corp
}

incident_lost() {
	lost_founded
	lost_west_restored
	incident_needs_two_signatures
	must "both can be restored again" wait_for 30 all_restorable west
	incident_reported east,west
	lost_leaves_restore_waiting
}

incident_make() { # name
	mkdir reported && cp ../../passphrase . && clock_set 0 || exit 1
	"incident_$1"
	date +%s >clock_s
	rm -rf log tokens/?????? tokens/join-* ./*-mesh/*
}

incidents_make() {
	local name
	for name in "${INCIDENTS[@]}"; do in_incident "$name" incident_make "$name" || exit 1; done
}

# ---- The main trust domain ----

last_day_9() {
	must "the nodes keep key copies" q_all policy set --key-copies yes
	must "west can be restored" wait_for 30 all_know_restorable west east south north
	must "the root key is encrypted anew" q root change-passphrase "${phrase[@]}" --new-passphrase-file passphrase
}

# At level 8, a change of the cluster would void the requests for both profiles.
leave_requests_waiting_9() {
	local profile=(--account shop/d --dns d.shop.svc --cluster mercury)
	must "a cluster" approved cluster add mercury
	must "a request relies on it" asks_and_signs relying.pem profile set relying "${profile[@]}"
	must "so does a second" asks requests/relying.pem profile set waiting-d "${profile[@]/shop\/d/shop\/e}"
	must "the cluster changes" approved cluster set mercury --namespaces shop
	must "the first request is still accepted" q_all submit relying.pem
	must "a change that is in effect writes an optional request" asks_nobody 0 policy set --quota-identity 500
	must "which is kept" mv order-*.pem requests/optional.pem
}
