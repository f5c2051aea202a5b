# shellcheck shell=bash
# Of run.sh: where the processor time of a certificate goes, in three nodes
# together under full load.  Needs perf, and leave to sample the kernel.

# A sample counts for the first of these that is on its stack.
STEPS='token:caller_identify request:pki_csr_read tls_and_grpc:loop_main
	sign:leaf_sign signer_socket:child_main signer_socket:signer_ask verify:pki_leaf_signed
	log_on_disk:store_append state_on_disk:store_state_commit apply:apply_entries
	mesh:peers_tell mesh:inlet_main verify_threads:verify_main raft_and_loop:node_run'

figure_profile() {
	local pids
	three_nodes
	mapfile -t pids < <(our_processes)
	load "$all" --seconds 3 >/dev/null
	# Recording stacks takes time of its own: only the shares are from that run.
	with_cpu cpu_us "${pids[@]}" -- served --seconds 10 >"$T/run.json"
	served --seconds 12 >/dev/null &
	perf record -NB -e cpu-clock -F 500 --call-graph dwarf,65528 -m 4096 -o "$T/perf" \
		-p "$(our_processes | paste -sd,)" -- sleep 10 >&2 || exit 1
	perf script -i "$T/perf" --no-inline -F ip,sym |
		awk -v RS= -v steps="$(xargs <<<"$STEPS")" -v us="$(jq .cpu_us "$T/run.json")" '
		BEGIN { n = split(steps, word, "[ :]") }
		{
			for (i = 2; i <= n && !index($0 "\n", " " word[i] "\n"); i += 2);
			seen[i > n ? "other" : word[i - 1]]++
		}
		END { for (s in seen) printf "{\"%s_us\":%.0f}\n", s, seen[s] * us / NR }' |
		jq -sc add "$T/run.json" - | figure profile '{"nodes":3}'
}

served() { # option of quorate-load...
	load "$all" "$@" | jq -c '{served: .acknowledged}'
}
