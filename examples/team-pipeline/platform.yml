# The platform team applies this file. It lets one repository manage the accounts shop/*.
roles:
  shop-admin:
    global:
      service_account:
        manage:
          names: ["shop/*"]
          roles: ["shop-api-*"]
  shop-api-read: {}
  shop-api-write: {}
issuers:
  github:
    preset: github
accounts:
  # This account is outside shop/*, so the pipeline cannot change who may act as it.
  pipelines/shop:
    roles: [shop-admin]
    trusts:
      main:
        issuer: github
        claims:
          repository_id: 42 # gh api repos/OWNER/REPOSITORY --jq .id
          ref: refs/heads/main
          event_name: push
