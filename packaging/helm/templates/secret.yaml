{{- $name := include "clusternode.secret" . }}
{{- if not (or .Values.auth.existingSecret (lookup "v1" "Secret" .Release.Namespace $name)) }}
# A rollback restores every object of a revision, which would undo a rotation. The installation therefore creates the
# Secret in a hook, and later revisions leave it out. An upgrade that finds none cannot run hooks, because they need
# the password, so it creates an ordinary object.
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels:
    {{- include "clusternode.labels" . | nindent 4 }}
  annotations:
    helm.sh/resource-policy: keep
    {{- if .Release.IsInstall }}
    helm.sh/hook: pre-install
    {{- end }}
data:
  {{- $password := randAlphaNum 40 }}
  password: {{ b64enc $password }}
  secrets.conf: {{ printf "requirepass %s\nmasterauth %s\ncluster-secret %s\n" $password $password (randAlphaNum 64) | b64enc }}
{{- end }}
