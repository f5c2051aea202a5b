# shellcheck shell=bash
# What a node with `publish.dir` gives its proxies while issuers are suspended.  Source it after
# lib.sh.

publishes() { # node: prints the option of init and join
	mkdir -p "$T/$1-mesh" && echo "--set=publish.dir=$T/$1-mesh"
}

# As Envoy does, this wants a valid CRL for each certificate of the chain.
accepts() { # node folder
	chain_split "$T/$2" &&
		openssl verify -crl_check_all -CRLfile "$T/$1-mesh/ca-crl.pem" \
			-CAfile "$T/$1-mesh/root-cert.pem" -untrusted <(cat "$T/$2"/{issuer,roots}.pem) "$T/$2/leaf.pem"
}

refuses() { # node folder
	fails_with 'CRL signature failure' accepts "$@"
}

certifies() { # node folder cluster
	request "$T/$2" "$(token "$3" shop "$2" --pod "$2-1" --pod-uid "uid-$2")" --server "$(at "$1")"
}

# The key IDs of the issuers whose CRLs it publishes, in order and with repeats.
crl_issuers() { # node
	awk '/BEGIN/ { c = "openssl crl -noout -text" } { print | c } /END/ { close(c) }' "$T/$1-mesh/ca-crl.pem" |
		sed -n '/Authority Key Identifier/ { n; s/keyid://; s/[ :]//g; p }' | tr A-F a-f | sort
}
