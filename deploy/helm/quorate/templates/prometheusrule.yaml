{{- $values := .Values.prometheusRule | default dict }}
{{- if $values.enabled }}
{{- /* The Prometheus Operator names a ServiceMonitor's job after its Service. */}}
{{- $scope := printf "job=\"%s-metrics\",namespace=%q" (include "quorate.name" .) (include "quorate.namespace" .) }}
{{- if $values.job }}
{{- $scope = printf "job=%q" $values.job }}
{{- else if not .Values.serviceMonitor.enabled }}
{{- fail "prometheusRule.enabled: nothing scrapes the node; set serviceMonitor.enabled=true, or set prometheusRule.job to the job of your own scrape configuration" }}
{{- end }}
{{- $rules := .Files.Get "files/quorate.rules.yml" | fromYaml }}
{{- range $rules.groups }}
{{- range .rules }}
{{- /* Every selector gets the scope, so that releases which share a Prometheus do not
repeat or mask each other's alerts. */}}
{{- $expr := regexReplaceAll "\\b(quorate_[a-z_]+)\\{" .expr "${1}{SCOPE," }}
{{- $expr = regexReplaceAll "\\b(quorate_[a-z_]+)([^a-z_{]|$)" $expr "${1}{SCOPE}${2}" }}
{{- $_ := set . "expr" ($expr | replace "job=~\"quorate.*\"" "SCOPE" | replace "SCOPE" $scope) }}
{{- /* An AlertmanagerConfig routes only the alerts that have its namespace as a label. */}}
{{- $_ = set .labels "namespace" (include "quorate.namespace" $) }}
{{- if $values.runbookBaseURL }}
{{- $_ = set .annotations "runbook_url" (replace "file:///usr/share/doc/quorate/docs" (trimSuffix "/" $values.runbookBaseURL) .annotations.runbook_url) }}
{{- end }}
{{- end }}
{{- end }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "quorate.name" . }}
  namespace: {{ include "quorate.namespace" . | quote }}
  labels: {{- merge (dict) ($values.labels | default dict) (include "quorate.labels" . | fromYaml) | toYaml | nindent 4 }}
spec: {{- toYaml $rules | nindent 2 }}
{{- end }}
