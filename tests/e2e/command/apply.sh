#!/bin/bash
# What a change would do (docs/how-to/gitops.md).
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new
must "a trust domain" domain_new east
must "its cluster has keys" cluster_keys east
must "an auditor" q operator add ci --new "$T/ci" --role auditor
must "a profile" q profile set web --account shop/web --dns a.example,b.example
for name in a b b; do
	csr "$T/c" /O=shop DNS:$name.example
	must "a certificate" q request --csr "$T/c/csr.pem" --token-file "$(token east shop web)"
done
dry() {
	q "$@" --dry-run --identity "$T/ci"
}

expect 0 "what changes is said" 'ttl max from 1d to 1h' dry policy set --ttl-max 1h --ttl-default 1h
expect 0 "and what is shortened" '3 requests, 0 .* 3 shortened' dry policy set --ttl-max 1h --ttl-default 1h
expect 0 "quotas count" ' [12]  the identity has reached its quota' dry policy set --quota-identity 1
expect 1 "a command is judged too" 'would be refused: ttl_max' dry policy set --ttl-max 9d
expect 0 "refusals are grouped" ' 2  no profile .*b.example' dry profile set web --dns a.example
expect 0 "an administrator signs nothing" '"refused": *3' q profile remove web --dry-run -o json
must "a name is taken away" q profile set web --dns a.example
expect 0 "what is refused already does not count" ' 1 would have been refused' dry profile remove web
expect 0 "the same again" 'Nothing changes' dry profile set web --dns a.example

# ---- The file ----

f=$T/trust.yaml
applies() { # text [option...]
	printf '%b\n' "$1" >"$T/x.yaml" && q apply -f "$T/x.yaml" "${@:2}"
}
awk '/^## / { here = /File format/ } /^```/ { on = here && /yaml/; next } on' "$(dirname "$0")/../../../docs/how-to/gitops.md" >"$f"
foreign_cert "$T/robot"
expect 0 "an auditor tries the page's file" 'Profile ingress is new' dry apply -f "$f"
expect 0 "it is applied" 'ttl default from 1d to 12h' q apply -f "$f"
must "a client with a secret" q profile admit ingress script --new-secret "$T/secret"
expect 0 "a second run" 'Nothing changes' q apply -f "$f"
odd='profiles:\n  odd:\n    door: est\n    dns: a.example\n    key: ed25519'
expect 1 "a key that Envoy refuses" 'x.yaml:5: .*not-for-istio' applies "$odd"
must "has to be meant" applies "$odd\n    not-for-istio: yes"
q export >"$T/all.yaml"
expect 0 "each option is exported, and read again" 'Nothing changes' q apply -f "$T/all.yaml" --prune
rm -r "$T/robot" && foreign_cert "$T/robot"
expect 0 "a client's new key is a change" 'ingress: clients' q apply -f "$f"
expect 0 "pruning removes" 'Profile web is removed' q apply -f "$f" --prune
sed -i '/clients:/,$d' "$f"
expect 0 "but no secret" ' to script [^ ]*$' q apply -f "$f" --prune
must "and no token key" request "$T/c" "$(token east shop web)"
expect 1 "an unknown key" 'x.yaml:2: unknown key ttl-mux' applies 'policy:\n  ttl-mux: 1h'
expect 1 "a bad value" 'x.yaml:2: .*not a duration' applies 'policy:\n  ttl-max: soon'
expect 1 "a key twice" 'x.yaml:2: .*duplicate key' applies 'policy: {}\npolicy: {}'
expect 1 "an empty list opens no namespace" 'x.yaml:3: .*every namespace' applies 'clusters:\n  east:\n    namespaces: []'
expect 1 "and no cluster" 'every cluster' applies 'profiles: {ingress: {cluster: [""]}}'
expect 1 "an escape sequence is shown, not sent" 'x\\x1b\[2K.*control character' applies 'clusters: {east: {issuer: "x\\e[2K"}}'
expect 1 "a wildcard needs quotes" 'x.yaml:3: .*quote a value' applies 'profiles:\n  a:\n    dns: [*.a.example]'
expect 1 "a file of comments prunes nothing" 'is empty' applies '# none\n---' --prune
expect 1 "an empty file is named as such without an operator directory too" 'x.yaml:1: the file is empty' \
	applies '' --identity "$T/nobody"
