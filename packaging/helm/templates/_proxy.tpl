{{/* The proxy's directives. config overrides the two that define the databases. */}}
{{- define "clusternode.proxyConfig" -}}
{{ ternary "proxy-tls-port" "proxy-port" (not (empty (include "clusternode.tlsSecret" .))) }} 6380
{{- range $name, $value := dict "cluster-databases" 16 "cluster-pinned-from" 1 }}
{{- if kindIs "invalid" (index $.Values.config $name) }}
{{ $name }} {{ $value }}
{{- end }}
{{- end }}
{{- end }}

{{/* Refuses an upgrade that would pin or unpin an existing database. It takes a list of the installed and the new configuration. */}}
{{- define "clusternode.checkPinning" -}}
{{- $databases := regexFind `(?m)^cluster-databases \d+` (first .) | trimPrefix "cluster-databases " | default 1 | int -}}
{{- $old := regexFind `(?m)^cluster-pinned-from \d+` (first .) | trimPrefix "cluster-pinned-from " | int -}}
{{- $new := regexFind `(?m)^cluster-pinned-from \d+` (last .) | trimPrefix "cluster-pinned-from " | int -}}
{{- if and $old (ne $old $new) -}}
{{- fail (printf "pinning cannot change after the installation. Set config.cluster-pinned-from=%d and config.cluster-databases=%d" $old $databases) -}}
{{- else if and (not $old) $new (lt $new $databases) -}}
{{- fail (printf "the %d existing databases cannot be pinned. Set config.cluster-pinned-from=%d, and config.cluster-databases to more" $databases $databases) -}}
{{- end -}}
{{- end }}
