roles:
  shop-read:
    description: reads the inventory
    applications:
      - application: inventory
        privileges: [read]
        resources: ["*"]
  shop-write: {}
issuers:
  github:
    preset: github
accounts:
  shop/api:
    description: "Bestellungen für das Café"
    roles: [shop-write, shop-read]
    trusts:
      main:
        issuer: github
        claims:
          repository_id: 42
          ref: refs/heads/main
        roles: [shop-read]
  shop/legacy:
    enabled: false
