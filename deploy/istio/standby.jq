# Turns `kubectl get istio-io -A -o json` into objects that another cluster accepts
# (docs/runbooks/primary-lost.md).
#
# Their namespaces come first, by name only.  Apply the output with --server-side
# and a field manager of its own, so that existing namespaces keep their labels.

# Each node writes its own deny rules.  They are left out, except with `--argjson all true`.
def is_written_by_node:
  .kind == "AuthorizationPolicy" and .metadata.namespace == "istio-system" and
  (.metadata.name | IN("quorate-deny", "quorate-deny-waypoints"));
[
  .items[]
  | select($ARGS.named.all or (is_written_by_node | not))
  | {apiVersion, kind, spec: (.spec // {}), metadata: (.metadata | {
      name, namespace,
      labels: (.labels + {"quorate.io/standby": "copy"}),
      annotations: (.annotations // {} | del(.["kubectl.kubernetes.io/last-applied-configuration"]))
    })}
]
# Not a List, for which kubectl would download the cluster's whole OpenAPI schema.
| (map(.metadata.namespace) | unique[] | {apiVersion: "v1", kind: "Namespace", metadata: {name: .}}), .[]
