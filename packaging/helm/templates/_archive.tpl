{{/* The directives that the values under archive set. */}}
{{- define "clusternode.archiveDirectives" -}}
archive-url archive-endpoint archive-region archive-retention archive-encryption-key
{{- end }}

{{/* Their lines. The values are missing after --reuse-values from an older chart. */}}
{{- define "clusternode.archiveConfig" -}}
{{- $archive := .Values.archive | default dict -}}
{{- if $archive.url -}}
archive-url {{ quote $archive.url }}
{{- range $name := list "endpoint" "region" "retention" }}
{{- with get $archive $name }}
archive-{{ $name }} {{ quote . }}
{{- end }}
{{- end }}
{{- with $archive.encryptionKeys }}
archive-encryption-key {{ join " " . }}
{{- end }}
{{- end -}}
{{- end }}

{{/* The next four give a pod access to a store. Each takes values like those under archive, and yields fields or list items. */}}
{{- define "clusternode.storeAccount" -}}
{{- if and .existingSecret .roleArn }}
{{- fail "existingSecret and roleArn are both set, but the access keys would override the role. Remove one" }}
{{- end }}
{{- with .serviceAccountName }}
serviceAccountName: {{ quote . }}
{{- end }}
{{- end }}

{{- define "clusternode.storeEnv" -}}
{{- if .existingSecret }}
{{- range list "AWS_ACCESS_KEY_ID" "AWS_SECRET_ACCESS_KEY" "AWS_SESSION_TOKEN" }}
- name: {{ . }}
  valueFrom:
    secretKeyRef: {name: {{ quote $.existingSecret }}, key: {{ . }}, optional: {{ eq . "AWS_SESSION_TOKEN" }}}
{{- end }}
- {name: AWS_EC2_METADATA_DISABLED, value: "true"}
{{- end }}
{{- with .roleArn }}
- {name: AWS_ROLE_ARN, value: {{ quote . }}}
- {name: AWS_WEB_IDENTITY_TOKEN_FILE, value: /etc/clusternode/store-token/token}
{{- end }}
{{- with .endpoint }}
- {name: AWS_ENDPOINT_URL_S3, value: {{ quote . }}}
{{- end }}
{{- with .region }}
- {name: AWS_REGION, value: {{ quote . }}}
{{- end }}
{{- if .caSecret }}
- {name: AWS_CA_BUNDLE, value: /etc/clusternode/store-ca/ca.crt}
{{- end }}
{{- end }}

{{- define "clusternode.storeMounts" -}}
{{- if .roleArn }}
- {name: store-token, mountPath: /etc/clusternode/store-token, readOnly: true}
{{- end }}
{{- if .caSecret }}
- {name: store-ca, mountPath: /etc/clusternode/store-ca, readOnly: true}
{{- end }}
{{- if .identitySecret }}
- {name: identity, mountPath: /etc/clusternode/identity, readOnly: true}
{{- end }}
{{- end }}

{{- define "clusternode.storeVolumes" -}}
{{- if .roleArn }}
- name: store-token
  projected:
    sources:
      - serviceAccountToken: {audience: sts.amazonaws.com, path: token}
{{- end }}
{{- with .caSecret }}
- name: store-ca
  secret: {secretName: {{ quote . }}, items: [{key: ca.crt, path: ca.crt}]}
{{- end }}
{{- with .identitySecret }}
- name: identity
  secret: {secretName: {{ quote . }}, defaultMode: 288, items: [{key: identity, path: identity}]} # 0440
{{- end }}
{{- end }}
