# shellcheck shell=bash
# What own_scripts.sh appends to 1.2.0's tests/approval.sh.  Its helpers require that no file
# order-*.pem exists where no approval is needed, and there is now an optional one.

compgen() { # -G pattern
	local file
	for file in $(builtin compgen "$@"); do
		grep -qs 'approving it is optional' "$file" || echo "$file"
	done | grep .
}
