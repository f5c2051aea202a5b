#!/bin/bash
# The disk of the operator directory fills up during a root rotation.
set -u
if [ -z "${OWN_MOUNTS-}" ]; then
	apart=(unshare --mount)
	[ "$EUID" = 0 ] || apart+=(--map-root-user)
	"${apart[@]}" true || { echo "skip mounts: there are no mount namespaces"; exit 0; }
	OWN_MOUNTS=1 exec "${apart[@]}" "$0"
fi
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new
cd "$T" || exit
rotate=(root rotate --force --passphrase-file "$T/passphrase" --step)

must "a trust domain" domain_new east
# trust.json must outgrow the room that the small files of a step need.
for minutes in {20..59}; do q policy set --ttl-default "${minutes}m" >/dev/null; done
must "a colleague" q operator add bob --new "$T/bob"
must "step 1" q "${rotate[@]}" 1
mkdir disk
must "the directory has a disk of its own" mount -t tmpfs -o size=512k full disk
trap 'umount -lq "$T/disk"; world_end' EXIT
cp -a admin disk
must "the colleague makes a change that the directory lacks" q policy set --ttl-default 61m --identity "$T/bob"
export QUORATE_IDENTITY=$T/disk/admin
cat /dev/zero >disk/filler 2>/dev/null
truncate -s -20K disk/filler

expect 3 "step 2 reports no success while the keys are not switched" 'could not be verified.*free some disk space' q "${rotate[@]}" 2
rm disk/filler
must "the step is repeated with room" q "${rotate[@]}" 2
check "and the new key is the root's" cmp admin/next-root.key disk/admin/root.key
finish
