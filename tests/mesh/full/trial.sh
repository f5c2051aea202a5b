#!/bin/bash
# docs/tutorials/trial.md on real pods, beside istiod's CA.  No other call fails, and the cluster's
# objects are afterwards what they were.  With FULL=FOLDER, the session is saved there.
# shellcheck disable=SC2317 # functions that check and wait_for call
# shellcheck disable=SC2016 # variables of jq and of the reader's shell
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/mesh/full/istio_lib.sh
. "$(dirname "$0")/istio_lib.sh"
full_world_new
mkdir "$T/calls" || exit
TUTORIAL=$ROOT/docs/tutorials/trial.md
DELEGATION=/dev/null

# The reader keeps one shell, so each block gets the variables of those before it.
types() { # text [what sed changes in it]
	local rc=0
	typed "$1" "${2-}; 1a cd trial; trap 'declare -p trust_domain address context QUORATE_IDENTITY >>../variables 2>/dev/null || true' EXIT; . ../variables" \
		>"$T/shown" 2>&1 || rc=$?
	tee -a "$T/session" <"$T/shown"
	return "$rc"
}
client_prints() { types 'kubectl logs' 's/ --follow//' | grep -e "$1"; } # pattern

# All objects but those that controllers keep changing, and the volumes that the test provides.
objects() {
	local kinds
	kinds=$(kubectl api-resources --verbs=list --output name | grep -vE '^(events|leases|componentstatuses|persistentvolumes)(\.|$)' | paste -sd,)
	kubectl get "$kinds" --all-namespaces --output json 2>/dev/null | holds '.items[]
		| select(.metadata.annotations["control-plane.alpha.kubernetes.io/leader"] == null)
		| del(.status, .metadata.resourceVersion, .metadata.managedFields) | tojson' | sort
}
is_as_before() { objects | diff "$T/before" - | cut -c1-400 | tee "$T/changed" && [ ! -s "$T/changed" ]; }
# Prints those of the mesh's objects that are gone or changed.
lost_objects() { objects | comm -23 "$T/before" -; }

must "Istio's images are built" istio_images_build
must "our image is built" image_build "$ROOT" "$B" "$VERSION"
must "a reader has Istio's charts" reader_new
must "a cluster starts" cluster_full primary
must "which is the reader's" kubectl config use-context primary
must "it runs Istio, with istiod's own CA" reader_runs 'helm install istio-base istio/base --namespace istio-system --create-namespace
	helm install istiod istio/istiod --namespace istio-system --set meshConfig.trustDomain=shops.example --wait'
must "a namespace has injection" shop_with_cart primary
must "a workload runs" caller_new primary cart till
must "and its peer" caller_new primary till cart
must "they reach each other" wait_for 180 no_call_failed
cat >>"$T/stand-ins" <<END
quorate() {
	[ "\$1" != apply ] || set -- "\$@" --passphrase-file "$T/passphrase"
	[[ \$1 != @(apply|doctor) ]] || set -- "\$@" --assume-version 1.31
	command quorate "\$@"
}
END
mkdir "$T/reader/trial" && : >"$T/reader/variables"
objects >"$T/before"
must "the cluster's objects are listed" grep -q '"name":"istio-ca-root-cert"' "$T/before"

began=$SECONDS
expect 5 "doctor looks at the mesh" "istiod's own CA" types 'quorate doctor'
expect 6 "a node is installed" 'quorate migrate plan' types 'quorate apply'
check "in the mesh's trust domain" grep -x 'trust-domain: shops.example' "$T/reader/trial/quorate.yaml"
check "it has changed no object that was there" prints_nothing lost_objects
must "the test workloads start" types 'kind: Namespace' 's|image: busybox|image: localhost/busybox:1|'
must "the client is served" wait_for 120 client_prints hello
expect 4 "it is blocked" 'a deny rule refuses' types --comment
check "and refused" wait_for 30 client_prints '403 Forbidden'
expect 0 "the block is lifted, and the command says when the rule goes" 'deny rule.* until 20' types --lift
check "and the client is served again, within the two minutes of issuer-settle" wait_for 150 client_prints hello
expect 0 "the plan has the remaining steps" 'root import' types 'migrate plan'
must "everything is removed" types 'helm uninstall'
echo "# the trial took $((SECONDS - began)) s"

check "the cluster's objects are what they were" wait_for 60 is_as_before
check "no other call has failed" no_call_failed
same "every block of the page was run" "$(grep -c '^```sh$' "$TUTORIAL")" "$(sort -u "$T/typed" | wc -l)"
[ -z "${FULL-}" ] || cp "$T/session" "$FULL/trial.txt"
finish
