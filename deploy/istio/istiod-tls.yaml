# The Secret for istiod's serving certificate, to keep in Git.  The cluster's node
# fills it.  It declares no data, so a sync has nothing to reset.  It declares no
# type either: that is immutable, and cert-manager's Secret of this name has another.
apiVersion: v1
kind: Secret
metadata:
  name: istiod-tls
  namespace: istio-system
  annotations:
    kustomize.toolkit.fluxcd.io/ssa: IfNotPresent
    kustomize.toolkit.fluxcd.io/prune: disabled
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
