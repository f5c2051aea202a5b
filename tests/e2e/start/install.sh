#!/bin/bash
# What `make install` puts down is enough for another program: the example of
# docs/ compiles against it and gets a certificate from a real node.
set -u
# shellcheck source=tests/lib.sh
. "$(dirname "$0")/../../lib.sh"
world_new
prefix=$T/usr

must "make install" make -s -C "$ROOT" B="$B" PREFIX="$prefix" install
for f in bin/quorate-{convert,transit} share/man/man1/quorate-convert.1 \
	bin/quorated bin/quorate lib/libquorate.a include/quorate.h \
	share/man/man1/quorate.1 share/man/man5/quorate-node.yaml.5 \
	share/man/man8/quorated.8 share/zsh/site-functions/_quorate \
	share/fish/vendor_completions.d/quorate.fish; do
	check "$f is installed" test -s "$prefix/$f"
done

# Messages, alerts and manual pages name files by their paths in the sources.
named=$(cd "$ROOT" && {
	strings "$prefix"/bin/* && cat deploy/prometheus/*.yml deploy/helm/quorate/templates/* docs/reference/man/*
} | grep -oE '\b(docs|deploy)/[a-z][a-zA-Z0-9_./-]*[a-z0-9]' | sort -u)
all_installed() { # path...
	(cd "$prefix/share/doc/quorate" && ls -d "$@" >/dev/null)
}
check "messages name runbooks" grep -qx docs/runbooks/no-quorum.md <<<"$named"
# shellcheck disable=SC2086 # words
check "and each file that they name is installed" all_installed $named
check "the pages for contributors are not" test ! -e "$prefix/share/doc/quorate/docs/internals"
check "the alerts and the dashboard are installed" all_installed deploy/prometheus/{quorate.rules.yml,board.json}

# What bash offers for the last of these words.
# shellcheck disable=SC1091,SC2030
offers() { (
	. "$prefix/share/bash-completion/completions/quorate" || exit
	COMP_WORDS=("$@") COMP_CWORD=$(($# - 1))
	_quorate
	echo "${COMPREPLY[*]}"
) }
same "bash completes a command" cert "$(offers quorate ce)"
same "and what it may do" "list show find import" "$(offers quorate cert '')"
same "and its options" --limit "$(offers quorate cert list --li)"
check "and files elsewhere" prints_nothing offers quorate cert show ''
check "quorate-dev-token is not" not test -e "$prefix/bin/quorate-dev-token"
alike "only the names of quorate.h are global" "$(
	grep -o '\bquorate_[a-z_]*(' "$ROOT/include/quorate.h" | tr -d '(' | sort -u
)" "$(nm -g --defined-only "$prefix/lib/libquorate.a" |
	awk 'NF == 3 { print $3 }' | sort)"

# The unit and the proxy's configuration, as those who read them judge.
sed "s|/usr/local|$prefix|" "$ROOT/deploy/systemd/quorated.service" \
	>"$T/quorated.service"
if command -v systemd-analyze >/dev/null; then
	# It looks for the unit's manual pages with `man`, where there is one.
	man=$(command -v man >/dev/null && echo yes || echo no)
	check "systemd takes the unit" env MANPATH="$prefix/share/man" \
		systemd-analyze verify --man="$man" "$T/quorated.service"
else
	echo "skip systemd takes the unit: systemd is not installed"
fi
if command -v haproxy >/dev/null; then
	check "HAProxy takes its configuration" \
		haproxy -c -q -f "$ROOT/deploy/haproxy.cfg"
else
	echo "skip HAProxy takes its configuration: haproxy is not installed"
fi

flags=$(PKG_CONFIG_PATH=$prefix/lib/pkgconfig pkg-config --cflags --libs quorate)
# shellcheck disable=SC2086 # words
must "the example compiles against it" cc -std=c11 -Wall -Werror \
	"$ROOT/docs/examples/request.c" -o "$T/request" $flags
libraries() { grep -oE -- '(^| )-l[a-z0-9_-]+' | xargs; }
alike "quorate.h names the same libraries" "$(libraries <<<"$flags")" "$(libraries <"$prefix/include/quorate.h")"

# With nothing of the checkout: a first certificate, by the commands that it prints.
installed=(env -i -C "$T" HOME="$T" TMPDIR="$T" PATH="$prefix/bin:/usr/bin:/bin")
dev_may_start
"${TIED[@]}" "${installed[@]}" quorate dev >"$T/dev.out" 2>&1 &
dev=$!
must "the installed quorate dev starts" wait_for 30 grep -q Ctrl-C "$T/dev.out"
dev_started
expect 0 "and its commands get a certificate" '^identity +spiffe://' \
	"${installed[@]}" bash -ec "$(sed -n 's/^  //p' "$T/dev.out")"
kill "$dev" && wait "$dev"

PATH=$prefix/bin:$PATH
must "the installed programs make a node" domain_new east
must "whose tokens are taken" cluster_keys east
openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes \
	-keyout "$T/key.pem" -subj / -out "$T/csr.pem" 2>/dev/null
mkdir "$T/got"
ask() { # servers token-file
	"$T/request" "$1" "$T/admin/root.pem" "$T/csr.pem" "$2" \
		>"$T/got/chain.pem"
}
check "the example gets a certificate" ask "${ADDR[east]}:8443" \
	"$(token east shop cart)"
check "which OpenSSL accepts, strictly" chain_verify "$T/got"
expect 1 "and says why it gets none" 'expired' ask "${ADDR[east]}:8443" \
	"$(token east shop cart --expired)"
expect 75 "or that nobody is there" "$NET.9" ask "$NET.9:8443" \
	"$(token east shop cart)"
finish
