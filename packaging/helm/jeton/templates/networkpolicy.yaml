# Only Jeton's pods may reach the cluster port; the client port is open to all. This
# needs a network plugin that enforces policies.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "jeton.name" . }}
  labels:
    {{- include "jeton.label" . | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "jeton.label" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports:
        - port: 9200
    - ports:
        - port: 9300
      from:
        - podSelector:
            matchLabels:
              {{- include "jeton.label" . | nindent 14 }}
