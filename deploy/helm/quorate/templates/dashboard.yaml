{{- $values := .Values.dashboard | default dict }}
{{- if $values.enabled }}
# Grafana's sidecar finds this ConfigMap by its label.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "quorate.name" . }}-dashboard
  namespace: {{ $values.namespace | default (include "quorate.namespace" .) | quote }}
  labels: {{- merge (dict) ($values.labels | default (dict "grafana_dashboard" "1")) (include "quorate.labels" . | fromYaml) | toYaml | nindent 4 }}
  {{- with $values.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
data:
  quorate.json: {{ .Files.Get "files/board.json" | quote }}
{{- end }}
