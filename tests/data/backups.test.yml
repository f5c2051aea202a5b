# promtool test rules: the alerts about backups, which take days. Each step is five minutes.
rule_files: [quorate.rules.yml]
evaluation_interval: 5m
tests:
  # One trust domain saved a backup after an hour, which its newest node has not heard of. The
  # other has never saved one.
  - interval: 5m
    input_series:
      - {series: 'quorate_backup_last_success_timestamp_seconds{job="quorate", instance="east"}', values: 0x11 3600x570}
      - {series: 'quorate_backup_last_success_timestamp_seconds{job="quorate", instance="west"}', values: 0x580}
      - {series: 'quorate_backup_last_success_timestamp_seconds{job="quorate-lab", instance="lab"}', values: 0x580}
    alert_rule_test:
      - {eval_time: 37h, alertname: QuorateBackupOld}
      - {eval_time: 47h, alertname: QuorateNoBackup}
      - eval_time: 38h
        alertname: QuorateBackupOld
        exp_alerts:
          - exp_labels: {job: quorate, severity: warning}
            exp_annotations:
              summary: "quorate: the newest backup is 1d 13h 0m 0s old"
              description: A restore would lose every later revocation. Check the backup job, and save one by hand.
              runbook_url: file:///usr/share/doc/quorate/docs/how-to/back-up-and-restore.md#monitor-backups
      - eval_time: 48h
        alertname: QuorateNoBackup
        exp_alerts:
          - exp_labels: {job: quorate-lab, severity: warning}
            exp_annotations:
              summary: "quorate-lab: no backup has been saved"
              description: If every disk is lost, so is the log. Schedule backups.
              runbook_url: file:///usr/share/doc/quorate/docs/how-to/back-up-and-restore.md#monitor-backups
