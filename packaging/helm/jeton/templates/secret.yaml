{{- if not .Values.existingSecret }}
{{- $data := (lookup "v1" "Secret" .Release.Namespace (include "jeton.name" .)).data | default dict }}
{{- range list "join_secret" "elastic_password" "backup_passphrase" "prometheus_password" }}
{{- $_ := set $data . (get $data . | default (randAlphaNum 40 | b64enc)) }}
{{- end }}
{{- $_ := set $data "users" ($data.users | default (htpasswd "prometheus" (b64dec $data.prometheus_password) | b64enc)) -}}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "jeton.name" . }}
  labels:
    {{- include "jeton.label" . | nindent 4 }}
  annotations:
    # The volumes outlive the release, so the password of their cluster must too.
    helm.sh/resource-policy: keep
data:
  {{- toYaml $data | nindent 2 }}
{{- end }}
