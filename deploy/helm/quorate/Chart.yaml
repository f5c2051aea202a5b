apiVersion: v2
name: quorate
description: The node with which a Kubernetes cluster takes part in a certificate authority of several clusters
type: application
version: 1.0.0
appVersion: 1.0.0
kubeVersion: ">=1.27.0-0"
