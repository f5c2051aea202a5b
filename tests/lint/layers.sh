#!/bin/sh
# Checks each #include against the module rows of layers.txt, that only src/pki
# decodes certificates and ASN.1 times, and that only src/base looks for files.
# Prints each violation, and fails if there is one.
set -eu
cd "$(dirname "$0")/../.."
find . -path './raft/*.[ch]' -o -path './src/*.[ch]' -o -path './tools/*.[ch]' |
	cut -c3- | sort | awk -F' *[|] *' '
	function fail(text) { print text; bad = 1 }

	# The module or library that a header belongs to; empty for the C library.
	function owner(header,    top) {
		if (header ~ /^raft(_.*)?\.h$/) return "raft"
		if (header ~ /^(sys\/(socket|un)\.h|netdb\.h|netinet\/.*)$/) return "sockets"
		top = header
		sub(/\/.*|\.h$/, "", top)
		return top in library || (top in module && header ~ /\//) ? top : ""
	}

	function check(file, dir,    line, header, top) {
		while ((getline line <file) > 0) {
			if (dir != "src/pki" && match(line, /d2i_X509[A-Z_]*|ASN1_[A-Z]*TIME_(to_tm|diff|cmp_time_t)/))
				fail(file ": only src/pki may call " substr(line, RSTART, RLENGTH) "; see src/pki/x509/decode.h")
			if (dir != "src/base" && file !~ /process_metrics/ && line ~ /[^A-Z_]F_OK|readdir\(/)
				fail(file ": use fs_find or fs_list, which tell an error from an absent file")
			if (line !~ /^#[ \t]*include[ \t]*[<"]/) continue
			split(line, part, /[<>"]/)
			header = part[2]
			top = owner(header)
			if (header ~ /\/.*internal\.h$/ && dir != "src/" top)
				fail(file ": " header " is private to src/" top)
			if (top != "" && !((dir, top) in may))
				fail(file ": may not include " header " (layers.txt, " dir ")")
		}
		close(file)
	}

	NR == FNR {
		if (!sub(/^module +/, "", $1)) next
		name = $1
		sub(/.*\//, "", name)
		for (i = split($2, used, " "); i > 0; i--) {
			if (!(used[i] in module)) fail("layers.txt: " $1 " names " used[i] ", which is not above it")
			may[$1, used[i]]
		}
		for (i = split($3, used, " "); i > 0; i--) {
			library[used[i]]
			may[$1, used[i]]
		}
		module[name]
		may[$1, name]
		listed[$1]
		next
	}
	{
		dir = $0
		while (sub(/\/[^\/]*$/, "", dir) && !(dir in listed)) continue
		if (dir in listed) check($0, dir)
		else fail($0 ": folder is not in the layer table")
	}
	END { exit bad }' layers.txt -
