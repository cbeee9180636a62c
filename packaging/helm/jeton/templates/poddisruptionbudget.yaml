# A cluster of three nodes survives the loss of one, but not of two.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "jeton.name" . }}
  labels:
    {{- include "jeton.label" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "jeton.label" . | nindent 6 }}
