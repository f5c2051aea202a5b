#!/bin/bash
# What deploy/prometheus tells an operator is what nodes serve: every metric that a
# rule or the board names, and, where Prometheus can be had, that it reads them.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
world_new
from=$ROOT/deploy/prometheus

# Prometheus and promtool without their package, which would start a service.
need_prometheus() {
	if command -v promtool prometheus >/dev/null; then return; fi
	(cd "$T" && apt-get download prometheus && dpkg-deb -x prometheus_*.deb prometheus) \
		>"$T/said" 2>&1 && PATH=$T/prometheus/usr/bin:$PATH && promtool --version >/dev/null
}

must "a node runs" domain_new east
curl -sS --noproxy '*' "http://${ADDR[east]}:9090/metrics" |
	sed -n 's/^\(quorate_[a-z_]*\) .*/\1/p' | sort -u >"$T/served"
check "it serves metrics" test -s "$T/served"
for f in quorate.rules.yml board.json; do
	grep -o 'quorate_[a-z_]*' "$from/$f" >"$T/named" || not_ok "$f names metrics"
	check "every metric in $f is served" no_match -vFxf "$T/served" "$T/named"
done

if ! need_prometheus; then
	echo "skip what Prometheus says: it is not installed, and cannot be had: $(tail -n 1 "$T/said")"
	finish
fi
cp "$from/quorate.rules.yml" "$ROOT/tests/data/quorate.rules.test.yml" "$T"
expect 0 "promtool takes the rules" 'SUCCESS' promtool check rules "$T/quorate.rules.yml"
expect 0 "they tell what is to be told, and nothing else" 'SUCCESS' \
	promtool test rules "$T/quorate.rules.test.yml"

# ---- Prometheus beside the node ----

sed "s/east.corp.example:9090.*/${ADDR[east]}:9090]/; s|/etc/prometheus|$T|
	s/_interval: .*/_interval: 1s/; /^alerting:/,/9093/d" "$from/prometheus.yml" >"$T/prometheus.yml"
expect 0 "promtool takes the configuration" 'SUCCESS' promtool check config "$T/prometheus.yml"
"${TIED[@]}" prometheus --config.file "$T/prometheus.yml" --storage.tsdb.path "$T/tsdb" \
	--web.listen-address "$NET.200:9091" >"$T/log/prometheus" 2>&1 &
prom=http://$NET.200:9091
query() { # expression: it has a value
	no_proxy='*' promtool query instant "$prom" "$1" | grep -q '=>'
}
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
	wait_for 10 query "$q" 2>/dev/null || without+="$q"$'\n'
done < <(jq -r '.. | .expr? // empty' "$from/board.json")
same "each panel of the board has something to show" "" "$without"
check "and a healthy node raises no alert" wait_for 10 \
	rules 'all(.health == "ok" and .state == "inactive")'
node_stop east
check "one that is gone does" wait_for 20 \
	rules 'any(.name == "QuorateNodeDown" and .state == "pending")'
finish
