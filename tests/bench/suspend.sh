# shellcheck shell=bash
# Of run.sh: from the start of `quorate issuer suspend` until an Envoy that subscribes to east
# refuses a certificate of west, whose node hangs.  Turns alternate with the revocation of one of
# east's own certificates, in the same outage.

suspend_timed() { # argument of quorate...
	q "$@" >/dev/null 2>&1 &
	until_refused 8001 | holds .refused_ms && wait $!
}

suspend_turn() {
	local revoked suspended
	QUORATE_SERVER=$(at west) visitor 8001 "$T/west-cart" &&
		QUORATE_SERVER=$(at east) visitor 8001 "$T/cart" &&
		wait_for 20 status_of east 'all(.members[]; .may_issue_until != null)' >/dev/null &&
		kill -STOP "${PID[west]}" && wait_for 20 status_of east '.offline.since != null' >/dev/null &&
		revoked=$(suspend_timed revoke "$(serial_of "$T/cart/leaf.pem")") &&
		cp "$T"/west-cart/* "$T/cart" && greet 8001 "$T/cart" >/dev/null &&
		suspended=$(suspend_timed issuer suspend west --yes) &&
		kill -CONT "${PID[west]}" && offline_healed >/dev/null && q issuer suspend west --lift >/dev/null &&
		jq -nc --argjson ms "$suspended" --argjson revoked "$revoked" \
			'{refused_ms: $ms, revoked_ms: $revoked, to_revocation: ($ms / $revoked)}'
}

figure_suspend() {
	local i worst
	# shellcheck source=tests/mesh/lib.sh
	. "$ROOT/tests/mesh/lib.sh"
	# shellcheck disable=SC2119 # it needs the usual peers
	peers_need
	world_new
	offline_east && node_join west 2>/dev/null && q_all policy set --offline-window 72h >/dev/null &&
		QUORATE_SERVER=$(at east) distance_envoy east 8001 >/dev/null || exit 1
	for ((i = 0; i < RUNS; i++)); do suspend_turn || exit 1; done >"$T/turns"
	worst=$(jq -sc --arg envoy "$(readlink "$PEER/envoy")" '{$envoy, worst_ms: (map(.refused_ms) | max)}' "$T/turns")
	figure suspend "$worst" <"$T/turns"
}
