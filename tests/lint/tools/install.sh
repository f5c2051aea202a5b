#!/bin/bash
# Installs the pinned linters from PyPI or npm into the user's cache, once, and
# prints the folder that has their programs.  Debian 12 lacks ruff, and its
# eslint cannot read the configuration format of current versions.
#
# usage: tests/lint/tools/install.sh python|node
set -eu -o pipefail
cd "$(dirname "$0")"

install_python() { # folder
	"$python" -m venv "$1" && "$1/bin/pip" install --quiet -r requirements.txt
}

install_node() { # folder
	cp "${pins[@]}" "$1" &&
		(cd "$1" && npm ci --ignore-scripts --no-audit --no-fund) &&
		ln -s node_modules/.bin "$1/bin"
}

# `make deps` gives Debian's Python the venv module; another may lack it.
python=/usr/bin/python3
[ -x "$python" ] || python=python3

case ${1-} in
python) pins=(requirements.txt) runtime=$("$python" --version) ;;
node) pins=(package.json package-lock.json eslint.config.cjs) runtime= ;;
*)
	echo "usage: $0 python|node" >&2
	exit 2
	;;
esac

cache=${XDG_CACHE_HOME:-$HOME/.cache}/quorate-linters
dir=$cache/$1-$(cat "${pins[@]}" - <<<"$runtime" | sha256sum | cut -c 1-12)
mkdir -p "$cache"
exec 9>"$dir.lock"
flock 9
if [ ! -e "$dir/installed" ]; then
	rm -rf "$dir" && mkdir "$dir"
	if ! "install_$1" "$dir" >&2; then
		echo "The linters of tests/lint/tools/${pins[0]} could not be installed." \
			"The first run needs access to the package registry." >&2
		exit 1
	fi
	touch "$dir/installed"
fi
echo "$dir/bin"
