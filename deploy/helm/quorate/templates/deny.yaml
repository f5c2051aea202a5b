{{- if (.Values.denyRules).enabled }}
{{- $name := printf "%s-deny" (include "quorate.name" .) }}
{{- $namespace := include "quorate.denyNamespace" . }}
{{- $policies := include "quorate.denyPolicies" (list . .Values.ambient) }}
# The node creates the AuthorizationPolicies itself, so that neither an upgrade nor a
# GitOps sync can reset their rules.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  namespace: {{ $namespace | quote }}
  labels: {{- include "quorate.labels" . | nindent 4 }}
rules:
- apiGroups: [security.istio.io]
  resources: [authorizationpolicies]
  resourceNames: {{ $policies }}
  verbs: [list, watch, update, patch, create] # with names, create allows only server-side apply
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  namespace: {{ $namespace | quote }}
  labels: {{- include "quorate.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}
subjects:
- kind: ServiceAccount
  name: {{ include "quorate.name" . }}
  namespace: {{ include "quorate.namespace" . | quote }}
{{- if .Values.remoteReader }}
- kind: ServiceAccount
  name: {{ include "quorate.name" . }}-reader
  namespace: {{ include "quorate.namespace" . | quote }}
{{- end }}
---
# A compromised node could otherwise allow what the mesh's own policies do not.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}
  labels: {{- include "quorate.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    namespaceSelector:
      matchLabels:
        kubernetes.io/metadata.name: {{ $namespace | quote }}
    resourceRules:
    - apiGroups: [security.istio.io]
      apiVersions: ["*"]
      resources: [authorizationpolicies]
      resourceNames: {{ $policies }}
      operations: [CREATE, UPDATE]
  validations:
  - expression: has(object.spec) && has(object.spec.action) && object.spec.action == 'DENY'
    message: quorate's policies must have the action DENY
  # A rule that Envoy rejects would stop the updates of all other policies.
  - expression: >-
      object.spec.rules.all(r, dyn(r).size() == 1 && r.from.all(f, dyn(f.source).size() == 1 &&
      f.source.principals.all(p, p.matches('^[a-z0-9._-]+/ns/[a-z0-9-]+/sa/([a-z0-9.-]+|[*])$'))))
    message: quorate's policies may only list principals
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}
  labels: {{- include "quorate.labels" . | nindent 4 }}
spec:
  policyName: {{ $name }}
  validationActions: [Deny]
{{- end }}
