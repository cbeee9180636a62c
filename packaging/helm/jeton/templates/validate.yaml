{{- /* Mistakes that the schema cannot explain. This template renders nothing. */ -}}
{{- if and .Values.certificateNames .Values.tls.existingSecret -}}
{{- fail "certificateNames cannot change the certificate of tls.existingSecret: remove one of the two values" -}}
{{- end -}}

{{- if and (not .Values.backup.enabled) (or .Values.backup.existingClaim .Values.backup.includeCA) -}}
{{- fail "no backups would be made: set backup.enabled, or remove backup.existingClaim and backup.includeCA" -}}
{{- end -}}

{{- if regexMatch `^[^:\n]*\.ya?ml$` (.Values.apply.file | default "") -}}
{{- fail "apply.file must be the text of a file, not its name: use --set-file" -}}
{{- end -}}

{{- $settings := .Values.settings | default dict -}}
{{- range list "cluster.name" "cluster.initial_master_nodes" "cluster.join_secret_file" "discovery.seed_hosts" "node.name" "path.data" "http.port" "transport.port" -}}
{{- $path := splitList "." . -}}
{{- if or (hasKey $settings .) (dig (first $path) (last $path) "" $settings) -}}
{{- fail (printf "the chart depends on its own value of %s: remove it from settings" .) -}}
{{- end -}}
{{- end -}}
