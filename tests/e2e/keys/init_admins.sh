#!/bin/bash
# init with several administrators and a root key that is kept apart: on its
# own, under a corporate CA, with an adopted CA and with an HSM.
# shellcheck disable=SC2016 # jq's variables
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/corporate.sh
. "$ROOT/tests/corporate.sh"
world_new
cd "$T" || exit 1
unset QUORATE_ROOT_KEY_DIR
phrase=(--passphrase-file "$T/passphrase")
two=(--admin-signatures 2 --administrator bob=bob)

init() { domain_init east "$@"; }
starts() { node_start east && node_wait east; }
files_in() { (cd "$1" && echo *); }
no_key_in() { no_match -rl quorseal "$@"; }

start_over() {
	node_gone east || node_kill east
	rm -rf "$T"/{east,admin,bob,safe}
}

# Runs a command that needs two signatures, and has bob approve it.
approved() { # argument of quorate...
	rm -f order-*.pem
	fails_with 'approval required' q "$@" &&
		q sign order-*.pem --yes --identity "$T/bob" && q submit order-*.pem
}

needs_both() {
	starts && approved policy set --ttl-default 12h &&
		q audit -o json | holds '[.[] | select(.index == 1 and .kind == "operator") | .name] | index("bob")'
}

new_key() { # name curve
	openssl genpkey -algorithm EC -pkeyopt "ec_paramgen_curve:$2" -out "$1.key" &&
		openssl pkey -in "$1.key" -pubout -out "$1.pub"
}
must "carol has a key" new_key carol P-256
must "dave has one of another type" new_key dave P-384

# ---- Mistakes -----------------------------------------------------------------

expect 1 "more signatures than administrators are refused" 'needs 3 administrators, but only 2' \
	init --admin-signatures 3 --administrator bob=bob
expect 2 "so are none" 'expected a number from 1' init --admin-signatures 0
expect 2 "an administrator needs a directory" 'expected NAME=DIR' init --administrator bob
expect 1 "and a valid name" 'not a lower-case DNS label' init --administrator Bob=bob
expect 1 "as does the first one" 'not a lower-case DNS label' init --operator Alice
expect 1 "a further administrator cannot have the first one's name" 'two administrators are named admin' init --administrator admin=bob
expect 1 "or another's" 'two administrators are named bob' init "${two[@]}" --administrator-pubkey bob=carol.pub
expect 1 "one key cannot stand for two people" 'key of another administrator' \
	init --administrator-pubkey carol=carol.pub --administrator-pubkey eve=carol.pub
expect 1 "a key must be P-256" 'not a P-256 key' init --administrator-pubkey dave=dave.pub
expect 2 "two administrators cannot share a directory" overlap init "${two[@]}" --administrator eve=./bob/
expect 2 "the root key cannot be below an operator directory" overlap init --root-key-dir admin/safe
expect 2 "or on the node" overlap init --root-key-dir east
expect 1 "a directory that is in use is not taken" 'already exists and is not empty' \
	init --administrator "bob=$ROOT/tests"
expect 2 "level 7 has one administrator in Genesis" 'need feature level 8' init "${two[@]}" --level 7
expect 1 "a root key that cannot be written stops init" 'carol.pub' init "${two[@]}" --root-key-dir carol.pub/safe
same "none of these left a directory" "" "$(find . -maxdepth 1 -name 'admin*' -o -name 'bob*' -o -name 'east*')"

expect 0 "init warns about a root key in the operator directory" 'can add administrators alone' init "${two[@]}"
start_over
check "but not with one signature" prints_no 'administrators alone' init --administrator bob=bob
start_over

# ---- Two signatures from the first entry ----------------------------------------

mkdir -p safe/lost+found
must "init takes a mounted volume for the root key" eval 'init "${two[@]}" --root-key-dir safe \
	--administrator-pubkey carol=carol.pub --offline-window 72h -o json >made.json 2>made.log'
check "it names everything that it made" file_holds made.json --arg t "$(realpath "$T")" \
	'.admin_signatures == 2 and .root_key_dir == $t + "/safe" and
	.administrators[1:] == [{name: "bob", dir: ($t + "/bob")}, {name: "carol", dir: null}]'
check "and does not warn" no_match 'administrators alone' made.log
check "no operator directory has the root key" no_key_in admin bob
same "bob's directory is private" 700 "$(stat -c %a bob)"
must "the first change needs both administrators" needs_both
check "the offline window is there too" status_of east '.offline.window_s == 259200'
check "carol is an administrator" eval 'q operator list -o json | holds "any(.name == \"carol\" and .roles == [\"admin\"])"'
expect 1 "a second trust domain does not replace the key" 'safe/root.key already exists' \
	init --root-key-dir safe --admin other --data other-node

check "commands find the root key" approved root sign-crl "${phrase[@]}"
mv safe moved
expect 1 "and say how if it is elsewhere" 'safe/root.key does not exist.*--root-key-dir or QUORATE_ROOT_KEY_DIR' \
	q root sign-crl "${phrase[@]}"
