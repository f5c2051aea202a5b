# shellcheck shell=bash
# Nodes that change their build, for scripts that have sourced tests/lib.sh.

releases() { # oldest first
	awk '!/^#/ { print $1 }' "$ROOT/tests/releases/releases.txt"
}

release_level() { # version
	awk -v version="$1" '$1 == version { print $3 }' "$ROOT/tests/releases/releases.txt" | grep . ||
		{ echo "\"$1\" is not a version in tests/releases/releases.txt" >&2 && return 1; }
}

# Sets OLD to the folder with a release's programs, and NEW_VERSION to this build's.
# shellcheck disable=SC2120 # most scripts take the default
release_need() { # [version, or else 1.0.0]
	OLD=$("$ROOT/tests/releases/build.sh" "${1:-1.0.0}")/build/bin || exit 1
	# shellcheck disable=SC2034 # for the script
	NEW_VERSION=$(sed -n 's/^VERSION := //p' "$ROOT/Makefile")
}

# The command's `quorate` and `quorated` are those in OLD.
with_old() { # command...
	PATH=$OLD:$PATH "$@"
}

program_of() { # old|new|next
	case $1 in
	old) echo "$OLD/quorated" ;;
	new) echo "$B/bin/quorated" ;;
	next) echo "$B/bin/quorated-next" ;;
	esac
}

node_start_as() { # node old|new|next
	# shellcheck disable=SC2034 # node_start reads it
	QUORATED["$1"]=$(program_of "$2")
	node_start "$1"
}

# One step of a rolling upgrade, or of a rollback.
node_switch() { # node old|new|next
	node_stop "$1" && node_start_as "$1" "$2" && node_wait "$1"
}

# A trust domain that the release in OLD made, with nodes that run it.
domain_of_old() { # node,node... [option of init and join...]
	local n
	for n in ${1//,/ }; do
		# shellcheck disable=SC2034 # node_start reads it
		QUORATED["$n"]=$OLD/quorated
		if [ "$n" = "${1%%,*}" ]; then
			with_old domain_new "$n" "${@:2}" && with_old cluster_keys "$n"
		else
			with_old node_join "$n" "${@:2}"
		fi || return
	done
}

upgrade_status() { # jq-expression [option...]
	q upgrade status -o json "${@:2}" | holds "$1"
}

level_is() { # node level
	status_of "$1" ".level == $2"
}

# Every file of a node with its hash.  LMDB rewrites its lock file, which holds
# no data, whenever an environment is opened.
files_of() { # node
	(cd "$T/$1" && find . -type f ! -name lock.mdb -exec sha256sum {} + | sort)
}
