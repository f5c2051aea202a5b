{{- if (.Values.backup).enabled }}
{{- $backup := .Values.backup }}
{{- if not $backup.secretName }}
{{- fail "backup.enabled requires backup.secretName, a Secret with an auditor's operator directory: see docs/how-to/back-up-and-restore.md" }}
{{- else if not $backup.claimName }}
{{- fail "backup.enabled requires backup.claimName, a PersistentVolumeClaim for the files: see docs/how-to/back-up-and-restore.md" }}
{{- else if eq $backup.claimName (printf "data-%s-0" (include "quorate.name" .)) }}
{{- fail (printf "backup.claimName %s is the node's own volume, which holds its keys: create another claim" $backup.claimName) }}
{{- end }}
{{- /* A CronJob's name has at most 52 characters. */}}
{{- $name := printf "%s-backup" (include "quorate.name" . | trunc 45 | trimSuffix "-") }}
{{- /* Not the node's name label: its Services and its disruption budget select by that. */}}
{{- $selector := include "quorate.selector" . | fromYaml | merge (dict "app.kubernetes.io/name" "quorate-backup") }}
{{- $labels := merge (dict) $selector (include "quorate.podLabels" . | fromYaml) (.Values.podLabels | default dict) }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ $name }}
  namespace: {{ include "quorate.namespace" . | quote }}
  labels: {{- include "quorate.labels" . | nindent 4 }}
spec:
  # The defaults are repeated for `helm upgrade --reuse-values` from a chart without them.
  schedule: {{ $backup.schedule | default "17 2 * * *" | quote }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 4
      # A pod that never starts must not block the later backups.
      activeDeadlineSeconds: 21600
      template:
        metadata:
          labels: {{- toYaml $labels | nindent 12 }}
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          enableServiceLinks: false
          securityContext: {{- include "quorate.podSecurity" . | nindent 12 }}
          containers:
          - name: backup
            {{- include "quorate.image" . | nindent 12 }}
            command:
            - quorate
            - snapshot
            - save
            - /backups
            - --keep
            - {{ $backup.keep | default 7 | int | quote }}
            - --identity
            - /etc/quorate-auditor
            - --read-only-identity
            - --server
            - {{ include "quorate.host" . }}:8444
            terminationMessagePolicy: FallbackToLogsOnError
            securityContext: {{- include "quorate.containerSecurity" . | nindent 14 }}
            {{- with dig "resources" (dict "requests" (dict "cpu" "50m" "memory" "64Mi")) $backup }}
            resources: {{- toYaml . | nindent 14 }}
            {{- end }}
            volumeMounts:
            - name: backups
              mountPath: /backups
            - name: auditor
              mountPath: /etc/quorate-auditor
              readOnly: true
          volumes:
          - name: backups
            persistentVolumeClaim:
              claimName: {{ $backup.claimName | quote }}
          - name: auditor
            secret:
              secretName: {{ $backup.secretName | quote }}
              defaultMode: 288 # 0440: root owns the files, and the pod's fsGroup reads them
              items:
              {{- range list "operator.key" "operator.pem" "root.pem" "trust-domain" }}
              - key: {{ . }}
                path: {{ . }}
              {{- end }}
          {{- range $key := list "imagePullSecrets" "nodeSelector" "tolerations" "affinity" "priorityClassName" }}
          {{- with index $.Values $key }}
          {{ $key }}: {{- toYaml . | nindent 12 }}
          {{- end }}
          {{- end }}
{{- if .Values.networkPolicy }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
  namespace: {{ include "quorate.namespace" . | quote }}
  labels: {{- include "quorate.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- toYaml $selector | nindent 6 }}
  policyTypes: [Ingress, Egress]
  # No ingress.  All egress, as for the node: the ports of DNS servers vary, and the
  # Service leads to other clusters while this cluster's node is not ready.
  egress:
  - {}
{{- end }}
{{- end }}
