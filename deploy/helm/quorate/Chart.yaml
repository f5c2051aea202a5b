apiVersion: v2
name: quorate
description: One node of quorate, a certificate authority for Istio that is replicated across Kubernetes clusters
type: application
version: 1.4.0
appVersion: 1.4.0
kubeVersion: ">=1.27.0-0"
