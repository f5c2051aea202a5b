#!/bin/bash
# Options and values as people and other tools write them: each means what its
# clean form does, or is refused with the cause.
# shellcheck disable=SC2317 # functions that check calls
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new
must "a trust domain of one node" domain_new east
must "east's tokens are taken" cluster_keys east
tok=$(token east shop cart)
must "a workload has a certificate" request "$T/cart" "$tok"
serial=$(serial_of "$T/cart/chain.pem")

selected() { # time: how many certificates of shop are that new
	q cert list --namespace shop --since "$1" -ojson | jq length
}

# ---- Times and durations ----

own=$(q cert show "$serial" --output json | jq -r .time)
for since in 3600 1h30m "$own" "$(date -d -1hour +%s)" "$(date -d -1hour +%s000)" \
	"$(TZ=Asia/Kolkata date -d -1min -Iseconds)" "$(date -u -d -1min '+%F %T')"; do
	same "--since $since selects it" 1 "$(selected "$since")"
done
for since in "$(date -d +1day +%s)" "$(TZ=America/Denver date -d +1hour -Iseconds)"; do
	same "--since $since, in the future, does not" 0 "$(selected "$since")"
done
expect 2 "a date without dashes is ambiguous" 'write 2026-01-31 for the date' \
	q revoke --namespace shop --since 20260131
expect 2 "so is one with a time" 'neither a recent Unix time' q revoke --namespace shop --since 20260131080000
expect 2 "a day that does not exist is refused" 'no such day' q revoke --namespace shop --since 2026-02-31
expect 0 "Go's durations are taken" 'ttl default +90m' q policy set --ttl-default 1h30m0s

# ---- Serials and fingerprints ----

colons=$(openssl x509 -in "$T/cart/chain.pem" -noout -text | grep -A1 'Serial Number' | tail -1)
for spelled in "$colons" "0x$serial" "$(openssl x509 -in "$T/cart/chain.pem" -noout -serial)" \
	"${colons:0:23}" "$serial"$'\r'; do
	expect 0 "cert show takes ${spelled//[$' \r']/}" "serial +$serial" q cert show "$spelled"
	check "and so does log prove" wait_for 15 q log prove "$spelled"
done
pinned() { # fingerprint
	(unset QUORATE_IDENTITY && HOME=$T request "$T/pinned" "$tok" --server "$(at east)" --root-sha256 "$1")
}
printed=$(openssl x509 -in "$T/admin/root.pem" -noout -fingerprint -sha256)
check "a root is pinned as openssl prints it" pinned "$printed"
check "and as init does" pinned "sha256:$(tr -d : <<<"${printed#*=}" | tr A-F a-f)"

# ---- Options ----

expect 0 "-h after a command is its help" 'usage: quorate cert list' q cert list -h
expect 0 "and after a family" 'quorate cert show' q cert -h
expect 0 "-ojson may come first" '"trust_domain"' q -ojson status
expect 2 "two namespaces are refused" 'has "tools" and "shop"' q revoke --namespace tools --namespace shop
expect 2 "also with a comma" 'takes one name' q revoke --namespace shop,tools
expect 2 "and a name that no namespace can have" 'lower-case' q revoke --namespace Shop
expect 2 "two files are refused" 'takes one value' q apply -f a.yaml -f b.yaml
expect 0 "a setting can be overridden, with a warning" 'ttl-default 2h overrides the earlier 1h' \
	q policy set --ttl-default 1h --ttl-default 2h
csr "$T/cart" / ''
expect 0 "and so can a wrapper's credentials" 'token-file .* overrides the earlier missing' \
	q request --csr "$T/cart/csr.pem" --token-file missing --token-file "$tok" --cluster west --cluster east
expect 2 "a cluster that selects cannot" 'has "west" and "east"' q revoke --cluster west --cluster east
expect 0 "an empty list of namespaces is taken as in 1.0, with a warning" 'namespaces is empty, so .*every namespace' \
	q cluster set east --namespaces ''
expect 2 "an escape sequence is shown, not sent" '"x\\x1b\[31m" contains a control' q revoke --pod $'x\e[31m'

# ---- Text from other people's files ----

openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout "$T/odd.key" -utf8 \
	-subj $'/O=a\e[2Kb/CN=c\xc2\x9b2Kd\xe2\x80\xaee\rf' -out "$T/odd.pem" 2>/dev/null
jq '.keys[0].kid = "a\u001b[2Kb"' "$T/tokens/east.jwks" >"$T/odd.jwks"
odd() {
	q federate add partner.test --bundle "$T/odd.pem"
	q federate list
	q root import "$T/odd.pem"
	q trust verify "$T/admin/trust.json"
	q cert import "$T/odd.pem" --source old
	q cert list --source old
	q cert show "$(serial_of "$T/odd.pem")"
	q cluster set-jwks east --jwks "$T/odd.jwks"
	q cluster list
	q export
	q audit
	q status
	cat "$T/log/east"
}
odd >"$T/odd.txt" 2>&1
check "names with control characters are shown" grep -q '2Kb' "$T/odd.txt"
check "and none of those characters is sent" no_match -P $'\e|\r|\xc2\x9b|\xe2\x80\xae' "$T/odd.txt"

# ---- A node's files ----

head -n -1 "$T/odd.pem" | cat "$T/admin/root.pem" - >"$T/roots.pem"
printf 'outside:\n  roots: %s\n' "$T/roots.pem" >>"$T/east/node.yaml"
must "the node restarts" eval 'node_stop east && node_start east && node_wait east'
check "a damaged certificate in outside.roots is reported" \
	grep -q 'outside_roots_damaged.*roots.pem:[0-9]*: .*no line -----END' "$T/log/east"
check "nothing was revoked" holds '.revoked == null' < <(q cert show "$serial" -o json)
finish
