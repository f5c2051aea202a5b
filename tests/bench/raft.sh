# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # run.sh shares PID and tok
# Of run.sh: the consensus core alone, on disk, and beside etcd.

figure_raft_alone() {
	local members batch
	for members in 3 5; do
		for batch in 1 16 128; do
			"$B/bench/raft_alone" "$members" "$batch" "$RUNS" |
				figure raft_alone "{\"members\":$members,\"batch\":$batch}"
		done
	done
}

figure_raft_disk() {
	local batch
	world_new
	for batch in 1 16 128; do
		"$B/bench/raft_disk" "$T/raft-$batch" 3 "$batch" "$RUNS" |
			figure raft_disk "{\"members\":3,\"batch\":$batch,
				\"floor\":\"a majority of 3 files written and synced\"}"
	done
}

etcd_member() { # number: its command, which takes the shell's place
	local n members='' url=http://$NET.$1
	for n in 1 2 3; do
		members+=${members:+,}n$n=http://$NET.$n:2380
	done
	exec "$B/bench/etcd" serve --name "n$1" --data-dir "$T/etcd-$1" \
		--listen-peer-urls "$url:2380" --log-level error \
		--initial-advertise-peer-urls "$url:2380" \
		--listen-client-urls "$url:2379" \
		--advertise-client-urls "$url:2379" \
		--initial-cluster "$members"
}

etcd_start() { # its data are in $T
	local n
	for n in 1 2 3; do
		etcd+=${etcd:+,}$NET.$n:2379
		(etcd_member "$n") >"$T/log/etcd-$n" 2>&1 &
		PID["etcd-$n"]=$!
	done
	wait_for 20 "$B/bench/etcd" load "$etcd" 1 1
}

# As many proposals under way as etcd has clients.  Ours have no protocol of
# clients before them and their messages go through memory; what a node does
# with all of that, and signatures, is issue_e2e.
figure_raft_etcd() {
	local i etcd='' clients=${CLIENTS:-64}
	world_new
	etcd_start || exit 1
	for ((i = 0; i < RUNS; i++)); do
		"$B/bench/etcd" load "$etcd" "$clients" 5
		"$B/bench/raft_disk" "$T/raft-$i" 3 "$clients" 1
	done | jq -sc '_nwise(2) | add
		| . + {ratio: (.commits_per_s / .etcd_commits_per_s),
			p99_ratio: (.p99_us / .etcd_p99_us)}' |
		figure raft_etcd "{\"members\":3,\"clients\":$clients,\"value_bytes\":512,
			\"etcd\":\"$(sed -n 's/.*server.v3 //p' tests/bench/etcd/go.mod)\"}"
}

# ---- raft_kills, raft_hangs ----

# For each party of three a program that runs a member: what is killed is that
# process itself.
kills_programs() {
	local n
	mkdir "$T/run"
	for n in east west south; do
		printf '#!/bin/sh\nexec quorated --data %q\n' "$T/$n" >"$T/run/$n"
	done
	for n in 1 2 3; do
		printf '#!/bin/bash\nB=%q T=%q NET=%q\n%s\netcd_member %s\n' "$B" \
			"$T" "$NET" "$(declare -f etcd_member)" "$n" >"$T/run/n$n"
	done
	chmod +x "$T"/run/*
}

# Percentiles by the nearest rank, and how many took from 1000 ms up to 1100,
# and so on.  In a split more than one term went by.
kills_spread() {
	jq -sc '
		def rank($p): sort | .[length * $p / 100 | ceil - 1];
		def spread: {median: rank(50), p90: rank(90), p99: rank(99), max: max}
			| map_values(round);
		def bucket: . / 100 | floor * 100;
		map(.ours_ms) as $ours | map(.etcd_ms) as $etcd
		| {ours: ($ours | spread), etcd: ($etcd | spread),
		ours_write: (map(.ours_write_ms) | spread),
		etcd_write: (map(.etcd_write_ms) | spread),
		ours_split: (map(select(.ours_terms > 1)) | length),
		etcd_split: (map(select(.etcd_terms > 1)) | length),
		histogram: ($ours + $etcd | map(bucket) | unique | map(. as $from
			| {$from, ours: ($ours | map(select(bucket == $from)) | length),
			etcd: ($etcd | map(select(bucket == $from)) | length)}))}
		| .ratio = ([.ours, .etcd] | {
			median: (.[0].median / .[1].median),
			p90: (.[0].p90 / .[1].p90), p99: (.[0].p99 / .[1].p99)}
			| map_values(. * 1000 | round / 1000))' "$T/kills"
}

# Both with 100 ms between heartbeats and an election after 1,000 ms of silence,
# and some more that each draws; both with PreVote.  These are the defaults of both.
replaced() { # kills or hangs, and how many
	local n
	three_nodes
	for n in east west south; do node_stop "$n"; done
	cp "$tok" "$T/token"
	kills_programs
	"$B/bench/etcd" "$1" "$2" "$T" "$NET" >"$T/kills" || exit 1
	figure "raft_$1" "$(kills_spread)" <"$T/kills"
}

figure_raft_kills() {
	replaced kills "${KILLS:-200}"
}

# A leader that stands still keeps its connections, as one that is cut off does:
# only its silence tells.
figure_raft_hangs() {
	replaced hangs "${HANGS:-50}"
}
