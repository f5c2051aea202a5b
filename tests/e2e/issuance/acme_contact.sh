#!/bin/bash
# An ACME answer repeats the contacts of its request, because Posh-ACME finds its account by
# them.  No node stores them.
# shellcheck disable=SC2317 # functions that check calls
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/releases/acme.sh
. "$ROOT/tests/releases/acme.sh"
world_new
cd "$T" || exit 1
FIRST='["mailto:ops@contact.example", "mailto:pki@contact.example"]' SECOND='["mailto:new@contact.example"]'

# shellcheck disable=SC2016 # a variable of jq
answer_has() { # contacts-or-null command...
	"${@:2}" | holds --argjson want "$1" '., .status != null and .contact == $want'
}
updates() { acme_account east account "$1"; }                  # payload
finds() { acme_post east account /acme/new-account "$1"; } # payload

must "a node at the last frozen level" domain_new east --level 8
must "a profile" q profile set web --protocol acme --dns '*.shop.example'
must "with a binding" q_all profile admit web servers --new-binding binding

check "a new account has its contacts" answer_has "$FIRST" acme_register east account binding "{\"contact\": $FIRST}"
check "so has the answer to a repeated request" answer_has "$FIRST" finds "{\"contact\": $FIRST}"
check "and to a search by key" answer_has "$FIRST" finds "{\"contact\": $FIRST, \"onlyReturnExisting\": true}"
check "an update has the new contacts" answer_has "$SECOND" updates "{\"contact\": $SECOND}"
check "or an empty list" answer_has '[]' updates '{"contact": []}'
check "a request without contacts gets none" answer_has null updates ''
for odd in null '"mailto:ops@contact.example"' '["mailto:ops@contact.example", 7]'; do
	check "the contact $odd is ignored" answer_has null updates "{\"contact\": $odd}"
done
check "a deactivation has them too" answer_has "$SECOND" updates "{\"contact\": $SECOND, \"status\": \"deactivated\"}"
check "the node's files and output have none" no_match -rlF contact.example east log
finish
