# The names of the nodes: jeton-0.jeton-nodes and so on. They resolve
# before a node is ready, because it only becomes ready once others have found it.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "jeton.name" . }}-nodes
  labels:
    {{- include "jeton.label" . | nindent 4 }}
    app.kubernetes.io/component: nodes
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "jeton.label" . | nindent 4 }}
  ports:
    - name: https
      port: 9200
      targetPort: https
    - name: transport
      port: 9300
      targetPort: transport
---
# For clients: routes to any node that is ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "jeton.name" . }}
  labels:
    {{- include "jeton.label" . | nindent 4 }}
  {{- with .Values.service.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector:
    {{- include "jeton.label" . | nindent 4 }}
  ports:
    - name: https
      port: 9200
      targetPort: https
{{- range until (int .Values.replicas) }}
---
# For gateways: a fixed address of one node, also while it is not ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "jeton.name" $ }}-{{ . }}
  labels:
    {{- include "jeton.label" $ | nindent 4 }}
spec:
  publishNotReadyAddresses: true
  selector:
    statefulset.kubernetes.io/pod-name: {{ include "jeton.name" $ }}-{{ . }}
  ports:
    - name: https
      port: 9200
      targetPort: https
{{- end }}
