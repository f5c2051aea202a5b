#!/bin/bash
# Reads differences.txt for one script of a past release.  With a claim, it prints the reason why
# that claim may fail, or nothing.  Without one, it prints the script's edits, for sed -E.
#
# usage: tests/releases/differences.sh VERSION SCRIPT [CLAIM]
set -eu
shopt -s extglob

# shellcheck disable=SC2053 # the cells are patterns
while IFS=$'\t' read -r versions scripts claims reason; do
	[[ $1 == @(${versions// /|}) && $2 == @(${scripts// /|}) ]] || continue
	if [[ $claims == '(edit) '* ]]; then
		[ $# -gt 2 ] || printf '%s\n' "${claims#* }"
	elif [[ $# -gt 2 && $3 == @($claims) ]]; then
		echo "$reason"
		break
	fi
done < <(sed -z 's/\n\t/ /g' "$(dirname "$0")/differences.txt" | sed '/^#/d; /^$/d; s/ | /\t/g')
