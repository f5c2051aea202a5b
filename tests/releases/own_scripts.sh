#!/bin/bash
# Prepares a past release's own scripts to run against this build.  BUILD/releases/VERSION gets
# the release's tests and manual, and this build's programs, header, chart and manifests.  Its
# folder run/ has a program for each script, and the files `scripts` and `tutorials` list those
# for tests/run.
#
# usage: [B=BUILD] tests/releases/own_scripts.sh VERSION
set -eu -o pipefail
cd "$(dirname "$0")/../.."
version=${1-}
release=$(tests/releases/build.sh "$version")
build=${B:-build}
tree=$build/releases/$version
RULES=deploy/helm/quorate/files

copy_tree() {
	rm -rf "$tree"
	mkdir -p "$tree"/{run,build/lib,build/tests/trace}
	tar -C "$release" -c --exclude=./{build,deploy,include} . | tar -C "$tree" -x
	cp -a deploy include "$tree"
	# Its alert rules and dashboard are programs that read our metrics.
	rm -r "$tree/deploy/prometheus" && cp -aL "$release/deploy/prometheus" "$tree/deploy"
	[ ! -d "$release/$RULES" ] || cp -a "$release/$RULES/." "$tree/$RULES"
	cp -a "$build/bin" "$tree/build"
	cp -a "$build/lib/libquorate.a" "$tree/build/lib"
	cp -a "$build/tests/trace" "$tree/build/tests"
	# All releases share one cache of Kubernetes and Istio, in today's versions.
	printf '#!/bin/bash\nexec %q "$@"\n' "$PWD/tests/mesh/peers.sh" >"$tree/tests/mesh/peers.sh"
	# Python 3.13 and later refuse the stand-in for a cluster's CA without a key usage.
	sed -i 's|-subj "/CN=kubernetes-[$]1"|& -addext keyUsage=critical,digitalSignature,keyCertSign|' "$tree/tests/mesh/lib.sh"
	printf '. %q\n' "$PWD/tests/releases/own_lib.sh" >>"$tree/tests/lib.sh"
	[ ! -e "$tree/tests/approval.sh" ] ||
		sed -E -i -e "$(tests/releases/differences.sh "$version" approval)" "$tree/tests/approval.sh"
}

# The tree of the next release, which for the last one is ours.
next=$(awk -v v="$version" '!/^#/ { if (last == v) print $1; last = $1 }' tests/releases/releases.txt)
newer=$PWD
[ -z "$next" ] || newer=$(tests/releases/build.sh "$next")

code_of() { grep -vE '^\s*(#|$)|/lib\.sh"$' "$1"; } # script

# Does the next release run the same script?  One that reads the manual or the alert rules runs other commands there.
is_repeated() { # script in the tree
	local copy
	copy=$(find "$newer/tests/e2e" -name "${1##*/}" -perm -u+x -print -quit)
	[ -n "$copy" ] && ! grep -qE 'docs/|README|deploy/' "$1" && cmp -s <(code_of "$1") <(code_of "$copy") &&
		{ [ -z "$next" ] || [ -z "$(tests/releases/differences.sh "$next" "$(basename "$1" .sh)" '(not run)')" ]; }
}

# Prints the program that runs it, unless it is left out.
wrap() { # script in the tree
	local name
	name=$(basename "$1" .sh)
	[ -x "$1" ] || return 0
	[ -z "$(tests/releases/differences.sh "$version" "$name" '(not run)')" ] || return 0
	sed -E -i -e "$(tests/releases/differences.sh "$version" "$name")" "$1"
	cat >"$tree/run/$name" <<-END
		#!/bin/bash
		export PAST_RELEASE=$version PAST_SCRIPT=$name
		cd "\$(dirname "\$0")/.." && exec env -u B -u BUILD ${1#"$tree"/}
	END
	chmod +x "$tree/run/$name"
	echo "$tree/run/$name"
}

copy_tree
find "$tree/tests/e2e" -name '*.sh' | sort | while read -r script; do is_repeated "$script" || wrap "$script"; done >"$tree/scripts"
for name in istio{,_file} primary_{remote,file}; do wrap "$tree/tests/mesh/$name.sh"; done >"$tree/tutorials"
