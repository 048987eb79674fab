{{/* The pods' directives. */}}
{{- define "clusternode.config" -}}
dir /data
metrics-port 9121
cluster-enabled yes
cluster-seeds {{ include "clusternode.domain" . }}:6379
{{- if include "clusternode.tlsSecret" . }}
port 0
tls-port 6379
tls-cert-file /etc/clusternode/tls/tls.crt
tls-key-file /etc/clusternode/tls/tls.key
tls-ca-cert-file /etc/clusternode/tls/ca.crt
tls-auth-clients {{ ternary "yes" "no" .Values.tls.authClients }}
tls-replication yes
tls-cluster yes
cluster-preferred-endpoint-type hostname
{{- end }}
{{- if (.Values.proxy).enabled }}
{{ include "clusternode.proxyConfig" . }}
{{- end }}
{{- if (.Values.dashboard).enabled }}
{{ include "clusternode.dashboardConfig" . }}
{{- end }}
{{- with include "clusternode.derivedMaxmemory" . }}
maxmemory {{ . }}
{{- end }}
{{- with include "clusternode.archiveConfig" . }}
{{ . }}
{{- end }}
{{- if and .Values.requireTwoCopies (not (hasKey .Values.config "cluster-min-in-sync-replicas")) }}
cluster-min-in-sync-replicas {{ ternary 1 0 (ge (int .Values.replicas) 2) }}
{{- end }}
{{- /* A new cluster decides its mode before it gets the tenants, and would count as a cache. */}}
{{- $evicts := get .Values.config "maxmemory-policy" | toString | lower | hasPrefix "allkeys-" }}
{{- if and .Release.IsInstall .Values.tenants $evicts (not (get .Values.config "cluster-durability")) }}
cluster-durability sync
{{- end }}
{{- $known := .Files.Get "files/directives.txt" | splitList "\n" }}
{{- range $name, $value := .Values.config }}
{{- include "clusternode.checkDirective" $name }}
{{- /* The nodes accept the directives of Redis' modules, with a warning. */}}
{{- if not (or (has $name $known) (kindIs "invalid" $value) (regexMatch "^(search|ts|bf|cf)-" $name)) }}
{{- fail (printf "config.%s is not a directive. Check its spelling in docs/reference/directives.md" $name) }}
{{- end }}
{{- if kindIs "slice" $value }}
{{- range $value }}
{{ $name }} {{ . | default `""` }}
{{- end }}
{{- else if kindIs "bool" $value }}
{{ $name }} {{ ternary "yes" "no" $value }}
{{- else if not (kindIs "invalid" $value) }}
{{ $name }} {{ include "clusternode.text" $value | default `""` }}
{{- end }}
{{- end }}
include /etc/clusternode/auth/secrets.conf
{{- end }}

{{/* Empty if CONFIG is renamed, because that also disables CLUSTER CONFIG. */}}
{{- define "clusternode.sharesSettings" -}}
{{- if not (regexMatch `(?im)^rename-command\s+["']?config["']?\s` (include "clusternode.config" .)) }}true{{ end -}}
{{- end }}

{{/* The lines of clusternode.config that the Job shares, as a JSON array. */}}
{{- define "clusternode.sharedLines" -}}
{{- $lines := list -}}
{{- if include "clusternode.sharesSettings" . -}}
{{- $shareable := .Files.Get "files/shareable-directives.txt" | splitList "\n" -}}
{{- /* A pod must get the store's address together with its credentials, keys and retention, when it restarts. */ -}}
{{- range include "clusternode.archiveDirectives" . | splitList " " -}}
{{- $shareable = without $shareable . -}}
{{- end -}}
{{- /* A derived value must not reach the pods that still have a lower limit. */ -}}
{{- range include "clusternode.perPodDirectives" . | fromJsonArray -}}
{{- $shareable = without $shareable . -}}
{{- end -}}
{{- range include "clusternode.config" . | splitList "\n" -}}
{{- if regexMatch "^cluster-node-timeout [0-4]?[0-9]{1,2}$" . -}}
{{- fail "config.cluster-node-timeout must be at least 500, because the nodes do not share a shorter one" -}}
{{- else if has (splitList " " . | first) $shareable -}}
{{- $lines = append $lines . -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- toJson $lines -}}
{{- end }}

{{/* The other lines, whose change needs a restart. */}}
{{- define "clusternode.restartsFor" -}}
{{- $shared := include "clusternode.sharedLines" . | fromJsonArray -}}
{{- range include "clusternode.config" . | splitList "\n" -}}
{{- if not (has . $shared) }}{{ println . }}{{ end -}}
{{- end -}}
{{- end }}

{{/* Refuses a directive that would put a secret in the ConfigMap, or that conflicts with the chart. */}}
{{- define "clusternode.checkDirective" -}}
{{- if regexMatch "^(requirepass|masterauth|primaryauth|user|cluster-secret(-alternate)?|tls-(client-)?key-file-pass)$" . -}}
{{- fail (printf "config.%s would put a secret in a ConfigMap. Put it in secrets.conf of auth.existingSecret" .) -}}
{{- else if regexMatch "^cluster-(shards|replicas|balance)$" . -}}
{{- fail (printf "config.%s is set by the chart. Use the value %s" . (trimPrefix "cluster-" .)) -}}
{{- else if regexMatch "^tls-(port|cert-file|key-file|ca-cert-file|auth-clients|replication|cluster)$" . -}}
{{- fail (printf "config.%s is set by the chart. Use the values under tls" .) -}}
{{- else if has . (include "clusternode.archiveDirectives" . | splitList " ") -}}
{{- fail (printf "config.%s is set by the chart. Use the values under archive" .) -}}
{{- else if regexMatch "^proxy-(tls-)?port$" . -}}
{{- fail (printf "config.%s is set by the chart. Use the value proxy.enabled" .) -}}
{{- else if regexMatch "^(dir|port|daemonize|availability-zone|metrics-(port|tls|token-file)|cluster-(enabled|port|seeds|witness|announce-(ip|hostname|human-nodename)))$" . -}}
{{- fail (printf "config.%s cannot be set, because the chart depends on its value. Remove it" .) -}}
{{- end -}}
{{- end }}
