# Makes Istio's Gateway API gateways and waypoints reject revoked certificates.
# Istio's templates do not mount a CRL, and Envoy checks revocation only with one.
#
#   kubectl apply -f deploy/istio/gateway-api.yaml
#
# Istio merges one ConfigMap per GatewayClass into the Deployments of that class: the
# oldest. It ignores the others without a warning. If a class has defaults of yours,
# also from the istiod chart's value gatewayClasses, add the volume and the mount to
# those and leave out the ConfigMap here. `quorate doctor` finds such a conflict and
# prints the commands that merge the two.
apiVersion: v1
kind: ConfigMap
metadata:
  name: quorate-gateways
  namespace: istio-system
  labels: {gateway.istio.io/defaults-for-class: istio}
data:
  deployment: |
    spec:
      template:
        spec:
          containers:
          - name: istio-proxy
            volumeMounts:
            - name: istio-ca-crl
              mountPath: /var/run/secrets/istio/crl
              readOnly: true
          volumes:
          - name: istio-ca-crl
            configMap:
              name: istio-ca-crl
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: quorate-waypoints
  namespace: istio-system
  labels: {gateway.istio.io/defaults-for-class: istio-waypoint}
data:
  deployment: |
    spec:
      template:
        spec:
          containers:
          - name: istio-proxy
            volumeMounts:
            - name: istio-ca-crl
              mountPath: /var/run/secrets/istio/crl
              readOnly: true
          volumes:
          - name: istio-ca-crl
            configMap:
              name: istio-ca-crl
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: quorate-east-west-gateways
  namespace: istio-system
  labels: {gateway.istio.io/defaults-for-class: istio-east-west}
data:
  deployment: |
    spec:
      template:
        spec:
          containers:
          - name: istio-proxy
            volumeMounts:
            - name: istio-ca-crl
              mountPath: /var/run/secrets/istio/crl
              readOnly: true
          volumes:
          - name: istio-ca-crl
            configMap:
              name: istio-ca-crl