nbsp='\xc2\xa0'
expect 1 "a no-break space in the indentation is named" 'line 2 has a no-break space' applies "policy:\n$nbsp${nbsp}ttl-max: 1h"
expect 1 "so is one after a colon in a quorate.yaml" 'line 2 has a no-break space' \
	applies "# a${nbsp}comment\ntrust-domain:${nbsp}a.test\nnodes:\n  east: {}"
expect 1 "one in a comment is not blamed" 'not a duration[^(]*$' applies "policy: # a${nbsp}comment\n  ttl-max: soon"
expect 0 "and does no harm" 'Nothing changes' applies "policy: {} # a${nbsp}comment"
expect 0 "values lose their blanks" 'audiences.* to a, istio-ca\.$' \
	applies 'clusters:\n  east:\n    audience: >\n      a, istio-ca' --dry-run
expect 0 "from-node can be false" 'Nothing changes' applies 'clusters: {east: {from-node: false}}\nprofiles:\n---'
must "a cluster whose node brings its keys" applies 'clusters: {north: {}}'
expect 0 "and then it keeps the keys that it has" 'north: .*from.* to no' applies 'clusters: {north: {from-node: false}}'
must "that cluster is removed" q cluster remove north
for keys in 'strict: no, ttl-max: 90d' 'ttl-max: 90d, strict: no'; do
	expect 1 "a contradiction is refused in either order" 'always strict' \
		applies "profiles: {a: {door: est, dns: a.example, $keys}}"
done
for keys in 'strict: no, email: me@a.example' 'email: me@a.example, strict: no'; do
	expect 1 "also one that the log refuses" 'strict' applies "profiles: {a: {door: est, dns: a.example, $keys}}"
done
expect 0 "booleans and merge keys are read" 'Profile b.* wildcards' applies \
	'profiles:\n  a: &a {door: est, dns: "*.a.example", wildcards: true, not-for-istio: no}\n  b: {<<: *a}' --dry-run
expect 0 "and so is standard input" 'to 2h' q apply -f - --dry-run <<<'policy: {ttl-default: 2h}'
expect 1 "one refusal" 'x.yaml:2: .*no name' applies 'policy: {ttl-default: 1h}\nprofiles: {a: {door: est}}'
expect 1 "a refusal offers no --force, which apply lacks" 'x.yaml.*signing keys would be left.*set-jwks\)$' \
	applies 'clusters: {}' --prune
expect 0 "and nothing is applied" 'Nothing changes' q apply -f "$f"
many="clusters:$(printf '\n  c%s: {}' {1..17})"
expect 1 "too much at once" 'nothing was signed' applies "$many"
expect 0 "goes in parts" 'Changes remaining: 1\.' applies "$many" --in-parts
expect 0 "to its end" 'c17 is new' applies "$many"
expect 0 "clusters are pruned" 'c1 is removed' q apply -f "$f" --prune --in-parts
many="profiles:$(printf '\n  p%s: {door: vault, dns: a.example}' {1..40})"
expect 0 "one run applies all parts" 'Profile p40 is new' applies "$many" --all-parts
expect 0 "and leaves nothing" 'Nothing changes' applies "$many"

must "a second administrator" q operator add dora --new "$T/dora" --role admin
must "who has to sign" applies 'policy: {admin-signatures: 2}'
mkdir "$T/orders" && cd "$T/orders" || exit
expect 1 "one makes an order" '^Policy: ttl default from 12h to 3h' applies 'policy: {ttl-default: 3h}'
must "the other signs it" q sign ./* --identity "$T/dora" --yes
must "it is handed in" q submit ./*
expect 0 "and in force" 'Nothing changes' q apply -f "$T/x.yaml"

finish
