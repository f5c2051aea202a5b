#!/bin/bash
# What a node reports through its metrics and its log, and that the alerts and the
# dashboard of deploy/prometheus work on it in a real Prometheus.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/prometheus.sh
. "$ROOT/tests/prometheus.sh"
world_new
from=$ROOT/deploy/prometheus

scrape() { # node
	curl -sS --noproxy '*' --max-time 5 "http://${ADDR[$1]}:9090/metrics"
}
value() { # series jq-expression: of east
	scrape east | awk -v name="$1 " 'index($0, name) == 1 { print $NF }' | holds "$2"
}
issued() { # protocol cluster count
	value "quorate_certificates_issued_total{protocol=\"$1\",cluster=\"$2\"}" ". == $3"
}
refused() { # protocol cluster reason count
	value "quorate_certificate_refusals_total{protocol=\"$1\",cluster=\"$2\",reason=\"$3\"}" ". == $4"
}

# ---- Metrics ----

started_s=$(date +%s)
must "a node runs" domain_new east
must "its cluster has keys" cluster_keys east --namespaces shop >/dev/null
check "the cluster's series exist before its first request" issued istio east 0
must "a workload gets a certificate" request "$T/web" "$(token east shop web)"
check "which is counted by protocol and cluster" issued istio east 1
for what in 'issuance_duration_seconds_sum{protocol="istio"}' {commit,log_sync}_duration_seconds_sum; do
	check "and timed in $what" value "quorate_$what" '. > 0 and . < 30'
done
check "another namespace is refused" fails_with 'may not request' request "$T/pay" "$(token east pay web)"
check "which is counted with its reason" refused istio east denied 1
quorate-dev-token --key "$T/tokens/invented.key" --new-key --jwks "$T/tokens/invented.jwks"
check "so is a token of an unknown cluster" fails_with 'no registered signing key' \
	request "$T/pay" "$(token invented shop web)" --cluster invented
check "which is counted without a cluster" refused istio '' unauthenticated 1
check "and creates no label value" prints_no invented scrape east

must "a profile takes Vault's protocol" q profile set web --door vault --dns '*.shop.test' >/dev/null
must "and a client" q profile admit web ci --new-secret "$T/secret" >/dev/null
csr "$T/vault" /CN=a.shop.test DNS:a.shop.test
must "which gets a certificate" vault_sign east "$T/vault" "$(cat "$T/secret")" sign/web
check "a wrong secret is refused" fails_with 'no client of' vault_sign east "$T/vault" wrong sign/web
check "both are counted under that protocol" issued vault '' 1
check "the second as unauthenticated" refused vault '' unauthenticated 1

root_s=$(date +%s -d "$(https east /v1/root | openssl x509 -noout -enddate | cut -d= -f2)")
check "the root's expiry is a timestamp" \
	value 'quorate_expiry_timestamp_seconds{kind="root",name=""}' ". == $root_s"
resident=$(($(cut -d' ' -f2 "/proc/${PID[east]}/statm") * $(getconf PAGESIZE)))
check "the confined node knows its memory" \
	value process_resident_memory_bytes ". > $resident / 2 and . < $resident * 2"
check "its descriptors" value process_open_fds '. > 10 and . < 200'
check "their limit" value process_max_fds ". == $(ulimit -Hn)"
check "its CPU time" value process_cpu_seconds_total '. > 0 and . < 60'
check "and when it started" value process_start_time_seconds ". >= $started_s and . <= now"

scrape east >"$T/metrics"
sed -n 's/^# TYPE \([a-z_]*\) histogram/\1_bucket\n\1_count/p; s/^# TYPE \([a-z_]*\) .*/\1/p' \
	"$T/metrics" >"$T/served"
check "it serves metrics" test -s "$T/served"
for f in quorate.rules.yml board.json; do
	grep -oE '(quorate|process)_[a-z_]*' "$from/$f" >"$T/named" || not_ok "$f names metrics"
	check "every metric in $f is served" no_match -vFxf "$T/served" "$T/named"
done

# ---- A restart without a quorum ----

must "a second voter joins" node_join west
node_kill west
must "east's state ages" wait_for 20 value quorate_state_age_milliseconds '. > 1500'
age_ms=$(metric east state_age_milliseconds)
node_kill east
: >"$T/log/east"
node_start east
must "east starts again" wait_for 20 grep -q 'started' "$T/log/east"
check "its state is no younger for that" value quorate_state_age_milliseconds ". > $age_ms and . < 600000"
echo 'log: {format: json}' >>"$T/west/node.yaml"
echo damaged >"$T/west/signer/head" # which the signer reports
: >"$T/log/west"
node_start west
check "until it has a quorum" wait_for 20 value quorate_state_age_seconds '. < 1'

# ---- JSON logs ----

