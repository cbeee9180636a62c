# The shop team keeps this file in its repository, as jeton/shop.yml.
accounts:
  shop/checkout:
    description: takes orders
    roles: [shop-api-read, shop-api-write]
    trusts:
      production:
        issuer: github
        claims:
          repository_id: 43
          environment: production
          event_name: push
  shop/report:
    roles: [shop-api-read]
