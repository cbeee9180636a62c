# Rendered from packaging/helm/jeton.
apiVersion: v1
kind: ConfigMap
metadata:
  name: jeton
  labels:
    app.kubernetes.io/name: jeton
data:
  # Settings that all nodes share. Those that differ are in the environment, in
  # statefulset.yaml.
  jeton.yml: |
    cluster.name: jeton
    # The nodes that bootstrap the cluster. Do not change this when you add nodes.
    cluster.initial_master_nodes: [jeton-0, jeton-1, jeton-2]
    discovery.seed_hosts: [jeton-0.jeton-nodes, jeton-1.jeton-nodes, jeton-2.jeton-nodes]
    cluster.join_secret_file: /run/secrets/jeton/join_secret
    xpack.security.audit.enabled: true
    xpack.security.audit.logfile.max_size: 4766kb
---
# The leader writes the cluster's CA certificate here, as ca.crt, for clients to mount.
# While it has a CA, pods with empty volumes form no new cluster.
apiVersion: v1
kind: ConfigMap
metadata:
  name: jeton-ca
  labels:
    app.kubernetes.io/name: jeton
  annotations:
    # It outlives the release, as the volumes do.
    helm.sh/resource-policy: keep
