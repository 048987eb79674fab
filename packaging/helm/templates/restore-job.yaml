{{- $restore := .Values.restore | default dict }}
{{- $archive := .Values.archive | default dict }}
{{- if not .Release.IsInstall }}
{{- else if $restore.url }}
{{- if and (eq (trimSuffix "/" $restore.url) (trimSuffix "/" ($archive.url | default ""))) (not $restore.lineage) }}
{{- fail "restore.lineage is required, because the new cluster adds a lineage to the same URL. `clusternode cluster archive URL list` shows the lineages" }}
{{- end }}
# Argo CD runs the hooks of an installation in every sync. This ends such a sync before the data is restored again.
{{- $args := list "kube-hook" "new" "/etc/clusternode/config/clusternode.conf" }}
{{ include "clusternode.job" (dict "root" . "name" "new" "events" "pre-install" "weight" -3 "args" $args "once" true) }}
---
# Fills the new cluster. Its settings come from the values, and not from the archive.
{{- $args = list "restore" (print "--from=" $restore.url) "--no-settings" }}
{{- range $name := list "lineage" "at" }}
{{- with get $restore $name }}
{{- $args = append $args (printf "--%s=%s" $name .) }}
{{- end }}
{{- end }}
{{- if $restore.identitySecret }}
{{- $args = append $args "--identity=/etc/clusternode/identity/identity" }}
{{- end }}
{{- $args = concat $args ($restore.extraArgs | default list) }}
{{- $store := merge (pick $restore "identitySecret") ($restore.store | default $archive) }}
{{ include "clusternode.job" (dict "root" . "name" "restore" "events" "post-install" "weight" 1 "args" $args "connects" true "once" true "store" $store "resources" $restore.resources) }}
{{- else if or $restore.lineage $restore.at $restore.identitySecret $restore.extraArgs $restore.store }}
{{- fail "the values under restore need restore.url. Set it, or remove them" }}
{{- end }}
