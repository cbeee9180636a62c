{{- if .Values.serviceMonitor.enabled -}}
{{- $name := include "jeton.name" . -}}
{{- $labels := merge (include "jeton.label" . | fromYaml) .Values.serviceMonitor.labels -}}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $name }}
  labels:
    {{- toYaml $labels | nindent 4 }}
spec:
  # The Service that also lists nodes that are not ready.
  selector:
    matchLabels:
      {{- include "jeton.label" . | nindent 6 }}
      app.kubernetes.io/component: nodes
  endpoints:
    - port: https
      scheme: https
      interval: {{ .Values.serviceMonitor.interval }}
      basicAuth:
        username:
          name: {{ $name }}-prometheus
          key: username
        password:
          name: {{ include "jeton.secret" . }}
          key: prometheus_password
      tlsConfig:
        serverName: {{ include "jeton.host" . | quote }}
        ca:
          {{- include "jeton.caSource" . | nindent 10 }}
            key: ca.crt
      # The alert rules need one job per cluster, whose name begins with "jeton". A pod's name
      # outlives its address.
      relabelings:
        - targetLabel: job
          replacement: jeton/{{ .Release.Namespace }}/{{ $name }}
        - targetLabel: instance
          sourceLabels: [__meta_kubernetes_pod_name]
---
# The Prometheus Operator takes even a user's name only from a Secret.
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}-prometheus
  labels:
    {{- include "jeton.label" . | nindent 4 }}
data:
  username: {{ b64enc "prometheus" }}
{{- if .Values.serviceMonitor.rules }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}
  labels:
    {{- toYaml $labels | nindent 4 }}
spec:
  {{- $rules := .Files.Get "files/alerts.yml" }}
  {{- with .Values.serviceMonitor.runbookPrefix }}
  {{- $rules = replace "runbook_url: " (printf "runbook_url: %s/" (trimSuffix "/" .)) $rules }}
  {{- end }}
  {{- $rules | trim | nindent 2 }}
{{- end }}
{{- end }}
