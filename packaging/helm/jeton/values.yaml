# docs/operate/kubernetes.md shows how to use these values.

# From 3 to 9; an odd number is best. Nodes join and leave the cluster by themselves.
replicas: 3

# Limits the feature level, so that an upgrade can be rolled back; see docs/operate/upgrade.md. 0 means no limit.
maxFeatureLevel: 0

image:
  repository: jeton
  # By default the chart's appVersion. For a tag of digits, use --set-string.
  tag: ""
  pullPolicy: IfNotPresent
  # Names of Secrets.
  pullSecrets: []

# A Secret with the keys join_secret and elastic_password. Without one, the chart generates a
# Secret once, and never changes it. Tools that only render the chart, such as Argo CD, need an existing one.
existingSecret: ""

# Each node's volume. Kubernetes refuses to change these after the installation.
storage:
  size: 1Gi
  # By default the cluster's default class.
  className: ""

# GOMEMLIMIT is four fifths of the memory limit, which must be in Mi or Gi.
resources:
  requests:
    cpu: 250m
    memory: 256Mi
  limits:
    memory: 1Gi

service:
  type: ClusterIP
  annotations: {}

# Names and addresses in the nodes' certificates, besides the Service's names up to
# NAME.NAMESPACE.svc.cluster.local.
certificateNames: []

# Your own certificate for clients, instead of one from the cluster's CA.
tls:
  # A Secret with the keys tls.crt, tls.key and ca.crt, as cert-manager writes it.
  existingSecret: ""
  # A name in that certificate that leads to the Service; by default NAME.NAMESPACE.svc.
  serverName: ""

# Only with tls.existingSecret: whether pods with empty volumes may form a new cluster. Set it to
# false once the cluster exists. Other releases ignore it, because their ConfigMap NAME-ca decides.
bootstrap: true

# The OpenID Connect provider at which people sign in. Set oauth.issuer in clusterSettings to the
# address at which browsers reach Jeton, and register ADDRESS/_jeton/login/callback at the provider.
oidc:
  # Exactly as the provider's discovery document has it.
  issuer: ""
  clientID: ""
  # A Secret with the key client_secret. You can change the value without restarting the nodes.
  existingSecret: ""
  # Verify the provider's certificate with the key ca.crt of that Secret, instead of the public CAs.
  privateCA: false
  # Take the provider's signing keys from the key jwks.json of that Secret, instead of fetching them.
  keySetInSecret: false
  # The sign-in page says "Sign in with NAME".
  name: SSO
  # More settings below xpack.security.authc.realms.oidc.NAME, such as claims.groups: roles.
  settings: {}

backup:
  enabled: false
  interval: 6h
  keep: 28
  # A ReadWriteMany claim, in which each pod gets a directory. Without one, backups are on
  # the node's own volume, and are lost with it.
  existingClaim: ""
  # Include the CA's key, and encrypt the whole backup with your passphrase.
  includeCA: false
  # A Secret with the key backup_passphrase; by default the existingSecret above. Keep a copy
  # outside Kubernetes, because nobody can restore a backup without its passphrase.
  existingSecret: ""

# For the Prometheus Operator. An existing Secret also needs the keys prometheus_password and
# users, which has the line that `htpasswd -nB prometheus` prints for that password.
serviceMonitor:
  enabled: false
  interval: 30s
  # The labels by which your Prometheus selects ServiceMonitors and PrometheusRules.
  labels: {}
  # The alert rules cover all Jeton clusters of a Prometheus, so one release needs them.
  rules: true
  # The URL of your copy of Jeton's repository, such as https://git.example.com/jeton/blob/main.
  # It makes the alerts' links to their runbooks absolute.
  runbookPrefix: ""

# More settings for each node's jeton.yml, such as logger.level: debug. The audit log is on, with
# files that fit the volume, unless you set xpack.security.audit.enabled or .logfile.max_size here.
settings: {}

# After each installation and upgrade, Jobs bring the following into the cluster. They sign
# in with elastic_password. What you take out of these values stays in the cluster.

# Settings of the cluster, such as oauth.issuer. An empty value restores the default.
# On the command line, escape the dots: --set 'clusterSettings.auth\.lease=2s'
clusterSettings: {}

# Create the issuer "kubernetes" for this cluster's service account tokens. Their audience is
# oauth.issuer. Unless clusterSettings has that, every upgrade sets it to
# https://NAME.NAMESPACE.svc:9200, or to port 9200 of tls.serverName.
trustServiceAccounts:
  enabled: false
  # The issuer's fields, as in a file for `jeton apply`.
  issuer:
    preset: kubernetes

apply:
  # The text of a file for `jeton apply`: --set-file apply.file=accounts.yml
  file: ""
  # Delete the accounts that the file does not list, with their tokens, in the namespaces that
  # it names.
  prune: false

# How long a deleted pod keeps running if the cluster would lose its majority without it.
# Any other pod stops within seconds. Keep it below the terminationGracePeriod of Karpenter's
# NodePool, or Karpenter deletes the pod at once, whatever its disruption budget says.
terminationGracePeriodSeconds: 3600

# Set a field to null where the platform assigns it, as OpenShift does with the IDs.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault

podAnnotations: {}
priorityClassName: ""
nodeSelector: {}
tolerations: []
affinity: {}

# Additions to the nodes' pods, in the form of a pod's spec. The Jobs do not get them.
# docs/operate/kubernetes.md shows a sidecar that ships the audit log.
extraContainers: []
# With restartPolicy: Always, an init container is a sidecar that stops after the node.
extraInitContainers: []
# The chart's own volumes are named data, config, secrets, tls, oidc and backups.
extraVolumes: []

# Additions to the container jeton in those pods.
extraVolumeMounts: []
extraEnv: []
