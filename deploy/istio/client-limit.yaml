# Makes each proxy end its outbound connections after 60 seconds, because Envoy checks CRLs only
# during a handshake.  connection-limit.yaml does the same at the server.
#
# TCP streams are cut in mid-use, so first give each database a DestinationRule with a longer
# limit.  A service's own DestinationRule replaces this one, so repeat the limit there.
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: {name: connections-end, namespace: istio-system}
spec:
  host: "*.svc.cluster.local"
  trafficPolicy:
    connectionPool:
      tcp:
        maxConnectionDuration: 60s
---
# Watches of the API server stay open.
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: {name: api-server, namespace: istio-system}
spec: {host: kubernetes.default.svc.cluster.local}
---
# So do a remote cluster's connections to istiod, which pass the east-west gateway.
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: {name: istiod, namespace: istio-system}
spec: {host: istiod.istio-system.svc.cluster.local}
