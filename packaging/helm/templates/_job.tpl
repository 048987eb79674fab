{{/*
A hook Job. It takes a dict:
  root, name, events, weight, args
  argo       Its phases and wave under Argo CD, if they differ from events and weight.
  connects   It is a `clusternode cluster` command, and gets the address and credentials of the nodes.
  usesAPI    It has the service account of its name.
  once       A failure is final.
  store      The values with which it reaches a store.
  resources  They replace hooks.resources.
  tenantSecret  The Secret with a tenant's password.

Argo CD starts a later wave, and Helm's post-install and post-upgrade hooks, only when all pods are ready. A Job that
must also run while a pod is not ready therefore belongs in wave 0 of the phase Sync, with the StatefulSet.
*/}}
{{- define "clusternode.job" -}}
{{- $job := . -}}
{{- $store := .store | default dict -}}
{{- with .root -}}
{{- $name := printf "%s-%s" (include "clusternode.name" .) $job.name -}}
{{- $hooks := .Values.hooks | default dict -}}
{{- $tls := and $job.connects (include "clusternode.tlsSecret" .) -}}
{{- /* Argo CD renders every revision as an installation, and runs pre-upgrade hooks before the first, when no object exists. */ -}}
{{- $early := and .Release.IsInstall (contains "pre-upgrade" $job.events) -}}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}
  labels:
    {{- include "clusternode.labels" . | nindent 4 }}
  annotations:
    {{- $own := dict "helm.sh/hook" $job.events "helm.sh/hook-weight" (toString $job.weight) "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
    {{- $given := $hooks.annotations | default dict }}
    {{- if and $job.argo (not (hasKey $given "argocd.argoproj.io/hook")) }}
    {{- $_ := set $own "argocd.argoproj.io/hook" $job.argo.phases }}
    {{- $_ = set $own "argocd.argoproj.io/sync-wave" (toString $job.argo.wave) }}
    {{- else if and (hasPrefix "pre-" $job.events) (hasKey $given "argocd.argoproj.io/sync-wave") (not (hasKey $given "argocd.argoproj.io/hook")) }}
    {{- /* The checks must stay ahead of the Jobs that change the cluster. */}}
    {{- $_ := set $own "argocd.argoproj.io/sync-wave" (toString $job.weight) }}
    {{- end }}
    {{- merge $own $given | toYaml | nindent 4 }}
spec:
  backoffLimit: {{ if $job.once }}0{{ else }}3{{ end }}
  template:
    metadata:
      labels:
        {{- merge (dict "app.kubernetes.io/component" $job.name) (include "clusternode.labels" . | fromYaml) .Values.podLabels | toYaml | nindent 8 }}
      annotations: {{ toJson ($hooks.podAnnotations | default dict) }}
    spec:
      {{- include "clusternode.pod" . | nindent 6 }}
      automountServiceAccountToken: {{ $job.usesAPI | default false }}
      {{- if $job.usesAPI }}
      serviceAccountName: {{ $name }}
      {{- end }}
      {{- with include "clusternode.storeAccount" $store }}{{ trim . | nindent 6 }}{{ end }}
      restartPolicy: Never
      containers:
        - name: {{ $job.name }}
          image: {{ $hooks.image | default (include "clusternode.image" .) | quote }}
          {{- include "clusternode.container" . | nindent 10 }}
          args:
            {{- $args := $job.args }}
            {{- if $job.connects }}
            {{- $args = concat (list "cluster" (first $args) (printf "%s:6379" (include "clusternode.domain" .))) (rest $args) }}
            {{- end }}
            {{- range $args }}
            {{- /* Kubernetes would expand $(NAME). */}}
            - {{ replace "$" "$$" . | toJson }}
            {{- end }}
          {{- if $job.connects }}
            - --yes
            {{- if $early }}
            - --installed-marker=/etc/clusternode/config/clusternode.conf
            {{- end }}
            {{- if $tls }}
            - --tls
            - --sni={{ include "clusternode.domain" . }}
            - --cacert=/etc/clusternode/tls/ca.crt
            - --cert=/etc/clusternode/tls/tls.crt
            - --key=/etc/clusternode/tls/tls.key
            {{- end }}
          env:
            - name: REDISCLI_AUTH
              valueFrom:
                secretKeyRef: {name: {{ include "clusternode.secret" . | quote }}, key: password, optional: {{ $early }}}
            {{- with $job.tenantSecret }}
            - name: CLUSTERNODE_TENANT_PASSWORD
              valueFrom:
                secretKeyRef: {name: {{ quote . }}, key: password}
            {{- end }}
            {{- with include "clusternode.storeEnv" $store }}{{ trim . | nindent 12 }}{{ end }}
          {{- end }}
          resources: {{ $job.resources | default $hooks.resources | default (dict "requests" (dict "cpu" "10m" "memory" "64Mi")) | toJson }}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
            - {name: config, mountPath: /etc/clusternode/config, readOnly: true}
            {{- if $tls }}
            - {name: tls, mountPath: /etc/clusternode/tls, readOnly: true}
            {{- end }}
            {{- with include "clusternode.storeMounts" $store }}{{ trim . | nindent 12 }}{{ end }}
      volumes:
        {{- with include "clusternode.storeVolumes" $store }}{{ trim . | nindent 8 }}{{ end }}
        - {name: tmp, emptyDir: {}}
        - name: config
          configMap: {name: {{ include "clusternode.name" . }}, optional: true}
        {{- if $tls }}
        - name: tls
          secret:
            secretName: {{ quote $tls }}
            defaultMode: 288 # 0440
            optional: {{ $early }}
        {{- end }}
{{- end }}
{{- end }}
