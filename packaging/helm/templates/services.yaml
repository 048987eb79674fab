# The first address for clients. It leads to the pods that are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "clusternode.name" . }}
  labels:
    {{- include "clusternode.labels" . | nindent 4 }}
spec:
  selector:
    {{- include "clusternode.selector" . | nindent 4 }}
  ports:
    - {name: redis, port: 6379, targetPort: redis}
---
# The seed of the nodes. It includes pods that are not ready, because they become ready only after they have found each other.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "clusternode.name" . }}-nodes
  labels:
    {{- include "clusternode.selector" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "clusternode.selector" . | nindent 4 }}
  ports:
    - {name: redis, port: 6379, targetPort: redis}
    - {name: bus, port: 16379, targetPort: bus}
    - {name: metrics, port: 9121, targetPort: metrics}
{{- if (.Values.proxy).enabled }}
---
# The one address of non-cluster clients. Any pod that is ready serves all databases.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "clusternode.name" . }}-proxy
  labels:
    {{- include "clusternode.labels" . | nindent 4 }}
  annotations: {{ toJson (.Values.proxy.annotations | default dict) }}
spec:
  type: {{ .Values.proxy.serviceType | default "ClusterIP" }}
  selector:
    {{- include "clusternode.selector" . | nindent 4 }}
  ports:
    - {name: redis, port: 6379, targetPort: proxy}
{{- end }}
{{- if (.Values.dashboard).enabled }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "clusternode.name" . }}-dashboard
  labels:
    {{- include "clusternode.labels" . | nindent 4 }}
spec:
  # A login is valid only on the node that has accepted it.
  sessionAffinity: ClientIP
  selector:
    {{- include "clusternode.selector" . | nindent 4 }}
  ports:
    - {name: dashboard, port: 8080, targetPort: dashboard}
{{- end }}
