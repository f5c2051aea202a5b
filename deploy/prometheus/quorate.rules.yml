# Alerts for a trust domain. Scrape its nodes as one job whose name starts with
# "quorate", and use a separate job for each trust domain. The metrics are described
# in docs/reference/metrics.md.
#
# When every node is down, only the warning QuorateNodeDown fires.
groups:
  - name: quorate
    rules:
      - alert: QuorateNoQuorum
        expr: min by (job) (quorate_state_age_milliseconds) > 10000
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }}: the CA has no quorum"
          description: >-
            No node has a leader, so no CRL changes. Nodes issue only while an offline window is open.
            Existing certificates work until they expire. Runbook: docs/runbooks/no-quorum.md

      - alert: QuorateOfflineWindowCloses
        expr: quorate_offline_window_left_seconds < 21600 and quorate_offline == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value | humanizeDuration }} of the offline window is left"
          description: >-
            When it closes, the node stops issuing and new pods cannot start. Restore the quorum.
            Runbook: docs/runbooks/no-quorum.md

      - alert: QuorateJournalFailing
        expr: quorate_journal_failing == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} could not log a journaled certificate or revocation"
          description: >-
            "quorate status" on that node says which, and why. Runbook: docs/runbooks/health-checks.md

      - alert: QuorateSplitBrain
        expr: quorate_split_brain == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: two groups of nodes keep different logs"
          description: >-
            A revocation on one side does not reach the other. "quorate status" names the other
            side. Runbook: docs/runbooks/divergence-and-split-brain.md

      - alert: QuorateRecordForged
        expr: quorate_record_signature_bad_total > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} rejected a certificate record that its issuer did not sign"
          description: >-
            The record has no effect, but the node that proposed it, or the leader, is faulty or
            compromised. Runbook: docs/runbooks/compromised-node.md

      - alert: QuorateCrlEnds
        # CRLs are valid for seven days and renewed hourly. The first metric is 0 both for an
        # expired CRL and before there is any; the second tells these apart.
        expr: quorate_crl_ends_seconds_min < 432000 and quorate_crl_age_seconds_max > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: a CRL expires in {{ $value | humanizeDuration }}"
          description: >-
            The issuer's node is down, or a delegated CA is expiring. Workloads reject the issuer's
            certificates once its CRL has expired. "quorate status" names the issuer. Runbook:
            docs/runbooks/certificate-expiry.md

      - alert: QuorateCorporateRevoked
        expr: quorate_corporate_revoked == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: the corporate CA has revoked this trust domain"
          description: >-
            If the corporate root is the trust anchor, nothing is issued and proxies reject the mesh.
            Runbook: docs/runbooks/corporate-ca.md

      - alert: QuorateCorporateCrlEnds
        # Nodes decide from each CRL's own lifetime. With the own root as anchor the mesh does not
        # need these CRLs, and only QuorateEndsSoon fires.
        expr: quorate_corporate_crls_due > 0 and quorate_corporate_anchor == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: a corporate CRL expires soon or is unusable"
          description: >-
            Without it, proxies reject every peer. "quorate status" names the CA. Runbook:
            docs/runbooks/corporate-ca.md

      - alert: QuorateSpaceLow
        expr: quorate_space_low == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is low on disk space and accepts no writes"
          description: >-
            Free space is below store.reserve. Runbook: docs/runbooks/disk-full.md

      - alert: QuorateNodeDown
        expr: up{job=~"quorate.*"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is down"
          description: >-
            Prometheus cannot scrape the node. The quorum lasts only while a majority of the
            voters is up. Runbook: docs/runbooks/cluster-outage.md

      - alert: QuorateVoterAway
        expr: quorate_voters_away > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot reach {{ $value }} of the voters"
          description: >-
            The quorum needs a majority of the voters. "quorate status" shows which are
            unreachable. Runbook: docs/runbooks/cluster-outage.md

      - alert: QuorateOffline
        expr: quorate_offline_seconds > 60
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has been offline for {{ $value | humanizeDuration }}"
          description: >-
            It has no quorum, and issues to the mesh until its offline window closes. Revocations
            do not reach its CRLs. Runbook: docs/runbooks/no-quorum.md

      - alert: QuorateJournalNotMerged
        expr: quorate_journal_certificates + quorate_journal_revocations > 0 and quorate_offline == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value }} journaled records that the log lacks"
          description: >-
            The node is no longer offline, but has not merged its journal, so its CRL is not updated.
            Runbook: docs/runbooks/health-checks.md

      - alert: QuorateOpenInterval
        expr: quorate_open_interval_max_age_seconds > 0 and quorate_offline == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: the log may lack {{ $value | humanizeDuration }} of an absent node's certificates"
          description: >-
            That node may be issuing offline, also to revoked identities. "quorate status" names it.
            Runbook: docs/runbooks/cluster-outage.md

      - alert: QuorateRemovedNodeRunning
        expr: quorate_removed_nodes_running + quorate_removed_by_nodes > 0 unless quorate_split_brain == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} hears from a removed node, or was removed itself"
          description: >-
            Revocations do not reach a removed node. "quorate status" names the node to stop.
            Runbook: docs/runbooks/divergence-and-split-brain.md

      - alert: QuorateEndsSoon
        expr: quorate_ends_soon > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: a root, issuer, CRL or API certificate expires soon"
          description: >-
            "quorate status" shows what expires, when, and how to renew it. Runbook:
            docs/runbooks/certificate-expiry.md

      - alert: QuorateCorporateCrlFetchFailing
        expr: quorate_corporate_crl_fetch_failing == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: no node can fetch a corporate CRL"
          description: >-
            A revocation would go unnoticed, and the last CRL will expire. "quorate status" shows the
            error. Runbook: docs/runbooks/corporate-ca.md

      - alert: QuorateAuditFailing
        expr: quorate_audit_file_failing + quorate_audit_url_failing > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot deliver audit events"
          description: >-
            Events from the replicated log are delivered later, but events about refused requests
            can be lost. "quorate status" shows the error. Runbook: docs/runbooks/health-checks.md

      - alert: QuorateLogWitnessFailing
        expr: quorate_log_witness_failing > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: a log witness is not cosigning checkpoints"
          description: >-
            The log witness is unreachable or has seen a different log. "quorate status" shows the
            error. Runbook: docs/runbooks/health-checks.md

      - alert: QuorateNodeNotReady
        expr: quorate_ready == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is not ready"
          description: >-
            http://{{ $labels.instance }}/readyz gives the reason. Runbook: docs/runbooks/health-checks.md

      - alert: QuorateDamageFound
        expr: quorate_damage_found_total > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} found corruption in its log or state"
          description: >-
            The node repairs the data from its peers. Check its disk, memory and file system.
            Runbook: docs/runbooks/corruption.md

      - alert: QuorateOutcomeUnknown
        expr: increase(quorate_issue_unknown_total[5m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: certificate requests time out with an unknown outcome"
          description: >-
            The quorum or the network between the nodes is unstable. Runbook:
            docs/runbooks/no-quorum.md

      - alert: QuorateElections
        expr: increase(quorate_elections_total[15m]) > 3
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} keeps starting leader elections"
          description: >-
            The network between the nodes is unstable, or a disk is slow. Runbook:
            docs/runbooks/no-quorum.md

      - alert: QuorateNodeBehind
        expr: >-
          max by (job) (quorate_raft_commit_index) - on (job) group_right () quorate_raft_applied_index > 10000
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is {{ $value }} log entries behind"
          description: >-
            Check the node's disk and network. Runbook: docs/runbooks/health-checks.md

      - alert: QuorateCrlFull
        expr: quorate_crl_entries_max > 10500
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: a CRL has {{ $value }} entries"
          description: >-
            Istio's ConfigMap holds about 15,000. Revoke identities, or the whole issuer.
            Runbook: docs/runbooks/health-checks.md

      - alert: QuorateClockOff
        expr: quorate_clock_offset_milliseconds > 2000
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: the clock is {{ $value }} ms off"
          description: >-
            Above 5 s, the node stops issuing. Check NTP. Runbook: docs/runbooks/clock-skew.md
