{{/* Refuses an installation that would start only a part of an earlier cluster. It takes a list of the root context and the namespace's claims. */}}
{{- define "clusternode.checkVolumes" -}}
{{- $prefix := printf "data-%s-" (include "clusternode.name" (first .)) -}}
{{- $pods := include "clusternode.pods" (first .) | int -}}
{{- $needed := 0 -}}
{{- range last . -}}
{{- if and (regexMatch (printf `^%s\d+$` $prefix) .metadata.name) (not .metadata.deletionTimestamp) -}}
{{- $needed = trimPrefix $prefix .metadata.name | add1 | max $needed -}}
{{- end -}}
{{- end -}}
{{- if and $needed ((first .).Values.restore).url -}}
{{- fail (printf "restore.url needs a new cluster, but an earlier installation has left the claims %sN. Choose another release name, or remove the values under restore to continue with that data" $prefix) -}}
{{- end -}}
{{- if gt $needed $pods -}}
{{- fail (printf "an earlier installation has left volumes for %d pods, but these values start %d, which may leave data offline. Install with at least %[1]d pods, and then scale in with helm upgrade. If a scale-in has left the claims from %[3]s%[2]d on, you can delete those instead" $needed $pods $prefix) -}}
{{- end -}}
{{- end }}
