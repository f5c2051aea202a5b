# Another trust domain's roots and bundle endpoint, in $T/far.  Source it after lib.sh.
# shellcheck shell=bash

far_cert() { # name [option of openssl req...]
	local at=$T/far/$1
	mkdir -p "$T/far" && openssl req -config /dev/null -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes \
		-days 300 -subj "/CN=$1" -keyout "$at.key" -out "$at" "${@:2}" 2>/dev/null
}

far_root() { # name
	far_cert "$1" -addext basicConstraints=critical,CA:TRUE -addext keyUsage=critical,keyCertSign
}

# The endpoint presents a new certificate.
far_presents() { # root names-as-openssl-writes-them [option of openssl req...]
	local both
	far_cert leaf -CA "$T/far/$1" -CAkey "$T/far/$1.key" -addext "subjectAltName=$2" "${@:3}" &&
		both=$(mktemp "$T/far/server.XXXXXX") && cat "$T/far/leaf"{,.key} >"$both" &&
		ln -sf "$both" "$T/far/server.pem"
}

far_serves() { # path word...: see tests/e2e/bundle_server.py
	echo "${*:2}" >"$T/far/next" && mv "$T/far/next" "$T/far/$1"
}

far_start() { # address: it listens on port 8600
	python3 "$ROOT/tests/e2e/bundle_server.py" "$1" 8600 "$T/far" >"$T/far/log" 2>&1 &
	# shellcheck disable=SC2034,SC2154 # lib.sh stops it
	PID[far]=$!
	wait_for 20 port_open "$1" 8600
}

# The node's federated.json has exactly these roots for that trust domain.
far_trusted() { # node trust-domain [root...]
	local one want=
	for one in "${@:3}"; do want+="$(grep -v -e ----- "$T/far/$one" | tr -d '\n') "; done
	# shellcheck disable=SC2016 # jq's variables
	curl -sSf --noproxy '*' --max-time 5 "http://${ADDR[$1]}:8080/federated.json" |
		holds --arg name "$2" --arg want "$want" \
			'([.trust_domains[$name].keys[]?.x5c[0]] | sort) == ($want | split(" ") - [""] | sort)'
}
