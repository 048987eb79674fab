{{- $release := include "clusternode.name" . }}
{{- $lock := list "tenant" "lock" "--managed-by=helm" "--timeout=300000" }}
{{- range $name, $tenant := .Values.tenants }}
{{- if not (kindIs "invalid" $tenant) }}
{{- $lock = append $lock (print "--except=" $name) }}
{{- if not ($.Values.proxy).enabled }}
{{- fail "tenants connect to the proxy. Set proxy.enabled=true" }}
{{- end }}
{{- $secret := $tenant.existingSecret | default (printf "%s-tenant-%s" $release $name) }}
{{- if not $tenant.existingSecret }}
{{- $old := (lookup "v1" "Secret" $.Release.Namespace $secret).data | default dict }}
{{- $password := get $old "password" | b64dec | trimSuffix "\n" | default (printf "%s.%s" $name (randAlphaNum 32)) }}
{{- $scheme := ternary "redis" "rediss" (empty (include "clusternode.tlsSecret" $)) }}
{{- $url := printf "%s://%s:%s@%s-proxy.%s.svc.%s:6379" $scheme $name (urlquery $password | replace "+" "%20") $release $.Release.Namespace $.Values.clusterDomain }}
{{- if ne (get $old "url") (b64enc $url) }}
---
# This is a hook, so that a rollback cannot bring back an old password, and the Secret outlasts its tenant's values.
apiVersion: v1
kind: Secret
metadata:
  name: {{ $secret }}
  labels:
    {{- include "clusternode.labels" $ | nindent 4 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation
data:
  password: {{ b64enc $password }}
  url: {{ b64enc $url }}
{{- end }}
{{- end }}
---
# Adds, updates or unlocks a tenant, after the pods are upgraded and a restore has ended. Nothing in the chart removes one.
{{- $args := list "tenant" "add" $name "--if-needed" "--managed-by=helm" "--timeout=300000" }}
{{- if $tenant.sharded }}
{{- $args = append $args "--sharded" }}
{{- end }}
{{- /* A removed limit gets its default. notify-keyspace-events does not, because the application may have set it. */}}
{{- $settings := dict "maxmemory" 0 "maxmemory-policy" "noeviction" "maxclients" 0 "rate-limit" 0 "script-time-limit" "default" }}
{{- range $setting, $value := omit $tenant "sharded" "existingSecret" }}
{{- if not (kindIs "invalid" $value) }}
{{- $_ := set $settings $setting (ternary $value (int64 $value) (kindIs "string" $value)) }}
{{- end }}
{{- end }}
{{- range $setting, $value := $settings }}
{{- $args = append $args (printf "--%s=%v" $setting $value) }}
{{- end }}
{{- $job := print "tenant-" $name }}
{{- if gt (len (print $release "-" $job)) 63 }}
{{- $job = print "t-" (sha256sum $name | trunc 8) }}
{{- end }}
{{ include "clusternode.job" (dict "root" $ "name" $job "events" "post-install,post-upgrade,post-rollback" "weight" 2 "args" $args "connects" true "tenantSecret" $secret) }}
{{- end }}
{{- end }}
{{- if (.Values.proxy).enabled }}
---
# Locks the tenants that have left the values. Without the proxy, none can connect.
{{ include "clusternode.job" (dict "root" . "name" "lock" "events" "post-install,post-upgrade,post-rollback" "weight" 3 "args" $lock "connects" true) }}
{{- end }}
