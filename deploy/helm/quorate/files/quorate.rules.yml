# Alerts for a trust domain. Scrape its nodes as one job whose name starts with
# "quorate", and use a separate job for each trust domain. The metrics are described
# in docs/reference/metrics.md, and the setup in docs/how-to/monitor.md.
#
# The chart makes its PrometheusRule from this file. It limits every selector to its own
# node, and can replace the start of each runbook_url.
groups:
  - name: quorate
    rules:
      - alert: QuorateAllNodesDown
        # One rule for failing and vanished targets, so that a change from one to the other does not
        # restart the wait. The last day shows which jobs there should be.
        expr: >-
          group by (job) (last_over_time(up{job=~"quorate.*"}[1d]))
          unless on (job) up{job=~"quorate.*"} == 1
          or on () absent(up{job=~"quorate.*"})
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ or $labels.job `quorate` }}: no node is up"
          description: >-
            Every node that this Prometheus scrapes is down, or has vanished from service discovery.
            Unless nodes elsewhere have a quorum, nothing is issued and new pods cannot start.
          runbook_url: file:///usr/share/doc/quorate/docs/runbooks/cluster-outage.md#no-node-is-up

      - alert: QuorateNoQuorum
        # A node that has just restarted reports an old state until it hears from the leader.
        # One that issues offline gives its peer five minutes to restart.
        expr: >-
          min by (job) (quorate_state_age_milliseconds) > 10000
          unless on (job) (quorate_offline == 1 and quorate_ready == 1 and quorate_state_age_milliseconds < 300000)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }}: the CA has no quorum"
          description: >-
            No node that this Prometheus scrapes has a leader. Nodes issue only while an offline
            window is open. Existing certificates work until they expire.
          runbook_url: file:///usr/share/doc/quorate/docs/runbooks/no-quorum.md#diagnosis

      - alert: QuorateNoNodeReady
        expr: >-
          max by (job) (quorate_ready) == 0
          unless min by (job) (quorate_state_age_milliseconds) > 10000
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }}: no node is ready"
          description: >-
            The nodes that this Prometheus reaches are running, but none of them issues. The /readyz
            of each gives the reason.
          runbook_url: file:///usr/share/doc/quorate/docs/runbooks/health-checks.md#reasons-in-readyz

      - alert: QuorateIssuanceStopped
        # The wait is longer than the range, so that one failed request does not fire it.
        expr: >-
          sum by (job) (increase(quorate_issue_unknown_total[5m])) > 0
          unless sum by (job) (increase(quorate_issue_total[5m])) > 0
          unless min by (job) (quorate_state_age_milliseconds) > 10000
        for: 6m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }}: certificate requests time out, and none succeeds"
          description: >-
            The nodes have a leader, but nothing is issued.
          runbook_url: file:///usr/share/doc/quorate/docs/runbooks/slow-requests.md#requests-time-out

      - alert: QuorateOfflineWindowCloses
        expr: quorate_offline_window_left_seconds < 21600 and quorate_offline == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value | humanizeDuration }} of the offline window is left"
          description: >-
            When it closes, the node stops issuing and new pods cannot start. Restore the quorum.
          runbook_url: file:///usr/share/doc/quorate/docs/runbooks/no-quorum.md#the-offline-window-is-closing

      - alert: QuorateJournalFailing
        expr: quorate_journal_failing == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} could not log a journaled certificate or revocation"
          description: >-
            "quorate status" on that node says which, and why.
          runbook_url: file:///usr/share/doc/quorate/docs/runbooks/health-checks.md#offline-issuance

      - alert: QuorateSplitBrain
        expr: quorate_split_brain == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: two groups of nodes keep different logs"
          description: >-
            A revocation on one side does not reach the other. "quorate status" names the other
            side.
          runbook_url: file:///usr/share/doc/quorate/docs/runbooks/divergence-and-split-brain.md#diagnosis

      - alert: QuorateUnacknowledgedAction
        # The label "index" changes with each new action, so a silence for one does not hide the next.
        expr: >-
          count_values by (job) ("index",
          max by (job) (quorate_unacknowledged_action_newest_index) > 0)
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }}: log entry {{ $labels.index }} is not acknowledged"
          description: >-
            The root key has acted alone, or a signature count was lowered. Another administrator must
            review it; "quorate status" lists every such action.
          runbook_url: file:///usr/share/doc/quorate/docs/runbooks/unacknowledged-action.md#diagnosis

      - alert: QuorateRecordForged
        expr: quorate_record_signature_bad_total > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} rejected a certificate record that its issuer did not sign"
          description: >-
            The record has no effect, but the node that proposed it, or the leader, is faulty or
            compromised.
          runbook_url: file:///usr/share/doc/quorate/docs/runbooks/compromised-node.md#diagnosis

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
            certificates once its CRL has expired. "quorate status" names the issuer.
          runbook_url: file:///usr/share/doc/quorate/docs/runbooks/certificate-expiry.md#diagnosis

      - alert: QuorateCorporateRevoked
        expr: quorate_corporate_revoked == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: the corporate CA has revoked this trust domain"
          description: >-
            If the corporate root is the trust anchor, nothing is issued and proxies reject the
            mesh.
          runbook_url: file:///usr/share/doc/quorate/docs/runbooks/corporate-ca.md#the-corporate-ca-has-revoked-us

      - alert: QuorateCorporateCrlEnds
        # Nodes decide from each CRL's own lifetime. With the own root as anchor the mesh does not
        # need these CRLs, and only QuorateEndsSoon fires.
        expr: quorate_corporate_crls_due > 0 and quorate_corporate_anchor == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: a corporate CRL expires soon or is unusable"
          description: >-
            Without it, proxies reject every peer. "quorate status" names the CA.
          runbook_url: file:///usr/share/doc/quorate/docs/runbooks/corporate-ca.md#a-crl-is-about-to-expire-or-cannot-be-fetched

      - alert: QuorateChainRejected
        expr: quorate_chain_rejected == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: proxies reject a certificate chain that is in use"
          description: >-
            "quorate status" names the proxy, the CA and the cause.
          runbook_url: file:///usr/share/doc/quorate/docs/runbooks/corporate-ca.md#proxies-reject-a-chain

      - alert: QuorateSpaceLow
        expr: quorate_space_low == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is low on space and accepts no writes"
          description: >-
            Less than store.reserve is left of the disk or of store.map_size. /readyz says which.
          runbook_url: file:///usr/share/doc/quorate/docs/runbooks/disk-full.md#diagnosis

      - alert: QuorateHSMUnavailable
        expr: quorate_hsm_unavailable == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot sign with its HSM"
          description: >-
            The node votes, but signs no certificates or CRLs. Its /readyz gives the reason.
          runbook_url: file:///usr/share/doc/quorate/docs/runbooks/health-checks.md#hsm

      - alert: QuorateVotersDisagree
        expr: >-
          quorate_alarms{alarm="heads_differ"} > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: the two voters sign different tree heads"
          description: >-
            No revocation is confirmed, and both stop issuing within an hour.
          runbook_url: file:///usr/share/doc/quorate/docs/runbooks/divergence-and-split-brain.md#symptoms

      - alert: QuorateIssuersSuspended
        expr: >-
          quorate_alarms{alarm="suspended"} > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: the issuers of a node are suspended"
          description: >-
            Proxies of other clusters refuse that node's certificates once they have loaded the new CRLs.
            "quorate status" names the node, and the pods to restart.
          runbook_url: file:///usr/share/doc/quorate/docs/runbooks/compromised-node.md#make-it-final

      - alert: QuorateTheftNotClosed
        expr: >-
          quorate_owed_steps > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} steps are still owed after a theft"
          description: >-
            The thief may still have a key that is trusted. "quorate status" lists each step with its command.
          runbook_url: file:///usr/share/doc/quorate/docs/runbooks/compromised-node.md#what-is-still-owed

      - alert: QuorateMeshNotUpdated
        expr: >-
          quorate_kubernetes_objects_behind > 0 or quorate_alarms{alarm="istiod_certificate"} > 0
        for: 1h
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot update the CRLs, the roots or istiod-tls"
          description: >-
            The mesh fails when they expire, within days. "quorate status" gives the cause.
          runbook_url: file:///usr/share/doc/quorate/docs/runbooks/health-checks.md#publishing-to-files-and-kubernetes

      - alert: QuorateCAExpires
        expr: >-
          quorate_expiry_timestamp_seconds{kind=~"root|issuer"} - time() < 7 * 86400
          and on (job, instance) quorate_ends_soon > 0
          or quorate_expiry_timestamp_seconds{kind=~"subordinate|corporate-ca"} - time() < 7 * 86400
          and on (job, instance) quorate_alarms{alarm="corporate_expiry"} > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: the {{ $labels.kind }} {{ $labels.name }} expires within a week"
          description: >-
            Issuance stops one certificate lifetime earlier.
          runbook_url: file:///usr/share/doc/quorate/docs/runbooks/certificate-expiry.md#impact-and-fix

      - alert: QuorateNotHealthy
        expr: >-
          min by (job) (quorate_healthy) == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: the trust domain is not healthy"
          description: >-
            The first three lines of "quorate status" give the cause, what workloads notice, and
            the next step.
          runbook_url: file:///usr/share/doc/quorate/docs/runbooks/health-checks.md#the-verdict

      - alert: QuorateOverloaded
        expr: >-
          quorate_alarms{alarm="overload"} > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} gets more clients than it can serve"
          description: >-
            The node keeps issuing, but new pods wait. If it lacks CPU, "quorate status"
            gives the request that would have been enough.
          runbook_url: file:///usr/share/doc/quorate/docs/runbooks/slow-requests.md#a-node-is-overloaded

      - alert: QuorateAlarm
        expr: >-
          quorate_alarms > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has the alarm {{ $labels.alarm }}"
          description: >-
            "quorate status" gives the cause and the next step.
          runbook_url: file:///usr/share/doc/quorate/docs/runbooks/health-checks.md#alarms-in-quorate-status

      - alert: QuorateTokensRefused
        expr: >-
          sum by (job) (increase(quorate_certificate_refusals_total{reason="unauthenticated"}[5m])) > 0
          unless sum by (job) (increase(quorate_issue_total[5m])) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: every certificate request fails to authenticate"
          description: >-
            A service-account signing key may not be registered. In an idle cluster, one faulty
            client has the same effect.
          runbook_url: file:///usr/share/doc/quorate/docs/runbooks/no-certificate.md#the-node-refuses-the-request

      - alert: QuorateNodeDown
        expr: up{job=~"quorate.*"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is down"
          description: >-
            Prometheus cannot scrape the node. The quorum lasts only while a majority of the voters
            is up.
          runbook_url: file:///usr/share/doc/quorate/docs/runbooks/cluster-outage.md#diagnosis

      - alert: QuorateVoterAway
        expr: quorate_voters_away > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot reach {{ $value }} of the voters"
          description: >-
            The quorum needs a majority of the voters. "quorate status" shows which are unreachable.
          runbook_url: file:///usr/share/doc/quorate/docs/runbooks/cluster-outage.md#diagnosis

      - alert: QuorateOffline
        expr: quorate_offline_seconds > 60
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has been offline for {{ $value | humanizeDuration }}"
          description: >-
            It has no quorum, and issues to the mesh until its offline window closes. It gets only the revocations that operators bring to it.
          runbook_url: file:///usr/share/doc/quorate/docs/runbooks/no-quorum.md#diagnosis

      - alert: QuorateJournalNotMerged
        expr: quorate_journal_certificates + quorate_journal_revocations > 0 and quorate_offline == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value }} journaled records that the log lacks"
          description: >-
            The node is no longer offline, but has not merged its journal, so its CRL is not
            updated.
          runbook_url: file:///usr/share/doc/quorate/docs/runbooks/health-checks.md#offline-issuance

      - alert: QuorateOpenInterval
        expr: quorate_open_interval_max_age_seconds > 0 and quorate_offline == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: the log may lack {{ $value | humanizeDuration }} of an absent node's certificates"
          description: >-
            That node may be issuing offline, also to revoked identities. "quorate status" names it.
          runbook_url: file:///usr/share/doc/quorate/docs/runbooks/cluster-outage.md#impact

      - alert: QuorateRemovedNodeRunning
        expr: quorate_removed_nodes_running + quorate_removed_by_nodes > 0 unless quorate_split_brain == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} hears from a removed node, or was removed itself"
          description: >-
            Revocations do not reach a removed node. "quorate status" names the node to stop.
          runbook_url: file:///usr/share/doc/quorate/docs/runbooks/divergence-and-split-brain.md#stop-a-removed-node

      - alert: QuorateEndsSoon
        expr: quorate_ends_soon > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: a root, issuer, CRL or API certificate expires soon"
          description: >-
            "quorate status" shows what expires, when, and how to renew it.
          runbook_url: file:///usr/share/doc/quorate/docs/runbooks/certificate-expiry.md#diagnosis

      - alert: QuorateFederationStale
        expr: quorate_federation_stale == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: a federated bundle is stale"
          description: >-
            That trust domain's next root will be rejected. "quorate federate list" shows the error.
          runbook_url: file:///usr/share/doc/quorate/docs/runbooks/federation-stale.md#diagnosis

      - alert: QuorateCorporateCrlFetchFailing
        expr: quorate_corporate_crl_fetch_failing == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: no node can fetch a corporate CRL"
          description: >-
            A revocation would go unnoticed, and the last CRL will expire. "quorate status" shows
            the error.
          runbook_url: file:///usr/share/doc/quorate/docs/runbooks/corporate-ca.md#a-crl-is-about-to-expire-or-cannot-be-fetched

      - alert: QuorateCorporateCrlLarge
        expr: quorate_corporate_crls_large > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: a corporate CRL is near or above the size limit"
          description: >-
            Proxies get no larger CRL, and reject every peer when the last one expires.
          runbook_url: file:///usr/share/doc/quorate/docs/runbooks/corporate-ca.md#a-crl-is-too-large

      - alert: QuorateAuditFailing
        expr: quorate_audit_file_failing + quorate_audit_url_failing > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot deliver audit events, or is falling behind"
          description: >-
            Events from the replicated log are delivered later, but events about refused requests
            can be lost. "quorate status" shows the error.
          runbook_url: file:///usr/share/doc/quorate/docs/runbooks/health-checks.md#audit-events-and-log-witnesses

      - alert: QuorateLogWitnessFailing
        expr: quorate_log_witness_failing > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: a log witness is not cosigning checkpoints"
          description: >-
            The log witness is unreachable or has seen a different log. "quorate status" shows the
            error.
          runbook_url: file:///usr/share/doc/quorate/docs/runbooks/health-checks.md#audit-events-and-log-witnesses

      - alert: QuorateNodeNotReady
        expr: quorate_ready == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is not ready"
          description: >-
            http://{{ $labels.instance }}/readyz gives the reason.
          runbook_url: file:///usr/share/doc/quorate/docs/runbooks/health-checks.md#reasons-in-readyz

      - alert: QuorateDamageFound
        expr: quorate_damage_found_total > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} found corruption in its log or state"
          description: >-
            The node repairs the data from its peers. Check its disk, memory and file system.
          runbook_url: file:///usr/share/doc/quorate/docs/runbooks/corruption.md#diagnosis-and-fix

      - alert: QuorateOutcomeUnknown
        expr: increase(quorate_issue_unknown_total[5m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: certificate requests time out with an unknown outcome"
          description: >-
            The quorum or the network between the nodes is unstable.
          runbook_url: file:///usr/share/doc/quorate/docs/runbooks/slow-requests.md#requests-time-out

      - alert: QuorateElections
        expr: increase(quorate_elections_total[15m]) > 3
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} keeps starting leader elections"
          description: >-
            The network between the nodes is unstable, or a disk is slow.
          runbook_url: file:///usr/share/doc/quorate/docs/runbooks/slow-requests.md#requests-time-out

      - alert: QuorateNodeBehind
        expr: >-
          max by (job) (quorate_raft_commit_index) - on (job) group_right () quorate_raft_applied_index > 10000
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is {{ $value }} log entries behind"
          description: >-
            Check the node's disk and network.
          runbook_url: file:///usr/share/doc/quorate/docs/runbooks/slow-requests.md#issuance-is-slow

      - alert: QuorateBundleEndpoint
        expr: quorate_bundle_endpoint_alarms > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: a bundle endpoint needs a new certificate"
          description: >-
            Without one, other trust domains get no new roots. "quorate status" shows the cause.
          runbook_url: file:///usr/share/doc/quorate/docs/runbooks/health-checks.md#certificates-and-crls

      - alert: QuorateCrlFull
        # Nodes before 1.2 have only the second metric.
        expr: quorate_crl_published_bytes > 0.7 * 1024 * 1024 or quorate_crl_entries_max > 10500
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: the CRLs are near their size limit"
          description: >-
            Istio's ConfigMap holds 1 MiB. Revoke identities, or the whole issuer.
          runbook_url: file:///usr/share/doc/quorate/docs/runbooks/health-checks.md#certificates-and-crls

      - alert: QuorateClockOff
        expr: quorate_clock_offset_milliseconds > 2000
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: the clock is {{ $value }} ms off"
          description: >-
            Above 5 s, the node stops issuing. Check NTP.
          runbook_url: file:///usr/share/doc/quorate/docs/runbooks/clock-skew.md#diagnosis

      - alert: QuorateRestarting
        expr: changes(process_start_time_seconds{job=~"quorate.*"}[15m]) > 2
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} keeps restarting"
          description: >-
            The event "ended" in its log gives the reason. Without one, the node was killed, often
            for lack of memory.
          runbook_url: file:///usr/share/doc/quorate/docs/runbooks/cluster-outage.md#a-node-keeps-restarting

      - alert: QuorateDiskSlow
        # The wait is longer than the range, so that one slow sync of an idle node does not fire it.
        expr: >-
          histogram_quantile(0.9,
            rate(quorate_log_sync_duration_seconds_bucket[10m])) > 0.1
        for: 11m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: a disk sync takes {{ $value | humanizeDuration }}"
          description: >-
            If this node is the leader, issuance is slow in all clusters.
          runbook_url: file:///usr/share/doc/quorate/docs/runbooks/slow-requests.md#issuance-is-slow

      - alert: QuorateIssuanceSlow
        expr: >-
          histogram_quantile(0.9,
            sum without (protocol) (rate(quorate_issuance_duration_seconds_bucket[10m]))) > 0.5
        for: 11m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: issuance takes {{ $value | humanizeDuration }}"
          description: >-
            One request in ten takes at least that long. Requests fail after 8 s at the latest.
          runbook_url: file:///usr/share/doc/quorate/docs/runbooks/slow-requests.md#issuance-is-slow

      - alert: QuorateResourcesExhausted
        expr: >-
          sum without (protocol, cluster, reason) (
            increase(quorate_certificate_refusals_total{reason=~"exhausted|out-of-memory"}[5m])) > 0
        for: 6m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} refuses requests for lack of resources"
          description: >-
            The node is overloaded or short of memory or disk space, or a client has reached its
            quota.
          runbook_url: file:///usr/share/doc/quorate/docs/runbooks/slow-requests.md#resources-are-exhausted

      - alert: QuorateDescriptorsLow
        expr: process_open_fds{job=~"quorate.*"} / process_max_fds > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its file descriptors"
          description: >-
            At the limit, new connections fail.
          runbook_url: file:///usr/share/doc/quorate/docs/runbooks/slow-requests.md#resources-are-exhausted

      - alert: QuorateSpaceRunsOut
        # The first condition keeps a burst on a large volume quiet.
        expr: >-
          quorate_space_left_bytes < 2^30
          and predict_linear(quorate_space_left_bytes[1d], 30 * 86400) < 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanize1024 }}B left, which last less than a month"
          description: >-
            All nodes hold the same log, so equal volumes fill up together, and issuance stops.
          runbook_url: file:///usr/share/doc/quorate/docs/runbooks/disk-full.md#diagnosis

      - alert: QuorateKubernetesBehind
        expr: quorate_kubernetes_objects_behind > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot update {{ $value }} Kubernetes objects"
          description: >-
            Proxies in its cluster miss new roots and CRLs. "quorate status" shows the error.
          runbook_url: file:///usr/share/doc/quorate/docs/runbooks/health-checks.md#publishing-to-files-and-kubernetes

      - alert: QuorateRevocationNotEnforced
        expr: quorate_revoked_unlisted_certificates > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: no CRL lists {{ $value }} revoked certificates"
          description: >-
            Only a deny rule stops them. "quorate status" names the issuer and the next step.
          runbook_url: file:///usr/share/doc/quorate/docs/runbooks/health-checks.md#offline-issuance

      - alert: QuorateDenyRules
        expr: quorate_deny_rules_alarm > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has a problem with Istio's deny rules"
          description: >-
            A block may not take effect at once. "quorate status" gives the cause.
          runbook_url: file:///usr/share/doc/quorate/docs/runbooks/health-checks.md#deny-rules

      - alert: QuorateRemoteAccessFailing
        expr: quorate_remote_access_failing > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot use another cluster's API server"
          description: >-
            It cannot fully stand in for that cluster's node. "quorate status" names the cluster.
          runbook_url: file:///usr/share/doc/quorate/docs/runbooks/health-checks.md#remote-access

      - alert: QuorateTreeHeadMismatch
        expr: increase(quorate_tree_head_mismatches_total[2h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: a peer reports a different tree head"
          description: >-
            One of the two has diverged or is compromised. The event "head_differs" names the peer.
          runbook_url: file:///usr/share/doc/quorate/docs/runbooks/divergence-and-split-brain.md#diagnosis

      - alert: QuorateAddressMismatch
        expr: quorate_address_mismatch == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: a node's address differs from the one in the log"
          description: >-
            Peers and clients keep using the logged address. "quorate status" shows the command
            that changes it.
          runbook_url: file:///usr/share/doc/quorate/docs/runbooks/address-change.md#fix

      - alert: QuorateBackupOld
        expr: time() - (max by (job) (quorate_backup_last_success_timestamp_seconds) > 0) > 36 * 3600
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: the newest backup is {{ $value | humanizeDuration }} old"
          description: >-
            A restore would lose every later revocation. Check the backup job, and save one by hand.
          runbook_url: file:///usr/share/doc/quorate/docs/how-to/back-up-and-restore.md#monitor-backups

      - alert: QuorateNoBackup
        expr: max by (job) (quorate_backup_last_success_timestamp_seconds) == 0
        for: 2d
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: no backup has been saved"
          description: >-
            If every disk is lost, so is the log. Schedule backups.
          runbook_url: file:///usr/share/doc/quorate/docs/how-to/back-up-and-restore.md#monitor-backups
