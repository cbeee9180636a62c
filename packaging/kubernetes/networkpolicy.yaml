# Rendered from packaging/helm/jeton.
# Only Jeton's pods may reach the cluster port; the client port is open to all. This
# needs a network plugin that enforces policies.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: jeton
  labels:
    app.kubernetes.io/name: jeton
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: jeton
  policyTypes: [Ingress]
  ingress:
    - ports:
        - port: 9200
    - ports:
        - port: 9300
      from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: jeton
