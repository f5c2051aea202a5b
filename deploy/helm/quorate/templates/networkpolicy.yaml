{{- if .Values.networkPolicy }}
{{- $ports := include "quorate.ports" . | fromYaml }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {{- include "quorate.metadata" . | nindent 2 }}
spec:
  podSelector:
    matchLabels: {{- include "quorate.selector" . | nindent 6 }}
  policyTypes: [Ingress, Egress]
  ingress:
  # Open to all sources: the chart does not know the other clusters' addresses.
  - ports:
    {{- range $port := list $ports.grpc $ports.https $ports.http $ports.mesh (add (int $ports.mesh) 1) }}
    - port: {{ $port }}
    {{- end }}
    {{- range include "quorate.federationPorts" . | fromYaml }}
    - port: {{ . }}
    {{- end }}
  - ports:
    - port: metrics
    from:
    - namespaceSelector: {}
  # Allow all egress, because the ports of API servers, DNS servers and peers vary.
  # The rule is needed in namespaces that deny egress by default.
  egress:
  - {}
{{- end }}
