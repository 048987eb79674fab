{{/* The dashboard's directives. The names in config.dashboard-hosts replace those of the Service. */}}
{{- define "clusternode.dashboardConfig" -}}
{{- if not (kindIs "invalid" (index .Values.config "dashboard-port")) -}}
{{- fail "config.dashboard-port is set by dashboard.enabled. Remove one of them" -}}
{{- end -}}
dashboard-port 8080
{{- if kindIs "invalid" (index .Values.config "dashboard-hosts") }}
dashboard-hosts {{ include "clusternode.serviceNames" (list . "-dashboard") }}
{{- end }}
{{- end }}
