#!/bin/bash
# Commands and nodes that start again and again do not use up the tries of an HSM's PIN.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new
export HSM_FAULTS=$T/faults
mkdir "$HSM_FAULTS"
pin=161803

faults() { # fault...: and forgets the logins so far
	rm -f "$HSM_FAULTS"/*
	(cd "$HSM_FAULTS" && touch logins "$@")
}
logins() { same "$2" "$1" "$(wc -c <"$HSM_FAULTS/logins")"; } # number claim
unready() { fails_with "the issuer keys' HSM: .*$1" node_ready east; }
# A node that starts passes through several states, so one answer must decide.
patient() {
	local said
	said=$(node_ready east 2>&1) || ! grep -vE '^curl: .*503|^starting$|^no leader|HSM: .*being opened' <<<"$said"
}
typing() { python3 "$ROOT/tests/e2e/typist.py" "$@"; }
alice() { # PIN attribute
	echo "${her_uri}$1" >"$T/alice/operator.key"
	"${@:2}" quorate operator list --identity "$T/alice"
}

must "an HSM" hsm_make
her_uri="pkcs11:token=part;object=alice?module-path=$B/tests/hsm.so&"
must "east has its keys there" domain_new east --set "issuer_key=$HSM_URI"
must "so has an operator" q operator add alice --new "$T/alice" --operator-key "${her_uri}pin-source=$T/pin"

# ---- Commands ----

faults
echo 000000 >"$T/hers"
expect 1 "a wrong PIN is refused" CKR_PIN_INCORRECT alice "pin-source=$T/hers"
expect 1 "the next command does not present that file" 'not tried again.*touch' alice "pin-source=$T/hers"
logins 1 "both cost one try"
echo $pin >"$T/hers"
check "the corrected file is presented" alice "pin-source=$T/hers"

faults
expect 1 "an empty PIN is refused" 'PIN is empty' alice pin-value=
logins 0 "it costs no try"

faults final
expect 0 "a script gets the last try if others have used the rest" 'warning: .*one more wrong PIN' alice pin-value=$pin
faults
XDG_STATE_HOME=/dev/null/state expect 1 "a refusal that leaves no record is a warning" 'cannot be recorded' alice pin-value=000000
expect 1 "its own PIN is refused" CKR_PIN_INCORRECT alice pin-value=000000
faults final
expect 1 "then it does not get the last try" FINAL_TRY alice pin-value=000000
echo 000000 >"$T/rewritten"
expect 1 "nor does a file, which may have the same PIN" FINAL_TRY alice "pin-source=$T/rewritten"
logins 0 "neither is presented"
expect 0 "a person gets it, with a warning" 'warning: .*one more wrong PIN' alice '' typing 0 $pin
expect 0 "and after that login a file does" 'warning: .*one more wrong PIN' alice "pin-source=$T/hers"

faults vague counts
expect 1 "a login fails without a cause, and the HSM counts it" CKR_FUNCTION_FAILED alice "pin-source=$T/hers"
expect 1 "that is taken for a refusal" 'not tried again' alice "pin-source=$T/hers"
logins 1 "it costs one try"

# ---- Nodes ----

faults
echo 000000 >"$T/pin-west"
for start in first second; do
	expect 1 "the $start join with a wrong PIN fails" CKR_PIN_INCORRECT node_ask west --set "issuer_key=$HSM_URI-west"
	rm -f "$T/tokens/join-west"
done
logins 1 "both joins cost one try"
faults final
echo $pin >"$T/pin-south"
q token create --cluster south --out "$T/south.token" 2>/dev/null
XDG_STATE_HOME=$T/clean expect 0 "a join with the right PIN gets the last try, with a warning" 'warning: .*one more wrong PIN' \
	q join --token-file "$T/south.token" --data "$T/south" --listen "$NET.3" --no-wait --set "issuer_key=$HSM_URI-south"

faults
echo 000000 >"$T/pin"
for start in first second; do
	node_stop east && node_start east
	check "the $start start reports a wrong PIN" wait_for 20 unready 'CKR_PIN_INCORRECT.*not tried again'
done
logins 1 "both starts cost one try"
echo $pin >"$T/pin"
check "the corrected PIN needs no restart" node_wait east

node_stop east
faults fatal
node_start east
check "logins that end the module's process pause" wait_for 20 unready 'every 5 minutes'
logins 2 "two were tried"

node_stop east
faults
sed -i 's/&pin-source=[^"'\'']*//' "$T/east/node.yaml"
"${TIED[@]}" python3 "$ROOT/tests/e2e/typist.py" 7 $pin "${TIED[@]}" quorated --data "$T/east" >"$T/log/typed" &
PID[east]=$!
must "a node on a terminal asks for the PIN" wait_for 20 grep -q 'PIN for HSM' "$T/log/typed"
check "typing is not taken for an HSM that hangs" stays 6 patient
check "the node then becomes ready" node_wait east
finish
