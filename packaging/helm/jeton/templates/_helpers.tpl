{{/* The name of the release's objects. A StatefulSet's name has room for 52 characters. */}}
{{- define "jeton.name" -}}
{{- $name := ternary .Release.Name (printf "%s-jeton" .Release.Name) (contains "jeton" .Release.Name) -}}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,51}$" $name) -}}
{{- fail (printf "%q cannot name a Service and a StatefulSet: choose a release name that begins with a letter, has no dot, and has at most 46 characters" $name) -}}
{{- end -}}
{{- $name -}}
{{- end -}}

{{/* The label that selects the nodes. A StatefulSet's selector can never change. */}}
{{- define "jeton.label" -}}
app.kubernetes.io/name: {{ include "jeton.name" . }}
{{- end -}}

{{- define "jeton.image" -}}
{{ printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
{{- end -}}

{{- define "jeton.secret" -}}
{{ .Values.existingSecret | default (include "jeton.name" .) | quote }}
{{- end -}}

{{/* The name by which other pods reach the Service and verify the certificate. */}}
{{- define "jeton.host" -}}
{{ .Values.tls.serverName | default (printf "%s.%s.svc" (include "jeton.name" .) .Release.Namespace) }}
{{- end -}}

{{/* Where ca.crt is, as a source of a projected volume. */}}
{{- define "jeton.caSource" -}}
{{- with .Values.tls.existingSecret -}}
secret:
  name: {{ quote . }}
{{- else -}}
configMap:
  name: {{ include "jeton.name" . }}-ca
{{- end -}}
{{- end -}}

{{/* What the nodes' pods and the Jobs' have in common. */}}
{{- define "jeton.pod" -}}
# Variables for services, such as JETON_PORT, would look like settings.
enableServiceLinks: false
securityContext:
  {{- toYaml .Values.podSecurityContext | nindent 2 }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- range $field := list "priorityClassName" "nodeSelector" "tolerations" }}
{{- with get $.Values $field }}
{{ toYaml (dict $field .) }}
{{- end }}
{{- end }}
{{- end -}}

{{- define "jeton.container" -}}
image: {{ include "jeton.image" . }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]
{{- end -}}

{{/* Copies .settings into .flat under their full names. jeton.yml may nest them in any way. */}}
{{- define "jeton.flatten" -}}
{{- range $key, $value := .settings -}}
{{- if kindIs "map" $value -}}
{{- include "jeton.flatten" (dict "settings" $value "flat" $.flat "prefix" (print $.prefix $key ".")) -}}
{{- else -}}
{{- $_ := set $.flat (print $.prefix $key) $value -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/*
The audit log's settings, except those that the value settings has. Each of the log's files gets a
twentieth of the volume, together with its rolled-over ones.
*/}}
{{- define "jeton.audit" -}}
{{- $own := dict -}}
{{- include "jeton.flatten" (dict "settings" .Values.settings "flat" $own "prefix" "") -}}
{{- if not (hasKey $own "xpack.security.audit.enabled") }}
xpack.security.audit.enabled: true
{{- end }}
{{- if and (ne (get $own "xpack.security.audit.enabled" | toString) "false") (not (hasKey $own "xpack.security.audit.logfile.max_size")) }}
{{- $units := dict "M" 1e6 "G" 1e9 "T" 1e12 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 }}
{{- $bytes := mulf (regexFind "^[0-9.]+" .Values.storage.size) (get $units (regexFind "[MGT]i?" .Values.storage.size)) }}
{{- $files := get $own "xpack.security.audit.logfile.max_files" | default 10 | add1 }}
xpack.security.audit.logfile.max_size: {{ divf $bytes 20 $files 1024 | int | min 102400 | max 1 }}kb
{{- end }}
{{- end -}}

{{/* The settings of the provider at which people sign in. Its context is the value oidc. */}}
{{- define "jeton.oidc" -}}
{{- $own := dict "op.issuer" .issuer "rp.client_id" .clientID "rp.client_secret_file" "/run/secrets/jeton-oidc/client_secret" -}}
{{- if .privateCA }}{{ $_ := set $own "ssl.certificate_authorities" (list "/run/secrets/jeton-oidc/ca.crt") }}{{ end -}}
{{- if .keySetInSecret }}{{ $_ := set $own "op.jwkset_path" "/run/secrets/jeton-oidc/jwks.json" }}{{ end -}}
{{- $more := dict -}}
{{- include "jeton.flatten" (dict "settings" .settings "flat" $more "prefix" "") -}}
{{- range keys $own | sortAlpha -}}
{{- if hasKey $more . }}{{ fail (printf "the chart sets %s from the other values of oidc: remove it from oidc.settings" .) }}{{ end -}}
{{- end -}}
{{ toYaml (dict (print "xpack.security.authc.realms.oidc." (.name | default "SSO")) (merge $own $more)) }}
{{- end -}}

{{/* Empty if the nodes only join. Without tls.existingSecret, they decide by the ConfigMap of the CA. */}}
{{- define "jeton.bootstraps" -}}
{{- if or (not .Values.tls.existingSecret) (ne (toString .Values.bootstrap) "false") }}true{{ end -}}
{{- end -}}

{{/* The nodes' jeton.yml. It must not depend on replicas, or scaling would restart every pod. */}}
{{- define "jeton.settings" -}}
{{- $name := include "jeton.name" . -}}
cluster.name: {{ $name }}
{{- if include "jeton.bootstraps" . }}
# The nodes that bootstrap the cluster. Do not change this when you add nodes.
cluster.initial_master_nodes: [{{ $name }}-0, {{ $name }}-1, {{ $name }}-2]
{{- end }}
discovery.seed_hosts: [{{ $name }}-0.{{ $name }}-nodes, {{ $name }}-1.{{ $name }}-nodes, {{ $name }}-2.{{ $name }}-nodes]
cluster.join_secret_file: /run/secrets/jeton/join_secret
{{- if .Values.tls.existingSecret }}
xpack.security.http.ssl.certificate: /run/secrets/jeton-tls/tls.crt
xpack.security.http.ssl.key: /run/secrets/jeton-tls/tls.key
{{- else }}
{{- with append (.Values.certificateNames | default list) .Values.tls.serverName | compact }}
http.certificate_names: {{ toJson . }}
{{- end }}
{{- end }}
{{- with .Values.backup }}
{{- if .enabled }}
backup.interval: {{ .interval }}
backup.keep: {{ .keep }}
backup.path: {{ ternary "/var/lib/jeton/backups" "/var/backups/jeton/${JETON_NODE_NAME}" (empty .existingClaim) }}
{{- if .includeCA }}
backup.passphrase_file: /run/secrets/jeton/backup_passphrase
{{- end }}
{{- end }}
{{- end }}
{{- include "jeton.audit" . }}
{{- if (.Values.oidc).issuer }}
{{ include "jeton.oidc" .Values.oidc }}
{{- end }}
{{- with .Values.settings }}
{{ toYaml . }}
{{- end }}
{{- end -}}
