#!/bin/bash
# Builds what a run needs, and starts it in namespaces that end with it; where
# there are none, or LOOPBACK says so, on loopback.
# usage: [KUBE=clusters] [FROM=commit] [HSM=yes] [LOOPBACK=yes] run.sh [option of main.go...]
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../tests/lib.sh"
# shellcheck source=tests/mesh/lib.sh
. "$ROOT/tests/mesh/lib.sh"
cd "$ROOT" || exit 3
PATH=$PATH:/usr/sbin KUBE=${KUBE:-0} old=${FROM:+$B/chaos/$FROM/build}
# The program gets the release from tests/releases/build.sh, when a run needs it.
case ${FROM-} in 1.0.0 | 6949725) old=1.0.0 ;; esac

if [ -z "${BUILT-}" ]; then
	need_go chaos
	apart=(unshare --map-root-user --net --pid --fork --kill-child --mount-proc)
	if [ -z "${LOOPBACK-}" ] && ! why=$("${apart[@]}" ip tuntap add wire mode tun 2>&1); then
		echo "# on loopback, for there are no network namespaces with TUN devices: $why"
		export LOOPBACK=yes
	fi
	[ -z "${LOOPBACK-}" ] || apart=()
	[ "$KUBE" = 0 ] || peers_need
	go build -C chaos -mod=readonly -buildvcs=false -o "$B/chaos/chaos" . &&
		preload_make skew && preload_make disk && preload_make relay || exit 3
	if [[ $old == */build && ! -x $old/bin/quorated ]]; then
		mkdir -p "${old%/*}" && git archive "$FROM" | tar -x -C "${old%/*}" &&
			make -s -C "${old%/*}" -j"$(nproc)" B=build all >/dev/null || exit 3
	fi
	BUILT=yes B=$B PEER=${PEER-} exec "${apart[@]}" chaos/run.sh -commit "$(git describe --always --dirty --exclude '*' 2>/dev/null)" "$@"
fi

names=(a b c d e f g)
if [ -n "${LOOPBACK-}" ]; then
	NET=127.$((2 + $$ % 250)).0
else
	NET=10.9.0
	ip link set lo up
	for i in {200..207}; do ip address add "$NET.$i" dev lo; done
	KUBE_OPTIONS+=("--advertise-address=$NET.200")
fi
world_new
# Process 1 is in the mount namespace made above, so the machine keeps its own
# files.  No look-up may reach the machine's resolver through a Unix socket.
if [ -z "${LOOPBACK-}" ] && [ $$ = 1 ]; then
	echo 'hosts: files dns' >"$T/nsswitch.conf" && : >"$T/resolv.conf" &&
		{ [ ! -d /run/nscd ] || mount -t tmpfs none /run/nscd; } &&
		mount --bind "$T/nsswitch.conf" /etc/nsswitch.conf &&
		mount --bind "$T/resolv.conf" /etc/resolv.conf
fi
[ -z "${HSM-}" ] || hsm_make >/dev/null || exit 3
# The program starts each API server anew, as its own child.
for cluster in "${names[@]:0:KUBE}"; do
	cluster_for_node "$cluster" >/dev/null && credentials "$cluster" 86400 &&
		cat "/proc/${PID[api-$cluster]}/cmdline" >"$T/kube/$cluster/command" || exit 3
	node_kill "api-$cluster"
done
"${TIED[@]}" "$B/chaos/chaos" -build "$B" -folder "$T" -net "$NET.0" -kube "$KUBE" -report "$B/chaos/report.html" \
	${old:+-old "$old"} "$@"
rc=$?
# shellcheck disable=SC2034 # world_end looks at it
[ $rc = 0 ] || { KEEP_WORLD=yes && echo "the nodes' data and logs: $T"; }
exit $rc
