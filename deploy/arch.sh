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
	ARCH=$1 BUILT=$B SYSROOT=''
	case $ARCH in
	amd64) TRIPLET=x86_64-linux-gnu ;;
	arm64) TRIPLET=aarch64-linux-gnu ;;
	*) die "\"$ARCH\" is not an architecture of quorate; name amd64 or arm64" ;;
	esac
	[ "$ARCH" = "$(dpkg --print-architecture)" ] || BUILT=$B/$ARCH SYSROOT=$(realpath "$B/$ARCH/sysroot")
}

arch_query() { # argument of dpkg-query...
	dpkg-query ${SYSROOT:+"--admindir=$SYSROOT/.apt"} "$@"
}

needed_by() { # program or library: the names of its shared libraries
	readelf -d "$1" | sed -n 's/.*(NEEDED).*\[\(.*\)\]$/\1/p'
}

# dpkg may know a file by the name that it had before /lib became /usr/lib.
package_of() { # file
	local real
	real=$(realpath "$1") && real=${real#"$SYSROOT"}
	{ arch_query -S "$real" || arch_query -S "${real#/usr}"; } 2>/dev/null | sed -n '1s/: .*//p' | grep . ||
		die "$1 belongs to no Debian package, so its version and license are unknown"
}

# The packages' copyright notices and licenses, with the texts that they refer to.
notices() { # package...
	local package files=() license
	for package; do files+=("$SYSROOT/usr/share/doc/${package%:*}/copyright"); done
	echo "quorate $VERSION is distributed with code from these packages of Debian."
	echo "Their sources are at https://snapshot.debian.org/."
	for package; do
		# shellcheck disable=SC2016 # dpkg's own variables
		arch_query -W -f '\n======== ${Package} ${Version} ========\n\n' "$package"
		cat "$SYSROOT/usr/share/doc/${package%:*}/copyright"
	done
	# shellcheck disable=SC2013 # the names have no spaces
	for license in $(grep -ohE '/usr/share/common-licenses/[A-Za-z0-9.-]*[A-Za-z0-9]' "${files[@]}" | sort -u); do
		[ ! -e "$license" ] || printf '\n======== %s ========\n\n%s\n' "$license" "$(<"$license")"
	done
}

# A software bill of materials (SPDX 2.3).
sbom() { # name relationship package...
	# shellcheck disable=SC2016 # dpkg's and jq's own variables
	arch_query -W -f '${Package}\t${Version}\t${Architecture}\n' "${@:3}" |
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
