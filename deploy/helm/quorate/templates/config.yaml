{{- /* A LabelSelector as kubectl takes it.  Empty: it matches everything. */}}
{{- define "quorate.selectorText" -}}
{{- $all := list }}
{{- range $key, $value := .matchLabels }}
{{- $all = append $all (printf "%s=%s" $key $value) }}
{{- end }}
{{- range .matchExpressions }}
{{- $isSet := has .operator (list "In" "NotIn") }}
{{- if eq $isSet (empty .values) }}
{{- fail (printf "discoverySelectors: the operator %s for the key %s %s" .operator .key (ternary "requires values" "takes no values" $isSet)) }}
{{- else if $isSet }}
{{- $all = append $all (printf "%s %s (%s)" .key (lower .operator) (join "," .values)) }}
{{- else }}
{{- $all = append $all (printf "%s%s" (eq .operator "Exists" | ternary "" "!") .key) }}
{{- end }}
{{- end }}
{{- $text := join "," $all }}
{{- if gt (len $text) 4095 }}
{{- fail "discoverySelectors: a selector is longer than 4095 characters; split its values among several selectors" }}
{{- end }}
{{- $text }}
{{- end -}}

{{- define "quorate.node" -}}
{{- include "quorate.check" . -}}
trust_domain: {{ .Values.trustDomain | quote }}
cluster: {{ .Values.cluster | quote }}
listen: {{ has "IPv6" .Values.service.ipFamilies | ternary "::" "0.0.0.0" | quote }}
{{- with .Values.address }}
advertise: {{ . | quote }}
{{- end }}
{{- if .Values.witness }}
role: witness
{{- end }}
# The Service's name comes last, because other clusters connect to the first entry.
api_addresses: {{ append ((.Values.config).api_addresses | default list) (include "quorate.host" .) | uniq | toJson }}
ports: {{- include "quorate.ports" . | nindent 2 }}
{{- if include "quorate.sealVolume" . }}
{{- $seal := .Values.sealKey }}
{{- $file := printf "/run/quorate-seal/%s" ($seal.key | default "key") }}
seal_key:
  {{- if $seal.moveToVolume }}
  previous_file: {{ quote $file }}
  {{- else }}
  file: {{ quote $file }}
  {{- with $seal.previousKey }}
  previous_file: {{ printf "/run/quorate-seal/%s" . | quote }}
  {{- end }}
  {{- end }}
{{- end }}
{{- with include "quorate.federationPorts" . | fromYaml }}
federation:
  host: {{ $.Values.federation.host | lower | quote }}
  {{- range $name, $port := . }}
  {{ $name }}_port: {{ $port }}
  {{- end }}
  {{- if .web }}
  web_dir: /etc/quorate-web
  {{- end }}
{{- end }}
kubernetes:
  server: pod
  identity: {{ include "quorate.identity" . }}
  load_balancer: {{ include "quorate.name" . }}-clusters
  service: {{ include "quorate.name" . }}
  {{- if eq (toString .Values.istiod) "false" }}
  istiod: false
  {{- end }}
  {{- if .Values.protocolsOnly }}
  protocols_only: true
  {{- end }}
  {{- if .Values.ambient }}
  node_agents: [{{ include "quorate.ztunnelNamespace" . }}/ztunnel]
  {{- end }}
  {{- with .Values.remoteClusters }}
  remote_clusters: {{ keys . | sortAlpha | toJson }}
  remote_kubeconfigs: /etc/quorate-remote
  {{- $agents := list }}
  {{- range $name, $remote := . }}
  {{- if dig "ambient" $.Values.ambient $remote }}
  {{- $agents = append $agents (printf "%s/%s/ztunnel" $name ($remote.ztunnelNamespace | default (include "quorate.ztunnelNamespace" $))) }}
  {{- end }}
  {{- end }}
  remote_node_agents: {{ toJson $agents }}
  {{- end }}
  {{- $policies := list }}
  {{- $own := dict .Values.cluster (dict "denyRules" (.Values.denyRules).enabled) }}
  {{- range $name, $cluster := merge $own (.Values.remoteClusters | default dict) }}
  {{- if $cluster.denyRules }}
  {{- range include "quorate.denyPolicies" (list $ (dig "ambient" $.Values.ambient $cluster)) | fromJsonArray }}
  {{- $policies = append $policies (printf "%s/%s/%s" $name (include "quorate.denyNamespace" $) .) }}
  {{- end }}
  {{- end }}
  {{- end }}
  {{- with $policies }}
  deny_policies: {{ toJson . }}
  {{- end }}
  {{- $selectors := list }}
  {{- range .Values.discoverySelectors }}
  {{- $selectors = append $selectors (include "quorate.selectorText" .) }}
  {{- end }}
  {{- if and $selectors (not (has "" $selectors)) }}
  namespace_selectors: {{ toJson $selectors }}
  {{- end }}
  {{- with .Values.excludeNamespaces }}
  exclude_namespaces: {{ toJson . }}
  {{- end }}
{{- if eq (toString (.Values.log).format) "json" }}
log:
  format: json
{{- end }}
stop:
  wait_ms: 85000 # below terminationGracePeriodSeconds (90)
{{- end -}}

apiVersion: v1
kind: ConfigMap
metadata: {{- include "quorate.metadata" . | nindent 2 }}
data:
  {{- with .Values.offlineWindow }}
  offline-window: {{ . | quote }}
  {{- end }}
  join-request: secret # where `quorate issuer approve` can read it
  node.yaml: |
    {{- mustMergeOverwrite (include "quorate.node" . | fromYaml) (omit (.Values.config | default dict) "api_addresses") | toYaml | nindent 4 }}
