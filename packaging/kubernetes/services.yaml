# Rendered from packaging/helm/jeton.
# The names of the nodes: jeton-0.jeton-nodes and so on. They resolve
# before a node is ready, because it only becomes ready once others have found it.
apiVersion: v1
kind: Service
metadata:
  name: jeton-nodes
  labels:
    app.kubernetes.io/name: jeton
    app.kubernetes.io/component: nodes
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: jeton
  ports:
    - name: https
      port: 9200
      targetPort: https
    - name: transport
      port: 9300
      targetPort: transport
---
# For clients: routes to any node that is ready.
apiVersion: v1
kind: Service
metadata:
  name: jeton
  labels:
    app.kubernetes.io/name: jeton
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: jeton
  ports:
    - name: https
      port: 9200
      targetPort: https
---
# For gateways: a fixed address of one node, also while it is not ready.
apiVersion: v1
kind: Service
metadata:
  name: jeton-0
  labels:
    app.kubernetes.io/name: jeton
spec:
  publishNotReadyAddresses: true
  selector:
    statefulset.kubernetes.io/pod-name: jeton-0
  ports:
    - name: https
      port: 9200
      targetPort: https
---
# For gateways: a fixed address of one node, also while it is not ready.
apiVersion: v1
kind: Service
metadata:
  name: jeton-1
  labels:
    app.kubernetes.io/name: jeton
spec:
  publishNotReadyAddresses: true
  selector:
    statefulset.kubernetes.io/pod-name: jeton-1
  ports:
    - name: https
      port: 9200
      targetPort: https
---
# For gateways: a fixed address of one node, also while it is not ready.
apiVersion: v1
kind: Service
metadata:
  name: jeton-2
  labels:
    app.kubernetes.io/name: jeton
spec:
  publishNotReadyAddresses: true
  selector:
    statefulset.kubernetes.io/pod-name: jeton-2
  ports:
    - name: https
      port: 9200
      targetPort: https
