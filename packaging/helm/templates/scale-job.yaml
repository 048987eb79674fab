# Sets the size of the cluster before Helm changes the number of pods. A scale-in must finish first, so that the pods
# that are removed have no data. Growth cannot finish yet, because it needs the new pods.
{{- $scale := list "scale" (printf "--shards=%d" (int .Values.shards)) (printf "--replicas=%d" (int .Values.replicas)) (printf "--balance=%s" .Values.balance) }}
{{- $args := append $scale "--wait-only-to-shrink" }}
{{- /* The Job configure has wave 0, and must finish first. */}}
{{- $argo := dict "phases" "PreSync" "wave" 1 }}
{{ include "clusternode.job" (dict "root" . "name" "scale" "events" "pre-upgrade,pre-rollback" "weight" 0 "argo" $argo "args" $args "connects" true) }}
---
# Sets the size after an installation, whose volumes may have the goal of an earlier one.
{{- $args = concat $scale (list "--initial" "--no-wait" "--timeout=300000") }}
{{- if (.Values.restore).url }}
{{- /* The restore needs a cluster that has formed. */}}
{{- $args = without $args "--no-wait" }}
{{- end }}
{{- $argo = dict "phases" "Sync" "wave" 0 }}
{{ include "clusternode.job" (dict "root" . "name" "install" "events" "post-install" "weight" -2 "argo" $argo "args" $args "connects" true) }}
