{{- if .Values.tls.generate }}
{{- $name := include "clusternode.name" . }}
{{- $ca := lookup "v1" "Secret" .Release.Namespace (print $name "-ca") }}
{{- $certificate := lookup "v1" "Secret" .Release.Namespace (include "clusternode.tlsSecret" .) }}
{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- include "clusternode.certificates" (dict "root" . "ca" $ca "certificate" $certificate "running" $running) }}
{{- end }}
