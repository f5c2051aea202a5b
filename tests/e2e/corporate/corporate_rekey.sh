#!/bin/bash
# Renewals into another CRL partition and under a rekeyed CA cut off no workload, and
# commands refuse the steps that would.  Two nodes, and two signatures.
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/corporate.sh
. "$ROOT/tests/corporate.sh"
# shellcheck source=tests/corporate_crl.sh
. "$ROOT/tests/corporate_crl.sh"
# shellcheck source=tests/approval.sh
. "$ROOT/tests/approval.sh"
world_new
cd "$T" || exit
clock_make
web=http://$NET.201:8000 phrase=(--passphrase-file "$T/passphrase") ahead_s=0 days=800

workload() { # name
	wait_for 30 request "$T/$1" "$(token east shop "$1")"
}
sends() { # workload certificate
	[[ $(<"$1/chain.pem") = *"$(<"$2.pem")"* ]]
}
all_verify() { # workload...
	local w
	for w; do corporate_verify "$T/$w" east && corporate_verify "$T/$w" west || return; done
}
signed() { # name ca [setting...]: sets the options that install it
	files=(--chain "$1-chain.pem" --crl "$1-crls.pem" "${phrase[@]}")
	q root renew --csr "$1.csr" "${phrase[@]}" && corp_answer "$2" "$1" days=$((days += 10)) "${@:3}"
}
crls_of_issuing() { # number
	curl -sS --noproxy '*' --fail "http://${ADDR[west]}:8080/crl.pem" >all.pem &&
		openssl storeutl -noout -text -crls all.pem | grep -c 'Issuer: CN *= *Issuing' | grep -x "$1"
}
later() { # seconds
	clock_set $((ahead_s += $1)) && workload tick
}

must "a web server" crl_server_start 8000
must "a corporate root" corp_new root "url=$web/root/crl.der"
must "an issuing CA" corp_new issuing by=root subject=/CN=Issuing
must "with partitions" corp_partition issuing "$web/1.crl"
must "east runs under it" corp_domain_new east issuing "cdp=$web/1.crl" --set outside.crl_interval_s=1
must "west joins" node_join west --set outside.crl_interval_s=0
must "east's tokens are taken" cluster_keys east
must "certificates last an hour" q_all policy set --ttl-default 1h --ttl-max 1h --issuer-settle 5m
must "a profile for the Vault API" q profile set web --door vault --dns '*.shop.example'
must "with a client" q profile admit web app --new-secret secret
must "a second administrator" q operator add bob --role admin --new "$T/bob"
must "signs every change" q_all policy set --admin-signatures 2
must "longer ones have expired" later 90000
must "a workload runs" workload first

# ---- Another partition ----

must "the CA opens another partition" corp_partition issuing "$web/2.crl"
must "and puts our renewal there" signed moved issuing "cdp=$web/2.crl"
must "it is installed" approved root renew "${files[@]}"
check "nodes publish both partitions" wait_for 10 crls_of_issuing 2
must "a workload starts at once" workload early
check "it gets the old chain, because proxies lack the new CRL" sends early mesh
must "the settling time passes" later 310
must "another starts" workload second
check "it gets the new chain" sends second moved
check "all three verify" all_verify first early second
must "the CA signs the old partition again" corp_partition issuing "$web/1.crl"
check "nodes still fetch it" wait_for 20 publishes west issuing
check "and it does not replace the new one" all_verify first second
corp_crl_extensions issuing && corp_crl issuing && cp corp/issuing/crl.pem complete.pem
must "the new partition is signed last" corp_partition issuing "$web/2.crl"
must "and fetched" wait_for 20 publishes west issuing
expect 0 "a complete CRL that is newer only for the old chain is taken" 'is in the log' q crl upload complete.pem

must "two minutes pass" later 120
corp_ca issuing -revoke mesh.pem -crl_reason superseded
must "the CA revokes the old certificate too early" corp_partition issuing "$web/1.crl"
check "that is an alarm" wait_for 20 alarms west 'before the last renewal: restart'
check "the old chain is refused" fails_with revoked corporate_verify "$T/first" west
check "issuance goes on" workload third
must "the old chain's certificates expire" later 3700
check "its CRL is no longer published" wait_for 20 crls_of_issuing 1
check "and the alarm is over" wait_for 10 alarm_over west corporate

