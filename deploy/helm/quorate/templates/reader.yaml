{{- if .Values.remoteReader }}
{{- $name := printf "%s-reader" (include "quorate.name" .) }}
# The account with which other clusters' nodes ask this cluster's API server
# (remoteClusters in their charts). Unlike Istio's reader, it cannot read Secrets.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  namespace: {{ include "quorate.namespace" . | quote }}
  labels: {{- include "quorate.labels" . | nindent 4 }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}
  labels: {{- include "quorate.labels" . | nindent 4 }}
rules:
{{- if .Values.ambient }}
- apiGroups: [""]
  resources: [pods] # to check which pods share a machine with a ztunnel
  verbs: [get, list]
{{- end }}
{{- if .Values.tokenReview }}
- apiGroups: [authentication.k8s.io]
  resources: [tokenreviews]
  verbs: [create]
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $name }}
  labels: {{- include "quorate.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ $name }}
subjects:
- kind: ServiceAccount
  name: {{ $name }}
  namespace: {{ include "quorate.namespace" . | quote }}
{{- end }}
