# See docs/start/kubernetes.md. values-recommended.yaml has the recommended set-up.

# The cluster has shards * (1 + replicas) pods, and needs at least three. Change these with `helm upgrade`.
shards: 3
replicas: 1
# What is balanced among the shards: slots, memory or load.
balance: slots
# With two or more replicas, acknowledge a write only when it has two copies. It needs synchronous replication.
requireTwoCopies: false

# The defaults name the image that `make image` builds. Push it to your registry, and set its name here.
image:
  repository: clusternode
  tag: latest
  pullPolicy: IfNotPresent
imagePullSecrets: []

# Directives. A list repeats the directive. A change of a shareable directive reaches all pods at once.
# Any other change restarts the pods one at a time. The value null removes a directive.
# Replication is synchronous, except in a cache. Removing cluster-durability keeps the mode that it has set.
config:
  # The pods get join once the cluster has formed, unless it is a cache.
  cluster-autopilot: "yes"
  cluster-node-timeout: 5000
  appendonly: "yes"
  cluster-shared-users: "yes"
  cluster-shared-functions: "yes"

# The Service NAME-proxy for non-cluster clients. Database 0 is sharded and 1 to 15 are pinned, unless config has
# cluster-databases or cluster-pinned-from. Once a database exists, it cannot be pinned or unpinned.
# A write across slots in database 0 gets CROSSSLOT, unless config has proxy-split-writes: "yes".
proxy:
  enabled: false
  serviceType: ClusterIP
  # Of the Service, for example for a load balancer.
  annotations: {}

# Each tenant gets the Secret NAME-tenant-TENANT with the keys `password` and `url`. Tenants need proxy.enabled.
# One that is removed from here is locked, and keeps its data.
#   jobs: {maxmemory: 1gb}
#   cache: {sharded: true, maxmemory: 20gb, maxmemory-policy: allkeys-lru}
tenants: {}

auth:
  # A Secret with the keys `password` and `secrets.conf`. If empty, the chart generates one.
  existingSecret: ""

# With existingSecret or generate, clients, replication and the cluster bus use only TLS. Choose at the installation.
tls:
  # A Secret with the keys `tls.crt`, `tls.key` and `ca.crt`.
  existingSecret: ""
  # Generates a CA and a certificate, and keeps them across upgrades. Argo CD needs existingSecret instead.
  generate: false
  # Further DNS names and IP addresses for the generated certificate, such as that of a load balancer.
  extraNames: []
  # Any new text, such as the date, renews the generated certificate. It is valid from the time on Helm's machine.
  renewal: ""
  # Whether clients need a certificate.
  authClients: true

# The Service NAME-dashboard, on port 8080.
dashboard:
  enabled: false

# Sets CLUSTERNODE_PROFILE in the pods, so that the tools need no address or TLS options under `kubectl exec`.
profile:
  enabled: false

# Continuous backup. A change restarts the pods one at a time.
archive:
  # s3://BUCKET/PREFIX. If empty, the archive is off.
  url: ""
  # If empty, 7d.
  retention: ""
  # age public keys.
  encryptionKeys: []
  # Of an S3-compatible server, as https://HOST:PORT. If empty, AWS.
  endpoint: ""
  region: ""
  # A Secret with the keys `AWS_ACCESS_KEY_ID` and `AWS_SECRET_ACCESS_KEY`.
  existingSecret: ""
  # An existing service account for the pods.
  serviceAccountName: ""
  # An AWS role that trusts the service account's web identity.
  roleArn: ""
  # A Secret with the key `ca.crt`, for an endpoint with a private CA.
  caSecret: ""

# Fills a new cluster during `helm install`. Upgrades and rollbacks do not use these values.
restore:
  # s3://BUCKET/PREFIX of an archive or a backup.
  url: ""
  # Required if the archive has several lineages, or if archive.url is the same.
  lineage: ""
  # Such as 2026-01-31T12:00:00Z. If empty, the latest point.
  at: ""
  # A Secret whose key `identity` has the age private keys. The nodes do not mount it.
  identitySecret: ""
  # endpoint, region, existingSecret, serviceAccountName, roleArn and caSecret. If empty, those under archive.
  store: {}
  # For `clusternode cluster restore`, such as --max-memory=1gb.
  extraArgs: []
  resources:
    requests:
      cpu: 100m
      memory: 256Mi

# Kubernetes does not allow these to change after the installation.
persistence:
  # If false, a pod loses its data when it is deleted. A cache should then set config.cluster-accept-data-loss.
  enabled: true
  # The files hold uncompressed values, also with value-compression.
  size: 8Gi
  # If empty, the default storage class.
  storageClass: ""

zones:
  # The node label over whose values the pods are spread.
  topologyKey: topology.kubernetes.io/zone
  # DoNotSchedule enforces the spread, and needs the label on the nodes.
  whenUnsatisfiable: ScheduleAnyway
  # The pod label that sets availability-zone.
  podLabel: topology.kubernetes.io/zone

# If config has cluster-durability sync, maxmemory as a percentage of limits.memory.
# Images up to 0.5.0 need 35, and later ones can use 60.
syncMemoryPercent: 35
# With limits.memory, config.maxmemory defaults to 60% of it, or to 35% with repl-diskless-load swapdb.
resources:
  requests:
    cpu: 100m
    memory: 256Mi

# WhenReady: a Job replaces a pod only while all others are ready. It needs the Kubernetes API.
# RollingUpdate: Kubernetes replaces the pods, and may stop one while another is down.
updateStrategy: WhenReady

# The Jobs that run around an installation, upgrade or rollback.
hooks:
  # REPOSITORY:TAG, of version 0.7.0 or later. If empty, the nodes' image.
  image: ""
  resources:
    requests:
      cpu: 10m
      memory: 64Mi
  annotations: {}
  podAnnotations: {}

# This must cover a failover, the draining of clients (at most twice shutdown-timeout) and the final save.
terminationGracePeriodSeconds: 600

podDisruptionBudget:
  enabled: true

metrics:
  # With proxy.enabled, a scrape needs a token for the series of tenants. This is a Secret with the key `token`.
  # If empty, the chart generates the Secret NAME-metrics.
  existingSecret: ""
  # These two need the Prometheus Operator.
  serviceMonitor:
    enabled: false
    interval: 30s
    labels: {}
  # The rules cover every cluster that Prometheus scrapes, so enable them in one release only.
  prometheusRule:
    enabled: false
    labels: {}

# Where the platform assigns the IDs, as OpenShift does, set runAsUser, runAsGroup and fsGroup to null.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault

clusterDomain: cluster.local
podLabels: {}
podAnnotations: {}
priorityClassName: ""
nodeSelector: {}
tolerations: []
affinity: {}
