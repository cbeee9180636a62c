# Rendered from packaging/helm/jeton.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: jeton
  labels:
    app.kubernetes.io/name: jeton
spec:
  serviceName: jeton-nodes
  replicas: 3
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
      app.kubernetes.io/name: jeton
  template:
    metadata:
      labels:
        app.kubernetes.io/name: jeton
      annotations:
        # A node reads jeton.yml only when it starts.
        checksum/settings: "d5016e9741b48b2dd9509d2128e65d670fec45799cc0b15e596f9e3105d8fbe2"
    spec:
      serviceAccountName: jeton
      automountServiceAccountToken: true
      # Without the feature gate MaxUnavailableStatefulSet, an update deletes a pod even while
      # another is down. That node then keeps running until the majority is safe without it, for
      # at most this long. Otherwise it stops within 30 s.
      terminationGracePeriodSeconds: 3600
      # Variables for services, such as JETON_PORT, would look like settings.
      enableServiceLinks: false
      securityContext:
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: jeton
      containers:
        - name: jeton
          image: "jeton:dev"
          imagePullPolicy: IfNotPresent
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          args: [start]
          env:
            - name: JETON_NODE_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            # The pod's address changes, its name does not.
            - name: JETON_HTTP_PUBLISH_HOST
              value: $(JETON_NODE_NAME).jeton-nodes
            - name: JETON_TRANSPORT_PUBLISH_HOST
              value: $(JETON_NODE_NAME).jeton-nodes
            # A subdirectory, because the root of the volume belongs to root.
            - name: JETON_PATH_DATA
              value: /var/lib/jeton/data
            - name: ELASTIC_PASSWORD_FILE
              value: /run/secrets/jeton/elastic_password
            - name: JETON_KUBERNETES_STATEFUL_SET
              value: jeton
            - name: JETON_KUBERNETES_CA_CONFIG_MAP
              value: jeton-ca
            # For commands that you run with kubectl exec.
            - name: JETON_URL
              value: https://127.0.0.1:9200
            - name: JETON_CACERT
              value: /var/lib/jeton/data/ca.crt
            - name: GOMEMLIMIT # four fifths of the memory limit below
              value: 819MiB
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
          resources:
            limits:
              memory: 1Gi
            requests:
              cpu: 250m
              memory: 256Mi
          volumeMounts:
            - name: data
              mountPath: /var/lib/jeton
            - name: config
              mountPath: /etc/jeton
              readOnly: true
            - name: secrets
              mountPath: /run/secrets/jeton
              readOnly: true
      volumes:
        - name: config
          configMap:
            name: jeton
        - name: secrets
          secret:
            secretName: "jeton"
            defaultMode: 0440
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 1Gi
