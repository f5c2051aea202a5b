# shellcheck shell=bash
# Of run.sh: `quorate cert import` of IMPORTED=100000 certificates and their CRL
# from one PEM file, into three nodes on one disk, through a follower.

import_timed() { # name command...: {name: seconds}
	local began
	began=$(now_ms)
	"${@:2}" >/dev/null || exit 1
	echo "{\"$1\": $(($(now_ms) - began))}" | jq -c 'map_values(. / 1000)'
}

import_once() { # file count
	three_nodes
	q member transfer 1 >/dev/null
	export QUORATE_SERVER
	QUORATE_SERVER=$(at west)
	import_timed import_s q cert import "$1"
	import_timed repeat_s q cert import "$1"
	import_timed search_s q cert list --imported --search "host-$2.corp"
	import_timed export_s q cert list --imported -o pem
	[ "$(q cert list --imported -o pem | grep -c BEGIN)" -eq $(($2 + 1)) ] || exit 1
	echo "{\"state_mb\": $(du -sm "$T/west/node/state" | cut -f1)}"
}

figure_import() {
	local count=${IMPORTED:-100000} file i
	file=$(mktemp) && quorate-inventory "$count" >"$file" || return
	for ((i = 0; i < RUNS; i++)); do
		(import_once "$file" "$count") | jq -sc add
	done | figure import "{\"certificates\": $count, \"file_mb\": $(du -m "$file" | cut -f1)}"
	rm "$file"
}
