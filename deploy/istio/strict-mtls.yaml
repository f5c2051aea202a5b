# Requires mTLS in the whole mesh.  Without it, a revoked workload can still send plain text.
# It cuts off every client that has no proxy.
apiVersion: security.istio.io/v1
kind: PeerAuthentication
metadata: {name: default, namespace: istio-system}
spec: {mtls: {mode: STRICT}}
