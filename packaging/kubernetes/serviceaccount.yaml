# Rendered from packaging/helm/jeton.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: jeton
  labels:
    app.kubernetes.io/name: jeton
# Only the nodes' pods ask for a token.
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: jeton
  labels:
    app.kubernetes.io/name: jeton
rules:
  # To tell a scale-down from a restart.
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: [jeton]
    verbs: [get]
  # To see that its own namespace, the only one that a Role covers, is being deleted.
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [get]
  # To take turns when several pods are deleted.
  - apiGroups: [""]
    resources: [pods]
    resourceNames: [jeton-0, jeton-1, jeton-2, jeton-3, jeton-4, jeton-5, jeton-6, jeton-7, jeton-8]
    verbs: [get]
  # To publish the CA certificate, and to see whether a cluster exists.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [jeton-ca]
    verbs: [get, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: jeton
  labels:
    app.kubernetes.io/name: jeton
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: jeton
subjects:
  - kind: ServiceAccount
    name: jeton
