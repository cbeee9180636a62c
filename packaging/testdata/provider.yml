# Rendered from packaging/helm/jeton.
cluster.name: jeton
# The nodes that bootstrap the cluster. Do not change this when you add nodes.
cluster.initial_master_nodes: [jeton-0, jeton-1, jeton-2]
discovery.seed_hosts: [jeton-0.jeton-nodes, jeton-1.jeton-nodes, jeton-2.jeton-nodes]
cluster.join_secret_file: /run/secrets/jeton/join_secret
xpack.security.audit.enabled: true
xpack.security.audit.logfile.max_size: 4766kb
xpack.security.authc.realms.oidc.Okta:
  claims.groups: roles
  claims.groups_delimiter: comma
  claims.userinfo_groups: true
  op.issuer: https://example.okta.com/oauth2/default
  op.jwkset_path: /run/secrets/jeton-oidc/jwks.json
  rp.client_id: "0012"
  rp.client_secret_file: /run/secrets/jeton-oidc/client_secret
  rp.requested_scopes:
  - openid
  - email
  - groups
  ssl.certificate_authorities:
  - /run/secrets/jeton-oidc/ca.crt