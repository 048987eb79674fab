apiVersion: v2
name: clusternode
description: A Redis Cluster that forms, repairs and resizes itself, without an operator
type: application
version: 0.7.0
# The image has no shell, so the preStop hook uses the sleep action of Kubernetes 1.30.
kubeVersion: ">=1.30.0-0"
