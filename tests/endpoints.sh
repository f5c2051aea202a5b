# shellcheck shell=bash
# tests/endpoints.sh -- Bundle endpoints of nodes, and a stand-in for the web's
# PKI.  Source it after tests/lib.sh.

# A certificate from the CA $T/web-ca.pem, which the first call makes: tls.crt
# and tls.key.
web_cert() { # directory IP-address [days]
	local new=(openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes)
	[ -e "$T/web-ca.pem" ] ||
		"${new[@]}" -days 3650 -subj '/CN=Web CA' -addext keyUsage=critical,keyCertSign \
			-keyout "$T/web-ca.key" -out "$T/web-ca.pem" || return
	mkdir -p "$1" &&
		"${new[@]}" -days "${3:-90}" -subj /CN=web -CA "$T/web-ca.pem" -CAkey "$T/web-ca.key" \
			-addext "subjectAltName=IP:$2" -addext basicConstraints=CA:FALSE \
			-keyout "$1/tls.key" -out "$1/tls.crt"
}

# Sets ENDPOINTS to the options of init or join for an endpoint in each profile.
endpoints_for() { # node
	node_name "$1"
	# shellcheck disable=SC2034 # for the scripts
	ENDPOINTS=(--set federation.spiffe_port=8445 --set federation.web_port=8446
		--set "federation.web_dir=$T/web-$1")
	web_cert "$T/web-$1" "${ADDR[$1]}"
}

# What `quorate federate endpoint` says; fails until that endpoint works.
# shellcheck disable=SC2016 # jq's variables
endpoint_url() { # node profile
	q federate endpoint -o json | holds --arg node "$1" --arg profile "$2" \
		'.endpoints[] | select(.cluster == $node and .profile == $profile and .problem == "") | .url'
}

endpoint_id() {
	q federate endpoint -o json | holds .endpoint_id
}

# Do both SPIFFE bundles, on standard input, have the same roots?
same_roots() {
	holds -s 'map([.keys[].x5c[0]? | strings] | sort) | length == 2 and .[0] == .[1]'
}
