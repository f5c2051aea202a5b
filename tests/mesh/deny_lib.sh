# shellcheck shell=bash
# tests/mesh/deny_lib.sh -- What the test and the benchmark of deny rules share.
# Scripts source it after tests/mesh/remote_lib.sh.

istio() { kubectl --context primary --namespace istio-system "$@"; }
upgraded() { # cluster [option of helm...]
	helm upgrade quorate "$CHART" --kube-context "$1" --namespace quorate-system --reuse-values "${@:2}"
}
goes_offline() { wait_for 30 is_offline "$1"; }
is_current() { wait_for 30 status_of "$1" '.deny_rules.state == "current"'; }
healed() { wait_for 60 is_merged primary && wait_for 60 is_merged remote; }
blocks() { # count: of workloads that have no certificate
	# shellcheck disable=SC2016 # that shell expands it
	seq "$1" | xargs -P 4 -n 1 sh -c 'quorate revoke "many/account-$0"; [ $? = 4 ] || exit 255' 2>&1 | tail
	return "${PIPESTATUS[1]}"
}
