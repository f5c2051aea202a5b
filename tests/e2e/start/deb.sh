#!/bin/bash
# The Debian packages on a machine of their own, from installing to purging: the
# service as systemd runs it, an upgrade, the seal key as a credential.  A minute
# or two; SUITE=trixie for Debian 13, whose packages `make deb SUITE=trixie` makes.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
# shellcheck source=tests/debian.sh
. "$ROOT/tests/debian.sh"
why=$(debian_lacks)$(machines_lack)
[ -z "$why" ] || { echo "skip deb.sh: $why"; exit 0; }
suite=${SUITE:-$(. /etc/os-release && echo "$VERSION_CODENAME")}
debian_apart "$@"
world_new

if [ -z "${SUITE-}" ]; then
	older=$B/deb/quorate_0.1-1_all.deb
	must "an older package is in the folder" install -D /dev/null "$older"
	must "make deb" make -s -C "$ROOT" B="$B" deb
	check "the older package is gone, so apt cannot choose it" test ! -e "$older"
fi
must "a fresh $suite" debian_new "$suite" systemd-sysv
# shellcheck source=/dev/null
id=$(. "$DEBIAN/etc/os-release" && echo "${VERSION_ID:-}")
cp "$B"/deb/quorate{,d}_*"~deb${id}_"*.deb "$DEBIAN/root" || exit 1
must "which runs" machine_new east
m() { on east "$@"; }
as() { m runuser -u quorate -- "$@"; }
apt() { m env DEBIAN_FRONTEND=noninteractive apt-get -y --no-install-recommends "$@"; }
installed() { m sh -c "ls /root/$1"; }
m apt-get -qq update >"$T/log/apt" 2>&1

# ---- Installed ----

# shellcheck disable=SC2046 # words
expect 0 "apt installs them, and is told what to do next" 'not a node yet.*README.Debian' \
	apt install $(installed '*.deb')
expect 0 "the service is enabled" '^enabled' m systemctl is-enabled quorated
expect 3 "and waits for a node to be made" 'node.yaml was not met' m systemctl status quorated
expect 0 "systemd finds nothing wrong with the unit" '^$' \
	m sh -c 'systemd-analyze verify --man=no quorated.service && echo'
expect 0 "nor much that it could still take away" . \
	m systemd-analyze security --no-pager --threshold=20 quorated
same "its folder is its user's" "quorate quorate 700" "$(m stat -c '%U %G %a' /var/lib/quorate)"
for f in docs/runbooks/no-quorum.md deploy/prometheus/{quorate.rules.yml,board.json}; do
	check "$f is installed, under that name" m cmp "/usr/share/doc/quorate/$f" - <"$ROOT/$f"
done

# ---- A node ----

domain_init east >/dev/null || exit 1
tar -C "$T/east" -c . | as sh -c 'mkdir -m 700 $0 && tar -C $0 -x' /var/lib/quorate/data
must "the service starts" m systemctl start quorated
up() { curl -sS --noproxy '*' --fail-with-body "http://${ADDR[east]}:9090/readyz"; }
must "and the node is ready" wait_for 20 up
pid() { m systemctl show -P MainPID quorated; }
same "the package's user runs it" quorate "$(m stat -c %U "/proc/$(pid)")"
expect 0 "the kernel keeps it from the keys" '^confined +yes' q status
must "its tokens are taken" cluster_keys east
check "it issues" request "$T/cart" "$(token east shop cart)"

# ---- The seal key as a credential ----

key=/var/lib/quorate/data/signer/seal.key
m install -d -m 700 /etc/credstore.encrypted
must "systemd seals the seal key" m systemd-creds encrypt --name=quorate.seal $key \
	/etc/credstore.encrypted/quorate.seal
m rm $key
check "the service starts without the file" m systemctl restart quorated
check "and is ready" wait_for 20 up
expect 0 "confined as before" '^confined +yes' q status

# ---- Another version ----

newer() { # package: the same with a higher version
	local d=$DEBIAN/root/$1
	dpkg-deb -R "$DEBIAN/root/$1"_*.deb "$d" && sed -i 's/~deb/+next~deb/' "$d/DEBIAN/control" &&
		dpkg-deb --root-owner-group -b "$d" "$DEBIAN.machines/east/root/root/next-$1.deb" >/dev/null
}
newer quorate && newer quorated || exit 1
before=$(pid)
expect 0 "an upgrade" 'next' apt install /root/next-quorate.deb /root/next-quorated.deb
unlike "restarts the node" "$before" "$(pid)"
check "which is ready" wait_for 20 up
expect 0 "and knows what it issued" "$(serial_of "$T/cart/chain.pem")" q cert list -o json

# ---- Gone ----

expect 0 "purged, it keeps the node's keys and log, and says so" '/var/lib/quorate is kept' \
	apt purge quorated
expect 7 "the service has ended" 'connect' up
check "the data is there" m test -s /var/lib/quorate/data/signer/keys.sealed
expect 0 "installed again" . apt install /root/next-quorated.deb
check "it is the same node" wait_for 20 up
must "the service stops" m systemctl stop quorated
m rm -r /var/lib/quorate/data
expect 0 "without a node" . apt purge quorated
check "nothing is left" m test ! -e /var/lib/quorate
finish
