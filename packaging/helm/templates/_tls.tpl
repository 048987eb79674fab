{{/* The Secret with the nodes' certificate. It is empty without TLS. */}}
{{- define "clusternode.tlsSecret" -}}
{{- $tls := .Values.tls -}}
{{- if and $tls.generate $tls.existingSecret -}}
{{- fail "tls.generate and tls.existingSecret are both set. To use your own certificate, set tls.generate=false" -}}
{{- else if $tls.generate -}}
{{ include "clusternode.name" . }}-tls
{{- else if or $tls.extraNames $tls.renewal -}}
{{- fail "tls.extraNames and tls.renewal apply only to a generated certificate. Remove them, or set tls.generate=true" -}}
{{- else -}}
{{ $tls.existingSecret }}
{{- end -}}
{{- end }}

{{/* The DNS names of a Service, separated by spaces. It takes a list of the root context and the suffix of the Service. */}}
{{- define "clusternode.serviceNames" -}}
{{- $root := first . -}}
{{- $name := print (include "clusternode.name" $root) (last .) -}}
{{- printf "%[1]s %[1]s.%[2]s %[1]s.%[2]s.svc %[1]s.%[2]s.svc.%[3]s" $name $root.Release.Namespace $root.Values.clusterDomain -}}
{{- end }}

{{/* The names in a generated certificate, separated by spaces. The loopback names are for `kubectl port-forward`. */}}
{{- define "clusternode.certificateNames" -}}
{{- $names := list "localhost" "127.0.0.1" "::1" (print "*." (include "clusternode.domain" .)) -}}
{{- range list "" "-nodes" "-proxy" "-dashboard" -}}
{{- $names = append $names (include "clusternode.serviceNames" (list $ .)) -}}
{{- end -}}
{{- concat $names (.Values.tls.extraNames | default list) | join " " -}}
{{- end }}

{{/*
The objects of tls.generate that must be created or replaced. It takes a dict:
  root
  ca, certificate  The Secrets NAME-ca and NAME-tls. Each is empty if it does not exist.
  running          Whether the StatefulSet exists.
*/}}
{{- define "clusternode.certificates" -}}
{{- $root := .root -}}
{{- $name := include "clusternode.name" $root -}}
{{- $names := include "clusternode.certificateNames" $root -}}
{{- $renewal := include "clusternode.text" ($root.Values.tls.renewal | default "") -}}
{{- $issued := dig "metadata" "annotations" dict .certificate -}}
{{- $requested := or (ne (get $issued "clusternode/names") $names) (ne (get $issued "clusternode/renewal") $renewal) -}}
{{- /* Dates in this format compare as text. */ -}}
{{- $due := lt (get $issued "clusternode/expires") (include "clusternode.dateInDays" 365) -}}
{{- $authority := dict -}}
{{- $caExpires := dig "metadata" "annotations" "clusternode/expires" (include "clusternode.dateInDays" 3650) .ca -}}
{{- if .ca -}}
{{- if not (dig "data" "ca.key" "" .ca) -}}
{{- fail (printf "the Secret %s-ca exists, but has no key ca.key. Choose another release name, or use tls.existingSecret" $name) -}}
{{- else if or $requested $due -}}
{{- $authority = buildCustomCert (get .ca.data "ca.crt") (get .ca.data "ca.key") -}}
{{- end -}}
{{- else if .certificate -}}
{{- if or $requested $due -}}
{{- fail (printf "the certificate cannot be renewed, because the Secret %[1]s-ca is missing. Restore that Secret, or keep the certificate with tls.generate=false and tls.existingSecret=%[1]s-tls" $name) -}}
{{- end -}}
{{- else if .running -}}
{{- fail (printf "the Secret %s-ca is missing, and the running pods would not trust a new CA. tls.generate can be turned on only at the installation. Restore that Secret, or set tls.generate=false" $name) -}}
{{- else -}}
{{- $authority = genCAWithKey (print $name " CA") 3650 (genPrivateKey "ecdsa") }}
---
# No pod mounts this Secret.
apiVersion: v1
kind: Secret
{{ include "clusternode.certificateMetadata" (list $root "-ca" -6) }}
    clusternode/expires: {{ quote $caExpires }}
data:
  ca.crt: {{ b64enc $authority.Cert }}
  ca.key: {{ b64enc $authority.Key }}
{{- end -}}
{{- if $authority -}}
{{- $addresses := list -}}
{{- $hosts := list -}}
{{- range splitList " " $names -}}
{{- if regexMatch `^[0-9.]+$|:` . -}}
{{- $addresses = append $addresses . -}}
{{- else -}}
{{- $hosts = append $hosts . -}}
{{- end -}}
{{- end -}}
{{- /* Apple's systems refuse a certificate that is valid for more than 825 days. */ -}}
{{- $pair := genSignedCertWithKey $name $addresses $hosts 730 $authority (genPrivateKey "ecdsa") }}
---
apiVersion: v1
kind: Secret
type: kubernetes.io/tls
{{ include "clusternode.certificateMetadata" (list $root "-tls" -5) }}
    clusternode/expires: {{ list (include "clusternode.dateInDays" 730) $caExpires | sortAlpha | first | quote }}
    clusternode/names: {{ quote $names }}
    clusternode/renewal: {{ quote $renewal }}
data:
  ca.crt: {{ b64enc $authority.Cert }}
  tls.crt: {{ b64enc $pair.Cert }}
  tls.key: {{ b64enc $pair.Key }}
---
# For clients, which must not read either Secret.
apiVersion: v1
kind: ConfigMap
{{ include "clusternode.certificateMetadata" (list $root "-ca" -5) }}
data:
  ca.crt: {{ quote $authority.Cert }}
{{- end -}}
{{- end }}

{{/*
The metadata of those objects, ending with their annotations. It takes a list of the root context, a suffix and a weight.
They are hooks, so that the Jobs find them, and a rollback cannot bring back an old certificate.
Argo CD must skip them: it cannot look up the existing CA, so every sync would replace it.
*/}}
{{- define "clusternode.certificateMetadata" -}}
metadata:
  name: {{ include "clusternode.name" (first .) }}{{ index . 1 }}
  labels:
    {{- include "clusternode.labels" (first .) | nindent 4 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-weight: {{ last . | quote }}
    helm.sh/hook-delete-policy: before-hook-creation
    argocd.argoproj.io/hook: Skip
{{- end }}

{{- define "clusternode.dateInDays" -}}
{{ dateInZone "2006-01-02T15:04:05Z" (dateModify (printf "%dh" (mul . 24)) now) "UTC" }}
{{- end }}
