#!/bin/bash
# A signing program that treats a PIN as step-kms-plugin does, for a YubiKey that is the directory CARD:
# every verb reads pin-source, or else prompts; without a result, `sign` presents the factory PIN.
# (go.step.sm/crypto 0.92.1, kms/uri and kms/yubikey.  The refusal's text is that of piv-go 2.6.0.)
#
# CARD has the files pin, and SLOT.pem for each key.  "tries" gets a line for each PIN that is presented,
# and "calls" one for each run.  The file "fault" may name one:
#   changes  the PIN changes after the first signature
#   misses   the second signature fails without a try, as when a touch is missed
#   vague    a refusal does not name the PIN
#   closes   the program has no descriptors but the standard ones, as under sudo
#   twice    the program reads pin-source twice
set -u
echo "$*" >>"$CARD/calls"
has() { grep -qsw "$1" "$CARD/fault"; }
source='' slot=9a pin=''
[[ $2 =~ pin-source=([^\&\;]+) ]] && source=${BASH_REMATCH[1]}
[[ $2 =~ slot-id=(..) ]] && slot=${BASH_REMATCH[1]}
has closes && [[ $source = /dev/fd/* ]] && source=
has twice && cat "$source" >/dev/null
if ! pin=$(cat "$source" 2>/dev/null) && [[ $2 = *pin-prompt=* ]]; then
	{ read -rsp 'PIN: ' pin </dev/tty 2>/dev/tty; } 2>/dev/null
fi

if [ "$1" = sign ]; then
	if has misses && [ -s "$CARD/tries" ]; then
		: >"$CARD/fault"
		exit 1
	fi
	if [ "${pin:-123456}" != "$(cat "$CARD/pin")" ]; then
		echo wrong >>"$CARD/tries"
		has vague || echo 'Error: verify pin: smart card error 63c2: verification failed (2 retries remaining)' >&2
		exit 1
	fi
	echo right >>"$CARD/tries"
	! has changes || echo 999999 >"$CARD/pin"
fi
exec "$(dirname "$0")/stand-in.sh" "$1" "external:$CARD/$slot.pem" "${@:3}"
