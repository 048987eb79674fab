# The recommended set-up, as `clusternode init` writes it for machines. See docs/start/kubernetes.md.
#
#   helm install clusternode packaging/helm --values packaging/helm/values-recommended.yaml \
#     --set image.repository=REGISTRY/clusternode,image.tag=TAG
#
# The chart's defaults add the autopilot, the AOF, shared users and functions, a password, a cluster secret and metrics.

config:
  cluster-node-timeout: 2000
  cluster-durability: sync
  cluster-voters: 5
  cluster-require-full-coverage: false
  repl-backlog-size: 1%
  repl-verify-interval: 86400
  maxmemory-clients: 25%
  reported-redis-version: 8.8.0

requireTwoCopies: true

# With cert-manager or Argo CD, set generate to false, and name a Secret in existingSecret.
tls:
  generate: true
  authClients: false

proxy:
  enabled: true
dashboard:
  enabled: true
profile:
  enabled: true

# The nodes' memory limits follow from limits.memory.
syncMemoryPercent: 60
resources:
  requests:
    memory: 2Gi
  limits:
    memory: 2Gi
