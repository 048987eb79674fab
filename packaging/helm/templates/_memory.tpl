{{/* The maxmemory for resources.limits.memory. It is empty without that limit, or if config has a maxmemory. */}}
{{- define "clusternode.derivedMaxmemory" -}}
{{- $limit := ((.Values.resources).limits).memory -}}
{{- if and $limit (kindIs "invalid" .Values.config.maxmemory) -}}
{{- $percent := 60 -}}
{{- if eq (get .Values.config "repl-diskless-load" | toString | lower) "swapdb" -}}
{{- /* Such a replica holds two data sets during a full resynchronization. */ -}}
{{- $percent = 35 -}}
{{- else if eq (get .Values.config "cluster-durability" | toString | lower) "sync" -}}
{{- /* The value is missing after --reuse-values from an older chart. */ -}}
{{- $percent = .Values.syncMemoryPercent | default 35 -}}
{{- end -}}
{{- div (mul (include "clusternode.bytes" $limit) $percent) 100 -}}
{{- end -}}
{{- end }}

{{/* The directives that depend on each pod's own memory, and so must not be shared, as a JSON array. */}}
{{- define "clusternode.perPodDirectives" -}}
{{- $names := list -}}
{{- if include "clusternode.derivedMaxmemory" . -}}
{{- $names = list "maxmemory" -}}
{{- end -}}
{{- range list "maxmemory" "repl-backlog-size" -}}
{{- if get $.Values.config . | toString | hasSuffix "%" -}}
{{- $names = append $names . -}}
{{- end -}}
{{- end -}}
{{- toJson $names -}}
{{- end }}

{{/* Converts a Kubernetes quantity, such as 1.5Gi or 2e9. */}}
{{- define "clusternode.bytes" -}}
{{- $text := toString . -}}
{{- $number := regexFind `^\+?(\d+\.?\d*|\.\d+)([eE][-+]?\d+)?` $text -}}
{{- $units := dict "m" 1e-3 "" 1 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "Ki" 0x1p10 "Mi" 0x1p20 "Gi" 0x1p30 "Ti" 0x1p40 -}}
{{- $unit := get $units (trimPrefix $number $text) -}}
{{- if not (and $number $unit) -}}
{{- fail (printf "resources.limits.memory is %q, but must be a quantity such as 4Gi" $text) -}}
{{- end -}}
{{- mulf $number $unit | int64 -}}
{{- end }}
