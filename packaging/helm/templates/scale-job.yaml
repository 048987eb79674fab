# Sets the size of the cluster before Helm changes the number of pods. A scale-in must finish first, so that the pods
# that are removed have no data. Growth cannot finish yet, because it needs the new pods.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "clusternode.name" . }}-scale
  labels:
    {{- include "clusternode.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-upgrade,pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
{{- $args := list (printf "--shards=%d" (int .Values.shards)) (printf "--replicas=%d" (int .Values.replicas)) (printf "--balance=%s" .Values.balance) "--wait-only-to-shrink" }}
{{ include "clusternode.job" (list . "scale" $args) }}
