#!/bin/bash
# In a pipe, `sign` and `submit` begin with the table of changes, whatever else they have to say.
# On a terminal they begin with sentences.
# shellcheck disable=SC2317 # functions that check calls
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/approval.sh
. "$ROOT/tests/approval.sh"
# shellcheck source=tests/outage.sh
. "$ROOT/tests/outage.sh"
# shellcheck source=tests/transcripts.sh
. "$ROOT/tests/transcripts.sh"
world_new
cd "$T" || exit 1

# The only such table is on the first line, has one row, and ends at a blank line.
begins_with_table() { # "kind target" command...
	"${@:2}" >piped || return
	cat piped
	awk -F '  +' -v want="$1" '
		/^TIME / { headers++; first += NR == 1 }
		NR == 2 { row = $3 " " $4 }
		NR == 3 { ended = $0 == "" }
		END { exit !(headers == 1 && first && row == want && ended) }' piped
}

all_begin_with_table() { # "kind target" command...
	must "${*:2}: it needs approval" asks request.pem "${@:2}"
	check "${*:2}: the review begins with the table" begins_with_table "$1" as_bob sign request.pem
	check "${*:2}: so does the signature" begins_with_table "$1" as_bob sign request.pem --yes
	check "${*:2}: the signed fields follow" grep '^COMMAND  *FIELD  *VALUE' piped
	check "${*:2}: so does the submission" begins_with_table "$1" q submit request.pem
}

first_line_on_terminal() { # argument of quorate...
	on_terminal "$@" >shown && head -n 1 shown
}

must "a trust domain" domain_new east --offline-window 72h
must "west joins" node_join west
must "east's tokens are taken" cluster_keys east
for name in cart till; do must "east certifies a $name" wait_for 20 issue "$name" east shop "$name"; done
must "a second administrator" q operator add bob --new bob
must "both must sign" q_all policy set --admin-signatures 2

all_begin_with_table 'identity shop/cart' revoke shop/cart
all_begin_with_table 'identity shop/cart' revoke shop/cart --lift
all_begin_with_table 'policy -' policy set --ttl-default 12h
check "the sentences are still there" grep 'approval request was applied' piped

must "another change needs approval" asks request.pem cluster add mars
expect 0 "on a terminal, the review begins with who asks for what" '^admin asks to' \
	first_line_on_terminal sign request.pem --yes --identity bob --verbose
expect 0 "and the submission with its result" '^The approval request was applied' \
	first_line_on_terminal submit request.pem --verbose

must "both may issue offline" windows_open east
must "west stops" node_stop west
must "east is offline" wait_for 20 is_offline east
all_begin_with_table 'identity shop/till' revoke shop/till
finish
