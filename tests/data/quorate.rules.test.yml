# promtool test rules: which alerts fire and which do not. Each step is one minute.
rule_files: [quorate.rules.yml]
evaluation_interval: 1m
tests:
  # One node is partitioned, but another has a leader: QuorateNoQuorum does not fire.
  - interval: 1m
    input_series:
      - {series: 'quorate_state_age_milliseconds{job="quorate", instance="east"}', values: 20 20 20}
      - {series: 'quorate_state_age_milliseconds{job="quorate", instance="west"}', values: 20 60000 120000}
      - {series: 'quorate_ready{job="quorate", instance="east"}', values: 1 1 1}
      - {series: 'quorate_ready{job="quorate", instance="west"}', values: 1 0 0}
      - {series: 'up{job="quorate", instance="south"}', values: 1 0 0}
    alert_rule_test:
      - {eval_time: 2m, alertname: QuorateNoQuorum}
      - eval_time: 2m
        alertname: QuorateNodeNotReady
        exp_alerts:
          - exp_labels: {job: quorate, instance: west, severity: warning}
            exp_annotations:
              summary: "west is not ready"
              description: >-
                http://west/readyz gives the reason.
              runbook_url: file:///usr/share/doc/quorate/docs/runbooks/health-checks.md#reasons-in-readyz
      - eval_time: 2m
        alertname: QuorateNodeDown
        exp_alerts:
          - exp_labels: {job: quorate, instance: south, severity: warning}
            exp_annotations:
              summary: "south is down"
              description: >-
                Prometheus cannot scrape the node. The quorum lasts only while a majority of the
                voters is up.
              runbook_url: file:///usr/share/doc/quorate/docs/runbooks/cluster-outage.md#diagnosis

  # No node has a leader. A healthy second trust domain does not mask the alert.
  - interval: 1m
    input_series:
      - {series: 'quorate_state_age_milliseconds{job="quorate", instance="east"}', values: 20 30000 90000}
      - {series: 'quorate_state_age_milliseconds{job="quorate", instance="west"}', values: 20 30000 90000}
      - {series: 'quorate_state_age_milliseconds{job="quorate-lab", instance="lab"}', values: 20 20 20}
    alert_rule_test:
      - {eval_time: 1m, alertname: QuorateNoQuorum}
      - eval_time: 2m
        alertname: QuorateNoQuorum
        exp_alerts:
          - exp_labels: {job: quorate, severity: critical}
            exp_annotations:
              summary: "quorate: the CA has no quorum"
              description: >-
                No node that this Prometheus scrapes has a leader. Nodes issue only while an offline
                window is open. Existing certificates work until they expire.
              runbook_url: file:///usr/share/doc/quorate/docs/runbooks/no-quorum.md#diagnosis

  # A CRL that was not renewed for three days fires before and after its expiry. A new
  # node without any CRL does not.
  - interval: 1m
    input_series:
      - {series: 'quorate_crl_ends_seconds_min{job="quorate", instance="east"}', values: 604800 345600 345600 0 0}
      - {series: 'quorate_crl_age_seconds_max{job="quorate", instance="east"}', values: 600 259800 259800 605400 605400}
      - {series: 'quorate_crl_ends_seconds_min{job="quorate", instance="new"}', values: 0 0 0 0 0}
      - {series: 'quorate_crl_age_seconds_max{job="quorate", instance="new"}', values: 0 0 0 0 0}
    alert_rule_test:
      - {eval_time: 0m, alertname: QuorateCrlEnds}
      - eval_time: 2m
        alertname: QuorateCrlEnds
        exp_alerts:
          - exp_labels: {job: quorate, instance: east, severity: critical}
            exp_annotations:
              summary: "east: a CRL expires in 4d 0h 0m 0s"
              description: >-
                The issuer's node is down, or a delegated CA is expiring. Workloads reject the
                issuer's certificates once its CRL has expired. "quorate status" names the issuer.
              runbook_url: file:///usr/share/doc/quorate/docs/runbooks/certificate-expiry.md#diagnosis
      - eval_time: 4m
        alertname: QuorateCrlEnds
        exp_alerts:
          - exp_labels: {job: quorate, instance: east, severity: critical}
            exp_annotations:
              summary: "east: a CRL expires in 0s"
              description: >-
                The issuer's node is down, or a delegated CA is expiring. Workloads reject the
                issuer's certificates once its CRL has expired. "quorate status" names the issuer.
              runbook_url: file:///usr/share/doc/quorate/docs/runbooks/certificate-expiry.md#diagnosis

  # One node falls behind the others of its trust domain.
  - interval: 1m
    input_series:
      - {series: 'quorate_raft_commit_index{job="quorate", instance="east"}', values: 50000x10}
      - {series: 'quorate_raft_applied_index{job="quorate", instance="east"}', values: 50000x10}
      - {series: 'quorate_raft_commit_index{job="quorate", instance="west"}', values: 30000x10}
      - {series: 'quorate_raft_applied_index{job="quorate", instance="west"}', values: 30000x10}
      - {series: 'quorate_raft_commit_index{job="quorate-lab", instance="lab"}', values: 900000x10}
      - {series: 'quorate_raft_applied_index{job="quorate-lab", instance="lab"}', values: 900000x10}
    alert_rule_test:
      - eval_time: 6m
        alertname: QuorateNodeBehind
        exp_alerts:
          - exp_labels: {job: quorate, instance: west, severity: warning}
            exp_annotations:
              summary: "west is 20000 log entries behind"
              description: >-
                Check the node's disk and network.
              runbook_url: file:///usr/share/doc/quorate/docs/runbooks/slow-requests.md#issuance-is-slow

  # East is in a split brain, which raises only that alert. West hears a removed node, and south
  # is one. North's removed node is stopped after two minutes, as in a planned replacement.
  - interval: 1m
    input_series:
      - {series: 'quorate_split_brain{job="quorate", instance="east"}', values: 1x6}
      - {series: 'quorate_removed_nodes_running{job="quorate", instance="east"}', values: 1x6}
      - {series: 'quorate_removed_by_nodes{job="quorate", instance="east"}', values: 1x6}
      - {series: 'quorate_split_brain{job="quorate", instance="west"}', values: 0x6}
      - {series: 'quorate_removed_nodes_running{job="quorate", instance="west"}', values: 1x6}
      - {series: 'quorate_removed_by_nodes{job="quorate", instance="west"}', values: 0x6}
      - {series: 'quorate_split_brain{job="quorate", instance="south"}', values: 0x6}
      - {series: 'quorate_removed_nodes_running{job="quorate", instance="south"}', values: 0x6}
      - {series: 'quorate_removed_by_nodes{job="quorate", instance="south"}', values: 2x6}
      - {series: 'quorate_split_brain{job="quorate", instance="north"}', values: 0x6}
      - {series: 'quorate_removed_nodes_running{job="quorate", instance="north"}', values: 1 1 0x4}
      - {series: 'quorate_removed_by_nodes{job="quorate", instance="north"}', values: 0x6}
    alert_rule_test:
      - eval_time: 6m
        alertname: QuorateSplitBrain
        exp_alerts:
          - exp_labels: {job: quorate, instance: east, severity: critical}
            exp_annotations:
              summary: "east: two groups of nodes keep different logs"
              description: >-
                A revocation on one side does not reach the other. "quorate status" names the other
                side.
              runbook_url: file:///usr/share/doc/quorate/docs/runbooks/divergence-and-split-brain.md#diagnosis
      - eval_time: 6m
        alertname: QuorateRemovedNodeRunning
        exp_alerts:
          - exp_labels: {job: quorate, instance: west, severity: warning}
            exp_annotations:
              summary: "west hears from a removed node, or was removed itself"
              description: >-
                Revocations do not reach a removed node. "quorate status" names the node to stop.
              runbook_url: file:///usr/share/doc/quorate/docs/runbooks/divergence-and-split-brain.md#stop-a-removed-node
          - exp_labels: {job: quorate, instance: south, severity: warning}
            exp_annotations:
              summary: "south hears from a removed node, or was removed itself"
              description: >-
                Revocations do not reach a removed node. "quorate status" names the node to stop.
              runbook_url: file:///usr/share/doc/quorate/docs/runbooks/divergence-and-split-brain.md#stop-a-removed-node

  # west is offline, and its window runs low. east is online, with a journal that it does not merge.
  - interval: 1m
    input_series:
      - {series: 'quorate_offline{job="quorate", instance="west"}', values: 1x20}
      - {series: 'quorate_offline{job="quorate", instance="east"}', values: 0x20}
      - {series: 'quorate_offline_seconds{job="quorate", instance="west"}', values: 0+60x20}
      - {series: 'quorate_offline_seconds{job="quorate", instance="east"}', values: 0x20}
      - {series: 'quorate_offline_window_left_seconds{job="quorate", instance="west"}', values: 22200-60x20}
      - {series: 'quorate_offline_window_left_seconds{job="quorate", instance="east"}', values: 0x20}
      - {series: 'quorate_journal_certificates{job="quorate", instance="west"}', values: 9x20}
      - {series: 'quorate_journal_revocations{job="quorate", instance="west"}', values: 0x20}
      - {series: 'quorate_journal_certificates{job="quorate", instance="east"}', values: 2x20}
      - {series: 'quorate_journal_revocations{job="quorate", instance="east"}', values: 1x20}
      - {series: 'quorate_journal_failing{job="quorate", instance="west"}', values: 0x20}
      - {series: 'quorate_journal_failing{job="quorate", instance="east"}', values: 0x9 1x10}
      - {series: 'quorate_open_interval_max_age_seconds{job="quorate", instance="west"}', values: 600+60x20}
      - {series: 'quorate_open_interval_max_age_seconds{job="quorate", instance="east"}', values: 600+60x20}
      - {series: 'quorate_revoked_unlisted_certificates{job="quorate", instance="west"}', values: 0x3 2x16}
    alert_rule_test:
      - {eval_time: 5m, alertname: QuorateRevocationNotEnforced}
      - eval_time: 7m
        alertname: QuorateRevocationNotEnforced
        exp_alerts:
          - exp_labels: {job: quorate, instance: west, severity: critical}
            exp_annotations:
              summary: "west: no CRL lists 2 revoked certificates"
              description: >-
                Only a deny rule stops them. "quorate status" names the issuer and the next step.
              runbook_url: file:///usr/share/doc/quorate/docs/runbooks/health-checks.md#offline-issuance
      - {eval_time: 5m, alertname: QuorateOfflineWindowCloses}
      - {eval_time: 5m, alertname: QuorateJournalFailing}
      - {eval_time: 1m, alertname: QuorateOffline}
      - {eval_time: 5m, alertname: QuorateJournalNotMerged}
      - {eval_time: 5m, alertname: QuorateOpenInterval}
      - eval_time: 20m
        alertname: QuorateOfflineWindowCloses
        exp_alerts:
          - exp_labels: {job: quorate, instance: west, severity: critical}
            exp_annotations:
              summary: "west: 5h 50m 0s of the offline window is left"
              description: >-
                When it closes, the node stops issuing and new pods cannot start. Restore the
                quorum.
              runbook_url: file:///usr/share/doc/quorate/docs/runbooks/no-quorum.md#the-offline-window-is-closing
      - eval_time: 20m
        alertname: QuorateJournalFailing
        exp_alerts:
          - exp_labels: {job: quorate, instance: east, severity: critical}
            exp_annotations:
              summary: "east could not log a journaled certificate or revocation"
              description: >-
                "quorate status" on that node says which, and why.
              runbook_url: file:///usr/share/doc/quorate/docs/runbooks/health-checks.md#offline-issuance
      - eval_time: 20m
        alertname: QuorateOffline
        exp_alerts:
          - exp_labels: {job: quorate, instance: west, severity: warning}
            exp_annotations:
              summary: "west has been offline for 20m 0s"
              description: >-
                It has no quorum, and issues to the mesh until its offline window closes.
                It gets only the revocations that operators bring to it.
              runbook_url: file:///usr/share/doc/quorate/docs/runbooks/no-quorum.md#diagnosis
      - eval_time: 20m
        alertname: QuorateJournalNotMerged
        exp_alerts:
          - exp_labels: {job: quorate, instance: east, severity: warning}
            exp_annotations:
              summary: "east has 3 journaled records that the log lacks"
              description: >-
                The node is no longer offline, but has not merged its journal, so its CRL is not
                updated.
              runbook_url: file:///usr/share/doc/quorate/docs/runbooks/health-checks.md#offline-issuance
      - eval_time: 20m
        alertname: QuorateOpenInterval
        exp_alerts:
          - exp_labels: {job: quorate, instance: east, severity: warning}
            exp_annotations:
              summary: "east: the log may lack 30m 0s of an absent node's certificates"
              description: >-
                That node may be issuing offline, also to revoked identities. "quorate status" names
                it.
              runbook_url: file:///usr/share/doc/quorate/docs/runbooks/cluster-outage.md#impact

  - interval: 1m
    input_series:
      - {series: 'quorate_federation_stale{job="quorate", instance="east"}', values: 0 1x7}
    alert_rule_test:
      - {eval_time: 5m, alertname: QuorateFederationStale}
      - eval_time: 6m
        alertname: QuorateFederationStale
        exp_alerts:
          - exp_labels: {job: quorate, instance: east, severity: warning}
            exp_annotations:
              summary: "east: a federated bundle is stale"
              description: >-
                That trust domain's next root will be rejected. "quorate federate list" shows the error.
              runbook_url: file:///usr/share/doc/quorate/docs/runbooks/federation-stale.md#diagnosis

  # East's mesh trusts the corporate root, and the lab's its own: only east's CRL is critical.
  - interval: 1m
    input_series:
      - {series: 'quorate_corporate_anchor{job="quorate", instance="east"}', values: 1x8}
      - {series: 'quorate_corporate_anchor{job="quorate-lab", instance="lab"}', values: 0x8}
      - {series: 'quorate_corporate_crls_due{job="quorate", instance="east"}', values: 0 0 1x6}
      - {series: 'quorate_corporate_crls_due{job="quorate-lab", instance="lab"}', values: 1x8}
      - {series: 'quorate_corporate_crl_fetch_failing{job="quorate", instance="east"}', values: 0 1x7}
      - {series: 'quorate_chain_rejected{job="quorate", instance="east"}', values: 0x7 1}
      - {series: 'quorate_corporate_crls_large{job="quorate", instance="east"}', values: 0x7 1}
      - {series: 'quorate_corporate_revoked{job="quorate", instance="east"}', values: 0x7 1}
    alert_rule_test:
      - {eval_time: 1m, alertname: QuorateCorporateCrlEnds}
      - {eval_time: 5m, alertname: QuorateCorporateCrlFetchFailing}
      - {eval_time: 7m, alertname: QuorateCorporateRevoked}
      - eval_time: 3m
        alertname: QuorateCorporateCrlEnds
        exp_alerts:
          - exp_labels: {job: quorate, instance: east, severity: critical}
            exp_annotations:
              summary: "east: a corporate CRL expires soon or is unusable"
              description: >-
                Without it, proxies reject every peer. "quorate status" names the CA.
              runbook_url: file:///usr/share/doc/quorate/docs/runbooks/corporate-ca.md#a-crl-is-about-to-expire-or-cannot-be-fetched
      - eval_time: 6m
        alertname: QuorateCorporateCrlFetchFailing
        exp_alerts:
          - exp_labels: {job: quorate, instance: east, severity: warning}
            exp_annotations:
              summary: "east: no node can fetch a corporate CRL"
              description: >-
                A revocation would go unnoticed, and the last CRL will expire. "quorate status"
                shows the error.
              runbook_url: file:///usr/share/doc/quorate/docs/runbooks/corporate-ca.md#a-crl-is-about-to-expire-or-cannot-be-fetched
      - {eval_time: 7m, alertname: QuorateChainRejected}
      - eval_time: 8m
        alertname: QuorateChainRejected
        exp_alerts:
          - exp_labels: {job: quorate, instance: east, severity: critical}
            exp_annotations:
              summary: "east: proxies reject a certificate chain that is in use"
              description: >-
                "quorate status" names the proxy, the CA and the cause.
              runbook_url: file:///usr/share/doc/quorate/docs/runbooks/corporate-ca.md#proxies-reject-a-chain
      - {eval_time: 7m, alertname: QuorateCorporateCrlLarge}
      - eval_time: 8m
        alertname: QuorateCorporateCrlLarge
        exp_alerts:
          - exp_labels: {job: quorate, instance: east, severity: warning}
            exp_annotations:
              summary: "east: a corporate CRL is near or above the size limit"
              description: >-
                Proxies get no larger CRL, and reject every peer when the last one expires.
              runbook_url: file:///usr/share/doc/quorate/docs/runbooks/corporate-ca.md#a-crl-is-too-large
      - eval_time: 8m
        alertname: QuorateCorporateRevoked
        exp_alerts:
          - exp_labels: {job: quorate, instance: east, severity: critical}
            exp_annotations:
              summary: "east: the corporate CA has revoked this trust domain"
              description: >-
                If the corporate root is the trust anchor, nothing is issued and proxies reject the
                mesh.
              runbook_url: file:///usr/share/doc/quorate/docs/runbooks/corporate-ca.md#the-corporate-ca-has-revoked-us

  # One trust domain's targets fail and then vanish. The change does not restart the wait, and the
  # healthy second trust domain does not mask it.
  - interval: 1m
    input_series:
      - {series: 'up{job="quorate", instance="east"}', values: 1 0 0 stale}
      - {series: 'up{job="quorate-lab", instance="lab"}', values: 1x10}
    alert_rule_test:
      - {eval_time: 2m, alertname: QuorateAllNodesDown}
      - eval_time: 3m
        alertname: QuorateAllNodesDown
        exp_alerts:
          - exp_labels: {job: quorate, severity: critical}
            exp_annotations: &all_down
              summary: "quorate: no node is up"
              description: >-
                Every node that this Prometheus scrapes is down, or has vanished from service
                discovery. Unless nodes elsewhere have a quorum, nothing is issued and new pods
                cannot start.
              runbook_url: file:///usr/share/doc/quorate/docs/runbooks/cluster-outage.md#no-node-is-up

  # One node's word is enough, and there is no wait. A second action is a new alert, and the alert
  # ends once no node reports an action.
  - interval: 1m
    input_series:
      - series: 'quorate_unacknowledged_action_newest_index{job="quorate", instance="east"}'
        values: 0 42 42 123456789 0 0
      - series: 'quorate_unacknowledged_action_newest_index{job="quorate", instance="west"}'
        values: 0 0 42 42 123456789 0
      - series: 'quorate_unacknowledged_action_newest_index{job="quorate-lab", instance="lab"}'
        values: 0x5
    alert_rule_test:
      - {eval_time: 0m, alertname: QuorateUnacknowledgedAction}
      - eval_time: 1m
        alertname: QuorateUnacknowledgedAction
        exp_alerts:
          - exp_labels: {job: quorate, index: "42", severity: critical}
            exp_annotations:
              summary: "quorate: log entry 42 is not acknowledged"
              description: &unacknowledged >-
                The root key has acted alone, or a signature count was lowered. Another
                administrator must review it; "quorate status" lists every such action.
              runbook_url: file:///usr/share/doc/quorate/docs/runbooks/unacknowledged-action.md#diagnosis
      - eval_time: 3m
        alertname: QuorateUnacknowledgedAction
        exp_alerts:
          - exp_labels: {job: quorate, index: "123456789", severity: critical}
            exp_annotations:
              summary: "quorate: log entry 123456789 is not acknowledged"
              description: *unacknowledged
              runbook_url: file:///usr/share/doc/quorate/docs/runbooks/unacknowledged-action.md#diagnosis
      - {eval_time: 5m, alertname: QuorateUnacknowledgedAction}

  # Prometheus has never seen a node, or has lost its own data.
  - interval: 1m
    input_series:
      - {series: 'up{job="prometheus", instance="localhost"}', values: 1x10}
    alert_rule_test:
      - eval_time: 3m
        alertname: QuorateAllNodesDown
        exp_alerts:
          - {exp_labels: {severity: critical}, exp_annotations: *all_down}

  # On an idle node, one failed request and one slow sync page nobody.
  - interval: 1m
    input_series:
      - {series: 'up{job="quorate", instance="east"}', values: 1x30}
      - {series: 'quorate_issue_unknown_total{job="quorate", instance="east"}', values: 0x4 1x25}
      - {series: 'quorate_issue_total{job="quorate", instance="east"}', values: 7x30}
      - {series: 'quorate_log_sync_duration_seconds_bucket{job="quorate", instance="east", le="1"}', values: 9x30}
      - {series: 'quorate_log_sync_duration_seconds_bucket{job="quorate", instance="east", le="+Inf"}', values: 9x4 10x25}
    promql_expr_test:
      - expr: max_over_time(ALERTS{alertname=~"Quorate(IssuanceStopped|DiskSlow)", alertstate="firing"}[1h])
        eval_time: 30m

  # A deny policy cannot be written: briefly in east, and for ten minutes in west.
  - interval: 1m
    input_series:
      - {series: 'quorate_deny_rules_alarm{job="quorate", instance="east"}', values: 0x3 1x3 0x5}
      - {series: 'quorate_deny_rules_alarm{job="quorate", instance="west"}', values: 0 1x9 0x2}
    alert_rule_test:
      - {eval_time: 5m, alertname: QuorateDenyRules}
      - eval_time: 6m
        alertname: QuorateDenyRules
        exp_alerts:
          - exp_labels: {job: quorate, instance: west, severity: warning}
            exp_annotations:
              summary: "west has a problem with Istio's deny rules"
              description: >-
                A block may not take effect at once. "quorate status" gives the cause.
              runbook_url: file:///usr/share/doc/quorate/docs/runbooks/health-checks.md#deny-rules
      - {eval_time: 11m, alertname: QuorateDenyRules}