# ---- A rekeyed CA ----

must "a workload runs" workload fourth
must "the CA gets a new key" corp_new key2 by=root subject=/CN=Issuing "url=$web/key2/crl.der"
must "and signs with it" signed two key2
must "the renewal is installed" approved root renew "${files[@]}"
check "ztunnel tells a partition from a complete CRL, so nothing warns" exits 1 grep ztunnel steps submitted
check "the workload verifies" wait_for 10 all_verify fourth
must "workloads renew" later 4000

must "a workload runs" workload fifth
must "the CA gets a third key" corp_new key3 by=root subject=/CN=Issuing "url=$web/key3/crl.der"
must "and signs with it" signed three key3
expect 0 "without ambient mode, two complete CRLs of one name are a warning" \
	'Warning: .*ztunnel rejects .*two keys have the name "Issuing"' asks_and_signs early.pem root renew "${files[@]}"
node_stop west && printf 'kubernetes:\n  node_agents: [istio-system/ztunnel]\n' >>west/node.yaml && node_start west
must "west now serves ztunnels" wait_for 30 status_of east '.quorum and any(.members[]; .ambient)'
must "another change comes in between" approved cluster set east --namespaces shop
expect 1 "submit checks the request again" 'ztunnel rejects .*use --anchor own' q submit early.pem
expect 0 "the command writes no request" 'ztunnel rejects .*It was not made.*--force' asks_nobody 1 root renew "${files[@]}"
must "the anchor becomes own" approved root renew --anchor own "${phrase[@]}"
expect 0 "ztunnel has the corporate root until it renews" 'ztunnel rejects .*wait for' asks_nobody 1 root renew "${files[@]}"
must "workloads renew" later 4000
check "then the chain is accepted" approved root renew "${files[@]}"
expect 0 "the anchor cannot go back at once" 'ztunnel rejects' asks_nobody 1 root renew --anchor corporate "${phrase[@]}"
must "workloads renew again" later 4000
csr site / DNS:www.shop.example
must "the Vault API gives a chain to the own root" vault_sign east site "$(<secret)" sign/web
expect 0 "the change of anchor would cut it off" 'Vault or EJBCA API gave for profile web' \
	asks_nobody 1 root renew --anchor corporate "${phrase[@]}"
must "it expires" later 4000
check "the anchor goes back" approved root renew --anchor corporate "${phrase[@]}"
check "with one CRL of that name" wait_for 10 crls_of_issuing 1

# ---- The nodes' own check ----

must "a workload runs" workload sixth
must "the CA gets a fourth key" corp_new key4 by=root subject=/CN=Issuing
must "and signs with it" signed four key4
expect 0 "--force installs it, with a warning" 'Warning: .*ztunnel rejects' approved root renew "${files[@]}" --force
check "Envoy's view of the older workload is intact" wait_for 10 all_verify sixth
check "the node with ztunnels raises an alarm" wait_for 20 alarms west 'ztunnel rejects certificates under the earlier chain'
check "with a metric" gauge_is west chain_rejected 1
check "the other node does not" alarm_over east ztunnel
sed -i '/^authorityKeyIdentifier/d' corp/key4/config && later 5 >/dev/null && corp_crl key4
expect 1 "a CRL that Envoy could mistake for the other key's is refused" 'with this CRL, Envoy rejects' \
	q crl upload corp/key4/crl.der
must "workloads renew" later 4000
check "the alarm is over" wait_for 20 alarm_over west ztunnel

# ---- When the old chain would not last ----

must "another CA" corp_new other by=root
must "signs" signed five other
must "the renewal is installed" approved root renew "${files[@]}"
must "lifetimes grow at once" approved policy set --ttl-default 2h --ttl-max 2h
must "a workload starts" workload longer
check "it gets the new chain, because the old CRL is dropped before it expires" sends longer five
must "that CA is late with its CRL" later $((7 * 86400 - 1800))
must "a last CA" corp_new last by=root
must "signs" signed six last
must "the renewal is installed" approved root renew "${files[@]}"
must "a workload starts" workload rescued
check "it gets the new chain too" sends rescued six
must "the log is saved" q snapshot save saved
check "and verifies" q log verify --all saved --root admin/root.pem
finish
