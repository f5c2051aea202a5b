# shellcheck shell=bash
# The facts of surface.sh that need no running node: what the programs' help, the
# chart and quorate.h declare.

declared_commands() {
	local command
	# Up to 1.1, --help lists every command, and there is no --all.
	{ quorate help --all 2>/dev/null || quorate --help; } |
		sed -nE 's/^  quorate ([a-z]+( [a-z-]+)?)( [^a-z].*| .*\|.*)?$/\1/p' |
		while read -r command; do
			echo "command $command"
			# shellcheck disable=SC2086 # one word or two
			quorate $command --help | sed -nE \
				-e "s/^  (-[a-z0-9-]+) ([A-Z][^ ]*|[a-z]+\|[a-z|]+|all) .*/flag $command \1 VALUE/p" \
				-e "s/^  (-[a-z0-9-]+) .*/flag $command \1/p"
		done
	quorated --help | sed -n '/^$/q; p' | grep -oE -- '--[a-z-]+' | sed 's/^/flag quorated /'
}

declared_config() {
	quorated --help | awk '
		/^  [a-z]/ { key = $1; print "config", key }
		/^   +\(/ && sub(/.*; default: /, "") { sub(/\)$/, ""); print "config", key, "default", $0 }'
}

declared_chart() { # chart
	jq -r 'def facts($name):
			"chart \($name)",
			"chart \($name) takes \([.type // empty, .enum // empty] | flatten[])",
			(.properties // {} | to_entries[] | .key as $key | .value | facts("\($name).\($key)"));
		.properties | to_entries[] | .key as $key | .value | facts($key)' "$1/values.schema.json"
	awk '/^ *[a-zA-Z]+:/ {
		depth = (match($0, /[^ ]/) - 1) / 2
		name[depth] = substr($1, 1, length($1) - 1)
		path = name[0]
		for (i = 1; i <= depth; i++) path = path "." name[i]
		$1 = ""
		if (NF > 1) print "chart", path, "default" $0
	}' "$1/values.yaml"
}

# A declaration a line.  Members are numbered, so new ones can only be appended.
declared_header() { # file
	grep -v '^#' "$1" | ${CC:-cc} -E -P -x c - | sed '/^extern "C"/d' |
		tr -s ' \t\n' ' ' | sed 's/( /(/g; s/[;{]/&\n/g; s/}/\n&/g; s/\(= [0-9]*\),/\1\n/g' |
		awk '{ sub(/^ /, ""); sub(/ $/, "") }
			/{$/ { inside = $1 " " $2; n = 0; next }
			/^}/ { inside = ""; next }
			NF { print "header", (inside ~ /^struct/ ? inside " member " ++n " " : "") $0 }'
}
