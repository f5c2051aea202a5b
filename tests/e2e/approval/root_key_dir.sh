#!/bin/bash
# Commands change only their own trust domain's root key directory.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/approval.sh
. "$ROOT/tests/approval.sh"
# shellcheck source=tests/corporate.sh
. "$ROOT/tests/corporate.sh"
world_new
cd "$T" || exit 1
phrase=(--passphrase-file passphrase)
rotate=(root rotate --force "${phrase[@]}")

expect 2 "init refuses a tilde that the shell left" 'not expanded ~' domain_init east --administrator 'bob=~/bob'
QUORATE_ROOT_KEY_DIR=other must "another trust domain" domain_init east
check "has its root key where the environment says" test -e other/root.key -a ! -e admin/root.key
rm -r east admin
for file in last-root.key next-root.key; do cp -p other/root.key other/$file; done
openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout csr.key -subj /CN=other \
	-out other/next-root.csr 2>/dev/null
cp -a other before

must "a trust domain with its root key apart" domain_new east "${TWO[@]}" --root-key-dir safe
expect 1 "a rotation refuses the other's directory" 'another trust domain' q "${rotate[@]}" --root-key-dir other
expect 1 "also for a CSR" 'another trust domain' q "${rotate[@]}" --root-key-dir other --subject CN=G2 --csr g2.csr
must "step 1 is signed" asks_and_signs step.pem "${rotate[@]}"
must "and submitted" q submit step.pem
expect 0 "a dry run does not skip its repeat" 'Step 1 of 3 is not complete' q root rotate --dry-run
check "and gives a script no all-clear" holds '.unfinished and .partial' < <(q root rotate --dry-run -o json)
expect 0 "its repeat needs no key" 'Step 1 of 3' q "${rotate[@]}" --root-key-dir other
check "the other's directory is as it was" diff -r before other
must "step 2" approved "${rotate[@]}"
must "step 3 is signed" asks_and_signs step.pem "${rotate[@]}"
must "and submitted" q submit step.pem
mv safe away && mkdir safe
expect 1 "its repeat fails while the volume is away" "cannot delete the previous root's key.*safe/root.key" q "${rotate[@]}"
rmdir safe && mv away safe
expect 0 "and finishes once it is back" 'rotation is complete' q "${rotate[@]}"
same "which leaves one key" root.key "$(ls safe)"

mkdir old && cp admin/{root.pem,trust-domain,servers} old
must "the root key adds an administrator" \
	q operator add carol --new carol --by-root --identity old --root-key-dir safe "${phrase[@]}"
export QUORATE_IDENTITY=$T/carol
check "who can remove a lost key" approved operator remove admin

check "she announces a next root" approved "${rotate[@]}"
rm safe/root.key
check "which takes over although root.key is lost" approved "${rotate[@]}"
check "and the rotation ends" approved "${rotate[@]}"

for step in 1 2; do must "step $step of a rotation with --step" approved "${rotate[@]}" --step $step; done
must "its step 3 is signed" asks_and_signs step.pem "${rotate[@]}" --step 3
mv safe away && cp -a other safe
expect 0 "submit leaves it unfinished while another's volume is in that place" '^To finish, run' q submit step.pem
check "and deletes nothing there" diff -r before safe
rm -r safe && mv away safe
expect 0 "it finishes the step once the volume is back" 'rotation is complete' q submit step.pem --wait all
same "and deletes the previous root's key" root.key "$(ls safe)"

# ---- A corporate root, with the volume away at each submit ----

takes_while_away() { # step [option...]
	local rc=0
	asks_and_signs step.pem "${rotate[@]}" --step "$@" && mv safe away && mkdir safe || return
	q submit step.pem || rc=$?
	rmdir safe && mv away safe && return "$rc"
}
must "a corporate CA" corp_new corp
must "the next root has a CSR" q root rotate --step 1 --subject 'CN=Mesh CA' --csr mesh.csr "${phrase[@]}"
must "which that CA answers" corp_answer corp mesh
must "step 1 is submitted while the volume is away" takes_while_away 1 --chain mesh-chain.pem --crl mesh-crls.pem
for step in 2 3; do must "so is step $step" takes_while_away $step; done
must "step 3 is repeated with the volume" q "${rotate[@]}" --step 3
same "which deletes the used CSR too" root.key "$(ls safe)"
finish
