{{- $ports := include "quorate.federationPorts" . | fromYaml }}
{{- if $ports }}
# The Service for other trust domains.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "quorate.name" . }}-federation
  namespace: {{ include "quorate.namespace" . | quote }}
  labels: {{- include "quorate.labels" . | nindent 4 }}
  {{- with .Values.federation.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector: {{- include "quorate.selector" . | nindent 4 }}
  externalTrafficPolicy: {{ .Values.service.externalTrafficPolicy }}
  {{- with .Values.service.loadBalancerClass }}
  loadBalancerClass: {{ . }}
  {{- end }}
  {{- with .Values.federation.loadBalancerIP }}
  loadBalancerIP: {{ . | quote }}
  {{- end }}
  {{- with .Values.federation.loadBalancerSourceRanges | default .Values.service.loadBalancerSourceRanges }}
  loadBalancerSourceRanges: {{- toYaml . | nindent 2 }}
  {{- end }}
  {{- include "quorate.families" . | nindent 2 }}
  ports:
  {{- range $name, $port := $ports }}
  - name: https-{{ $name }}
    port: {{ $port }}
    {{- if eq $.Values.service.type "NodePort" }}
    nodePort: {{ $port }}
    {{- end }}
  {{- end }}
{{- end }}
