# shellcheck shell=bash
# deploy/arch.sh -- one architecture's programs and the Debian packages behind them,
# for the scripts that source it.  They set B and VERSION first.

SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct 2>/dev/null || date +%s)}
CREATED=$(date -u -d "@$SOURCE_DATE_EPOCH" +%Y-%m-%dT%H:%M:%SZ)

die() { # why
	echo "$0: $1" >&2
	exit 1
}

# Sets ARCH; TRIPLET, the prefix of its tools; BUILT, its build folder; and SYSROOT,
# which is empty for this machine's own architecture.
# shellcheck disable=SC2034 # for the scripts that source this
arch_use() { # amd64|arm64
	ARCH=$1 BUILT=$B SYSROOT='' UPGRADES=''
	case $ARCH in
	amd64) TRIPLET=x86_64-linux-gnu ;;
	arm64) TRIPLET=aarch64-linux-gnu ;;
	*) die "\"$ARCH\" is not an architecture of quorate; name amd64 or arm64" ;;
	esac
	[ "$ARCH" = "$(dpkg --print-architecture)" ] || BUILT=$B/$ARCH SYSROOT=$(realpath "$B/$ARCH/sysroot")
}

# Sets UPGRADES to a folder with Debian 13's OpenSSL and its dependencies, which then replace
# those of Debian 12.  OpenSSL 3.5 has X25519MLKEM768, the only group of Istio's
# COMPLIANCE_POLICY=pqc.  A later Debian needs none.
arch_upgrade() {
	grep -qx VERSION_CODENAME=bookworm /etc/os-release || return 0
	UPGRADES=$(realpath -m "$B/upgrades-$ARCH")
	UPGRADE=yes deploy/sysroot.sh "$UPGRADES" "$ARCH" libssl3t64
}

# Prints the folder below which that file is; nothing for this machine's own.
root_of() { # absolute-path
	if [ -n "$UPGRADES" ] && [ -e "$UPGRADES$1" ]; then echo "$UPGRADES"; else echo "$SYSROOT"; fi
}

root_of_package() { # package
	root_of "/.apt/info/${1%:*}.list"
}

query_in() { # root argument-of-dpkg-query...
	dpkg-query ${1:+"--admindir=$1/.apt"} "${@:2}"
}

describe() { # format package...
	local package
	for package in "${@:2}"; do query_in "$(root_of_package "$package")" -W -f "$1" "$package"; done
}

needed_by() { # program or library: the names of its shared libraries
	readelf -d "$1" | sed -n 's/.*(NEEDED).*\[\(.*\)\]$/\1/p'
}

# dpkg may know a file by the name that it had before /lib became /usr/lib.
package_of() { # file
	local real from=$SYSROOT
	real=$(realpath "$1")
	[[ -z $UPGRADES || $real != "$UPGRADES"/* ]] || from=$UPGRADES
	real=${real#"$from"}
	{ query_in "$from" -S "$real" || query_in "$from" -S "${real#/usr}"; } 2>/dev/null | sed -n '1s/: .*//p' | grep . ||
		die "$1 belongs to no Debian package, so its version and license are unknown"
}

# The packages' copyright notices and licenses, with the texts that they refer to.
notices() { # package...
	local package files=() license
	echo "quorate $VERSION is distributed with code from these packages of Debian."
	echo "Their sources are at https://snapshot.debian.org/."
	for package; do
		# shellcheck disable=SC2016 # dpkg's own variables
		describe '\n======== ${Package} ${Version} ========\n\n' "$package"
		files+=("$(root_of_package "$package")/usr/share/doc/${package%:*}/copyright")
		cat "${files[-1]}"
	done
	# shellcheck disable=SC2013 # the names have no spaces
	for license in $(grep -ohE '/usr/share/common-licenses/[A-Za-z0-9.-]*[A-Za-z0-9]' "${files[@]}" | sort -u); do
		[ ! -e "$license" ] || printf '\n======== %s ========\n\n%s\n' "$license" "$(<"$license")"
	done
}

# A software bill of materials (SPDX 2.3).
sbom() { # name relationship package...
	# shellcheck disable=SC2016 # dpkg's and jq's own variables
	describe '${Package}\t${Version}\t${Architecture}\n' "${@:3}" |
		jq -Rn --arg name "$1" --arg relationship "$2" --arg version "$VERSION" --arg created "$CREATED" '
	def id: gsub("[^A-Za-z0-9.-]"; "-") | "SPDXRef-" + .;
	def package: {SPDXID: (.name | id), name, versionInfo, downloadLocation: "NOASSERTION",
		filesAnalyzed: false, licenseConcluded: "NOASSERTION",
		licenseDeclared: (.license // "NOASSERTION"), copyrightText: "NOASSERTION"}
		+ if .purl then {externalRefs: [{referenceCategory: "PACKAGE-MANAGER",
			referenceType: "purl", referenceLocator: .purl}]} else {} end;
	[inputs / "\t" | {name: .[0], versionInfo: .[1],
		purl: "pkg:deb/debian/\(.[0])@\(.[1] | @uri)?arch=\(.[2])"}] as $debian
	| {name: "quorate", versionInfo: $version, license: "Apache-2.0"} as $own
	| {spdxVersion: "SPDX-2.3", dataLicense: "CC0-1.0", SPDXID: "SPDXRef-DOCUMENT", $name,
		documentNamespace: "https://spdx.org/spdxdocs/\($name)-\($created)",
		creationInfo: {created: $created, creators: ["Tool: quorate-image-\($version)"]},
		packages: [$own, $debian[] | package],
		relationships: [{spdxElementId: "SPDXRef-DOCUMENT", relationshipType: "DESCRIBES",
				relatedSpdxElement: "SPDXRef-quorate"},
			($debian[] | {spdxElementId: "SPDXRef-quorate",
				relationshipType: $relationship, relatedSpdxElement: (.name | id)})]}'
}

# A tar that says nothing of when, by whom and in which order it was made.
pack() { # folder [member]
	tar -C "$1" --sort=name --mtime="@$SOURCE_DATE_EPOCH" --owner=0 --group=0 \
		--numeric-owner --format=gnu -c "${2:-.}"
}
