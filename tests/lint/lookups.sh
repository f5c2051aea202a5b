#!/bin/sh
# Checks the files of src/cli that look up a member of a JSON object against the
# lookups rows of layers.txt.  A file that no longer does must leave its row.
set -eu
cd "$(dirname "$0")/../.."
readers='json_object_get|json_text|output_string|output_number|output_find|said_of|said_has'
grep -rlE "\\b($readers)\\(|\"cli/(answers/reading|kube/shape)\\.h\"" src/cli | sort | awk '
	function fail(text) { print text; bad = 1 }

	NR == FNR && $1 == "lookups" { for (i = 4; i <= NF; i++) may[$2 "/" $i] = 0 }
	NR == FNR { next }

	{ all = $0; sub(/[^\/]*$/, "*", all) }
	all in may { may[all]++; next }
	$0 in may { may[$0]++; next }
	{ fail($0 ": looks up a JSON member; parse it in src/cli/answers or src/cli/kube") }

	END {
		for (file in may)
			if (!may[file]) fail("layers.txt: " file " looks up nothing")
		exit bad
	}' layers.txt -
