{{- if not .Values.auth.existingSecret }}
{{- $name := include "clusternode.secret" . }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels:
    {{- include "clusternode.labels" . | nindent 4 }}
  annotations:
    # The pods still need it if an upgrade names it in auth.existingSecret.
    helm.sh/resource-policy: keep
data:
  {{- with (lookup "v1" "Secret" .Release.Namespace $name).data }}
  {{- toYaml . | nindent 2 }}
  {{- else }}
  {{- $password := randAlphaNum 40 }}
  password: {{ b64enc $password }}
  secrets.conf: {{ printf "requirepass %s\nmasterauth %s\ncluster-secret %s\n" $password $password (randAlphaNum 64) | b64enc }}
  {{- end }}
{{- end }}
