# The node's permissions at the API server of its own cluster (kubernetes.server
# in node.yaml). If one is missing, the node reports which.
apiVersion: v1
kind: ServiceAccount
metadata: {{- include "quorate.metadata" . | nindent 2 }}
automountServiceAccountToken: false # the node's pod enables it explicitly
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- include "quorate.metadata" . | nindent 2 }}
rules:
- apiGroups: [""]
  resources: [secrets] # operators initialize or join the node through this Secret
  resourceNames: [{{ include "quorate.identity" . }}]
  verbs: [get, patch, delete]
- apiGroups: [""]
  resources: [services] # to read the load balancer's address
  resourceNames: [{{ include "quorate.name" . }}-clusters]
  verbs: [get]
- apiGroups: [discovery.k8s.io]
  resources: [endpointslices] # to send workloads to other nodes while this one is not ready
  resourceNames: [{{ include "quorate.name" . }}-others-ipv4, {{ include "quorate.name" . }}-others-ipv6]
  verbs: [patch]
- apiGroups: [discovery.k8s.io]
  resources: [endpointslices]
  verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- include "quorate.metadata" . | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ include "quorate.name" . }}
subjects:
- kind: ServiceAccount
  name: {{ include "quorate.name" . }}
  namespace: {{ include "quorate.namespace" . | quote }}
{{- if not .Values.witness }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {{- include "quorate.clusterMetadata" . | nindent 2 }}
rules:
{{- if not .Values.protocolsOnly }}
- apiGroups: [""]
  resources: [namespaces]
  verbs: [list, watch]
- apiGroups: [""]
  resources: [configmaps]
  resourceNames: [istio-ca-root-cert, istio-ca-crl]
  verbs: [list, watch, patch]
- apiGroups: [""]
  resources: [configmaps] # RBAC cannot restrict create by name
  verbs: [create]
{{- /* After helm upgrade --reuse-values from 1.0.0, the value is absent. */}}
{{- if ne (toString .Values.istiod) "false" }}
- apiGroups: [""]
  # istiod's TLS certificate. The node may not create the Secret: with create, it
  # could have any service-account token written to that Secret and read it.
  resources: [secrets]
  resourceNames: [istiod-tls]
  verbs: [list, watch, patch] # it watches the Secret to refill it after a GitOps sync
{{- end }}
{{- end }}
- apiGroups: [certificates.k8s.io]
  resources: [clustertrustbundles]
  resourceNames:
  - quorate.io:workload:roots
  {{- if not .Values.protocolsOnly }}
  - istio.io:istiod-ca:root-cert
  {{- end }}
  verbs: [patch] # every service account can already read them
- apiGroups: [certificates.k8s.io]
  resources: [clustertrustbundles]
  verbs: [create]
- apiGroups: [certificates.k8s.io]
  resources: [signers] # sign: pod certificates; attest: trust bundles
  resourceNames: [quorate.io/workload]
  verbs: [sign, attest]
{{- if not .Values.protocolsOnly }}
- apiGroups: [certificates.k8s.io]
  resources: [signers]
  resourceNames: [istio.io/istiod-ca]
  verbs: [attest]
{{- end }}
- apiGroups: [certificates.k8s.io]
  resources: [podcertificaterequests]
  verbs: [list, watch]
- apiGroups: [certificates.k8s.io]
  resources: [podcertificaterequests/status]
  verbs: [patch]
- apiGroups: [""]
  resources: [events] # to report why a pod certificate is pending
  verbs: [create]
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
metadata: {{- include "quorate.clusterMetadata" . | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ include "quorate.name" . }}
subjects:
- kind: ServiceAccount
  name: {{ include "quorate.name" . }}
  namespace: {{ include "quorate.namespace" . | quote }}
{{- end }}
