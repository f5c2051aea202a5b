# shellcheck shell=bash
# Nodes whose seal key is outside their volume, and the loss of that volume.  Source it after lib.sh.

sealed() { # node: prints the option of init and join
	[ -e "$T/$1.seal" ] || (umask 077 && openssl rand -hex 32 >"$T/$1.seal")
	echo "--set=seal_key.file=$T/$1.seal"
}

all_restorable() { # node: as that one sees it
	status_of "$1" '.members, all(.members[]; .state == "removed" or (.state == "voter" and .restorable == "yes"))'
}

restorable_is() { # node cluster word
	status_of "$1" ".members[] | select(.cluster == \"$2\" and .state != \"removed\") | .restorable | ., . == \"$3\""
}

all_know_restorable() { # cluster node...
	local node
	for node in "${@:2}"; do restorable_is "$node" "$1" yes || return; done
}

is_silent() { # node cluster: the first has not heard the second for three seconds
	status_of "$1" "all(.members[] | select(.cluster == \"$2\"); .reachable | not)"
}

# The old volume stays, as NODE.old.
loses_volume() { # node witness: a node that has noticed it when this returns
	node_kill "$1" && rm -rf "$T/$1.old" && mv "$T/$1" "$T/$1.old" && wait_for 15 is_silent "$2" "$1"
}

restore_words() { # node: sets `restore`
	# shellcheck disable=SC2034 # for the caller
	restore=(member restore "$1" --data "$T/$1" --seal-key "$T/$1.seal")
}

is_back() { # node
	node_wait "$1" 30 && wait_for 20 all_restorable "$1"
}

issuer_of() { # folder
	chain_split "$T/$1" && openssl x509 -in "$T/$1/issuer.pem" -noout -fingerprint
}

crl_number() { # node cluster: of that cluster's issuer
	status_of "$1" "[.crls[] | select(.issuer == \"$2\") | .number] | max"
}
