#!/bin/bash
# A YubiKey blocks its PIN after three wrong ones.  quorate asks once, presents no PIN that it was not
# given, and does not present a refused one again.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new
cd "$T" || exit
export QUORATE_KMS_PROGRAM=$ROOT/tests/kms/card.sh CARD=$T/card
pin=271828
mkdir card
for slot in 9a 9c; do openssl genpkey -algorithm EC -pkeyopt group:P-256 -out card/$slot.pem; done

card() { # attributes of alice's URI, [fault]
	echo $pin >card/pin
	echo "${2-}" >card/fault
	: >card/tries
	sed -i "1c${SCHEME:-yubikey}:slot-id=9a?$1" alice/operator.key
}
typing() { python3 "$ROOT/tests/e2e/typist.py" "${SLOWLY:-0}" "$1" quorate "${@:2}"; } # answer argument...
unattended() { setsid -w quorate "$@" </dev/null; }
spent() { same "$2" "$1" "$(grep -c wrong card/tries)"; } # number claim

echo $pin | tee card/pin >pin
must "east starts" domain_new east
must "west joins" node_join west
must "east trusts its cluster" cluster_keys east
must "a workload has a certificate" request cart "$(token east shop cart)"
must "an operator has a YubiKey" q operator add alice --new alice --operator-key "yubikey:slot-id=9a?pin-source=$T/pin"
export QUORATE_IDENTITY=$T/alice

# ---- Prompts ----

card pin-prompt=PIN:
expect 0 "a revocation asks once" '^prompts: 1$' typing $pin revoke shop/cart
SLOWLY=6 expect 0 "typing may take longer than a node waits" '^prompts: 1$' typing $pin operator list --server "$(at east)"
expect 0 "two keys of one card ask once" '^prompts: 1$' \
	typing $pin operator add bob --new bob --operator-key 'yubikey:slot-id=9c?pin-prompt=PIN:'
check "the PIN is in no argument and no file" no_match -r $pin card/calls alice bob

for answer in '' ' '; do
	card pin-prompt=PIN:
	expect 1 "the answer '$answer' is refused" 'is empty' typing "$answer" operator list
	spent 0 "it costs no try"
done
card pin-prompt=PIN:
expect 1 "a wrong answer is asked for once" '^prompts: 1$' typing 000000 operator list
spent 1 "it costs one try, with two servers"
card pin-prompt=PIN:
expect 1 "without a terminal nothing is signed" 'no terminal.*pin-source' unattended operator list
spent 0 "that costs no try"
card "pin-source=$T/absent&pin-prompt=PIN:"
expect 1 "nor if the PIN file is missing too" 'no terminal' unattended operator list
spent 0 "that costs no try either"

# ---- Files ----

card "pin-source=$T/pin&pin-prompt=PIN:"
check "a PIN file makes the prompt needless" unattended operator list
card pin-source=/dev/fd/7
check "the PIN may come from a pipe" unattended operator list 7< <(echo $pin)
card "pin-source=$T/pin"
printf '%s\nx\n' $pin >pin
check "only the first line is presented" unattended operator list

card "pin-source=$T/pin"
echo 000000 >pin
expect 1 "the card's refusal is shown" '2 retries remaining' unattended operator list
expect 1 "the next command does not present that file" 'not tried again.*touch' unattended operator list
spent 1 "both cost one try"
check "the refused PIN is not stored" no_match -r 000000 "$XDG_STATE_HOME"
echo $pin >pin
check "the corrected file is presented" unattended operator list

# ---- Failures in the middle of a command ----

card "pin-source=$T/pin" misses
expect 0 "a missed touch is tried again" 'trying once more' unattended policy set --ttl-default 8h
card "pin-source=$T/pin" changes
expect 1 "a PIN that changes ends the command" 'verification failed' unattended policy set --ttl-default 9h
spent 1 "its signature is not repeated"
touch pin
SCHEME=external card "pin-source=$T/pin" 'changes vague'
expect 1 "so it does with an external: URI" 'exit status 1' unattended policy set --ttl-default 9h
spent 1 "that signature is not repeated either"

# ---- Wrappers of the program ----

card "pin-source=$T/pin" twice
check "a program may read the PIN twice" unattended operator list
card "pin-source=$T/pin" closes
check "one that loses descriptors reads the file itself" unattended operator list
card pin-prompt=PIN: closes
expect 0 "or prompts itself, with a warning" 'asks for it each time' typing $pin operator list
card pin-prompt=PIN: closes
expect 1 "but it signs nothing without a terminal" 'no terminal' unattended operator list
spent 0 "which costs no try"
card pin-source=/dev/fd/7 closes
expect 1 "it is not left with an empty pipe" 'regular file' unattended operator list 7< <(echo $pin)
spent 0 "so it presents no factory PIN"
finish
