#!/bin/bash
# Unpacks Debian packages of any architecture, with their dependencies, into a
# directory: the libraries for a cross build, or a small system for a test.  They come
# from this machine's Debian sources.  apt keeps its state in DIRECTORY/.apt, so this
# needs no root, and the machine's own dpkg learns nothing of another architecture.
# A directory that already has these packages is left alone.
# With UPGRADE=yes, a Debian 12 machine takes the packages of Debian 13.
# usage: [UPGRADE=yes] sysroot.sh DIRECTORY ARCHITECTURE PACKAGE...
set -euo pipefail
root=$(realpath -m "$1") arch=$2
shift 2
state=$root/.apt

die() { # why
	echo "$0: $1" >&2
	exit 1
}

apt_get() {
	apt-get -qq -o APT::Architecture="$arch" -o APT::Architectures="$arch" \
		-o Dir::State="$state" -o Dir::State::status="$state/status" -o Dir::Cache="$state" \
		-o Dir::Etc::SourceList="$state/sources.list" -o Dir::Etc::SourceParts=- \
		-o Dir::Etc::Parts=- -o Debug::NoLocking=true -o APT::Sandbox::User="$(id -un)" "$@"
}

[ "$(cat "$state/wanted" 2>/dev/null)" != "$arch $*" ] || exit 0
[ ! -e "$root" ] || [ -d "$state" ] || die "$root exists and is not a sysroot; name another directory"
echo "  APT   $arch packages into $root"
rm -rf "$root"
mkdir -p "$state"/{lists,archives}/partial
touch "$state/status"
# shellcheck disable=SC2016 # apt's own variables
apt-get indextargets 'Created-By: Packages' 'Origin: Debian' 'Component: main' --format \
	'deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $(REPO_URI) $(RELEASE) main' |
	sed "${UPGRADE:+s/ bookworm/ trixie/}" | sort -u >"$state/sources.list"
[ -s "$state/sources.list" ] || die "apt knows no source of Debian's packages; run apt-get update"
apt_get update --error-on=any
apt_get install -y --download-only --no-install-recommends "$@" >/dev/null

# Debian 12's packages have files in both /lib and /usr/lib, which are one directory.
for d in bin sbin lib lib64; do
	mkdir -p "$root/usr/$d"
	ln -s "usr/$d" "$root/$d"
done
# dpkg-query --admindir=DIRECTORY/.apt answers for these as for installed packages.
mkdir "$state/info"
for deb in "$state"/archives/*.deb; do
	dpkg-deb --fsys-tarfile "$deb" | tar -C "$root" -xv --keep-directory-symlink --no-same-owner |
		sed 's|^\./$|/.|; s|^\.||; s|/$||' >"$state/info/$(dpkg-deb -f "$deb" Package).list"
	dpkg-deb -f "$deb" Package Version Architecture Maintainer Description >>"$state/status"
	printf 'Status: install ok installed\n\n' >>"$state/status"
done
# An absolute link would lead to this machine's own file.
find "$root" -type l -lname '/*' -printf '%l\t%p\n' | while IFS=$'\t' read -r to link; do
	ln -sfnr "$root$to" "$link"
done
rm -rf "$state"/{lists,archives} "$state"/*.bin
echo "$arch $*" >"$state/wanted"
