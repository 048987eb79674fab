{{/*
Empty pods found a cluster only once for each installation. When the pods are ready, the Job rollout adds the key
formed.conf with "cluster-autopilot join" to the ConfigMap. Neither an upgrade nor a sync of Argo CD removes a key
that it has not written. This is empty for a cache, which starts again by itself.
*/}}
{{- define "clusternode.foundsOnce" -}}
{{- $config := include "clusternode.config" . -}}
{{- $tenants := false -}}
{{- range .Values.tenants -}}
{{- $tenants = or $tenants (not (kindIs "invalid" .)) -}}
{{- end -}}
{{- $evictsAnyKey := and (regexMatch `(?m)^maxmemory "?0*[1-9]` $config) (regexMatch `(?im)^maxmemory-policy "?allkeys-` $config) -}}
{{- $acceptsLoss := regexMatch `(?im)^cluster-accept-data-loss "?yes` $config -}}
{{- if not (or $acceptsLoss (and $evictsAnyKey (not $tenants))) }}true{{ end -}}
{{- end }}
