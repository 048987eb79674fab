{{/* The Secret with the token for the metrics of tenants. Empty without the proxy, which tenants need. */}}
{{- define "clusternode.metricsSecret" -}}
{{- if (.Values.proxy).enabled -}}
{{- .Values.metrics.existingSecret | default (print (include "clusternode.name" .) "-metrics") -}}
{{- end -}}
{{- end }}
