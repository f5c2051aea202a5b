apiVersion: v2
name: quorate
description: The node with which a Kubernetes cluster takes part in a certificate authority of several clusters
type: application
version: 1.1.0-dev
appVersion: 1.1.0-dev
kubeVersion: ">=1.27.0-0"
