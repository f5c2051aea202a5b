#!/bin/bash
# A signing program for external:FILE, where FILE is a private key in PEM.
# KMS_FAULT=VERB:FAULT makes one verb misbehave, and the file KMS_CALLS gets a line for each call.
set -eu -o pipefail
key=${2#external:}
[ -z "${KMS_CALLS-}" ] || echo "$*" >>"$KMS_CALLS"

case ${KMS_FAULT-} in
"$1":hangs) exec sleep 600 ;;
"$1":wraps) (sleep 4 && echo 'still running' >&2) | cat ;;
"$1":throttles) [ "$(grep -c ^sign "$KMS_CALLS")" != 2 ] ;;
"$1":floods) exec yes ;;
"$1":rubbish) exec echo '<html>' ;;
"$1":silent) exit ;;
"$1":dies) kill -KILL $$ ;;
"$1":denies) echo 'access denied' >&2 && exit 3 ;;
"$1":other) key=${key%/*}/other ;;
"$1":reads) cat >/dev/null ;;
"$1":takes-*) sleep "${KMS_FAULT#*-}" ;;
esac

[ "$1" = sign ] || exec openssl pkey -in "$key" -pubout
for ((i = 0; i < ${#3}; i += 2)); do digest+="\\x${3:i:2}"; done
printf '%b' "$digest" |
	openssl pkeyutl -sign -inkey "$key" -pkeyopt "digest:sha$((${#3} * 4))" | base64
