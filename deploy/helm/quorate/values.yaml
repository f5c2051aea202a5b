# This chart installs one quorate node.  trustDomain and cluster are required.
# Use the same name and namespace in every cluster, so that workloads everywhere
# reach their node at NAME.NAMESPACE.svc.
# As a subchart, it also accepts `enabled`, for a `condition` in the parent's Chart.yaml.

# The SPIFFE trust domain, such as corp.example.  It must be the same in every cluster.
trustDomain:
# This cluster's name in the trust domain: a DNS label, such as east.
cluster:
# The host name or IP address at which other clusters reach this node.  Default: the
# address of the Service's load balancer.  After a change, run
# `quorate member set-address --kube-context CONTEXT`.
address: ""
# Install a witness node, which votes and stores the log but issues no certificates.
# Two clusters need one at a third site to keep a quorum after the loss of either.
witness: false
# How long a node without a quorum keeps issuing, such as 72h.  Operators sign the policy, so this
# is only the default of "quorate init --kube-context".  To change the window afterward, run
# "quorate policy set --offline-window".
offlineWindow: ""
# Let the node fill istiod's Secret istiod-tls.  Set it to false in a cluster without an istiod,
# such as the remote of a primary-remote mesh.  The node then has no access to that Secret.
istiod: true
# Serve enrollment protocols only, as beside istio-csr.  The node then writes none of
# Istio's ConfigMaps and Secrets, and the cluster's mesh gets no CRLs from it.
protocolsOnly: false
# Istio ambient mode: let each ztunnel request certificates for the pods on its own machine.
ambient: false
# The namespace of the service account ztunnel.  Default: istio-system, or kube-system
# with `openshift`.
ztunnelNamespace: ""
# Let OpenShift assign the pod's user and group IDs.  It cannot change after the first
# install, because only the user that created the node's keys can read them.
openshift: false
# Let the node create TokenReviews.  `quorate cluster set-jwks --token-check review` needs this.
tokenReview: false
denyRules:
  # Let the node turn blocks into Istio deny rules; see docs/how-to/deny-rules.md.
  # This needs Kubernetes 1.30.
  enabled: false
  # Istio's root namespace, which must exist.
  namespace: istio-system
# Create the service account NAME-reader, with which other clusters' nodes stand in for this one.
# It may read pods with `ambient`, create TokenReviews with `tokenReview`, and write `denyRules`.
remoteReader: false
# The other clusters for which this node stands in, by their names in the trust domain; see
# docs/how-to/ambient.md.  For example:
#   west:
#     secretName: istio-remote-secret-west  # in this namespace; it may be created later
#     key: west                  # of the kubeconfig in that Secret.  Default: the cluster's name
#     ambient: true              # Default: the value above
#     ztunnelNamespace: ztunnel  # Default: the same as in this cluster
#     denyRules: true            # write its deny rules too.  Default: false
remoteClusters: {}
# The namespaces that get the ConfigMaps with roots and CRLs: copy istiod's
# meshConfig.discoverySelectors here.  Default: all that istiod would write to.
discoverySelectors: []
# Namespaces in which the ConfigMaps are neither created nor updated, such as
# [kube-system, "gke-*"].
excludeNamespaces: []
# Other node.yaml settings (man 5 quorate-node.yaml), such as {log: {level: debug}}.
# The chart adds NAME.NAMESPACE.svc to api_addresses; a change there also needs
# `quorate member set-address`.  Any other list replaces the chart's.
config: {}
# A Secret to mount at /etc/quorate-files, for settings that name a file, such as outside.roots.
filesFrom: ""
# A Secret with HTTPS_PROXY, HTTP_PROXY or NO_PROXY for the node; see docs/how-to/network.md.
proxyFrom: ""

# The key that encrypts the node's private keys; see docs/how-to/seal-key.md.
# Default: the node keeps it on its volume, so a copy of the volume contains them.
sealKey:
  # A Secret in this namespace.  The chart does not create it.
  secretName: ""
  # Or any volume source, such as {csi: {driver: secrets-store.csi.k8s.io, ...}}.
  volume: {}
  # The entry or file with the key.  Default: key
  key: ""
  # During a rotation, the one with the former key.
  previousKey: ""
  # Go back to a key on the volume, as releases before 1.2 need it.
  moveToVolume: false

# The name and the namespace of the objects.  Default: those of the release.  Neither can
# change after the first install: the node would start again on a new, empty volume.
# Pass them to quorate as --kube-release and --kube-namespace.
fullnameOverride: ""
namespaceOverride: ""

image:
  # The repository of the image that `make image` builds.
  repository: localhost/quorate
  # Default: the chart's version.
  tag: ""
  # Pin the image, as sha256:HEX.  The tag is then ignored, so set a new digest at each upgrade.
  digest: ""
  # Always, IfNotPresent or Never.  Default: Kubernetes' choice for the tag.
  pullPolicy: ""
# Registry credentials, as [{name: NAME}].
imagePullSecrets: []

