{{- if and .Release.IsInstall .Values.persistence.enabled }}
{{- include "clusternode.checkVolumes" (list . (lookup "v1" "PersistentVolumeClaim" .Release.Namespace "").items) }}
{{- end }}
{{- $store := .Values.archive | default dict }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "clusternode.name" . }}
  labels:
    {{- include "clusternode.labels" . | nindent 4 }}
spec:
  replicas: {{ include "clusternode.pods" . }}
  serviceName: {{ include "clusternode.name" . }}-nodes
  # No pod is ready before the others have started. A RollingUpdate of parallel pods ignores unready ones with lower
  # ordinals, so by default the Job in rollout-job.yaml replaces them.
  podManagementPolicy: Parallel
  updateStrategy:
    type: {{ include "clusternode.updateStrategy" . }}
  selector:
    matchLabels:
      {{- include "clusternode.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- merge (include "clusternode.selector" . | fromYaml) .Values.podLabels | toYaml | nindent 8 }}
      annotations:
        {{- $evictable := dict "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes" "tmp" }}
        {{- merge (dict "checksum/config" (include "clusternode.restartsFor" . | sha256sum)) .Values.podAnnotations $evictable | toYaml | nindent 8 }}
    spec:
      {{- include "clusternode.pod" . | nindent 6 }}
      automountServiceAccountToken: false
      {{- with include "clusternode.storeAccount" $store }}{{ trim . | nindent 6 }}{{ end }}
      terminationGracePeriodSeconds: {{ int .Values.terminationGracePeriodSeconds }}
      {{- with .Values.affinity }}
      affinity: {{ toJson . }}
      {{- end }}
      topologySpreadConstraints:
        - topologyKey: {{ quote .Values.zones.topologyKey }}
          maxSkew: 1
          whenUnsatisfiable: {{ .Values.zones.whenUnsatisfiable }}
          labelSelector:
            matchLabels:
              {{- include "clusternode.selector" . | nindent 14 }}
        {{- if ne .Values.zones.topologyKey "kubernetes.io/hostname" }}
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              {{- include "clusternode.selector" . | nindent 14 }}
        {{- end }}
      containers:
        - name: clusternode
          image: {{ include "clusternode.image" . | quote }}
          {{- include "clusternode.container" . | nindent 10 }}
          args:
            - /etc/clusternode/config/clusternode.conf
            - --cluster-announce-human-nodename
            - $(POD_NAME)
            - --cluster-announce-hostname
            - $(POD_NAME).{{ include "clusternode.domain" . }}
            - --cluster-announce-ip
            - $(POD_IP)
            - --availability-zone
            - $(ZONE)
            {{- if include "clusternode.metricsSecret" . }}
            # Not in the ConfigMap, which a pod also reads if it restarts before an upgrade has given it this volume.
            - --metrics-token-file
            - /etc/clusternode/metrics/token
            {{- end }}
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - name: POD_IP
              valueFrom:
                fieldRef: {fieldPath: status.podIP}
            - name: ZONE
              valueFrom:
                fieldRef: {fieldPath: {{ printf "metadata.labels['%s']" .Values.zones.podLabel | quote }}}
            # The autopilot keeps the copies of a shard on different machines.
            - name: CLUSTERNODE_MACHINE
              valueFrom:
                fieldRef: {fieldPath: spec.nodeName}
            # For `clusternode cluster` under `kubectl exec`.
            - name: REDISCLI_AUTH
              valueFrom:
                secretKeyRef: {name: {{ include "clusternode.secret" . | quote }}, key: password}
            {{- if (.Values.profile).enabled }}
            - {name: CLUSTERNODE_PROFILE, value: /etc/clusternode/config/profile}
            {{- end }}
            {{- with include "clusternode.storeEnv" $store }}{{ trim . | nindent 12 }}{{ end }}
          ports:
            - {name: redis, containerPort: 6379}
            - {name: bus, containerPort: 16379}
            - {name: metrics, containerPort: 9121}
            {{- if (.Values.proxy).enabled }}
            - {name: proxy, containerPort: 6380}
            {{- end }}
            {{- if (.Values.dashboard).enabled }}
            - {name: dashboard, containerPort: 8080}
            {{- end }}
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
            periodSeconds: 2
            timeoutSeconds: 2
          livenessProbe:
            httpGet: {path: /livez, port: metrics}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 12
          lifecycle:
            # The Service stops sending new clients during this time. On SIGTERM, the node fails over and drains its clients.
            preStop:
              sleep: {seconds: 5}
          resources: {{ toJson .Values.resources }}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: tmp, mountPath: /tmp}
            - {name: config, mountPath: /etc/clusternode/config, readOnly: true}
            - {name: auth, mountPath: /etc/clusternode/auth, readOnly: true}
            {{- if include "clusternode.metricsSecret" . }}
            - {name: metrics, mountPath: /etc/clusternode/metrics, readOnly: true}
            {{- end }}
            {{- if include "clusternode.tlsSecret" . }}
            - {name: tls, mountPath: /etc/clusternode/tls, readOnly: true}
            {{- end }}
            {{- with include "clusternode.storeMounts" $store }}{{ trim . | nindent 12 }}{{ end }}
      volumes:
        {{- with include "clusternode.storeVolumes" $store }}{{ trim . | nindent 8 }}{{ end }}
        - {name: tmp, emptyDir: {}}
        - name: config
          configMap:
            name: {{ include "clusternode.name" . }}
        - name: auth
          secret:
            secretName: {{ include "clusternode.secret" . | quote }}
            defaultMode: 288 # 0440
            items:
              - {key: secrets.conf, path: secrets.conf}
        {{- with include "clusternode.metricsSecret" . }}
        - name: metrics
          secret:
            secretName: {{ quote . }}
            defaultMode: 288 # 0440
            optional: true # --no-hooks generates none
        {{- end }}
        {{- with include "clusternode.tlsSecret" . }}
        - name: tls
          secret:
            secretName: {{ quote . }}
            defaultMode: 288 # 0440
        {{- end }}
  {{- if not .Values.persistence.enabled }}
        - name: data
          emptyDir: {}
  {{- else }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.persistence.size }}
  {{- end }}
