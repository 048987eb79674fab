{{- if eq (include "clusternode.updateStrategy" .) "OnDelete" }}
{{- $name := include "clusternode.name" . }}
{{- $pods := list }}
{{- range include "clusternode.pods" . | int | until }}
{{- $pods = append $pods (printf "%s-%d" $name .) }}
{{- end }}
# Replaces each outdated pod while all others are ready. It also waits for new pods, which `helm --wait` does not do
# under the strategy OnDelete. Then it records in the ConfigMap that the cluster has formed.
{{- $args := list "kube-hook" "rollout" $name }}
{{- /* Within a wave, Argo CD applies the Role and the StatefulSet before it creates a Job. */}}
{{- $argo := dict "phases" "Sync" "wave" 0 }}
{{ include "clusternode.job" (dict "root" . "name" "rollout" "events" "post-install,post-upgrade,post-rollback" "weight" 0 "argo" $argo "args" $args "usesAPI" true) }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}-rollout
  labels:
    {{- include "clusternode.labels" . | nindent 4 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-rollout
  labels:
    {{- include "clusternode.labels" . | nindent 4 }}
rules:
  - {apiGroups: [apps], resources: [statefulsets], verbs: [get], resourceNames: [{{ $name }}]}
  - {apiGroups: [""], resources: [pods], verbs: [get], resourceNames: {{ toJson $pods }}}
  - {apiGroups: [""], resources: [pods/eviction], verbs: [create], resourceNames: {{ toJson $pods }}}
  - {apiGroups: [""], resources: [configmaps], verbs: [patch], resourceNames: [{{ $name }}]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-rollout
  labels:
    {{- include "clusternode.labels" . | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-rollout}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}-rollout, namespace: {{ quote .Release.Namespace }}}
{{- end }}
