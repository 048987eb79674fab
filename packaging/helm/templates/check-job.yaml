# Refuses a configuration with which the pods would not start. The templates cannot do that for a rollback, which
# renders nothing. Directives that open files are left out, because this pod lacks the nodes' volumes.
{{- $args := list "kube-hook" "check" "/etc/clusternode/config/clusternode.conf" }}
{{- range include "clusternode.config" . | splitList "\n" }}
{{- if not (regexMatch "^(dir|include|logfile) " .) }}
{{- $args = append $args . }}
{{- end }}
{{- end }}
{{ include "clusternode.job" (dict "root" . "name" "check" "events" "pre-install,pre-upgrade,pre-rollback" "weight" -2 "args" $args "once" true) }}
