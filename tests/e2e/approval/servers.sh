#!/bin/bash
# Every operator's file `servers` follows the members, whoever signed and submitted.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/approval.sh
. "$ROOT/tests/approval.sh"
world_new
cd "$T" || exit 1
lists() { # operator claim node[,node...]
	same "$2" "$(servers "$3")" "$(paste -sd, "$1/servers")"
}

must "a trust domain with three administrators" domain_new east "${TWO[@]}" --administrator carol=carol
echo "$NET.200:8444" >>carol/servers
ADDR[balancer]=$NET.200
must "a second node is approved" approved_join west
lists admin "the requester knows it" east,west
cp -r bob signer # who has run nothing since
cp -r carol copy
must "carol only looks at the status" q status --identity carol
lists carol "and knows it too, after her own line" east,balancer,west
# The node may have got its vote since the requester's last command.
check "her trust.json is as new as the requester's" test "$(jq '.entries | length' carol/trust.json)" -ge "$(jq '.entries | length' admin/trust.json)"
must "a read-only directory is used" q snapshot save saved --identity copy --read-only-identity
lists copy "and is not written" east,balancer

mounted() { # directory, command...
	# shellcheck disable=SC2016 # sh expands it
	unshare --map-root-user --mount sh -c 'mount --bind -o ro "$0" "$0" && exec "$@"' "$T/$1" quorate "${@:2}" --identity "$T/$1"
}
on_full_disk() { # directory, command...
	mkdir -p "$T/full"
	# shellcheck disable=SC2016 # sh expands it
	unshare --map-root-user --mount sh -c 'mount -t tmpfs -o size=256k full "$1" && cp -a "$0/." "$1" &&
		{ cat /dev/zero >"$1/filler"; cd "$1" && shift && exec "$@"; }' "$T/$1" "$T/full" quorate "${@:2}" --identity "$T/full"
}
cp -r signer stale
if unshare --map-root-user --mount true 2>/dev/null; then
	expect 0 "one on a read-only file system needs no option" 'full or read-only' mounted stale audit
	must "a change is requested" asks ttl.pem policy set --ttl-default 12h
	must "and signed" as_bob sign ttl.pem --yes
	expect 0 "that directory submits it, and knows the outcome" 'full or read-only' mounted stale submit ttl.pem
	must "another is requested" asks_and_signs ttl.pem policy set --ttl-default 11h
	expect 0 "so does one on a full disk" 'full or read-only' on_full_disk admin submit "$T/ttl.pem"
	expect 1 "a request that does not fit there names the next step" 'No space left on device; free some disk space' \
		on_full_disk admin policy set --ttl-default 10h
else
	echo "skip a read-only file system: there are no mount namespaces"
fi

must "a third node is approved" approved_join south
must "carol lists certificates" q cert list --identity carol
must "the first node dies" node_kill east
for who in admin signer carol; do
	check "$who reaches the others" wait_for 20 q audit --identity $who
done

must "it is removed" approved member remove east
lists admin "the submitter forgets it" west,south
# shellcheck disable=SC2016 # eval expands it
check "carol does once she has asked" wait_for 10 eval 'q status --identity carol && no_match -F "$(at east)" carol/servers'
lists carol "and keeps her own line" balancer,west,south

# ---- A new root, and then a new node ----

for step in 1 2 3; do must "step $step of a rotation" approved root rotate --step $step --force --passphrase-file passphrase; done
must "a node joins under the new root" approved_join north
cp -r carol on-call
check "carol's first status hears every node" prints_no 'did not answer' q status --identity carol
expect 1 "another operator's command fails" 'no certificate' q cert show 00112233445566778899aabbccddeeff --identity on-call
for who in carol on-call; do
	check "$who has the new root all the same" cmp admin/root.pem $who/root.pem
	check "and reaches the new node" q status --identity $who --server "$(at north)"
done

# ---- The first operator of another trust domain ----

file_for() { # directory whose root it pins
	printf 'trust-domain: %s\nroot: {key-dir: %s, sha256: "%s"}\nnodes: {east: {istiod: yes}}\n' "$TRUST_DOMAIN" "$1" \
		"$(openssl x509 -in "$1/root.pem" -outform DER | sha256sum | cut -d' ' -f1)" >quorate.yaml
}
mv admin former && touch none.pem
must "a trust domain of the same name" domain_new other
must "its first operator is added" q operator add dave --new dave
cp -r dave unused
for pinned in former admin; do
	file_for $pinned && q sign none.pem -f quorate.yaml --identity dave >/dev/null 2>&1
	cp dave/root-key-dir "noted-$pinned" 2>/dev/null
done
check "the other trust domain's file notes no place for the root key" test ! -e noted-former
same "his own does" "$(realpath admin)" "$(<noted-admin)"
for step in 1 2 3; do must "step $step of a rotation" q root rotate --step $step --force --passphrase-file passphrase; done
check "a directory that has only seen Genesis follows it" q status --identity unused

# ---- A drill ----

must "a backup" q snapshot save backup
cp -r admin driller
node_name drill
must "it is restored beside the node that runs" q snapshot restore backup --identity driller --cluster other \
	--data "$T/drill" --listen "${ADDR[drill]}" --passphrase-file passphrase --yes
node_start drill
must "the copy is ready" node_wait drill 30
must "an operator looks at the copy" q status --server "$(at drill)"
lists admin "which does not redirect the operator's directory" other
check "nor make it distrust the real node" q audit --server "$(at other)"

echo "$NET.200:8444" >dave/servers && rm dave/servers-seen
must "a directory that knows no present node audits one" q audit --identity dave --server "$(at other)"
check "and lists that node from then on" grep -Fx "$(at other)" dave/servers
finish
