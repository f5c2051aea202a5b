#!/bin/bash
# `make check-upgrade`: three Debian machines go from the packages of a release to
# those in FROM, back and forth again, with the commands of docs/how-to/upgrade.md.
# Clients retry as Istio's do, and none may fail.  As root; some minutes.
# usage: FROM=FOLDER tests/upgrade.sh VERSION
# shellcheck disable=SC2317 # functions that check and wait_for call
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/debian.sh
. "$ROOT/tests/debian.sh"
# shellcheck source=tests/releases/lib.sh
. "$ROOT/tests/releases/lib.sh"
FROM=${FROM:?set FROM to the folder that make release wrote}
why=$(debian_lacks)$(machines_lack)
[ -z "$why" ] || { echo "check-upgrade: $why" >&2; exit 1; }
release=${1:?name the release to upgrade from}
release_need "$release"
debian_apart "$@"
world_new
# shellcheck source=/dev/null
. /etc/os-release
machines=(east west south)
old=$(dirname "$OLD")/deb

old_packages() {
	[ -n "$(compgen -G "$old/quorated_*.deb")" ] ||
		env -u MAKEFLAGS -u MAKELEVEL -u B -u CI make -C "$OLD/../.." deb
}

# The line of the page that begins so.
documented() { # pattern
	grep -m 1 "^$1" "$ROOT/docs/how-to/upgrade.md"
}

# shellcheck disable=SC2016 # the machine's shell expands it
runs() { # machine version
	curl -fsS --noproxy '*' "http://${ADDR[$1]}:9090/readyz" &&
		on "$1" sh -c '"/proc/$(systemctl show -P MainPID quorated)/exe" --version' | grep -F " $2"
}

installs() { # machine folder command version
	on "$1" env DEBIAN_FRONTEND=noninteractive bash -c "cd $2 && $3" && wait_for 60 runs "$1" "$4"
}

upgrades() { # machine
	installs "$1" /root/new "$(documented 'apt-get install -y \./')" "$NEW_VERSION"
}

rolls_back() { # machine
	installs "$1" /root/old "$(documented 'apt-get install -y --allow-downgrades' |
		sed "s/1\.0\.0/$release/g")" "$release"
}

# Moves the data directory to its machine.
deploy() { # machine
	on "$1" bash -c 'apt-get install -y /root/old/*.deb' &&
		tar -c -C "$T" --transform "s/^$1/data/" "$1" |
		on "$1" runuser -u quorate -- tar -x -C /var/lib/quorate &&
		on "$1" systemctl start quorated
}

served() {
	local had
	had=$(wc -l <"$T/ack")
	sleep 1
	[ "$(wc -l <"$T/ack")" -gt "$had" ]
}

must "$release's packages" old_packages
must "a fresh $VERSION_CODENAME" debian_new "$VERSION_CODENAME" systemd-sysv
mkdir "$DEBIAN/root/old" "$DEBIAN/root/new"
must "it has those packages" cp "$old"/quorate{,d}_*.deb "$DEBIAN/root/old"
must "and the new ones" cp "$FROM"/quorate{,d}_"${NEW_VERSION/-/\~}"-*"~deb${VERSION_ID}_"*.deb "$DEBIAN/root/new"
must "and a list of the others" inside apt-get update

must "$release makes a trust domain" domain_of_old east,west,south
must "it issues a certificate" with_old request "$T/revoked" "$(token east shop revoked)"
must "and revokes it" with_old q revoke shop/revoked --wait all
for m in "${machines[@]}"; do must "$m stops" node_stop "$m"; done
for m in "${machines[@]}"; do must "$m moves to a machine" eval "machine_new $m && deploy $m"; done
for m in "${machines[@]}"; do PID[$m]=${MACHINE[$m]}; done # for node_wait
for m in "${machines[@]}"; do must "$m runs $release there" wait_for 60 runs "$m" "$release"; done

"${TIED[@]}" quorate-load --server "${ADDR[east]}:8443,${ADDR[west]}:8443,${ADDR[south]}:8443" \
	--root "$T/admin/root.pem" --token "$(token east shop cart)" --connections 6 --streams 2 \
	--pause-ms 40 --istio-retries --seconds 800 --ack "$T/ack" --json >"$T/load.json" 2>"$T/log/load" &
PID["load"]=$!
must "workloads get certificates" wait_for 10 test -s "$T/ack"

for m in "${machines[@]}"; do must "$m is upgraded" upgrades "$m"; done
for m in "${machines[@]}"; do must "$m is rolled back" rolls_back "$m"; done
for m in "${machines[@]}"; do must "$m is upgraded again" upgrades "$m"; done
must "every member supports level $NEWEST_LEVEL" wait_for 10 upgrade_status .can_finalize
expect 0 "the level is finalized" "Feature level $NEWEST_LEVEL is active" q upgrade finalize
check "workloads still get certificates" served
check "the load ends" node_stop load
check "no request failed" file_holds "$T/load.json" '.given_up == 0 and .acknowledged > 1000'
echo "# $(jq -c '{acknowledged, given_up}' "$T/load.json")"
books_compare "${machines[@]}"
for m in "${machines[@]}"; do check "$m lists what $release revoked" is_revoked "$m" "$T/revoked"; done
finish