# Every line is an object, and one of them is like that.
json_line() { # file jq-expression
	jq -cR 'fromjson | objects // error' "$1" >"$T/lines" &&
		file_holds "$T/lines" --slurp "any($2)"
}
check "with log.format json, numbers are numbers" wait_for 10 json_line "$T/log/west" \
	'.event == "started" and .level == "info" and .cluster == "west" and .id == 2'
check "the signer's lines are JSON" json_line "$T/log/west" '.event == "signer_head_file"'
must "west is ready" node_wait west
check "it refuses a namespace" fails_with 'may not request' \
	request "$T/pay" "$(token east pay web)" --server "${ADDR[west]}:8443"
check "and logs the message with its quotes" json_line "$T/log/west" \
	'.event == "issue_refused" and .code == "denied" and (.why | endswith("namespace \"pay\""))'

cannot_start() { # jq-expression option...
	exits 1 quorated "${@:2}" >"$T/said.json" 2>&1 && json_line "$T/said.json" ".event == \"ended\" and ($1)"
}
odd=$T/$'a"b\n\xff'
mkdir "$odd"
printf 'colour: red\nlog: {format: json}\n' >"$odd/node.yaml"
check "a mistake in node.yaml is JSON too, with an odd path as text" cannot_start \
	'.why | contains("a\"b\n\\xff") and contains("unknown key \"colour\"")' --data "$odd"
check "also with --config" cannot_start '.code == "invalid"' --data "$T/new" --config "$odd/node.yaml"

# ---- promtool ----

prometheus_need || finish
# Release 1.0.0 has these names, and keeps them.
same "promtool objects to the units of released metrics only" "$(printf 'quorate_%s_milliseconds\n' \
	clock_offset mesh_round_trip raft_election_timeout state_age state_reader)" \
	"$(promtool check metrics <"$T/metrics" 2>&1 | cut -d' ' -f1 | sort -u)"
cp "$from/quorate.rules.yml" "$ROOT"/tests/data/{quorate.rules,backups,failure-modes}.test.yml "$T"
expect 0 "promtool takes the rules" 'SUCCESS' promtool check rules "$T/quorate.rules.yml"
expect 0 "they tell what is to be told, and nothing else" 'SUCCESS' \
	promtool test rules "$T/quorate.rules.test.yml" "$T/backups.test.yml"
expect 0 "each failure mode raises its alerts, and no others" 'SUCCESS' \
	promtool test rules "$T/failure-modes.test.yml"

# ---- Prometheus beside the nodes ----

sed "s/east.corp.example:9090.*/${ADDR[east]}:9090, ${ADDR[west]}:9090]/; s|/etc/prometheus|$T|
	s/_interval: .*/_interval: 1s/; /^alerting:/,/9093/d" "$from/prometheus.yml" >"$T/prometheus.yml"
expect 0 "promtool takes the configuration" 'SUCCESS' promtool check config "$T/prometheus.yml"
"${TIED[@]}" prometheus --config.file "$T/prometheus.yml" --storage.tsdb.path "$T/tsdb" \
	--web.listen-address "$NET.200:9091" >"$T/log/prometheus" 2>&1 &
prom=http://$NET.200:9091
query() { # expression: it has a value
	no_proxy='*' promtool query instant "$prom" "$1" | grep -q '=> [0-9]'
}
# Rates and quantiles have a value only while there are requests.
busy_query() { # expression
	query "$1" && return
	request "$T/web" "$web" >/dev/null && ! request "$T/pay" "$pay" && query "$1"
}
web=$(token east shop web) pay=$(token east pay web)
must "a backup is saved" q snapshot save "$T/backup" >/dev/null
must "Prometheus reads the node" wait_for 20 query 'quorate_ready == 1'
# What becomes of each rule: inactive, pending, firing; health unknown: not yet tried.
rules() { # jq-expression
	curl -sS --noproxy '*' "$prom/api/v1/rules" | holds "[.data.groups[].rules[]] | $1"
}
# Each of the board's queries, its variables as Grafana would fill them.
must "the board has queries" file_holds "$from/board.json" '[.. | .expr? // empty] | length > 0'
without=
while IFS= read -r q; do
	q=${q//\$job/quorate} q=${q//\$__rate_interval/5s}
	wait_for 10 busy_query "$q" 2>/dev/null || without+="$q"$'\n'
done < <(jq -r '.. | .expr? // empty' "$from/board.json")
same "each panel of the board has something to show" "" "$without"
check "and healthy nodes raise no alert" wait_for 10 \
	rules 'all(.health == "ok" and .state == "inactive")'
node_kill east
node_kill west
check "nodes that are gone do" wait_for 20 \
	rules '[.[] | select(.state == "pending").name] | contains(["QuorateNodeDown", "QuorateAllNodesDown"])'
finish
