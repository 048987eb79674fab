{{- if include "clusternode.sharesSettings" . }}
# Makes the shared settings equal to the values, because they override the pods' file. An invalid value ends an upgrade
# before anything changes. It also runs after an installation, whose volumes may have the settings of an earlier one.
# A removed directive is reset to its default. Unsetting it would bring back the value that each pod read at its start.
# cluster-durability is the exception: a mode that was chosen stays.
{{- $args := concat (list "configure") (include "clusternode.sharedLines" . | fromJsonArray) (list "--reset" "--timeout=300000") }}
{{- range include "clusternode.perPodDirectives" . | fromJsonArray }}
{{- $args = append $args (print "--unset=" .) }}
{{- end }}
{{- if (.Values.archive).url }}
{{- range include "clusternode.archiveDirectives" . | splitList " " }}
{{- $args = append $args (print "--unset=" .) }}
{{- end }}
{{- end }}
{{- $argo := dict "phases" "PreSync,Sync" "wave" 0 }}
{{ include "clusternode.job" (dict "root" . "name" "configure" "events" "post-install,pre-upgrade,pre-rollback" "weight" -1 "argo" $argo "args" $args "connects" true) }}
{{- end }}
