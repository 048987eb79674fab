{{- if .Values.podDisruptionBudget.enabled }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "clusternode.name" . }}
  labels:
    {{- include "clusternode.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "clusternode.selector" . | nindent 6 }}
{{- end }}
