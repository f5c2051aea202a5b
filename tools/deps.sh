#!/bin/bash
# `make deps`: makes sure of what these Debian packages provide, and is silent if
# nothing is missing.  With apt it installs the missing ones, as root or with sudo.
# Without apt it looks for their headers, libraries and programs, and lists those that
# it does not find.
# usage: [CC=gcc] [CFLAGS=...] [LDFLAGS=...] deps.sh PACKAGE...
set -u

install_with_apt() { # package...
	local missing install said sudo=()
	# shellcheck disable=SC2016 # dpkg's own variables
	missing=$(dpkg-query -W -f='${Package} ${db:Status-Status}\n' "$@" 2>/dev/null |
		awk -v wanted="$*" '$2 == "installed" { have[$1] } END {
			n = split(wanted, want, " ")
			for (i = 1; i <= n; i++) if (!(want[i] in have)) printf "%s ", want[i] }')
	[ -n "$missing" ] || return 0
	install="apt-get update && apt-get install -y --no-install-recommends $missing"
	[ "$(id -u)" = 0 ] || sudo=(sudo)
	echo "installing: $missing"
	said=$("${sudo[@]}" env DEBIAN_FRONTEND=noninteractive sh -c "$install" 2>&1 >/dev/null) && return
	echo "$said" >&2
	printf 'That did not work.  What is missing, as root:\n\n  %s\n\n' "$install" >&2
	return 1
}

# Each of these prints what it misses.

programs() { # name...
	local name
	for name; do command -v "$name" >/dev/null || echo "the program $name"; done
}

compiles() { # source linker-option...
	# shellcheck disable=SC2086 # each may be several words
	printf '%s\nint main(void) { return 0; }\n' "$1" | ${CC:-cc} -x c - ${CFLAGS-} \
		-isystem /usr/include/p11-kit-1 ${LDFLAGS-} "${@:2}" -o /dev/null 2>/dev/null
}

library() { # header library...
	local names=("${@:2}")
	compiles "$(printf '#include <%s>\n' setjmp.h stdarg.h stddef.h stdint.h "$1")" "${names[@]/#/-l}" ||
		echo "lib$2 with its header <$1>"
}

misses() { # package
	case $1 in
	build-essential)
		compiles '' || echo "a C compiler (${CC:-cc})"
		programs ar nm objcopy
		;;
	libssl-dev)
		# OpenSSL 3.0 brought this header.
		library openssl/provider.h ssl crypto | sed 's/$/, of OpenSSL 3.0 or later/'
		;;
	libcmocka-dev) library cmocka.h cmocka ;;
	libcurl4-openssl-dev) library curl/curl.h curl ;;
	libevent-dev) library event2/bufferevent_ssl.h event event_openssl event_pthreads ;;
	libjansson-dev) library jansson.h jansson ;;
	liblmdb-dev) library lmdb.h lmdb ;;
	libnghttp2-dev) library nghttp2/nghttp2.h nghttp2 ;;
	libnng-dev) library nng/nng.h nng ;;
	libp11-kit-dev) library p11-kit/pkcs11.h p11-kit ;;
	libprotobuf-c-dev) library protobuf-c/protobuf-c.h protobuf-c ;;
	libseccomp-dev) library seccomp.h seccomp ;;
	libsodium-dev) library sodium.h sodium ;;
	libutf8proc-dev) library utf8proc.h utf8proc ;;
	libyaml-dev) library yaml.h yaml ;;
	protobuf-c-compiler) programs protoc-c ;;
	procps) programs pgrep ;;
	util-linux) programs flock setpriv ;;
	iproute2) programs ip ;;
	openssh-client) programs ssh-keygen ;;
	debhelper) programs dh ;;
	curl | git | iptables | jq | openssl | pkg-config | python3 | gcc-*-linux-gnu)
		programs "$(sed -E 's/^gcc-(.*)/\1-gcc/; s/^x86-64/x86_64/' <<<"$1")"
		;;
	*) ;; # only single tests need the others, and those say what they miss
	esac
}

list_missing() { # package...
	local package missing
	# Without a compiler, no library can be looked for.
	compiles '' || set -- build-essential
	missing=$(for package; do misses "$package" | sed "s/.*/  & (Debian's $package)/"; done)
	[ -n "$missing" ] || return 0
	printf '%s\n\n%s\n\n%s\n' "This system has no apt, and these are missing:" "$missing" \
		"Install them with its package manager, then run make again." >&2
	return 1
}

if [ -e /etc/debian_version ] && command -v apt-get >/dev/null; then
	install_with_apt "$@"
else
	list_missing "$@"
fi
