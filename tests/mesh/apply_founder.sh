#!/bin/bash
# `quorate apply` with two founders: one is killed while she founds, and the other goes on.
# He then acts alone before he asks for two signatures, and `sign -f` shows her what he did.
# shellcheck disable=SC2317 # functions that check and wait_for call
# shellcheck disable=SC2119 # network_new and peers_need get no option
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/mesh/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/mesh/page.sh
. "$(dirname "$0")/page.sh"
# shellcheck source=tests/mesh/file_lib.sh
. "$(dirname "$0")/file_lib.sh"
network_new
peers_need
world_new
NODE_ADDRESS=([primary]=$NET.101)
file=$T/reader/quorate.yaml

must "a reader has only the command" eval 'istio_images && reader_new && file_reader_new'
cat >"$file" <<END
trust-domain: corp.example
root:
  sha256: ""
operators:
  alice: {role: admin}
  bob: {role: admin}
policy:
  issuer-settle: 0s
install:
  values:
    image: {repository: registry.example/quorate}
nodes:
  primary: {istiod: yes}
backup: {node: primary, size: 1Gi}
profiles:
  web: {protocol: vault, dns: ["*.example"]}
END
must "the cluster starts" cluster_new primary
for who in alice bob; do must "$who makes a key" as $who reader_runs "quorate operator setup $who -f quorate.yaml"; done

# ---- Killed between the founding entry and its delivery ----

mkdir "$T/killer"
cat >"$T/killer/kubectl" <<END
#!/bin/bash
[ ! -e "$QUORATE_IDENTITY/founding.json" ] || { kill -KILL \$PPID; exit 1; }
exec "$PEER/kubectl" "\$@"
END
chmod +x "$T/killer/kubectl"
expect 137 "alice's run is killed" 'found corp.example' installing reader_runs "PATH=$T/killer:\$PATH quorate apply -f quorate.yaml"
expect 6 "bob founds the trust domain" 'install Istio in primary' installing as bob apply
expect 6 "alice's next run discards her own founding" 'discard the unfinished founding' apply
expect 6 "and she goes on with his" 'install Istio in primary' apply
check "whose root she now has" cmp "$QUORATE_IDENTITY/root.pem" "$T/bob/quorate/corp.example/root.pem"

# ---- What one administrator did before there were two signatures ----

sign() { reader_runs "quorate sign order-*.pem -f quorate.yaml --yes $*"; } # [option...]
must "bob admits a client with a secret" as bob reader_runs 'quorate profile admit web friend --new-secret friend.secret'
sed -i 's/^policy:/&\n  admin-signatures: 2/' "$file"
expect 6 "he asks for two signatures" 'install Istio' as bob apply
sed -i 's/^policy:/&\n  ttl-default: 12h/' "$file"
expect 1 "and then for a change" 'order-' as bob reader_runs 'quorate policy set --ttl-default 12h'
expect 1 "alice is told of the client" 'Profile web admits the client friend by a secret' sign
kubectl --context primary --namespace quorate-system get secret quorate-backup --output json |
	jq 'del(.metadata.resourceVersion, .metadata.uid)' >"$T/secret"
must "the backup job's Secret is taken away" kubectl --context primary delete --filename "$T/secret"
expect 1 "she does not vouch for an auditor whose key is elsewhere" 'Operator backup has another key' sign --accept-unlisted
must "it is put back" kubectl --context primary create --filename "$T/secret"
expect 0 "she can accept the client" 'matches quorate.yaml' sign --accept-unlisted
finish
