# Turns `kubectl get istio-io -A -o json` into objects that another cluster accepts
# (docs/runbooks/primary-lost.md).
#
# Their namespaces come first, by name only.  Apply the output with --server-side
# and a field manager of its own, so that existing namespaces keep their labels.
[
  .items[]
  # Each node writes its own deny rules, which always have this placeholder.
  | select(any(.spec.rules[]?.from[]?.source.principals[]?; endswith("/ns/-/sa/-")) | not)
  | {apiVersion, kind, spec: (.spec // {}), metadata: (.metadata | {
      name, namespace,
      labels: (.labels + {"quorate.io/standby": "copy"}),
      annotations: (.annotations // {} | del(.["kubectl.kubernetes.io/last-applied-configuration"]))
    })}
]
# Not a List, for which kubectl would download the cluster's whole OpenAPI schema.
| (map(.metadata.namespace) | unique[] | {apiVersion: "v1", kind: "Namespace", metadata: {name: .}}), .[]
