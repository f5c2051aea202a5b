# Values for Istio's gateway chart that make a gateway reject revoked certificates.
# The chart does not mount a CRL, and Envoy checks revocation only with one.
# Helm replaces lists, so add any volumes that the gateway already has.
volumes:
- name: istio-ca-crl
  configMap:
    name: istio-ca-crl
volumeMounts:
- name: istio-ca-crl
  mountPath: /var/run/secrets/istio/crl
  readOnly: true
