#!/bin/bash
# The remote of docs/tutorials/primary-remote.md is stolen.  After the runbook's suspension, its operators
# reach the end by running only what `status` and the commands print, and no call in the primary fails.
# With FULL=FOLDER, their session is saved there.
# shellcheck disable=SC2317 # functions that check and wait_for call
# shellcheck disable=SC2016 # variables of jq
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/mesh/full/tutorial_lib.sh
. "$(dirname "$0")/tutorial_lib.sh"
full_world_new
mkdir "$T/calls" || exit

# ---- The operators, who read the file $T/shown ----

types() { # person command line
	echo "$2" >>"$T/commands"
	as "$1" reader_runs "$2" >"$T/shown" 2>&1
	{ echo "$1\$ $2" && cat "$T/shown" && echo; } >>"$T/session"
}
shows() { grep -Eq -- "$1" "$T/shown"; }
printed() { sed -nE "$1" "$T/shown" | head -n 1; } # what sed prints

sleep_until() { while ((EPOCHSECONDS < $(date -d "$1" +%s))); do sleep 1; done; } # time

restart_listed() {
	local cluster workload pod
	while read -r cluster workload pod; do
		pod=${pod%-*-*}
		kubectl --context "$cluster" --namespace "${workload%/*}" rollout restart "deployment/$pod" &&
			kubectl --context "$cluster" --namespace "${workload%/*}" rollout status --timeout=180s "deployment/$pod" || return
	done < <(awk '$1 ~ /^(primary|remote)$/ && $2 ~ /\// && !seen[$1, $2]++' "$T/shown")
	wait_for 90 none_terminates
}
restart_remote() {
	shows 'create that again with istioctl create-remote-secret' && typed create-remote-secret || return
	kubectl --context remote --namespace shop rollout restart deployment && istios remote rollout restart deployment &&
		kubectl --context remote --namespace shop rollout status --timeout=180s deployment && istios remote rollout status --timeout=180s deployment
}
none_terminates() {
	local c
	for c in primary remote; do k "$c" GET /api/v1/pods | holds 'all(.items[].metadata; .deletionTimestamp == null or .name == "loot-pod")' || return; done
}

company_signs_next() {
	cp "$T/reader/next-root.csr" "$T/g2.csr" && corp_answer issuing g2 && cp "$T"/g2-{chain,crls}.pem "$T/reader"
}

# Sets NEXT to the command that was printed last, with the files and names that only a person knows.
read_next() {
	NEXT=$(printed 's/.*(quorate root rotate --step 1 --chain FILE.*)/\1/p')
	if [ -n "$NEXT" ]; then
		company_signs_next && NEXT=${NEXT/FILE/g2-chain.pem} NEXT=${NEXT/FILE/g2-crls.pem}
	elif shows 'approval required'; then
		LATER=$(printed 's/^Once it is signed, run: //p')
		NEXT="$(printed 's/.*(quorate sign order-[0-9a-f]+\.pem).*/\1/p') --yes"
	elif shows 'runs the recovery again'; then
		NEXT=$LATER
	elif shows '^ +kubectl .* delete '; then
		reader_runs "$(printed 's/^ +(kubectl .* delete .*)/\1/p')" && NEXT=$(printed 's/^Then run this again: //p')
	else
		NEXT=$(printed 's/^ +(quorate sign .*)/\1/p; s/^Next: (quorate (root|apply) .*)/\1/p; s/.*(To sign, run|Now run|runs|To finish, run|into the file, run): (quorate .*)/\2/p')
	fi
}

follow() { # command line: and all that it leads to
	local who
	NEXT=$1
	for _ in {1..20}; do
		who=alice
		[[ $NEXT != 'quorate sign '* ]] || who=bob
		types "$who" "$NEXT"
		! shows 'Wait until the node is ready' || node_pod_ready primary || return
		! shows 'quorate snapshot save FILE' || wait_for 30 reader_runs "quorate snapshot save ../backup-$SECONDS" || return
		! shows '^Wait until' || sleep_until "$(printed 's/^Wait until (.* UTC).*/\1/p')"
		! shows '[Rr]estart (these pods|those that still run|the pods that are listed)' || restart_listed || return
		! shows '^Cluster remote is back.*restart its pods' || restart_remote || return
		read_next || return
		[ -n "$NEXT" ] || return 0
	done
	return 1
}

