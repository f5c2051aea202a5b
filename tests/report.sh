# shellcheck shell=bash
# Reads what `quorate report` writes.  Source it after lib.sh.

# A line for each row or paragraph, with " | " between cells.
report_text() { # file
	sed -E '1,/<body>/d; s,</td><td[^>]*>, | ,g; s/<[^>]*>//g' "$1" |
		sed "s/&lt;/</g; s/&gt;/>/g; s/&quot;/\"/g; s/&#39;/'/g; s/&amp;/\&/g"
}

report_says() { # pattern [option of report...]
	rm -f "$T/said.html" && q report --out "$T/said.html" "${@:2}" >/dev/null &&
		report_text "$T/said.html" | grep -E -- "$1"
}

# The report applies revocations by itself.  While nothing has expired, the state must agree.
report_counts_revoked() {
	local listed
	listed=$(q cert list --revoked --all -o json | holds length) && echo "the state has $listed" &&
		[ "$listed" -gt 0 ] && report_says "^Total( \| [0-9]+){3} \| $listed \|" &&
		report_text "$T/said.html" | no_match '^(unknown) |'
}
