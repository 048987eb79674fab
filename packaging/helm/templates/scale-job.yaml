# Sets the size of the cluster before Helm changes the number of pods. A scale-in must finish first, so that the pods
# that are removed have no data. Growth cannot finish yet, because it needs the new pods.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "clusternode.name" . }}-scale
  labels:
    {{- include "clusternode.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-upgrade,pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 3
  template:
    metadata:
      labels:
        {{- merge (dict "app.kubernetes.io/component" "scale") (include "clusternode.labels" . | fromYaml) .Values.podLabels | toYaml | nindent 8 }}
    spec:
      {{- include "clusternode.pod" . | nindent 6 }}
      restartPolicy: Never
      containers:
        - name: scale
          {{- include "clusternode.container" . | nindent 10 }}
          args:
            - cluster
            - scale
            - {{ include "clusternode.domain" . }}:6379
            - --shards={{ int .Values.shards }}
            - --replicas={{ int .Values.replicas }}
            - --balance={{ .Values.balance }}
            - --wait-only-to-shrink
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
