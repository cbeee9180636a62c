{{- $name := include "jeton.name" . -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  labels:
    {{- include "jeton.label" . | nindent 4 }}
# Only the nodes' pods ask for a token.
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  labels:
    {{- include "jeton.label" . | nindent 4 }}
rules:
  # To tell a scale-down from a restart.
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: [{{ $name }}]
    verbs: [get]
  # To see that its own namespace, the only one that a Role covers, is being deleted.
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [get]
  # To take turns when several pods are deleted.
  - apiGroups: [""]
    resources: [pods]
    resourceNames: [{{ range until 9 }}{{ if . }}, {{ end }}{{ $name }}-{{ . }}{{ end }}]
    verbs: [get]
  # To publish the CA certificate, and to see whether a cluster exists.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [{{ $name }}-ca]
    verbs: [get, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  labels:
    {{- include "jeton.label" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}
subjects:
  - kind: ServiceAccount
    name: {{ $name }}
