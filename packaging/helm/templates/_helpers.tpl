{{/* The name of the StatefulSet and of the clients' Service. Kubernetes appends up to 11 characters to it in a label. */}}
{{- define "clusternode.name" -}}
{{- $name := ternary .Release.Name (printf "%s-clusternode" .Release.Name) (contains "clusternode" .Release.Name) -}}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,51}$" $name) -}}
{{- fail (printf "the name %s must begin with a letter, and have no dots and at most 52 characters. Choose another release name" $name) -}}
{{- end -}}
{{- $name -}}
{{- end }}

{{/* The DNS name of the headless Service, which resolves to all pods. */}}
{{- define "clusternode.domain" -}}
{{ include "clusternode.name" . }}-nodes.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- define "clusternode.secret" -}}
{{ .Values.auth.existingSecret | default (printf "%s-auth" (include "clusternode.name" .)) }}
{{- end }}

{{- define "clusternode.pods" -}}
{{- $pods := mul .Values.shards (add1 .Values.replicas) -}}
{{- if lt $pods 3 -}}
{{- fail (printf "shards * (1 + replicas) is %d, but the cluster needs 3 pods for its voters. Add shards or replicas" $pods) -}}
{{- end -}}
{{- $pods -}}
{{- end }}

{{/* No label has a version, because a change would restart the pods. */}}
{{- define "clusternode.labels" -}}
app.kubernetes.io/name: clusternode
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/* Selects the nodes, and not the pod of the Job. */}}
{{- define "clusternode.selector" -}}
{{ include "clusternode.labels" . }}
app.kubernetes.io/component: node
{{- end }}

{{/* Values files yield floating-point numbers, which would print with an exponent. */}}
{{- define "clusternode.text" -}}
{{ if kindIs "float64" . }}{{ int64 . }}{{ else }}{{ . }}{{ end }}
{{- end }}

{{- define "clusternode.image" -}}
{{ .Values.image.repository }}:{{ include "clusternode.text" .Values.image.tag }}
{{- end }}

{{/* The strategy of the StatefulSet. The value is missing after --reuse-values from an older chart. */}}
{{- define "clusternode.updateStrategy" -}}
{{ if eq (toString .Values.updateStrategy) "RollingUpdate" }}RollingUpdate{{ else }}OnDelete{{ end }}
{{- end }}

{{/* The fields that the nodes' pods and the Job's pod share. */}}
{{- define "clusternode.pod" -}}
enableServiceLinks: false
securityContext: {{ toJson .Values.podSecurityContext }}
{{- range $field := list "imagePullSecrets" "priorityClassName" "nodeSelector" "tolerations" }}
{{- with get $.Values $field }}
{{ $field }}: {{ toJson . }}
{{- end }}
{{- end }}
{{- end }}

{{/* The fields that their containers share. */}}
{{- define "clusternode.container" -}}
imagePullPolicy: {{ .Values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  readOnlyRootFilesystem: true
  allowPrivilegeEscalation: false
  capabilities:
    drop: [ALL]
{{- end }}
