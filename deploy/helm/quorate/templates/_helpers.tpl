{{- /* The name of the objects.  `quorate --kube-release NAME` reads the ConfigMap NAME and
the pod NAME-0, and expects the Service NAME. */}}
{{- define "quorate.name" -}}
{{ .Values.fullnameOverride | default .Release.Name }}
{{- end }}

{{- define "quorate.namespace" -}}
{{ .Values.namespaceOverride | default .Release.Namespace }}
{{- end }}

{{- /* The name at which workloads reach the node. */}}
{{- define "quorate.host" -}}
{{ include "quorate.name" . }}.{{ include "quorate.namespace" . }}.svc
{{- end }}

{{- /* The Secret through which operators give the node its identity. */}}
{{- define "quorate.identity" -}}
{{ .Values.fullnameOverride | default "quorate" }}-identity
{{- end }}

{{- /* Istio's OpenShift profile expects ztunnel in kube-system. */}}
{{- define "quorate.ztunnelNamespace" -}}
{{ .Values.ztunnelNamespace | default (empty .Values.openshift | ternary "istio-system" "kube-system") }}
{{- end }}

{{- define "quorate.denyNamespace" -}}
{{ (.Values.denyRules).namespace | default "istio-system" }}
{{- end }}

{{- /* The names of a cluster's deny policies, in JSON.  It takes (list $ AMBIENT). */}}
{{- define "quorate.denyPolicies" -}}
{{- $name := include "quorate.name" (first .) -}}
["{{ $name }}-deny"{{ if last . }}, "{{ $name }}-deny-waypoints"{{ end }}]
{{- end }}

{{- /* A StatefulSet's selector is immutable, so existing releases must keep theirs.  The
third label separates the nodes of a parent chart that includes this chart twice. */}}
{{- define "quorate.selector" -}}
app.kubernetes.io/name: quorate
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- if ne (include "quorate.name" .) .Release.Name }}
quorate.io/name: {{ include "quorate.name" . | quote }}
{{- end }}
{{- end }}

{{- /* The pod stays out of the mesh: a sidecar or ztunnel would need a certificate from it. */}}
{{- define "quorate.podLabels" -}}
{{ include "quorate.selector" . }}
sidecar.istio.io/inject: "false"
istio.io/dataplane-mode: none
{{- end }}

{{- define "quorate.labels" -}}
{{ include "quorate.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{- define "quorate.clusterMetadata" -}}
name: {{ include "quorate.name" . }}
labels: {{- include "quorate.labels" . | nindent 2 }}
{{- end }}

{{- define "quorate.metadata" -}}
{{ include "quorate.clusterMetadata" . }}
namespace: {{ include "quorate.namespace" . | quote }}
{{- end }}

{{- define "quorate.families" -}}
{{- with .Values.service.ipFamilies -}}
ipFamilies: {{- toYaml . | nindent 2 }}
ipFamilyPolicy: {{ len . | eq 2 | ternary "RequireDualStack" "SingleStack" }}
{{- end }}
{{- end }}

{{- /* The name and number of each port that the node advertises. */}}
{{- define "quorate.ports" -}}
{{- $ports := dict "grpc" 8443 "https" 8444 "http" 8080 "mesh" 7700 }}
{{- if eq .Values.service.type "NodePort" }}
{{- $ports = dict "grpc" 30443 "https" 30444 "http" 30080 "mesh" 30700 }}
{{- end }}
{{- merge (deepCopy .Values.ports) $ports | toYaml }}
{{- end }}

{{- /* What the pods of the node and of the backup job share. */}}
{{- define "quorate.podSecurity" -}}
runAsNonRoot: true
{{- if not .Values.openshift }}
runAsUser: 65532
runAsGroup: 65532
fsGroup: 65532
{{- end }}
# "Always" would make the keys group-readable at each start.
fsGroupChangePolicy: OnRootMismatch
seccompProfile:
  type: RuntimeDefault
{{- end }}

{{- /* The source of the seal key's volume, or nothing.  The node itself reports a missing Secret. */}}
{{- define "quorate.sealVolume" -}}
{{- if (.Values.sealKey).secretName -}}
secret:
  secretName: {{ .Values.sealKey.secretName | quote }}
  defaultMode: 288 # 0440
  optional: true
{{- else if (.Values.sealKey).volume }}
{{- $source := deepCopy .Values.sealKey.volume }}
{{- /* The secrets-store driver refuses a source that is not read-only. */}}
{{- with $source.csi }}{{ $_ := set . "readOnly" true }}{{ end }}
{{- toYaml $source }}
{{- end }}
{{- end }}

{{- define "quorate.containerSecurity" -}}
allowPrivilegeEscalation: false
readOnlyRootFilesystem: true
capabilities:
  drop: [ALL]
{{- end }}

{{- define "quorate.image" -}}
{{- if .Values.image.digest -}}
image: {{ .Values.image.repository }}@{{ .Values.image.digest }}
{{- else -}}
image: {{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
{{- end }}
{{- with .Values.image.pullPolicy }}
imagePullPolicy: {{ . }}
{{- end }}
{{- end }}

{{- /* The port of each bundle endpoint that is enabled, as YAML. */}}
{{- define "quorate.federationPorts" -}}
{{- $first := eq .Values.service.type "NodePort" | ternary 30445 8445 }}
{{- if (.Values.federation).spiffe }}
spiffe: {{ ((.Values.config).federation).spiffe_port | default $first }}
{{- end }}
{{- if (.Values.federation).webSecretName }}
web: {{ ((.Values.config).federation).web_port | default (add $first 1) }}
{{- end }}
{{- end }}
