{{- $name := include "clusternode.metricsSecret" . }}
{{- if and $name (not .Values.metrics.existingSecret) (not (lookup "v1" "Secret" .Release.Namespace $name)) }}
# This is a hook, so that a rollback cannot bring back an old token.
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels:
    {{- include "clusternode.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation
data:
  token: {{ randAlphaNum 40 | b64enc }}
{{- end }}
