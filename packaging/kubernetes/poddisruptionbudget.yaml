# Rendered from packaging/helm/jeton.
# A cluster of three nodes survives the loss of one, but not of two.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: jeton
  labels:
    app.kubernetes.io/name: jeton
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: jeton
