# This needs Kubernetes.
skip kubectl
