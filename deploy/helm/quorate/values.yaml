# One node of a trust domain, for the cluster that it is installed in.  The
# first two values are needed.  Give release and namespace the same names in
# every cluster: workloads everywhere then reach their node as quorate.NAMESPACE.svc.

# SPIFFE trust domain, the same in every cluster, such as corp.example.
trustDomain:
# This cluster's name in the trust domain, a DNS label such as east.
cluster:
# Name or IP address under which other clusters reach this node; left out, that of the Service's load balancer.  Fixed once the node is approved.
address: ""
# A node that votes and keeps the log but issues nothing, for a third place beside two clusters.
witness: false
# Istio's ambient mode: its ztunnels, in istio-system, may ask for the pods on their own machine.
ambient: false
# For `quorate cluster set-jwks --token-check review`: this cluster's API server is asked about each token.
tokenReview: false
# Any other key of node.yaml (man 5 quorate-node.yaml), such as {log: {level: debug}}.
config: {}
# A Secret with files that those keys name, such as outside.roots; it is mounted at /etc/quorate-files.
filesFrom: ""

image:
  # Where the cluster finds the image that `make image` made.
  repository: localhost/quorate
  # Left out, the chart's own version.
  tag: ""
# Secrets for the registry, as [{name: NAME}].
imagePullSecrets: []

service:
  # LoadBalancer, or NodePort: then `address` is needed, that of a machine of this cluster.
  type: LoadBalancer
  # For the load balancer, such as {metallb.io/address-pool: NAME}.
  annotations: {}
  # Which load balancer answers, where a cluster has several.
  loadBalancerClass: ""
  # A fixed address, from load balancers that take it from here; MetalLB also has an annotation for that.
  loadBalancerIP: ""
  # Local keeps the clients' addresses, but only the machine that the node runs on answers.
  externalTrafficPolicy: Cluster
  # [IPv4], [IPv6] or both, the first one first; left out, what the cluster prefers, which must be IPv4.
  ipFamilies: []

# The ports that the node listens on and other clusters dial; fixed at the first install.  Give them the
# same in every cluster: only then workloads fall back on the other clusters' nodes.
# Left out: grpc 8443, https 8444, http 8080, mesh 7700; with NodePort 30443, 30444, 30080, 30700.
# The port after mesh is taken as well.
ports: {}

storage:
  # A million certificates take up to 1 GB, and while a state is fetched anew twice that; fixed at the first install.
  size: 10Gi
  # Left out, the cluster's default; fixed at the first install.
  className: ""

# A node at rest has 25 MB; one that fetches a large log up to 120.
resources:
  requests:
    cpu: 50m
    memory: 128Mi

# Let in what the node listens on and nothing else (metrics from this cluster only), let out everything.
networkPolicy: true
# Of the one pod; 0 lets nobody drain its machine before the pod is deleted by hand.
maxUnavailable: 1

serviceMonitor:
  # Needs the CRDs of the Prometheus operator.
  enabled: false
  # By which a Prometheus finds it, such as {release: prometheus}.
  labels: {}

# As in any pod.
podAnnotations: {}
nodeSelector: {}
tolerations: []
affinity: {}
priorityClassName: ""
