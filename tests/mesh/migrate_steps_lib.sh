# shellcheck shell=bash
# tests/mesh/migrate_steps_lib.sh -- the steps from istiod's CA to quorate and back, for
# real pods and for those of migrate_lib.sh.  Scripts set the options of the plan:
#
#	PLAN=(--kube-context east)

# It has cRLSign, and the issuing CA above it is not in the trust bundle.
corporate_ca() { # name: the files of a Secret cacerts, in this folder
	corp_new "$1" by=issuing key=rsa2048 pathlen=0 &&
		cp "$T/corp/$1/cert.pem" ca-cert.pem && cp "$T/corp/$1/key.pem" ca-key.pem &&
		cp "$T/corp/root/cert.pem" root-cert.pem && corp_chain "$1" >cert-chain.pem
}

# ---- The plan ----

plan() { # jq-expression
	quorate migrate plan "${PLAN[@]}" -o json >"$T/plan" && holds "$1" <"$T/plan"
}
next_is() { # number
	plan "[.steps[] | select(.state == \"next\") | .number] == [$1]" || { cat "$T/plan"; return 1; }
}
follow() { # number: its command, as the last plan had it
	local command
	command=$(file_holds "$T/plan" ".steps[$1 - 1].command | select(length > 0)") &&
		echo "$command" && eval "$command"
}
step() { # number what-it-does
	must "step $1 is next" wait_for 20 next_is "$1"
	must "$2" follow "$1"
}

# ---- What has come of it ----

published() { # cluster roots CRLs: in every namespace
	kubectl --context "$1" get configmaps --all-namespaces -o json | holds '
		def blocks(key): [.items[].data | select(has(key))[key] | [scan("BEGIN")] | length] | unique;
		[blocks("root-cert.pem"), blocks("ca-crl.pem")] == '"[[$2], [$3]]"
}
roots_are_istiods() { # cluster: in every namespace that has any, and no CRL
	# shellcheck disable=SC2016 # a variable of jq
	kubectl --context "$1" get configmaps --all-namespaces -o json | holds --rawfile root root-cert.pem '
		[.items[] | select(.metadata.name == "istio-ca-root-cert")] as $all
		| any($all[]; .metadata.namespace == "shop") and all($all[]; .data["root-cert.pem"] == $root)
		and all(.items[]; .data["ca-crl.pem"] // "" == "")'
}
# Objects of any kind that mention quorate, also as a field's manager, or that it made
# or that mount its CRLs.  The namespace is the reader's to delete.
# shellcheck disable=SC2016 # a variable of jq
leftovers() { # cluster
	local kinds
	kinds=$(kubectl --context "$1" api-resources --verbs=list -o name | grep -v '^events' | paste -sd,) &&
		kubectl --context "$1" get "$kinds" --all-namespaces --show-managed-fields -o json 2>/dev/null |
		holds --arg domain "$TRUST_DOMAIN" '[.items[]
			| select(.kind != "Namespace")
			| select(.metadata.name == "istiod-tls" or (.kind == "Deployment" and (tostring | test("istio-ca-crl")))
				or (if .metadata.labels["istio.io/config"] then del(.metadata.namespace) else . end
					| tostring | split($domain) | add | test("quorate")))
			| "\(.kind) \(.metadata.namespace)/\(.metadata.name)"] | "found: " + join(", ")'
}
