{{- if not .Values.existingSecret }}
{{- $name := include "jeton.name" . }}
{{- with lookup "v1" "Secret" .Release.Namespace $name }}
{{- $data := .data | default dict }}
{{- $needed := list "join_secret" "elastic_password" }}
{{- if $.Values.serviceMonitor.enabled }}{{ $needed = concat $needed (list "prometheus_password" "users") }}{{ end }}
{{- range $needed }}
{{- if not (get $data .) }}
{{- fail (printf "the Secret %s lacks the key %s: add it, because the chart never changes an existing Secret" $name .) }}
{{- end }}
{{- end }}
{{- else }}
{{- $data := dict }}
{{- range list "join_secret" "elastic_password" "prometheus_password" }}
{{- $_ := set $data . (randAlphaNum 40 | b64enc) }}
{{- end }}
{{- $_ := set $data "users" (htpasswd "prometheus" (b64dec $data.prometheus_password) | b64enc) -}}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels:
    {{- include "jeton.label" . | nindent 4 }}
  annotations:
    # A hook is not a part of the release, so a rollback brings back no old password, and
    # Helm 4 has no conflict with a changed one. It outlives the release, as the volumes do.
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/resource-policy: keep
data:
  {{- toYaml $data | nindent 2 }}
{{- end }}
{{- end }}
