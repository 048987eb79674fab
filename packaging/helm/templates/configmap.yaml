{{- with (lookup "v1" "ConfigMap" .Release.Namespace (include "clusternode.name" .)).data }}
{{- include "clusternode.checkPinning" (list (get . "clusternode.conf") (include "clusternode.config" $)) }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "clusternode.name" . }}
  labels:
    {{- include "clusternode.labels" . | nindent 4 }}
data:
  {{- /* The first three only initialize a new cluster. They are not in the pods' checksum, so scaling restarts no pod. */}}
  clusternode.conf: |
    cluster-shards {{ int .Values.shards }}
    cluster-replicas {{ int .Values.replicas }}
    cluster-balance {{ .Values.balance }}
    {{- include "clusternode.config" . | nindent 4 }}
    {{- if include "clusternode.foundsOnce" . }}
    {{- /* A pattern may match no file. */}}
    include /etc/clusternode/config/formed.con[f]
    {{- end }}
  {{- if (.Values.profile).enabled }}
  {{- /* The tools take the password from REDISCLI_AUTH. They print these addresses in advice, so each must lead to one node. */}}
  profile: |
    {{- range until 3 }}
    nodes {{ include "clusternode.name" $ }}-{{ . }}.{{ include "clusternode.domain" $ }}:6379
    {{- end }}
    {{- if include "clusternode.tlsSecret" . }}
    tls yes
    sni {{ include "clusternode.domain" . }}
    cacert /etc/clusternode/tls/ca.crt
    cert /etc/clusternode/tls/tls.crt
    key /etc/clusternode/tls/tls.key
    {{- end }}
  {{- end }}