expect 1 "a rotation does not start without it" 'safe/root.key does not exist' q root rotate "${phrase[@]}"
check "and makes no key" no_key_in admin
check "the option names its directory" approved root sign-crl "${phrase[@]}" --root-key-dir moved
QUORATE_ROOT_KEY_DIR=moved check "so does the environment" approved root sign-crl "${phrase[@]}"
mv moved safe
check "an administrator can be removed without --force" approved operator remove carol
check "a later administrator is added" approved operator add erin --new erin
expect 1 "and finds the key too" 'approval required' q root sign-crl "${phrase[@]}" --identity erin

cp safe/root.key first.key
check "step 1 of a rotation" approved root rotate "${phrase[@]}"
same "puts the next key beside the current one" "lost+found next-root.key next-root.pem root.key" "$(files_in safe)"
check "and not into an operator directory" no_key_in admin bob
check "the rotation's first step is reported" q root rotate --force "${phrase[@]}"
check "step 2 activates the new root" approved root rotate --force "${phrase[@]}"
expect 0 "whose key has certified the issuers" 'has certified all issuers' q root rotate --force "${phrase[@]}"
check "the first key is now the previous one" cmp first.key safe/last-root.key
same "and the next one is root.key" "last-root.key lost+found root.key" "$(files_in safe)"
check "the operator directories still have no key" no_key_in admin bob
start_over

# ---- Under a corporate CA ---------------------------------------------------------

request=(--subject 'CN=Mesh CA,O=Example Corp' --csr "$T/mesh.csr")
chain=(--chain "$T/mesh-chain.pem" --crl "$T/mesh-crls.pem")
must "a corporate root" corp_new root
expect 1 "a mistake shows before the request is sent" 'needs 2 administrators' init "${request[@]}" --admin-signatures 2
expect 0 "the first step keeps the key apart" 'safe/root.key' init "${request[@]}" "${two[@]}" --root-key-dir safe
check "and not in the operator directory" no_key_in admin
cp safe/root.key first.key
check "it can be repeated without the options" init "${request[@]}"
check "which keeps the key" cmp first.key safe/root.key
expect 1 "other commands say what is missing" 'init --chain' q status
must "the corporate CA answers" corp_answer root mesh
cp -a admin waiting
mv safe moved
expect 1 "the second step says where it looks for the key" 'safe/root.key does not exist' init "${chain[@]}"
mv moved safe
expect 0 "it remembers the options, in any working directory" '2 of the 2 administrators' \
	eval '(cd corp && init "${chain[@]}")'
expect 1 "it is not done twice" 'finished trust domain' init "${chain[@]}"

# As if it had been interrupted after it had placed bob's directory.
rm -rf east admin && cp -a waiting admin && cp bob/operator.key bob.key
check "an interrupted second step is repeated" init "${chain[@]}"
check "bob keeps his key" cmp bob.key bob/operator.key
check "the first change needs both administrators" needs_both
check "no operator directory has the root key" no_key_in admin bob

node_kill east
rm -rf east admin && cp -a waiting admin
expect 1 "a directory that has been used is not taken again" 'bob already exists' init "${chain[@]}"
expect 0 "an option of the second step replaces the first one's, with a warning" \
	'--administrator replaces what an earlier run' init "${chain[@]}" --administrator bob=bob2
start_over

expect 0 "the first step warns about a key in the operator directory" 'administrators alone' \
	init "${request[@]}" "${two[@]}"
must "the corporate CA answers" corp_answer root mesh
expect 1 "the second step does not leave it there unasked" 'move it to .*safe' init "${chain[@]}" --root-key-dir safe
mkdir safe && mv admin/root.key safe
check "and finishes once it is moved" init "${chain[@]}" --root-key-dir safe
check "the first change needs both administrators" needs_both
start_over

# ---- An adopted CA, and an HSM ------------------------------------------------------

must "an existing CA" corp_new old by=root
corp_chain old >old-chain.pem
corp_crls root >old-crls.pem
check "is adopted" init "${two[@]}" --root-key-dir safe --ca-key corp/old/key.pem --chain old-chain.pem --crl old-crls.pem
check "with two administrators" needs_both
check "and its key apart" no_key_in admin bob
check "where commands find it" approved root sign-crl "${phrase[@]}"
start_over

export SOFTHSM2_CONF=$T/softhsm.conf QUORATE_PIN_FILE=$T/pin
mkdir softhsm
echo "directories.tokendir = $T/softhsm" >"$SOFTHSM2_CONF"
echo 271828 >pin
must "an HSM" softhsm2-util --init-token --free --label vault --pin 271828 --so-pin 12345678
check "a root key in it causes no warning" prints_no 'administrators alone' \
	init "${two[@]}" --root-key "pkcs11:token=vault;object=first"
start_over
check "its URI can be kept apart" init "${two[@]}" --root-key 'pkcs11:token=vault;object=root' --root-key-dir safe
check "in root.key" grep '^pkcs11:' safe/root.key
check "the first change needs both administrators" needs_both
check "and the HSM signs" approved root sign-crl
finish
