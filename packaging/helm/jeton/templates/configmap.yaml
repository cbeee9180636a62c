apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "jeton.name" . }}
  labels:
    {{- include "jeton.label" . | nindent 4 }}
data:
  # Settings that all nodes share. Those that differ are in the environment, in
  # statefulset.yaml.
  jeton.yml: |
    {{- include "jeton.settings" . | nindent 4 }}
  {{- if .Values.serviceMonitor.enabled }}
  # Prometheus is a file user, because those work without a leader.
  roles.yml: |
    scrape: {cluster: [monitor]}
  users_roles: |
    scrape:prometheus
  {{- end }}
{{- if not .Values.tls.existingSecret }}
---
# The leader writes the cluster's CA certificate here, as ca.crt, for clients to mount.
# While it has a CA, pods with empty volumes form no new cluster.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "jeton.name" . }}-ca
  labels:
    {{- include "jeton.label" . | nindent 4 }}
  annotations:
    # It outlives the release, as the volumes do.
    helm.sh/resource-policy: keep
{{- end }}
