#!/bin/bash
# Prints the files of the working tree that were added after release 1.0.0, each
# followed by a NUL.  Untracked files count; ignored files and symbolic links do
# not.  A file of the release stays exempt through any number of moves.
#
# usage: [LINT_BASE=COMMIT] tests/lint/new_files.sh
set -eu -o pipefail
cd "$(dirname "$0")/../.."
base=${LINT_BASE:-6949725}

if ! git cat-file -e "$base^{commit}" 2>/dev/null; then
	echo "$0: commit $base is not in this checkout; use a git clone with its" \
		"whole history (git fetch --unshallow)" >&2
	exit 1
fi
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# Moves are read commit by commit.  One diff against the base would lose a file
# that was moved in one commit and rewritten in later ones.
moves=(-z --name-status --find-renames -l0 --diff-filter=R)
git log --reverse --topo-order --format= "${moves[@]}" "$base..HEAD" >"$work/moves"
# Git sees a move to an untracked path only once an index names that path.
cp "$(git rev-parse --git-path index)" "$work/index"
export GIT_INDEX_FILE=$work/index
git add --all --intent-to-add
git diff "${moves[@]}" HEAD >>"$work/moves"

declare -A exempt
git ls-tree -r -z --name-only "$base" >"$work/released"
while IFS= read -r -d '' file; do exempt[$file]=yes; done <"$work/released"
while read -r -d '' _ && IFS= read -r -d '' from && IFS= read -r -d '' to; do
	[ -z "${exempt[$from]-}" ] || exempt[$to]=yes
	exempt[$from]=
done <"$work/moves"

git ls-files -z | while IFS= read -r -d '' file; do
	if [ -z "${exempt[$file]-}" ] && [ -f "$file" ] && [ ! -L "$file" ]; then
		printf '%s\0' "$file"
	fi
done
