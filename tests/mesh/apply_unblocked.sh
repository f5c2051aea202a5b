#!/bin/bash
# With two signatures, `quorate apply --prune --readmit` brings back a stolen cluster that nobody has blocked.
set -u
# shellcheck source=tests/mesh/signers_lib.sh
. "$(dirname "$0")/signers_lib.sh"
signers_new
edit 's/^  carol:.*/&\n  dave: {role: revoker}/'
must "dave makes a key" q operator setup dave -f quorate.yaml --identity "$T/dave"
expect 6 "the nodes are installed" 'must sign approval.pem' run --root-key-dir "$T/vault"
must "bob signs" bob_signs
expect 6 "and admitted" 'install Istio in east' run

must "the log has west's signing keys" wait_for 30 west_keys_logged
must "west's node is suspended" approved issuer suspend west --force --yes
must "and removed" approved member remove west
must "its issuers are revoked" approved issuer revoke west --node 2 --passphrase-file "$T/passphrase"
expect 6 "its seal key must go" 'west has a seal key that a thief may know' run --prune --readmit west
keep
must "the printed command works" bash -c "$(grep '^ *kubectl .* delete ' "$T/kept")"
mkdir "$T/no-keys" && cat >"$T/no-keys/kubectl" <<END && chmod +x "$T/no-keys/kubectl"
#!/bin/bash
exec "$PEER/kubectl" "\${@/\/openid\/v1\/jwks//openid/v1/none}"
END
PATH=$T/no-keys:$PATH expect 6 "a cluster that serves no signing keys can return too" 'sign: Node west is new' run --prune --readmit west
rm approval.pem
expect 6 "its seal key goes once it serves some" 'west has a seal key that a thief may know' run --prune --readmit west
keep
must "the printed command works" bash -c "$(grep '^ *kubectl .* delete ' "$T/kept")"
unblocked="Warning: cluster west still has a service-account signing key from before its node's removal"
expect 6 "its return warns of the signing key" "$unblocked" run --prune --readmit west
cp "$T/admin/new-seal-west-2" "$T/note" && sed -i 's/keys [0-9a-f]*/keys 00/' "$T/admin/new-seal-west-2"
expect 6 "a seal key from before other signing keys must go, although a request waits" 'west has a seal key that a thief may know' run --prune --readmit west
mv "$T/note" "$T/admin/new-seal-west-2"
expect 0 "the signer gets the warning too" "$unblocked" bob_signs
expect 6 "another administrator cannot check the seal key" 'the administrator who wrote the approval request must run' bob run --prune --readmit west
QUORATE_IDENTITY=$T/dave expect 6 "nor can another operator" 'the administrator who wrote the approval request must run' run --prune --readmit west
expect 1 "nor can submit" 'seal key must be checked first. Have alice run: quorate apply -f quorate.yaml --prune --readmit west$' q submit approval.pem
same "so the node has no vote yet" '1 east' "$(voters)"
expect 6 "the requester's run ends with the restarts" 'Cluster west is back.*remote secret.*Then restart its pods' run --prune --readmit west
finish
