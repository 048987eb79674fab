# Values that differ from the defaults wherever a template has a choice.
shards: 1
replicas: 2
image: {repository: example/clusternode, tag: 20260101}
imagePullSecrets: [{name: pull}]
config:
  cluster-autopilot: join
  appendonly: no
  maxmemory: 4000000000
  save: ""
  rename-command: [KEYS "", FLUSHALL ""]
auth: {existingSecret: passwords}
tls: {existingSecret: certificate, authClients: false}
persistence: {enabled: false}
zones: {topologyKey: kubernetes.io/hostname, whenUnsatisfiable: DoNotSchedule, podLabel: zone}
updateStrategy: RollingUpdate
podDisruptionBudget: {enabled: false}
metrics:
  serviceMonitor: {enabled: true, labels: {release: prometheus}}
  prometheusRule: {enabled: true, labels: {release: prometheus}}
podLabels: {team: web}
podAnnotations: {note: text}
priorityClassName: high
nodeSelector: {pool: data}
tolerations: [{key: dedicated, operator: Exists}]
affinity:
  podAntiAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
      - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {team: web}}}
