{{- if .Values.metrics.prometheusRule.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "clusternode.name" . }}
  labels:
    {{- merge (include "clusternode.labels" . | fromYaml) .Values.metrics.prometheusRule.labels | toYaml | nindent 4 }}
spec:
  {{- .Files.Get "files/prometheus-alerts.yml" | nindent 2 }}
{{- end }}
