{{/* The spec of a Job that runs `clusternode cluster`. It takes a list of the root context, the subcommand and its arguments. */}}
{{- define "clusternode.job" -}}
{{- $subcommand := index . 1 -}}
{{- $args := index . 2 -}}
{{- with first . -}}
spec:
  backoffLimit: 3
  template:
    metadata:
      labels:
        {{- merge (dict "app.kubernetes.io/component" $subcommand) (include "clusternode.labels" . | fromYaml) .Values.podLabels | toYaml | nindent 8 }}
    spec:
      {{- include "clusternode.pod" . | nindent 6 }}
      restartPolicy: Never
      containers:
        - name: {{ $subcommand }}
          {{- include "clusternode.container" . | nindent 10 }}
          args:
            - cluster
            - {{ $subcommand }}
            - {{ include "clusternode.domain" . }}:6379
            {{- range $args }}
            {{- /* Kubernetes would expand $(NAME). */}}
            - {{ replace "$" "$$" . | toJson }}
            {{- end }}
            - --yes
            {{- if .Values.tls.existingSecret }}
            - --tls
            - --sni={{ include "clusternode.domain" . }}
            - --cacert=/etc/clusternode/tls/ca.crt
            - --cert=/etc/clusternode/tls/tls.crt
            - --key=/etc/clusternode/tls/tls.key
            {{- end }}
          env:
            - name: REDISCLI_AUTH
              valueFrom:
                secretKeyRef: {name: {{ include "clusternode.secret" . | quote }}, key: password}
          resources:
            requests: {cpu: 10m, memory: 64Mi}
      {{- with .Values.tls.existingSecret }}
          volumeMounts:
            - {name: tls, mountPath: /etc/clusternode/tls, readOnly: true}
      volumes:
        - name: tls
          secret:
            secretName: {{ quote . }}
            defaultMode: 288 # 0440
      {{- end }}
{{- end }}
{{- end }}
