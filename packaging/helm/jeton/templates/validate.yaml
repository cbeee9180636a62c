{{- /* Mistakes that the schema cannot explain. This template renders nothing. */ -}}
{{- if and .Values.certificateNames .Values.tls.existingSecret -}}
{{- fail "certificateNames cannot change the certificate of tls.existingSecret: remove one of the two values" -}}
{{- end -}}

{{- if and (not .Values.backup.enabled) (or .Values.backup.existingClaim .Values.backup.includeCA) -}}
{{- fail "no backups would be made: set backup.enabled, or remove backup.existingClaim and backup.includeCA" -}}
{{- end -}}

{{- if and .Values.backup.includeCA (not .Values.backup.existingSecret) (not .Values.existingSecret) -}}
{{- fail (printf "backup.includeCA encrypts the backups, which are lost with their passphrase: set backup.existingSecret to a Secret with the key backup_passphrase, and keep a copy of it outside Kubernetes. If the Secret %[1]s already has that key, copy it, and set backup.existingSecret=%[1]s" (include "jeton.name" .)) -}}
{{- end -}}

{{- if and .Values.backup.existingSecret (not .Values.backup.includeCA) -}}
{{- fail "the backups would not be encrypted: set backup.includeCA, or remove backup.existingSecret" -}}
{{- end -}}

{{- if regexMatch `^[^:\n]*\.ya?ml$` (.Values.apply.file | default "") -}}
{{- fail "apply.file must be the text of a file, not its name: use --set-file" -}}
{{- end -}}

{{- $oidc := .Values.oidc | default dict -}}
{{- if or $oidc.issuer $oidc.clientID $oidc.existingSecret $oidc.privateCA $oidc.keySetInSecret $oidc.settings -}}
{{- $_ := required "set oidc.issuer to the provider's address, or remove the other values of oidc" $oidc.issuer -}}
{{- $_ = required "set oidc.clientID to the ID under which Jeton is registered at the provider" $oidc.clientID -}}
{{- $_ = required "set oidc.existingSecret to the name of a Secret that has the key client_secret" $oidc.existingSecret -}}
{{- if not (get (.Values.clusterSettings | default dict) "oauth.issuer") -}}
{{- fail `the provider needs the address at which browsers reach Jeton: add --set 'clusterSettings.oauth\.issuer=https://jeton.example.com'` -}}
{{- end -}}
{{- end -}}

{{- $settings := .Values.settings | default dict -}}
{{- range list "cluster.name" "cluster.initial_master_nodes" "cluster.join_secret_file" "discovery.seed_hosts" "node.name" "path.data" "http.port" "transport.port" -}}
{{- $path := splitList "." . -}}
{{- if or (hasKey $settings .) (dig (first $path) (last $path) "" $settings) -}}
{{- fail (printf "the chart depends on its own value of %s: remove it from settings" .) -}}
{{- end -}}
{{- end -}}
