{{- if include "clusternode.sharesSettings" . }}
# Makes the shared settings equal to the values, because they override the pods' file. An invalid value ends an upgrade
# before anything changes. It also runs after an installation, whose volumes may have the settings of an earlier one.
# A removed directive is reset to its default. Unsetting it would bring back the value that each pod read at its start.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "clusternode.name" . }}-configure
  labels:
    {{- include "clusternode.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: post-install,pre-upgrade,pre-rollback
    helm.sh/hook-weight: "-1"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
{{- $args := concat (include "clusternode.sharedLines" . | fromJsonArray) (list "--reset" "--timeout=300000") }}
{{ include "clusternode.job" (list . "configure" $args) }}
{{- end }}
