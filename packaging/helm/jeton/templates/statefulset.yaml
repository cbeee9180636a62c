{{- $name := include "jeton.name" . -}}
{{- $tls := .Values.tls.existingSecret -}}
{{- $oidc := (.Values.oidc).existingSecret -}}
{{- $backups := and .Values.backup.enabled .Values.backup.existingClaim -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels:
    {{- include "jeton.label" . | nindent 4 }}
spec:
  serviceName: {{ $name }}-nodes
  replicas: {{ .Values.replicas }}
  # All at once: the first node waits for a majority of the initial master nodes.
  podManagementPolicy: Parallel
  # Updates one pod at a time, once the previous one has been ready for a while.
  updateStrategy:
    type: RollingUpdate
    # With this field, a pod that you delete during an update returns updated.
    rollingUpdate:
      partition: 0
  minReadySeconds: 10
  selector:
    matchLabels:
      {{- include "jeton.label" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "jeton.label" . | nindent 8 }}
      annotations:
        # A node reads jeton.yml only when it starts.
        checksum/settings: {{ include "jeton.settings" . | sha256sum | quote }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      serviceAccountName: {{ $name }}
      automountServiceAccountToken: true
      # Without the feature gate MaxUnavailableStatefulSet, an update deletes a pod even while
      # another is down. That node then keeps running until the majority is safe without it, for
      # at most this long. Otherwise it stops within 30 s.
      terminationGracePeriodSeconds: {{ int .Values.terminationGracePeriodSeconds }}
      {{- include "jeton.pod" . | nindent 6 }}
      {{- with .Values.affinity }}
      affinity:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              {{- include "jeton.label" . | nindent 14 }}
      {{- if $tls }}
      # Commands in the pod reach their own node by the certificate's name.
      hostAliases:
        - ip: 127.0.0.1
          hostnames: [{{ include "jeton.host" . | quote }}]
      {{- end }}
      {{- with .Values.extraInitContainers }}
      initContainers:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
        - name: jeton
          {{- include "jeton.container" . | nindent 10 }}
          args: [start]
          env:
            - name: JETON_NODE_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            # The pod's address changes, its name does not.
            - name: JETON_HTTP_PUBLISH_HOST
              value: $(JETON_NODE_NAME).{{ $name }}-nodes
            - name: JETON_TRANSPORT_PUBLISH_HOST
              value: $(JETON_NODE_NAME).{{ $name }}-nodes
            # A subdirectory, because the root of the volume belongs to root.
            - name: JETON_PATH_DATA
              value: /var/lib/jeton/data
            - name: ELASTIC_PASSWORD_FILE
              value: /run/secrets/jeton/elastic_password
            - name: JETON_KUBERNETES_STATEFUL_SET
              value: {{ $name }}
            {{- if not $tls }}
            - name: JETON_KUBERNETES_CA_CONFIG_MAP
              value: {{ $name }}-ca
            {{- end }}
            {{- with .Values.maxFeatureLevel }}
            - name: JETON_NODE_MAX_FEATURE_LEVEL
              value: {{ . | quote }}
            {{- end }}
            # For commands that you run with kubectl exec.
            - name: JETON_URL
              value: https://{{ if $tls }}{{ include "jeton.host" . }}{{ else }}127.0.0.1{{ end }}:9200
            - name: JETON_CACERT
              value: {{ if $tls }}/run/secrets/jeton-tls{{ else }}/var/lib/jeton/data{{ end }}/ca.crt
            {{- with dig "limits" "memory" "" (.Values.resources | default dict) }}
            - name: GOMEMLIMIT # four fifths of the memory limit below
              value: {{ mulf (regexFind "^[0-9.]+" .) (ternary 1024 1 (hasSuffix "Gi" .)) 0.8 | int }}MiB
            {{- end }}
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - name: https
              containerPort: 9200
            - name: transport
              containerPort: 9300
          # A node that waits for the others answers here, with a temporary
          # certificate. Only a start that hangs is killed, after half an hour.
          startupProbe:
            httpGet:
              path: /livez
              port: https
              scheme: HTTPS
            periodSeconds: 5
            timeoutSeconds: 3
            failureThreshold: 360
            terminationGracePeriodSeconds: 35
          livenessProbe:
            httpGet:
              path: /livez
              port: https
              scheme: HTTPS
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
            terminationGracePeriodSeconds: 35
          readinessProbe:
            httpGet:
              path: /readyz
              port: https
              scheme: HTTPS
            periodSeconds: 5
            timeoutSeconds: 3
            failureThreshold: 2
          # The Service sends new connections for a moment after the pod is deleted.
          lifecycle:
            preStop:
              sleep:
                seconds: 5
          {{- with .Values.resources }}
          resources:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          volumeMounts:
            - name: data
              mountPath: /var/lib/jeton
            - name: config
              mountPath: /etc/jeton
              readOnly: true
            - name: secrets
              mountPath: /run/secrets/jeton
              readOnly: true
            {{- if $tls }}
            - name: tls
              mountPath: /run/secrets/jeton-tls
              readOnly: true
            {{- end }}
            {{- if $oidc }}
            - name: oidc
              mountPath: /run/secrets/jeton-oidc
              readOnly: true
            {{- end }}
            {{- if $backups }}
            - name: backups
              mountPath: /var/backups/jeton
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
        {{- with .Values.extraContainers }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      volumes:
        - name: config
          {{- if .Values.serviceMonitor.enabled }}
          projected:
            defaultMode: 0440
            sources:
              - configMap:
                  name: {{ $name }}
              - secret:
                  name: {{ include "jeton.secret" . }}
                  items:
                    - key: users
                      path: users
          {{- else }}
          configMap:
            name: {{ $name }}
          {{- end }}
        - name: secrets
          {{- if .Values.backup.includeCA }}
          projected:
            defaultMode: 0440
            sources:
              - secret:
                  name: {{ include "jeton.secret" . }}
              # The later source wins if both have the key. If it is missing, the pod's events name it.
              - secret:
                  name: {{ .Values.backup.existingSecret | default .Values.existingSecret | quote }}
                  items:
                    - key: backup_passphrase
                      path: backup_passphrase
          {{- else }}
          secret:
            secretName: {{ include "jeton.secret" . }}
            defaultMode: 0440
          {{- end }}
        {{- if $tls }}
        - name: tls
          secret:
            secretName: {{ quote $tls }}
            defaultMode: 0440
        {{- end }}
        {{- if $oidc }}
        - name: oidc
          secret:
            secretName: {{ quote $oidc }}
            defaultMode: 0440
            # If a key is missing, the pod's events name it.
            items:
              - key: client_secret
                path: client_secret
              {{- if .Values.oidc.keySetInSecret }}
              - key: jwks.json
                path: jwks.json
              {{- end }}
              {{- if .Values.oidc.privateCA }}
              - key: ca.crt
                path: ca.crt
              {{- end }}
        {{- end }}
        {{- if $backups }}
        - name: backups
          persistentVolumeClaim:
            claimName: {{ quote $backups }}
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.storage.size }}
