{{- $name := include "jeton.name" . -}}
{{- $url := printf "https://%s:9200" (include "jeton.host" .) -}}
{{- $settings := deepCopy (.Values.clusterSettings | default dict) -}}
{{- $files := dict -}}
{{- with .Values.apply.file }}{{ $_ := set $files "file.yml" . }}{{ end -}}
{{- if .Values.trustServiceAccounts.enabled -}}
{{- $_ := set $files "kubernetes.yml" (toYaml (dict "issuers" (dict "kubernetes" .Values.trustServiceAccounts.issuer))) -}}
{{- $_ := set $settings "oauth.issuer" (get $settings "oauth.issuer" | default $url) -}}
{{- end -}}

{{- /* Each step is a Job, because the image has no shell, and Helm prints no logs of init containers. */ -}}
{{- $steps := list (list "health" "--wait-for-status=yellow" "--timeout=4m") -}}
{{- with $settings -}}
{{- $step := list "settings" "set" -}}
{{- range $setting, $value := . -}}
{{- $text := ternary (join "," $value) (toJson $value) (has (kindOf $value) (list "string" "slice")) -}}
{{- /* Kubernetes would expand $(NAME) in an argument. */ -}}
{{- $step = append $step (printf "%s=%s" $setting $text | replace "$" "$$") -}}
{{- end -}}
{{- $steps = append $steps $step -}}
{{- end -}}

{{- if $files -}}
{{- $steps = append $steps (concat (list "apply" "-f" "/etc/jeton/apply") (ternary (list "--prune" "--yes") list .Values.apply.prune)) -}}
{{- end -}}

{{- if rest $steps -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-apply
  labels:
    {{- include "jeton.label" . | nindent 4 }}
  annotations:
    # Argo CD does not compare hooks. Without this, a changed setting would start no sync.
    checksum/steps: {{ toJson $steps | sha256sum | quote }}
{{- if $files }}
{{- /* Only UTF-8 can be data. A file in UTF-16 has zero bytes. */}}
{{- $binary := contains "\x00" (.Values.apply.file | default "") }}
{{ ternary "binaryData" "data" $binary }}:
  {{- range $file, $text := $files }}
  {{ $file }}: {{ ternary (b64enc $text) $text $binary | quote }}
  {{- end }}
{{- end }}
{{- range $order, $step := $steps }}
{{- $applies := eq (first $step) "apply" }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-{{ first $step }}
  labels:
    {{- include "jeton.label" $ | nindent 4 }}
  annotations:
    # Not after a rollback, where an older file could prune accounts with their tokens.
    helm.sh/hook: post-install,post-upgrade
    helm.sh/hook-weight: {{ quote $order }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  # An attempt fails while an upgrade has not yet reached the feature level that it needs.
  backoffLimit: 4
  template:
    metadata:
      # Not the nodes' label, by which the Service would select this pod.
      labels:
        {{- include "jeton.label" $ | nindent 8 }}-apply
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      {{- include "jeton.pod" $ | nindent 6 }}
      containers:
        - name: {{ first $step }}
          {{- include "jeton.container" $ | nindent 10 }}
          args: {{ concat $step (list "--url" $url "--cacert" "/run/secrets/jeton/ca.crt" "--password-file" "/run/secrets/jeton/elastic_password") | toJson }}
          {{- with $.Values.resources }}
          resources:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          volumeMounts:
            - name: secrets
              mountPath: /run/secrets/jeton
            {{- if $applies }}
            - name: files
              mountPath: /etc/jeton/apply
            {{- end }}
      volumes:
        # The pod starts once the cluster has published its CA.
        - name: secrets
          projected:
            defaultMode: 0440
            sources:
              - secret:
                  name: {{ include "jeton.secret" $ }}
                  items:
                    - key: elastic_password
                      path: elastic_password
              - {{ include "jeton.caSource" $ | indent 16 | trim }}
                  items:
                    - key: ca.crt
                      path: ca.crt
        {{- if $applies }}
        - name: files
          configMap:
            name: {{ $name }}-apply
        {{- end }}
{{- end }}
{{- end }}