service:
  # LoadBalancer or NodePort.  With NodePort, set `address` to a machine of this cluster.
  type: LoadBalancer
  # Annotations for the load balancer, such as {metallb.io/address-pool: NAME}.
  annotations: {}
  # The load balancer implementation, if the cluster has several.
  loadBalancerClass: ""
  # A fixed address, if the load balancer supports this field.  MetalLB also has an annotation.
  loadBalancerIP: ""
  # The CIDR ranges that may connect to the load balancer.  Default: all.  Include the
  # operators, and the other clusters' nodes and workloads, which fail over to this node.
  loadBalancerSourceRanges: []
  # Local preserves client addresses, but only the machine that runs the pod answers.
  externalTrafficPolicy: Cluster
  # [IPv4], [IPv6], or both with the primary family first.  Default: the cluster's
  # primary family, which must then be IPv4.
  ipFamilies: []

# The ports that the node listens on and other clusters connect to.  A change of https or
# mesh needs `quorate member set-address`.  Workloads fail over to another cluster's node
# only if the ports are the same there.
# Defaults: grpc 8443, https 8444, http 8080, mesh 7700; with NodePort 30443, 30444, 30080, 30700.
# `mesh` is the peer transport between nodes.  It also uses the next port, for snapshots.
ports: {}

# SPIFFE bundle endpoints for other trust domains; see docs/how-to/federation.md.
# They get the Service NAME-federation, which leads to nothing else.
federation:
  # The name or address at which other trust domains reach that Service.  Required.
  host: ""
  # Serve the profile https_spiffe, on port 8445 (30445 with NodePort).
  spiffe: false
  # A TLS Secret in this namespace with a certificate for `host`: serve the profile
  # https_web, on port 8446 (30446 with NodePort).  It may be created later.
  webSecretName: ""
  # As in `service`, whose other settings apply too.
  annotations: {}
  loadBalancerIP: ""
  # Default: those of `service`.  [0.0.0.0/0] admits every IPv4 address.
  loadBalancerSourceRanges: []

storage:
  # The volume size.  This value cannot change after the first install; to enlarge the claim,
  # see docs/runbooks/disk-full.md.  Allow twice the size of the state, for when the node
  # fetches a snapshot.  docs/reference/performance.md gives the disk use per certificate.
  # For a state above 15 GiB, also raise config.store.map_size.
  size: 10Gi
  # Default: the cluster's default storage class; "-": none.  It cannot change after the
  # first install.
  className: ""

# Each connection takes about 45 KiB, so 2,000 connected workloads use most of this memory.
# Read docs/concepts/sizing.md before you set limits.
resources:
  requests:
    cpu: 50m
    memory: 128Mi

# Create a NetworkPolicy that allows ingress only to the node's ports (metrics only from
# this cluster), and allows all egress.
networkPolicy: true
# For the PodDisruptionBudget of the single pod.  0 blocks draining its machine until you
# delete the pod by hand.
maxUnavailable: 1

serviceMonitor:
  # Create a ServiceMonitor.  This needs the Prometheus Operator's CRDs.
  enabled: false
  # The labels by which Prometheus selects it, such as {release: prometheus}.
  labels: {}

prometheusRule:
  # Create a PrometheusRule with the alerts for this node (docs/how-to/monitor.md).
  enabled: false
  # The labels by which Prometheus selects it, such as {release: prometheus}.
  labels: {}
  # Where you publish the directory docs; each alert's runbook_url starts with it.
  # Default: the packages' copy, file:///usr/share/doc/quorate/docs.
  runbookBaseURL: ""
  # The Prometheus job that scrapes the node.  Default: that of the ServiceMonitor.
  job: ""

dashboard:
  # Create a ConfigMap with the Grafana dashboard, for Grafana's sidecar.
  enabled: false
  # The labels by which the sidecar selects it.  Default: {grafana_dashboard: "1"}.
  labels: {}
  annotations: {}
  # A namespace that the sidecar watches.  Default: that of the other objects.
  namespace: ""

log:
  # text, or json for one JSON object per line.
  format: text

backup:
  # Create a CronJob that saves verified backups; see docs/how-to/back-up-and-restore.md.
  enabled: false
  # A Secret in this namespace with the files of an auditor's operator directory.
  secretName: ""
  # A PersistentVolumeClaim in this namespace for the files.  The chart does not create it.
  claimName: ""
  # When to run, in the time zone of the cluster's controller manager.
  schedule: "17 2 * * *"
  # How many backups to keep.  Older ones are deleted after a new one is saved.
  keep: 7
  resources:
    requests:
      cpu: 50m
      memory: 64Mi

# Under GitOps, `quorate apply` sets this, and sees by it that the other values have arrived.
valuesDigest: ""

# Standard pod settings.  All but podAnnotations also apply to the backup job.
podLabels: {}
podAnnotations: {}
nodeSelector: {}
tolerations: []
affinity: {}
priorityClassName: ""
