{{- /*
Records a restore, so that an upgrade cannot turn a failed installation into a healthy release without its data.
The records are hooks, because the installation may fail before Helm creates any other object. Hooks outlast the release,
so each installation has a new attempt number. They have two names, because Kustomize refuses duplicates.
*/}}
{{- $started := printf "%s-restore-started" (include "clusternode.name" .) }}
{{- $finished := printf "%s-restore-finished" (include "clusternode.name" .) }}
{{- $lastStarted := lookup "v1" "ConfigMap" .Release.Namespace $started | dig "data" "attempt" "0" | atoi }}
{{- $lastFinished := lookup "v1" "ConfigMap" .Release.Namespace $finished | dig "data" "attempt" "0" | atoi }}
{{- $unfinished := gt $lastStarted $lastFinished }}
{{- $records := list }}
{{- $attempt := 0 }}
{{- if not .Release.IsInstall }}
{{- if $unfinished }}
{{- $lines := list
  "the restore of this release is not recorded as finished, and an upgrade never restores. The log of the failed Job says why."
  "To restore again, remove the release and its data, and then repeat the installation:"
  "  helm -n %[1]s uninstall %[2]s"
  "  kubectl -n %[1]s delete jobs,pvc -l app.kubernetes.io/name=clusternode,app.kubernetes.io/instance=%[2]s"
  "If the Job restore completed after Helm's timeout, or you accept the cluster's data as it is, delete the record and repeat the upgrade:"
  "  kubectl -n %[1]s delete configmap %[3]s" }}
{{- fail (printf (join "\n" $lines) .Release.Namespace .Release.Name $started) }}
{{- end }}
{{- else if (.Values.restore).url }}
{{- $attempt = max $lastStarted $lastFinished | add1 }}
{{- $records = list (dict "name" $started "event" "pre-install" "weight" -4) (dict "name" $finished "event" "post-install" "weight" 2) }}
{{- else if $unfinished }}
{{- /* This installation wants no restore, so it resets the record of an earlier one. */}}
{{- $records = list (dict "name" $started "event" "pre-install" "weight" -4) }}
{{- end }}
{{- range $records }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .name }}
  labels:
    {{- include "clusternode.labels" $ | nindent 4 }}
  annotations:
    helm.sh/hook: {{ .event }}
    helm.sh/hook-weight: {{ quote .weight }}
    helm.sh/hook-delete-policy: before-hook-creation
data:
  attempt: {{ quote $attempt }}
{{- end }}
