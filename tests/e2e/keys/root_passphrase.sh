#!/bin/bash
# quorate root change-passphrase encrypts the same root key anew, without a node, and
# leaves the file as it was after any failure.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new
cd "$T" || exit 1

change() { q root change-passphrase --passphrase-file "$1" --new-passphrase-file "$2" "${@:3}"; } # former new [option...]
signs() { q root sign-crl --passphrase-file "$1"; }                                               # passphrase-file

must "a trust domain in east" domain_new east
echo 'the second passphrase' >second
echo 'the third passphrase' >third
echo short >short
cp admin/root.key first.key

expect 1 "a wrong passphrase is refused" 'wrong passphrase' change third second
expect 1 "a short new one is refused" 'expected at least' change passphrase short
expect 1 "without a terminal, the option for the new one is named" 'give --new-passphrase-file FILE' \
	setsid -w quorate root change-passphrase --passphrase-file passphrase
check "none of them has changed the file" cmp first.key admin/root.key

must "the node stops" node_stop east
expect 0 "the passphrase changes without a node" 'The passphrase of .*admin/root.key is changed' change passphrase second
must "the node starts" node_start east
must "and is ready" node_wait east
check "the new passphrase opens the root's key" signs second
expect 1 "the former one does not" 'wrong passphrase' signs passphrase
same "only its owner can read the file" 600 "$(stat -c %a admin/root.key)"

mkdir safe && mv admin/root.key safe && ln -s ../safe/root.key admin/root.key
expect 0 "a link's target is changed" 'safe/root.key is changed' change second third
check "and the link stays" test -L admin/root.key

# The command reads the pipe after it has opened the key.
mkfifo slow
{ exec 3>slow && cp first.key safe/root.key && cat second >&3; } &
expect 1 "a key that is replaced meanwhile is noticed" 'has just replaced' change third slow
check "and is not overwritten" cmp first.key safe/root.key

must "another trust domain exists" quorate init --trust-domain other.test --cluster far --data far --admin other \
	--listen "$NET.9" --passphrase-file passphrase --cheap-sealing
expect 1 "its key is refused" 'not the key of the root' change passphrase second --root-key-dir other
if [ "$EUID" -eq 0 ] && chown 65534 other/root.key 2>/dev/null; then
	expect 1 "so is another user's file" 'belongs to another user' change passphrase second --root-key-dir other
fi

must "a rotation begins" q root rotate --passphrase-file passphrase
expect 0 "the next root's key is named as unchanged" 'next-root.key, of the root rotation, is not changed' change passphrase second

mkdir hsm && install -m 600 /dev/stdin hsm/root.key <<<'pkcs11:token=vault;object=root'
expect 1 "a key in an HSM has no passphrase" 'in an HSM or KMS' change passphrase second --root-key-dir hsm
finish
