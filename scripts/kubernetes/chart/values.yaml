# See docs/guides/helm.md.

# Required: the image that you built from scripts/container/Containerfile.
image: ""
imagePullSecrets: []

# config.toml, as in docs/reference/configuration.md. The chart sets the listen addresses and the
# API's certificate. A change restarts the daemon.
config:
  organisation: "" # required
  naming:
    automatic: true
  network:
    mdns: false
  log:
    format: json
  # watch:
  #   - {kind: spark, path: "s3://logs/spark-events"}
  # web:
  #   url: https://karasu.example.org

api:
  # A Secret of type kubernetes.io/tls for the Service's name. Renewals need no restart.
  # Without one, the daemon makes its own certificate.
  tlsSecret: ""

# An Ingress for config.web.url.
ingress:
  enabled: false
  className: ""
  tlsSecret: ""
  annotations: {}

# A second Service with the peer port, for the founder or a hub of a circle.
peers:
  enabled: false
  serviceType: ClusterIP
  annotations: {}

# A ServiceMonitor and a PrometheusRule, for the Prometheus Operator.
monitoring:
  enabled: false
  labels: {}

storage:
  size: 10Gi
  className: ""
  # The home's folder on the volume. Change it to switch to a restored home.
  home: home

# Bucket credentials: a workload identity, or environment variables.
serviceAccount:
  annotations: {}
env: []
envFrom: []

resources:
  requests: {cpu: 500m, memory: 512Mi}
  limits: {memory: 2560Mi}
podLabels: {}
podAnnotations: {}
nodeSelector: {}
tolerations: []
