#!/bin/bash
# Checks the alert rules against the manual.  tests/e2e/log/monitoring.sh runs the cases,
# and docs.sh follows each runbook_url.
#   - each alert has a runbook_url with a heading
#   - each row of the failure-modes page has a promtool case of the same name
#   - the row lists exactly the alerts that its case expects, the critical ones in bold
set -eu -o pipefail
cd "$(dirname "$0")/../.."
rules=deploy/prometheus/quorate.rules.yml
page=docs/reference/failure-modes.md
cases=tests/data/failure-modes.test.yml

LC_ALL=C awk -v rules=$rules -v page=$page -v cases=$cases '
	function fail(text) { print text; bad = 1 }

	function add_row(line,    cell, n, name, rest) {
		n = split(line, cell, / *\| */)
		name = cell[2]
		gsub(/\]\([^)]*\)|[[`]/, "", name)
		rows[name]
		for (rest = cell[n - 1]; match(rest, /(\*\*)?`[A-Za-z]+`/); rest = substr(rest, RSTART + RLENGTH))
			listed[name, substr(rest, RSTART, RLENGTH)]
	}

	FILENAME == rules && $2 == "alert:" { unlinked[alert = $3] }
	FILENAME == rules && $1 == "runbook_url:" &&
	    $2 ~ /^file:\/\/\/usr\/share\/doc\/quorate\/docs\/[a-z-]+\/[a-z-]+\.md#./ { delete unlinked[alert] }

	FILENAME == page && !/^\|/ { in_table = 0 }
	FILENAME == page && in_table { add_row($0) }
	FILENAME == page && /^\|---/ && previous !~ /^\| mechanism/ { in_table = 1 }
	{ previous = $0 }

	FILENAME == cases && /^  - name: "/ { name = substr($0, 12, length($0) - 12) }
	FILENAME == cases && name != "" && /promql_expr_test:/ { tested[name] }
	FILENAME == cases && match($0, /alertname="Quorate[A-Za-z]+/) {
		expected[name, (/"critical"/ ? "**`" : "`") substr($0, RSTART + 18, RLENGTH - 18) "`"]
	}

	END {
		for (a in unlinked) fail(rules ": " a " has no runbook_url that names a runbook and a heading")
		for (r in rows) if (!(r in tested)) fail(cases ": no case is named \"" r "\"")
		for (r in tested) if (!(r in rows)) fail(page ": no row is named \"" r "\"")
		for (k in listed) if (!(k in expected) && split(k, p, SUBSEP))
			fail(cases ": \"" p[1] "\" does not expect " p[2])
		for (k in expected) if (!(k in listed) && split(k, p, SUBSEP))
			fail(page ": \"" p[1] "\" does not list " p[2])
		exit bad
	}' $rules $page $cases | sort
