# Makes each sidecar end its inbound connections after 90 seconds, so that a CRL also
# reaches a client that has no proxy.  A DestinationRule's maxConnectionDuration is
# enforced only by the client's own.
#
#   kubectl apply -f deploy/istio/connection-limit.yaml
#
# Keep the limit above the DestinationRule's, so that clients in the mesh close first.
# A running HTTP stream may finish.  TCP connections are cut in mid-use: for a database,
# first apply a copy in its namespace, with a workloadSelector and a longer duration.
apiVersion: networking.istio.io/v1alpha3
kind: EnvoyFilter
metadata: {name: quorate-connection-limit, namespace: istio-system}
spec:
  configPatches:
  - applyTo: NETWORK_FILTER
    match:
      context: SIDECAR_INBOUND
      listener: {filterChain: {filter: {name: envoy.filters.network.http_connection_manager}}}
    patch:
      operation: MERGE
      value:
        typed_config:
          "@type": type.googleapis.com/envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager
          common_http_protocol_options: {max_connection_duration: 90s}
  - applyTo: NETWORK_FILTER
    match:
      context: SIDECAR_INBOUND
      listener: {filterChain: {filter: {name: envoy.filters.network.tcp_proxy}}}
    patch:
      operation: MERGE
      value:
        typed_config:
          "@type": type.googleapis.com/envoy.extensions.filters.network.tcp_proxy.v3.TcpProxy
          max_downstream_connection_duration: 90s
  # An east-west gateway sees only TCP, so it would obey the DestinationRule by cutting
  # HTTP requests in flight.  The proxies at both ends enforce the limit instead.
  # A patch cannot unset a field, so this sets a year.
  - applyTo: NETWORK_FILTER
    match:
      context: GATEWAY
      listener:
        portNumber: 15443
        filterChain: {filter: {name: envoy.filters.network.tcp_proxy}}
    patch:
      operation: MERGE
      value:
        typed_config:
          "@type": type.googleapis.com/envoy.extensions.filters.network.tcp_proxy.v3.TcpProxy
          max_downstream_connection_duration: 31536000s