# Fails if status lists no step with a command.
next_step() {
	types alice 'quorate status'
	! shows '^Next: Restart the pods' || restart_listed || return
	NEXT=$(printed 's/^    (quorate .*)/\1/p')
	[ -n "$NEXT" ] && follow "${NEXT/SUBJECT/\'CN=Mesh CA G2,O=Example Corp,C=US\'}"
}

is_owed() { q status --server "$(at primary)" -o json | holds --arg all "$1" '., .quorum and ([.owed[].kind] | join(" ")) == $all'; } # kinds
session_fails() { cat "$T/session" && return 1; }
leaves() { # the steps that are then owed
	{ next_step && wait_for 60 is_owed "$1"; } || session_fails
}
served() { key_calls "$1" "$(k primary GET '/api/v1/namespaces/shop/pods?labelSelector=app%3Dcart' | holds '.items[0].status.podIP')"; } # account

# ---- The incident ----

tutorial_mesh_new
cat >>"$T/stand-ins" <<END
eval "apply_\$(declare -f quorate)"
quorate() {
	case "\$1 \${2-}" in recover* | 'root rotate') [[ \$* == *--passphrase-file* || \$* == *--dry-run* ]] || set -- "\$@" --passphrase-file "$T/passphrase" ;; esac
	apply_quorate "\$@"
}
END
must "every call needs a handshake" handshakes_force
must "the primary has a workload" caller_new primary cart till
must "and its peer" caller_new primary till cart
must "the remote has one too" caller_new remote pay cart
must "those of the primary reach each other" wait_for 180 no_call_failed
must "the installation is complete" wait_for 120 typed 'checks the mesh'
# A forced step counts on that time for the new root's CRL to reach the proxies.
sed -i '/issuer-settle:/d' "$T/reader/quorate.yaml"
must "issuer-settle has its default" eval 'follow "quorate apply -f quorate.yaml --prune" || session_fails'
must "and the issuers are that old" wait_for 150 apply --dry-run --prune
rm "$T/commands" "$T/session"
must "the thief gets a certificate in the remote" key_from remote loot
must "which the primary accepts" wait_for 30 served loot

must "the firewall cuts the remote off" link_cut
must "the primary's node goes offline" wait_for 60 is_offline primary
types carol "$(block_of "$ROOT/docs/runbooks/compromised-node.md" 'issuer suspend remote --yes' | xargs) --force"
must "carol suspends the remote's issuers" eval 'shows "is in force" || session_fails'
types carol "$(printed 's/.*run: (quorate revoke .*)/\1/p')"
must "istiod stops reading the remote" istios primary delete secret istio-remote-secret-remote
check "the primary refuses the thief" wait_for 180 not served loot

must "the first step removes the node, and revokes its issuers" leaves 'blocked-cluster backup-key root'
check "no call has failed" no_call_failed
must "the remote is cleaned" eval 'ours remote scale statefulset quorate --replicas=0 && ours remote wait --for=delete pod/quorate-0 --timeout=90s && link_heal'
must "the second brings it back, with a new backup key" leaves root
check "both administrators were warned of its signing key" test "$(grep -c 'still has a service-account signing key' "$T/session")" -ge 2
must "the third rotates the root" leaves ''
check "no call has failed since" no_call_failed

types alice 'quorate status'
check "status says healthy, and lists nothing" eval 'shows "^corp.example is healthy" && not shows owed || session_fails'
types alice 'quorate doctor --kube-context remote'
check "doctor names the thief's pod, which no kubelet has ended" shows 'refuse 1 pod of pod/loot-pod'
must "it is deleted" kubectl --context remote --namespace shop delete pod loot-pod --force
check "the file matches, so doctor finds nothing" wait_for 120 apply --dry-run
check "the remote's workload reaches the primary" wait_for 60 eval 'tail -n 1 "$T/calls/pay" | grep " cart$"'
check "the thief is still refused" not served loot
same "it took five approvals" 5 "$(grep -c '^quorate sign .*--yes' "$T/commands")"
echo "# $(wc -l <"$T/commands") commands of quorate, of which $(grep -c 'quorate status' "$T/commands") were status"
[ -z "${FULL-}" ] || cp "$T/session" "$FULL/stolen-remote.txt"
finish
