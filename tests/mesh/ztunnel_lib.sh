# shellcheck shell=bash
# tests/mesh/ztunnel_lib.sh -- a stand-in for ztunnel (tests/mesh/ztunnel), and the
# remote secrets of ambient failover.  Scripts source it after tests/mesh/lib.sh.
# A ztunnel has a name in ADDR, and its workloads are in the namespace shop.

ztunnel_build() { # as $T/ztunnel
	CGO_ENABLED=0 go build -o "$T/ztunnel" "$ROOT"/tests/mesh/ztunnel/*.go
}

# A pod that the API server knows; nothing runs.
pod_on() { # cluster machine account [pod]
	k "$1" POST /api/v1/namespaces '{"metadata":{"name":"shop"}}' >/dev/null 2>&1
	k "$1" POST /api/v1/namespaces/shop/serviceaccounts "{\"metadata\":{\"name\":\"$3\"}}" >/dev/null 2>&1
	k "$1" POST /api/v1/namespaces/shop/pods "{\"metadata\":{\"name\":\"${4:-$3}\"},
		\"spec\":{\"serviceAccountName\":\"$3\",\"nodeName\":\"$2\",
		\"containers\":[{\"name\":\"c\",\"image\":\"none\"}]}}" >/dev/null
}

ztunnel_call() { # ztunnel method path account
	curl -sS --fail --noproxy '*' --max-time 5 -X "$2" \
		"http://${ADDR[$1]}:15021/$3?id=$(identity shop "$4")"
}

# It requests a certificate until it has one: for a new account, or as a renewal.
fetch() { # ztunnel account
	ztunnel_call "$1" POST fetch "$2"
}

forget() { # ztunnel account
	ztunnel_call "$1" POST forget "$2"
}

state_of() { # ztunnel account jq-expression
	ztunnel_call "$1" GET state "$2" | holds "$3"
}

# That cluster's node answered the last fetch.  The chain is then in $T/ZTUNNEL-ACCOUNT.
issued_by() { # cluster ztunnel account
	local d=$T/$2-$3
	ztunnel_call "$2" GET state "$3" | holds -c 'del(.chain), .chain != ""' && mkdir -p "$d" &&
		state_of "$2" "$3" .chain >"$d/chain.pem" && chain_split "$d" &&
		openssl x509 -in "$d/leaf.pem" -noout -issuer | grep -w "$1"
}

refused_with() { # pattern ztunnel account
	state_of "$2" "$3" .error | tee /dev/stderr | grep -qE -- "$1"
}

# The two below are a fetch and its outcome.  Retries after a refusal are stopped,
# because each would replace the connection of the next check.

gets() { # cluster ztunnel account
	fetch "$2" "$3" && wait_for 20 issued_by "$@"
}

is_refused() { # pattern ztunnel account
	fetch "$2" "$3" && wait_for 20 refused_with "$@" && forget "$2" "$3"
}

# As `istioctl create-remote-secret` writes it, with a token of that account.
remote_kubeconfig() { # cluster name namespace account
	local config token
	config=$(kubectl config view --minify --flatten --context "$1" -o json) &&
		token=$(kubectl --context "$1" --namespace "$3" create token "$4") || return
	cat <<END
apiVersion: v1
clusters:
- cluster:
    certificate-authority-data: $(jq -r '.clusters[0].cluster["certificate-authority-data"]' <<<"$config")
    server: $(jq -r '.clusters[0].cluster.server' <<<"$config")
  name: $2
contexts:
- context:
    cluster: $2
    user: $2
  name: $2
current-context: $2
kind: Config
users:
- name: $2
  user:
    token: $token
END
}

# Stands in for istioctl create-remote-secret.
istioctl() {
	local -A flag
	local config
	[ "$1" = create-remote-secret ] && shift || return
	while [ $# -gt 0 ]; do
		case $1 in
		--context | --name | --namespace | --service-account) flag[$1]=$2 && shift ;;
		--create-service-account=false) ;;
		*) echo "istioctl: the stand-in lacks $1" >&2 && return 1 ;;
		esac
		shift
	done
	config=$(remote_kubeconfig "${flag[--context]}" "${flag[--name]}" "${flag[--namespace]}" \
		"${flag[--service-account]}") || return
	jq -n --arg name "${flag[--name]}" --arg ns "${flag[--namespace]}" --arg config "$config" '{
		apiVersion: "v1", kind: "Secret", stringData: {($name): $config},
		metadata: {name: "istio-remote-secret-\($name)", namespace: $ns,
			labels: {"istio/multiCluster": "true"},
			annotations: {"networking.istio.io/cluster": $name}}}'
}
